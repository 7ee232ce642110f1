/* Recording fairness obligations and liveness formulas during the search, and the entry point of the lasso search. */
#include <stdlib.h>

#include "graph/product.h"
#include "search/internal.h"

#define FIRST_ENABLED 64
#define MAX_INSERTION_SORT 32 /* numbers */

static uint32_t words_of_truths(const struct search *search)
{
    return (search->queries.progress_count + 31) / 32;
}

bool open_fairness(struct search *search, uint64_t positions)
{
    struct memory *memory = &search->memory;
    return lists_open(&search->obligation_lists, memory, 0) && lists_open(&search->marked, memory, 0) &&
           region_reserve(&search->marks, memory, sizeof(uint32_t), positions) &&
           (search->queries.progress_count == 0 || region_reserve(&search->workspace, memory, LIVENESS_BYTES, positions));
}

static void find_progress_span(struct search *search)
{
    uint32_t first = UINT32_MAX, end = 0;
    for (uint32_t i = 0; i < search->queries.progress_count; i++) {
        const uint32_t k = search->queries.progress[i];
        first = k < first ? k : first;
        end = k >= end ? k + 1 : end;
    }
    search->first_progress = first;
    search->progress_span = end > 0 ? end - first : 0;
}

bool init_worker_fairness(struct worker *worker)
{
    if (!worker->search->model->fair)
        return true;
    find_progress_span(worker->search);
    worker->truths = calloc(worker->search->progress_span + 1, sizeof *worker->truths);
    worker->enabled_room = words_of_truths(worker->search) + FIRST_ENABLED;
    worker->enabled = calloc(worker->enabled_room, sizeof *worker->enabled);
    return worker->enabled && worker->truths;
}

void free_fairness(struct search *search)
{
    if (!search->model->fair || search->kind == STORE_NONE)
        return;
    array_free(&search->lasso_steps);
    region_free(&search->workspace);
    lists_close(&search->obligation_lists);
    lists_close(&search->marked);
    region_free(&search->marks);
}

/* --- callbacks of the model --------------------------------------------------------------------------------------- */

static uint32_t intern_obligations(struct labels *labels, const uint32_t *items, uint32_t length)
{
    struct worker *worker = ((struct batch *)(void *)labels)->worker;
    uint32_t list = 0;
    if (worker->search->kind == STORE_NONE)
        return list; /* no graph is recorded */
    int status = lists_number(&worker->search->obligation_lists, items, length, &list);
    if (status != SEARCH_RUNNING)
        halt(worker->search, status);
    return list;
}

static void enable(struct labels *labels, uint32_t list)
{
    struct worker *worker = ((struct batch *)(void *)labels)->worker;
    uint32_t *last = worker->enabled + words_of_truths(worker->search) + worker->enabled_count;
    if (worker->enabled_count > 0 && last[-1] == list)
        return;
    if (words_of_truths(worker->search) + worker->enabled_count == worker->enabled_room) {
        uint32_t *more = realloc(worker->enabled, 2 * worker->enabled_room * sizeof *more);
        if (!more) {
            halt(worker->search, SEARCH_NO_MEMORY);
            return;
        }
        worker->enabled = more;
        worker->enabled_room *= 2;
        last = more + words_of_truths(worker->search) + worker->enabled_count;
    }
    *last = list;
    worker->enabled_count++;
}

void set_fairness_callbacks(struct labels *labels)
{
    labels->intern_obligations = intern_obligations;
    labels->enable = enable;
}

/* --- marks of states ---------------------------------------------------------------------------------------------- */

static int by_number(const void *left, const void *right)
{
    uint32_t a = *(const uint32_t *)left, b = *(const uint32_t *)right;
    return (a > b) - (a < b);
}

