/* What is the value of an expression of a program? The meaning is that of `semantics/evaluate.py`. */
#define _DEFAULT_SOURCE /* for _longjmp */
#define _DARWIN_C_SOURCE
#include "program/interpreter.h"

#include <string.h>

/* What needs much of the stack stays out of `evaluate`, which is in itself again and again. */
#define APART __attribute__((noinline))

_Noreturn void fail(struct program *program, int failure)
{
    program->failed = failure;
    _longjmp(*program->catcher, 1);
}

static inline value truth(bool is)
{
    return ZERO + is;
}

/* --- collections -------------------------------------------------------------------------------------------------- */

struct walk walk_through(struct program *program, value collection, enum way way)
{
    return (struct walk){items_of(&program->pool, collection), length_of(&program->pool, collection), 0, way};
}

static bool seen_before(const struct walk *walk)
{
    for (uint32_t i = 0; i < walk->at; i++)
        if (walk->items[i] == walk->items[walk->at])
            return true;
    return false;
}

bool next_item(struct walk *walk, value *item)
{
    if (walk->way == WAY_BAG)
        while (walk->at > 0 && walk->at < walk->count && walk->items[walk->at] == walk->items[walk->at - 1])
            walk->at++;
    else if (walk->way == WAY_DISTINCT)
        while (walk->at < walk->count && seen_before(walk))
            walk->at++;
    if (walk->at >= walk->count)
        return false;
    *item = walk->items[walk->at];
    walk->at += walk->way == WAY_KEYS ? 2 : 1;
    return true;
}

static value collection_of(struct program *program, const value *items, uint32_t count)
{
    value found;
    if (!pool_put(&program->pool, items, count, &found))
        fail(program, GIVEN_UP);
    return found;
}

static value sorted(struct program *program, value *items, uint32_t count, bool distinct)
{
    return collection_of(program, items, sort_values(&program->pool, items, count, distinct));
}

static value map_of(struct program *program, value *items, uint32_t count)
{
    return collection_of(program, items, sort_pairs(&program->pool, items, count));
}

static bool holds(const struct program *program, value collection, value item, uint32_t step)
{
    const value *items = items_of(&program->pool, collection);
    for (uint32_t i = 0, count = length_of(&program->pool, collection); i < count; i += step)
        if (items[i] == item)
            return true;
    return false;
}

static uint32_t index_within(struct program *program, value index, uint32_t length, int failure)
{
    number at = number_of(index);
    if (at < 0 || at >= (number)length)
        fail(program, failure);
    return (uint32_t)at;
}

/* The items of `left`, then those of `right`. */
static uint32_t join(struct program *program, value left, value right, value *items)
{
    uint32_t lefts = length_of(&program->pool, left), rights = length_of(&program->pool, right);
    memcpy(items, items_of(&program->pool, left), lefts * sizeof *items);
    memcpy(items + lefts, items_of(&program->pool, right), rights * sizeof *items);
    return lefts + rights;
}

/* `collection` without those of its items (or pairs, for a step of 2) that `others` holds. */
static value without_those(struct program *program, value collection, value others, uint32_t step)
{
    uint32_t count = length_of(&program->pool, collection), kept = 0;
    const value *all = items_of(&program->pool, collection);
    value items[room_for(program, count)];
    for (uint32_t i = 0; i < count; i += step)
        if (!holds(program, others, all[i], 1)) {
            memcpy(items + kept, all + i, step * sizeof *items);
            kept += step;
        }
    return kept == count ? collection : collection_of(program, items, kept);
}

/* The list with `removed` items at `at` replaced by `inserted` times `item`. */
static value spliced(struct program *program, value list, uint32_t at, uint32_t removed, uint32_t inserted, value item)
{
    uint32_t count = length_of(&program->pool, list);
    const value *all = items_of(&program->pool, list);
    value items[room_for(program, count)];
    memcpy(items, all, at * sizeof *items);
    items[at] = item;
    memcpy(items + at + inserted, all + at + removed, (count - at - removed) * sizeof *items);
    return collection_of(program, items, count - removed + inserted);
}

