/* Depth-first search with memoization and just-in-time linearization (Wing & Gong 1993; Lowe 2017).
 *
 * A node holds the number of returns passed, the state, a mask of the open operations that have taken effect, and how
 * many operations of each spare group have. The pruning rules are those of `traces/histories/linearizability/search.py`:
 *  - A read-only operation takes effect as soon as it is legal.
 *  - Of equal calls, only the one that returns first is tried.
 *  - A node is dropped if another differs only by having used fewer spare operations.
 *  - A node is a dead end if no remaining update can make one of the next guarded operations legal. */
#include "histories/order_search.h"

#include <string.h>

#include "store/hash.h"

#define LOOK_AHEAD 4
#define NO_NODE UINT32_MAX
#define NO_OPERATION (-1)
#define EXHAUSTED INT32_MAX
#define FIRST_BUCKET_COUNT 64

struct node {
    int64_t state;
    int32_t passed;
    int32_t operation; /* that led here */
    uint32_t parent;
    uint32_t next_in_bucket;
    uint32_t first_use; /* in `order_search.uses` */
    int32_t next_choice;
    word mask[];
};

/* A node's uses are sorted by group, and end with the group EXHAUSTED. */
struct use {
    int32_t group;
    int32_t count;
};

struct order_search {
    struct timeline timeline;
    struct array nodes; /* with room for one more, in which a successor is prepared */
    size_t node_bytes;
    uint32_t node_count;
    uint32_t *buckets;
    size_t bucket_count;
    struct array uses;
    size_t use_count;
    uint32_t current;
    uint32_t deepest;
    int32_t horizon; /* the last window that ruled out a node */
    uint64_t steps;
};

static struct node *node_at(const struct order_search *search, uint32_t index)
{
    return (struct node *)((char *)search->nodes.data + index * search->node_bytes);
}

static struct use *uses_of(const struct order_search *search, const struct node *node)
{
    return (struct use *)search->uses.data + node->first_use;
}

static const int32_t *pending_at(const struct timeline *timeline, int32_t window)
{
    return (const int32_t *)timeline->pending.data + timeline->windows[window].first_pending;
}

static int32_t pending_count(const struct timeline *timeline, int32_t window)
{
    return (int32_t)(timeline->windows[window + 1].first_pending - timeline->windows[window].first_pending);
}

static bool has_taken_effect(const struct timeline *timeline, const struct node *node, int32_t operation)
{
    uint32_t slot = (uint32_t)timeline->slots[operation];
    return node->mask[slot / 64] >> slot % 64 & 1;
}

static void flip(const struct timeline *timeline, struct node *node, int32_t operation)
{
    uint32_t slot = (uint32_t)timeline->slots[operation];
    node->mask[slot / 64] ^= (word)1 << slot % 64;
}

/* Linearize the legal read-only operations, and pass the returns of linearized operations. Unless `order` is NULL,
 * append the operations to it and return its new end. */
static int32_t *settle(struct order_search *search, struct node *node, int32_t *order)
{
    const struct timeline *timeline = &search->timeline;
    for (; node->passed < timeline->window_count; node->passed++) {
        const int32_t *pending = pending_at(timeline, node->passed);
        int32_t count = pending_count(timeline, node->passed);
        search->steps += (uint64_t)count;
        for (int32_t index = 0; index < count; index++) {
            const struct transition *transition = transition_of(&timeline->history, pending[index]);
            if (transition->effect != EFFECT_NONE || !is_legal(transition, node->state) ||
                has_taken_effect(timeline, node, pending[index]))
                continue;
            flip(timeline, node, pending[index]);
            if (order)
                *order++ = pending[index];
        }
        if (!has_taken_effect(timeline, node, pending[0]))
            break;
        flip(timeline, node, pending[0]);
    }
    return order;
}

static void take_effect(const struct timeline *timeline, struct node *node, int32_t operation)
{
    node->state = state_after(transition_of(&timeline->history, operation), node->state);
    if (timeline->history.returned[operation] != NEVER)
        flip(timeline, node, operation);
}

/* --- visited nodes ------------------------------------------------------------------------------------------------ */

static uint32_t *bucket_of(const struct order_search *search, const struct node *node)
{
    word key[] = {(word)node->state, (word)node->passed, hash_words(node->mask, search->timeline.mask_words)};
    return &search->buckets[hash_words(key, 3) & (search->bucket_count - 1)];
}

static void link_node(struct order_search *search, uint32_t index)
{
    struct node *node = node_at(search, index);
    uint32_t *bucket = bucket_of(search, node);
    node->next_in_bucket = *bucket;
    *bucket = index;
}

static bool resize_buckets(struct order_search *search, size_t count)
{
    free(search->buckets);
    search->buckets = malloc(count * sizeof *search->buckets);
    if (!search->buckets)
        return false;
    memset(search->buckets, 0xff, count * sizeof *search->buckets);
    search->bucket_count = count;
    for (uint32_t index = 0; index < search->node_count; index++)
        link_node(search, index);
    return true;
}

