/* The shards of `shared_cache.h`, and when a thread bypasses them. */
#include "program/shared_cache.h"

#include <stdlib.h>
#include <string.h>

#define SHARDS 16

/* A question that seldom hits is bypassed, as in `cache.h`. But the first thread to ask always misses, so a hit earns more. */
#define MAX_SHARED_DEBT 4096
#define SHARED_HIT_CREDIT 8

struct shard {
    _Alignas(64) _Atomic bool is_taken; /* stays set after `give_up`, which may leave the cache half changed */
    struct cache cache;
};

struct shared_cache {
    struct shard shards[SHARDS]; /* question k is number k / SHARDS in shard k % SHARDS */
    uint32_t queries;
};

struct shared_cache *shared_cache_new(uint32_t queries, uint64_t max_bytes)
{
    struct shared_cache *shared = os_alloc_aligned(sizeof *shared);
    if (!shared)
        return NULL;
    shared->queries = queries;
    for (unsigned i = 0; i < SHARDS; i++) {
        if (!cache_open(&shared->shards[i].cache, queries / SHARDS + 1, max_bytes / SHARDS)) {
            shared_cache_free(shared);
            return NULL;
        }
    }
    return shared;
}

void shared_cache_free(struct shared_cache *shared)
{
    if (!shared)
        return;
    for (unsigned i = 0; i < SHARDS; i++)
        cache_close(&shared->shards[i].cache);
    os_free_aligned(shared);
}

bool shared_open(struct shared_view *view, struct shared_cache *shared)
{
    *view = (struct shared_view){.cache = shared};
    return !shared || (view->usage = calloc(shared->queries + 1, sizeof *view->usage));
}

void shared_close(struct shared_view *view)
{
    free(view->usage);
    free(view->result.data);
}

/* The shard of a question, or NULL if another thread has it. */
static struct shard *take_shard(const struct shared_view *view, uint32_t query)
{
    struct shard *shard = &view->cache->shards[query % SHARDS];
    return atomic_exchange_explicit(&shard->is_taken, true, memory_order_acquire) ? NULL : shard;
}

static void release_shard(struct shard *shard)
{
    atomic_store_explicit(&shard->is_taken, false, memory_order_release);
}

const uint32_t *shared_find(struct shared_view *view, struct vm *vm, uint32_t query, const value *state)
{
    struct shard *shard = view->cache && view->usage[query].bypassed == 0 ? take_shard(view, query) : NULL;
    if (!shard)
        return NULL;
    const uint32_t *found = cache_find(&shard->cache, vm, query / SHARDS, state);
    if (found) {
        const uint32_t length = view->length = cached_length(found);
        found = memcpy(array_for(vm, &view->result, length, sizeof *found), found, length * sizeof *found);
        credit_hit(&view->usage[query], SHARED_HIT_CREDIT);
    }
    release_shard(shard);
    return found;
}

void shared_put(struct shared_view *view, struct vm *vm, uint32_t query, const value *state, const uint32_t *result,
                uint32_t length)
{
    struct shard *shard = view->cache && charge_miss(&view->usage[query], MAX_SHARED_DEBT) ? take_shard(view, query) : NULL;
    if (!shard)
        return;
    cache_insert(&shard->cache, vm, query / SHARDS, state, result, length);
    release_shard(shard);
}
