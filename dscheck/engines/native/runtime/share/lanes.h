/* What is a share made of? Shared by the files of this room; nobody else includes it. */
#ifndef DSCHECK_LANES_H
#define DSCHECK_LANES_H

#include "compact/codes.h"
#include "compact/shard.h"
#include "compact/tape.h"
#include "compact/trail.h"
#include "search/machine.h"

#define MOST_IN_BLOCK 2048

/* Letters for another share: each a state and its origin. */
struct mailbag {
    struct space space;
    uint64_t bytes;
};

/* What one thread works with. */
struct lane {
    _Alignas(64) struct share *share;
    struct worker *worker;
    unsigned number;
    bool is_called;                   /* has its thread a job? */
    pthread_cond_t changed;
    word *state, *code, *next_code;   /* room for one each, in `scratch` */
    struct space scratch;
    struct space twins;               /* by hash, a successor that was met lately: its hash, and itself */
    struct mailbag *mailbags;         /* per share */
    uint64_t mailed;                  /* bytes, in this round */

    /* the candidates of the round */
    uint32_t count, room;
    unsigned words;                   /* of each code here */
    struct space codes, origins;
    struct space order;               /* their numbers, shard by shard; once they are sifted, the new ones first */
    uint32_t begins[SHARDS + 1], fresh[SHARDS];
    struct space is_fresh;            /* a bit each */
};

struct share {
    struct share_options options;
    struct search *search;            /* expands, judges and counts */
    struct supply supply;
    struct codes codes;
    struct shard shards[SHARDS];
    struct lane *lanes;
    unsigned started;                 /* lanes that have a thread; the caller works in the others */
    unsigned twins;                   /* in each lane; a power of two */

    pthread_mutex_t mutex;            /* of what follows, while threads work */
    struct tape queue, trail;         /* codes of the states that wait; origins of all */
    uint64_t expanded, level_end, states; /* ordinals: up to where they are expanded, of this level, kept */
    uint64_t levels;                  /* that are complete: the depth of the states that are being found */
    uint64_t fresh;
    uint32_t *saved;                  /* per part: values that are in the journal */

    /* of the call that is being served */
    void (*job)(struct lane *);
    _Atomic unsigned next_shard;
    bool at_edge;
    const unsigned char *mail;
    uint64_t letters;
    uint64_t most;                    /* states that may still be kept */
};

static inline uint64_t position_of(const struct share *share, uint64_t ordinal)
{
    return (uint64_t)share->options.number << ORDINAL_BITS | ordinal;
}

static inline size_t letter_bytes(const struct share *share)
{
    return share->search->words * sizeof(word) + sizeof(struct origin);
}

static inline size_t candidate_bytes(const struct lane *lane)
{
    return lane->words * sizeof(word) + sizeof(struct origin) + sizeof(uint32_t);
}

/* lanes.c */
void start_threads(struct share *);
void end_threads(struct share *);
/* Do the job in every lane: on threads, if there are enough items to pay for them. Nothing once the search has to end. */
void in_all_lanes(struct share *, void (*job)(struct lane *), uint64_t items);
/* What the candidates and the mail of a lane may take in one round. */
uint64_t round_bytes(const struct share *);
/* Make room for more candidates, with codes as long as they are now. False when the search has to end. */
bool widen_lane(struct lane *);

static inline bool add_candidate(struct lane *lane, const word *code, struct origin origin)
{
    if ((lane->count == lane->room || lane->words != code_words(&lane->share->codes)) && !widen_lane(lane))
        return false;
    word *place = (word *)lane->codes.data + (uint64_t)lane->count * lane->words;
    for (unsigned i = 0; i < lane->words; i++)
        place[i] = code[i];
    ((struct origin *)lane->origins.data)[lane->count++] = origin;
    return true;
}

/* A code of a block of the queue becomes that of the lane. */
static inline void read_code(struct lane *lane, const unsigned char *data, unsigned bytes)
{
    for (unsigned i = bytes / 8; i < lane->share->search->words; i++)
        lane->code[i] = 0;
    memcpy(lane->code, data, bytes);
}

#endif
