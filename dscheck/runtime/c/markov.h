/* Sequential algorithms on a Markov decision process, for `engines/probabilistic`.
 *
 * Python owns all arrays, including the work space, so nothing here allocates or fails. `probabilistic/kernels.py`
 * has the same algorithms in Python.
 */
#ifndef DSCHECK_MARKOV_H
#define DSCHECK_MARKOV_H

#include "graph/graph.h"

/* Node n has the choices from first_choice[n] up to first_choice[n + 1]; likewise a choice has branches. */
struct decision_process {
    uint32_t nodes;
    const uint64_t *first_choice, *first_branch;
    const uint32_t *owners;           /* by choice: its node */
    const uint32_t *targets, *labels; /* by branch */
};

/* The fields of `Iteration` in `probabilistic/interval_iteration.py`. */
struct iteration {
    uint32_t components, maximize;
    double negligible;
    const uint64_t *first_node;
    const double *weights, *costs;    /* by label */
    double *low, *high, *gathered, *escape;
};

/* An entry of the priority queue: a path whose last step is `branch`. */
struct queued_path {
    double length;
    uint64_t branch;
};

#pragma GCC visibility push(default)

/* Find the strongly connected components that the nodes from `first_root` up to `end_root` reach. `numbers` gets the
 * component of each node, from 1 on in reverse topological order, and `order` the reached nodes in that order.
 * `numbers` and `work`, which has 5 items per node, must be zeroed. Returns the number of reached nodes. */
uint32_t markov_components(const struct graph *, uint32_t nodes, uint32_t first_root, uint32_t end_root,
                           uint32_t *numbers, uint32_t *order, uint32_t *work);

/* Add to `reached` every node with `missing[node]` choices that may lead to it, until nothing changes. `work` must be
 * zeroed, and has 2 items per node, 1 per choice, 1 per branch and 2 more. There are fewer than 2^32 branches. */
void markov_attractor(const struct decision_process *, uint8_t *reached, uint32_t *missing, uint32_t *work);

/* Find a shortest path from `start`, which is not one of `ends`, to one of them. Writes its branches, last first, and
 * returns their number; 0 if there is no path. `arrivals` and `path` have an item per node, and `queue` one per branch. */
uint32_t markov_shortest_path(const struct decision_process *, const double *lengths, uint32_t start,
                              const uint8_t *ends, uint64_t *arrivals, struct queued_path *queue, uint64_t *path);

/* Improve the bounds of the components from `component` on, for a fraction of a second. Returns the first that has not
 * converged, or their number, and writes how many branch updates were spent on that one. */
uint32_t markov_iterate(const struct decision_process *, const struct iteration *, uint32_t component, uint64_t *updates);

#pragma GCC visibility pop

#endif
