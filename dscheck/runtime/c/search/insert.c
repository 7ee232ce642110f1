/* Duplicate detection and insertion of a batch, one slice at a time. Each stage prefetches for the next: first the index
 * lines, then the keys, which are finally compared. */
#include "search/internal.h"

/* Count and check the states that were just stored. They have consecutive positions, which end at the worker's cursor. */
static void check_new_states(struct worker *worker, const struct batch *batch, unsigned fresh)
{
    struct search *search = worker->search;
    const struct model *model = search->model;
    const uint64_t depth = batch->initial ? 0 : atomic_load_explicit(&search->depth, memory_order_relaxed) + 1;
    const bool has_pending = atomic_load_explicit(&search->pending, memory_order_relaxed) > 0;
    count_up(&worker->stored, fresh);
    for (unsigned count; fresh > 0; fresh -= count) {
        const uint32_t first = worker->states.next - fresh;
        const word *states = states_from(search, first);
        count = fresh < GROUP ? fresh : GROUP;
        const bool valid =
            model->always == 0 || (model->all_valid && model->all_valid(states, count, fresh_labels(worker)));
        for (unsigned i = 0; !valid && i < count; i++)
            check_state(worker, first + i, states + (size_t)i * search->words, depth);
        for (unsigned i = 0; valid && has_pending && i < count; i++)
            check_pending(worker, first + i, states + (size_t)i * search->words, depth);
        if (search->bounds && !batch->initial)
            note_limits(worker, states, count);
    }
}

ALWAYS_INLINE bool record_step(struct worker *worker, const struct batch *batch, size_t successor, uint32_t target)
{
    struct search *search = worker->search;
    struct edge *edge = (struct edge *)search->record.edges.data + batch->first_edge + successor;
    edge->target = target;
    const int32_t *counts = batch->labels.counts + successor * columns(search->model);
    /* Many steps in a row have the same weight, above all those without obligations. */
    if (successor > 0 && columns(search->model) == FAIR_COLUMNS && counts[0] == counts[-2] && counts[1] == counts[-1]) {
        edge->weight = edge[-1].weight;
        return true;
    }
    int status = record_weight(&search->record, counts, &edge->weight);
    if (status != SEARCH_RUNNING)
        halt(search, status);
    return status == SEARCH_RUNNING;
}

/* Set `hints` to position + 1 for each key that its first matching entry confirms. List the other keys and return their
 * number. Hits are unpredictable, so the lists are built without branches. */
ALWAYS_INLINE unsigned find_known(const struct store *store, const word *keys, const uint64_t *hashes, unsigned count,
                                  uint32_t *restrict hints, uint32_t *restrict listed, unsigned width)
{
    unsigned hinted = 0, others = 0;
    for (unsigned j = 0; j < count; j++)
        hints[j] = store_hint(store, hashes[j]);
    for (unsigned j = 0; j < count; j++) {
        listed[hinted] = j;
        hinted += hints[j] != 0;
    }
    for (unsigned i = 0; i < hinted; i++) {
        const word *stored = store_key(store, hints[listed[i]] - 1, width);
        __builtin_prefetch(stored);
        if (width > 2)
            __builtin_prefetch(stored + width - 1); /* the key may span two cache lines */
    }
    for (unsigned i = 0; i < hinted; i++)
        if (!same_key(store_key(store, hints[listed[i]] - 1, width), keys + (size_t)listed[i] * width, width))
            hints[listed[i]] = 0;
    for (unsigned j = 0; j < count; j++) {
        listed[others] = j;
        others += hints[j] == 0;
    }
    return others;
}

/* Store the keys of `count` successors from number `from` on. `width` is a constant for the compiler. */
ALWAYS_INLINE bool store_slice(struct worker *worker, struct batch *batch, size_t from, unsigned count,
                               const word *keys, const uint64_t *hashes, bool keeps_frontier, unsigned width)
{
    struct search *search = worker->search;
    struct store *store = &search->states;
    uint32_t *parents = search->parents.data;
    const bool alone = search->workers == 1 || search->solo, records = search->options.keep_edges && !batch->initial;
    uint32_t hints[SLICE], listed[SLICE]; /* these stay valid if the index grows */
    unsigned others = find_known(store, keys, hashes, count, hints, listed, width), fresh = 0;
    for (unsigned i = 0; i < others;) {
        uint32_t j = listed[i], position;
        if (worker->states.next < worker->states.end) { /* written first, since others can see a new key immediately */
            parents[worker->states.next] = batch->parents[from + j];
            if (keeps_frontier)
                memcpy(item_at(&search->frontier, worker->states.next),
                       batch->labels.successors + (from + j) * search->words, search->frontier.item_bytes);
        }
        enum sought sought =
            store_seek(store, keys + (size_t)j * width, hashes[j], width, alone, &worker->states, &position);
        if (sought == NEED_PIECE) {
            check_new_states(worker, batch, fresh); /* a model may refuse this once the search has halted */
            fresh = 0;
            if (next_piece(worker))
                continue; /* retry, since the index may have changed */
            break;
        }
        fresh += sought == FOUND_NEW;
        hints[j] = position + 1;
        i++;
    }
    check_new_states(worker, batch, fresh);
    if (keeps_order(search) && !halted(search))
        reserve_states(search, batch, from, count, hints);
    for (unsigned j = 0; records && j < count && hints[j] != 0; j++)
        if (!record_step(worker, batch, from + j, hints[j] - 1))
            break;
    return !halted(search);
}

static void hash_keys(struct worker *worker, const word *keys, unsigned count)
{
    for (unsigned j = 0; j < count; j++) {
        worker->hashes[j] = hash_words(keys + j, 1);
        store_prefetch(&worker->search->states, worker->hashes[j]);
    }
}

static bool insert_slice(struct worker *worker, struct batch *batch, size_t from, unsigned count)
{
    const unsigned width = worker->search->words;
    const uint64_t *hashes = batch->hashes + from;
    if (worker->search->kind == STORE_FINGERPRINT) {
        hash_keys(worker, hashes, count);
        return store_slice(worker, batch, from, count, hashes, worker->hashes, true, 1);
    }
    const word *keys = batch->labels.successors + from * width;
    return WITH_WIDTH(width, store_slice, worker, batch, from, count, keys, hashes, false);
}

bool insert_batch(struct worker *worker, struct batch *batch)
{
    size_t all = batch->labels.count;
    for (size_t from = 0; from < all; from += SLICE) {
        unsigned count = all - from < SLICE ? (unsigned)(all - from) : SLICE;
        if (!insert_slice(worker, batch, from, count))
            return false;
    }
    return true;
}
