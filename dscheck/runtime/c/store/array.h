/* A geometrically growing array whose items may move. */
#ifndef DSCHECK_ARRAY_H
#define DSCHECK_ARRAY_H

#include <stdbool.h>
#include <stdlib.h>

struct array {
    void *data;
    size_t bytes; /* allocated */
};

/* Make room for `items` items, preserving the contents. Returns false if out of memory. */
static inline bool array_reserve(struct array *array, size_t items, size_t item_bytes)
{
    size_t bytes;
    if (__builtin_mul_overflow(items, item_bytes, &bytes))
        return false;
    if (bytes <= array->bytes)
        return true;
    if (bytes < array->bytes + array->bytes / 2)
        bytes = array->bytes + array->bytes / 2;
    void *data = realloc(array->data, bytes);
    if (!data)
        return false;
    array->data = data;
    array->bytes = bytes;
    return true;
}

static inline void array_free(struct array *array)
{
    free(array->data);
    *array = (struct array){0};
}

#endif
