/* Collapse compression: a lossless mapping from wide states to short codes.
 *
 * A state has parts, such as a process with the channels that it sends into. A part has few distinct values, and each gets
 * a number (collapse compression: Holzmann, "State compression in SPIN", 1997). The bits of these numbers are the code. A
 * part that needs one more bit takes the next free one of the code, so no code ever changes. No code is longer than
 * its state. Without parts, a state is its own code.
 *
 * Packed states gain bits during a search. A new bit joins the part of its slot's group, as the highest bit of its value.
 */
#ifndef DSCHECK_CODES_H
#define DSCHECK_CODES_H

#include "compact/space.h"
#include "program/encoding.h"

#define CHUNKS 32

struct value_index;

/* The values of one part. Readers take no lock. */
struct dictionary {
    int32_t group;
    unsigned value_bits;
    uint32_t count;
    uint32_t saved;                    /* values that are in the journal */
    _Atomic word *sources;             /* per word of a state, the bits of this part */
    _Atomic word *places;              /* per word of a code, the bits that hold this part's number */
    struct value_index *_Atomic index;
    struct space chunks[CHUNKS];       /* chunk k has 2^k values, so values never move */
};

struct codes {
    struct supply *supply;
    const struct encoding *encoding;
    const int32_t *groups;             /* per slot; NULL if states are stored whole */
    unsigned words;                    /* of a state */
    _Atomic unsigned parts;
    _Atomic unsigned state_bits;       /* the bits of a state that are assigned to parts */
    struct dictionary *dictionaries;
    _Atomic unsigned bits;             /* of a code, so far */
    bool deposits;                     /* whether the CPU has bit-deposit instructions */
    os_mutex mutex;                    /* protects the insertion of values */
};

/* The current number of words of a code, at least one. Buffers are as wide as a state, and zero beyond the code. */
static inline unsigned code_words(const struct codes *codes)
{
    unsigned bits = atomic_load_explicit(&codes->bits, memory_order_relaxed);
    return bits ? (bits + 63) / 64 : 1;
}

static inline word *value_numbered(const struct dictionary *dictionary, uint32_t number)
{
    unsigned chunk = 31 - (unsigned)__builtin_clz(number + 1);
    return (word *)dictionary->chunks[chunk].data + (number + 1 - (1u << chunk));
}

/* The next four return false if out of memory. */
bool codes_open(struct codes *, struct supply *, const struct encoding *, const int32_t *groups);
/* Assign the bits that states have gained to parts. */
bool codes_update(struct codes *);
bool codes_number(struct codes *, struct dictionary *, word value, uint32_t *number);
/* Set `code` to the code of `state`. Unless `like` is NULL, `code` holds its code on entry, and equal parts are
 * skipped. */
bool codes_encode(struct codes *, const word *state, const word *like, word *code);
void codes_decode(const struct codes *, const word *code, word *state);
/* Free the replaced indexes that readers might have been using. No thread may be encoding. */
void codes_tidy(struct codes *);
void codes_close(struct codes *);

#endif
