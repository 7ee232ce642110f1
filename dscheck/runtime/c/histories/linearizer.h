/* Decides the linearizability of many objects whose state is one integer, on several threads. */
#ifndef DSCHECK_LINEARIZER_H
#define DSCHECK_LINEARIZER_H

#include <stdbool.h>
#include <stdint.h>

#define NEVER INT32_MAX       /* the return of an operation that may take effect arbitrarily late, or not at all */
#define UNSET_COUNT INT64_MIN /* a state that counts as 0 in an addition */

enum guard { GUARD_NONE, GUARD_EITHER, GUARD_NEITHER };
enum effect { EFFECT_NONE, EFFECT_SET, EFFECT_ADD }; /* One object never has both of the last two. */

/* The meaning of a call: it is legal if the state is either or neither of two, and then has an effect. */
struct transition {
    int64_t guard;
    int64_t states[2];
    int64_t effect;
    int64_t operand; /* the caller ensures that no sum overflows */
};

enum decision { UNDECIDED, LINEARIZABLE, NOT_LINEARIZABLE, DECISION_NO_MEMORY, DECISION_INTERNAL_ERROR };

struct object_result {
    int64_t decision;
    int64_t nodes;
    int64_t steps;
    int64_t explained; /* the number of returns up to which an order is known */
    int64_t failing;   /* after a refutation, an operation at whose return there is no order */
    int64_t order_length;
};

/* The operations of each object are consecutive and in invocation order. All arrays must outlive the linearizer. */
struct object_histories {
    uint64_t objects;
    uint64_t repeatable; /* operations that never return may take effect many times; then no order is written */
    const int64_t *starts; /* of each object's operations, and their end */
    const int64_t *initial_states;
    const struct transition *transitions;
    const int32_t *kinds; /* an operation's index into `transitions` */
    const int32_t *called;
    const int32_t *returned;
    struct object_result *results; /* output, zeroed by the caller */
    int32_t *order; /* output, at `starts`: a linearization, whose operations are numbered within their object */
};

struct linearizer;

#pragma GCC visibility push(default)

/* NULL if memory is refused. */
struct linearizer *linearizer_new(const struct object_histories *);
/* Begin a turn, in which an object may reach `nodes_per_operation` times its size, but at most `max_nodes`. */
void linearizer_begin_turn(struct linearizer *, uint64_t nodes_per_operation, uint64_t max_nodes);
/* Let each worker do about `quantum` steps of the turn. Return the steps done, or 0 if the turn is over. */
uint64_t linearizer_run(struct linearizer *, uint32_t workers, uint64_t quantum);
void linearizer_free(struct linearizer *);

#pragma GCC visibility pop

#endif
