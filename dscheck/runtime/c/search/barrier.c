/* The barrier of the workers. They wait at it after each level, and whenever one needs a larger index or more positions.
 * The last to arrive is the leader. */
#include "search/internal.h"

void record_positions(struct worker *worker)
{
    if (!spans_add(&worker->found, worker->mark, worker->states.next))
        halt(worker->search, SEARCH_NO_MEMORY);
    worker->mark = worker->states.next;
}

/* Take back the unused positions of all workers, to hand them out again in smaller ranges. */
static void redistribute_positions(struct search *search, struct store *store)
{
    if (atomic_load(&store->next) < store->capacity || store->holes.count > 0)
        return;
    for (unsigned i = 0; i < search->workers; i++) {
        struct worker *worker = search->worker_list[i];
        record_positions(worker);
        if (!store_return(store, &worker->states))
            halt(search, SEARCH_NO_MEMORY);
        worker->mark = worker->states.next;
    }
    uint64_t left = 0;
    for (size_t i = 0; i < store->holes.count; i++)
        left += store->holes.ranges[i].end - store->holes.ranges[i].begin;
    search->is_full = left == 0;
    uint64_t piece = left / (2 * search->workers);
    if (piece < store->piece)
        store->piece = piece > 1 ? (uint32_t)piece : 1;
}

static void grow_index(struct search *search, struct store *store)
{
    int status = store_grow(store);
    if (status != SEARCH_RUNNING) {
        halt(search, status);
        return;
    }
    if (!store->rebuilding)
        return;
    const struct cursor *cursors[search->workers];
    for (unsigned i = 0; i < search->workers; i++)
        cursors[i] = &search->worker_list[i]->states;
    if (!store_fill(store, cursors, search->workers))
        halt(search, SEARCH_NO_MEMORY);
}

/* Serve the pending requests. Returns false if there were none, which means that all workers have finished their
 * task. */
static bool serve(struct search *search)
{
    if (search->task == TASK_REFILL) {
        search->states.rebuilding = false;
        search->task = search->resumed;
        return search->task != TASK_START;
    }
    unsigned requests = atomic_exchange(&search->requests, 0);
    if (requests & REQUEST_POSITIONS)
        redistribute_positions(search, &search->states);
    if (requests & REQUEST_GROW && !halted(search))
        grow_index(search, &search->states);
    if (search->states.rebuilding && !halted(search)) {
        search->resumed = search->task;
        search->task = TASK_REFILL;
        return true;
    }
    return requests != 0;
}

/* Wait for the other workers. Returns true immediately for the last to arrive, which must release the others. */
static bool arrive(struct barrier *barrier)
{
    os_lock(&barrier->mutex);
    bool last = ++barrier->arrived == barrier->expected;
    uint64_t number = barrier->number;
    if (last)
        barrier->arrived = 0;
    while (!last && number == barrier->number)
        os_wait(&barrier->over, &barrier->mutex);
    os_unlock(&barrier->mutex);
    return last;
}

void release_barrier(struct barrier *barrier)
{
    os_lock(&barrier->mutex);
    barrier->number++;
    os_wake_all(&barrier->over);
    os_unlock(&barrier->mutex);
}

bool synchronise(struct worker *worker)
{
    struct search *search = worker->search;
    do {
        if (search->solo) {
            (void)serve(search);
        } else if (arrive(&search->barrier)) {
            if (!serve(search))
                return true;
            release_barrier(&search->barrier);
        }
        if (search->task == TASK_REFILL)
            store_refill(&search->states);
    } while (search->task == TASK_REFILL);
    return false;
}

bool next_piece(struct worker *worker)
{
    struct search *search = worker->search;
    if (search->is_full)
        halt(search, search->states.full);
    while (!halted(search)) {
        if (search->is_full)
            return true; /* another worker may have stored the same state at the last position */
        record_positions(worker);
        enum taken taken = store_take(&search->states, &worker->states);
        worker->mark = worker->states.next;
        switch (taken) {
        case TAKEN:
            return true;
        case TAKEN_NONE_LEFT:
            atomic_fetch_or(&search->requests, REQUEST_POSITIONS);
            break;
        case TAKEN_INDEX_FULL:
            atomic_fetch_or(&search->requests, REQUEST_GROW);
            break;
        case TAKEN_MAX_MEMORY:
            halt(search, SEARCH_MAX_MEMORY);
            return false;
        case TAKEN_NO_MEMORY:
            halt(search, SEARCH_NO_MEMORY);
            return false;
        }
        synchronise(worker);
    }
    return false;
}
