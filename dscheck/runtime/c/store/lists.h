/* A thread-safe table that interns lists of integers. Only adding a list takes a lock. */
#ifndef DSCHECK_LISTS_H
#define DSCHECK_LISTS_H

#include "store/index.h"

struct lists {
    struct memory *memory;
    uint32_t length;             /* the common length of the lists; 0 if it varies */
    struct region items;         /* uint32_t: all lists, concatenated; with a `length`, an item is a whole list */
    struct region begins;        /* uint64_t: count + 1 offsets into `items`; only if the length varies */
    struct index index;
    os_mutex mutex;              /* protects the following fields */
    uint32_t count;
    uint64_t used;               /* items */
};

/* If `length` is 0, the empty list gets number 0. Returns false if out of memory. */
bool lists_open(struct lists *, struct memory *, uint32_t length);
void lists_close(struct lists *);
/* Intern a list and set `*number`. Returns SEARCH_RUNNING or an out-of-memory status. */
int lists_number(struct lists *, const uint32_t *items, uint32_t length, uint32_t *number);
/* The items of a list, and their number. */
const uint32_t *lists_items(const struct lists *, uint32_t list, uint32_t *length);
/* Rebuild the index of `count` lists that were restored into the arrays. Returns false if out of memory or if they are
 * invalid. */
bool lists_restore(struct lists *, uint32_t count, uint64_t used);

#endif
