/* Interning lists of integers. */
#include "store/lists.h"

#include <string.h>

#include "store/hash.h"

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

static inline uint32_t hash_list(const uint32_t *items, uint64_t length)
{
    return (uint32_t)(hash_numbers(items, length) >> 32);
}

static inline bool find(const struct lists *lists, uint32_t hash, const uint32_t *items, uint32_t length, uint32_t *number)
{
    uint32_t list;
    for (struct index_walk walk = index_walk(&lists->index, hash); index_next(&walk, &list);) {
        if (is_list(lists, list, items, length)) {
            *number = list;
            return true;
        }
    }
    return false;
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

/* The caller holds the mutex. */
static int add(struct lists *lists, uint32_t hash, const uint32_t *items, uint32_t length, uint32_t *number)
{
    int status = more_items(lists, length);
    if (status != SEARCH_RUNNING)
        return status;
    if (!index_reserve(&lists->index))
        return SEARCH_MAX_MEMORY;
    if (length > 0)
        memcpy((uint32_t *)lists->items.data + lists->used, items, length * sizeof *items);
    lists->used += length;
    *number = lists->count++;
    if (!lists->length)
        ((uint64_t *)lists->begins.data)[lists->count] = lists->used;
    index_add(&lists->index, hash, *number);
    return SEARCH_RUNNING;
}

int lists_number(struct lists *lists, const uint32_t *items, uint32_t length, uint32_t *number)
{
    const uint32_t hash = hash_list(items, length);
    if (find(lists, hash, items, length, number))
        return SEARCH_RUNNING;
    os_lock(&lists->mutex);
    int status = find(lists, hash, items, length, number) ? SEARCH_RUNNING : add(lists, hash, items, length, number);
    os_unlock(&lists->mutex);
    return status;
}

const uint32_t *lists_items(const struct lists *lists, uint32_t list, uint32_t *length)
{
    *length = (uint32_t)(begin_of(lists, list + 1) - begin_of(lists, list));
    return (const uint32_t *)lists->items.data + begin_of(lists, list);
}

bool lists_open(struct lists *lists, struct memory *memory, uint32_t length)
{
    lists->memory = memory;
    lists->length = length;
    os_mutex_init(&lists->mutex);
    lists->index.memory = memory;
    if (!index_reserve(&lists->index))
        return false;
    uint64_t bytes = length * sizeof(uint32_t);
    if (length > 0)
        return region_reserve(&lists->items, memory, bytes, region_capacity(memory, bytes, UINT32_MAX));
    uint64_t capacity = region_capacity(memory, sizeof(uint64_t), UINT32_MAX);
    uint32_t number;
    return region_reserve(&lists->begins, memory, sizeof(uint64_t), capacity) &&
           region_reserve(&lists->items, memory, sizeof(uint32_t),
                          region_capacity(memory, sizeof(uint32_t), (uint64_t)1 << 36)) &&
           lists_number(lists, NULL, 0, &number) == SEARCH_RUNNING;
}

void lists_close(struct lists *lists)
{
    region_free(&lists->items);
    region_free(&lists->begins);
    index_close(&lists->index);
}

bool lists_restore(struct lists *lists, uint32_t count, uint64_t used)
{
    if ((count == 0 && !lists->length) || begin_of(lists, 0) != 0 || begin_of(lists, count) != used)
        return false;
    for (uint32_t list = 0; list < count; list++)
        if (begin_of(lists, list) > begin_of(lists, list + 1))
            return false;
    memory_give(lists->memory, lists->index.bytes);
    index_close(&lists->index);
    lists->count = count;
    lists->used = used;
    for (uint32_t list = 0; list < count; list++) {
        if (!index_reserve(&lists->index))
            return false;
        const uint64_t begin = begin_of(lists, list), length = begin_of(lists, list + 1) - begin;
        index_add(&lists->index, hash_list((const uint32_t *)lists->items.data + begin, length), list);
    }
    return index_reserve(&lists->index); /* an empty index needs a table too */
}