/* Sort and deduplicate in place, and return the new count. */
static uint32_t distinct(uint32_t *numbers, uint32_t count)
{
    if (count > MAX_INSERTION_SORT)
        qsort(numbers, count, sizeof *numbers, by_number);
    for (uint32_t i = 1; i < count; i++) {
        uint32_t next = numbers[i], at = i;
        for (; at > 0 && numbers[at - 1] > next; at--)
            numbers[at] = numbers[at - 1];
        numbers[at] = next;
    }
    uint32_t kept = count > 0;
    for (uint32_t i = 1; i < count; i++)
        if (numbers[i] != numbers[kept - 1])
            numbers[kept++] = numbers[i];
    return kept;
}

static void evaluate_liveness_formulas(struct worker *worker, uint32_t position, const word *state)
{
    struct search *search = worker->search;
    uint64_t depth = atomic_load_explicit(&search->depth, memory_order_relaxed);
    memset(worker->enabled, 0, words_of_truths(search) * sizeof *worker->enabled);
    const bool are_known = search->progress_span > 0 && search->model->all_truths &&
                           search->model->all_truths(search->first_progress, search->progress_span, state, worker->truths,
                                                     fresh_labels(worker));
    for (uint32_t i = 0; i < search->queries.progress_count; i++) {
        uint32_t k = search->queries.progress[i];
        int answer = are_known ? worker->truths[k - search->first_progress] : evaluate_condition(worker, k, state);
        worker->enabled[i / 32] |= (uint32_t)(answer == ANSWER_TRUE) << i % 32;
        if (answer == ANSWER_FAILED)
            record_finding(search, search->numbers.queried_failed + k, position, depth,
                           (uint32_t)__builtin_ctz(worker->formula_labels.failures | 1u << (FAILURE_KINDS - 1)));
    }
}

void mark_state(struct worker *worker, uint32_t position, const word *state)
{
    struct search *search = worker->search;
    uint32_t truths = words_of_truths(search), mark = 0;
    evaluate_liveness_formulas(worker, position, state);
    uint32_t count = truths + distinct(worker->enabled + truths, worker->enabled_count);
    worker->enabled_count = 0;
    int status = lists_number(&search->marked, worker->enabled, count, &mark);
    if (status != SEARCH_RUNNING)
        halt(search, status);
    else
        ((uint32_t *)search->marks.data)[position] = mark + 1;
}

void search_fair_tables(struct search *search, struct fair_tables *tables)
{
    struct graph graph = record_graph(&search->record);
    *tables = (struct fair_tables){
        .obligation_lists = {(const uint32_t *)search->obligation_lists.items.data,
                             (const uint64_t *)search->obligation_lists.begins.data, search->obligation_lists.count},
        .marks = {(const uint32_t *)search->marked.items.data, (const uint64_t *)search->marked.begins.data,
                  search->marked.count},
        .increments = graph.increments,
        .weights = graph.weights,
        .columns = graph.counters + graph.extra,
    };
}

/* Return the first obligation list of a mark, and store the end of these lists in `*end`. Mark 0 is empty. */
static const uint32_t *lists_of_mark(const struct search *search, uint32_t mark, const uint32_t **end)
{
    uint32_t length;
    const uint32_t *items = lists_items(&search->marked, mark, &length);
    *end = items + length;
    return mark == 0 ? items : items + words_of_truths(search);
}

void search_mark_truths(struct search *search, uint32_t *truths, uint8_t *is_truncated)
{
    const size_t words = words_of_truths(search);
    for (uint32_t mark = 1; mark < search->marked.count; mark++) {
        uint32_t length;
        const uint32_t *items = lists_items(&search->marked, mark, &length);
        memcpy(truths + mark * words, items, words * sizeof *items);
        is_truncated[mark] = length > words && items[length - 1] == FAIR_TRUNCATED; /* the lists are sorted */
    }
}

