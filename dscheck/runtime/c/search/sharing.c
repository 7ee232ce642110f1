/* How many workers expand a level, and how a search that they share still gives the same result each time. */
#include "search/internal.h"

/* Up to this many states, successors are sorted, so that the counterexample is that of the reference engine. */
#define ORDERED_STATES 200000
#define BLOCKS_PER_WORKER 8
#define MAX_CLAIMED 256

/* --- the start of the level that a budget may cut ----------------------------------------------------------------- */

static void save_level_start(struct search *search)
{
    const struct model *model = search->model;
    struct level_start *start = &search->level_start;
    if (!array_reserve(&start->findings, search->numbers.count, sizeof *search->findings) ||
        !array_reserve(&start->fired, model->rules + 1, sizeof *search->fired) ||
        !array_reserve(&start->branches, 2 * (size_t)model->branches + 1, 1)) {
        halt(search, SEARCH_NO_MEMORY);
        return;
    }
    memcpy(start->findings.data, search->findings, search->numbers.count * sizeof *search->findings);
    memcpy(start->fired.data, search_fired(search), model->rules * sizeof *search->fired);
    memcpy(start->branches.data, search_branches(search), 2 * (size_t)model->branches);
    start->transitions = count_transitions(search);
}

static void restore_counts(struct search *search)
{
    const struct level_start *start = &search->level_start;
    const size_t fired_bytes = search->model->rules * sizeof *search->fired;
    const size_t branch_bytes = 2 * (size_t)search->model->branches;
    for (unsigned i = 0; i < search->workers; i++) {
        struct worker *worker = search->worker_list[i];
        memset(worker->fired, 0, fired_bytes);
        memcpy(worker->branches, start->branches.data, branch_bytes);
        atomic_store(&worker->transitions, i == 0 ? start->transitions : 0);
    }
    memcpy(search->worker_list[0]->fired, start->fired.data, fired_bytes);
}

static void forget_edges(struct search *search, struct range range)
{
    const size_t bytes = (range.end - range.begin) * sizeof(uint32_t);
    if (search->options.keep_edges)
        memset(item_at(&search->record.degree, range.begin), 0, bytes);
    if (search->model->fair)
        memset(item_at(&search->marks, range.begin), 0, bytes);
}

void forget_cut_level(struct search *search)
{
    if (!search->level_start.findings.data)
        return;
    memcpy(search->findings, search->level_start.findings.data, search->numbers.count * sizeof *search->findings);
    restore_counts(search);
    for (size_t i = 0; i < search->level.count; i++)
        forget_edges(search, search->level.ranges[i]);
}

void free_level_start(struct search *search)
{
    array_free(&search->level_start.findings);
    array_free(&search->level_start.fired);
    array_free(&search->level_start.branches);
}

/* --- sharing a level ---------------------------------------------------------------------------------------------- */

static uint64_t clamped(uint64_t value, uint64_t least, uint64_t greatest)
{
    return value < least ? least : value > greatest ? greatest : value;
}

static bool must_be_ordered(const struct search *search)
{
    return search->options.is_repeatable && search->visited <= ORDERED_STATES;
}

static uint32_t states_per_worker(const struct search *search)
{
    return search->options.states_per_worker > 0 ? search->options.states_per_worker : 1;
}

/* The workers that the level could employ. This does not depend on how many there are. */
static uint64_t useful_workers(struct search *search)
{
    const uint64_t workers = search->level.total / states_per_worker(search);
    if (workers <= 1 || count_transitions(search) < search->options.solo_transitions)
        return 1;
    /* A merged zone stems from several steps, so it has no key. */
    return search->merging && must_be_ordered(search) ? 1 : workers;
}

void search_limit_workers(struct search *search, uint32_t workers)
{
    atomic_store_explicit(&search->worker_limit, workers, memory_order_relaxed);
}

static unsigned allowed_workers(struct search *search)
{
    const uint32_t limit = atomic_load_explicit(&search->worker_limit, memory_order_relaxed);
    return limit > 0 && limit < search->workers ? limit : search->workers;
}

void share_level(struct search *search)
{
    const bool is_expanded = search->task == TASK_EXPAND;
    if (is_expanded) {
        search->visited += search->level.total;
        search->any_order = !search->options.keep_edges && search->visited > ORDERED_STATES;
    }
    const uint64_t useful = useful_workers(search);
    search->active = (unsigned)clamped(useful, 1, allowed_workers(search));
    if (!must_be_ordered(search))
        close_order(search);
    else if ((keeps_order(search) || search->active > 1) && !rank_level(search))
        search->active = 1;
    const uint64_t min_claimed = states_per_worker(search) < GROUP ? 1 : GROUP;
    search->block = clamped(search->level.total / (BLOCKS_PER_WORKER * search->active), min_claimed, MAX_CLAIMED);
    atomic_store_explicit(&search->level.claimed, 0, memory_order_relaxed);
    if (is_expanded && search->options.is_budget && (useful > 1 || search->level_start.findings.data))
        save_level_start(search);
}
