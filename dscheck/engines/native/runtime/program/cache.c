/* How is a result kept for the states that agree in all that was read? */
#include "program/cache.h"

#include <stdlib.h>
#include <string.h>

bool cache_open(struct cache *cache, uint32_t questions)
{
    *cache = (struct cache){.questions = questions, .used = 1};
    cache->paths = malloc(CACHE_NUMBERS * sizeof *cache->paths);
    cache->roots = calloc(questions + 1, sizeof *cache->roots);
    cache->forks = calloc(CACHE_FORKS, sizeof *cache->forks);
    return cache->paths && cache->roots && cache->forks;
}

void cache_close(struct cache *cache)
{
    free(cache->paths);
    free(cache->roots);
    free(cache->forks);
}

void cache_empty(struct cache *cache)
{
    memset(cache->roots, 0, cache->questions * sizeof *cache->roots);
    memset(cache->forks, 0, CACHE_FORKS * sizeof *cache->forks);
    cache->used = 1;
    cache->fork_count = 0;
}

const uint32_t *cache_put(struct cache *cache, uint32_t question, const value *state, const uint32_t *slots,
                          uint32_t slot_count, const uint32_t *result, uint32_t length)
{
    if (cache->used + 2 * (uint64_t)slot_count + 1 + length > CACHE_NUMBERS || cache->fork_count == CACHE_FORKS / 2)
        return NULL;
    uint32_t *link = &cache->roots[question], known = 0;
    for (uint32_t at = *link; at != 0; known++) {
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
    cache->used = (uint32_t)(path - cache->paths) + length;
    return memcpy(path, result, length * sizeof *result);
}
