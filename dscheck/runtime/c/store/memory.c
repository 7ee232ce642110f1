/* Memory accounting and regions. */
#include "store/memory.h"

#define REGIONS 16 /* more than a search has, which leaves addresses for threads and the program */
#define MAX_COMMIT_AHEAD ((uint64_t)32 << 20) /* the most that a region commits ahead of need */

static uint64_t rounded(uint64_t bytes, uint64_t step)
{
    return (bytes + step - 1) / step * step;
}

bool memory_take(struct memory *memory, uint64_t bytes)
{
    uint64_t used = atomic_load_explicit(&memory->used, memory_order_relaxed);
    do {
        if (used > memory->limit || bytes > memory->limit - used)
            return false;
    } while (!atomic_compare_exchange_weak_explicit(&memory->used, &used, used + bytes, memory_order_relaxed,
                                                    memory_order_relaxed));
    if (!memory->parent || memory_take(memory->parent, bytes))
        return true;
    atomic_fetch_sub_explicit(&memory->used, bytes, memory_order_relaxed);
    return false;
}

void memory_give(struct memory *memory, uint64_t bytes)
{
    for (; memory; memory = memory->parent)
        atomic_fetch_sub_explicit(&memory->used, bytes, memory_order_relaxed);
}

void memory_count(struct memory *memory, uint64_t bytes)
{
    for (; memory; memory = memory->parent)
        atomic_fetch_add_explicit(&memory->used, bytes, memory_order_relaxed);
}

void memory_attach(struct memory *child, struct memory *parent)
{
    if (!child)
        return;
    child->parent = parent;
    memory_count(parent, child->used);
}

void *memory_map(struct memory *memory, uint64_t bytes, int *status)
{
    bytes = rounded(bytes, REGION_STEP);
    *status = SEARCH_MAX_MEMORY;
    if (!memory_take(memory, bytes))
        return NULL;
    unsigned char *data = os_map(bytes);
    if (!data) {
        memory_give(memory, bytes);
        *status = SEARCH_NO_MEMORY;
        return NULL;
    }
    *status = SEARCH_RUNNING;
    return data;
}

void memory_unmap(struct memory *memory, void *data, uint64_t bytes)
{
    if (!data)
        return;
    bytes = rounded(bytes, REGION_STEP);
    os_unmap(data, bytes);
    memory_give(memory, bytes);
}

uint64_t region_capacity(const struct memory *memory, uint64_t item_bytes, uint64_t items)
{
    uint64_t capacity = memory->limit / item_bytes + 1;
    return items < capacity ? items : capacity;
}

bool region_reserve(struct region *region, struct memory *memory, uint64_t item_bytes, uint64_t items)
{
    *region = (struct region){.memory = memory, .item_bytes = item_bytes};
    uint64_t capacity = os_address_limit() / REGIONS / item_bytes; /* under `ulimit -v`, all regions share the limit */
    items = items < capacity ? items : capacity;
    for (; items > 0; items /= 2) {
        region->reserved = rounded(items * item_bytes, REGION_STEP);
        region->data = os_reserve(region->reserved);
        if (region->data) {
            region->items = items;
            return true;
        }
    }
    return false;
}

int region_commit(struct region *region, uint64_t items)
{
    uint64_t needed = items * region->item_bytes;
    if (needed <= region->committed)
        return SEARCH_RUNNING;
    needed = rounded(needed, REGION_STEP);
    uint64_t ahead = region->committed / 8;
    ahead = ahead < MAX_COMMIT_AHEAD ? ahead : MAX_COMMIT_AHEAD;
    uint64_t wanted = needed > region->committed + ahead ? needed : region->committed + ahead;
    wanted = rounded(wanted, wanted < HUGE_PAGE ? REGION_STEP : HUGE_PAGE);
    wanted = wanted < region->reserved ? wanted : region->reserved;
    if (!memory_take(region->memory, wanted - region->committed)) {
        wanted = needed;
        if (!memory_take(region->memory, wanted - region->committed))
            return SEARCH_MAX_MEMORY;
    }
    uint64_t more = wanted - region->committed;
    if (!os_commit((unsigned char *)region->data + region->committed, more)) {
        memory_give(region->memory, more);
        return SEARCH_NO_MEMORY;
    }
    region->committed = wanted;
    return SEARCH_RUNNING;
}

void region_forget(struct region *region, uint64_t from, uint64_t to)
{
    void *start = item_at(region, from);
    uint64_t bytes = (to - from) * region->item_bytes;
    if (os_discard(start, bytes))
        memory_give(region->memory, bytes);
}

void region_free(struct region *region)
{
    if (region->data)
        os_unmap(region->data, region->reserved);
    *region = (struct region){0};
}
