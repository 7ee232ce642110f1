/* Strongly connected components; see components.h. */
#include "graph/components.h"

#define POLL_INTERVAL 1024 /* states */

void components_enter(struct component_search *search, uint32_t state)
{
    search->index[state] = search->low[state] = ++search->visits;
    search->open[search->open_count++] = state;
    search->path[search->depth] = state;
    search->next_edge[search->depth++] = 0;
}

/* Follow the remaining edges of the deepest state until one leads to a new state. Returns whether one did. */
static bool descend(struct component_search *search)
{
    const uint32_t top = search->depth - 1, state = search->path[top];
    const struct edge *edges = search->graph->edges + search->graph->first[state];
    const uint32_t degree = search->graph->degree[state];
    for (uint32_t at = search->next_edge[top]; at < degree; at++) {
        const uint32_t target = edges[at].target;
        if (search->part[target] != search->within)
            continue;
        if (search->index[target] == 0) {
            search->next_edge[top] = at + 1;
            components_enter(search, target);
            return true;
        }
        if (search->index[target] < search->low[state])
            search->low[state] = search->index[target];
    }
    return false;
}

static bool is_cancelled(const struct component_search *search)
{
    return search->visits % POLL_INTERVAL == 0 && search->cancelled &&
           atomic_load_explicit(search->cancelled, memory_order_relaxed);
}

uint32_t components_next(struct component_search *search, uint32_t *states)
{
    while (search->depth > 0 && !is_cancelled(search)) {
        if (descend(search))
            continue;
        const uint32_t state = search->path[--search->depth], low = search->low[state];
        if (search->depth > 0 && low < search->low[search->path[search->depth - 1]])
            search->low[search->path[search->depth - 1]] = low;
        if (low != search->index[state])
            continue;
        uint32_t count = 0;
        do
            states[count] = search->open[--search->open_count];
        while (states[count++] != state);
        return count;
    }
    return 0;
}
