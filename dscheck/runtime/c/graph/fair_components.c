/* The search for strongly connected components that have a fair cycle through all their states.
 *
 * The algorithm is that of search/fair_cycles.py, which explains it. Most queries have no counterexample, so a first pass
 * only decides whether there is one, visiting the states in the order in which they are stored. If there is, a second pass
 * visits them in breadth-first order, which gives a short lasso that does not depend on the number of threads. */
#include "graph/components.h"
#include "graph/liveness_internal.h"

#include <stdlib.h>
#include <string.h>

#define POSITION_ARRAYS (LIVENESS_BYTES / sizeof(uint32_t))
#define REACHED 1   /* the `part` of the states that a counterexample may visit after a trigger, before they are split */
#define UNREACHED 2 /* the `part` of those that it may visit, but that follow no trigger so far */

/* --- memory ------------------------------------------------------------------------------------------------------- */

static void list_arrays(struct liveness *liveness, uint32_t **arrays[POSITION_ARRAYS])
{
    uint32_t **all[POSITION_ARRAYS] = {&liveness->order, &liveness->distance, &liveness->parent, &liveness->part,
                                       &liveness->index, &liveness->low,      &liveness->states, &liveness->closed,
                                       &liveness->path,  &liveness->next,     &liveness->open,   &liveness->last_visit};
    memcpy(arrays, all, sizeof all);
}

/* Allocate `count` zeroed integers. */
static uint32_t *zeroed_array(struct liveness *liveness, uint64_t count)
{
    uint32_t *found = calloc(count + 1, sizeof *found);
    if (!found)
        liveness->status = SEARCH_NO_MEMORY;
    return found;
}

static void free_liveness(struct liveness *liveness)
{
    uint32_t **arrays[POSITION_ARRAYS];
    list_arrays(liveness, arrays);
    for (unsigned i = 0; i < POSITION_ARRAYS; i++)
        memory_unmap(liveness->memory, *arrays[i], ((uint64_t)liveness->positions + 1) * sizeof **arrays[i]);
    array_free(&liveness->levels);
    array_free(&liveness->waiting.all), array_free(&liveness->fair.all);
    close_threads(&liveness->threads);
    free(liveness->seen_weight), free(liveness->taken_set), free(liveness->enabled_set);
    free(liveness->taken), free(liveness->missed), free(liveness->enabled), free(liveness->enabled_in);
    free(liveness->met), free(liveness->met_now);
}

static void allocate(struct liveness *liveness)
{
    uint32_t **arrays[POSITION_ARRAYS];
    list_arrays(liveness, arrays);
    for (unsigned i = 0; i < POSITION_ARRAYS && liveness->status == SEARCH_RUNNING; i++)
        *arrays[i] = memory_map(liveness->memory, ((uint64_t)liveness->positions + 1) * sizeof **arrays[i], &liveness->status);
    if (liveness->fairness->image && !open_threads(&liveness->threads, liveness->memory))
        liveness->status = SEARCH_MAX_MEMORY;
    uint64_t obligations = liveness->fairness->obligations, sets = liveness->fairness->sets.count;
    liveness->seen_weight = zeroed_array(liveness, liveness->graph.weights);
    liveness->taken_set = zeroed_array(liveness, sets);
    liveness->enabled_set = zeroed_array(liveness, sets);
    liveness->taken = zeroed_array(liveness, obligations);
    liveness->missed = zeroed_array(liveness, obligations);
    liveness->enabled = zeroed_array(liveness, obligations);
    liveness->enabled_in = zeroed_array(liveness, obligations);
    liveness->met = zeroed_array(liveness, obligations);
    liveness->met_now = zeroed_array(liveness, obligations);
}

/* --- all expanded states ------------------------------------------------------------------------------------------ */

static bool end_depth(struct liveness *liveness)
{
    if (!reserve(liveness, &liveness->levels, liveness->depths + 1, sizeof(uint32_t)))
        return false;
    ((uint32_t *)liveness->levels.data)[liveness->depths++] = liveness->ordered;
    return true;
}

