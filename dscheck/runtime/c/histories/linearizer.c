/* Distributes the objects over threads, and replays each order that a search finds. */
#include "histories/linearizer.h"

#include <stdatomic.h>

#include "histories/order_search.h"
#include "os/os.h"

#define MAX_WORKERS 256
#define STEPS_PER_NODE 100 /* ends a turn whose nodes are unusually expensive */
#define STEPS_PER_PENDING 8
#define MAX_PENDING (UINT64_C(1) << 28)
#define MIN_SIZE 25 /* in operations: a short history may still need some hundred nodes */

struct worker {
    struct linearizer *linearizer;
    os_thread thread;
    bool is_started;
    bool has_object; /* one that it must continue */
    uint64_t object;
    uint64_t steps;
};

struct linearizer {
    struct object_histories histories;
    struct order_search **searches;
    uint64_t nodes_per_operation;
    uint64_t max_nodes;
    uint64_t quantum;
    uint64_t turns;
    atomic_uint_fast64_t next_object;
    struct worker workers[MAX_WORKERS];
};

static struct object_history history_of(const struct object_histories *histories, uint64_t object)
{
    int64_t start = histories->starts[object];
    return (struct object_history){
        .transitions = histories->transitions,
        .kinds = histories->kinds + start,
        .called = histories->called + start,
        .returned = histories->returned + start,
        .operations = (int32_t)(histories->starts[object + 1] - start),
        .initial_state = histories->initial_states[object],
        .repeatable = histories->repeatable,
    };
}

/* Check an order against the definition of linearizability, independently of the search. */
static enum decision replay(const struct object_history *history, const int32_t *order, int64_t length)
{
    bool *is_placed = calloc((size_t)history->operations + 1, sizeof *is_placed);
    if (!is_placed)
        return DECISION_NO_MEMORY;
    bool is_valid = true;
    int64_t state = history->initial_state;
    int32_t latest_call = -1;
    for (int64_t position = 0; position < length; position++) {
        int32_t operation = order[position];
        const struct transition *transition = transition_of(history, operation);
        is_valid &= !is_placed[operation] && history->returned[operation] > latest_call && is_legal(transition, state);
        is_placed[operation] = true;
        if (history->called[operation] > latest_call)
            latest_call = history->called[operation];
        state = state_after(transition, state);
    }
    for (int32_t operation = 0; operation < history->operations; operation++)
        is_valid &= is_placed[operation] || history->returned[operation] == NEVER;
    free(is_placed);
    return is_valid ? LINEARIZABLE : DECISION_INTERNAL_ERROR;
}

static uint64_t node_limit(const struct linearizer *linearizer, const struct object_history *history)
{
    uint64_t limit;
    if (__builtin_mul_overflow(linearizer->nodes_per_operation, (uint64_t)history->operations + MIN_SIZE, &limit))
        return linearizer->max_nodes;
    return limit < linearizer->max_nodes ? limit : linearizer->max_nodes;
}

/* The number of steps that an object may still take in this turn. */
static uint64_t steps_left(const struct linearizer *linearizer, const struct object_result *result, uint64_t limit)
{
    if (result->decision != UNDECIDED || (uint64_t)result->nodes >= limit)
        return 0;
    uint64_t steps = limit * STEPS_PER_NODE;
    if (limit == linearizer->max_nodes && linearizer->turns > 1)
        return UINT64_MAX;
    return steps > (uint64_t)result->steps ? steps - (uint64_t)result->steps : 0;
}

/* Continue the search of the worker's object, and return whether its turn is over. */
static bool search_object(struct worker *worker)
{
    struct linearizer *linearizer = worker->linearizer;
    const struct object_histories *histories = &linearizer->histories;
    struct object_result *result = &histories->results[worker->object];
    struct order_search **search = &linearizer->searches[worker->object];
    struct object_history history = history_of(histories, worker->object);
    uint64_t limit = node_limit(linearizer, &history);
    uint64_t steps = steps_left(linearizer, result, limit);
    if (!steps)
        return true;
    uint64_t max_pending = steps / STEPS_PER_PENDING < MAX_PENDING ? steps / STEPS_PER_PENDING : MAX_PENDING;
    enum build_status status = *search ? BUILD_DONE : order_search_new(&history, max_pending, search);
    if (status != BUILD_DONE) { /* A later turn may allow a larger timeline. */
        if (status == BUILD_NO_MEMORY || max_pending == MAX_PENDING)
            result->decision = DECISION_NO_MEMORY;
        return true;
    }
    uint64_t quantum = linearizer->quantum - worker->steps;
    worker->steps += 1 + order_search_run(*search, limit, steps < quantum ? steps : quantum, result);
    if (result->decision == LINEARIZABLE && !history.repeatable) {
        int32_t *order = histories->order + histories->starts[worker->object];
        result->order_length = order_search_order(*search, order);
        result->decision = replay(&history, order, result->order_length);
    }
    if (result->decision != UNDECIDED || (uint64_t)result->nodes >= linearizer->max_nodes) {
        order_search_free(*search);
        *search = NULL;
    }
    return !steps_left(linearizer, result, limit);
}

static void *work(void *argument)
{
    struct worker *worker = argument;
    struct linearizer *linearizer = worker->linearizer;
    while (worker->steps < linearizer->quantum) {
        if (!worker->has_object)
            worker->object = atomic_fetch_add(&linearizer->next_object, 1);
        if (worker->object >= linearizer->histories.objects)
            break;
        worker->has_object = !search_object(worker);
    }
    return NULL;
}

struct linearizer *linearizer_new(const struct object_histories *histories)
{
    struct linearizer *linearizer = calloc(1, sizeof *linearizer);
    struct order_search **searches = calloc((size_t)histories->objects + 1, sizeof *searches);
    if (!linearizer || !searches) {
        free(linearizer);
        free(searches);
        return NULL;
    }
    linearizer->histories = *histories;
    linearizer->searches = searches;
    for (uint32_t index = 0; index < MAX_WORKERS; index++)
        linearizer->workers[index].linearizer = linearizer;
    return linearizer;
}

void linearizer_begin_turn(struct linearizer *linearizer, uint64_t nodes_per_operation, uint64_t max_nodes)
{
    linearizer->nodes_per_operation = nodes_per_operation;
    linearizer->max_nodes = max_nodes;
    linearizer->turns++;
    atomic_store(&linearizer->next_object, 0);
    for (uint32_t index = 0; index < MAX_WORKERS; index++)
        linearizer->workers[index].has_object = false;
}

uint64_t linearizer_run(struct linearizer *linearizer, uint32_t workers, uint64_t quantum)
{
    uint32_t count = workers < MAX_WORKERS ? workers : MAX_WORKERS;
    bool has_unassigned = atomic_load(&linearizer->next_object) < linearizer->histories.objects;
    linearizer->quantum = quantum;
    for (uint32_t index = 0; index < count; index++) {
        struct worker *worker = &linearizer->workers[index];
        worker->steps = 0;
        worker->is_started =
            index && (has_unassigned || worker->has_object) && os_thread_start(&worker->thread, work, worker);
    }
    uint64_t steps = 0;
    for (uint32_t index = 0; index < count; index++) {
        struct worker *worker = &linearizer->workers[index];
        if (worker->is_started)
            os_thread_join(worker->thread);
        else
            work(worker);
        steps += worker->steps;
    }
    return steps;
}

void linearizer_free(struct linearizer *linearizer)
{
    for (uint64_t object = 0; object < linearizer->histories.objects; object++)
        if (linearizer->searches[object])
            order_search_free(linearizer->searches[object]);
    free(linearizer->searches);
    free(linearizer);
}
