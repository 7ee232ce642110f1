/* Clock normalisation, as defined in `semantics/normalise.py`. */
#include "program/interpreter.h"

#include <string.h>

static void find_floors(struct vm *vm, int32_t shape, value subject)
{
    const int32_t *code = vm->code + shape;
    if (shape == 0 || subject == NONE)
        return;
    if (code[0] == OPERATION_stamp) {
        value *floor = vm->floors + code[1];
        *floor = subject < *floor ? subject : *floor;
        return;
    }
    const value *items = items_of(&vm->pool, subject);
    if (code[0] == OPERATION_vector) {
        value *floors = vm->floors + code[1];
        for (uint32_t i = 0; i < length_of(&vm->pool, subject); i++)
            floors[i] = items[i] < floors[i] ? items[i] : floors[i];
        return;
    }
    struct within within = shapes_within(vm, code, subject);
    for (uint32_t i = 0; i < within.count; i++)
        find_floors(vm, within.shapes[i & within.turn], items[i]);
}

/* Sorted collections stay sorted, since all timestamps of a clock shift equally. */
static value lowered(struct vm *vm, int32_t shape, value subject)
{
    const int32_t *code = vm->code + shape;
    if (shape == 0 || subject == NONE)
        return subject;
    if (code[0] == OPERATION_stamp)
        return subject - (vm->floors[code[1]] - ZERO);
    bool vector = code[0] == OPERATION_vector;
    struct within within = {.count = length_of(&vm->pool, subject)};
    if (!vector)
        within = shapes_within(vm, code, subject);
    if (within.count == 0)
        return subject;
    const value *all = items_of(&vm->pool, subject);
    value items[room_for(vm, within.count)];
    for (uint32_t i = 0; i < within.count; i++)
        items[i] = vector ? all[i] - (vm->floors[(uint32_t)code[1] + i] - ZERO)
                          : lowered(vm, within.shapes[i & within.turn], all[i]);
    return collection_of(vm, items, within.count);
}

uint32_t lower_clocks(struct vm *vm, value *state)
{
    const int32_t *shapes = vm->code + vm->parts.shapes, *clocks = vm->code + vm->parts.clocks;
    uint32_t at = 0, moved = 0;
    memset(vm->floors, 0xff, vm->floor_count * sizeof(value));
    for (uint32_t slot = 0, zeros = 0; slot < vm->parts.slots; slot++) {
        if (shapes[slot] == 0)
            continue;
        find_floors(vm, shapes[slot], state[slot]);
        while (vm->floors[zeros] == ZERO) /* no timestamp is less */
            if (++zeros == vm->floor_count)
                return 0;
    }
    for (int32_t clock = 0; clock < clocks[0]; clock++)
        for (int32_t i = 0; i < clocks[1 + clock]; i++, at++) {
            if (vm->floors[at] == UINT32_MAX)
                vm->floors[at] = ZERO;
            if (vm->floors[at] != ZERO)
                moved |= 1u << clock;
        }
    for (uint32_t slot = 0; moved != 0 && slot < vm->parts.slots; slot++)
        state[slot] = lowered(vm, shapes[slot], state[slot]);
    return moved;
}

bool may_lower_clocks(struct vm *vm, const value *state, const struct change *changes, uint32_t count)
{
    const int32_t *shapes = vm->code + vm->parts.shapes;
    value before[vm->floor_count];
    memset(vm->floors, 0xff, sizeof before);
    for (uint32_t i = 0; i < count; i++)
        find_floors(vm, shapes[changes[i].slot], state[changes[i].slot]);
    memcpy(before, vm->floors, sizeof before);
    memset(vm->floors, 0xff, sizeof before);
    for (uint32_t i = 0; i < count; i++)
        find_floors(vm, shapes[changes[i].slot], changes[i].value);
    for (uint32_t i = 0; i < vm->floor_count; i++) {
        /* If the least timestamp in the changed slots was positive, then an unchanged slot holds a zero. */
        bool zero_elsewhere = before[i] != ZERO && before[i] != UINT32_MAX;
        if (!zero_elsewhere && vm->floors[i] != before[i] && vm->floors[i] != ZERO)
            return true;
    }
    return false;
}
