/* The bounds of a search: evaluates their limits in each state, and schedules their rounds (longest_paths.c). */
#include <stdlib.h>
#include <string.h>

#include "graph/longest_paths.h"

struct bounds {
    const struct model *model;
    struct bound *queries;
    int32_t *coefficients;
    uint32_t count;
    size_t positions; /* one more than the greatest position that was added */
    struct array relevant; /* uint8_t per position: whether it can reach a state with a limit */
    struct array first_source, sources; /* the reversed graph, used only by `bounds_finish` */
};

struct bounds *bounds_new(const struct model *model, const struct bound_query *queries, uint32_t count)
{
    struct bounds *bounds = calloc(1, sizeof *bounds);
    if (!bounds)
        return NULL;
    bounds->model = model;
    bounds->count = count;
    bounds->queries = calloc(count + 1, sizeof *bounds->queries);
    bounds->coefficients = calloc((size_t)count * model->counters + 1, sizeof *bounds->coefficients);
    if (!bounds->queries || !bounds->coefficients) {
        bounds_free(bounds);
        return NULL;
    }
    for (uint32_t k = 0; k < count; k++) {
        int32_t *coefficients = bounds->coefficients + (size_t)k * model->counters;
        for (uint32_t c = 0; c < model->counters; c++)
            coefficients[c] = queries[k].coefficients[c];
        struct bound *query = bounds->queries + k;
        query->condition = queries[k].condition;
        query->limit = queries[k].limit;
        query->tight = queries[k].tight != 0;
        query->coefficients = coefficients;
    }
    return bounds;
}

void bounds_free(struct bounds *bounds)
{
    if (!bounds)
        return;
    for (uint32_t k = 0; bounds->queries && k < bounds->count; k++)
        settle(bounds->queries + k, BOUND_OPEN);
    array_free(&bounds->relevant);
    array_free(&bounds->first_source);
    array_free(&bounds->sources);
    free(bounds->queries);
    free(bounds->coefficients);
    free(bounds);
}

size_t bounds_bytes(const struct bounds *bounds)
{
    size_t bytes = sizeof *bounds + bounds->relevant.bytes + bounds->first_source.bytes + bounds->sources.bytes;
    for (uint32_t k = 0; k < bounds->count; k++) {
        const struct bound *query = bounds->queries + k;
        bytes += sizeof *query + bounds->model->counters * sizeof *bounds->coefficients;
        bytes += query->limits.bytes + query->best.bytes + query->gains.bytes + query->counting.bytes;
        bytes += query->frontier.bytes + query->next.bytes + query->links.bytes;
    }
    return bytes;
}

/* --- evaluating limits -------------------------------------------------------------------------------------------- */

/* Record the limit at `position`. Positions below `known` have a limit already, or were skipped. */
static bool record_limit(struct bound *query, uint32_t position, size_t known, number limit)
{
    if (known == 0)
        query->same_limit = limit;
    if (!query->differ && limit == query->same_limit)
        return true;
    size_t positions = position < known ? known : (size_t)position + 1;
    if (!array_reserve(&query->limits, positions, sizeof(number)))
        return false;
    number *limits = query->limits.data;
    for (size_t i = query->differ ? known : 0; i < positions; i++)
        limits[i] = i < known ? query->same_limit : NO_BOUND;
    limits[position] = limit;
    query->differ = true;
    return true;
}

/* Returns ANSWER_TRUE with a value, else ANSWER_OVERFLOW or ANSWER_FAILED. */
static int evaluate(const struct bounds *bounds, struct bound *query, uint32_t formula, uint32_t position,
                    const word *state, struct labels *scratch, number *value)
{
    *value = 0;
    scratch->failures = 0;
    int answer = bounds->model->answer(formula, state, value, scratch);
    if (answer == ANSWER_FAILED) {
        query->failure = scratch->failures ? (uint32_t)__builtin_ctz(scratch->failures) : 0;
        query->failed_position = position;
        query->failed_formula = formula;
        scratch->failures = 0;
    }
    return answer == ANSWER_FALSE ? ANSWER_TRUE : answer;
}

