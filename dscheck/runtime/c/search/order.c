/* Gives each state the parent, and each finding the state, that one worker would have given it.
 *
 * If two workers reach a new state from different parents, the faster one stores it, so the run that is shown would differ
 * from time to time. So each step has a *key*: the rank of its source in the level, and then its own place among the steps
 * from there. One worker would take the steps in the order of their keys. Each new state keeps the least key that reaches it,
 * which names its parent, and sorting by these keys gives the ranks of the next level. This is the deterministic reservation
 * of G. Blelloch, J. Fineman, P. Gibbons, J. Shun: Internally Deterministic Parallel Algorithms Can Be Fast. PPoPP 2012.
 *
 * A rank is less than every key, so a step into an earlier level changes nothing that is still read. */
#include "search/internal.h"

#define PLACE_BITS 32

struct ranked {
    uint64_t key;
    uint32_t position;
};

static _Atomic uint64_t *complement_at(const struct order *order, uint64_t position)
{
    return (_Atomic uint64_t *)order->complements.data + position;
}

uint64_t order_key(const struct order *order, uint64_t position)
{
    return ~atomic_load_explicit(complement_at(order, position), memory_order_relaxed);
}

static int compare_keys(const void *one, const void *other)
{
    const uint64_t left = ((const struct ranked *)one)->key, right = ((const struct ranked *)other)->key;
    return (left > right) - (left < right);
}

/* List the states of the level with their keys, by position. */
static struct ranked *list_level(struct search *search)
{
    struct order *order = &search->order;
    if (!array_reserve(&order->level, search->level.total + 1, sizeof(struct ranked))) {
        halt(search, SEARCH_NO_MEMORY);
        return NULL;
    }
    struct ranked *next = order->level.data;
    for (size_t i = 0; i < search->level.count; i++)
        for (uint32_t position = search->level.ranges[i].begin; position < search->level.ranges[i].end; position++)
            *next++ = (struct ranked){order_key(order, position), position};
    return order->level.data;
}

static bool open_order(struct search *search)
{
    struct store *store = &search->states;
    struct region *complements = &search->order.complements;
    if (!region_reserve(complements, &search->memory, sizeof(uint64_t), store->capacity) ||
        complements->items < store->capacity || region_commit(complements, store->next) != SEARCH_RUNNING) {
        close_order(search);
        return false;
    }
    store->extra[ORDER_ARRAY] = complements;
    return true;
}

void close_order(struct search *search)
{
    search->states.extra[ORDER_ARRAY] = NULL;
    memory_give(&search->memory, search->order.complements.committed);
    region_free(&search->order.complements);
    array_free(&search->order.level);
    search->order = (struct order){0};
}

bool rank_level(struct search *search)
{
    const bool has_keys = keeps_order(search); /* otherwise one worker has stored the level, in order */
    if (!has_keys && !open_order(search))
        return false;
    struct ranked *level = list_level(search);
    if (!level)
        return false;
    if (has_keys)
        qsort(level, search->level.total, sizeof *level, compare_keys);
    for (uint64_t rank = 0; rank < search->level.total; rank++)
        atomic_store_explicit(complement_at(&search->order, level[rank].position), ~rank, memory_order_relaxed);
    return true;
}

void reserve_states(struct search *search, const struct batch *batch, size_t from, unsigned count, const uint32_t *targets)
{
    const struct order *order = &search->order;
    for (unsigned j = 0; j < count; j++) {
        const uint64_t key = (order_key(order, batch->parents[from + j]) + 1) << PLACE_BITS | (from + j);
        _Atomic uint64_t *complement = complement_at(order, targets[j] - 1);
        uint64_t known = atomic_load_explicit(complement, memory_order_relaxed);
        while (known < ~key && !atomic_compare_exchange_weak(complement, &known, ~key))
            continue;
    }
}

void choose_parents(struct search *search)
{
    const struct ranked *expanded = search->order.level.data;
    uint32_t *parents = search->parents.data;
    for (size_t i = 0; i < search->level.count; i++)
        for (uint32_t position = search->level.ranges[i].begin; position < search->level.ranges[i].end; position++)
            parents[position] = expanded[(order_key(&search->order, position) >> PLACE_BITS) - 1].position;
}
