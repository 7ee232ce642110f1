/* Builds the windows of a history in one sweep over its operations. */
#include "histories/timeline.h"

#include <string.h>

#include "store/hash.h"

#define ABSENT (-1)

/* A map from integers to non-negative numbers, with room for a fixed number of keys. */
struct number_map {
    struct number_entry {
        int64_t key;
        int32_t value;
    } *entries;
    size_t mask;
};

static bool map_create(struct number_map *map, size_t keys)
{
    size_t size = 2;
    while (size < 2 * keys)
        size *= 2;
    map->entries = malloc(size * sizeof *map->entries);
    map->mask = size - 1;
    for (size_t index = 0; map->entries && index < size; index++)
        map->entries[index] = (struct number_entry){0, ABSENT};
    return map->entries;
}

/* The entry of a key, or the free entry where it belongs. */
static struct number_entry *map_entry(const struct number_map *map, int64_t key)
{
    size_t index = fold((uint64_t)key, UINT64_C(0x9e3779b97f4a7c15)) & map->mask;
    while (map->entries[index].value != ABSENT && map->entries[index].key != key)
        index = (index + 1) & map->mask;
    return &map->entries[index];
}

static int32_t later(int32_t one, int32_t other)
{
    return one > other ? one : other;
}

struct sweep {
    struct timeline *timeline;
    int32_t *open; /* earliest return first */
    int32_t open_count;
    int32_t *free_slots;
    int32_t free_count;
    int32_t slot_count;
    size_t pending_count;
    uint64_t max_pending;
    bool is_too_large;
    struct number_map set_until;
    int32_t increase_until;
    int32_t decrease_until;
};

static void invoke(struct sweep *sweep, int32_t operation)
{
    const struct object_history *history = &sweep->timeline->history;
    const struct transition *transition = transition_of(history, operation);
    int32_t returned = history->returned[operation];
    if (transition->effect == EFFECT_SET) {
        struct number_entry *entry = map_entry(&sweep->set_until, transition->operand);
        *entry = (struct number_entry){transition->operand, later(entry->value, returned)};
    } else if (transition->effect == EFFECT_ADD) {
        int32_t *until = transition->operand > 0 ? &sweep->increase_until : &sweep->decrease_until;
        *until = later(*until, returned);
    }
    if (returned == NEVER)
        return;
    int32_t slot = sweep->free_count ? sweep->free_slots[--sweep->free_count] : sweep->slot_count++;
    sweep->timeline->slots[operation] = slot;
    int32_t position = sweep->open_count++;
    for (; position && history->returned[sweep->open[position - 1]] > returned; position--)
        sweep->open[position] = sweep->open[position - 1];
    sweep->open[position] = operation;
}

static bool return_earliest(struct sweep *sweep)
{
    struct timeline *timeline = sweep->timeline;
    size_t count = (size_t)sweep->open_count;
    if (!array_reserve(&timeline->pending, sweep->pending_count + count, sizeof(int32_t)))
        return false;
    memcpy((int32_t *)timeline->pending.data + sweep->pending_count, sweep->open, count * sizeof(int32_t));
    const struct transition *transition = transition_of(&timeline->history, sweep->open[0]);
    timeline->windows[timeline->window_count] = (struct window){
        .first_pending = sweep->pending_count,
        .next_guarded = transition->guard == GUARD_EITHER ? timeline->window_count : NO_WINDOW,
        .set_until = later(map_entry(&sweep->set_until, transition->states[0])->value,
                           map_entry(&sweep->set_until, transition->states[1])->value),
        .increase_until = sweep->increase_until,
        .decrease_until = sweep->decrease_until,
    };
    timeline->window_count++;
    sweep->pending_count += count;
    sweep->free_slots[sweep->free_count++] = timeline->slots[sweep->open[0]];
    sweep->open_count--;
    memmove(sweep->open, sweep->open + 1, (count - 1) * sizeof(int32_t));
    return true;
}

