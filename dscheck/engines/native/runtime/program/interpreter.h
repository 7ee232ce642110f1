/* What does an expression see, and what happens where it has no value? */
#ifndef DSCHECK_INTERPRETER_H
#define DSCHECK_INTERPRETER_H

#include <setjmp.h>

#include "program/cache.h"
#include "program/program.h"

#define MOST_NAMES 4096 /* bound at a time, through all calls of functions */
#define GIVEN_UP (-1)
#define MOST_WAYS 65536    /* blocks of one path */
#define MOST_BRANCHES 4096 /* numbered ones of one path */
#define MOST_GROWN 1000    /* as LONGEST_CHANNEL of finding.py: other engines tell of longer ones */
#define MOST_STACK ((uintptr_t)512 << 10) /* bytes; the least that a thread has anywhere is twice as much */

/* The items of a collection, in one of the ways to go through it. */
struct walk {
    const value *items;
    uint32_t count, at;
    enum way way;
};
/* Where a path goes on after a block: with the effects of `block` from `next` on, or with the next item of a loop. */
struct way_on {
    const struct way_on *after;
    int32_t block, next;
    bool loops;
    int32_t name;
    struct walk walk;
};

/* The result of an instance in the state that was expanded last. The next state is mostly a sibling, and differs little. */
struct latest {
    uint64_t read;          /* bit k: it depends on a slot whose number is k modulo 64 */
    const uint32_t *labels; /* see `interpret_instance`; NULL: not known */
};

/* A value after a renaming. */
struct renamed {
    int32_t shape, renaming;
    value before, after;
};
#define RENAMED 32768 /* that are remembered */

/* What Python made, and after it a copy for each thread that runs it. They share the code and the collections. */
struct program {
    struct model model;
    struct program *_Atomic next;
    pthread_t thread;
    struct program_parts parts;
    int32_t *code;
    struct pool pool;
    struct cache instances, formulas;
    struct latest *latest;      /* per instance of `parts.every` */
    value *last;                /* the state that was expanded last */
    uint32_t *reads;            /* slots that the computation has read or written, each once, in that order */
    uint32_t read_count;
    bool *is_read;              /* per slot */
    uint32_t shift;             /* of the slots of `now` in these; in a formula of steps they follow those of `old` */
    value *step;                /* the states before and after a step, side by side */
    uint32_t *result;           /* of an instance */
    uint32_t result_length, result_room;
    const value *now, *old;     /* the states that are read */
    value *names;               /* of the function that is being computed */
    value bound[MOST_NAMES];
    const _Atomic int *halt;    /* see `struct labels` */
    uintptr_t lowest;           /* where the stack may reach down to */
    jmp_buf *catcher;           /* where to go when there is no value */
    int failed;                 /* enum failure, or GIVEN_UP */
    struct way_on *ways;        /* of the path that is taken */
    uint32_t way_count;
    value *state;               /* what the path has written */
    int32_t *counts;            /* per counter */
    uint32_t *branches;         /* that the path took */
    uint32_t branch_count;
    value *floors;              /* per number of a clock, the least value in the state */
    uint32_t floor_count;
    struct renamed *renamed;
    value *other;               /* a state in which processes have changed places */
};

/* `if (CAUGHT(program, here)) …` is entered when something below has no value; `program->failed` says why. The catcher of
 * before has to be put back. */
#define CAUGHT(program, here) ((program)->catcher = &(here), _setjmp(here))

_Noreturn void fail(struct program *, int failure);

/* Before anything is computed in a state. */
static inline void enter(struct program *program, const value *state)
{
    program->now = program->old = state;
    program->names = program->bound;
    program->shift = 0;
    while (program->read_count > 0)
        program->is_read[program->reads[--program->read_count]] = false;
}

/* The result depends on this slot. */
static inline uint32_t touch(struct program *program, uint32_t slot)
{
    program->reads[program->read_count] = slot;
    program->read_count += !program->is_read[slot];
    program->is_read[slot] = true;
    return slot;
}

