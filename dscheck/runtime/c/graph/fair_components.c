/* The search for strongly connected components that have a fair cycle through all their states.
 *
 * The algorithm is that of search/fair_cycles.py, which explains it. */
#include "graph/components.h"
#include "graph/liveness_internal.h"

#include <stdlib.h>
#include <string.h>

#define POSITION_ARRAYS 11

/* --- memory ------------------------------------------------------------------------------------------------------- */

static void list_arrays(struct liveness *liveness, uint32_t **arrays[POSITION_ARRAYS])
{
    uint32_t **all[POSITION_ARRAYS] = {&liveness->order, &liveness->distance, &liveness->parent, &liveness->part,
                                       &liveness->index, &liveness->low,      &liveness->states, &liveness->closed,
                                       &liveness->path,  &liveness->next,     &liveness->open};
    memcpy(arrays, all, sizeof all);
}

void liveness_free(struct liveness *liveness)
{
    if (!liveness)
        return;
    uint32_t **arrays[POSITION_ARRAYS];
    list_arrays(liveness, arrays);
    for (unsigned i = 0; i < POSITION_ARRAYS; i++)
        memory_unmap(liveness->memory, *arrays[i], (uint64_t)(liveness->positions + 1) * sizeof **arrays[i]);
    array_free(&liveness->levels);
    array_free(&liveness->waiting.all), array_free(&liveness->fair.all);
    array_free(&liveness->steps);
    free(liveness);
}

/* Allocate `count` zeroed integers. */
static uint32_t *zeroed_array(struct liveness *liveness, uint64_t count)
{
    uint32_t *found = calloc(count + 1, sizeof *found);
    if (!found)
        liveness->status = SEARCH_NO_MEMORY;
    return found;
}

static void free_scratch(struct liveness *liveness)
{
    free(liveness->seen_weight), free(liveness->taken_set), free(liveness->enabled_set);
    free(liveness->taken), free(liveness->missed), free(liveness->enabled), free(liveness->enabled_in),
        free(liveness->met);
    free(liveness->met_now);
}

