/* Accessors for the statistics and results of a search. Only the statistics may be read while workers run. */
#include "search/internal.h"

static uint64_t sum(struct search *search, size_t offset)
{
    uint64_t total = 0;
    for (unsigned i = 0; i < search->options.workers; i++) {
        const unsigned char *worker = (const unsigned char *)search->worker_list[i];
        total += atomic_load_explicit((const _Atomic uint64_t *)(const void *)(worker + offset), memory_order_relaxed);
    }
    return total;
}

uint64_t count_transitions(struct search *search)
{
    return sum(search, offsetof(struct worker, transitions));
}

static uint64_t slots_of(const struct store *store)
{
    return atomic_load_explicit(&store->lines, memory_order_relaxed) * LINE;
}

void search_get_report(struct search *search, struct search_report *report)
{
    os_lock(&search->status_mutex);
    report->status = (uint32_t)search->status;
    os_unlock(&search->status_mutex);
    report->overflow = search->overflow;
    uint64_t expanded = sum(search, offsetof(struct worker, expanded)); /* read first, since both counts keep growing */
    report->states = sum(search, offsetof(struct worker, stored));
    report->transitions = count_transitions(search);
    report->queue = report->states > expanded ? report->states - expanded : 0;
    report->depth = atomic_load_explicit(&search->depth, memory_order_relaxed);
    report->bytes = atomic_load_explicit(&search->memory.used, memory_order_relaxed) +
                    atomic_load_explicit(&search->bounds_bytes, memory_order_relaxed);
    report->positions = atomic_load_explicit(&search->states.next, memory_order_relaxed);
    report->slots = slots_of(&search->states);
    report->probes = sum(search, offsetof(struct worker, probes));
    report->workers = 0;
    for (unsigned i = 0; i < search->options.workers; i++)
        report->workers += atomic_load_explicit(&search->worker_list[i]->expanded, memory_order_relaxed) > 0;
}

const struct finding *search_findings(struct search *search)
{
    return search->findings;
}

uint32_t search_findings_count(struct search *search)
{
    return search->numbers.count;
}

const uint64_t *search_fired(struct search *search)
{
    for (uint32_t rule = 0; rule < search->model->rules; rule++) {
        search->fired[rule] = 0;
        for (unsigned i = 0; i < search->options.workers; i++)
            search->fired[rule] += search->worker_list[i]->fired[rule];
    }
    return search->fired;
}

const uint8_t *search_branches(struct search *search)
{
    memset(search->branches, 0, 2 * (size_t)search->model->branches);
    for (size_t outcome = 0; outcome < 2 * (size_t)search->model->branches; outcome++)
        for (unsigned i = 0; i < search->options.workers; i++)
            search->branches[outcome] |= search->worker_list[i]->branches[outcome];
    return search->branches;
}

int search_state(struct search *search, uint32_t position, word *state)
{
    if (position >= atomic_load(&search->states.next))
        return 0;
    const word *kept = state_at(search, position);
    if (!kept)
        return 0;
    memcpy(state, kept, search->words * sizeof(word));
    return 1;
}

uint32_t search_parent(struct search *search, uint32_t position)
{
    if (position >= atomic_load(&search->states.next))
        return NO_POSITION;
    return ((const uint32_t *)search->parents.data)[position];
}

void search_graph(struct search *search, struct graph *graph)
{
    *graph = record_graph(&search->record);
}

uint64_t search_fingerprint(struct search *search, uint32_t position)
{
    if (position >= atomic_load(&search->states.next))
        return 0;
    if (search->kind == STORE_FINGERPRINT)
        return ((const word *)search->states.keys.data)[position];
    return fingerprint_words(state_at(search, position), search->words);
}

uint64_t search_fingerprint_of(const word *state, uint32_t words)
{
    return fingerprint_words(state, words);
}

uint32_t search_run_length(struct search *search, uint32_t k)
{
    return bounds_run_length(search->bounds, k);
}

uint32_t search_run_start(struct search *search, uint32_t k)
{
    return bounds_run_start(search->bounds, k);
}

void search_run_step(struct search *search, uint32_t k, uint32_t i, uint32_t *target, int32_t *counts)
{
    uint32_t weight;
    bounds_run_step(search->bounds, k, i, target, &weight);
    memcpy(counts, item_at(&search->record.increments.items, weight), search->model->counters * sizeof *counts);
}

uint32_t search_bound_status(struct search *search, uint32_t k)
{
    return bounds_status(search->bounds, k);
}
