/* The interface through which Python drives a search.
 *
 * The search is breadth-first, level-synchronous and multithreaded. One library serves all models. Only `search_wait`
 * and `search_lasso` can block for long, and no function prints. */
#ifndef DSCHECK_SEARCH_H
#define DSCHECK_SEARCH_H

#include <stdbool.h>

#include "model.h"

/* With STORE_NONE a search only expands and checks states, and its caller stores them: see partition.h. */
enum store_kind { STORE_PLAIN, STORE_FINGERPRINT, STORE_NONE };

/* Which zones of a timed model become one state: see search/merging.c. All but MERGE_EQUAL need the plain store, and record
 * no graph. With MERGE_HULL, the parent of a state is not its predecessor. */
enum merging_kind { MERGE_EQUAL, MERGE_INCLUDED, MERGE_HULL };

enum search_status {
    SEARCH_RUNNING,
    SEARCH_AT_LEVEL,      /* paused between two levels because of `pause_from`; see search_continue */
    SEARCH_EXHAUSTED,
    SEARCH_FOUND,         /* a finding ended the search after its level */
    SEARCH_MAX_STATES,
    SEARCH_MAX_DEPTH,
    SEARCH_MAX_MEMORY,
    SEARCH_STOPPED,       /* search_stop was called */
    SEARCH_OVERFLOW,      /* the model reached one of its limits: `report.overflow` says which */
    SEARCH_NO_MEMORY,     /* the system refused memory below the limit, or 2^32 - 2 positions are in use */
    SEARCH_NO_DISK,       /* a file could not be created or extended */
};

/* A bound on the weight of runs, or its tightness. A step weighs the sum of coefficients[c] * counts[c]. */
struct bound_query {
    uint32_t condition, limit;        /* formula indices for model->answer */
    uint32_t tight;
    const int32_t *coefficients;      /* one per counter */
};

/* Added to an entry of `pending` so that the formula is not reported where it is undefined. This is for antecedents,
 * which need not be defined wherever their implication is. */
#define PENDING_QUIET 0x80000000u

/* The queries of a search. Findings are numbered in this order (see search_findings):
 *   FAILURE_KINDS  a step failed, by failure
 *   always         invariant k is false
 *   always         invariant k is undefined (finding.failure gives the reason)
 *   steps          step property k is false
 *   steps          step property k is undefined
 *   queried        pending formula or end premise k is true
 *   queried        queried formula k is undefined
 *   1              a final state in which some `final` formula is false
 *   1              (unused, 0)
 *   bounds         a run breaks bound k, or shows that it is tight
 *   FAILURE_KINDS  a state or step formula is undefined, by failure; `failure` is the index of that formula's finding.
 *                  An undefined formula of a bound or a liveness property only makes that property unknown.
 */
struct queries {
    uint32_t pending_count, final_count, bound_count;
    uint32_t checks_final;            /* nonzero: check final states */
    const uint32_t *pending;          /* queried formulas for which to find the first satisfying state */
    const uint32_t *final;            /* queried formulas that every final state must satisfy */
    const struct bound_query *bounds;
    const uint8_t *stops;             /* per finding before the last group: 1 if it ends the search after its level; the
                                       * last group uses the entries of the first */
    uint32_t progress_count;
    const uint32_t *progress;         /* for fair models: queried formulas whose value is recorded in every expanded
                                       * state; an undefined one is reported, but does not end the search */
    uint32_t end_premise_count;
    const uint32_t *end_premises;     /* queried formulas for which to find the first satisfying final state; they are not
                                       * reported where they are undefined */
};

struct search_options {
    uint32_t workers;                 /* threads, at least 1 */
    uint32_t store;                   /* enum store_kind */
    uint32_t pause_from;              /* pause before each level of at least this many states; 0 for never */
    uint32_t keep_edges;              /* record the graph; implied by bounds and by fair models */
    uint32_t solo_transitions;        /* one worker expands the levels that begin with fewer transitions */
    uint64_t max_states;              /* UINT64_MAX: no limit; likewise below */
    uint64_t max_depth;
    uint64_t max_bytes;               /* the memory that the search itself may map */
    uint32_t merging;                 /* enum merging_kind */
    uint32_t is_repeatable;           /* a small search must find the runs that one worker would */
    uint32_t is_budget;               /* once workers could have shared a level, one that `max_states` cuts leaves only its
                                       * states: no findings, edges or other counts, since those depend on timing */
    uint32_t states_per_worker;       /* a level gets one worker for so many of its states; 0 counts as 1 */
};

struct finding {
    uint32_t found;                   /* 0 or 1 */
    uint32_t length;                  /* of its run; the shortest finding of each index is kept */
    uint64_t position;                /* the state checked, the source of the step, or the end of the run */
    uint32_t failure;                 /* enum failure, if a formula is undefined */
    uint32_t depth;                   /* level of `position` */
};

