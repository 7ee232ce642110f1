/* Creating, starting, stopping and freeing a search. */
#include <stdlib.h>

#include "search/internal.h"

/* --- creating and freeing ----------------------------------------------------------------------------------------- */

static void *copy(const void *data, size_t count, size_t item_bytes)
{
    void *own = calloc(count + 1, item_bytes);
    if (own && count > 0)
        memcpy(own, data, count * item_bytes);
    return own;
}

static void number_findings(struct search *search)
{
    const struct model *model = search->model;
    struct numbering *numbers = &search->numbers;
    uint32_t next = 0;
    numbers->failed = next, next += FAILURE_KINDS;
    numbers->always_false = next, next += model->always;
    numbers->always_failed = next, next += model->always;
    numbers->step_false = next, next += model->steps;
    numbers->step_failed = next, next += model->steps;
    numbers->queried_true = next, next += model->queried;
    numbers->queried_failed = next, next += model->queried;
    numbers->final = next++;
    numbers->unused = next++;
    numbers->bounds = next, next += search->queries.bound_count;
    numbers->by_failure = next, next += FAILURE_KINDS;
    numbers->count = next;
}

static bool copy_queries(struct search *search, const struct queries *queries)
{
    struct queries *own = &search->queries;
    *own = *queries;
    number_findings(search);
    own->pending = copy(queries->pending, queries->pending_count, sizeof *own->pending);
    own->final = copy(queries->final, queries->final_count, sizeof *own->final);
    own->end_premises = copy(queries->end_premises, queries->end_premise_count, sizeof *own->end_premises);
    own->bounds = NULL; /* `bounds_new` makes its own copy */
    own->progress = copy(queries->progress, queries->progress_count, sizeof *own->progress);
    own->stops = copy(queries->stops, search->numbers.by_failure, sizeof *own->stops);
    search->findings = calloc(search->numbers.count, sizeof *search->findings);
    search->finding_lengths = calloc(search->numbers.count, sizeof *search->finding_lengths);
    search->fired = calloc(search->model->rules + 1, sizeof *search->fired);
    search->branches = calloc(2 * (size_t)search->model->branches + 1, 1);
    search->reached = calloc(queries->pending_count + 1, sizeof *search->reached);
    if (!own->pending || !own->final || !own->end_premises || !own->progress || !own->stops || !search->findings ||
        !search->finding_lengths || !search->reached || !search->fired || !search->branches)
        return false;
    for (uint32_t number = 0; number < search->numbers.count; number++)
        atomic_init(&search->finding_lengths[number], UINT32_MAX);
    atomic_init(&search->pending, queries->pending_count);
    if (queries->bound_count > 0) {
        search->bounds = bounds_new(search->model, queries->bounds, queries->bound_count);
        search->options.keep_edges = 1;
        if (!search->bounds)
            return false;
    }
    if (search->model->fair && search->kind != STORE_NONE)
        search->options.keep_edges = 1;
    return true;
}

static void free_worker(struct worker *worker)
{
    if (!worker)
        return;
    free_batches(worker);
    spans_free(&worker->found);
    array_free(&worker->changed);
    array_free(&worker->limits);
    os_free_aligned(worker->fired);
    free(worker->fired_discarded);
    free(worker->branches), free(worker->branches_discarded);
    free(worker->enabled), free(worker->truths);
    os_free_aligned(worker);
}

static struct worker *make_worker(struct search *search, unsigned number)
{
    struct worker *worker = os_alloc_aligned(sizeof *worker);
    if (!worker)
        return NULL;
    worker->number = number;
    worker->search = search;
    const struct model *model = search->model;
    worker->fired = os_alloc_aligned(model->rules * sizeof *worker->fired);
    worker->fired_discarded = calloc(model->rules + 1, sizeof *worker->fired);
    worker->branches = calloc(2 * (size_t)model->branches + 1, 1);
    worker->branches_discarded = calloc(2 * (size_t)model->branches + 1, 1);
    worker->formula_labels.model = search->model;
    worker->formula_labels.worker = number;
    worker->formula_labels.halt = &search->halt;
    worker->formula_labels.fired = worker->fired_discarded;
    worker->formula_labels.branches = worker->branches_discarded;
    memory_count(&search->memory, sizeof *worker);
    if (!worker->fired || !worker->fired_discarded || !worker->branches || !worker->branches_discarded ||
        !init_worker_fairness(worker) || !make_batches(worker)) {
        free_worker(worker);
        return NULL;
    }
    return worker;
}

