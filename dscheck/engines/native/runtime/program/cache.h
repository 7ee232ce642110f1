/* Was this computed before, in a state that agrees in all that was read?
 *
 * A step reads a few slots, which have the same values in thousands of states (S. Blom, J. van de Pol, M. Weber: LTSmin:
 * Distributed and Symbolic Reachability. CAV 2010, "local transition caching"). Which slot is read next depends only on the
 * values read so far, so the computations of one question form a decision tree, with their results as leaves. */
#ifndef DSCHECK_CACHE_H
#define DSCHECK_CACHE_H

#include "program/pool.h"

#define LEAF UINT32_MAX

/* Where a path goes on if the slot that stands at `from` has another value than it had the first time. */
struct fork {
    uint32_t from, to;
    value found;
};

/* Place 0 of `paths` stands for none. */
struct cache {
    uint32_t *paths; /* each: slots and their values by turns, LEAF, the result */
    uint32_t *roots; /* per question, its first path */
    struct fork *forks;
    uint32_t questions, used, fork_count, fork_mask;
};

bool cache_open(struct cache *, uint32_t questions);
void cache_close(struct cache *);
/* What a full one does, for a search moves on to other values; a small one has more room afterwards. */
void cache_empty(struct cache *);

/* Keep the result of a question that was not found, and read these slots of `state` in this order. Where it is kept; NULL if
 * the cache is full. */
const uint32_t *cache_put(struct cache *, uint32_t question, const value *state, const uint32_t *slots, uint32_t slot_count,
                          const uint32_t *result, uint32_t length);

/* That fork, or the empty place for it. */
static inline struct fork *fork_of(const struct cache *cache, uint32_t from, value found)
{
    uint64_t at = ((uint64_t)from << 32 | found) * UINT64_C(0x9e3779b97f4a7c15) >> 40 & cache->fork_mask;
    while (cache->forks[at].to != 0 && (cache->forks[at].from != from || cache->forks[at].found != found))
        at = (at + 1) & cache->fork_mask;
    return &cache->forks[at];
}

/* The result of a question in `state`, or NULL. */
static inline const uint32_t *cache_find(const struct cache *cache, uint32_t question, const value *state)
{
    for (uint32_t at = cache->roots[question]; at != 0;) {
        const uint32_t *node = cache->paths + at;
        if (node[0] == LEAF)
            return node + 1;
        at = state[node[0]] == node[1] ? at + 2 : fork_of(cache, at, state[node[0]])->to;
    }
    return NULL;
}

#endif