/* Order the states breadth-first, as a single worker would have found them. */
static void order_states(struct liveness *liveness)
{
    uint32_t *seen = liveness->distance;
    for (uint32_t state = 0; state < liveness->initial; state++) {
        if (liveness->marks[state]) {
            seen[state] = 1;
            liveness->order[liveness->ordered++] = state;
        }
    }
    uint32_t begin = 0;
    while (begin < liveness->ordered && end_depth(liveness)) {
        uint32_t end = liveness->ordered;
        for (; begin < end; begin++) {
            uint32_t state = liveness->order[begin];
            if (begin % 1024 == 0 && is_cancelled(liveness))
                return;
            const struct edge *edge = liveness->graph.edges + liveness->graph.first[state];
            for (uint32_t left = liveness->graph.degree[state]; left > 0; left--, edge++) {
                if (liveness->marks[edge->target] && !seen[edge->target]) {
                    seen[edge->target] = 1;
                    liveness->order[liveness->ordered++] = edge->target;
                }
            }
        }
    }
}

/* --- reachability ------------------------------------------------------------------------------------------------- */

static bool may_visit(const struct liveness *liveness, uint32_t state)
{
    return liveness->marks[state] && liveness->query->allowed[liveness->marks[state] - 1];
}

/* Set `part` to REACHED for all states that follow a trigger. Most edges lead to a later position, so one sweep reads the
 * graph in order, with a stack for the others. It stops early and returns true if a run may stutter in one of them. */
static bool sweep(struct liveness *liveness)
{
    const struct liveness_query *query = liveness->query;
    const struct graph graph = liveness->graph;
    uint32_t *part = liveness->part, *stack = liveness->open;
    for (uint32_t state = 0; state < liveness->positions; state++) {
        const bool may_trigger = !query->initially || state < liveness->initial;
        if (may_visit(liveness, state))
            part[state] = may_trigger && query->triggers[liveness->marks[state] - 1] ? REACHED : UNREACHED;
    }
    for (uint32_t next = 0; next < liveness->positions; next++) {
        if (part[next] != REACHED)
            continue;
        stack[0] = next;
        for (uint32_t count = 1; count > 0;) {
            const uint32_t state = stack[--count];
            if (is_cancelled(liveness) || may_stutter(liveness, state))
                return true;
            const struct edge *edge = graph.edges + graph.first[state];
            for (uint32_t left = graph.degree[state]; left > 0; left--, edge++) {
                if (part[edge->target] != UNREACHED)
                    continue;
                part[edge->target] = REACHED;
                if (edge->target < next)
                    stack[count++] = edge->target;
            }
        }
    }
    return false;
}

/* Search breadth-first from all triggers, each of which joins at its own depth. Returns the number of states reached. */
static uint32_t reach(struct liveness *liveness)
{
    const uint32_t *levels = liveness->levels.data;
    uint32_t begin = 0, count = 0;
    memset(liveness->distance, 0xff, (size_t)liveness->positions * sizeof *liveness->distance);
    for (uint32_t depth = 0; depth < liveness->depths || begin < count; depth++) {
        bool may_trigger = depth < liveness->depths && (depth == 0 || !liveness->query->initially);
        for (uint32_t at = may_trigger && depth > 0 ? levels[depth - 1] : 0; may_trigger && at < levels[depth]; at++) {
            uint32_t state = liveness->order[at];
            if (liveness->distance[state] == NO_POSITION && may_visit(liveness, state) &&
                liveness->query->triggers[liveness->marks[state] - 1]) {
                liveness->distance[state] = depth;
                liveness->parent[state] = NO_POSITION;
                liveness->states[count++] = state;
            }
        }
        for (uint32_t end = count; begin < end; begin++) {
            uint32_t state = liveness->states[begin];
            if (begin % 1024 == 0 && is_cancelled(liveness))
                return 0;
            const struct edge *edge = liveness->graph.edges + liveness->graph.first[state];
            for (uint32_t left = liveness->graph.degree[state]; left > 0; left--, edge++) {
                if (liveness->distance[edge->target] != NO_POSITION || !may_visit(liveness, edge->target))
                    continue;
                liveness->distance[edge->target] = depth + 1;
                liveness->parent[edge->target] = state;
                liveness->states[count++] = edge->target;
            }
        }
    }
    return count;
}