static bool uses_at_most(const struct use *fewer, const struct use *more)
{
    for (; fewer->group != EXHAUSTED; fewer++) {
        while (more->group < fewer->group)
            more++;
        if (more->group != fewer->group || more->count < fewer->count)
            return false;
    }
    return true;
}

static bool is_dominated(struct order_search *search, const struct node *node)
{
    for (uint32_t index = *bucket_of(search, node); index != NO_NODE;) {
        const struct node *other = node_at(search, index);
        search->steps += 2;
        if (other->passed == node->passed && other->state == node->state &&
            !memcmp(other->mask, node->mask, search->timeline.mask_words * sizeof(word)) &&
            (other->first_use == node->first_use || uses_at_most(uses_of(search, other), uses_of(search, node))))
            return true;
        index = other->next_in_bucket;
    }
    return false;
}

/* --- successors --------------------------------------------------------------------------------------------------- */

/* Return an upcoming window whose operation can no longer become legal, or NO_WINDOW. */
static int32_t unreachable_window(const struct timeline *timeline, const struct node *node)
{
    const struct object_history *history = &timeline->history;
    int32_t now = history->returned[*pending_at(timeline, node->passed)];
    int32_t target = timeline->windows[node->passed].next_guarded;
    for (int examined = 0; examined < LOOK_AHEAD && target != NO_WINDOW; examined++) {
        const struct window *window = &timeline->windows[target];
        int32_t operation = *pending_at(timeline, target);
        const struct transition *transition = transition_of(history, operation);
        bool is_higher = as_count(transition->states[0]) > as_count(node->state);
        bool is_done = history->called[operation] < now && has_taken_effect(timeline, node, operation);
        if (!is_done && !is_legal(transition, node->state) && window->set_until < now &&
            (is_higher ? window->increase_until : window->decrease_until) < now)
            return target;
        target = window[1].next_guarded;
    }
    return NO_WINDOW;
}

/* Whether one of the first `count` open operations is of this kind and has not taken effect. */
static bool has_waiting(const struct timeline *timeline, const struct node *node, int32_t count, int32_t kind)
{
    const int32_t *pending = pending_at(timeline, node->passed);
    for (int32_t index = 0; index < count; index++)
        if (timeline->history.kinds[pending[index]] == kind && !has_taken_effect(timeline, node, pending[index]))
            return true;
    return false;
}

static int32_t open_choice(const struct timeline *timeline, const struct node *node, int32_t index)
{
    int32_t operation = pending_at(timeline, node->passed)[index];
    const struct transition *transition = transition_of(&timeline->history, operation);
    if (transition->effect == EFFECT_NONE || !is_legal(transition, node->state) ||
        has_taken_effect(timeline, node, operation) ||
        has_waiting(timeline, node, index, timeline->history.kinds[operation]))
        return NO_OPERATION;
    return operation;
}

static int32_t spare_choice(const struct order_search *search, const struct node *node, int32_t group_number)
{
    const struct timeline *timeline = &search->timeline;
    const struct object_history *history = &timeline->history;
    const struct spare_group *group = &timeline->groups[group_number];
    if (!is_legal(&history->transitions[group->kind], node->state))
        return NO_OPERATION;
    const struct use *use = uses_of(search, node);
    while (use->group < group_number)
        use++;
    int32_t used = use->group == group_number ? use->count : 0;
    if (used == group->count || has_waiting(timeline, node, pending_count(timeline, node->passed), group->kind))
        return NO_OPERATION;
    int32_t operation = timeline->spares[group->first + used];
    int32_t now = history->returned[*pending_at(timeline, node->passed)];
    return history->called[operation] < now ? operation : NO_OPERATION;
}

/* Give a node its own copy of its uses, with one more of a group. */
static bool add_use(struct order_search *search, struct node *node, int32_t group)
{
    size_t room = search->use_count + (size_t)search->timeline.group_count + 1;
    if (room > UINT32_MAX || !array_reserve(&search->uses, room, sizeof(struct use)))
        return false;
    const struct use *source = uses_of(search, node);
    node->first_use = (uint32_t)search->use_count;
    struct use *copy = uses_of(search, node);
    while (source->group < group)
        *copy++ = *source++;
    *copy++ = (struct use){group, source->group == group ? source++->count + 1 : 1};
    do
        *copy++ = *source;
    while (source++->group != EXHAUSTED);
    search->use_count = (size_t)(copy - (struct use *)search->uses.data);
    search->steps += search->use_count - node->first_use;
    return true;
}

/* Store the prepared node and make it the current one. */
static bool enter(struct order_search *search)
{
    uint32_t index = search->current = search->node_count++;
    struct node *node = node_at(search, index);
    link_node(search, index);
    if (node->passed > node_at(search, search->deepest)->passed)
        search->deepest = index;
    node->next_choice = 0;
    if (node->passed < search->timeline.window_count) {
        int32_t unreachable = unreachable_window(&search->timeline, node);
        if (unreachable != NO_WINDOW)
            node->next_choice = EXHAUSTED;
        if (unreachable > search->horizon)
            search->horizon = unreachable;
    }
    if (search->node_count > search->bucket_count && !resize_buckets(search, 4 * search->bucket_count))
        return false;
    return search->node_count < NO_NODE && array_reserve(&search->nodes, search->node_count + 1, search->node_bytes);
}

