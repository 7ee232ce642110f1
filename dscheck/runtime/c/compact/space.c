/* Allocation in memory or in mapped files. */
#include "compact/space.h"

#include <stdlib.h>
#include <string.h>

#define PAGE ((uint64_t)4096) /* smaller spaces come from malloc */
#define READ_AROUND (32 * PAGE) /* a typical read-ahead on a page fault */

bool supply_refuse(struct supply *supply, int status)
{
    int running = SEARCH_RUNNING;
    atomic_compare_exchange_strong(supply->halt, &running, status);
    return false;
}

static bool take_file(struct supply *supply, struct space *space, uint64_t bytes)
{
    int error;
    void *data = os_map_temporary_file(supply->folder, bytes, &error);
    if (!data) {
        atomic_store(&supply->error, error);
        return supply_refuse(supply, SEARCH_NO_DISK);
    }
    atomic_fetch_add(&supply->disk_bytes, bytes);
    *space = (struct space){data, bytes, true};
    return true;
}

bool space_take(struct supply *supply, struct space *space, uint64_t bytes, enum use use)
{
    bytes = bytes < PAGE ? bytes : (bytes + PAGE - 1) / PAGE * PAGE;
    if (use == USED_SELDOM && supply->folder && bytes >= PAGE)
        return take_file(supply, space, bytes);
    if (!memory_take(supply->memory, bytes))
        return supply_refuse(supply, SEARCH_MAX_MEMORY);
    void *data = bytes < PAGE ? calloc(bytes, 1) : os_map(bytes);
    if (!data) {
        memory_give(supply->memory, bytes);
        return supply_refuse(supply, SEARCH_NO_MEMORY);
    }
    *space = (struct space){data, bytes, false};
    return true;
}

bool space_extend(struct supply *supply, struct space *space, uint64_t bytes)
{
    struct space larger;
    if (bytes <= space->bytes)
        return true;
    if (!space_take(supply, &larger, bytes + bytes / 4, USED_OFTEN))
        return false;
    if (space->data)
        memcpy(larger.data, space->data, space->bytes);
    space_give(supply, space);
    *space = larger;
    return true;
}

void space_give(struct supply *supply, struct space *space)
{
    if (space->bytes < PAGE)
        free(space->data);
    else if (space->in_file)
        os_unmap_file(space->data, space->bytes);
    else
        os_unmap(space->data, space->bytes);
    if (space->in_file)
        atomic_fetch_sub(&supply->disk_bytes, space->bytes);
    else
        memory_give(supply->memory, space->bytes);
    *space = (struct space){0};
}

/* If the random reads would fetch most of the file anyway, read it sequentially first. */
void space_wake(const struct space *space, uint64_t reads)
{
    if (space->in_file && reads > space->bytes / READ_AROUND)
        for (uint64_t at = 0; at < space->bytes; at += PAGE)
            (void)((const volatile char *)space->data)[at];
}

void space_rest(const struct space *space)
{
    if (space->in_file)
        os_evict_file(space->data, space->bytes);
}