int bounds_add_state(struct bounds *bounds, uint32_t position, const word *state, struct labels *scratch)
{
    int result = 0;
    for (uint32_t k = 0; k < bounds->count; k++) {
        struct bound *query = bounds->queries + k;
        if (query->state != BOUND_OPEN)
            continue;
        number condition, limit = NO_BOUND;
        int answer = evaluate(bounds, query, query->condition, position, state, scratch, &condition);
        if (answer == ANSWER_TRUE && condition)
            answer = evaluate(bounds, query, query->limit, position, state, scratch, &limit);
        if (answer == ANSWER_OVERFLOW)
            return ANSWER_OVERFLOW;
        if (answer == ANSWER_FAILED) {
            settle(query, BOUND_UNDEFINED);
            result = ANSWER_FAILED;
        } else if (!record_limit(query, position, bounds->positions, limit)) {
            return BOUNDS_NO_MEMORY;
        }
    }
    if (position >= bounds->positions)
        bounds->positions = (size_t)position + 1;
    return result;
}

/* Evaluate a formula in adjacent states. Returns false if it is undefined or overflowed in one. */
static bool evaluate_all(const struct model *model, uint32_t formula, const word *states, uint32_t count, number *values,
                         struct labels *scratch)
{
    if (model->answers)
        return model->answers(formula, states, count, values, scratch);
    for (uint32_t i = 0; i < count; i++)
        if (model->answer(formula, states + (size_t)i * model->words, values + i, scratch) != ANSWER_TRUE)
            return false;
    return true;
}

/* The limit may be undefined where the condition is false, so it is evaluated for each run of states in which that is true. */
static bool evaluate_limits(const struct model *model, const struct bound *query, const word *states, uint32_t count,
                            number *limits, struct labels *scratch)
{
    number conditions[GROUP];
    if (!evaluate_all(model, query->condition, states, count, conditions, scratch))
        return false;
    for (uint32_t begin = 0, end; begin < count; begin = end + 1) {
        for (end = begin; end < count && conditions[end]; end++)
            continue;
        const word *first = states + (size_t)begin * model->words;
        if (end > begin && !evaluate_all(model, query->limit, first, end - begin, limits + begin, scratch))
            return false;
        if (end < count)
            limits[end] = NO_BOUND;
    }
    return true;
}

bool bounds_evaluate(const struct bounds *bounds, const word *states, uint32_t count, number *limits,
                     struct labels *scratch)
{
    for (uint32_t k = 0; k < bounds->count; k++) {
        if (bounds->queries[k].state != BOUND_OPEN)
            continue;
        number own[GROUP];
        if (!evaluate_limits(bounds->model, bounds->queries + k, states, count, own, scratch))
            return false;
        for (uint32_t i = 0; i < count; i++)
            limits[(size_t)i * bounds->count + k] = own[i];
    }
    return true;
}

bool bounds_add_limits(struct bounds *bounds, uint32_t begin, uint32_t end, const number *limits)
{
    for (uint32_t position = begin; position < end; position++, limits += bounds->count) {
        for (uint32_t k = 0; k < bounds->count; k++) {
            struct bound *query = bounds->queries + k;
            if (query->state == BOUND_OPEN && !record_limit(query, position, bounds->positions, limits[k]))
                return false;
        }
        if (position >= bounds->positions)
            bounds->positions = (size_t)position + 1;
    }
    return true;
}

int bounds_begin(struct bounds *bounds)
{
    for (uint32_t k = 0; k < bounds->count; k++)
        if (bounds->queries[k].state == BOUND_OPEN && rounds_begin(bounds->queries + k, bounds->positions))
            return BOUNDS_NO_MEMORY;
    return 0;
}

int bounds_advance(struct bounds *bounds, const struct graph *graph)
{
    for (uint32_t k = 0; k < bounds->count; k++)
        if (bounds->queries[k].state == BOUND_OPEN && rounds_advance(bounds->queries + k, graph, bounds->positions, NULL))
            return BOUNDS_NO_MEMORY;
    return 0;
}

/* --- finishing ---------------------------------------------------------------------------------------------------- */

/* Reverse the graph. The predecessors of p are sources[first_source[p]] up to first_source[p + 1]. */
static bool reverse_graph(struct bounds *bounds, const struct graph *graph)
{
    if (bounds->first_source.data)
        return true; /* done for an earlier bound */
    if (!array_reserve(&bounds->first_source, bounds->positions + 2, sizeof(uint64_t)))
        return false;
    uint64_t *first = bounds->first_source.data;
    memset(first, 0, (bounds->positions + 2) * sizeof *first);
    for (size_t position = 0; position < bounds->positions; position++)
        for (uint32_t e = 0; e < graph->degree[position]; e++)
            first[graph->edges[graph->first[position] + e].target + 2]++;
    for (size_t position = 2; position < bounds->positions + 2; position++)
        first[position] += first[position - 1];
    if (!array_reserve(&bounds->sources, first[bounds->positions + 1] + 1, sizeof(uint32_t)))
        return false;
    uint32_t *sources = bounds->sources.data;
    /* first[p + 1] is the write cursor of p, and ends up as the beginning of p + 1. */
    for (size_t position = 0; position < bounds->positions; position++)
        for (uint32_t e = 0; e < graph->degree[position]; e++)
            sources[first[graph->edges[graph->first[position] + e].target + 1]++] = (uint32_t)position;
    return true;
}

