/* The interface through which Python drives a partitioned search, for state spaces that exceed the plain store.
 *
 * A partition stores the states whose hashes it owns, compressed, in memory or in files. A level takes one or more rounds:
 *
 *   partition_expand       expands some states; successors become candidates here, or go to an outbox for their owner
 *   partition_receive      adds the successors that another partition sent to the candidates
 *   partition_deduplicate  removes the candidates that are already stored
 *   partition_store        checks the rest, and queues them for the next level
 *
 * and ends with partition_advance. Each call uses all threads and blocks until it is done. Once the status is not
 * SEARCH_RUNNING, the calls do nothing. No graph is recorded, so bounds and liveness cannot be checked.
 */
#ifndef DSCHECK_PARTITION_H
#define DSCHECK_PARTITION_H

#include "program/program.h"

/* The low bits of a position number the states of a partition in insertion order. The high bits are the partition. */
#define ORDINAL_BITS 44

struct partition_options {
    uint32_t number, partitions;          /* its index, and the number of partitions */
    uint32_t threads;
    uint32_t collapse;                /* nonzero: use collapse compression; else states are stored whole */
    const char *folder;               /* for its anonymous files; NULL keeps everything in memory */
    uint64_t max_bytes;               /* the memory limit */
};

struct partition_status {
    uint32_t status, overflow;        /* as in search_report */
    uint32_t found;                   /* nonzero: a finding ends the search after this level */
    uint32_t has_steps_at_limit;
    uint64_t error;                   /* errno, with SEARCH_NO_DISK */
    uint64_t states, transitions, expanded, depth;
    uint64_t waiting;                 /* states of the level that are not expanded yet */
    uint64_t fresh;                   /* the new candidates, after partition_deduplicate */
    uint64_t bytes, disk_bytes;
};

struct partition;

#pragma GCC visibility push(default)

/* Returns NULL if out of memory. The program must be new. It and the folder must outlive the partition. */
struct partition *partition_new(struct program *, const struct queries *, const struct partition_options *);
void partition_free(struct partition *);
/* For search_findings, search_fired and search_branches; and for search_stop, which is callable at any time. */
struct search *partition_search(struct partition *);
void partition_get_status(struct partition *, struct partition_status *);

/* Replaces partition_expand in the first round: the initial states that it owns become candidates. */
void partition_seed(struct partition *);
/* With `at_depth_limit`, the states are only checked. */
void partition_expand(struct partition *, uint32_t at_depth_limit);
/* The successors that a thread has for another partition, valid until the next round. */
const void *partition_outbox(struct partition *, uint32_t thread, uint32_t to, uint64_t *bytes);
/* The header of this round's messages, which the outboxes of all threads follow. Every other partition must receive it,
 * even without successors. It is empty if the search has halted, and then nothing may be sent. */
const void *partition_header(struct partition *, uint64_t *bytes);
/* `message` is aligned to 4 bytes. */
void partition_receive(struct partition *, uint32_t sender, const void *message, uint64_t bytes);
void partition_deduplicate(struct partition *);
void partition_store(struct partition *, uint64_t max_count);
/* Make the stored states the current level. `findings` are those of all partitions together. */
void partition_advance(struct partition *, const struct finding *findings);

/* Return the position of a state's parent and set `*step` to its index among the parent's successors. For an initial
 * state, return UINT64_MAX and set `*step` to its index. */
uint64_t partition_origin(struct partition *, uint64_t position, uint32_t *step);

/* Append the level to a journal file, after partition_advance. Returns 0 or errno. */
int partition_save(struct partition *, const char *path);
/* Restore a new partition from the first `bytes` of a journal. The caller verifies the checksum. Returns 0 or errno. */
int partition_restore(struct partition *, const char *path, uint64_t bytes);

#pragma GCC visibility pop

#endif