/* --- components --------------------------------------------------------------------------------------------------- */

static void add_component(struct liveness *liveness, struct components *components, struct component component)
{
    if (reserve(liveness, &components->all, components->count + 1, sizeof component))
        ((struct component *)components->all.data)[components->count++] = component;
}

/* Stamp in `taken` the obligations that edges inside the component take. Returns the clocks that these edges shift. */
static uint32_t mark_taken(struct liveness *liveness, const struct component *component)
{
    uint32_t moved = 0, number = component->number;
    for (uint32_t at = component->begin; at < component->end; at++) {
        uint32_t state = liveness->closed[at];
        const struct edge *edge = liveness->graph.edges + liveness->graph.first[state];
        for (uint32_t left = liveness->graph.degree[state]; left > 0; left--, edge++) {
            if (liveness->part[edge->target] != number || liveness->seen_weight[edge->weight] == number)
                continue;
            liveness->seen_weight[edge->weight] = number;
            moved |= liveness->fairness->moved[edge->weight];
            uint32_t set = liveness->fairness->taken[edge->weight];
            if (liveness->taken_set[set] == number)
                continue;
            liveness->taken_set[set] = number;
            const uint32_t *end;
            for (const uint32_t *obligation = members(liveness, set, &end); obligation < end; obligation++)
                liveness->taken[*obligation] = number;
        }
    }
    return moved;
}

/* Count, for each obligation, the distinct enabled sets of the component that contain it. List those with a nonzero
 * count in `met_now`, and return their number. */
static uint32_t count_enabled(struct liveness *liveness, const struct component *component, uint32_t *sets)
{
    uint32_t count = 0;
    *sets = 0;
    for (uint32_t at = component->begin; at < component->end; at++) {
        uint32_t set = enabled_of(liveness, liveness->closed[at]);
        if (liveness->enabled_set[set] == component->number)
            continue;
        liveness->enabled_set[set] = component->number;
        ++*sets;
        const uint32_t *end;
        for (const uint32_t *obligation = members(liveness, set, &end); obligation < end; obligation++) {
            if (liveness->enabled[*obligation] != component->number) {
                liveness->enabled[*obligation] = component->number;
                liveness->enabled_in[*obligation] = 0;
                liveness->met_now[count++] = *obligation;
            }
            liveness->enabled_in[*obligation]++;
        }
    }
    return count;
}

static bool misses(const struct liveness *liveness, uint32_t state, uint32_t number)
{
    const uint32_t *end;
    for (const uint32_t *obligation = members(liveness, enabled_of(liveness, state), &end); obligation < end; obligation++)
        if (liveness->missed[*obligation] == number)
            return true;
    return false;
}

static enum component_verdict check_obligations(struct liveness *liveness, const struct component *component)
{
    uint32_t moved = mark_taken(liveness, component), sets, number = component->number;
    uint32_t count = count_enabled(liveness, component, &sets);
    enum component_verdict verdict = COMPONENT_FAIR;
    for (uint32_t i = 0; i < count; i++) {
        uint32_t obligation = liveness->met_now[i];
        if (liveness->taken[obligation] == number || liveness->fairness->clocks[obligation] & moved)
            continue;
        if (liveness->fairness->strong[obligation]) {
            liveness->missed[obligation] = number;
            verdict = COMPONENT_SHRINKS;
        } else if (liveness->enabled_in[obligation] == sets) {
            return COMPONENT_UNFAIR;
        }
    }
    for (uint32_t at = component->begin; verdict == COMPONENT_SHRINKS && at < component->end; at++)
        if (misses(liveness, liveness->closed[at], number))
            liveness->index[liveness->closed[at]] = EXCLUDED;
    return verdict;
}

/* Most components are one state without a loop, which a run must leave. After `sweep`, none of them may stutter. */
static bool is_transient(const struct liveness *liveness, const struct component *component)
{
    const uint32_t state = liveness->closed[component->begin];
    if (component->end - component->begin > 1 || (!liveness->only_decides && may_stutter(liveness, state)))
        return false;
    const struct edge *edges = liveness->graph.edges + liveness->graph.first[state];
    bool has_loop = false;
    for (uint32_t i = 0; i < liveness->graph.degree[state]; i++)
        has_loop |= edges[i].target == state;
    return !has_loop;
}

