/* Zones, as defined in `semantics/zones.py`.
 *
 * The definition closes a matrix after each change. Here every change takes quadratic time, because its new constraints
 * share one variable, so that a shortest path uses at most one into it and one out of it. */
#include "program/zones.h"

#define MAX_DURATION ((number)1 << 60) /* no entry is greater, so sums cannot overflow */

static inline number sum(number left, number right)
{
    return left == UNBOUNDED || right == UNBOUNDED ? UNBOUNDED : left + right;
}

static number duration_of(struct vm *vm, value bound)
{
    if (bound != NONE && number_of(vm, bound) > MAX_DURATION)
        give_up(vm, OVERFLOW_INTEGER);
    return bound_of(vm, bound);
}

/* Let time pass until the deadline in row `instant`, or for any time if that is 0. */
static void pass_time(struct zone *zone, uint32_t instant)
{
    const uint32_t *order = zone->order;
    for (uint32_t j = 1; j < zone->count; j++) { /* the new present precedes every deadline */
        number least = 0;
        for (uint32_t i = 1; i < zone->count; i++)
            least = lesser(least, *at(zone, order[i], order[j]));
        *at(zone, 0, order[j]) = least;
    }
    for (uint32_t i = 1; instant != 0 && i < zone->count; i++) {
        const number ahead = *at(zone, order[i], 0) = *at(zone, order[i], instant);
        for (uint32_t j = 1; ahead != UNBOUNDED && j < zone->count; j++)
            *at(zone, order[i], order[j]) = lesser(*at(zone, order[i], order[j]), ahead + *at(zone, 0, order[j]));
    }
}

/* Tighten the other bounds by the paths through a new variable, whose own bounds are tight. */
static void close_through(struct zone *zone, uint32_t row)
{
    for (uint32_t i = 0; i < zone->count; i++)
        for (uint32_t j = 0; j < zone->count; j++) {
            number *bound = at(zone, zone->order[i], zone->order[j]);
            *bound = lesser(*bound, sum(*at(zone, zone->order[i], row), *at(zone, row, zone->order[j])));
        }
}

static void start(struct vm *vm, struct zone *zone, const struct zone_change *change)
{
    const number low = duration_of(vm, change->low), high = duration_of(vm, change->high);
    const uint32_t others = zone->count, row = insert(zone, others, change->key);
    bool is_ordered = false;
    for (uint32_t i = 0; i < others; i++) {
        *at(zone, row, zone->order[i]) = sum(high, *at(zone, 0, zone->order[i]));
        *at(zone, zone->order[i], row) = sum(*at(zone, zone->order[i], 0), -low);
    }
    for (uint32_t k = 1; k < others; k++) {
        const uint32_t earlier = zone->order[k];
        if (zone->keys[earlier] != change->key && !lists(vm, change->after, zone->keys[earlier]))
            continue;
        is_ordered = true;
        for (uint32_t i = 0; i < others; i++)
            *at(zone, zone->order[i], row) = lesser(*at(zone, zone->order[i], row), *at(zone, zone->order[i], earlier));
    }
    if (is_ordered)
        close_through(zone, row);
}

static void copy(struct zone *zone, uint32_t position, number spread)
{
    const uint32_t original = zone->order[position], twin = insert(zone, position + 1, zone->keys[original]);
    for (uint32_t i = 0; i < zone->count; i++) {
        const uint32_t other = zone->order[i];
        if (other == original || other == twin)
            continue;
        *at(zone, twin, other) = *at(zone, original, other);
        *at(zone, other, twin) = *at(zone, other, original);
        spread = lesser(spread, sum(*at(zone, original, other), *at(zone, other, original)));
    }
    *at(zone, original, twin) = 0;
    *at(zone, twin, original) = spread;
}

static void apply(struct vm *vm, struct zone *zone, const struct zone_change *change)
{
    uint32_t position;
    switch ((enum zone_operation)(change->operation - ZERO)) {
    case ZONE_WAIT:
        pass_time(zone, 0);
        break;
    case ZONE_REACH:
        pass_time(zone, zone->order[find(zone, change->key, 0)]);
        break;
    case ZONE_START:
        start(vm, zone, change);
        break;
    case ZONE_STOP:
        position = find(zone, change->key, number_of(vm, change->number));
        if (position != 0)
            drop(zone, position);
        break;
    case ZONE_COPY:
        copy(zone, find(zone, change->key, number_of(vm, change->number)), duration_of(vm, change->high));
        break;
    default:
        break;
    }
}

/* Put the deadlines in the order of `zones.reordered`. The sort is stable, and fast if they are almost in order. */
static void sort_deadlines(const struct vm *vm, struct zone *zone)
{
    uint32_t *order = zone->order, followers[zone->rows];
    for (uint32_t i = 1; i < zone->count; i++) {
        const number *bounds = at(zone, order[i], 0);
        uint32_t count = 0;
        for (uint32_t j = 1; j < zone->count; j++)
            count += bounds[order[j]] <= 0;
        followers[order[i]] = count;
    }
    for (uint32_t i = 2; i < zone->count; i++) {
        const uint32_t row = order[i];
        uint32_t to = i;
        for (; to > 1; to--) {
            const uint32_t other = order[to - 1];
            if (followers[other] != followers[row] ? followers[other] > followers[row]
                                                   : compare_values(&vm->pool, zone->keys[other], zone->keys[row]) <= 0)
                break;
            order[to] = other;
        }
        order[to] = row;
    }
}

/* A matrix has few distinct bounds, so the large ones are boxed through a small cache. */
#define BOXES 16
struct box {
    number bound;
    value value;
};

