/* Saving and restoring a paused search: its arrays and a summary. The index is rebuilt from the states. */
#include <stdlib.h>

#include "search/internal.h"

#define SUMMARY "summary"
#define MAGIC UINT64_C(0x31766b6863637364) /* "dscchkv1" */

/* The header of the summary. It is followed by the findings, `reached`, `fired`, `branches` and the ranges. */
struct head {
    uint64_t magic, words, kind, rules, branches, counters, always, queried, steps, findings, pending, bounds, edges_kept,
        fair, progress;
    uint64_t depth, initial, stored, transitions, expanded, probes;
    uint64_t positions, edges, weights, obligation_lists, obligation_items, marked, marked_items;
    uint64_t level_ranges, holes, history_ranges, history_levels;
};

static struct head describe(struct search *search)
{
    struct search_report report;
    search_get_report(search, &report);
    const struct model *model = search->model;
    return (struct head){
        .magic = MAGIC, .words = search->words, .kind = search->kind, .rules = model->rules, .branches = model->branches,
        .counters = model->counters, .always = model->always, .queried = model->queried, .steps = model->steps,
        .findings = search->numbers.count, .pending = search->queries.pending_count,
        .bounds = search->queries.bound_count, .edges_kept = search->options.keep_edges != 0,
        .fair = model->fair, .progress = search->queries.progress_count,
        .depth = report.depth, .initial = search->initial, .stored = report.states,
        .transitions = report.transitions, .expanded = report.states - report.queue, .probes = report.probes,
        .positions = atomic_load(&search->states.next),
        .edges = search->record.next, .weights = search->record.increments.count,
        .obligation_lists = search->obligation_lists.count, .obligation_items = search->obligation_lists.used,
        .marked = search->marked.count, .marked_items = search->marked.used,
        .level_ranges = search->level.count, .history_ranges = search->history.count,
        .history_levels = search->history_levels,
    };
}

/* A saved array. The items before `from` have not changed since the previous checkpoint. */
struct kept {
    const char *name;
    struct region *region;
    uint64_t items, from;
};

static uint32_t list_kept(struct search *search, const struct head *head, struct kept kept[SEARCH_PARTS])
{
    struct record *record = &search->record;
    struct lists *obligation_lists = &search->obligation_lists, *marked = &search->marked;
    const bool edges = search->options.keep_edges, fair = search->model->fair;
    uint64_t positions = head->positions, least = search->kept_positions;
    /* The frontier of the previous checkpoint has gained edges since. */
    uint64_t expanded = least < search->kept_level ? least : search->kept_level;
    const struct {
        bool is_present;
        struct kept array;
    } all[] = {
        {true, {search->kind == STORE_PLAIN ? "states" : "fingerprints", &search->states.keys, positions, least}},
        {true, {"parents", &search->parents, positions, least}},
        {search->kind == STORE_FINGERPRINT, {"frontier", &search->frontier, positions, expanded}},
        {edges, {"first", &record->first, positions, expanded}},
        {edges, {"degree", &record->degree, positions, expanded}},
        {edges, {"edges", &record->edges, head->edges, search->kept_edges}},
        {edges && record->counters > 0,
         {"increments", &record->increments.items, head->weights, search->kept_weights}},
        {fair, {"marks", &search->marks, positions, expanded}},
        {fair, {"owed begins", &obligation_lists->begins, head->obligation_lists + 1, search->kept_obligation_lists}},
        {fair, {"owed items", &obligation_lists->items, head->obligation_items, search->kept_obligation_items}},
        {fair, {"marked begins", &marked->begins, head->marked + 1, search->kept_marked}},
        {fair, {"marked items", &marked->items, head->marked_items, search->kept_marked_items}},
    };
    uint32_t count = 0;
    for (size_t i = 0; i < sizeof all / sizeof *all; i++)
        if (all[i].is_present)
            kept[count++] = all[i].array;
    return count;
}

/* --- writing ------------------------------------------------------------------------------------------------------ */

static bool put(struct search *search, const void *data, size_t bytes)
{
    if (!array_reserve(&search->summary, search->summary_bytes + bytes, 1))
        return false;
    if (bytes > 0)
        memcpy((uint8_t *)search->summary.data + search->summary_bytes, data, bytes);
    search->summary_bytes += bytes;
    return true;
}

/* Collect the positions that are allocated but unused: holes, and the rest of each worker's range. */
static bool unused_positions(struct search *search, struct spans *unused)
{
    bool ok = spans_add_all(unused, &search->states.holes);
    for (unsigned i = 0; i < search->workers; i++) {
        const struct cursor *cursor = &search->worker_list[i]->states;
        ok = ok && spans_add(unused, cursor->next, cursor->end);
    }
    return ok && spans_order(unused);
}

