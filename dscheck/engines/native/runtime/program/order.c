/* Which step is the only one that has to be taken in a state? `reductions/order.py` has written it into tables. */
#include "program/interpreter.h"

/* The list of the moves that go first where the slots of a process have these values; 0 is an empty one. */
static int32_t moves_in(const int32_t *slots, const int32_t *rows, const value *state)
{
    int32_t width = slots[0], low = 0, high = rows[0];
    while (low < high) {
        int32_t middle = low + (high - low) / 2, at = 0;
        const int32_t *row = rows + 1 + middle * (width + 1);
        while (at < width && (value)row[at] == state[slots[1 + at]])
            at++;
        if (at == width)
            return row[width];
        if ((value)row[at] < state[slots[1 + at]])
            low = middle + 1;
        else
            high = middle;
    }
    return 0;
}

static bool is_under_way(const struct pool *pool, value channel, value message)
{
    for (uint32_t i = 0; i < length_of(pool, channel); i++)
        if (items_of(pool, channel)[i] == message)
            return true;
    return false;
}

bool expand_first(struct program *program, const value *state, struct labels *labels)
{
    const int32_t *code = program->code, *processes = code + program->parts.precedences;
    uint64_t before = labels->labels;
    for (int32_t process = 1; process <= processes[0]; process++) {
        const int32_t *table = code + processes[process];
        const int32_t *moves = code + moves_in(code + table[0], table + 1, state);
        for (int32_t i = 1; i <= moves[0]; i++) {
            const int32_t *move = code + moves[i], *instances = move + 2;
            if (move[0] >= 0 && !is_under_way(&program->pool, state[move[0]], (value)move[1]))
                continue;
            for (int32_t instance = 1; instance <= instances[0]; instance++)
                expand_instance(program, (uint32_t)instances[instance], state, labels);
            if (labels->labels != before) /* else the message waits behind another */
                return true;
        }
    }
    return false;
}