static void allocate_scratch(struct liveness *liveness)
{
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
    if (!array_reserve(&liveness->levels, liveness->depths + 1, sizeof(uint32_t))) {
        liveness->status = SEARCH_NO_MEMORY;
        return false;
    }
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

struct liveness *liveness_new(struct memory *memory, struct graph graph, const uint32_t *marks, uint32_t positions,
                              uint32_t initial, const _Atomic bool *cancelled, int *status)
{
    struct liveness *liveness = calloc(1, sizeof *liveness);
    *status = SEARCH_NO_MEMORY;
    if (!liveness)
        return NULL;
    liveness->memory = memory;
    liveness->cancelled = cancelled;
    liveness->graph = graph;
    liveness->marks = marks;
    liveness->positions = positions;
    liveness->initial = initial;
    uint32_t **arrays[POSITION_ARRAYS];
    list_arrays(liveness, arrays);
    *status = SEARCH_RUNNING;
    for (unsigned i = 0; i < POSITION_ARRAYS && *status == SEARCH_RUNNING; i++)
        *arrays[i] = memory_map(memory, (uint64_t)(positions + 1) * sizeof **arrays[i], status);
    if (*status == SEARCH_RUNNING) {
        order_states(liveness);
        *status = liveness->status;
    }
    if (*status == SEARCH_RUNNING)
        return liveness;
    liveness_free(liveness);
    return NULL;
}

/* --- reachability ------------------------------------------------------------------------------------------------- */

static bool may_visit(const struct liveness *liveness, uint32_t state)
{
    return liveness->marks[state] && liveness->query->allowed[liveness->marks[state] - 1];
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
    if (array_reserve(&components->all, components->count + 1, sizeof component))
        ((struct component *)components->all.data)[components->count++] = component;
    else
        liveness->status = SEARCH_NO_MEMORY;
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

/* Accept a component if a fair cycle passes through all of it. Otherwise remove the states that lie on no fair cycle,
 * and queue the rest to be decomposed again. */
static void check_component(struct liveness *liveness, struct component component)
{
    uint32_t moved = mark_taken(liveness, &component), sets, number = component.number;
    uint32_t count = count_enabled(liveness, &component, &sets);
    bool missed = false, is_unfair = false;
    for (uint32_t i = 0; i < count; i++) {
        uint32_t obligation = liveness->met_now[i];
        if (liveness->taken[obligation] == number || liveness->fairness->clocks[obligation] & moved)
            continue;
        if (liveness->fairness->strong[obligation]) {
            liveness->missed[obligation] = number;
            missed = true;
        } else if (liveness->enabled_in[obligation] == sets) {
            is_unfair = true;
        }
    }
    if (!missed && !is_unfair) {
        component.distance = NO_POSITION;
        for (uint32_t at = component.begin; at < component.end; at++)
            if (liveness->distance[liveness->closed[at]] < component.distance)
                component.distance = liveness->distance[liveness->closed[at]];
        add_component(liveness, &liveness->fair, component);
        return;
    }
    uint32_t kept = component.begin;
    for (uint32_t at = component.begin; at < component.end; at++) {
        uint32_t state = liveness->closed[at];
        liveness->part[state] = 0;
        if (!is_unfair && !misses(liveness, state, number))
            liveness->closed[kept++] = state;
    }
    if (kept == component.begin)
        return;
    component.end = kept;
    component.number = ++liveness->last;
    for (uint32_t at = component.begin; at < kept; at++) {
        liveness->part[liveness->closed[at]] = component.number;
        liveness->index[liveness->closed[at]] = 0;
    }
    add_component(liveness, &liveness->waiting, component);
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

/* Decompose a set of states with Tarjan's algorithm, and check each component as soon as it is complete. */
static void split_component(struct liveness *liveness, struct component within)
{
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
    for (uint32_t root = within.begin; root < within.end; root++) {
        if (liveness->part[liveness->states[root]] != within.number)
            continue; /* already in a component, which may be queued under another label */
        components_enter(&search, liveness->states[root]);
        for (uint32_t count; (count = components_next(&search, liveness->closed + closed)) > 0;) {
            struct component found = {.begin = closed, .end = closed + count, .number = ++liveness->last};
            for (; closed < found.end; closed++)
                liveness->part[liveness->closed[closed]] = found.number;
            if (liveness->query->trap)
                keep_if_trap(liveness, found);
            else
                check_component(liveness, found);
            if (liveness->last > UINT32_MAX - 4)
                liveness->status = SEARCH_NO_MEMORY; /* out of labels */
            if (liveness->status != SEARCH_RUNNING)
                return;
        }
        if (is_cancelled(liveness))
            return;
    }
    memcpy(liveness->states + within.begin, liveness->closed + within.begin,
           (size_t)(within.end - within.begin) * sizeof *liveness->states);
}

static void find_fair_components(struct liveness *liveness, uint32_t count)
{
    size_t bytes = (size_t)liveness->positions * sizeof *liveness->part;
    memset(liveness->part, 0, bytes);
    memset(liveness->index, 0, bytes);
    liveness->fair.count = liveness->waiting.count = 0;
    liveness->last = 1;
    for (uint32_t at = 0; at < count; at++)
        liveness->part[liveness->states[at]] = 1;
    if (count > 0)
        add_component(liveness, &liveness->waiting, (struct component){.end = count, .number = 1});
    while (liveness->waiting.count > 0 && !is_cancelled(liveness))
        split_component(liveness, ((const struct component *)liveness->waiting.all.data)[--liveness->waiting.count]);
}

/* --- entry point -------------------------------------------------------------------------------------------------- */

int liveness_check(struct liveness *liveness, const struct fairness *fairness, const struct liveness_query *query,
                   struct lasso *lasso)
{
    *lasso = (struct lasso){0};
    liveness->fairness = fairness;
    liveness->query = query;
    liveness->status = SEARCH_RUNNING;
    allocate_scratch(liveness);
    if (liveness->status == SEARCH_RUNNING) {
        find_fair_components(liveness, reach(liveness));
        if (liveness->status == SEARCH_RUNNING && query->trap)
            choose_nearest_trap(liveness, lasso);
        if (liveness->status == SEARCH_RUNNING && liveness->fair.count > 0)
            choose_lasso(liveness, lasso);
        if (liveness->status == SEARCH_RUNNING && liveness->fair.count > 0 && !lasso->found)
            lasso->found = LASSO_LOST;
    }
    free_scratch(liveness);
    return liveness->status;
}
