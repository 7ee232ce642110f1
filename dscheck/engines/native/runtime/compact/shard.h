/* Was this code seen before? A set that takes fewer bytes for a code than the code has.
 *
 * The key of a code is the code with its low 32 bits mixed, one to one. Its low byte chooses a shard, in which one thread
 * works at a time. The next bits choose a bucket, and only the rest is kept (quotienting: Cleary, "Compact hash tables
 * using bidirectional linear probing", 1984). Buckets lie one behind the other without a gap, and are only read: new keys
 * wait in a small hash table, and when that is full the shard is written anew. So buckets may as well lie in a file.
 */
#ifndef DSCHECK_SHARD_H
#define DSCHECK_SHARD_H

#include "compact/space.h"
#include "store/hash.h"

#define SHARD_BITS 8
#define SHARDS (1u << SHARD_BITS)

struct buckets {
    struct space space;          /* where each bucket begins, where the last ends, and then the entries */
    uint32_t count;              /* of entries */
    unsigned bits;               /* that choose a bucket */
    unsigned entry_bytes;
};

struct shard {
    struct buckets old;
    struct space recent;         /* keys, with their lowest bit set */
    uint32_t slots, count;       /* of `recent` */
    unsigned words;              /* of a key there */
};

/* The first word of the key; the others are those of the code. Words of zero at the end change nothing. */
static inline word key_begin(const word *code, unsigned words)
{
    uint64_t high = 0;
    for (unsigned i = words - 1; i > 0; i--)
        high = fold(high ^ code[i], UINT64_C(0xe7037ed1a0b428db));
    uint32_t low = (uint32_t)code[0] ^ (uint32_t)((high ^ code[0] >> 32) * UINT64_C(0x9e3779b97f4a7c15) >> 32);
    low = (low ^ low >> 16) * UINT32_C(0x7feb352d);
    low = (low ^ low >> 15) * UINT32_C(0x846ca68b);
    return code[0] >> 32 << 32 | (low ^ low >> 16);
}

/* Add some of `codes`, which have so many words and bits: those whose numbers are in `chosen`. The numbers of the new ones
 * move to its front; returns how many these are, which means nothing if the supply has refused. */
uint32_t shard_add(struct supply *, struct shard *, const word *codes, unsigned words, unsigned bits, uint32_t *chosen,
                   uint32_t count);

#endif