/* `member` taken out of the sets that stand so many items before the end of each message. */
static value forgotten(struct program *program, value messages, uint32_t before_end, value member, bool sorts)
{
    uint32_t count = length_of(&program->pool, messages);
    value items[room_for(program, count)], single = collection_of(program, &member, 1);
    for (uint32_t i = 0; i < count; i++) {
        value message = items_of(&program->pool, messages)[i];
        uint32_t at = length_of(&program->pool, message) - before_end;
        value set = without_those(program, items_of(&program->pool, message)[at], single, 1);
        items[i] = spliced(program, message, at, 1, 1, set);
    }
    return sorts ? sorted(program, items, count, false) : collection_of(program, items, count);
}

/* --- clocks ------------------------------------------------------------------------------------------------------- */

static bool vector_at_most(const struct program *program, value left, value right)
{
    const value *a = items_of(&program->pool, left), *b = items_of(&program->pool, right);
    for (uint32_t i = 0, size = length_of(&program->pool, left); i < size; i++)
        if (a[i] > b[i])
            return false;
    return true;
}

static value greatest_vector(struct program *program, value left, value right)
{
    uint32_t size = length_of(&program->pool, left);
    const value *a = items_of(&program->pool, left), *b = items_of(&program->pool, right);
    value items[room_for(program, size)];
    for (uint32_t i = 0; i < size; i++)
        items[i] = a[i] > b[i] ? a[i] : b[i];
    return collection_of(program, items, size);
}

/* --- does a value fit? -------------------------------------------------------------------------------------------- */

static bool fits(const struct program *program, int32_t shape, value found)
{
    const int32_t *code = program->code + shape;
    if (code[0] == OPERATION_optional)
        return found == NONE || fits(program, code[1], found);
    if (found == NONE)
        return false;
    if (code[0] == OPERATION_between)
        return found >= (value)code[1] && found <= (value)code[2];
    if (code[0] == OPERATION_one_of) {
        for (int32_t i = 0; i < code[1]; i++)
            if (found == (value)code[2 + i])
                return true;
        return false;
    }
    if (code[0] == OPERATION_present)
        return true;
    if (code[0] == OPERATION_each && code[2] >= 0 && length_of(&program->pool, found) > (uint32_t)code[2])
        return false;
    const value *items = items_of(&program->pool, found);
    struct within within = shapes_within(program, code, found);
    for (uint32_t i = 0; i < within.count; i++)
        if (within.shapes[i & within.turn] != 0 && !fits(program, within.shapes[i & within.turn], items[i]))
            return false;
    return true;
}

/* --- expressions -------------------------------------------------------------------------------------------------- */

uint32_t slot_at(struct program *program, const int32_t *code)
{
    uint32_t slot = (uint32_t)code[0];
    for (int32_t i = 0; i < code[1]; i++) {
        const int32_t *index = program->code + code[3 + 2 * i];
        value at = index[0] == OPERATION_name ? program->names[index[1]] : evaluate(program, code[3 + 2 * i]);
        slot += (uint32_t)code[2 + 2 * i] * (uint32_t)number_of(at);
    }
    return slot;
}

static inline value read_now(struct program *program, uint32_t slot)
{
    touch(program, program->shift + slot);
    return program->now[slot];
}

APART static value quantified(struct program *program, const int32_t *code)
{
    struct walk walk = walk_through(program, evaluate(program, code[3]), (enum way)code[2]);
    value *name = program->names + code[1];
    bool wanted = code[0] == OPERATION_some;
    while (next_item(&walk, name)) {
        end_if_over(program);
        if (is_true(evaluate(program, code[4])) == wanted)
            return truth(wanted);
    }
    return truth(!wanted);
}

