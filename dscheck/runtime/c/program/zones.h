/* Unpacked zones, which `zones.c` and `clock_zones.c` share. */
#ifndef DSCHECK_ZONES_H
#define DSCHECK_ZONES_H

#include "program/interpreter.h"

#include <string.h>

#define UNBOUNDED INT64_MAX
#define MAX_DEADLINES 1000 /* keeps sizes from overflowing; the stack holds fewer */

/* `Operation` and `ZoneChange` of `model/real_time.py`. */
enum zone_operation {
    ZONE_WAIT, ZONE_REACH, ZONE_START, ZONE_STOP, ZONE_COPY,
    ZONE_READ, ZONE_LIMIT, ZONE_ASSIGN, ZONE_RENAME, ZONE_SETTLE /* only with physical clocks */
};
struct zone_change {
    value operation, key, number, low, high, after;
};

/* An unpacked zone. A variable keeps its row until the zone is packed, and `order` lists the rows that are in use. */
struct zone {
    uint32_t count;  /* of `order`, whose first item is row 0, the present */
    uint32_t rows;   /* that were ever used */
    uint32_t stride;
    uint32_t *order;
    value *keys;     /* per row */
    number *bounds;
};

static inline number *at(const struct zone *zone, uint32_t row, uint32_t column)
{
    return zone->bounds + row * zone->stride + column;
}

static inline number lesser(number left, number right)
{
    return left < right ? left : right;
}

static inline number bound_of(const struct vm *vm, value bound)
{
    return bound == NONE ? UNBOUNDED : number_of(vm, bound);
}

static inline bool lists(const struct vm *vm, value keys, value key)
{
    for (uint32_t i = 0; i < length_of(&vm->pool, keys); i++)
        if (items_of(&vm->pool, keys)[i] == key)
            return true;
    return false;
}

/* The position in `order` of the deadline with this key and number, or 0. */
static inline uint32_t find(const struct zone *zone, value key, number skipped)
{
    for (uint32_t i = 1; i < zone->count; i++)
        if (zone->keys[zone->order[i]] == key && skipped-- == 0)
            return i;
    return 0;
}

/* Give a new deadline a row, at this position of `order`. The caller fills its bounds. */
static inline uint32_t insert(struct zone *zone, uint32_t position, value key)
{
    const uint32_t row = zone->rows++;
    memmove(zone->order + position + 1, zone->order + position, (zone->count++ - position) * sizeof *zone->order);
    zone->order[position] = row;
    zone->keys[row] = key;
    *at(zone, row, row) = 0;
    return row;
}

/* Project away the variable at this position of `order`. */
static inline void drop(struct zone *zone, uint32_t position)
{
    memmove(zone->order + position, zone->order + position + 1, (--zone->count - position) * sizeof *zone->order);
}

/* The number of rows that a zone with these keys needs for `count` changes. Checks that they fit on the stack. */
uint32_t stride_for(struct vm *, value keys, const value *changes, uint32_t count);
/* Fill a zone that has its stride and its arrays. */
void load_zone(const struct vm *, struct zone *, value keys, value matrix);
value packed_zone(struct vm *, struct zone *);

#endif
