/* Count-based novelty (Rosa and Lipovetzky, "Count-based Novelty Exploration in Classical Planning", ECAI 2024).
 *
 * A state consists of components, usually one per process. Its features are the local states of the components, their pairs,
 * and their combination. Its rank is how often its rarest feature has been seen. Counts are kept by hash, without keys: a
 * collision changes only the order of the search. A feature that is reached by a shorter run counts as new again, because
 * that run has probably used up less of the model's bounds. */
#ifndef DSCHECK_NOVELTY_H
#define DSCHECK_NOVELTY_H

#include "program/context.h"

/* A view is the subset of the variables that makes up a local state. */
enum view { VIEW_ALL, VIEW_PLAIN, VIEW_RANDOM, VIEWS };
enum feature { FEATURE_SINGLE, FEATURE_PAIR, FEATURE_WHOLE, FEATURES };
#define RANKINGS (VIEWS * FEATURES)

#define NO_COMPONENT UINT32_MAX
#define GLOBAL_COMPONENT 0 /* the fault budgets and the scalar shared variables */
#define COUNTER_BYTES 4

struct novelty_style {
    uint32_t views;      /* a bit set */
    bool is_partitioned; /* count separately for each value of the global component */
};

/* A shape says where a value contains symmetric process IDs. Other than these two, it is an index into `shapes`, where there
 * are: whether the order of the groups matters, the number of items in a group, and the shape of each. */
enum { SHAPE_OPAQUE, SHAPE_ID };

struct slot_feature {
    uint32_t component; /* or NO_COMPONENT */
    uint32_t variable;
    uint32_t key;       /* equal for slots that a permutation of the processes exchanges */
    uint32_t shape;
    uint32_t is_plain;  /* whether it belongs to VIEW_PLAIN */
};

struct feature_map {
    const struct slot_feature *slots;
    const uint32_t *shapes;
    uint32_t components;
};

struct novelty;

/* The arrays of the map must outlive the result. NULL if there is no memory. */
struct novelty *novelty_new(struct program *, struct feature_map);
void novelty_free(struct novelty *);
/* Start with `size` zeroed counters, a power of two, and choose a new VIEW_RANDOM. Returns false if there is no memory. */
bool novelty_reset(struct novelty *, struct novelty_style, uint32_t size, uint64_t seed);
/* Rank a new state, and count its features. Lower ranks are more novel. */
void novelty_rank(struct novelty *, const word *state, unsigned width, uint16_t depth, uint16_t ranks[RANKINGS]);

#endif
