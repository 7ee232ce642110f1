/* Which states differ only in how far their clocks have run? The meaning is that of `semantics/normalise.py`. */
#include "program/interpreter.h"

#include <string.h>

static void find_floors(struct program *program, int32_t shape, value found)
{
    const int32_t *code = program->code + shape;
    if (shape == 0 || found == NONE)
        return;
    if (code[0] == OPERATION_stamp) {
        value *floor = program->floors + code[1];
        *floor = found < *floor ? found : *floor;
        return;
    }
    const value *items = items_of(&program->pool, found);
    if (code[0] == OPERATION_vector) {
        value *floors = program->floors + code[1];
        for (uint32_t i = 0; i < length_of(&program->pool, found); i++)
            floors[i] = items[i] < floors[i] ? items[i] : floors[i];
        return;
    }
    struct within within = shapes_within(program, code, found);
    for (uint32_t i = 0; i < within.count; i++)
        find_floors(program, within.shapes[i & within.turn], items[i]);
}

/* Sorted collections stay sorted, since all their clocks move alike. */
static value lowered(struct program *program, int32_t shape, value found)
{
    const int32_t *code = program->code + shape;
    if (shape == 0 || found == NONE)
        return found;
    if (code[0] == OPERATION_stamp)
        return found - (program->floors[code[1]] - ZERO);
    bool vector = code[0] == OPERATION_vector;
    struct within within = {.count = length_of(&program->pool, found)};
    if (!vector)
        within = shapes_within(program, code, found);
    if (within.count == 0)
        return found;
    const value *all = items_of(&program->pool, found);
    value items[room_for(program, within.count)], moved;
    for (uint32_t i = 0; i < within.count; i++)
        items[i] = vector ? all[i] - (program->floors[(uint32_t)code[1] + i] - ZERO)
                          : lowered(program, within.shapes[i & within.turn], all[i]);
    if (!pool_put(&program->pool, items, within.count, &moved))
        fail(program, GIVEN_UP);
    return moved;
}

uint32_t lower_clocks(struct program *program, value *state)
{
    const int32_t *shapes = program->code + program->parts.shapes, *clocks = program->code + program->parts.clocks;
    uint32_t at = 0, moved = 0;
    memset(program->floors, 0xff, program->floor_count * sizeof(value));
    for (uint32_t slot = 0; slot < program->parts.slots; slot++)
        find_floors(program, shapes[slot], state[slot]);
    for (int32_t clock = 0; clock < clocks[0]; clock++)
        for (int32_t i = 0; i < clocks[1 + clock]; i++, at++) {
            if (program->floors[at] == UINT32_MAX)
                program->floors[at] = ZERO;
            if (program->floors[at] != ZERO)
                moved |= 1u << clock;
        }
    for (uint32_t slot = 0; moved != 0 && slot < program->parts.slots; slot++)
        state[slot] = lowered(program, shapes[slot], state[slot]);
    return moved;
}
