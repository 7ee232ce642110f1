/* Which state is explored of all that differ only in which process is which? The meaning is that of `renaming.py`. */
#include "program/interpreter.h"

#include <string.h>

static value renamed_collection(struct program *, int32_t shape, value found, int32_t renaming);

static inline value renamed(struct program *program, int32_t shape, value found, int32_t renaming)
{
    const int32_t *code = program->code;
    if (shape == 0 || found == NONE)
        return found;
    if (code[shape] == OPERATION_identity)
        return ZERO + (value)code[code[renaming] + code[shape + 1] + number_of(found)];
    uint64_t mix = ((uint64_t)found << 32 | (uint32_t)renaming) * UINT64_C(0x9e3779b97f4a7c15);
    struct renamed *known = &program->renamed[((mix >> 48) + (uint32_t)shape) % RENAMED];
    if (known->shape != shape || known->before != found || known->renaming != renaming) {
        value after = renamed_collection(program, shape, found, renaming);
        *known = (struct renamed){shape, renaming, found, after};
    }
    return known->after;
}

static value renamed_collection(struct program *program, int32_t shape, value found, int32_t renaming)
{
    const int32_t *code = program->code + shape;
    struct within within = shapes_within(program, code, found);
    uint32_t count = within.count;
    if (count == 0)
        return found;
    const value *all = items_of(&program->pool, found);
    value items[room_for(program, count)], after;
    for (uint32_t i = 0; i < count; i++)
        items[i] = renamed(program, within.shapes[i & within.turn], all[i], renaming);
    if (code[0] == OPERATION_pairs)
        sort_pairs(&program->pool, items, count);
    else if (code[0] == OPERATION_each && code[2] != 0)
        sort_values(&program->pool, items, count, false);
    if (!pool_put(&program->pool, items, count, &after))
        fail(program, GIVEN_UP);
    return after;
}

/* Is `program->other` less than `least` after the renaming? Then it becomes `least`. */
static bool lessens(struct program *program, value *least, int32_t renaming)
{
    const int32_t *move = program->code + renaming + 2, *end = move + 3 * move[-1];
    const value *state = program->other;
    value after = NONE;
    while (move < end && (after = renamed(program, move[2], state[move[1]], renaming)) == least[move[0]])
        move += 3;
    if (move == end || compare_values(&program->pool, after, least[move[0]]) > 0)
        return false;
    for (; move < end; move += 3)
        least[move[0]] = renamed(program, move[2], state[move[1]], renaming);
    return true;
}

void make_canonical(struct program *program, value *state)
{
    const int32_t *renamings = program->code + program->parts.renamings, *rows = program->code + program->parts.exchanges;
    size_t bytes = program->parts.slots * sizeof *state;
    memcpy(program->other, state, bytes);
    for (int32_t i = 1; i <= renamings[0]; i++)
        lessens(program, state, renamings[i]);
    for (bool changed = true; changed;) {
        changed = false;
        for (int32_t i = 1; i <= rows[0]; i++) {
            const int32_t *row = program->code + rows[i];
            for (int32_t at = 0; at < row[0];) {
                bool less = lessens(program, state, row[1 + at]);
                if (less)
                    memcpy(program->other, state, bytes);
                changed |= less;
                at += less && at > 0 ? -1 : 1;
            }
        }
    }
}
