/* Memory accounting. All large allocations are mapped here and counted against a limit. */
#ifndef DSCHECK_MEMORY_H
#define DSCHECK_MEMORY_H

#include <stdatomic.h>
#include <stdbool.h>

#include "os/os.h"
#include "search.h"

struct memory {
    _Atomic uint64_t used;
    uint64_t limit;
    struct memory *parent; /* a budget that is charged as well, or NULL */
};

/* Count bytes that are about to be used. Returns false if that would exceed the limit. */
bool memory_take(struct memory *, uint64_t bytes);
void memory_give(struct memory *, uint64_t bytes);

/* Count bytes without checking the limit. This is for buffers and caches whose size is bounded in another way. */
void memory_count(struct memory *, uint64_t bytes);
/* Charge all past and future use of `child`, which may be NULL, to `parent` too. A NULL parent ends that. */
void memory_attach(struct memory *child, struct memory *parent);

/* Map zeroed memory, in huge pages if available. On failure, returns NULL and sets `*status`. */
void *memory_map(struct memory *, uint64_t bytes, int *status);
void memory_unmap(struct memory *, void *data, uint64_t bytes);

/* A growing array that never moves, so threads can read it while it grows. Address space is reserved for its greatest
 * size and committed from the front. New items are zero. */
struct region {
    struct memory *memory;
    void *data;
    uint64_t item_bytes, items; /* `items` is the capacity */
    uint64_t reserved, committed; /* bytes */
};

/* Return `items`, or fewer if the memory limit requires it. */
uint64_t region_capacity(const struct memory *, uint64_t item_bytes, uint64_t items);
/* Reserve address space for `items` items, or fewer if the system refuses. Returns false if it grants none. */
bool region_reserve(struct region *, struct memory *, uint64_t item_bytes, uint64_t items);
/* Make the first `items` usable. Returns SEARCH_RUNNING, SEARCH_MAX_MEMORY or SEARCH_NO_MEMORY. */
int region_commit(struct region *, uint64_t items);
/* Release the items from `from` up to `to`, which then read as zero. Both offsets must be multiples of REGION_STEP
 * bytes. */
void region_forget(struct region *, uint64_t from, uint64_t to);
void region_free(struct region *);

static inline void *item_at(const struct region *region, uint64_t number)
{
    return (unsigned char *)region->data + number * region->item_bytes;
}

/* The granularity of regions; a multiple of the page size on every platform. */
#define REGION_STEP ((uint64_t)65536)

#endif
