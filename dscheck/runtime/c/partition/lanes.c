/* The thread pool of a partition, and the resizing of its buffers. A lane is the working data of one thread. */
#include "partition/internal.h"

#define MIN_ITEMS_PER_THREAD 128
#define RECENT_BYTES ((uint64_t)256 << 10)      /* per lane, so that they stay in the cache */
#define CACHED_ROUND ((uint64_t)1 << 20)      /* bytes; the candidates stay in the cache */
#define CLUSTER_ROUND ((uint64_t)16 << 20)     /* a round on a cluster takes milliseconds anyway */
#define LARGEST_ROUND ((uint64_t)1 << 30)     /* candidates and message sizes are 32-bit numbers */

static void run_lane(struct lane *lane)
{
    if (!halted(lane->partition->search))
        lane->partition->job(lane);
}

/* Threads persist between jobs, because a model may keep data per thread. */
static void *wait_for_jobs(void *argument)
{
    struct lane *lane = argument;
    struct partition *partition = lane->partition;
    os_lock(&partition->mutex);
    for (;;) {
        while (!lane->is_called)
            os_wait(&lane->changed, &partition->mutex);
        os_unlock(&partition->mutex);
        if (!partition->job)
            return NULL;
        run_lane(lane);
        os_lock(&partition->mutex);
        lane->is_called = false;
        os_wake_all(&lane->changed);
    }
}

static void call_threads(struct partition *partition, void (*job)(struct lane *), unsigned count)
{
    os_lock(&partition->mutex);
    partition->job = job;
    for (unsigned i = 0; i < count; i++) {
        partition->lanes[i].is_called = true;
        os_wake_all(&partition->lanes[i].changed);
    }
    os_unlock(&partition->mutex);
}

void start_threads(struct partition *partition)
{
    for (struct lane *lane = partition->lanes; partition->started + 1 < partition->options.threads;
         lane++, partition->started++)
        if (!os_thread_start(&lane->worker->thread, wait_for_jobs, lane))
            break;
}

void end_threads(struct partition *partition)
{
    call_threads(partition, NULL, partition->started);
    for (unsigned i = 0; i < partition->started; i++)
        os_thread_join(partition->lanes[i].worker->thread);
}

void in_all_lanes(struct partition *partition, void (*job)(struct lane *), uint64_t items)
{
    const unsigned called = items / MIN_ITEMS_PER_THREAD < partition->started ? (unsigned)(items / MIN_ITEMS_PER_THREAD)
                                                                              : partition->started;
    call_threads(partition, job, called);
    for (unsigned i = called; i < partition->options.threads; i++)
        run_lane(&partition->lanes[i]);
    os_lock(&partition->mutex);
    for (unsigned i = 0; i < called; i++)
        while (partition->lanes[i].is_called)
            os_wait(&partition->lanes[i].changed, &partition->mutex);
    os_unlock(&partition->mutex);
}

/* A round may read all files, so its size grows with them. Messages are copied in transit, which also takes memory. */
uint64_t round_bytes(const struct partition *partition)
{
    const struct partition_options *options = &partition->options;
    uint64_t wanted =
        (options->partitions > 1 ? CLUSTER_ROUND : CACHED_ROUND) + partition->supply.disk_bytes / options->threads;
    uint64_t max_count = options->max_bytes / (options->folder && options->partitions == 1 ? 6 : 32) / options->threads;
    max_count = max_count < LARGEST_ROUND ? max_count : LARGEST_ROUND;
    return wanted < max_count ? wanted : max_count;
}

bool widen_lane(struct lane *lane)
{
    struct supply *supply = &lane->partition->supply;
    const unsigned words = code_words(&lane->partition->codes);
    const uint64_t room = (uint64_t)lane->count + MAX_BLOCK_STATES / 8;
    if (room > UINT32_MAX)
        return supply_refuse(supply, SEARCH_NO_MEMORY);
    if (!space_extend(supply, &lane->codes, room * words * sizeof(word)) ||
        !space_extend(supply, &lane->origins, room * sizeof(struct origin)) ||
        !space_extend(supply, &lane->order, room * sizeof(uint32_t)) ||
        !space_extend(supply, &lane->is_fresh, (room / 64 + 1) * sizeof(word)))
        return false;
    word *codes = lane->codes.data;
    for (uint64_t number = lane->count; words != lane->words && number-- > 0;)
        for (unsigned i = words; i-- > 0;)
            codes[number * words + i] = i < lane->words ? codes[number * lane->words + i] : 0;
    lane->words = words;
    lane->room = (uint32_t)room;
    return true;
}

bool reset_recent(struct partition *partition)
{
    const uint64_t entry_bytes = (partition->search->words + 1) * sizeof(word);
    const uint64_t bytes = round_bytes(partition) / 2 < RECENT_BYTES ? round_bytes(partition) / 2 : RECENT_BYTES;
    for (partition->recent = 2; 2 * partition->recent * entry_bytes <= bytes;)
        partition->recent *= 2;
    for (struct lane *lane = partition->lanes; lane < partition->lanes + partition->options.threads; lane++) {
        space_give(&partition->supply, &lane->recent);
        if (!space_take(&partition->supply, &lane->recent, partition->recent * entry_bytes, USED_OFTEN))
            return false;
    }
    return true;
}

static bool widen_outbox(struct partition *partition, struct buffer *outbox, size_t old_bytes)
{
    const size_t bytes = entry_bytes_of(partition->search->words);
    const uint64_t count = outbox->bytes / old_bytes;
    if (!space_extend(&partition->supply, &outbox->space, count * bytes))
        return false;
    unsigned char *entries = outbox->space.data;
    for (uint64_t i = count; i-- > 0;) {
        memmove(entries + i * bytes, entries + i * old_bytes, old_bytes);
        memset(entries + i * bytes + old_bytes, 0, bytes - old_bytes);
    }
    outbox->bytes = count * bytes;
    return true;
}

bool widen_partition(struct partition *partition)
{
    const unsigned old_words = partition->search->words;
    if (old_words == encoding_words(partition->program->encoding))
        return true;
    if (!widen_states(partition->search))
        return false;
    partition->codes.words = partition->search->words;
    for (struct lane *lane = partition->lanes; lane < partition->lanes + partition->options.threads; lane++)
        for (uint32_t to = 0; to < partition->options.partitions; to++)
            if (!widen_outbox(partition, &lane->outboxes[to], entry_bytes_of(old_words)))
                return false;
    return reset_recent(partition);
}
