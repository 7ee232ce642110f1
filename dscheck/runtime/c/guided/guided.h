/* Guided search: best-first search that alternates between the rankings of novelty.h.
 *
 * A short random walk, or rollout, starts at selected states. It crosses stretches in which nothing is novel, such as the
 * collection of a quorum. Each rollout postpones a random subset of the actions and faults, as in swarm testing.
 *
 * A search for fair cycles also takes long walks, or pursuits, which trigger a liveness property and then avoid its goal.
 * It only stores their states; the caller looks for the cycles.
 *
 * It runs in rounds. A round ends when its store is full; the next one starts from the initial states with other random
 * choices, and with a larger store as long as the memory allows. The same options give the same search. */
#ifndef DSCHECK_GUIDED_H
#define DSCHECK_GUIDED_H

#include "guided/novelty.h"

/* Goals are numbered like the findings of search.h, up to and including the one for final states. */
enum goal { GOAL_IGNORED, GOAL_WANTED, GOAL_STOPS };

enum guided_status {
    GUIDED_RUNNING,
    GUIDED_FOUND,     /* a goal that stops the search */
    GUIDED_EXHAUSTED, /* one round expanded all states that the interpreter can handle */
    GUIDED_MAX_DEPTH, /* the same, except for the states at the depth limit */
    GUIDED_NO_MEMORY,
};

/* The queried formulas of an instance of a liveness property. */
struct pursued {
    uint32_t trigger, goal;
};

/* The arrays must outlive the search. */
struct guided_options {
    struct feature_map features;
    const uint32_t *goals; /* enum goal */
    const uint32_t *is_delivery; /* per rule */
    const uint32_t *final; /* the asked formulas that a final state must satisfy */
    uint32_t final_count;
    uint64_t seed, max_depth, max_bytes;
    const struct pursued *pursued;
    uint32_t pursued_count;
    uint32_t first_capacity; /* of the first round, without the initial states */
    uint32_t first_style;
    uint32_t small_table_states; /* a round that begins with fewer states in total has small memo tables */
};

/* Totals over all rounds. */
struct guided_report {
    uint64_t states, transitions, depth, rounds;
};

/* A run to a state that meets a goal, or that has a step which does. */
struct guided_run {
    word *states;
    uint32_t length, width; /* `length` counts states, and is 0 if the goal was not met */
    uint32_t failure;       /* why a formula has no value */
};

struct guided;

#pragma GCC visibility push(default)

/* The program must serve no other search. NULL if there is no memory. */
struct guided *guided_new(struct program *, const struct guided_options *);
void guided_free(struct guided *);
/* Continue until `states` have been stored in total. Returns an `enum guided_status`. */
int32_t guided_advance(struct guided *, uint64_t states, struct guided_report *);
/* Make `guided_advance` return soon, now and in future. Any thread may call this. */
void guided_stop(struct guided *);
/* The runs by goal. */
const struct guided_run *guided_runs(const struct guided *);
/* The states of the current round, of which the initial ones come first. `*count` is 0 if they are narrower than the
 * states of the model. */
const word *guided_states(const struct guided *, uint32_t *count);
/* The index of the predecessor of one of them, or UINT32_MAX for an initial state. */
uint32_t guided_parent(const struct guided *, uint32_t position);

#pragma GCC visibility pop

#endif