/* Returns SEARCH_RUNNING or an out-of-memory status. */
static int open_stores(struct search *search)
{
    const struct search_options *options = &search->options;
    struct store *states = &search->states;
    unsigned width = search->kind == STORE_PLAIN ? search->words : 1;
    int status = store_open(states, &search->memory, width, options->max_states, SEARCH_MAX_STATES, options->workers);
    if (status != SEARCH_RUNNING)
        return status;
    uint64_t positions = states->keys.items;
    bool reserved = region_reserve(&search->parents, &search->memory, sizeof(uint32_t), positions);
    states->extra[0] = &search->parents;
    if (search->kind == STORE_FINGERPRINT) {
        uint64_t blocks = positions / DROP_BLOCK + 1;
        uint64_t bytes = search->words * sizeof(word);
        reserved = reserved && region_reserve(&search->frontier, &search->memory, bytes, positions);
        states->extra[1] = &search->frontier;
        search->dropped = calloc(blocks, sizeof *search->dropped);
        reserved = reserved && search->dropped;
    }
    if (options->keep_edges) {
        reserved = reserved && record_open(&search->record, &search->memory, search->model->counters,
                                           columns(search->model) - search->model->counters, positions);
        states->extra[2] = &search->record.first;
        states->extra[3] = &search->record.degree;
    }
    if (search->model->fair) {
        reserved = reserved && open_fairness(search, positions);
        states->extra[4] = &search->marks;
        states->extra[5] = search->queries.progress_count > 0 ? &search->workspace : NULL;
    }
    if (options->merging != MERGE_EQUAL)
        reserved = reserved && open_merging(search);
    for (unsigned i = 0; i < EXTRA_ARRAYS && reserved; i++) {
        if (states->extra[i] && states->extra[i]->items < states->capacity) {
            states->capacity = states->extra[i]->items;
            states->full = SEARCH_MAX_MEMORY;
        }
    }
    return reserved ? SEARCH_RUNNING : SEARCH_NO_MEMORY;
}

static void init_locks(struct search *search)
{
    os_mutex_init(&search->finding_mutex);
    os_mutex_init(&search->barrier.mutex);
    os_condition_init(&search->barrier.over);
    os_mutex_init(&search->status_mutex);
    os_condition_init(&search->status_changed);
}

struct search *search_new(const struct model *model, const struct queries *queries,
                          const struct search_options *options)
{
    if (model->words == 0)
        return NULL;
    struct search *search = calloc(1, sizeof *search);
    if (!search)
        return NULL;
    search->model = model;
    search->options = *options;
    if (search->options.workers == 0)
        search->options.workers = 1;
    search->workers = search->options.workers;
    search->words = model->words;
    search->enough = search->words <= 32 ? SLICE : 64;
    search->kind = options->store;
    search->memory.limit = options->max_bytes;
    search->status = SEARCH_RUNNING;
    search->worker_list = calloc(search->workers, sizeof *search->worker_list);
    init_locks(search);
    memory_attach(model->memory, &search->memory);
    bool made = search->worker_list && copy_queries(search, queries);
    for (unsigned i = 0; made && i < search->workers; i++) {
        search->worker_list[i] = make_worker(search, i);
        made = search->worker_list[i] != NULL;
    }
    if (made && search->kind != STORE_NONE)
        search->status = open_stores(search);
    if (!made) {
        search_free(search);
        return NULL;
    }
    return search;
}

static void join_workers(struct search *search)
{
    for (unsigned i = 0; search->started && !search->joined && i < search->workers; i++)
        os_thread_join(search->worker_list[i]->thread);
    search->joined = true;
}

