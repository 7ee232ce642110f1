/* Which steps can a program take? The meaning is that of `semantics/step.py`.
 *
 * A path through the effects is gone to its end before the next one begins. What a choice splits has the same way on: that
 * is kept as a list of blocks to return to, none of which is ever changed. */
#define _DEFAULT_SOURCE /* for _setjmp */
#define _DARWIN_C_SOURCE
#include "program/interpreter.h"

#include <stdlib.h>
#include <string.h>

#define MOST_RESULT ((uint32_t)1 << 24) /* numbers that the labels of one instance take */

/* The labels that are being made: those of one rule for one choice of its parameters. */
struct making {
    struct program *program;
    const int32_t *rule;
    jmp_buf *gives_up; /* the catcher around the whole instance */
    int32_t bound;     /* parameters */
    const int32_t *given; /* [value] of the first parameters */
};

/* What the labels owe, as items for `owe`; where not all parameters have values, the keys end there. */
static uint32_t owed_items(const struct making *making, const int32_t *all, uint32_t *items)
{
    struct program *program = making->program;
    bool whole = making->bound == making->rule[0];
    uint32_t length = 0;
    for (int32_t i = 0; i < all[0]; i++) {
        const int32_t *each = program->code + all[2 + i];
        if (whole && each[1] != 0 && !is_true(evaluate(program, each[1])))
            continue;
        int32_t parts = whole ? each[2] : making->bound;
        items[length++] = (uint32_t)each[0] << 8 | (uint32_t)parts;
        for (int32_t part = 0; part < parts; part++)
            items[length++] = evaluate(program, each[3 + part]);
    }
    return length;
}

/* --- the end of a path -------------------------------------------------------------------------------------------- */

/* Write one more label up to its failure, with room for the rest; where that goes. */
static uint32_t *begin_label(struct making *making)
{
    struct program *program = making->program;
    const int32_t *owed = program->code + making->rule[4];
    const value *now = program->now;
    jmp_buf *outside = program->catcher;
    program->catcher = making->gives_up;
    uint32_t most = program->result_length + 4 + program->branch_count + (uint32_t)(owed[0] ? owed[1] : 0) +
                    program->parts.counters + 2 * program->parts.slots;
    if (most > program->result_room) {
        uint32_t *more = most > MOST_RESULT ? NULL : realloc(program->result, 2 * most * sizeof *more);
        if (!more)
            fail(program, GIVEN_UP);
        program->result = more;
        program->result_room = 2 * most;
    }
    program->result[RESULT_LABELS]++;
    uint32_t *at = program->result + program->result_length;
    *at++ = program->branch_count;
    for (uint32_t i = 0; i < program->branch_count; i++)
        *at++ = program->branches[i];
    program->now = program->old;
    *at = owed_items(making, owed, at + 1);
    program->now = now;
    program->catcher = outside;
    return at + 1 + *at;
}

/* A step had no value for `program->failed`. */
static void note_failure(struct making *making)
{
    struct program *program = making->program;
    program->names = program->bound; /* it may have been in a function */
    if (program->failed == GIVEN_UP)
        _longjmp(*making->gives_up, 1);
    uint32_t *at = begin_label(making);
    *at++ = 1 + (uint32_t)program->failed;
    program->result_length = (uint32_t)(at - program->result);
}

static void put_successor(struct making *making)
{
    struct program *program = making->program;
    uint32_t *at = begin_label(making);
    *at++ = 0;
    for (uint32_t i = 0; i < program->parts.counters; i++)
        *at++ = (uint32_t)program->counts[i];
    uint32_t *changes = at++;
    for (uint32_t i = 0; i < program->read_count; i++) {
        uint32_t slot = program->reads[i];
        if (program->state[slot] != program->old[slot]) {
            *at++ = slot;
            *at++ = program->state[slot];
        }
    }
    *changes = (uint32_t)(at - changes) / 2;
    program->result_length = (uint32_t)(at - program->result);
}

/* --- effects ------------------------------------------------------------------------------------------------------ */

static const struct way_on *remembered(struct program *program, struct way_on way)
{
    if (program->way_count == MOST_WAYS)
        fail(program, GIVEN_UP);
    program->ways[program->way_count] = way;
    return &program->ways[program->way_count++];
}

/* The way on after what stands in `block` before `next`. */
static const struct way_on *rest_of(struct program *program, int32_t block, int32_t next, const struct way_on *after)
{
    if (next == program->code[block])
        return after;
    return remembered(program, (struct way_on){.after = after, .block = block, .next = next});
}

static void run(struct making *, int32_t block, const struct way_on *after);

/* One path for each item; `after` is the way on after the block. */
static void choose(struct making *making, const int32_t *code, const struct way_on *after)
{
    struct program *program = making->program;
    struct walk walk = walk_through(program, evaluate(program, code[3]), (enum way)code[2]);
    if (walk.count == 0)
        fail(program, code[5]);
    uint32_t slots = program->parts.slots, counters = program->parts.counters;
    uint32_t names = (uint32_t)code[1], ways = program->way_count, branches = program->branch_count;
    value state[room_for(program, slots)], bound[room_for(program, names)];
    int32_t counts[room_for(program, counters)];
    memcpy(state, program->state, slots * sizeof *state);
    memcpy(bound, program->names, names * sizeof *bound);
    memcpy(counts, program->counts, counters * sizeof *counts);
    jmp_buf here, *outside = program->catcher;
    while (next_item(&walk, &program->names[names])) {
        if (!CAUGHT(program, here)) {
            end_if_over(program);
            run(making, code[4], after);
        } else {
            note_failure(making);
        }
        memcpy(program->state, state, slots * sizeof *state);
        memcpy(program->names, bound, names * sizeof *bound);
        memcpy(program->counts, counts, counters * sizeof *counts);
        program->way_count = ways;
        program->branch_count = branches;
    }
    program->catcher = outside;
}

