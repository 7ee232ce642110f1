/* The working data of one bound. longest_paths.c runs its rounds, and bounds.c schedules them. */
#ifndef DSCHECK_LONGEST_PATHS_H
#define DSCHECK_LONGEST_PATHS_H

#include "graph/bounds.h"
#include "store/array.h"

#define NO_BOUND INT64_MIN /* the limit of a state in which the condition is false */

/* The last step of a run, and the run before it. Links only point to earlier links. */
struct link {
    uint32_t before; /* NO_LINK: the run starts here */
    uint32_t target;
    uint32_t weight;
};

/* A run that outweighs all shorter ones to the same node. */
struct arrival {
    number weight;
    uint32_t position;
    uint32_t counted; /* the flag of the node */
    uint32_t link;    /* the run; during its round, the run without its last step */
    uint32_t last;    /* the weight index of its last step */
};

struct bound {
    uint32_t condition, limit, tight;
    const int32_t *coefficients;
    uint32_t state;
    uint32_t failure, failed_position, failed_formula;
    bool differ;             /* whether limits differ between states; otherwise `limits` is unused */
    number same_limit;
    struct array limits;     /* number per position */
    struct array best;       /* number per node */
    size_t nodes;            /* the initialised entries of `best` */
    struct array gains;      /* number per weight index */
    struct array counting;   /* uint8_t per weight index: whether it increments a counter of the bound */
    uint32_t weighed;        /* the initialised entries of `gains` and `counting` */
    struct array frontier, next; /* struct arrival */
    size_t arrivals;         /* the length of `frontier` */
    struct array links;      /* struct link; once a run is found, only its links, first step first */
    size_t links_count, links_kept;
};

/* Set the final status, and free everything but the result. */
void settle(struct bound *, uint32_t state);

static inline number limit_at(const struct bound *query, uint32_t position)
{
    return query->differ ? ((const number *)query->limits.data)[position] : query->same_limit;
}

/* Run round 0; the first `positions` states are the initial ones. Returns 0 or BOUNDS_NO_MEMORY. */
int rounds_begin(struct bound *, size_t positions);
/* Run the next round, entering only `relevant` positions unless that is NULL. Returns 0 or BOUNDS_NO_MEMORY. */
int rounds_advance(struct bound *, const struct graph *, size_t positions, const uint8_t *relevant);

#endif