struct search_report {
    uint32_t status;
    uint32_t overflow;                /* enum overflow */
    uint64_t states, transitions, queue, depth;
    uint64_t bytes;                   /* currently mapped by the search */
    uint64_t positions;               /* upper bound of positions in use */
    uint64_t slots, probes;           /* the size of the index, and the number of look-ups */
    uint64_t workers;                 /* those that have expanded a state */
};

#define NO_POSITION UINT32_MAX

struct search;

#pragma GCC visibility push(default) /* everything else is hidden by -fvisibility=hidden */

/* Copies the queries and options, but not the model. Returns NULL if out of memory. */
struct search *search_new(const struct model *, const struct queries *, const struct search_options *);
void search_free(struct search *);

/* Store and check the distinct, normalised initial states at positions 0, 1, and so on. Returns SEARCH_RUNNING or the
 * reason for stopping. */
int search_seed(struct search *, const word *states, size_t count);

/* Declare that only the first `count` seeds are initial states for liveness. All others must be reachable from them
 * through seeds. */
void search_limit_initial(struct search *, uint32_t count);

/* Start the workers; returns a status. */
int search_start(struct search *);
/* Wait until the status changes or the time has passed. Returns the status. */
int search_wait(struct search *, uint32_t milliseconds);
/* Also pause before the first level at which this many states are stored; 0 for never. No worker may be expanding. */
void search_pause_at(struct search *, uint64_t states);
/* Let at most this many workers expand each later level; 0 for all. Any thread may call it at any time. */
void search_limit_workers(struct search *, uint32_t workers);
/* Resume after SEARCH_AT_LEVEL. */
int search_continue(struct search *);
/* Request a stop, at any time. Workers notice it between batches, and search_wait then returns SEARCH_STOPPED. */
void search_stop(struct search *);

/* Callable at any time. The counts lag slightly while workers run. */
void search_get_report(struct search *, struct search_report *);

/* The following functions require that no worker is running. */
const struct finding *search_findings(struct search *);
uint32_t search_findings_count(struct search *);
const uint64_t *search_fired(struct search *);     /* per rule, all workers */
const uint8_t *search_branches(struct search *);   /* 2 per numbered branch, all workers */
/* Copy the packed state at a position. Returns 0 if the fingerprint store has discarded it. */
int search_state(struct search *, uint32_t position, word *state);
/* The position of the predecessor, or NO_POSITION for an initial state. */
uint32_t search_parent(struct search *, uint32_t position);
/* The 64-bit fingerprint of the state at a position, and that of a given state. */
uint64_t search_fingerprint(struct search *, uint32_t position);
uint64_t search_fingerprint_of(const word *state, uint32_t words);

/* The run that decides bound k: its length, its start, and the target and counts of step i, counted from 0. */
uint32_t search_run_length(struct search *, uint32_t k);
uint32_t search_run_start(struct search *, uint32_t k);
void search_run_step(struct search *, uint32_t k, uint32_t i, uint32_t *target, int32_t *counts);
/* The `enum bound_status` of bound k (see graph/bounds.h). */
uint32_t search_bound_status(struct search *, uint32_t k);

/* --- liveness: the recorded fairness data, and the search for lassos ---------------------------------------------- */

/* A table of integer lists. List k is items[begins[k]] up to, but excluding, items[begins[k + 1]]. */
struct list_table {
    const uint32_t *items;
    const uint64_t *begins;
    uint32_t count;
};

/* The fairness data that the model reported. A mark describes a state: a bit set of the `progress` formulas that are
 * true, in 32-bit words, followed by the obligation lists of its enabled transitions. `increments` has `columns`
 * integers per weight, of which the last FAIR_COLUMNS are about fairness. A list that begins with FAIR_PERMUTATION
 * is a permutation instead (see model.h). */
#define FAIR_TRUNCATED UINT32_MAX /* in place of a list: the state is at the depth limit, and its edges are omitted */
struct fair_tables {
    struct list_table obligation_lists, marks;
    const int32_t *increments;
    uint32_t weights, columns;
};
void search_fair_tables(struct search *, struct fair_tables *);
/* Write for each mark but the first, which is empty, its words of truths, and whether it has FAIR_TRUNCATED. */
void search_mark_truths(struct search *, uint32_t *truths, uint8_t *is_truncated);
/* Write for each mark the sorted union of what its obligation lists are `enabling`, as rows of a list table. The caller sets
 * `begins[0]`, and leaves room from there on for as many items as `search_enabled_room` returns. */
void search_enabled_sets(struct search *, const struct list_table *enabling, uint32_t *items, uint64_t *begins);
uint64_t search_enabled_room(struct search *, const struct list_table *enabling);

/* The recorded graph (see graph/graph.h). Its arrays are valid until the search continues or is freed. */
struct graph;
void search_graph(struct search *, struct graph *);
/* Evaluate queried formula k in the states at `count` positions from `first` on, and write an `enum answer` for each.
 * The search must have used the plain store and one worker. */
void search_evaluate(struct search *, uint32_t k, uint32_t first, uint32_t count, int8_t *answers);

