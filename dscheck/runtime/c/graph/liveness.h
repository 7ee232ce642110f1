/* Liveness checking on the recorded state graph, after the search has ended. */
#ifndef DSCHECK_LIVENESS_H
#define DSCHECK_LIVENESS_H

#include "graph/graph.h"
#include "store/memory.h"

/* The data that all liveness queries share. */
struct liveness;

/* Prepare to check a graph whose first `initial` positions are the initial states. `marks` holds 1 + the mark of each
 * expanded state, and 0 for the others. Setting `*cancelled` stops a check. All arguments must outlive the result. On
 * failure, returns NULL and sets `*status`. */
struct liveness *liveness_new(struct memory *, struct graph, const uint32_t *marks, uint32_t positions,
                              uint32_t initial, const _Atomic bool *cancelled, int *status);
void liveness_free(struct liveness *);
/* See `search_lasso`. */
int liveness_check(struct liveness *, const struct fairness *, const struct liveness_query *, struct lasso *);

#endif
