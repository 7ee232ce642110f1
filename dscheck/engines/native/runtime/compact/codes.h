/* How does a wide state become a short code, exactly?
 *
 * A state has parts, such as a process with the channels that it sends into. A part has few distinct values, and each gets
 * a number (collapse compression: Holzmann, "State compression in SPIN", 1997). The bits of these numbers are the code. A
 * part that needs one more bit takes the next free one of the code, so that no code ever changes; and none is longer than
 * its state. Without parts, a state is its own code.
 */
#ifndef DSCHECK_CODES_H
#define DSCHECK_CODES_H

#include <pthread.h>

#include "compact/space.h"
#include "share.h"

#define CHUNKS 32

struct value_index;

/* The values of one part. Readers take no lock. */
struct dictionary {
    const struct piece *pieces, *end;
    unsigned words;                    /* of a value */
    uint32_t count;
    _Atomic word *places;              /* per word of a code, the bits that are those of the number */
    struct value_index *_Atomic index;
    struct space chunks[CHUNKS];       /* chunk k has 2^k values: none ever moves */
};

struct codes {
    struct supply *supply;
    unsigned words, parts;             /* of a state */
    struct dictionary *dictionaries;
    _Atomic unsigned bits;             /* of a code, so far */
    bool deposits;                     /* has the processor an instruction that spreads bits? */
    pthread_mutex_t mutex;             /* of new values */
};

/* Words of a code so far, at least one. Callers have room for as many as a state has, and the rest of it is zero. */
static inline unsigned code_words(const struct codes *codes)
{
    unsigned bits = atomic_load_explicit(&codes->bits, memory_order_relaxed);
    return bits ? (bits + 63) / 64 : 1;
}

static inline word *value_numbered(const struct dictionary *dictionary, uint32_t number)
{
    unsigned chunk = 31 - (unsigned)__builtin_clz(number + 1);
    return (word *)dictionary->chunks[chunk].data + (uint64_t)(number + 1 - (1u << chunk)) * dictionary->words;
}

/* These three are false when memory is refused. */
bool codes_open(struct codes *, struct supply *, unsigned words, const struct piece *, uint32_t count);
bool codes_number(struct codes *, struct dictionary *, const word *value, uint32_t *number);
/* `code` is that of `like`, a state with which `state` may share parts, or NULL; it becomes that of `state`. */
bool codes_encode(struct codes *, const word *state, const word *like, word *code);
void codes_decode(const struct codes *, const word *code, word *state);
/* While nobody encodes: give back what readers might still have looked at. */
void codes_tidy(struct codes *);
void codes_close(struct codes *);

#endif