APART static value collected(struct program *program, const int32_t *code)
{
    struct walk walk = walk_through(program, evaluate(program, code[3]), (enum way)code[2]);
    enum collecting kind = (enum collecting)code[6];
    uint32_t most = kind == COLLECT_MAP ? 2 * walk.count : kind < COLLECT_COUNT ? walk.count : 0, count = 0;
    value items[room_for(program, most)], *name = program->names + code[1];
    number sum = 0;
    while (next_item(&walk, name)) {
        end_if_over(program);
        if (code[4] != 0 && !is_true(evaluate(program, code[4])))
            continue;
        value element = code[5] == 0 ? ZERO : evaluate(program, code[5]);
        if (kind == COLLECT_MAP) {
            memcpy(items + 2 * count, items_of(&program->pool, element), 2 * sizeof *items);
        } else if (kind == COLLECT_SUM) {
            sum = number_of(value_of(program, sum + number_of(element)));
        } else if (count > 0 && kind >= COLLECT_MIN) {
            if (kind == COLLECT_MAX_VECTOR)
                items[0] = greatest_vector(program, items[0], element);
            else if ((compare_values(&program->pool, element, items[0]) < 0) == (kind == COLLECT_MIN))
                items[0] = element;
        } else {
            items[kind >= COLLECT_COUNT ? 0 : count] = element;
        }
        count++;
    }
    switch (kind) {
    case COLLECT_SET:
        return sorted(program, items, count, true);
    case COLLECT_LIST:
        return collection_of(program, items, count);
    case COLLECT_MAP:
        return map_of(program, items, 2 * count);
    case COLLECT_COUNT:
        return value_of(program, count);
    case COLLECT_SUM:
        return value_of(program, sum);
    default:
        if (count == 0)
            fail(program, code[7]);
        return items[0];
    }
}

APART static value invoked(struct program *program, const int32_t *code)
{
    value *outside = program->names, *inside = outside + code[2];
    if (inside + code[3] > program->bound + MOST_NAMES)
        fail(program, GIVEN_UP);
    value arguments[room_for(program, (uint32_t)code[4])]; /* computing one may bind names where those before it shall stand */
    for (int32_t i = 0; i < code[4]; i++)
        arguments[i] = evaluate(program, code[5 + i]);
    memcpy(inside, arguments, (size_t)code[4] * sizeof *inside);
    program->names = inside;
    value found = evaluate(program, code[1]);
    program->names = outside;
    return found;
}

/* Operators of any number of arguments. */
APART static value gathered(struct program *program, const int32_t *code)
{
    uint32_t count = (uint32_t)code[1];
    value items[room_for(program, count)];
    items[0] = NONE;
    for (uint32_t i = 0; i < count; i++)
        items[i] = evaluate(program, code[2 + i]);
    switch (code[0]) {
    case OPERATION_set:
        return sorted(program, items, count, true);
    case OPERATION_list:
        return collection_of(program, items, count);
    case OPERATION_map:
        return map_of(program, items, count);
    default:
        for (uint32_t i = 1; i < count; i++)
            if (code[0] == OPERATION_greatest_vector)
                items[0] = greatest_vector(program, items[0], items[i]);
            else if (compare_values(&program->pool, items[i], items[0]) * (code[0] == OPERATION_least ? 1 : -1) < 0)
                items[0] = items[i];
        return items[0];
    }
}

static value divided(struct program *program, const int32_t *code, number left, number right)
{
    if (right == 0)
        fail(program, code[1]);
    number quotient = left / right, remainder = left % right;
    if (remainder != 0 && (remainder < 0) != (right < 0)) {
        quotient--;
        remainder += right;
    }
    return value_of(program, code[0] == OPERATION_quotient ? quotient : remainder);
}

