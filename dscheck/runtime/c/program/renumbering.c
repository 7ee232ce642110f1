/* A cache for the renumbering of stored times, with which every step of a system with physical clocks ends.
 *
 * The renumbering reads most of the state, so the memo table seldom has the whole step. But each of its parts reads only
 * one variable and the numbers so far. A part has a direct-mapped table, whose entries hold the changes that it has appended,
 * and the values of its slots before and after. */
#include "program/interpreter.h"

#include <string.h>

#include "store/hash.h"

typedef bool (*block_runner)(struct vm *, int32_t block);

static value *entry_for(const struct vm *vm, const struct renumbering_part *part, const value *key)
{
    const uint64_t entries = vm->renumbering_count;
    const uint64_t index = (hash_numbers(key, part->slot_count) >> 32) * entries >> 32;
    return vm->renumberings + part->offset * entries + index * (2 * part->slot_count + 1);
}

static bool run_part(struct vm *vm, const struct renumbering_part *part, value *changes, block_runner run_block)
{
    const uint32_t count = part->slot_count;
    value key[room_for(vm, count)];
    for (uint32_t i = 0; i < count; i++)
        key[i] = vm->state[touch(vm, part->slots[i])];
    value *appended = entry_for(vm, part, key), *before = appended + 1, *after = before + count;
    if (*appended != NONE && memcmp(before, key, count * sizeof *key) == 0) {
        for (uint32_t i = 0; i < count; i++)
            vm->state[part->slots[i]] = after[i];
        if (length_of(&vm->pool, *appended) > 0)
            *changes = concatenated(vm, *changes, *appended);
        return true;
    }
    const uint32_t earlier = length_of(&vm->pool, *changes);
    vm->has_tested_zone = false;
    if (!run_block(vm, part->block))
        return false;
    if (vm->has_tested_zone) /* the outcome depends on more than the key */
        return true;
    *appended = collection_of(vm, items_of(&vm->pool, *changes) + earlier, length_of(&vm->pool, *changes) - earlier);
    memcpy(before, key, count * sizeof *key);
    for (uint32_t i = 0; i < count; i++)
        after[i] = vm->state[part->slots[i]];
    return true;
}

bool renumber(struct vm *vm, const int32_t *parts, block_runner run_block)
{
    value *changes = &vm->state[touch(vm, vm->timed.changes_slot)];
    for (int32_t i = 1; i <= parts[0]; i++)
        if (!run_part(vm, (const struct renumbering_part *)(vm->code + parts[i]), changes, run_block))
            return false;
    return true;
}
