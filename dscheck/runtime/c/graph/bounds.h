/* Bounds on the weight of runs. One thread checks them on the recorded graph between two levels of the search. Any
 * thread may evaluate their limits during a level. */
#ifndef DSCHECK_BOUNDS_H
#define DSCHECK_BOUNDS_H

#include "graph/graph.h"
#include "search.h"

/* The status of a bound query. */
enum bound_status {
    BOUND_OPEN,
    BOUND_RUN_FOUND,          /* a shortest run breaks the bound, or shows that it is tight */
    BOUND_NO_RUN,         /* there is no such run */
    BOUND_UNDECIDABLE,    /* the bound is exceeded, so it is unknown whether another run meets it exactly */
    BOUND_UNDEFINED,  /* the condition or the limit is undefined in some state */
};

/* Returned in addition to the values of `enum answer`. */
enum { BOUNDS_NO_MEMORY = 1 };

struct bounds;

/* Copies the queries and their coefficients, but not the model. Returns NULL if out of memory. */
struct bounds *bounds_new(const struct model *, const struct bound_query *, uint32_t count);
void bounds_free(struct bounds *);
/* The number of bytes currently allocated. */
size_t bounds_bytes(const struct bounds *);

/* Evaluate the conditions and limits in a stored state. Positions may come in any order, each at most once. A bound
 * whose condition or limit is undefined is abandoned. Returns 0, ANSWER_OVERFLOW (the search must end), ANSWER_FAILED (a
 * bound was abandoned by this call) or BOUNDS_NO_MEMORY. Clears `scratch->failures`. */
int bounds_add_state(struct bounds *, uint32_t position, const word *state, struct labels *scratch);

/* Evaluate the limits in up to GROUP adjacent states, without changing the bounds. `limits` receives a number per state and
 * bound. Returns false if a formula is undefined or overflowed; `bounds_add_state` then tells where. */
bool bounds_evaluate(const struct bounds *, const word *states, uint32_t count, number *limits, struct labels *scratch);
/* Like `bounds_add_state`, given those numbers for the positions from `begin` up to `end`. False if out of memory. */
bool bounds_add_limits(struct bounds *, uint32_t begin, uint32_t end, const number *limits);

/* The next three return 0 or BOUNDS_NO_MEMORY. All stored states must have been added, and the graph must have a degree
 * for each position up to the last of them. */

/* Check the empty runs, after the initial states were added at positions 0, 1, and so on. */
int bounds_begin(struct bounds *);
/* Check the runs that are one step longer, after a level. */
int bounds_advance(struct bounds *, const struct graph *);
/* After the last level, run rounds until no weight improves. If `may_continue` returns 0 before a round, the open bounds
 * stay open. */
int bounds_finish(struct bounds *, const struct graph *, int (*may_continue)(void *), void *context);

/* Returns an `enum bound_status`. */
uint32_t bounds_status(const struct bounds *, uint32_t k);
/* If bound k was abandoned, return 1 and report the failure, the first state and the formula. Otherwise return 0. */
int bounds_failed(const struct bounds *, uint32_t k, uint32_t *failure, uint32_t *position, uint32_t *formula);

/* The run of bound k, if its status is BOUND_RUN_FOUND: its length, its start, and each step's target and weight
 * index. */
uint32_t bounds_run_length(const struct bounds *, uint32_t k);
uint32_t bounds_run_start(const struct bounds *, uint32_t k);
void bounds_run_step(const struct bounds *, uint32_t k, uint32_t i, uint32_t *target, uint32_t *weight);

#endif