/* Loops, choices and parameters inside of each other can keep one state for ever. */
static inline void end_if_over(struct program *program)
{
    if (atomic_load_explicit(program->halt, memory_order_relaxed) != 0)
        fail(program, GIVEN_UP);
}

/* The length of an array on the stack that is to hold so many values; it is never 0. */
static inline size_t room_for(struct program *program, uint32_t count)
{
    if ((uintptr_t)__builtin_frame_address(0) < program->lowest + count * sizeof(value))
        fail(program, GIVEN_UP);
    return (size_t)count + 1;
}

/* The length of a list or bag that gets longer. One without a bound may do so for ever, and each state take longer. */
static inline uint32_t grown(struct program *program, uint32_t count)
{
    if (count > MOST_GROWN)
        fail(program, GIVEN_UP);
    return count;
}

/* Shapes of the items of a collection: that of item i is `shapes[i & turn]`, and 0 where nothing is asked of it. */
struct within {
    const int32_t *shapes;
    uint32_t turn, count; /* count: of the items; 0 when nothing is asked of any */
};

/* What a shape that stands at `code`, and is one of collections, says of the items of `found`. */
static inline struct within shapes_within(const struct program *program, const int32_t *code, value found)
{
    uint32_t count = length_of(&program->pool, found);
    if (code[0] == OPERATION_each)
        return (struct within){code + 1, 0, code[1] == 0 ? 0 : count};
    if (code[0] == OPERATION_pairs)
        return (struct within){code + 1, 1, count};
    if (code[0] == OPERATION_fields)
        return (struct within){code + 2, UINT32_MAX, count};
    for (int32_t kind = 0; kind < code[1]; kind++) /* OPERATION_message */
        if (items_of(&program->pool, found)[0] == (value)code[2 + 2 * kind])
            return (struct within){program->code + code[3 + 2 * kind] + 1, UINT32_MAX, count};
    return (struct within){0};
}

value evaluate(struct program *, int32_t place);
/* The slot of an entry: `code` begins with its base, then has a list of strides and indices. */
uint32_t slot_at(struct program *, const int32_t *code);

/* Write the labels of an instance in `state` into `program->result`, after two numbers for `latest.read`:
 *   [label]; a label: [branch], [item that is owed], 1 + its failure or 0, and after 0: a number per counter, [slot, value] */
void interpret_instance(struct program *, const int32_t *instance, const value *state);
#define RESULT_LABELS 2

static inline const int32_t *instance_of(const struct program *program, uint32_t number)
{
    return program->code + program->code[program->parts.instances + 1 + number];
}

/* Append the successors of `state` by one instance, and tell of their labels. As the two that follow, it may give up. */
void expand_instance(struct program *, uint32_t number, const value *state, struct labels *);
void expand_every(struct program *, const value *state, struct labels *);
/* The same for a move that goes before all others. False if there is none. */
bool expand_first(struct program *, const value *state, struct labels *);

/* ANSWER_TRUE and the value of a formula, or ANSWER_FAILED and its failure, or ANSWER_OVERFLOW. Formulas are numbered in the
 * order always, asked, steps; for the last ones `state` is `program->step`. */
int ask_formula(struct program *, uint32_t number, int32_t place, const value *state, value *found);

/* Make `state` the representative of those that differ only in how far their clocks have run. The clocks that moved, as
 * bits. */
uint32_t lower_clocks(struct program *, value *state);
/* Make it the one that is explored of all that differ only in which process is which. */
void make_canonical(struct program *, value *state);

struct walk walk_through(struct program *, value collection, enum way);
bool next_item(struct walk *, value *item);

static inline bool is_true(value truth)
{
    return truth != ZERO;
}

static inline number number_of(value integer)
{
    return (number)integer - (number)ZERO;
}

static inline value value_of(struct program *program, number integer)
{
    if (integer > GREATEST || integer < -GREATEST)
        fail(program, GIVEN_UP);
    return (value)(integer + (number)ZERO);
}

#endif
