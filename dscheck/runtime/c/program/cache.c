/* Insertion into the decision trees of `cache.h`. */
#include "program/cache.h"

#include <stdlib.h>
#include <string.h>

#define MIN_FORKS 512
#define MAX_FORKS ((uint32_t)1 << 17) /* a larger cache would be slower than the interpreter */
#define NUMBERS_PER_FORK 8            /* the size of `paths` relative to `forks` */
#define GROWTH 4

bool cache_open(struct cache *cache, uint32_t queries, uint64_t max_bytes)
{
    *cache = (struct cache){.queries = queries, .max_bytes = max_bytes};
    cache->roots = calloc(queries + 1, sizeof *cache->roots);
    cache->usage = calloc(queries + 1, sizeof *cache->usage);
    return cache->roots && cache->usage;
}

void cache_close(struct cache *cache)
{
    free(cache->paths);
    free(cache->roots);
    free(cache->usage);
    free(cache->forks);
}

static bool has_room(const struct cache *cache, uint64_t numbers)
{
    return cache->fork_count < cache->fork_mask / 2 && cache->used + numbers <= NUMBERS_PER_FORK * cache->fork_mask;
}

static void resize(struct cache *cache, struct vm *vm, uint32_t forks)
{
    free(cache->paths);
    free(cache->forks);
    cache->fork_mask = 0;
    cache->paths = malloc(forks * NUMBERS_PER_FORK * sizeof *cache->paths);
    cache->forks = malloc(forks * sizeof *cache->forks);
    if (!cache->paths || !cache->forks)
        give_up(vm, OVERFLOW_MEMORY);
    cache->fork_mask = forks - 1;
    memory_give(vm->memory, cache->bytes);
    cache->bytes = forks * (NUMBERS_PER_FORK * sizeof *cache->paths + sizeof *cache->forks);
    memory_count(vm->memory, cache->bytes);
}

void cache_forget(struct cache *cache)
{
    memset(cache->roots, 0, cache->queries * sizeof *cache->roots);
}

static void clear(struct cache *cache, struct vm *vm)
{
    cache_forget(cache);
    if (cache->fork_mask == 0)
        resize(cache, vm, MIN_FORKS);
    else if (cache->fork_mask + 1 < MAX_FORKS && GROWTH * cache->bytes <= cache->max_bytes)
        resize(cache, vm, GROWTH * (cache->fork_mask + 1));
    memset(cache->forks, 0, (cache->fork_mask + 1) * sizeof *cache->forks);
    cache->used = 1;
    cache->fork_count = 0;
}

void cache_put(struct cache *cache, struct vm *vm, uint32_t query, const value *state, const uint32_t *result,
               uint32_t length)
{
    if (charge_miss(&cache->usage[query], MAX_DEBT))
        cache_insert(cache, vm, query, state, result, length);
}

void cache_insert(struct cache *cache, struct vm *vm, uint32_t query, const value *state, const uint32_t *result,
                  uint32_t length)
{
    const uint32_t *slots = vm->reads;
    const uint32_t slot_count = vm->read_count;
    const uint64_t numbers = 2 * (uint64_t)slot_count + 2 + length;
    if (!has_room(cache, numbers))
        clear(cache, vm);
    if (!has_room(cache, numbers))
        return;
    uint32_t *link = &cache->roots[query], known = 0;
    for (uint32_t at = *link; at != 0; known++) {
        if (cache->paths[at] == LEAF)
            return;
        value found = state[slots[known]];
        if (found == cache->paths[at + 1]) {
            at += 2;
            continue;
        }
        struct fork *fork = fork_of(cache, at, found);
        fork->from = at;
        fork->found = found;
        link = &fork->to;
        at = *link;
    }
    *link = cache->used;
    cache->fork_count++;
    uint32_t *path = cache->paths + cache->used;
    for (; known < slot_count; known++) {
        *path++ = slots[known];
        *path++ = state[slots[known]];
    }
    *path++ = LEAF;
    *path++ = length;
    cache->used = (uint32_t)(path - cache->paths) + length;
    memcpy(path, result, length * sizeof *result);
}
