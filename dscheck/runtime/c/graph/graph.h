/* A read-only view of the recorded state graph, valid between two levels of the search. */
#ifndef DSCHECK_GRAPH_H
#define DSCHECK_GRAPH_H

#include <stdint.h>

struct edge {
    uint32_t target; /* position */
    uint32_t weight; /* the index of its vector of counter increments */
};

/* The edges of position p are the degree[p] edges from edges[first[p]] on. Parallel edges are kept. */
struct graph {
    const uint64_t *first;
    const uint32_t *degree;     /* 0 for an unexpanded state */
    const struct edge *edges;
    const int32_t *increments;  /* `counters + extra` for each weight */
    uint32_t weights, counters;
    uint32_t extra;            /* additional columns after the counters of each weight */
};

#endif
