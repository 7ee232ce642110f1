/* Splitting a timed state into its group and its matrix, and joining them again: see `struct split_state`.
 *
 * A group lists the number of deadlines, their keys, and the packed state without the bits of the zone and without its
 * trailing zero words. Keys are sorted by their numbers, which depend on the timing of threads, but no result does. */
#include "program/context.h"

#include <string.h>

#define HALVES (sizeof(word) / sizeof(uint32_t))

/* Clear the bits of a slot in a packed state, and return its value. */
static value take_slot(const struct context *context, uint32_t slot, word *state)
{
    const struct slot_codes *codes = &context->encoding->slots[slot];
    uint32_t code = 0;
    for (uint32_t bit = 0; bit < codes->bits && codes->positions[bit] / 64 < context->width; bit++) {
        const uint32_t position = codes->positions[bit];
        code |= (uint32_t)(state[position / 64] >> position % 64 & 1) << bit;
        state[position / 64] &= ~((word)1 << position % 64);
    }
    return value_of_code(codes, code);
}

void split_state(struct context *context, uint32_t zone_slot, const word *state, struct split_state *split)
{
    struct vm *vm = &context->vm;
    unsigned width = context->width;
    word rest[width];
    memcpy(rest, state, sizeof rest);
    const value zone = take_slot(context, zone_slot, rest);
    while (width > 0 && rest[width - 1] == 0)
        width--;
    const uint32_t deadlines = length_of(&vm->pool, items_of(&vm->pool, zone)[0]);
    const uint32_t length = 1 + deadlines + width * (uint32_t)HALVES, entries = (deadlines + 1) * (deadlines + 1);
    uint32_t *group = array_for(vm, &context->group, length, sizeof *group);
    number *bounds = array_for(vm, &context->bounds, entries, sizeof *bounds);
    group[0] = deadlines;
    unpack_zone(vm, zone, group + 1, bounds);
    memcpy(group + 1 + deadlines, rest, width * sizeof(word));
    *split = (struct split_state){group, bounds, length, entries};
}

void join_state(struct context *context, uint32_t zone_slot, const struct split_state *split, word *state)
{
    struct vm *vm = &context->vm;
    const uint32_t deadlines = split->group[0];
    memset(state, 0, context->width * sizeof(word));
    memcpy(state, split->group + 1 + deadlines, (split->length - 1 - deadlines) * sizeof *split->group);
    const uint32_t code = encoding_code(context->encoding, zone_slot, zone_of(vm, split->group + 1, deadlines, split->bounds));
    if (code == NO_CODE)
        give_up(vm, OVERFLOW_MEMORY);
    if (!encoding_flip(context->encoding, zone_slot, code, state, context->width))
        give_up(vm, OVERFLOW_WIDTH);
}
