/* Partial-order reduction: looks up an ample set in the tables of `reductions/partial_order.py`. */
#include "program/context.h"

/* Binary search for the local state of a process. Returns the list of its prioritised moves; 0 is the empty list. */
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

static bool is_in_flight(const struct pool *pool, value channel, value message)
{
    for (uint32_t i = 0; i < length_of(pool, channel); i++)
        if (items_of(pool, channel)[i] == message)
            return true;
    return false;
}

/* A message that is in flight may still wait behind another one. */
static bool is_enabled(struct context *context, const int32_t *instances, const word *state)
{
    for (int32_t i = 1; i <= instances[0]; i++) {
        memo_collect(&context->steps, state, 1, (uint32_t)instances[i]);
        if (memo_items(&context->steps, 0).count > 0)
            return true;
    }
    return false;
}

const int32_t *ample_instances(struct context *context, const word *state)
{
    struct vm *vm = &context->vm;
    const int32_t *code = vm->code;
    const int32_t *processes = code + vm->parts.precedences;
    unpack_state(vm, state);
    for (int32_t process = 1; process <= processes[0]; process++) {
        const int32_t *table = code + processes[process];
        const int32_t *moves = code + moves_in(code + table[0], table + 1, context->rows);
        for (int32_t i = 1; i <= moves[0]; i++) {
            const int32_t *move = code + moves[i];
            const int32_t channel = move[0];
            if (channel >= 0 && !is_in_flight(&vm->pool, context->rows[channel], (value)move[1]))
                continue;
            if (is_enabled(context, move + 2, state))
                return move + 2;
        }
    }
    return NULL;
}
