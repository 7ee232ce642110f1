/* Tables that number distinct strings. */
#ifndef DSCHECK_TEXTS_H
#define DSCHECK_TEXTS_H

#include <stdint.h>
#include <string.h>

#include "store/array.h"

struct span {
    const char *start;
    size_t length;
};

struct text_entry {
    uint64_t hash;
    size_t offset;
    size_t length;
};

/* Distinct strings, numbered from 0 in order of appearance. All zeros is an empty table. */
struct text_table {
    struct array joined; /* the strings, each followed by a newline */
    size_t joined_length;
    struct array entries;
    uint32_t count;
    uint32_t *slots; /* open addressing; an entry's number plus 1 */
    size_t slot_count;
};

/* Return the number of a string, adding it if it is new, or -1 if memory is refused. */
int64_t text_number(struct text_table *, struct span);
void text_table_free(struct text_table *);

#endif
