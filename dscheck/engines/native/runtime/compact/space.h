/* Where do bytes lie? In memory, or in a file that is mapped: nothing else knows the difference. */
#ifndef DSCHECK_SPACE_H
#define DSCHECK_SPACE_H

#include "store/memory.h"

/* What spaces are taken from. */
struct supply {
    struct memory *memory;
    const char *folder;          /* NULL: there is no disk */
    _Atomic int *halt;           /* gets the status that says why a space was refused */
    _Atomic int error;           /* errno of a file */
    _Atomic uint64_t disk_bytes;
};

struct space {
    void *data;
    uint64_t bytes;
    bool in_file;
};

enum use { USED_OFTEN, USED_SELDOM }; /* the second goes to the disk, if there is one */

/* End the search with this status, unless it has one. False. */
bool supply_refuse(struct supply *, int status);
/* At least so many bytes, all zero. False when they are refused. */
bool space_take(struct supply *, struct space *, uint64_t bytes, enum use);
/* At least so many bytes of memory; what is there stays, and may move. */
bool space_extend(struct supply *, struct space *, uint64_t bytes);
void space_give(struct supply *, struct space *);
/* So many places of it are going to be read. */
void space_wake(const struct space *, uint64_t reads);
/* It is not needed for a while: the pages of a file stop counting as memory of this process. */
void space_rest(const struct space *);

#endif