/* Operators of one to three arguments on collections. */
APART static value on_collections(struct program *program, const int32_t *code, value first, value second, value third)
{
    struct pool *pool = &program->pool;
    uint32_t length = length_of(pool, code[0] == OPERATION_in_map ? second : first);
    switch (code[0]) {
    case OPERATION_in_map:
        return truth(holds(program, second, first, 2));
    case OPERATION_union_: {
        value items[room_for(program, length + length_of(pool, second))];
        return sorted(program, items, join(program, first, second, items), true);
    }
    case OPERATION_difference:
        return without_those(program, first, second, 1);
    case OPERATION_length:
        return value_of(program, length);
    case OPERATION_map_length:
        return value_of(program, length / 2);
    case OPERATION_item:
        return items_of(pool, first)[index_within(program, second, length, code[1])];
    case OPERATION_lookup:
        for (uint32_t i = 0; i < length; i += 2)
            if (items_of(pool, first)[i] == second)
                return items_of(pool, first)[i + 1];
        fail(program, code[1]);
    case OPERATION_put: {
        value items[room_for(program, length + 2)];
        memcpy(items, items_of(pool, first), length * sizeof *items);
        items[length] = second;
        items[length + 1] = third;
        return map_of(program, items, length + 2);
    }
    case OPERATION_remove_keys:
        return without_those(program, first, second, 2);
    case OPERATION_concatenate: {
        value items[room_for(program, grown(program, length + length_of(pool, second)))];
        return collection_of(program, items, join(program, first, second, items));
    }
    case OPERATION_replace:
        return spliced(program, first, index_within(program, second, length, code[1]), 1, 1, third);
    case OPERATION_front:
        return collection_of(program, items_of(pool, first), length > 0);
    case OPERATION_rest:
        return length == 0 ? first : spliced(program, first, 0, 1, 0, NONE);
    case OPERATION_without:
        return spliced(program, first, (uint32_t)number_of(second), 1, 0, NONE);
    case OPERATION_insert:
        return spliced(program, first, (uint32_t)number_of(second), 0, 1, third);
    case OPERATION_add: {
        value items[room_for(program, grown(program, length + 1))];
        memcpy(items, items_of(pool, first), length * sizeof *items);
        items[length] = second;
        return sorted(program, items, length + 1, false);
    }
    case OPERATION_take: {
        uint32_t at = 0;
        while (items_of(pool, first)[at] != second)
            at++;
        return spliced(program, first, at, 1, 0, NONE);
    }
    case OPERATION_forget_in_list:
    case OPERATION_forget_in_bag:
        return forgotten(program, first, (uint32_t)number_of(second), third, code[0] == OPERATION_forget_in_bag);
    case OPERATION_tick_vector: {
        uint32_t at = (uint32_t)number_of(second);
        return spliced(program, first, at, 1, 1, value_of(program, number_of(items_of(pool, first)[at]) + 1));
    }
    default: { /* OPERATION_positions */
        value items[room_for(program, length + 1)];
        for (uint32_t i = 0; i < length; i++)
            items[i] = ZERO + i;
        return collection_of(program, items, length);
    }
    }
}

/* How many arguments they have. */
static int arguments_of(int32_t operation)
{
    switch (operation) {
    case OPERATION_length:
    case OPERATION_map_length:
    case OPERATION_front:
    case OPERATION_rest:
    case OPERATION_positions:
        return 1;
    case OPERATION_put:
    case OPERATION_replace:
    case OPERATION_insert:
    case OPERATION_forget_in_list:
    case OPERATION_forget_in_bag:
        return 3;
    default:
        return 2;
    }
}

static bool is_less(const struct program *program, value left, value right)
{
    return (left | right) < COLLECTION ? left < right : compare_values(&program->pool, left, right) < 0;
}

/* As `evaluate`; most arguments are so simple that a call takes longer than they do. */
static inline value argument(struct program *program, int32_t place)
{
    const int32_t *code = program->code + place;
    if (code[0] == OPERATION_name)
        return program->names[code[1]];
    if (code[0] == OPERATION_literal)
        return (value)code[1];
    return evaluate(program, place);
}

/* Evaluates both arguments, the left one first. */
#define WITH_BOTH(result)                             \
    {                                                 \
        value left = argument(program, code[2]);      \
        value right = argument(program, code[3]);     \
        return result;                                \
    }