static inline value value_of_bound(struct vm *vm, struct box *boxes, number bound)
{
    if ((uint64_t)bound + GREATEST <= 2 * GREATEST)
        return ZERO + (value)bound;
    if (bound == UNBOUNDED)
        return NONE;
    struct box *box = &boxes[((uint64_t)bound * UINT64_C(0x9e3779b97f4a7c15) >> 32) % BOXES];
    if (box->bound != bound)
        *box = (struct box){bound, boxed(vm, bound)};
    return box->value;
}

value packed_zone(struct vm *vm, struct zone *zone)
{
    const uint32_t count = zone->count, *order = zone->order;
    value keys[count], bounds[count * count], *next = bounds;
    struct box boxes[BOXES] = {0};
    sort_deadlines(vm, zone);
    for (uint32_t i = 0; i < count; i++) {
        const number *row = at(zone, order[i], 0);
        keys[i] = zone->keys[order[i]];
        for (uint32_t j = 0; j < count; j++)
            *next++ = value_of_bound(vm, boxes, row[order[j]]);
    }
    const value parts[] = {collection_of(vm, keys + 1, count - 1), collection_of(vm, bounds, count * count)};
    return collection_of(vm, parts, 2);
}

uint32_t stride_for(struct vm *vm, value keys, const value *changes, uint32_t count)
{
    uint32_t stride = length_of(&vm->pool, keys) + 1;
    for (uint32_t i = 0; i < count; i++) {
        const value operation = items_of(&vm->pool, changes[i])[0] - ZERO;
        stride += operation >= ZONE_START && operation != ZONE_STOP && operation != ZONE_LIMIT;
    }
    if (stride > MAX_DEADLINES)
        give_up(vm, OVERFLOW_SIZE);
    room_for(vm, 3 * stride * stride + 5 * stride); /* including the arrays of `packed_zone` */
    return stride;
}

void load_zone(const struct vm *vm, struct zone *zone, value keys, value matrix)
{
    const uint32_t size = zone->count = zone->rows = length_of(&vm->pool, keys) + 1;
    zone->keys[0] = NONE;
    memcpy(zone->keys + 1, items_of(&vm->pool, keys), (size - 1) * sizeof *zone->keys);
    const value *given = items_of(&vm->pool, matrix);
    for (uint32_t i = 0; i < size; i++) {
        zone->order[i] = i;
        for (uint32_t j = 0; j < size; j++)
            *at(zone, i, j) = bound_of(vm, *given++);
    }
}

/* The zone with these keys and this matrix, after `count` changes. */
static value changed(struct vm *vm, value keys, value matrix, const value *changes, uint32_t count)
{
    const uint32_t stride = stride_for(vm, keys, changes, count);
    uint32_t order[stride];
    value key_of_row[stride];
    number bounds[stride * stride];
    struct zone zone = {.stride = stride, .order = order, .keys = key_of_row, .bounds = bounds};
    load_zone(vm, &zone, keys, matrix);
    for (uint32_t i = 0; i < count; i++)
        apply(vm, &zone, (const struct zone_change *)items_of(&vm->pool, changes[i]));
    return packed_zone(vm, &zone);
}

bool is_due(const struct vm *vm, value zone, value key, value ignored)
{
    const value *parts = items_of(&vm->pool, zone), *keys = items_of(&vm->pool, parts[0]);
    const uint32_t count = length_of(&vm->pool, parts[0]);
    uint32_t column = 0;
    while (column < count && keys[column] != key)
        column++;
    if (column == count)
        return false;
    const value *bounds = items_of(&vm->pool, parts[1]) + column + 1;
    for (uint32_t i = 0; i < count; i++)
        if (bound_of(vm, bounds[(i + 1) * (count + 1)]) < 0 && !lists(vm, ignored, keys[i]))
            return false;
    return true;
}

value advanced_zone(struct vm *vm, value zone, value changes)
{
    const value *parts = items_of(&vm->pool, zone);
    return changed(vm, parts[0], parts[1], items_of(&vm->pool, changes), length_of(&vm->pool, changes));
}

value zone_with_keys(struct vm *vm, value zone, value keys)
{
    return changed(vm, keys, items_of(&vm->pool, zone)[1], NULL, 0);
}

void unpack_zone(const struct vm *vm, value zone, value *keys, number *bounds)
{
    const value *parts = items_of(&vm->pool, zone), *given = items_of(&vm->pool, parts[0]);
    const value *matrix = items_of(&vm->pool, parts[1]);
    const uint32_t size = length_of(&vm->pool, parts[0]) + 1;
    uint32_t order[size];
    order[0] = 0;
    for (uint32_t i = 1; i < size; i++) { /* a stable sort, since equal keys form a queue */
        uint32_t to = i;
        for (; to > 1 && given[order[to - 1] - 1] > given[i - 1]; to--)
            order[to] = order[to - 1];
        order[to] = i;
    }
    for (uint32_t i = 1; i < size; i++)
        keys[i - 1] = given[order[i] - 1];
    for (uint32_t i = 0; i < size; i++)
        for (uint32_t j = 0; j < size; j++)
            *bounds++ = bound_of(vm, matrix[order[i] * size + order[j]]);
}

value zone_of(struct vm *vm, const value *keys, uint32_t deadlines, const number *bounds)
{
    const uint32_t size = deadlines + 1;
    room_for(vm, size * size + 4 * size); /* including the arrays of `packed_zone` */
    uint32_t order[size];
    value key_of_row[size];
    for (uint32_t i = 0; i < size; i++) {
        order[i] = i;
        key_of_row[i] = i == 0 ? NONE : keys[i - 1];
    }
    return packed_zone(vm, &(struct zone){size, size, size, order, key_of_row, (number *)(uintptr_t)bounds});
}
