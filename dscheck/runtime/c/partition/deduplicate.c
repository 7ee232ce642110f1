/* Duplicate detection. Candidates are looked up shard by shard, and the new ones are stored in the order of their
 * parents. */
#include "partition/internal.h"

static inline const word *candidate_at(const struct lane *lane, uint64_t number)
{
    return (const word *)lane->codes.data + number * lane->words;
}

static void order_by_shard(struct lane *lane)
{
    if (!widen_lane(lane))
        return;
    uint32_t *order = lane->order.data;
    memset(lane->begins, 0, sizeof lane->begins);
    for (uint32_t i = 0; i < lane->count; i++)
        lane->begins[key_begin(candidate_at(lane, i), lane->words) % SHARDS]++;
    for (unsigned shard = 0; shard < SHARDS; shard++)
        lane->begins[shard + 1] += lane->begins[shard];
    for (uint32_t i = lane->count; i-- > 0;)
        order[--lane->begins[key_begin(candidate_at(lane, i), lane->words) % SHARDS]] = i;
}

static void deduplicate_shards(struct lane *own)
{
    struct partition *partition = own->partition;
    struct lane *const end = partition->lanes + partition->options.threads;
    uint64_t fresh = 0;
    for (unsigned k; !halted(partition->search) && (k = partition->next_shard++) < SHARDS;) {
        struct shard *shard = &partition->shards[k];
        uint64_t candidates = 0;
        for (struct lane *lane = partition->lanes; lane < end; lane++)
            candidates += lane->begins[k + 1] - lane->begins[k];
        space_wake(&shard->old.space, candidates);
        for (struct lane *lane = partition->lanes; lane < end; lane++) {
            lane->fresh[k] =
                shard_add(&partition->supply, shard, lane->codes.data, lane->words, partition->codes.bits,
                          (uint32_t *)lane->order.data + lane->begins[k], lane->begins[k + 1] - lane->begins[k]);
            fresh += lane->fresh[k];
        }
        if (candidates > 0)
            space_rest(&shard->old.space);
    }
    os_lock(&partition->mutex);
    partition->fresh += fresh;
    os_unlock(&partition->mutex);
}

void partition_deduplicate(struct partition *partition)
{
    codes_tidy(&partition->codes);
    uint64_t candidates = 0;
    for (unsigned i = 0; i < partition->options.threads; i++)
        candidates += partition->lanes[i].count;
    partition->next_shard = 0;
    in_all_lanes(partition, order_by_shard, candidates / 64); /* sorting takes very little work per item */
    in_all_lanes(partition, deduplicate_shards, candidates);
}

/* --- storing ------------------------------------------------------------------------------------------------------ */

/* Append these candidates to the queue and the trail as one block each, and check them. */
static void store_block(struct lane *lane, const uint32_t *numbers, uint32_t count)
{
    struct partition *partition = lane->partition;
    const struct origin *origins = lane->origins.data;
    const unsigned bytes = (partition->codes.bits + 7) / 8;
    unsigned char trail[MAX_BLOCK_STATES * MAX_TRAIL_BYTES], *end = trail, *codes = NULL, *place = NULL;
    for (uint32_t i = 0; i < count; i++)
        end = trail_write(end, i > 0 ? origins[numbers[i - 1]].source : 0, origins[numbers[i]]);

    os_lock(&partition->mutex);
    const uint64_t first = partition->states;
    count = count < partition->max_count ? count : (uint32_t)partition->max_count;
    if (count > 0 && !halted(partition->search))
        codes = tape_append(&partition->supply, &partition->queue, &(struct block){first, count, count * bytes});
    if (codes)
        place = tape_append(&partition->supply, &partition->trail, &(struct block){first, count, (uint32_t)(end - trail)});
    if (place) {
        memcpy(place, trail, (size_t)(end - trail));
        partition->states += count;
        partition->max_count -= count;
    }
    os_unlock(&partition->mutex);

    for (uint32_t i = 0; place && i < count && !halted(partition->search); i++) {
        memcpy(codes + (size_t)i * bytes, candidate_at(lane, numbers[i]), bytes);
        codes_decode(&partition->codes, candidate_at(lane, numbers[i]), lane->state);
        check_state(lane->worker, position_of(partition, first + i), lane->state, partition->levels);
    }
}

static void store_fresh(struct lane *lane)
{
    const uint32_t *order = lane->order.data;
    word *is_fresh = lane->is_fresh.data;
    for (unsigned k = 0; k < SHARDS; k++)
        for (uint32_t i = lane->begins[k]; i < lane->begins[k] + lane->fresh[k]; i++)
            is_fresh[order[i] / 64] |= (word)1 << order[i] % 64;
    uint32_t numbers[MAX_BLOCK_STATES], count = 0;
    for (uint32_t i = 0; i <= lane->count / 64; i++) {
        for (; is_fresh[i]; is_fresh[i] &= is_fresh[i] - 1)
            numbers[count++] = 64 * i + (uint32_t)__builtin_ctzll(is_fresh[i]);
        if (count + 64 > MAX_BLOCK_STATES || i == lane->count / 64) {
            store_block(lane, numbers, count);
            count = 0;
        }
    }
}

void partition_store(struct partition *partition, uint64_t max_count)
{
    partition->max_count = max_count;
    if (max_count > 0)
        in_all_lanes(partition, store_fresh, partition->fresh);
    partition->fresh = 0;
    for (unsigned i = 0; i < partition->options.threads; i++)
        partition->lanes[i].count = 0;
}
