/* Sets of position ranges, which several workers consume in blocks. */
#ifndef DSCHECK_SPANS_H
#define DSCHECK_SPANS_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct range {
    uint32_t begin, end;
};

struct spans {
    struct range *ranges;
    uint64_t *before; /* positions in the ranges before this one; known after spans_order */
    size_t count, room;
    uint64_t total;
    _Atomic uint64_t claimed;
};

/* A worker's cursor in a block that it claimed. */
struct walk {
    uint64_t at, to; /* indices into the concatenation of all ranges */
    size_t range;
};

/* Empty ranges are skipped. Returns false if out of memory. */
bool spans_add(struct spans *, uint32_t begin, uint32_t end);
bool spans_add_all(struct spans *, const struct spans *others);
/* Sort, merge adjacent ranges, and reset the claims. Returns false if out of memory. */
bool spans_order(struct spans *);
/* Store the complement of sorted `spans` below `end` in `gaps`, sorted. */
bool spans_between(const struct spans *, uint32_t end, struct spans *gaps);
void spans_clear(struct spans *);
void spans_free(struct spans *);
bool spans_contain(const struct spans *, uint32_t position);

/* Claim the next `block` positions. Returns false if none is left. */
bool spans_claim(struct spans *, uint64_t block, struct walk *);
/* Return the next adjacent positions of the block, at most `max_count`. The range is empty at the end. */
struct range spans_next(const struct spans *, struct walk *, uint32_t max_count);

#endif
