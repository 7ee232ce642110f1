/* Byte ranges that are either in memory or in a mapped file. Their users need not know which. */
#ifndef DSCHECK_SPACE_H
#define DSCHECK_SPACE_H

#include "store/memory.h"

/* The allocator of spaces. */
struct supply {
    struct memory *memory;
    const char *folder;          /* NULL: there is no disk */
    _Atomic int *halt;           /* receives the status when an allocation fails */
    _Atomic int error;           /* errno of a file */
    _Atomic uint64_t disk_bytes;
};

struct space {
    void *data;
    uint64_t bytes;
    bool in_file;
};

enum use { USED_OFTEN, USED_SELDOM }; /* the second is put on the disk, if there is one */

/* Halt the search with this status, unless it has halted already. Returns false. */
bool supply_refuse(struct supply *, int status);
/* Allocate at least `bytes` zeroed bytes. Returns false on failure. */
bool space_take(struct supply *, struct space *, uint64_t bytes, enum use);
/* Grow a space in memory to at least `bytes`. The contents are preserved, but may move. */
bool space_extend(struct supply *, struct space *, uint64_t bytes);
void space_give(struct supply *, struct space *);
/* Announce `reads` random reads, so that a file can be read ahead. */
void space_wake(const struct space *, uint64_t reads);
/* Let the pages of a file leave the resident memory of this process. */
void space_rest(const struct space *);

#endif