/* The effects of a block and everything after it; each path that comes to its end makes a label. */
static void run(struct making *making, int32_t block, const struct way_on *after)
{
    struct program *program = making->program;
    int32_t next = 0;
    for (;;) {
        if (next == program->code[block]) {
            if (after == NULL) {
                put_successor(making);
                return;
            }
            struct way_on way = *after;
            block = way.block;
            next = way.next;
            if (!way.loops) {
                after = way.after;
            } else if (next_item(&way.walk, &program->names[way.name])) {
                after = remembered(program, way);
            } else {
                after = way.after;
                next = program->code[block];
            }
            continue;
        }
        const int32_t *code = program->code + program->code[block + 1 + next++];
        switch (code[0]) {
        case OPERATION_write_slot:
            touch(program, (uint32_t)code[1]); /* whether it changes depends on what it held */
            program->state[code[1]] = evaluate(program, code[2]);
            break;
        case OPERATION_write: {
            uint32_t slot = touch(program, slot_at(program, code + 1));
            program->state[slot] = evaluate(program, code[3 + 2 * code[2]]);
            break;
        }
        case OPERATION_if_: {
            bool is = is_true(evaluate(program, code[1]));
            if (code[4] != 0) {
                if (program->branch_count == MOST_BRANCHES)
                    fail(program, GIVEN_UP);
                program->branches[program->branch_count++] = 2 * (uint32_t)(code[4] - 1) + !is;
            }
            after = rest_of(program, block, next, after);
            block = code[is ? 2 : 3];
            next = 0;
            break;
        }
        case OPERATION_for_each: {
            struct walk walk = walk_through(program, evaluate(program, code[3]), (enum way)code[2]);
            after = rest_of(program, block, next, after);
            after = remembered(program, (struct way_on){after, code[4], 0, true, code[1], walk});
            block = next = 0; /* an empty one */
            break;
        }
        case OPERATION_choose:
            choose(making, code, rest_of(program, block, next, after));
            return;
        case OPERATION_let_in:
            program->names[code[1]] = evaluate(program, code[2]);
            after = rest_of(program, block, next, after);
            block = code[3];
            next = 0;
            break;
        case OPERATION_require:
            if (!is_true(evaluate(program, code[1])))
                return;
            break;
        case OPERATION_assert_:
            if (!is_true(evaluate(program, code[1])))
                fail(program, code[2]);
            break;
        case OPERATION_count:
            program->counts[code[1]] += (int32_t)number_of(evaluate(program, code[2]));
            break;
        }
    }
}

/* --- rules -------------------------------------------------------------------------------------------------------- */

static bool all_true(struct program *program, int32_t conditions)
{
    const int32_t *code = program->code + conditions;
    for (int32_t i = 0; i < code[0]; i++)
        if (!is_true(evaluate(program, code[1 + i])))
            return false;
    return true;
}

static void begin_path(struct program *program)
{
    memcpy(program->state, program->old, program->parts.slots * sizeof(value));
    memset(program->counts, 0, program->parts.counters * sizeof *program->counts);
    program->way_count = program->branch_count = 0;
    program->now = program->state;
}

/* All labels with the values that the first parameters have. */
static void bind(struct making *making, int32_t bound)
{
    struct program *program = making->program;
    const int32_t *rule = making->rule;
    struct walk walk = {0};
    jmp_buf here, *outside = program->catcher;
    making->bound = bound;
    program->branch_count = 0;
    program->now = program->old;
    if (CAUGHT(program, here)) {
        program->catcher = outside;
        note_failure(making);
        return;
    }
    end_if_over(program);
    if (bound == rule[0]) {
        if (all_true(program, rule[2])) {
            begin_path(program);
            run(making, rule[3], NULL);
        }
        program->catcher = outside;
        return;
    }
    const int32_t *parameter = rule + 5 + 3 * bound;
    if (all_true(program, parameter[2]))
        walk = walk_through(program, evaluate(program, parameter[0]), (enum way)parameter[1]);
    program->catcher = outside;
    while (next_item(&walk, &program->names[bound]))
        if (bound >= making->given[0] || program->names[bound] == (value)making->given[1 + bound])
            bind(making, bound + 1);
}

void interpret_instance(struct program *program, const int32_t *instance, const value *state)
{
    const int32_t *rule = program->code + program->code[program->parts.rules + 1 + (uint32_t)instance[0]];
    enter(program, state);
    program->result[RESULT_LABELS] = 0;
    program->result_length = RESULT_LABELS + 1;
    bind(&(struct making){program, rule, program->catcher, 0, instance + 1}, 0);
    uint64_t read = 0;
    for (uint32_t i = 0; i < program->read_count; i++)
        read |= UINT64_C(1) << program->reads[i] % 64;
    memcpy(program->result, &read, sizeof read);
}
