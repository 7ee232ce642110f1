/* The history of one object, arranged for a search that advances from return to return. */
#ifndef DSCHECK_TIMELINE_H
#define DSCHECK_TIMELINE_H

#include "histories/linearizer.h"
#include "store/array.h"

#define NO_WINDOW (-1)

struct object_history {
    const struct transition *transitions;
    const int32_t *kinds;
    const int32_t *called;
    const int32_t *returned;
    int32_t operations;
    int64_t initial_state;
    bool repeatable;
};

/* The moment at which an operation returns. */
struct window {
    size_t first_pending; /* in `timeline.pending`; the next window has the end */
    int32_t next_guarded; /* this or the next window whose returning operation has GUARD_EITHER, or NO_WINDOW */
    /* Among the updates invoked so far, the latest return of one that can make the returning operation legal: by
     * setting the state, by increasing it, and by decreasing it. -1 if there is none. */
    int32_t set_until;
    int32_t increase_until;
    int32_t decrease_until;
};

/* The updates of one kind that never returned. They are interchangeable, so they are used in invocation order. */
struct spare_group {
    int32_t kind;
    int32_t first; /* in `timeline.spares` */
    int32_t count;
};

struct timeline {
    struct object_history history;
    struct window *windows; /* one more than `window_count` */
    int32_t window_count;
    struct array pending; /* for each window, the operations that are open and will return, earliest return first */
    int32_t *slots;       /* an operation's bit in a mask, which it owns from its invocation to its return */
    uint32_t mask_words;
    struct spare_group *groups; /* in the order of their first invocations */
    int32_t group_count;
    int32_t *spares;
};

static inline const struct transition *transition_of(const struct object_history *history, int32_t operation)
{
    return &history->transitions[history->kinds[operation]];
}

static inline bool is_legal(const struct transition *transition, int64_t state)
{
    bool is_either = state == transition->states[0] || state == transition->states[1];
    return transition->guard == GUARD_NONE || is_either == (transition->guard == GUARD_EITHER);
}

static inline int64_t as_count(int64_t state)
{
    return state == UNSET_COUNT ? 0 : state;
}

static inline int64_t state_after(const struct transition *transition, int64_t state)
{
    if (transition->effect == EFFECT_ADD)
        return as_count(state) + transition->operand;
    return transition->effect == EFFECT_SET ? transition->operand : state;
}

enum build_status { BUILD_DONE, BUILD_TOO_LARGE, BUILD_NO_MEMORY };

/* Fill a timeline that has only its history; it must be freed even on failure. The size of `pending` can be quadratic
 * in the number of operations, so it has a limit. */
enum build_status timeline_build(struct timeline *, uint64_t max_pending);
void timeline_free(struct timeline *);

#endif
