/* What does every generated step do? Makes a successor, reads and writes entries at computed places, counts labels.
 *
 * Generated code includes this after it has defined WORDS and COUNTERS.
 */
#ifndef DSCHECK_STEPS_H
#define DSCHECK_STEPS_H

#include "model.h"

/* Where one entry of an array of variables stands. One that never changes has no place: its mask is 0, and its code
 * is `constant`. */
struct place {
    uint32_t at, shift;
    word mask, constant;
};

/* The same for an entry of more than 64 bits, which begins at the lowest bit of a word. */
struct wide_place {
    uint32_t at;
    word low_mask, high_mask;
    wide constant;
};

static inline word entry(const word *words, const struct place *place)
{
    return (words[place->at] >> place->shift & place->mask) | place->constant;
}

static inline void put_entry(word *words, const struct place *place, word code)
{
    words[place->at] = (words[place->at] & ~(place->mask << place->shift)) | code << place->shift;
}

static inline wide wide_entry(const word *words, const struct wide_place *place)
{
    /* A constant has no masks, and perhaps no second word to read. */
    word high = place->high_mask != 0 ? words[place->at + 1] & place->high_mask : 0;
    return ((wide)high << 64 | (words[place->at] & place->low_mask)) | place->constant;
}

static inline void put_wide_entry(word *words, const struct wide_place *place, wide code)
{
    words[place->at] = (word)code;
    words[place->at + 1] = (words[place->at + 1] & ~place->high_mask) | (word)(code >> 64);
}

/* Does the search have to end? */
static inline int is_over(const struct labels *labels)
{
    return __atomic_load_n((const int *)labels->halt, __ATOMIC_RELAXED) != 0;
}

/* Room for one more successor, which counts as made; its WORDS words are for the caller to fill. */
static inline word *new_successor(struct labels *labels)
{
    if (labels->count == labels->room)
        labels->grow(labels);
    return labels->successors + WORDS * labels->count++;
}

static inline void copy_words(word *restrict to, const word *restrict from)
{
#pragma GCC unroll 16 /* so that the words of a step stay in registers */
    for (size_t at = 0; at < WORDS; at++)
        to[at] = from[at];
}

/* A step has its words, behind them what it counts, and last a bit for each branch that it took. */
#define MARKS (WORDS + COUNTERS)
#define STEP (MARKS + 1)

static inline void begin_step(word *restrict step, const word *restrict state)
{
    copy_words(step, state);
    for (size_t at = WORDS; at < STEP; at++)
        step[at] = 0;
}

static inline void copy_step(word *restrict to, const word *restrict from)
{
    for (size_t at = 0; at < STEP; at++)
        to[at] = from[at];
}

/* The lowest bit of `marks` stands for the branch with the number `first`. */
static inline void tell_branches(struct labels *labels, size_t first, word marks)
{
    for (; marks != 0; marks &= marks - 1)
        labels->branches[first + (size_t)__builtin_ctzll(marks)] = 1;
}

static inline int differ(const word *left, const word *right)
{
    word differing = 0;
    for (size_t at = 0; at < WORDS; at++)
        differing |= left[at] ^ right[at];
    return differing != 0;
}

/* A rule had `taken` labels in this state; `progress` is 0 for a fault. */
static inline void count_labels(struct labels *labels, size_t rule, uint64_t taken, uint32_t progress)
{
    labels->labels += taken;
    labels->fired[rule] += taken;
    if (taken != 0)
        labels->progress |= progress;
}

#endif