void search_free(struct search *search)
{
    if (!search)
        return;
    search_stop(search);
    join_workers(search);
    memory_attach(search->model->memory, NULL);
    for (unsigned i = 0; search->worker_list && i < search->options.workers; i++)
        free_worker(search->worker_list[i]);
    free(search->worker_list);
    close_order(search);
    free_level_start(search);
    store_close(&search->states);
    region_free(&search->parents);
    region_free(&search->frontier);
    if (search->options.keep_edges)
        record_close(&search->record);
    free_fairness(search);
    free_merging(search);
    bounds_free(search->bounds);
    spans_free(&search->level);
    spans_free(&search->history);
    spans_free(&search->restored);
    array_free(&search->history_ends);
    free(search->dropped);
    free((void *)search->queries.pending), free((void *)search->queries.final);
    free((void *)search->queries.end_premises);
    free((void *)search->queries.stops), free((void *)search->queries.progress);
    free(search->findings), free((void *)search->finding_lengths), free((void *)search->reached);
    free(search->fired), free(search->branches);
    array_free(&search->summary);
    free(search);
}

/* --- driving ----------------------------------------------------------------------------------------------------- */

int search_seed(struct search *search, const word *states, size_t count)
{
    if (search->status != SEARCH_RUNNING)
        return search->status;
    struct worker *worker = search->worker_list[0];
    const unsigned words = search->words;
    struct batch *batch = &worker->batches[0];
    word *room = batch->labels.successors;
    search->solo = true;
    for (size_t from = 0; from < count && !halted(search); from += SLICE) {
        size_t some = count - from < SLICE ? count - from : SLICE;
        memcpy(room, states + from * words, some * words * sizeof(word));
        batch->initial = true;
        batch->labels.count = some;
        for (size_t j = 0; j < some; j++)
            batch->parents[j] = NO_POSITION;
        for (size_t j = 0; j < some; j++)
            batch->hashes[j] = search->kind == STORE_FINGERPRINT ? fingerprint_words(room + j * words, words)
                                                                 : hash_words(room + j * words, words);
        (void)insert_batch(worker, batch);
    }
    batch->initial = false;
    batch->labels.count = 0;
    batch->states = 0;
    record_positions(worker);
    search->solo = false;
    search->initial = atomic_load(&worker->stored);
    if (!halted(search) && gather_level(search))
        (void)begin_bounds(search);
    if (halted(search))
        search->status = atomic_load(&search->halt);
    return search->status;
}

void search_limit_initial(struct search *search, uint32_t count)
{
    search->initial = count;
}

void search_pause_at(struct search *search, uint64_t states)
{
    search->pause_at = states;
}

int search_start(struct search *search)
{
    if (search->started) /* its workers may be writing the status */
        return search_wait(search, 0);
    if (search->status != SEARCH_RUNNING)
        return search->status;
    unsigned made = 0;
    os_lock(&search->barrier.mutex); /* keeps workers from the barrier until their number is known */
    while (made < search->workers && os_thread_start(&search->worker_list[made]->thread, work, search->worker_list[made]))
        made++;
    search->workers = search->running = search->barrier.expected = made;
    search->started = made > 0;
    if (made == 0)
        search->status = SEARCH_NO_MEMORY;
    int status = search->status;
    os_unlock(&search->barrier.mutex);
    return status;
}

int search_wait(struct search *search, uint32_t milliseconds)
{
    os_lock(&search->status_mutex);
    if (search->status == SEARCH_RUNNING && search->started)
        os_wait_for(&search->status_changed, &search->status_mutex, milliseconds);
    int status = search->status;
    os_unlock(&search->status_mutex);
    if (status != SEARCH_RUNNING && status != SEARCH_AT_LEVEL)
        join_workers(search);
    return status;
}

int search_continue(struct search *search)
{
    reclaim_workspace(search);
    os_lock(&search->status_mutex);
    if (search->status == SEARCH_AT_LEVEL)
        search->status = SEARCH_RUNNING;
    int status = search->status;
    os_wake_all(&search->status_changed);
    os_unlock(&search->status_mutex);
    return status;
}

void search_stop(struct search *search)
{
    halt(search, SEARCH_STOPPED);
    os_lock(&search->status_mutex);
    os_wake_all(&search->status_changed);
    os_unlock(&search->status_mutex);
}
