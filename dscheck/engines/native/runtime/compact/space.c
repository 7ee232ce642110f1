/* Where do bytes lie? */
#define _GNU_SOURCE
#define _DARWIN_C_SOURCE
#include "compact/space.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define PAGE ((uint64_t)4096) /* less than this is worth neither a mapping nor a file */
#define READ_AROUND (32 * PAGE) /* what a system reads when one page is missing */

bool supply_refuse(struct supply *supply, int status)
{
    int running = SEARCH_RUNNING;
    atomic_compare_exchange_strong(supply->halt, &running, status);
    return false;
}

/* Zeros are written, so that a full disk is an error here and no signal later. */
static bool write_zeros(int file, uint64_t bytes)
{
    static char zeros[1 << 18];
    while (bytes > 0) {
        ssize_t written = write(file, zeros, bytes < sizeof zeros ? bytes : sizeof zeros);
        if (written < 0 && errno != EINTR)
            return false;
        bytes -= written < 0 ? 0 : (uint64_t)written;
    }
    return true;
}

/* The file loses its name at once: however the process ends, nothing is left behind. */
static bool take_file(struct supply *supply, struct space *space, uint64_t bytes)
{
    char path[strlen(supply->folder) + sizeof "/dscheck-XXXXXX"];
    snprintf(path, sizeof path, "%s/dscheck-XXXXXX", supply->folder);
    void *data = MAP_FAILED;
    int file = mkstemp(path);
    if (file >= 0 && unlink(path) == 0 && write_zeros(file, bytes))
        data = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    int error = errno;
    if (file >= 0)
        close(file);
    if (data == MAP_FAILED) {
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
    void *data = bytes < PAGE ? calloc(bytes, 1) : mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANON, -1, 0);
    if (!data || data == MAP_FAILED) {
        memory_give(supply->memory, bytes);
        return supply_refuse(supply, SEARCH_NO_MEMORY);
    }
    if (bytes >= HUGE_PAGE)
        prefer_huge_pages(data, bytes);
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
    else
        munmap(space->data, space->bytes);
    if (space->in_file)
        atomic_fetch_sub(&supply->disk_bytes, space->bytes);
    else
        memory_give(supply->memory, space->bytes);
    *space = (struct space){0};
}

/* Where most of a file would be read piece by piece, it is read from its beginning to its end. */
void space_wake(const struct space *space, uint64_t reads)
{
    if (space->in_file && reads > space->bytes / READ_AROUND)
        for (uint64_t at = 0; at < space->bytes; at += PAGE)
            (void)((const volatile char *)space->data)[at];
}

void space_rest(const struct space *space)
{
    if (space->in_file)
        (void)madvise(space->data, space->bytes, MADV_DONTNEED);
}