/* Mark the states that can reach a state in which the bound applies. */
static bool find_relevant(struct bounds *bounds, const struct bound *query, const struct graph *graph)
{
    struct array waiting = {0};
    if (!reverse_graph(bounds, graph) || !array_reserve(&bounds->relevant, bounds->positions, 1) ||
        !array_reserve(&waiting, bounds->positions, sizeof(uint32_t)))
        return false;
    const uint64_t *first = bounds->first_source.data;
    const uint32_t *sources = bounds->sources.data;
    uint8_t *relevant = bounds->relevant.data;
    uint32_t *stack = waiting.data;
    size_t depth = 0;
    for (size_t position = 0; position < bounds->positions; position++) {
        relevant[position] = limit_at(query, (uint32_t)position) != NO_BOUND;
        if (relevant[position])
            stack[depth++] = (uint32_t)position;
    }
    while (depth > 0) {
        uint32_t position = stack[--depth];
        for (uint64_t i = first[position]; i < first[position + 1]; i++) {
            if (!relevant[sources[i]]) {
                relevant[sources[i]] = 1;
                stack[depth++] = sources[i];
            }
        }
    }
    array_free(&waiting);
    return true;
}

static int finish(struct bounds *bounds, struct bound *query, const struct graph *graph, int (*may_continue)(void *),
                  void *context)
{
    const uint8_t *relevant = NULL;
    if (query->arrivals && (query->differ || query->same_limit == NO_BOUND)) {
        if (!find_relevant(bounds, query, graph))
            return BOUNDS_NO_MEMORY;
        relevant = bounds->relevant.data;
        struct arrival *frontier = query->frontier.data;
        size_t kept = 0;
        for (size_t i = 0; i < query->arrivals; i++)
            if (relevant[frontier[i].position])
                frontier[kept++] = frontier[i];
        query->arrivals = kept;
    }
    while (query->arrivals && query->state == BOUND_OPEN) {
        if (!may_continue(context))
            return 0;
        if (rounds_advance(query, graph, bounds->positions, relevant))
            return BOUNDS_NO_MEMORY;
    }
    if (query->state == BOUND_OPEN)
        settle(query, BOUND_NO_RUN);
    return 0;
}

int bounds_finish(struct bounds *bounds, const struct graph *graph, int (*may_continue)(void *), void *context)
{
    int result = 0;
    for (uint32_t k = 0; k < bounds->count && !result; k++)
        if (bounds->queries[k].state == BOUND_OPEN)
            result = finish(bounds, bounds->queries + k, graph, may_continue, context);
    array_free(&bounds->relevant);
    array_free(&bounds->first_source);
    array_free(&bounds->sources);
    return result;
}

/* --- results ------------------------------------------------------------------------------------------------------ */

uint32_t bounds_status(const struct bounds *bounds, uint32_t k)
{
    return bounds->queries[k].state;
}

int bounds_failed(const struct bounds *bounds, uint32_t k, uint32_t *failure, uint32_t *position, uint32_t *formula)
{
    const struct bound *query = bounds->queries + k;
    if (query->state != BOUND_UNDEFINED)
        return 0;
    *failure = query->failure;
    *position = query->failed_position;
    *formula = query->failed_formula;
    return 1;
}

uint32_t bounds_run_length(const struct bounds *bounds, uint32_t k)
{
    return (uint32_t)bounds->queries[k].links_count - 1;
}

uint32_t bounds_run_start(const struct bounds *bounds, uint32_t k)
{
    return ((const struct link *)bounds->queries[k].links.data)[0].target;
}

void bounds_run_step(const struct bounds *bounds, uint32_t k, uint32_t i, uint32_t *target, uint32_t *weight)
{
    const struct link *link = (const struct link *)bounds->queries[k].links.data + i + 1;
    *target = link->target;
    *weight = link->weight;
}