value evaluate(struct program *program, int32_t place)
{
    const int32_t *code = program->code + place;
    switch (code[0]) {
    case OPERATION_literal:
        return (value)code[1];
    case OPERATION_name:
        return program->names[code[1]];
    case OPERATION_slot:
        return read_now(program, (uint32_t)code[1]);
    case OPERATION_old_slot:
        return program->old[touch(program, (uint32_t)code[1])];
    case OPERATION_read:
        return read_now(program, slot_at(program, code + 1));
    case OPERATION_old_read:
        return program->old[touch(program, slot_at(program, code + 1))];
    case OPERATION_both:
        return is_true(evaluate(program, code[1])) ? evaluate(program, code[2]) : truth(false);
    case OPERATION_either:
        return is_true(evaluate(program, code[1])) ? truth(true) : evaluate(program, code[2]);
    case OPERATION_implied:
        return is_true(evaluate(program, code[1])) ? evaluate(program, code[2]) : truth(true);
    case OPERATION_conditional:
        return evaluate(program, code[is_true(evaluate(program, code[1])) ? 2 : 3]);
    case OPERATION_all:
    case OPERATION_some:
        return quantified(program, code);
    case OPERATION_collected:
        return collected(program, code);
    case OPERATION_let: {
        value bound = evaluate(program, code[2]);
        program->names[code[1]] = bound;
        return evaluate(program, code[3]);
    }
    case OPERATION_narrow: {
        value found = evaluate(program, code[1]);
        if (!fits(program, code[2], found))
            fail(program, code[3]);
        return found;
    }
    case OPERATION_invoke:
        return invoked(program, code);
    case OPERATION_set:
    case OPERATION_list:
    case OPERATION_map:
    case OPERATION_least:
    case OPERATION_greatest:
    case OPERATION_greatest_vector:
        return gathered(program, code);
    case OPERATION_not_:
        return truth(!is_true(evaluate(program, code[2])));
    case OPERATION_negate:
        return value_of(program, -number_of(evaluate(program, code[2])));
    case OPERATION_equal:
        WITH_BOTH(truth(left == right))
    case OPERATION_unequal:
        WITH_BOTH(truth(left != right))
    case OPERATION_less:
        WITH_BOTH(truth(is_less(program, left, right)))
    case OPERATION_at_most:
        WITH_BOTH(truth(!is_less(program, right, left)))
    case OPERATION_greater:
        WITH_BOTH(truth(is_less(program, right, left)))
    case OPERATION_at_least:
        WITH_BOTH(truth(!is_less(program, left, right)))
    case OPERATION_vector_less:
        WITH_BOTH(truth(left != right && vector_at_most(program, left, right)))
    case OPERATION_vector_at_most:
        WITH_BOTH(truth(vector_at_most(program, left, right)))
    case OPERATION_vector_greater:
        WITH_BOTH(truth(left != right && vector_at_most(program, right, left)))
    case OPERATION_vector_at_least:
        WITH_BOTH(truth(vector_at_most(program, right, left)))
    case OPERATION_plus:
        WITH_BOTH(value_of(program, number_of(left) + number_of(right)))
    case OPERATION_minus:
        WITH_BOTH(value_of(program, number_of(left) - number_of(right)))
    case OPERATION_times:
        WITH_BOTH(value_of(program, number_of(left) * number_of(right)))
    case OPERATION_quotient:
    case OPERATION_remainder:
        WITH_BOTH(divided(program, code, number_of(left), number_of(right)))
    case OPERATION_in:
        WITH_BOTH(truth(holds(program, right, left, 1)))
    default: {
        int arguments = arguments_of(code[0]);
        value first = argument(program, code[2]);
        value second = arguments > 1 ? argument(program, code[3]) : NONE;
        value third = arguments > 2 ? argument(program, code[4]) : NONE;
        return on_collections(program, code, first, second, third);
    }
    }
}