static bool sweep_operations(struct sweep *sweep)
{
    struct timeline *timeline = sweep->timeline;
    const struct object_history *history = &timeline->history;
    for (int32_t operation = 0; operation <= history->operations; operation++) {
        int32_t now = operation < history->operations ? history->called[operation] : NEVER;
        while (sweep->open_count && history->returned[sweep->open[0]] < now)
            if (!return_earliest(sweep))
                return false;
        if (operation < history->operations)
            invoke(sweep, operation);
        uint64_t open_count = (uint64_t)sweep->open_count;
        sweep->is_too_large = sweep->pending_count + open_count * open_count / 2 > sweep->max_pending;
        if (sweep->is_too_large)
            return false;
    }
    struct window *windows = timeline->windows;
    windows[timeline->window_count] = (struct window){.first_pending = sweep->pending_count, .next_guarded = NO_WINDOW};
    for (int32_t window = timeline->window_count - 1; window >= 0; window--)
        if (windows[window].next_guarded == NO_WINDOW)
            windows[window].next_guarded = windows[window + 1].next_guarded;
    timeline->mask_words = (uint32_t)sweep->slot_count / 64 + 1;
    return true;
}

static enum build_status build_windows(struct timeline *timeline, uint64_t max_pending)
{
    size_t room = (size_t)timeline->history.operations + 1;
    struct sweep sweep = {
        .timeline = timeline, .max_pending = max_pending, .increase_until = ABSENT, .decrease_until = ABSENT};
    timeline->windows = malloc(room * sizeof *timeline->windows);
    timeline->slots = malloc(room * sizeof *timeline->slots);
    sweep.open = malloc(room * sizeof *sweep.open);
    sweep.free_slots = malloc(room * sizeof *sweep.free_slots);
    bool is_built = timeline->windows && timeline->slots && sweep.open && sweep.free_slots &&
                    map_create(&sweep.set_until, room) && sweep_operations(&sweep);
    free(sweep.open);
    free(sweep.free_slots);
    free(sweep.set_until.entries);
    return is_built ? BUILD_DONE : sweep.is_too_large ? BUILD_TOO_LARGE : BUILD_NO_MEMORY;
}

/* A read-only operation that never returned constrains nothing. */
static bool is_spare(const struct object_history *history, int32_t operation)
{
    return history->returned[operation] == NEVER && transition_of(history, operation)->effect != EFFECT_NONE;
}

static bool group_spares(struct timeline *timeline)
{
    const struct object_history *history = &timeline->history;
    size_t room = 1;
    for (int32_t operation = 0; operation < history->operations; operation++)
        room += is_spare(history, operation);
    struct number_map group_of_kind;
    struct spare_group *groups = timeline->groups = malloc(room * sizeof *groups);
    timeline->spares = malloc(room * sizeof *timeline->spares);
    if (!groups || !timeline->spares || !map_create(&group_of_kind, room))
        return false;
    for (int32_t operation = 0; operation < history->operations; operation++) {
        if (!is_spare(history, operation))
            continue;
        struct number_entry *entry = map_entry(&group_of_kind, history->kinds[operation]);
        if (entry->value == ABSENT) {
            *entry = (struct number_entry){history->kinds[operation], timeline->group_count++};
            groups[entry->value] = (struct spare_group){.kind = history->kinds[operation]};
        }
        groups[entry->value].count++;
    }
    int32_t end = 0;
    for (int32_t group = 0; group < timeline->group_count; group++) {
        end += groups[group].count;
        groups[group].first = end;
    }
    for (int32_t operation = history->operations - 1; operation >= 0; operation--)
        if (is_spare(history, operation))
            timeline->spares[--groups[map_entry(&group_of_kind, history->kinds[operation])->value].first] = operation;
    free(group_of_kind.entries);
    return true;
}

enum build_status timeline_build(struct timeline *timeline, uint64_t max_pending)
{
    enum build_status status = build_windows(timeline, max_pending);
    return status != BUILD_DONE || group_spares(timeline) ? status : BUILD_NO_MEMORY;
}

void timeline_free(struct timeline *timeline)
{
    free(timeline->windows);
    array_free(&timeline->pending);
    free(timeline->slots);
    free(timeline->groups);
    free(timeline->spares);
}