/* Accept a component if a fair cycle passes through all of it. Otherwise remove the states that lie on no fair cycle,
 * and queue the rest to be decomposed again. Returns the end of the states that are kept. */
static uint32_t check_component(struct liveness *liveness, struct component component)
{
    const enum component_verdict verdict = is_transient(liveness, &component) ? COMPONENT_UNFAIR
                                           : liveness->fairness->image        ? check_threads(liveness, &component)
                                                                              : check_obligations(liveness, &component);
    if (verdict == COMPONENT_FAIR) {
        component.distance = NO_POSITION;
        for (uint32_t at = component.begin; at < component.end; at++)
            if (liveness->distance[liveness->closed[at]] < component.distance)
                component.distance = liveness->distance[liveness->closed[at]];
        add_component(liveness, &liveness->fair, component);
        return component.end;
    }
    uint32_t kept = component.begin;
    for (uint32_t at = component.begin; at < component.end; at++) {
        uint32_t state = liveness->closed[at];
        liveness->part[state] = 0;
        if (verdict == COMPONENT_SHRINKS && liveness->index[state] != EXCLUDED)
            liveness->closed[kept++] = state;
    }
    if (kept == component.begin)
        return kept;
    component.end = kept;
    component.number = ++liveness->last;
    for (uint32_t at = component.begin; at < kept; at++) {
        liveness->part[liveness->closed[at]] = component.number;
        liveness->index[liveness->closed[at]] = 0;
    }
    add_component(liveness, &liveness->waiting, component);
    return kept;
}

/* Drop a component unless it is a trap. Components close in reverse topological order, so a successor with part 0 is a goal,
 * is unexpanded, or can reach such a state. */
static void keep_if_trap(struct liveness *liveness, struct component component)
{
    bool escapes = false;
    for (uint32_t at = component.begin; at < component.end && !escapes; at++) {
        uint32_t state = liveness->closed[at];
        const struct edge *edge = liveness->graph.edges + liveness->graph.first[state];
        for (uint32_t left = liveness->graph.degree[state]; left > 0; left--, edge++)
            escapes = escapes || liveness->part[edge->target] == 0;
    }
    for (uint32_t at = component.begin; escapes && at < component.end; at++)
        liveness->part[liveness->closed[at]] = 0;
}

static void choose_nearest_trap(const struct liveness *liveness, struct lasso *lasso)
{
    for (uint32_t at = 0; at < liveness->ordered && !lasso->found; at++)
        if (liveness->part[liveness->order[at]] != 0 && liveness->query->triggers[liveness->marks[liveness->order[at]] - 1])
            *lasso = (struct lasso){.found = 1, .start = liveness->order[at]};
}

static bool is_finished(struct liveness *liveness)
{
    return is_cancelled(liveness) || (liveness->only_decides && liveness->fair.count > 0);
}

static bool has_successor_in(const struct liveness *liveness, uint32_t state, uint32_t part)
{
    const struct edge *edges = liveness->graph.edges + liveness->graph.first[state];
    for (uint32_t i = 0; i < liveness->graph.degree[state]; i++)
        if (liveness->part[edges[i].target] == part)
            return true;
    return false;
}

/* Decompose a set of states with Tarjan's algorithm, and check each component as soon as it is complete. The result of
 * `sweep` is not listed in `states`. It is taken from the last position on, so that most successors are already done. */
