/* How is something kept of each state, in the order in which they were found? In blocks, one behind the other. */
#ifndef DSCHECK_TAPE_H
#define DSCHECK_TAPE_H

#include "compact/space.h"

struct block {
    uint64_t first;              /* ordinal of its first state */
    uint32_t count, bytes;       /* of states, and of `data` */
    unsigned char data[];
};

struct tape {
    struct space segments;       /* an array of them */
    uint64_t begin, end;         /* the segments that are there */
    uint64_t bytes;              /* of these */
    uint64_t used;               /* of the last one */
    uint64_t read;               /* the segment in which a block was found last, */
    const struct block *block;   /* and that block */
};

/* Room for the data of a block with this head; it never moves. NULL when it is refused. */
unsigned char *tape_append(struct supply *, struct tape *, const struct block *head);
/* The block of a state that is there; at once where it is the last that was found, or the next. */
const struct block *tape_find(struct tape *, uint64_t ordinal);
/* The states before this one are not asked for any more. */
void tape_forget(struct supply *, struct tape *, uint64_t ordinal);
void tape_close(struct supply *, struct tape *);

#endif
