/* Creating and freeing a partition, advancing its level, and reading its status. */
#include <stdlib.h>

#include "partition/internal.h"

static bool open_lane(struct partition *partition, unsigned number)
{
    struct lane *lane = &partition->lanes[number];
    const unsigned words = encoding_max_words(partition->program->encoding);
    *lane = (struct lane){.partition = partition, .worker = partition->search->worker_list[number], .number = number};
    os_condition_init(&lane->changed);
    lane->outboxes = calloc(partition->options.partitions, sizeof *lane->outboxes);
    /* A separate page avoids false sharing. */
    if (!lane->outboxes || !space_take(&partition->supply, &lane->scratch, 4096 + 4 * words * sizeof(word), USED_OFTEN))
        return false;
    lane->state = lane->scratch.data;
    lane->code = lane->state + words;
    lane->next_code = lane->code + words;
    return decoder_open(&lane->decoder, partition->program->encoding, (value *)(lane->next_code + words));
}

static bool open_partition(struct partition *partition)
{
    const struct partition_options *options = &partition->options;
    struct search *search = partition->search;
    partition->supply = (struct supply){.memory = &search->memory, .folder = options->folder, .halt = &search->halt};
    partition->lanes = os_alloc_aligned(options->threads * sizeof *partition->lanes);
    partition->mirrors = calloc(options->partitions, sizeof *partition->mirrors);
    if (!partition->lanes || !partition->mirrors)
        return false;
    for (unsigned i = 0; i < options->threads; i++)
        if (!open_lane(partition, i))
            return false;
    start_threads(partition);
    const struct program *program = partition->program;
    const int32_t *groups = options->collapse ? program->code + program->parts.groups : NULL;
    return reset_recent(partition) && codes_open(&partition->codes, &partition->supply, program->encoding, groups);
}

struct partition *partition_new(struct program *program, const struct queries *queries,
                                const struct partition_options *options)
{
    /* Codes are truncated to their first bytes, which requires a little-endian CPU. */
    struct partition *partition = __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__ ? malloc(sizeof *partition) : NULL;
    if (!partition)
        return NULL;
    struct search_options search_options = {
        .workers = options->threads, .store = STORE_NONE, .max_bytes = options->max_bytes};
    *partition = (struct partition){.options = *options, .program = program};
    os_mutex_init(&partition->mutex);
    partition->search = search_new(&program->model, queries, &search_options);
    if (!partition->search)
        free(partition);
    else if (open_partition(partition))
        return partition;
    else
        partition_free(partition);
    return NULL;
}

void partition_free(struct partition *partition)
{
    struct supply *supply = &partition->supply;
    end_threads(partition);
    for (unsigned i = 0; partition->lanes && i < partition->options.threads; i++) {
        struct lane *lane = &partition->lanes[i];
        for (uint32_t to = 0; lane->outboxes && to < partition->options.partitions; to++)
            space_give(supply, &lane->outboxes[to].space);
        free(lane->outboxes);
        decoder_close(&lane->decoder);
        space_give(supply, &lane->scratch), space_give(supply, &lane->recent), space_give(supply, &lane->codes);
        space_give(supply, &lane->origins), space_give(supply, &lane->order), space_give(supply, &lane->is_fresh);
    }
    for (unsigned k = 0; k < SHARDS; k++)
        space_give(supply, &partition->shards[k].old.space), space_give(supply, &partition->shards[k].recent);
    tape_close(supply, &partition->queue), tape_close(supply, &partition->trail);
    for (uint32_t sender = 0; partition->mirrors && sender < partition->options.partitions; sender++)
        encoding_free(partition->mirrors[sender]);
    space_give(supply, &partition->exported.space);
    codes_close(&partition->codes);
    search_free(partition->search);
    os_free_aligned(partition->lanes);
    free(partition->mirrors);
    free(partition);
}

struct search *partition_search(struct partition *partition)
{
    return partition->search;
}

void partition_get_status(struct partition *partition, struct partition_status *status)
{
    struct search *search = partition->search;
    struct search_report report;
    search_get_report(search, &report);
    *status = (struct partition_status){
        .status = (uint32_t)search->halt, .overflow = report.overflow, .found = has_stopping_finding(search),
        .has_steps_at_limit = search->has_steps_at_limit, .error = (uint64_t)partition->supply.error, .states = partition->states,
        .transitions = report.transitions, .expanded = partition->expanded, .depth = report.depth,
        .waiting = partition->level_end - partition->expanded, .fresh = partition->fresh, .bytes = report.bytes,
        .disk_bytes = partition->supply.disk_bytes,
    };
}

void partition_advance(struct partition *partition, const struct finding *findings)
{
    merge_findings(partition->search, findings);
    settle_reached(partition->search);
    partition->search->depth = partition->levels++;
    partition->expanded = partition->level_end;
    partition->level_end = partition->states;
    tape_forget(&partition->supply, &partition->queue, partition->expanded);
}

uint64_t partition_origin(struct partition *partition, uint64_t position, uint32_t *step)
{
    const uint64_t ordinal = position - position_of(partition, 0);
    const struct block *block = tape_find(&partition->trail, ordinal);
    const unsigned char *at = block->data;
    struct origin origin = {0, 0};
    for (uint64_t i = block->first; i <= ordinal; i++)
        origin = trail_read(&at, origin.source);
    *step = origin.step;
    return origin.source;
}
