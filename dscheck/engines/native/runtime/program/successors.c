/* What does a search hear of a state? What the caches know; only the rest is interpreted. */
#define _DEFAULT_SOURCE /* for _setjmp */
#define _DARWIN_C_SOURCE
#include "program/interpreter.h"

#include <string.h>

/* --- formulas ----------------------------------------------------------------------------------------------------- */

static int interpret_formula(struct program *program, uint32_t number, int32_t place, const value *state, value *found)
{
    jmp_buf here, *outside = program->catcher;
    uint32_t result[2]; /* has it failed? its failure or value */
    enter(program, state);
    program->shift = state == program->step ? program->parts.slots : 0;
    program->now += program->shift;
    if (CAUGHT(program, here)) {
        result[1] = (uint32_t)program->failed;
        result[0] = true;
    } else {
        result[1] = evaluate(program, place);
        result[0] = false;
    }
    program->catcher = outside;
    if (result[0] && program->failed == GIVEN_UP)
        return ANSWER_OVERFLOW;
    if (!cache_put(&program->formulas, number, state, program->reads, program->read_count, result, 2))
        cache_empty(&program->formulas);
    *found = result[1];
    return result[0] ? ANSWER_FAILED : ANSWER_TRUE;
}

int ask_formula(struct program *program, uint32_t number, int32_t place, const value *state, value *found)
{
    const uint32_t *result = cache_find(&program->formulas, number, state);
    if (!result)
        return interpret_formula(program, number, place, state, found);
    *found = result[1];
    return result[0] ? ANSWER_FAILED : ANSWER_TRUE;
}

static void judge_step(struct program *program, const value *before, const value *after, struct labels *labels)
{
    const int32_t *steps = program->code + program->parts.steps + 1;
    uint32_t slots = program->parts.slots, first = program->model.always + program->model.asked;
    memcpy(program->step, before, slots * sizeof *before);
    memcpy(program->step + slots, after, slots * sizeof *after);
    for (uint32_t k = 0; k < program->model.steps; k++) {
        value found = NONE;
        int answer = ask_formula(program, first + k, steps[k], program->step, &found);
        if (answer == ANSWER_OVERFLOW)
            fail(program, GIVEN_UP);
        if (answer == ANSWER_FAILED)
            labels->steps_failed[found] |= UINT64_C(1) << k;
        else if (!is_true(found))
            labels->steps_false |= UINT64_C(1) << k;
    }
}

/* --- labels ------------------------------------------------------------------------------------------------------- */

/* Of a label whose counts stand at `counts`; where the next one begins. */
static const uint32_t *append_successor(struct program *program, const uint32_t *counts, uint32_t owed, const value *state,
                                        struct labels *labels)
{
    uint32_t counters = program->parts.counters, words = program->model.words, changes = counts[counters];
    const uint32_t *at = counts + counters + 1;
    if (labels->count == labels->room)
        labels->grow(labels);
    size_t place = labels->count++;
    value *successor = memcpy(labels->successors + place * words, state, words * sizeof(word));
    for (uint32_t i = 0; i < changes; i++, at += 2)
        successor[at[0]] = at[1];
    if (program->model.steps != 0)
        judge_step(program, state, successor, labels);
    uint32_t moved = program->floor_count == 0 ? 0 : lower_clocks(program, successor);
    if (changes != 0 && (program->parts.renamings | program->parts.exchanges) != 0)
        make_canonical(program, successor);
    if (labels->counts != NULL) {
        int32_t *row = labels->counts + place * (counters + (program->parts.fair ? FAIR_COLUMNS : 0));
        memcpy(row, counts, counters * sizeof *row);
        if (program->parts.fair) {
            row[counters] = (int32_t)owed;
            row[counters + 1] = (int32_t)moved;
        }
    }
    return at;
}

static void tell_labels(struct program *program, uint32_t instance, const uint32_t *at, const value *state,
                        struct labels *labels)
{
    uint32_t rule = (uint32_t)instance_of(program, instance)[0], count = *at++;
    labels->labels += count;
    labels->fired[rule] += count;
    labels->progress |= program->code[program->code[program->parts.rules + 1 + rule] + 1] == 0;
    while (count-- > 0) {
        for (uint32_t branches = *at++; branches > 0; branches--)
            labels->branches[*at++] = 1;
        uint32_t owed = at[0] == 0 ? 0 : labels->owe(labels, at + 1, at[0]);
        if (owed != 0)
            labels->enable(labels, owed);
        at += 1 + at[0];
        uint32_t failed = *at++;
        if (failed)
            labels->failures |= 1u << (failed - 1);
        else
            at = append_successor(program, at, owed, state, labels);
    }
}

/* The result of an instance that the cache does not know; `program->result` itself if it could not be kept. */
static const uint32_t *new_result(struct program *program, uint32_t number, const value *state)
{
    interpret_instance(program, instance_of(program, number), state);
    const uint32_t *kept = cache_put(&program->instances, number, state, program->reads, program->read_count,
                                     program->result, program->result_length);
    if (kept)
        return kept;
    cache_empty(&program->instances);
    memset(program->latest, 0, program->parts.every * sizeof *program->latest);
    return program->result;
}

static inline const uint32_t *result_of(struct program *program, uint32_t number, const value *state)
{
    const uint32_t *result = cache_find(&program->instances, number, state);
    return result ? result : new_result(program, number, state);
}

void expand_instance(struct program *program, uint32_t number, const value *state, struct labels *labels)
{
    const uint32_t *found = result_of(program, number, state) + RESULT_LABELS;
    if (found[0] != 0)
        tell_labels(program, number, found, state, labels);
}

void expand_every(struct program *program, const value *state, struct labels *labels)
{
    uint64_t changed = 0;
    for (uint32_t slot = 0; slot < program->parts.slots; slot++)
        changed |= (uint64_t)(state[slot] != program->last[slot]) << slot % 64;
    memcpy(program->last, state, program->parts.slots * sizeof *state);
    for (uint32_t number = 0; number < program->parts.every; number++) {
        struct latest *latest = &program->latest[number];
        const uint32_t *found = latest->labels;
        if (found == NULL || (latest->read & changed) != 0) {
            const uint32_t *result = result_of(program, number, state);
            found = result + RESULT_LABELS;
            memcpy(&latest->read, result, sizeof latest->read);
            latest->labels = result == program->result ? NULL : found;
        }
        if (found[0] != 0)
            tell_labels(program, number, found, state, labels);
    }
}
