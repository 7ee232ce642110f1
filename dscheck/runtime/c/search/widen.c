/* Widening: appends zero words to all stored states when the model needs more bits.
 *
 * Positions, hashes and fingerprints do not change, so the search continues in the middle of its level. */
#include "search/internal.h"

static bool is_dropped(const struct search *search, uint64_t position)
{
    return search->dropped && search->dropped[position / DROP_BLOCK] == DROP_BLOCK;
}

/* Each block is freed as soon as it is copied, so the two arrays never take memory together. */
static void move_states(const struct search *search, struct region *from, struct region *to, uint64_t count)
{
    for (uint64_t begin = 0; begin < count; begin += DROP_BLOCK) {
        if (is_dropped(search, begin))
            continue;
        uint64_t end = begin + DROP_BLOCK;
        for (uint64_t position = begin; position < end && position < count; position++)
            memcpy(item_at(to, position), item_at(from, position), from->item_bytes);
        if (end <= count)
            (void)os_discard(item_at(from, begin), DROP_BLOCK * from->item_bytes);
    }
}

/* Returns false, with the array unchanged, if there is no memory. */
static bool widen_array(struct search *search, struct region *states, uint64_t state_bytes)
{
    struct store *store = &search->states;
    const uint64_t count = store->next;
    uint64_t dropped = 0;
    for (uint64_t position = 0; position < count; position += DROP_BLOCK)
        dropped += is_dropped(search, position) ? DROP_BLOCK : 0;
    const uint64_t old_bytes = states->committed - dropped * states->item_bytes;

    struct memory uncounted = {.limit = UINT64_MAX};
    struct region wider;
    uint64_t capacity = search->dropped ? states->items : region_capacity(&search->memory, state_bytes, states->items);
    memory_give(&search->memory, old_bytes);
    if (!region_reserve(&wider, &uncounted, state_bytes, capacity) || wider.items < count ||
        region_commit(&wider, count) != SEARCH_RUNNING ||
        !memory_take(&search->memory, wider.committed - dropped * state_bytes)) {
        memory_count(&search->memory, old_bytes);
        region_free(&wider);
        return false;
    }
    move_states(search, states, &wider, count);
    region_free(states);
    *states = wider;
    states->memory = &search->memory;
    if (wider.items < store->capacity) {
        store->capacity = wider.items;
        store->full = SEARCH_MAX_MEMORY;
    }
    return true;
}

bool widen_states(struct search *search)
{
    search->model->widen(search->model);
    search->too_narrow = false;
    const unsigned old_words = search->words;
    const unsigned words = search->model->words;
    struct region *states = search->kind == STORE_PLAIN ? &search->states.keys : &search->frontier;
    if (search->kind != STORE_NONE && !widen_array(search, states, words * sizeof(word))) {
        halt(search, SEARCH_MAX_MEMORY);
        return false;
    }
    search->words = words;
    if (search->kind == STORE_PLAIN)
        search->states.width = words;
    search->kept_positions = 0; /* the next checkpoint writes all states again */
    for (unsigned i = 0; i < search->options.workers; i++)
        if (!widen_batches(search->worker_list[i], old_words))
            halt(search, SEARCH_NO_MEMORY);
    return !halted(search);
}
