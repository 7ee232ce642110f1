/* Interning lists of integers. */
#include "store/lists.h"

#include <stdlib.h>
#include <string.h>

#include "store/hash.h"

#define FIRST_SLOTS 1024

static uint64_t begin_of(const struct lists *lists, uint32_t list)
{
    return lists->length ? (uint64_t)list * lists->length : ((const uint64_t *)lists->begins.data)[list];
}

static bool is_list(const struct lists *lists, uint32_t list, const uint32_t *items, uint64_t length)
{
    uint64_t begin = begin_of(lists, list);
    const uint32_t *kept = (const uint32_t *)lists->items.data + begin;
    if (!lists->length && begin_of(lists, list + 1) - begin != length)
        return false;
    for (uint64_t i = 0; i < length; i++) /* the lists are too short for memcmp to pay */
        if (kept[i] != items[i])
            return false;
    return true;
}

static void put_slot(uint32_t *slots, uint64_t slot_count, uint64_t hash, uint32_t list)
{
    uint64_t slot = hash & (slot_count - 1);
    while (slots[slot])
        slot = (slot + 1) & (slot_count - 1);
    slots[slot] = list + 1;
}

static uint64_t hash_list(const struct lists *lists, uint32_t list)
{
    uint64_t begin = begin_of(lists, list);
    return hash_numbers((const uint32_t *)lists->items.data + begin, begin_of(lists, list + 1) - begin);
}

static bool more_slots(struct lists *lists)
{
    uint64_t slot_count = 4 * lists->slot_count;
    if (!memory_take(lists->memory, slot_count * sizeof *lists->slots))
        return false;
    uint32_t *slots = calloc(slot_count, sizeof *slots);
    if (!slots) {
        memory_give(lists->memory, slot_count * sizeof *slots);
        return false;
    }
    for (uint32_t list = 0; list < lists->count; list++)
        put_slot(slots, slot_count, hash_list(lists, list), list);
    memory_give(lists->memory, lists->slot_count * sizeof *slots);
    free(lists->slots);
    lists->slots = slots;
    lists->slot_count = slot_count;
    return true;
}

/* Make room for one more list. Returns SEARCH_RUNNING or an out-of-memory status. */
static int more_items(struct lists *lists, uint32_t length)
{
    uint64_t begins = (uint64_t)lists->count + 2, items = lists->length ? begins - 1 : lists->used + length;
    if (items > lists->items.items || (!lists->length && begins > lists->begins.items))
        return SEARCH_MAX_MEMORY;
    int status = region_commit(&lists->items, items);
    return status == SEARCH_RUNNING && !lists->length ? region_commit(&lists->begins, begins) : status;
}

/* The slow path of `lists_number`. The caller holds the mutex. */
static int shared_number(struct lists *lists, uint64_t hash, const uint32_t *items, uint32_t length, uint32_t *number)
{
    uint64_t mask = lists->slot_count - 1;
    for (uint64_t slot = hash & mask; lists->slots[slot]; slot = (slot + 1) & mask) {
        if (is_list(lists, lists->slots[slot] - 1, items, length)) {
            *number = lists->slots[slot] - 1;
            return SEARCH_RUNNING;
        }
    }
    int status = more_items(lists, length);
    if (status != SEARCH_RUNNING)
        return status;
    if (lists->count >= lists->slot_count / 2 && !more_slots(lists))
        return SEARCH_MAX_MEMORY;
    if (length > 0)
        memcpy((uint32_t *)lists->items.data + lists->used, items, length * sizeof *items);
    lists->used += length;
    *number = lists->count++;
    if (!lists->length)
        ((uint64_t *)lists->begins.data)[lists->count] = lists->used;
    put_slot(lists->slots, lists->slot_count, hash, *number);
    return SEARCH_RUNNING;
}

int lists_number(struct lists *lists, struct known_lists *known, const uint32_t *items, uint32_t length,
                 uint32_t *number)
{
    uint64_t hash = hash_numbers(items, length), slot = hash % KNOWN_LISTS;
    if (known->at[slot].list && known->at[slot].hash == hash &&
        is_list(lists, known->at[slot].list - 1, items, length)) {
        *number = known->at[slot].list - 1;
        return SEARCH_RUNNING;
    }
    os_lock(&lists->mutex);
    int status = shared_number(lists, hash, items, length, number);
    os_unlock(&lists->mutex);
    if (status == SEARCH_RUNNING) {
        known->at[slot].hash = hash;
        known->at[slot].list = *number + 1;
    }
    return status;
}

bool lists_open(struct lists *lists, struct memory *memory, uint32_t length)
{
    lists->memory = memory;
    lists->length = length;
    os_mutex_init(&lists->mutex);
    if (!memory_take(memory, FIRST_SLOTS * sizeof *lists->slots))
        return false;
    lists->slot_count = FIRST_SLOTS;
    lists->slots = calloc(FIRST_SLOTS, sizeof *lists->slots);
    uint64_t bytes = length * sizeof(uint32_t);
    if (length > 0)
        return lists->slots && region_reserve(&lists->items, memory, bytes, region_capacity(memory, bytes, UINT32_MAX));
    uint64_t capacity = region_capacity(memory, sizeof(uint64_t), UINT32_MAX);
    uint32_t number;
    return lists->slots && region_reserve(&lists->begins, memory, sizeof(uint64_t), capacity) &&
           region_reserve(&lists->items, memory, sizeof(uint32_t),
                          region_capacity(memory, sizeof(uint32_t), (uint64_t)1 << 36)) &&
           shared_number(lists, hash_numbers(NULL, 0), NULL, 0, &number) == SEARCH_RUNNING;
}

void lists_close(struct lists *lists)
{
    region_free(&lists->items);
    region_free(&lists->begins);
    free(lists->slots);
}

bool lists_restore(struct lists *lists, uint32_t count, uint64_t used)
{
    if ((count == 0 && !lists->length) || begin_of(lists, 0) != 0 || begin_of(lists, count) != used)
        return false;
    for (uint32_t list = 0; list < count; list++)
        if (begin_of(lists, list) > begin_of(lists, list + 1))
            return false;
    memset(lists->slots, 0, lists->slot_count * sizeof *lists->slots);
    lists->count = 0;
    lists->used = used;
    while (lists->count < count) {
        if (lists->count >= lists->slot_count / 2 && !more_slots(lists))
            return false;
        put_slot(lists->slots, lists->slot_count, hash_list(lists, lists->count), lists->count);
        lists->count++;
    }
    return true;
}
