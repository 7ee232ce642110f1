/* Bounds on the weight of runs, decided by Bellman-Ford rounds for longest paths on the recorded graph.
 *
 * Round n computes the greatest weight of a run of n steps to each node, provided that it exceeds the weight of every
 * shorter run. Other runs cannot be the first to break the bound. A node is a position, plus, for tightness, a flag that
 * says whether a counter was incremented on the way.
 *
 * The reference implementation is `dscheck/model_checking/search/bounds.py`; verdicts and run lengths are the same. */
#include "graph/longest_paths.h"

#include <stdlib.h>

/* Unused links are collected once the number of links has doubled, and is at least this. */
#ifndef BOUNDS_MIN_LINKS
#define BOUNDS_MIN_LINKS 65536
#endif

#define NEVER INT64_MIN /* the weight of a node that no run has reached */
#define NO_LINK UINT32_MAX

void settle(struct bound *query, uint32_t state)
{
    query->state = state;
    array_free(&query->limits);
    array_free(&query->best);
    array_free(&query->gains);
    array_free(&query->counting);
    array_free(&query->frontier);
    array_free(&query->next);
    query->arrivals = 0;
    if (state != BOUND_RUN_FOUND) {
        array_free(&query->links);
        query->links_count = 0;
    }
}

/* Collect the links that no run of the frontier uses. Links point to earlier ones, so a backward pass marks and a
 * forward pass compacts. */
static bool drop_links(struct bound *query)
{
    uint32_t *moved = calloc(query->links_count + 1, sizeof *moved); /* first a mark, then the new index */
    if (!moved)
        return false;
    struct link *links = query->links.data;
    struct arrival *frontier = query->frontier.data;
    for (size_t i = 0; i < query->arrivals; i++)
        moved[frontier[i].link] = 1;
    for (size_t i = query->links_count; i-- > 0;)
        if (moved[i] && links[i].before != NO_LINK)
            moved[links[i].before] = 1;
    uint32_t kept = 0;
    for (size_t i = 0; i < query->links_count; i++) {
        if (!moved[i])
            continue;
        struct link link = links[i];
        if (link.before != NO_LINK)
            link.before = moved[link.before];
        links[kept] = link;
        moved[i] = kept++;
    }
    for (size_t i = 0; i < query->arrivals; i++)
        frontier[i].link = moved[frontier[i].link];
    query->links_count = query->links_kept = kept;
    free(moved);
    return true;
}

/* Add a link for the last step of every run in the frontier. */
static bool link_frontier(struct bound *query)
{
    if (query->links_count >= BOUNDS_MIN_LINKS && query->links_count / 2 >= query->links_kept)
        if (!drop_links(query))
            return false;
    size_t count = query->links_count + query->arrivals;
    if (count >= NO_LINK || !array_reserve(&query->links, count, sizeof(struct link)))
        return false;
    struct link *links = query->links.data;
    struct arrival *frontier = query->frontier.data;
    for (size_t i = 0; i < query->arrivals; i++) {
        links[query->links_count] = (struct link){frontier[i].link, frontier[i].position, frontier[i].last};
        frontier[i].link = (uint32_t)query->links_count++;
    }
    return true;
}

/* Make the run that ends with `link` the result: keep only its links, first step first. */
static void keep_run(struct bound *query, uint32_t link)
{
    struct link *links = query->links.data;
    size_t length = 0;
    /* Reverse the list in place, so that `before` points to the next link. */
    uint32_t next = NO_LINK;
    while (link != NO_LINK) {
        uint32_t before = links[link].before;
        links[link].before = next;
        next = link;
        link = before;
    }
    /* The indices along a run increase, so no link is overwritten before it is read. */
    while (next != NO_LINK) {
        struct link step = links[next];
        links[length++] = step;
        next = step.before;
    }
    query->links_count = length;
    void *data = realloc(links, length * sizeof *links);
    if (data) /* if shrinking fails, the larger block is still valid */
        query->links = (struct array){data, length * sizeof *links};
    settle(query, BOUND_RUN_FOUND);
}