static void split_component(struct liveness *liveness, struct component within)
{
    const bool is_swept = liveness->only_decides && within.number == REACHED;
    struct component_search search = {
        .graph = &liveness->graph,
        .part = liveness->part,
        .within = within.number,
        .cancelled = liveness->cancelled,
        .index = liveness->index,
        .low = liveness->low,
        .path = liveness->path,
        .next_edge = liveness->next,
        .open = liveness->open,
    };
    uint32_t closed = within.begin;
    for (uint32_t at = within.begin; at < within.end; at++) {
        const uint32_t root = is_swept ? within.end - 1 - at : liveness->states[at];
        if (liveness->part[root] != within.number)
            continue; /* already in a component, which may be queued under another label */
        if (is_cancelled(liveness))
            return;
        if (is_swept && !has_successor_in(liveness, root, REACHED)) {
            liveness->part[root] = 0; /* it lies on no cycle, and `sweep` has shown that it may not stutter */
            continue;
        }
        components_enter(&search, root);
        for (uint32_t count; (count = components_next(&search, liveness->closed + closed)) > 0;) {
            struct component found = {.begin = closed, .end = closed + count, .number = ++liveness->last};
            for (uint32_t i = found.begin; i < found.end; i++)
                liveness->part[liveness->closed[i]] = found.number;
            if (liveness->query->trap)
                keep_if_trap(liveness, found);
            else
                closed = check_component(liveness, found);
            if (liveness->last > UINT32_MAX - 4)
                liveness->status = SEARCH_NO_MEMORY; /* out of labels */
            if (is_finished(liveness))
                return;
        }
    }
    if (is_cancelled(liveness))
        return;
    memcpy(liveness->states + within.begin, liveness->closed + within.begin,
           (size_t)(closed - within.begin) * sizeof *liveness->states);
}

/* Decompose the states whose part is REACHED. Labels are never reused, because they also serve as stamps. */
static void find_fair_components(struct liveness *liveness, uint32_t count)
{
    liveness->fair.count = liveness->waiting.count = 0;
    add_component(liveness, &liveness->waiting, (struct component){.end = count, .number = REACHED});
    while (liveness->waiting.count > 0 && !is_finished(liveness))
        split_component(liveness, ((const struct component *)liveness->waiting.all.data)[--liveness->waiting.count]);
}

/* --- entry point -------------------------------------------------------------------------------------------------- */

static bool has_fair_component(struct liveness *liveness)
{
    if (sweep(liveness))
        return liveness->status == SEARCH_RUNNING;
    liveness->only_decides = true;
    find_fair_components(liveness, liveness->positions);
    liveness->only_decides = false;
    return liveness->status == SEARCH_RUNNING && liveness->fair.count > 0;
}

static void find_counterexample(struct liveness *liveness, struct lasso *lasso)
{
    order_states(liveness);
    const uint32_t count = reach(liveness);
    memset(liveness->part, 0, (size_t)liveness->positions * sizeof *liveness->part);
    memset(liveness->index, 0, (size_t)liveness->positions * sizeof *liveness->index);
    for (uint32_t at = 0; at < count; at++)
        liveness->part[liveness->states[at]] = REACHED;
    find_fair_components(liveness, count);
    if (liveness->status != SEARCH_RUNNING)
        return;
    if (liveness->query->trap) {
        choose_nearest_trap(liveness, lasso);
        return;
    }
    choose_lasso(liveness, lasso);
    if (!lasso->found)
        lasso->found = LASSO_LOST;
}

static struct liveness new_liveness(const struct marked_graph *graph, const struct fairness *fairness,
                                    const struct liveness_query *query, struct array *steps)
{
    return (struct liveness){
        .memory = graph->memory,
        .cancelled = graph->cancelled,
        .fairness = fairness,
        .query = query,
        .graph = graph->graph,
        .marks = graph->marks,
        .positions = graph->positions,
        .initial = graph->initial,
        .last = UNREACHED,
        .steps = steps,
    };
}

bool has_no_lasso(const struct marked_graph *graph, const struct fairness *fairness, const struct liveness_query *query)
{
    struct liveness liveness = new_liveness(graph, fairness, query, NULL);
    allocate(&liveness);
    const bool has_none = liveness.status == SEARCH_RUNNING && !has_fair_component(&liveness);
    free_liveness(&liveness);
    return has_none && liveness.status == SEARCH_RUNNING;
}

int find_lasso(const struct marked_graph *graph, const struct fairness *fairness, const struct liveness_query *query,
               struct lasso *lasso, struct array *steps)
{
    struct liveness liveness = new_liveness(graph, fairness, query, steps);
    *lasso = (struct lasso){0};
    allocate(&liveness);
    if (liveness.status == SEARCH_RUNNING && (query->trap || has_fair_component(&liveness)))
        find_counterexample(&liveness, lasso);
    free_liveness(&liveness);
    return liveness.status;
}
