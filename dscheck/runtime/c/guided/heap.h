/* A binary min-heap of integers. The caller provides enough room. */
#ifndef DSCHECK_HEAP_H
#define DSCHECK_HEAP_H

#include <stdint.h>

struct heap {
    uint64_t *keys;
    uint32_t count;
};

static inline void heap_push(struct heap *heap, uint64_t key)
{
    uint32_t at = heap->count++;
    for (; at > 0 && heap->keys[(at - 1) / 2] > key; at = (at - 1) / 2)
        heap->keys[at] = heap->keys[(at - 1) / 2];
    heap->keys[at] = key;
}

/* Remove and return the least key. The heap must not be empty. */
static inline uint64_t heap_pop(struct heap *heap)
{
    uint64_t *keys = heap->keys;
    const uint64_t least = keys[0];
    const uint64_t last = keys[--heap->count];
    uint32_t at = 0;
    for (uint32_t child = 1; child < heap->count; child = 2 * at + 1) {
        child += keys[child + 1] < keys[child]; /* just beyond the end is `last`, which ends the loop */
        if (keys[child] >= last)
            break;
        keys[at] = keys[child];
        at = child;
    }
    keys[at] = last;
    return least;
}

#endif