/* Compare the runs of the frontier with the bound. */
static int check_frontier(struct bound *query)
{
    if (!link_frontier(query))
        return BOUNDS_NO_MEMORY;
    const struct arrival *frontier = query->frontier.data;
    bool beyond = false;
    for (size_t i = 0; i < query->arrivals; i++) {
        number limit = limit_at(query, frontier[i].position);
        if (limit == NO_BOUND || frontier[i].weight < limit)
            continue;
        bool above = frontier[i].weight > limit;
        beyond |= above;
        if (query->tight ? !above && frontier[i].counted : above) {
            keep_run(query, frontier[i].link);
            return 0;
        }
    }
    if (beyond)
        settle(query, BOUND_UNDECIDABLE);
    return 0;
}

static size_t node_of(const struct bound *query, uint32_t position, uint32_t counted)
{
    return ((size_t)position << query->tight) + counted;
}

/* Initialise the weights of the nodes of newly stored states. */
static bool grow_best(struct bound *query, size_t positions)
{
    size_t nodes = positions << query->tight;
    if (!array_reserve(&query->best, nodes, sizeof(number)))
        return false;
    number *best = query->best.data;
    for (; query->nodes < nodes; query->nodes++)
        best[query->nodes] = NEVER;
    return true;
}

int rounds_begin(struct bound *query, size_t positions)
{
    if (!grow_best(query, positions) || !array_reserve(&query->frontier, positions, sizeof(struct arrival)))
        return BOUNDS_NO_MEMORY;
    struct arrival *frontier = query->frontier.data;
    for (uint32_t position = 0; position < positions; position++) {
        frontier[position] = (struct arrival){0, position, 0, NO_LINK, 0};
        ((number *)query->best.data)[node_of(query, position, 0)] = 0;
    }
    query->arrivals = positions;
    return check_frontier(query);
}

/* Compute the gain of each new vector of increments. */
static bool weigh(struct bound *query, const struct graph *graph)
{
    if (!array_reserve(&query->gains, graph->weights, sizeof(number)) ||
        !array_reserve(&query->counting, graph->weights, sizeof(uint8_t)))
        return false;
    for (; query->weighed < graph->weights; query->weighed++) {
        const int32_t *increments = graph->increments + (size_t)query->weighed * (graph->counters + graph->extra);
        number gain = 0;
        bool counting = false;
        for (uint32_t c = 0; c < graph->counters; c++) {
            gain += (number)query->coefficients[c] * increments[c];
            counting |= query->coefficients[c] != 0 && increments[c] > 0;
        }
        ((number *)query->gains.data)[query->weighed] = gain;
        ((uint8_t *)query->counting.data)[query->weighed] = query->tight && counting;
    }
    return true;
}

int rounds_advance(struct bound *query, const struct graph *graph, size_t positions, const uint8_t *relevant)
{
    if (!weigh(query, graph) || !grow_best(query, positions))
        return BOUNDS_NO_MEMORY;
    const struct arrival *frontier = query->frontier.data;
    const number *gains = query->gains.data;
    const uint8_t *counting = query->counting.data;
    number *best = query->best.data;
    size_t count = 0;
    for (size_t i = 0; i < query->arrivals; i++) {
        struct arrival from = frontier[i];
        uint64_t first = graph->first[from.position];
        uint32_t degree = graph->degree[from.position];
        if (!array_reserve(&query->next, count + degree, sizeof(struct arrival)))
            return BOUNDS_NO_MEMORY;
        struct arrival *next = query->next.data;
        for (uint32_t e = 0; e < degree; e++) {
            struct edge edge = graph->edges[first + e];
            number weight = from.weight + gains[edge.weight];
            uint32_t counted = from.counted | counting[edge.weight];
            size_t node = node_of(query, edge.target, counted);
            if (weight > best[node] && (!relevant || relevant[edge.target])) {
                best[node] = weight;
                next[count++] = (struct arrival){weight, edge.target, counted, from.link, edge.weight};
            }
        }
    }
    /* If a node was reached several times, keep only the last run, which has the greatest weight. */
    struct arrival *next = query->next.data;
    size_t kept = 0;
    for (size_t i = 0; i < count; i++)
        if (next[i].weight == best[node_of(query, next[i].position, next[i].counted)])
            next[kept++] = next[i];
    struct array spare = query->frontier;
    query->frontier = query->next;
    query->next = spare;
    query->arrivals = kept;
    return check_frontier(query);
}
