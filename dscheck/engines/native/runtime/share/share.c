/* How does a share begin and end, and what does it tell? */
#include <stdlib.h>

#include "share/lanes.h"

#define TWIN_BYTES ((uint64_t)256 << 10) /* of a lane: they stay in the cache */

static bool open_lane(struct share *share, unsigned number)
{
    struct lane *lane = &share->lanes[number];
    const unsigned words = share->search->words;
    *lane = (struct lane){.share = share, .worker = share->search->crew[number], .number = number,
                          .changed = PTHREAD_COND_INITIALIZER};
    lane->mailbags = calloc(share->options.shares, sizeof *lane->mailbags);
    /* A page of its own: no other thread writes beside it. */
    if (!lane->mailbags || !space_take(&share->supply, &lane->scratch, 4096 + 3 * words * sizeof(word), USED_OFTEN))
        return false;
    lane->state = lane->scratch.data;
    lane->code = lane->state + words;
    lane->next_code = lane->code + words;
    return space_take(&share->supply, &lane->twins, share->twins * (words + 1) * sizeof(word), USED_OFTEN);
}

static bool open_share(struct share *share)
{
    const struct share_options *options = &share->options;
    struct search *search = share->search;
    share->supply = (struct supply){.memory = &search->memory, .folder = options->folder, .halt = &search->halt};
    share->lanes = aligned_alloc(64, options->threads * sizeof *share->lanes);
    if (!share->lanes)
        return false;
    memset(share->lanes, 0, options->threads * sizeof *share->lanes);
    uint64_t bytes = round_bytes(share) / 2 < TWIN_BYTES ? round_bytes(share) / 2 : TWIN_BYTES;
    for (share->twins = 2; 2 * share->twins * (search->words + 1) * sizeof(word) <= bytes;)
        share->twins *= 2;
    for (unsigned i = 0; i < options->threads; i++)
        if (!open_lane(share, i))
            return false;
    start_threads(share);
    share->saved = calloc(options->piece_count + 1, sizeof *share->saved);
    return share->saved && codes_open(&share->codes, &share->supply, search->words, options->pieces, options->piece_count);
}

struct share *share_new(const struct model *model, const struct questions *questions, const struct share_options *options)
{
    /* Codes are cut to their first bytes, which have to be the low ones. */
    struct share *share = __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__ ? malloc(sizeof *share) : NULL;
    if (!share)
        return NULL;
    struct search_options judging = {.workers = options->threads, .store = STORE_NONE, .max_bytes = options->max_bytes};
    *share = (struct share){.options = *options, .mutex = PTHREAD_MUTEX_INITIALIZER};
    share->search = search_new(model, questions, &judging);
    if (!share->search)
        free(share);
    else if (open_share(share))
        return share;
    else
        share_free(share);
    return NULL;
}

void share_free(struct share *share)
{
    struct supply *supply = &share->supply;
    end_threads(share);
    for (unsigned i = 0; share->lanes && i < share->options.threads; i++) {
        struct lane *lane = &share->lanes[i];
        for (uint32_t to = 0; lane->mailbags && to < share->options.shares; to++)
            space_give(supply, &lane->mailbags[to].space);
        free(lane->mailbags);
        space_give(supply, &lane->scratch), space_give(supply, &lane->twins), space_give(supply, &lane->codes);
        space_give(supply, &lane->origins), space_give(supply, &lane->order), space_give(supply, &lane->is_fresh);
    }
    for (unsigned k = 0; k < SHARDS; k++)
        space_give(supply, &share->shards[k].old.space), space_give(supply, &share->shards[k].recent);
    tape_close(supply, &share->queue), tape_close(supply, &share->trail);
    codes_close(&share->codes);
    search_free(share->search);
    free(share->lanes), free(share->saved), free(share);
}

struct search *share_search(struct share *share)
{
    return share->search;
}

void share_tally(struct share *share, struct tally *tally)
{
    struct search *search = share->search;
    struct search_report report;
    search_get_report(search, &report);
    *tally = (struct tally){
        .status = (uint32_t)search->halt, .overflow = report.overflow, .found = waited_for(search),
        .edge_has_labels = search->edge_has_labels, .error = (uint64_t)share->supply.error, .states = share->states,
        .transitions = report.transitions, .expanded = share->expanded, .depth = report.depth,
        .waiting = share->level_end - share->expanded, .fresh = share->fresh, .bytes = report.bytes,
        .disk_bytes = share->supply.disk_bytes,
    };
}

void share_advance(struct share *share, const struct finding *findings)
{
    learn_findings(share->search, findings);
    settle_reached(share->search);
    share->search->depth = share->levels++;
    share->expanded = share->level_end;
    share->level_end = share->states;
    tape_forget(&share->supply, &share->queue, share->expanded);
}

uint64_t share_origin(struct share *share, uint64_t position, uint32_t *step)
{
    const uint64_t ordinal = position - position_of(share, 0);
    const struct block *block = tape_find(&share->trail, ordinal);
    const unsigned char *at = block->data;
    struct origin origin = {0, 0};
    for (uint64_t i = block->first; i <= ordinal; i++)
        origin = trail_read(&at, origin.source);
    *step = origin.step;
    return origin.source;
}

int share_step(struct share *share, word *state, uint32_t step)
{
    static const _Atomic int never = SEARCH_RUNNING;
    struct worker *worker = share->lanes->worker;
    /* Whatever ended the search, this state gets all its successors again. */
    worker->batches[0].labels.halt = &never;
    share->search->memory.most = UINT64_MAX;
    const struct labels *labels = peek_steps(worker, state);
    if (step >= labels->count)
        return 0;
    memcpy(state, labels->successors + (size_t)step * share->search->words, share->search->words * sizeof(word));
    return 1;
}
