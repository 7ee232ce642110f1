/* The second-level cache of results, on rows. It serves the misses of the memo table (`memo.h`).
 *
 * A step reads a few slots, which have the same values in thousands of states (S. Blom, J. van de Pol, M. Weber: LTSmin:
 * Distributed and Symbolic Reachability. CAV 2010, "local transition caching"). Which slot is read next depends only on the
 * values read so far, so the computations of one question form a decision tree, with their results as leaves. */
#ifndef DSCHECK_CACHE_H
#define DSCHECK_CACHE_H

#include "program/interpreter.h"

#define LEAF UINT32_MAX

/* Where a path continues if the slot at `from` has a different value than on the first visit. */
struct fork {
    uint32_t from, to;
    value found;
};

/* A question that mostly misses is faster without the cache. It bypasses it for a while, and then gets another trial. */
#define MAX_DEBT 1024
#define HIT_CREDIT 2
#define BYPASSED_CALLS 16384
struct cache_usage {
    uint16_t debt;     /* grows by one per miss, and shrinks by HIT_CREDIT per hit */
    uint16_t bypassed; /* calls that remain until the next trial */
};

static inline void credit_hit(struct cache_usage *usage, uint16_t credit)
{
    usage->debt = usage->debt < credit ? 0 : usage->debt - credit;
}

/* Returns whether the result should be stored. */
static inline bool charge_miss(struct cache_usage *usage, uint16_t max_debt)
{
    if (usage->bypassed > 0) {
        usage->bypassed--;
        return false;
    }
    if (++usage->debt == max_debt)
        *usage = (struct cache_usage){.bypassed = BYPASSED_CALLS};
    return true;
}

/* Place 0 of `paths` stands for none. */
struct cache {
    uint32_t *paths; /* each: slots and their values by turns, LEAF, the length of the result, the result */
    uint32_t *roots; /* per question, its first path */
    struct fork *forks;
    struct cache_usage *usage; /* per question */
    uint32_t queries, used, fork_count, fork_mask;
    uint64_t bytes, max_bytes;
};

/* Create an empty cache that may grow to about `max_bytes`. Returns false if there is no memory. */
bool cache_open(struct cache *, uint32_t queries, uint64_t max_bytes);
void cache_close(struct cache *);
/* Forget all results. */
void cache_forget(struct cache *);

/* Store a result that `cache_find` did not have, and that depends on the slots `vm->reads` of `state`. A full cache is
 * emptied first, because a search moves on to other values. */
void cache_put(struct cache *, struct vm *, uint32_t query, const value *state, const uint32_t *result, uint32_t length);
/* The same, however often the question misses. The cache may have the result already. */
void cache_insert(struct cache *, struct vm *, uint32_t query, const value *state, const uint32_t *result, uint32_t length);

/* That fork, or the empty place for it. */
static inline struct fork *fork_of(const struct cache *cache, uint32_t from, value found)
{
    uint64_t at = ((uint64_t)from << 32 | found) * UINT64_C(0x9e3779b97f4a7c15) >> 40 & cache->fork_mask;
    while (cache->forks[at].to != 0 && (cache->forks[at].from != from || cache->forks[at].found != found))
        at = (at + 1) & cache->fork_mask;
    return &cache->forks[at];
}

/* The result of a question in `state`, or NULL. On a hit, `vm->reads` lists the slots that the result depends on. */
static inline const uint32_t *cache_find(const struct cache *cache, struct vm *vm, uint32_t query, const value *state)
{
    struct cache_usage *usage = &cache->usage[query];
    if (usage->bypassed > 0)
        return NULL;
    uint32_t *reads = vm->reads;
    for (uint32_t at = cache->roots[query]; at != 0;) {
        const uint32_t *node = cache->paths + at;
        if (node[0] == LEAF) {
            vm->read_count = (uint32_t)(reads - vm->reads);
            credit_hit(usage, HIT_CREDIT);
            return node + 2;
        }
        *reads++ = node[0];
        at = state[node[0]] == node[1] ? at + 2 : fork_of(cache, at, state[node[0]])->to;
    }
    return NULL;
}

/* The length of a result of `cache_find`. */
static inline uint32_t cached_length(const uint32_t *result)
{
    return result[-1];
}

#endif
