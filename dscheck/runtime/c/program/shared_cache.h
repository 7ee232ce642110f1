/* The results of the interpreter that the threads of a program pass on to each other.
 *
 * A miss of the memo table costs as much as many states, and each thread would have nearly all the same ones. The records of
 * one thread mean nothing to another, but the decision trees of `cache.h` do. So a thread looks here before it interprets.
 *
 * No thread ever waits: one that finds a shard in use does without it. */
#ifndef DSCHECK_SHARED_CACHE_H
#define DSCHECK_SHARED_CACHE_H

#include "program/cache.h"

struct shared_cache;

/* The access of one thread. A zeroed one finds and stores nothing. */
struct shared_view {
    struct shared_cache *cache;
    struct cache_usage *usage; /* per question */
    struct array result;       /* a copy of the last one that was found */
    uint32_t length;           /* of that */
};

/* Create a cache that may grow to about `max_bytes`. Returns NULL if there is no memory. */
struct shared_cache *shared_cache_new(uint32_t queries, uint64_t max_bytes);
void shared_cache_free(struct shared_cache *);

/* The cache may be NULL. Returns false if there is no memory. */
bool shared_open(struct shared_view *, struct shared_cache *);
void shared_close(struct shared_view *);

/* Like `cache_find` and `cache_put`. A result is valid until the next call. Both may call `give_up`. */
const uint32_t *shared_find(struct shared_view *, struct vm *, uint32_t query, const value *state);
void shared_put(struct shared_view *, struct vm *, uint32_t query, const value *state, const uint32_t *result,
                uint32_t length);

#endif