/* Try the next choice of the current node, or go back to its parent. False if memory is refused. */
static bool advance(struct order_search *search)
{
    const struct timeline *timeline = &search->timeline;
    struct node *node = node_at(search, search->current);
    int32_t open_count = pending_count(timeline, node->passed);
    int32_t choice = 0;
    int32_t operation = NO_OPERATION;
    while (operation == NO_OPERATION && node->next_choice < open_count + timeline->group_count) {
        choice = node->next_choice++;
        if (choice < open_count)
            operation = open_choice(timeline, node, choice);
        else
            operation = spare_choice(search, node, choice - open_count);
        search->steps++;
    }
    if (operation == NO_OPERATION) {
        search->current = node->parent;
        return true;
    }
    struct node *successor = memcpy(node_at(search, search->node_count), node, search->node_bytes);
    size_t use_count = search->use_count;
    successor->parent = search->current;
    successor->operation = operation;
    take_effect(timeline, successor, operation);
    settle(search, successor, NULL);
    if (choice >= open_count && !timeline->history.repeatable && !add_use(search, successor, choice - open_count))
        return false;
    if (!is_dominated(search, successor))
        return enter(search);
    search->use_count = use_count;
    return true;
}

/* --- interface ---------------------------------------------------------------------------------------------------- */

static struct node *prepare_root(struct order_search *search)
{
    struct node *root = memset(node_at(search, search->node_count), 0, search->node_bytes);
    root->state = search->timeline.history.initial_state;
    root->parent = NO_NODE;
    return root;
}

static bool start(struct order_search *search)
{
    size_t expected_nodes = (size_t)search->timeline.window_count + 2;
    size_t bucket_count = FIRST_BUCKET_COUNT;
    while (bucket_count < expected_nodes)
        bucket_count *= 2;
    search->node_bytes = sizeof(struct node) + search->timeline.mask_words * sizeof(word);
    if (!array_reserve(&search->nodes, expected_nodes, search->node_bytes) ||
        !array_reserve(&search->uses, 1, sizeof(struct use)) || !resize_buckets(search, bucket_count))
        return false;
    *(struct use *)search->uses.data = (struct use){EXHAUSTED, 0};
    search->use_count = 1;
    settle(search, prepare_root(search), NULL);
    return enter(search);
}

enum build_status order_search_new(const struct object_history *history, uint64_t max_pending,
                                   struct order_search **created)
{
    struct order_search *search = calloc(1, sizeof *search);
    if (!search)
        return BUILD_NO_MEMORY;
    search->timeline.history = *history;
    enum build_status status = timeline_build(&search->timeline, max_pending);
    if (status == BUILD_DONE && !start(search))
        status = BUILD_NO_MEMORY;
    if (status == BUILD_DONE)
        *created = search;
    else
        order_search_free(search);
    return status;
}

uint64_t order_search_run(struct order_search *search, uint64_t max_nodes, uint64_t quantum,
                          struct object_result *result)
{
    const struct timeline *timeline = &search->timeline;
    search->steps = 0;
    while (result->decision == UNDECIDED) {
        if (search->current == NO_NODE)
            result->decision = NOT_LINEARIZABLE;
        else if (node_at(search, search->current)->passed == timeline->window_count)
            result->decision = LINEARIZABLE;
        else if (search->node_count >= max_nodes || search->steps >= quantum)
            break;
        else if (!advance(search))
            result->decision = DECISION_NO_MEMORY;
    }
    int32_t explained = node_at(search, search->deepest)->passed;
    result->nodes = search->node_count;
    result->steps += (int64_t)search->steps;
    result->explained = explained;
    if (result->decision == NOT_LINEARIZABLE)
        result->failing = *pending_at(timeline, explained > search->horizon ? explained : search->horizon);
    return search->steps;
}

int32_t order_search_order(struct order_search *search, int32_t *order)
{
    uint32_t child = NO_NODE;
    for (uint32_t index = search->deepest; index != NO_NODE; index = node_at(search, index)->parent) {
        node_at(search, index)->next_in_bucket = child; /* the buckets are no longer needed */
        child = index;
    }
    struct node *replayed = prepare_root(search);
    int32_t *end = settle(search, replayed, order);
    while ((child = node_at(search, child)->next_in_bucket) != NO_NODE) {
        *end = node_at(search, child)->operation;
        take_effect(&search->timeline, replayed, *end);
        end = settle(search, replayed, end + 1);
    }
    return (int32_t)(end - order);
}

void order_search_free(struct order_search *search)
{
    timeline_free(&search->timeline);
    array_free(&search->nodes);
    array_free(&search->uses);
    free(search->buckets);
    free(search);
}
