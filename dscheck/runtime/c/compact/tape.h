/* A tape: an append-only sequence of blocks with data for each state, in insertion order. */
#ifndef DSCHECK_TAPE_H
#define DSCHECK_TAPE_H

#include "compact/space.h"

struct block {
    uint64_t first;              /* ordinal of its first state */
    uint32_t count, bytes;       /* of states, and of `data` */
    unsigned char data[];
};

struct tape {
    struct space segments;       /* an array of struct segment */
    uint64_t begin, end;         /* the range of live segments */
    uint64_t bytes;              /* of the live segments */
    uint64_t used;               /* bytes of the last segment */
    uint64_t read;               /* the segment in which a block was found last, */
    const struct block *block;   /* and that block */
};

/* Append a block with this header and return its data, which never moves. Returns NULL on failure. */
unsigned char *tape_append(struct supply *, struct tape *, const struct block *head);
/* Return the block of a state. This takes constant time for the previous result and the block after it. */
const struct block *tape_find(struct tape *, uint64_t ordinal);
/* Release the blocks of the states before this one. */
void tape_forget(struct supply *, struct tape *, uint64_t ordinal);
void tape_close(struct supply *, struct tape *);

#endif