/* The same data after Python has numbered the obligations. A set of obligations is a sorted list. */
struct fairness {
    uint32_t obligations;
    struct list_table sets;
    const uint8_t *strong;    /* per obligation */
    const uint32_t *clocks;   /* per obligation: a mask of the clocks that occur in its key */
    const uint32_t *enabled;  /* per mark: the set that is enabled */
    const uint32_t *taken;    /* per weight: the set that is taken */
    const uint32_t *moved;    /* per weight: a mask of the clocks that are shifted, or under symmetry a permutation */
    /* NULL without symmetry. Otherwise it applies a permutation other than 0, the identity, to an obligation. The result
     * may be `obligations` or greater, if no state enables it. */
    uint32_t (*image)(uint32_t permutation, uint32_t obligation);
};

/* Per mark: whether a counterexample may visit the state, and whether the state triggers the property. */
struct liveness_query {
    const uint8_t *allowed, *triggers;
    uint32_t initially;       /* nonzero: only initial states are triggers */
    uint32_t trap;            /* nonzero: find as `start` the first state that cannot leave the allowed ones */
    /* If symmetry permutes several instances of the property, then `allowed`, `triggers` and `fairness.enabled` have that
     * many entries per mark, and `images` has as many per permutation: the instance that each one becomes. */
    uint32_t instances;
    const uint32_t *images;
};

struct lasso_step {
    uint32_t target, list;    /* the target position, and the obligation list of the transition */
    uint32_t moved;           /* see `struct fairness` */
};

/* A fair cycle exists, but could not be constructed. This is an internal error. */
#define LASSO_LOST 2

/* A fair infinite run, if `found` is 1. `steps` holds the stem and then the cycle, and is valid until the next call. */
struct lasso {
    uint32_t found, start, stem, cycle;
    uint32_t instance;        /* which one is violated, by its name in the state `start` */
    const struct lasso_step *steps;
};

/* Find a short fair lasso that starts in a trigger and visits only allowed, expanded states. The result does not depend
 * on the number of workers. Returns SEARCH_RUNNING if the result is complete, SEARCH_STOPPED if it was cancelled, or an
 * out-of-memory status. This may take long. The search must be paused or have ended. */
int search_lasso(struct search *, const struct fairness *, const struct liveness_query *, struct lasso *);
/* Check `count` queries at once, with a thread for each. Set `has_none[i]`, which must be false before, if `search_lasso`
 * is certain to find nothing for query i. There must be at least one query, none about traps, and no symmetry. */
void search_rule_out_lassos(struct search *, const struct fairness *, const struct liveness_query *, uint32_t count,
                            bool *has_none);
/* Cancel these two, `search_product` and `product_lasso`. Callable at any time. */
void search_cancel_lasso(struct search *);

struct successors {
    const uint32_t *states;   /* must stay valid until `search_product` returns */
    uint32_t count;
};

/* The automaton of a temporal formula, which starts in state 0 and reads the label of each state that a run enters. */
#define NO_LABEL UINT32_MAX
struct automaton {
    const uint32_t *labels;   /* per mark; NO_LABEL if a counterexample must not visit the state */
    const uint32_t *enabled;  /* per mark, as in `struct fairness` */
    const uint8_t *triggers;  /* per mark: whether a counterexample may start in the state, if it is an initial one */
    /* Called once for each pair that occurs. It stops the construction by leaving `states` NULL. */
    void (*advance)(uint32_t state, uint32_t label, struct successors *);
};

/* Build the product of the expanded states and an automaton. On failure, returns NULL and sets `*status`. */
struct product;
struct product *search_product(struct search *, const struct automaton *, int *status);
void product_free(struct product *);
/* Return the marks of the product. Each is two integers: a set of `automaton.enabled`, and an automaton state. */
const uint32_t *product_marks(const struct product *, uint32_t *count);
/* Like `search_lasso`, with tables per mark of the product. The lasso consists of positions of the search. */
int product_lasso(struct product *, const struct fairness *, const struct liveness_query *, struct lasso *);

/* --- checkpoints, taken between two levels ------------------------------------------------------------------------ */

/* One array of a paused search. A part with `bytes_per_item` 1 is small, and is saved in full each time. */
struct part {
    const char *name;
    uint64_t bytes_per_item, items;   /* `items` is an upper bound on those in use */
    uint64_t kept_from;               /* items before this one have not changed since the last call */
    const void *data;
};
/* List at most `room` parts and return their number; SEARCH_PARTS is always enough. Returns 0 if out of memory, or if
 * the search has both fingerprints and bounds, because resuming needs the states of earlier levels. */
#define SEARCH_PARTS 16
uint32_t search_parts(struct search *, struct part *parts, uint32_t room);
/* Restore a new search from the parts of a paused one, instead of calling search_seed. `data` may be unmapped
 * afterwards. Returns 0 if the parts belong to another model or other queries, are truncated, or exceed the limits; the
 * search must then be freed. The caller verifies checksums. The number of workers and the limits may differ. After
 * search_start, the index is rebuilt and the bounds are evaluated again. */
int search_restore(struct search *, const struct part *parts, uint32_t count);

#pragma GCC visibility pop

#endif
