/* How is a result kept for the states that agree in all that was read? */
#include "program/cache.h"

#include <stdlib.h>
#include <string.h>

#define MOST_NUMBERS ((uint32_t)1 << 20) /* of all paths */
#define MOST_FORKS ((uint32_t)1 << 17)
#define GROWTH 8

bool cache_open(struct cache *cache, uint32_t questions)
{
    *cache = (struct cache){.questions = questions, .fork_mask = MOST_FORKS / (GROWTH * GROWTH * GROWTH) - 1};
    cache->paths = malloc(MOST_NUMBERS * sizeof *cache->paths);
    cache->roots = calloc(questions + 1, sizeof *cache->roots);
    cache->forks = malloc(MOST_FORKS * sizeof *cache->forks);
    if (!cache->paths || !cache->roots || !cache->forks)
        return false;
    cache_empty(cache);
    return true;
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
    cache->fork_mask = (GROWTH * (cache->fork_mask + 1) - 1) % MOST_FORKS;
    memset(cache->forks, 0, (cache->fork_mask + 1) * sizeof *cache->forks);
    cache->used = 1;
    cache->fork_count = 0;
}

const uint32_t *cache_put(struct cache *cache, uint32_t question, const value *state, const uint32_t *slots,
                          uint32_t slot_count, const uint32_t *result, uint32_t length)
{
    if (cache->used + 2 * (uint64_t)slot_count + 1 + length > MOST_NUMBERS || cache->fork_count == cache->fork_mask / 2)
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