uint64_t search_enabled_room(struct search *search, const struct list_table *enabling)
{
    uint64_t room = 0;
    for (uint32_t mark = 0; mark < search->marked.count; mark++) {
        const uint32_t *end;
        for (const uint32_t *list = lists_of_mark(search, mark, &end); list < end && *list != FAIR_TRUNCATED; list++)
            room += enabling->begins[*list + 1] - enabling->begins[*list];
    }
    return room;
}

void search_enabled_sets(struct search *search, const struct list_table *enabling, uint32_t *items, uint64_t *begins)
{
    for (uint32_t mark = 0; mark < search->marked.count; mark++) {
        uint32_t *set = items + begins[mark];
        uint32_t count = 0;
        const uint32_t *end;
        for (const uint32_t *list = lists_of_mark(search, mark, &end); list < end && *list != FAIR_TRUNCATED; list++)
            for (uint64_t at = enabling->begins[*list]; at < enabling->begins[*list + 1]; at++)
                set[count++] = enabling->items[at];
        begins[mark + 1] = begins[mark] + distinct(set, count);
    }
}

/* Treat the states of an unfinished level as unexpanded, because some of their edges are missing. */
static void forget_unfinished(struct search *search)
{
    if (search->ending == SEARCH_EXHAUSTED || search->ending == SEARCH_MAX_DEPTH || search->ending == SEARCH_FOUND)
        return;
    uint32_t *marks = search->marks.data;
    for (size_t i = 0; i < search->level.count; i++)
        for (uint32_t state = search->level.ranges[i].begin; state < search->level.ranges[i].end; state++)
            marks[state] = 0;
}

void reclaim_workspace(struct search *search)
{
    if (search->is_workspace_lent)
        memory_count(&search->memory, search->workspace.committed);
    search->is_workspace_lent = false;
}

/* Prepare a liveness check of the levels that are complete. */
static struct marked_graph begin_check(struct search *search)
{
    if (!search->is_workspace_lent)
        memory_give(&search->memory, search->workspace.committed);
    search->is_workspace_lent = true;
    atomic_store(&search->cancelled, false);
    if (search->joined)
        store_drop_index(&search->states);
    forget_unfinished(search);
    return (struct marked_graph){
        .graph = record_graph(&search->record),
        .marks = search->marks.data,
        .positions = (uint32_t)atomic_load(&search->states.next),
        .initial = (uint32_t)search->initial,
        .memory = &search->memory,
        .cancelled = &search->cancelled,
    };
}

int search_lasso(struct search *search, const struct fairness *fairness, const struct liveness_query *query,
                 struct lasso *lasso)
{
    const struct marked_graph graph = begin_check(search);
    return find_lasso_of_instances(&graph, fairness, query, lasso, &search->lasso_steps);
}

struct decision {
    const struct marked_graph *graph;
    const struct fairness *fairness;
    const struct liveness_query *query;
    bool *has_none;
};

static void *decide(void *argument)
{
    const struct decision *decision = argument;
    *decision->has_none = has_no_lasso(decision->graph, decision->fairness, decision->query);
    return NULL;
}

void search_rule_out_lassos(struct search *search, const struct fairness *fairness, const struct liveness_query *queries,
                            uint32_t count, bool *has_none)
{
    const struct marked_graph graph = begin_check(search);
    struct decision decisions[count];
    os_thread threads[count];
    uint32_t started = 0;
    for (; started < count; started++) {
        decisions[started] = (struct decision){&graph, &fairness[started], &queries[started], &has_none[started]};
        if (!os_thread_start(&threads[started], decide, &decisions[started]))
            break;
    }
    while (started > 0)
        os_thread_join(threads[--started]);
}

struct product *search_product(struct search *search, const struct automaton *automaton, int *status)
{
    const struct marked_graph graph = begin_check(search);
    return product_new(graph.memory, graph.graph, graph.marks, graph.initial, automaton, graph.cancelled, status);
}

void search_cancel_lasso(struct search *search)
{
    atomic_store(&search->cancelled, true);
}
