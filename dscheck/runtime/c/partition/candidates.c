/* Expansion in a partition. Each successor becomes a candidate in the partition that owns it. */
#include "partition/internal.h"

#define CLAIMED 128 /* states that a thread claims together */

void partition_seed(struct partition *partition)
{
    struct lane *lane = partition->lanes;
    for (uint32_t i = 0; i < program_initial_count(partition->program) && !halted(partition->search); i++) {
        (void)program_pack(partition->program, program_initial_row(partition->program, i), lane->state);
        if (owner_of(lane, lane->state) == partition->options.number &&
            codes_encode(&partition->codes, lane->state, NULL, lane->code))
            (void)add_candidate(lane, lane->code, (struct origin){NO_SOURCE, i});
    }
}

static bool add_to_outbox(struct lane *lane, struct buffer *outbox, const word *state, struct origin origin)
{
    const size_t bytes = entry_bytes_of(lane->partition->search->words);
    if (!space_extend(&lane->partition->supply, &outbox->space, outbox->bytes + bytes))
        return false;
    unsigned char *entry = (unsigned char *)outbox->space.data + outbox->bytes;
    memcpy(entry, &origin, sizeof origin);
    memcpy(entry + sizeof origin, state, bytes - sizeof origin);
    outbox->bytes += bytes;
    lane->outbox_bytes += bytes;
    return true;
}

/* Neighbouring states share successors, and filtering them out here is cheaper than looking them up. */
ALWAYS_INLINE bool is_recent(struct lane *lane, const word *state, uint64_t hash, unsigned words)
{
    word *slot = (word *)lane->recent.data + (hash & (lane->partition->recent - 1)) * (words + 1);
    if (slot[0] == (hash | 1) && same_key(slot + 1, state, words))
        return true;
    slot[0] = hash | 1;
    memcpy(slot + 1, state, words * sizeof(word));
    return false;
}

ALWAYS_INLINE bool route_successors(struct lane *lane, const struct labels *labels, uint64_t source, unsigned words)
{
    struct partition *partition = lane->partition;
    const word *successor = labels->successors;
    for (struct origin origin = {source, 0}; origin.step < labels->count; origin.step++, successor += words) {
        uint64_t hash = hash_words(successor, words);
        if (is_recent(lane, successor, hash, words))
            continue;
        uint32_t owner = owner_of(lane, successor);
        if (owner != partition->options.number) {
            if (!add_to_outbox(lane, &lane->outboxes[owner], successor, origin))
                return false;
            continue;
        }
        memcpy(lane->next_code, lane->code, words * sizeof(word));
        if (!codes_encode(&partition->codes, successor, lane->state, lane->next_code) ||
            !add_candidate(lane, lane->next_code, origin))
            return false;
    }
    return true;
}

/* Give the lane the next states of the level. Returns false if there are none, or its round is full. */
static bool claim(struct lane *lane)
{
    struct partition *partition = lane->partition;
    if (partition->search->too_narrow || lane->count * candidate_bytes(lane) + lane->outbox_bytes > round_bytes(partition))
        return false;
    os_lock(&partition->mutex);
    if (partition->expanded < partition->level_end) {
        lane->next = partition->expanded;
        lane->block = tape_find(&partition->queue, lane->next);
        uint64_t left = lane->block->first + lane->block->count - lane->next;
        partition->expanded += left < CLAIMED ? left : CLAIMED;
        lane->end = partition->expanded;
    }
    os_unlock(&partition->mutex);
    return lane->next < lane->end;
}

/* Returns false if the search has halted, or the states must be widened first. */
static bool expand_next(struct lane *lane)
{
    struct partition *partition = lane->partition;
    struct labels *labels = &lane->worker->batches[0].labels;
    const struct block *block = lane->block;
    const unsigned bytes = block->bytes / block->count;
    const uint64_t position = position_of(partition, lane->next);
    read_code(lane, block->data + (lane->next - block->first) * bytes, bytes);
    codes_decode(&partition->codes, lane->code, lane->state);
    labels->count = 0;
    if (partition->at_depth_limit)
        return check_at_depth_limit(lane->worker, position, lane->state);
    return take_steps(lane->worker, labels, position, lane->state) &&
           WITH_WIDTH(partition->search->words, route_successors, lane, labels, position);
}

static void expand_some(struct lane *lane)
{
    while (!halted(lane->partition->search) && (lane->next < lane->end || claim(lane)) && expand_next(lane))
        lane->next++;
}

void partition_expand(struct partition *partition, uint32_t at_depth_limit)
{
    for (struct lane *lane = partition->lanes; lane < partition->lanes + partition->options.threads; lane++) {
        lane->outbox_bytes = 0;
        for (uint32_t to = 0; to < partition->options.partitions; to++)
            lane->outboxes[to].bytes = 0;
    }
    partition->at_depth_limit = at_depth_limit;
    do
        in_all_lanes(partition, expand_some, partition->level_end - partition->expanded);
    while (partition->search->too_narrow && !halted(partition->search) && widen_partition(partition));
    tape_forget(&partition->supply, &partition->queue, partition->expanded);
}

const void *partition_outbox(struct partition *partition, uint32_t thread, uint32_t to, uint64_t *bytes)
{
    *bytes = partition->lanes[thread].outboxes[to].bytes;
    return partition->lanes[thread].outboxes[to].space.data;
}