static bool put_ranges(struct search *search, const struct spans *spans)
{
    return put(search, spans->ranges, spans->count * sizeof *spans->ranges);
}

static bool summarise(struct search *search, struct head *head, const struct spans *holes)
{
    head->holes = holes->count;
    search->summary_bytes = 0;
    return put(search, head, sizeof *head) &&
           put(search, search->findings, search->numbers.count * sizeof *search->findings) &&
           put(search, (const void *)search->reached, search->queries.pending_count) &&
           put(search, search_fired(search), search->model->rules * sizeof *search->fired) &&
           put(search, search_branches(search), 2 * (size_t)search->model->branches) &&
           put(search, search->history_ends.data, search->history_levels * sizeof(uint64_t)) &&
           put_ranges(search, &search->level) && put_ranges(search, holes) && put_ranges(search, &search->history);
}

static uint64_t first_unused(const struct spans *unused, uint64_t next)
{
    return unused->count > 0 ? unused->ranges[0].begin : next;
}

uint32_t search_parts(struct search *search, struct part *parts, uint32_t room)
{
    if (search->bounds && search->kind == STORE_FINGERPRINT)
        return 0;
    struct spans holes = {0};
    struct head head = describe(search);
    struct kept kept[SEARCH_PARTS];
    uint32_t count = 0;
    if (unused_positions(search, &holes) && summarise(search, &head, &holes)) {
        for (uint32_t arrays = list_kept(search, &head, kept); count < arrays && count < room; count++) {
            const struct kept *saved = &kept[count];
            parts[count] = (struct part){saved->name, saved->region->item_bytes, saved->items,
                                         saved->from < saved->items ? saved->from : saved->items, saved->region->data};
        }
        if (count < room)
            parts[count++] = (struct part){SUMMARY, 1, search->summary_bytes, 0, search->summary.data};
        search->kept_positions = first_unused(&holes, head.positions);
        search->kept_level = search->level.count > 0 ? search->level.ranges[0].begin : search->kept_positions;
        search->kept_weights = head.weights;
        search->kept_edges = head.edges;
        search->kept_obligation_lists = head.obligation_lists, search->kept_obligation_items = head.obligation_items;
        search->kept_marked = head.marked, search->kept_marked_items = head.marked_items;
        for (unsigned i = 0; i < search->workers; i++)
            if (search->worker_list[i]->edge_cursor.next < search->worker_list[i]->edge_cursor.end &&
                search->worker_list[i]->edge_cursor.next < search->kept_edges)
                search->kept_edges = search->worker_list[i]->edge_cursor.next;
    }
    spans_free(&holes);
    return count;
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

struct reader {
    const uint8_t *data;
    uint64_t left;
};

static bool get(struct reader *reader, void *data, uint64_t count, uint64_t item_bytes)
{
    if (count > reader->left / item_bytes)
        return false;
    if (count > 0)
        memcpy(data, reader->data, count * item_bytes);
    reader->data += count * item_bytes;
    reader->left -= count * item_bytes;
    return true;
}

static bool get_ranges(struct reader *reader, struct spans *spans, uint64_t count, uint64_t positions)
{
    for (uint64_t i = 0; i < count; i++) {
        struct range range;
        if (!get(reader, &range, 1, sizeof range) || range.begin >= range.end || range.end > positions ||
            !spans_add(spans, range.begin, range.end))
            return false;
    }
    return true;
}

static bool get_history(struct search *search, struct reader *reader, const struct head *head)
{
    uint64_t levels = head->history_levels, before = 0;
    if (levels > reader->left / sizeof before || !array_reserve(&search->history_ends, levels + 1, sizeof before) ||
        !get(reader, search->history_ends.data, levels, sizeof before))
        return false;
    search->history_levels = levels;
    const uint64_t *ends = search->history_ends.data;
    for (uint64_t depth = 0; depth < levels; before = ends[depth++])
        if (ends[depth] < before || ends[depth] > head->history_ranges)
            return false;
    return true;
}

static void restore_findings(struct search *search)
{
    for (uint32_t number = 0; number < search->numbers.count; number++)
        if (search->findings[number].found)
            atomic_store(&search->finding_lengths[number], search->findings[number].length);
    uint32_t pending = 0;
    for (uint32_t i = 0; i < search->queries.pending_count; i++)
        pending += !atomic_load(&search->reached[i]);
    atomic_store(&search->pending, pending);
}

static bool read_summary(struct search *search, struct reader *reader, struct head *head)
{
    struct head own = describe(search);
    if (!get(reader, head, 1, sizeof *head) || memcmp(head, &own, offsetof(struct head, depth)) != 0 ||
        head->positions > search->states.keys.items || head->weights > UINT32_MAX ||
        head->obligation_lists > UINT32_MAX || head->marked > UINT32_MAX)
        return false;
    struct worker *worker = search->worker_list[0];
    if (!get(reader, search->findings, search->numbers.count, sizeof *search->findings) ||
        !get(reader, (void *)search->reached, search->queries.pending_count, 1) ||
        !get(reader, worker->fired, search->model->rules, sizeof *worker->fired) ||
        !get(reader, worker->branches, 2 * (uint64_t)search->model->branches, 1) ||
        !get_history(search, reader, head) ||
        !get_ranges(reader, &search->level, head->level_ranges, head->positions) ||
        !get_ranges(reader, &search->states.holes, head->holes, head->positions) ||
        !get_ranges(reader, &search->history, head->history_ranges, head->positions) ||
        !spans_add_all(&search->restored, &search->level))
        return false;
    atomic_store(&search->depth, head->depth);
    search->initial = head->initial;
    atomic_store(&worker->stored, head->stored);
    atomic_store(&worker->transitions, head->transitions);
    atomic_store(&worker->expanded, head->expanded);
    atomic_store(&worker->probes, head->probes);
    restore_findings(search);
    return reader->left == 0 && spans_order(&search->level) && spans_order(&search->restored);
}

static bool fill_region(struct region *region, const struct part *part, uint64_t items)
{
    if (part->bytes_per_item != region->item_bytes || part->items < items ||
        region_commit(region, items) != SEARCH_RUNNING)
        return false;
    if (items > 0)
        memcpy(region->data, part->data, items * region->item_bytes);
    return true;
}

/* Restore the states of the current level. All others count as dropped and get no memory. */
static bool fill_frontier(struct search *search, const struct part *part, uint64_t positions)
{
    struct region *frontier = &search->frontier;
    struct spans kept = {0}, dropped = {0};
    if (part->bytes_per_item != frontier->item_bytes || part->items < positions)
        return false;
    uint64_t limit = search->memory.limit;
    search->memory.limit = UINT64_MAX; /* temporarily, until the gaps are released */
    bool filled = region_commit(frontier, positions) == SEARCH_RUNNING;
    search->memory.limit = limit;
    filled = filled && spans_add_all(&kept, &search->states.holes) && spans_add_all(&kept, &search->level);
    filled = filled && spans_order(&kept) && spans_between(&kept, (uint32_t)positions, &dropped);
    for (size_t i = 0; filled && i < dropped.count; i++)
        drop_states(search, dropped.ranges[i]);
    for (size_t i = 0; filled && i < search->level.count; i++) {
        struct range range = search->level.ranges[i];
        memcpy(item_at(frontier, range.begin), (const unsigned char *)part->data + range.begin * frontier->item_bytes,
               (range.end - range.begin) * frontier->item_bytes);
    }
    spans_free(&kept);
    spans_free(&dropped);
    return filled && atomic_load(&search->memory.used) <= limit;
}

static const struct part *part_named(const char *name, const struct part *parts, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        if (strcmp(parts[i].name, name) == 0)
            return &parts[i];
    return NULL;
}

int search_restore(struct search *search, const struct part *parts, uint32_t count)
{
    const struct part *summary = part_named(SUMMARY, parts, count);
    struct head head;
    if (search->status != SEARCH_RUNNING || search->started || !summary ||
        !read_summary(search, &(struct reader){summary->data, summary->items}, &head))
        return 0;
    struct kept kept[SEARCH_PARTS];
    uint32_t arrays = list_kept(search, &head, kept);
    if (count != arrays + 1)
        return 0;
    for (uint32_t i = 0; i < arrays; i++) {
        const struct part *part = part_named(kept[i].name, parts, count);
        if (!part || !(kept[i].region == &search->frontier ? fill_frontier(search, part, head.positions)
                                                            : fill_region(kept[i].region, part, kept[i].items)))
            return 0;
    }
    atomic_store(&search->states.next, head.positions);
    search->record.next = head.edges;
    if (search->options.keep_edges && !record_restore_weights(&search->record, (uint32_t)head.weights))
        return 0;
    if (search->model->fair &&
        (!lists_restore(&search->obligation_lists, (uint32_t)head.obligation_lists, head.obligation_items) ||
         !lists_restore(&search->marked, (uint32_t)head.marked, head.marked_items)))
        return 0;
    search->restored_positions = head.positions;
    search->replay = search->bounds != NULL;
    return store_index(&search->states) == SEARCH_RUNNING && store_fill(&search->states, NULL, 0);
}
