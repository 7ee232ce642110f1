/* The resumable search for a linearization of one object. */
#ifndef DSCHECK_ORDER_SEARCH_H
#define DSCHECK_ORDER_SEARCH_H

#include "histories/timeline.h"

struct order_search;

/* Create a search, or leave `*created` alone on failure. `max_pending` is as for `timeline_build`. */
enum build_status order_search_new(const struct object_history *, uint64_t max_pending, struct order_search **created);
/* Search until there is a decision, `max_nodes` nodes exist or about `quantum` steps are done, and return the steps. */
uint64_t order_search_run(struct order_search *, uint64_t max_nodes, uint64_t quantum, struct object_result *);
/* Write the linearization that was found, and return its length. This ends the search. */
int32_t order_search_order(struct order_search *, int32_t *order);
void order_search_free(struct order_search *);

#endif
