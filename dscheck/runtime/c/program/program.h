/* Loading bytecode as a `struct model`, and converting between its packed states and rows of values.
 *
 * A program serves one search. Apart from the functions of its model, nothing here may be called while workers run. */
#ifndef DSCHECK_PROGRAM_H
#define DSCHECK_PROGRAM_H

#include "program/bytecode.h"

/* Everything that defines a program. `dscheck show --c` prints one. */
struct image {
    struct program_parts parts;
    uint32_t code_length, constants_length;
    const uint32_t *code;
    const value *constants; /* the initial contents of the pool: per collection its length, then its items */
    uint32_t zone_slot;     /* or 0 if there is no zone */
    uint32_t ranks;         /* the place of the table of ranks.h, or 0 if timestamps are exact */
    uint32_t times;         /* per slot, where times occur in it; 0 unless physical clocks are permuted */
    uint32_t timed_steps;   /* the place of `struct timed_steps`, or 0 if there is no zone */
    uint32_t vote_inboxes;  /* [place of a `struct inbox` of dead_votes.c], or 0 if no vote is masked */
};

struct program;

#pragma GCC visibility push(default)

/* Copy an image for use by up to `workers` threads. NULL if there is no memory. */
struct program *program_new(const struct image *, uint32_t workers, uint64_t max_bytes);
void program_free(struct program *);
const struct model *program_model(struct program *);
/* Remove the memory limit, so that traces can be reconstructed after a search that reached it. */
void program_lift_limit(struct program *);

/* The collection with these items, which are sorted if its type requires that. NONE if there is no memory. */
value program_value(struct program *, const value *items, uint32_t count);
const value *program_items(struct program *, value collection, uint32_t *count);

/* Pack a row into `slots / 2 + 1` words. Returns how many of them are significant, or 0 if there is no memory. */
uint32_t program_pack(struct program *, const value *row, word *state);
/* Pack all initial states one after another, each into as many words as `program_pack` now returns. */
void program_pack_initial(struct program *, word *states);
void program_unpack(struct program *, const word *state, uint32_t words, value *row);

/* The first rule instance, from number `from` on, that leads from one row to another; -1 if there is none. */
int32_t program_instance(struct program *, const value *row, const value *successor, uint32_t from);
/* Replace a row by its successor number `step`. Returns false if it has none. No search may be open. */
bool program_step(struct program *, value *row, uint32_t step);

/* Run rules in `count` variants of a row, with `process` as their first parameter. An input is [slot, value], [rule]: what
 * differs from the row, and the rules to run. Its outcome is a collection of pairs: each enabled rule, and a collection
 * with the output of `interpret_instance`. Returns false on an overflow, or soon after another thread sets `*halt`. */
bool program_local_steps(struct program *, const value *row, value process, const uint32_t *inputs, uint32_t count,
                         value *outcomes, const _Atomic int *halt);

/* The two append-only arrays that give packed states their meaning, for a checkpoint: the pool and the log of codes. */
#define PROGRAM_PARTS 2
void program_parts(struct program *, struct part parts[PROGRAM_PARTS]);
/* Load them into a new program of the same image. Returns false if they do not fit it or the memory. */
bool program_restore(struct program *, const struct part parts[PROGRAM_PARTS]);

/* Take random walks of at most `depth` steps until `*left` states are visited or one of them violates a property. Then
 * `path` holds the rows of the walk, and their number is returned. The failures in the bit set `known` are ignored, and the
 * first asked formula is the condition on final states. Returns 0 if nothing was found, and -1 on an overflow. */
int32_t program_walk(struct program *, value *path, uint32_t depth, uint32_t known, uint64_t *seed, int64_t *left);
/* What the states of these walks have enabled, like `search_fired` and `search_branches`. */
const uint64_t *program_fired(const struct program *);
const uint8_t *program_branches(const struct program *);

#pragma GCC visibility pop

uint32_t program_initial_count(const struct program *);
const value *program_initial_row(const struct program *, uint32_t number);
/* Expand a state of `slots / 2 + 1` words outside a search, widening the model as necessary. The result is valid until the
 * next call. */
struct labels *program_expand(struct program *, const word *state);

#endif
