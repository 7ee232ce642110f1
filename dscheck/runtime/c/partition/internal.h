/* The internals of a partition, shared by the files of this folder. */
#ifndef DSCHECK_PARTITION_INTERNAL_H
#define DSCHECK_PARTITION_INTERNAL_H

#include "compact/codes.h"
#include "compact/shard.h"
#include "compact/tape.h"
#include "compact/trail.h"
#include "program/context.h"
#include "search/internal.h"
#include "partition.h"

#define MAX_BLOCK_STATES 2048
#define RECENT_HASHES 1024

/* A growing byte buffer. An outbox holds entries of an origin and a state. */
struct buffer {
    struct space space;
    uint64_t bytes;
};

/* The entries of the message that is being received. */
struct inbox {
    const struct encoding *mirror;
    const unsigned char *entries;
    uint64_t count;
    unsigned words;
};

struct value_hash {
    value value;
    uint32_t hash;
};

/* The working data of one thread. */
struct lane {
    _Alignas(64) struct partition *partition;
    struct worker *worker;
    unsigned number;
    bool is_called;                   /* whether its thread has a job */
    os_condition changed;
    word *state, *code, *next_code;   /* room for one each, in `scratch` */
    struct space scratch;
    struct space recent;               /* a direct-mapped filter of recent successors and their hashes */
    struct buffer *outboxes;         /* per partition */
    uint64_t outbox_bytes;                  /* bytes, in this round */

    /* the states that it has claimed and not yet expanded, by ordinal */
    const struct block *block;
    uint64_t next, end;

    /* for `owner_of` */
    struct decoder decoder;
    uint64_t state_hash;              /* of the state of the decoder */
    struct value_hash recent_hashes[RECENT_HASHES];

    /* the candidates of the round */
    uint32_t count, room;
    unsigned words;                   /* of each code here */
    struct space codes, origins;
    struct space order;               /* their indices by shard; after deduplication, the new ones first */
    uint32_t begins[SHARDS + 1], fresh[SHARDS];
    struct space is_fresh;            /* a bit each */
};

struct partition {
    struct partition_options options;
    struct search *search;            /* expands, checks and counts */
    struct program *program;
    struct encoding **mirrors;        /* per sender: its encoding, with this partition's codes as values */
    struct buffer exported;          /* the output of `export_codes` */
    uint64_t codes_sent, codes_saved; /* entries of the encoding's log that were sent, and journalled */
    struct supply supply;
    struct codes codes;
    struct shard shards[SHARDS];
    struct lane *lanes;
    unsigned started;                 /* lanes that have a thread; the caller works in the others */
    unsigned recent;                   /* the size of each lane's filter; a power of two */

    os_mutex mutex;                   /* protects the following fields while threads work */
    struct tape queue, trail;         /* the codes of unexpanded states, and the origins of all */
    uint64_t expanded, level_end, states; /* the ordinals at which the expanded states, the level and all states end */
    uint64_t levels;                  /* complete levels, which is the depth of new states */
    uint64_t fresh;

    /* the arguments of the current call */
    void (*job)(struct lane *);
    _Atomic unsigned next_shard;
    bool at_depth_limit;
    struct inbox inbox;
    uint64_t max_count;                    /* states that may still be stored */
};

static inline uint64_t position_of(const struct partition *partition, uint64_t ordinal)
{
    return (uint64_t)partition->options.number << ORDINAL_BITS | ordinal;
}

static inline size_t entry_bytes_of(unsigned words)
{
    return words * sizeof(word) + sizeof(struct origin);
}

static inline size_t candidate_bytes(const struct lane *lane)
{
    return lane->words * sizeof(word) + sizeof(struct origin) + sizeof(uint32_t);
}

/* The functions that return bool return false if the search has halted. */

/* exchange.c */
uint32_t owner_of(struct lane *, const word *state);
/* Write the codes from entry `*exported` of the log on into `partition->exported`, and advance `*exported`. */
bool export_codes(struct partition *, uint64_t *exported);
/* Give exported values local codes, and record these in `mirror` unless it is NULL. */
bool import_codes(struct partition *, const void *exported, struct encoding *mirror);

/* lanes.c */
/* Allocate empty tables of recent successors for the current width. */
bool reset_recent(struct partition *);
/* Adapt all buffers to the width that states need now. Stored codes are not affected. */
bool widen_partition(struct partition *);
void start_threads(struct partition *);
void end_threads(struct partition *);
/* Run a job in every lane, on threads if there are enough items. Does nothing once the search has halted. */
void in_all_lanes(struct partition *, void (*job)(struct lane *), uint64_t items);
/* The bytes that the candidates and outboxes of a lane may take in one round. */
uint64_t round_bytes(const struct partition *);
/* Make room for more candidates, at the current code length. */
bool widen_lane(struct lane *);

static inline bool add_candidate(struct lane *lane, const word *code, struct origin origin)
{
    if ((lane->count == lane->room || lane->words != code_words(&lane->partition->codes)) && !widen_lane(lane))
        return false;
    word *place = (word *)lane->codes.data + (uint64_t)lane->count * lane->words;
    for (unsigned i = 0; i < lane->words; i++)
        place[i] = code[i];
    ((struct origin *)lane->origins.data)[lane->count++] = origin;
    return true;
}

/* Load a code from a block of the queue into `lane->code`. */
static inline void read_code(struct lane *lane, const unsigned char *data, unsigned bytes)
{
    for (unsigned i = bytes / 8; i < lane->partition->search->words; i++)
        lane->code[i] = 0;
    memcpy(lane->code, data, bytes);
}

#endif
