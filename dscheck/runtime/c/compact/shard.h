/* A hash set that takes fewer bytes per code than the code has.
 *
 * The key of a code is the code with its low 32 bits mixed bijectively. Its low byte selects a shard, which one thread
 * uses at a time. The next bits select a bucket, and only the rest is stored (quotienting: Cleary, "Compact hash tables
 * using bidirectional linear probing", 1984). Buckets are contiguous and read-only, so they can be in a file. New keys
 * wait in a small hash table, and the shard is rewritten when that is full. */
#ifndef DSCHECK_SHARD_H
#define DSCHECK_SHARD_H

#include "compact/space.h"
#include "store/hash.h"

#define SHARD_BITS 8
#define SHARDS (1u << SHARD_BITS)

struct buckets {
    struct space space;          /* the offsets of the buckets and of their end, then the entries */
    uint32_t count;              /* of entries */
    unsigned bits;               /* the key bits that select a bucket */
    unsigned entry_bytes;
};

struct shard {
    struct buckets old;
    struct space recent;         /* keys, with their lowest bit set */
    uint32_t slots, count;       /* of `recent` */
    unsigned words;              /* of a key in `recent` */
};

/* The first word of the key; the others are those of the code. Trailing zero words do not affect it. */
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

/* Add the codes whose indices are in `chosen`. The indices of the new ones move to its front, and their number is
 * returned. The result is meaningless if an allocation failed. */
uint32_t shard_add(struct supply *, struct shard *, const word *codes, unsigned words, unsigned bits, uint32_t *chosen,
                   uint32_t count);

#endif
