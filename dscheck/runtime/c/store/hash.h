/* Hash functions for the index, and fingerprints of states. */
#ifndef DSCHECK_HASH_H
#define DSCHECK_HASH_H

#include "model.h"

/* Combine both halves of a 128-bit product, as in wyhash, so that every input bit affects every output bit. */
static inline uint64_t fold(uint64_t a, uint64_t b)
{
    return a * b ^ (uint64_t)((wide)a * b >> 64); /* two multiplications, because gcc spills a single wide product */
}

/* A fast hash for tables that also compare the keys. Trailing zero words do not change it, so an index stays valid when
 * the states are widened. */
static inline uint64_t hash_words(const word *words, unsigned count)
{
    uint64_t hash = UINT64_C(0xa0761d6478bd642f);
    uint64_t multiplier = UINT64_C(0xe7037ed1a0b428db);
#pragma GCC unroll 4
    for (unsigned i = 0; i < count; i++) {
        hash += fold(words[i], multiplier);
        multiplier *= UINT64_C(0x8ebc6af09c88c6e3);
    }
    return fold(hash, UINT64_C(0x1d8e4e27c47d124f));
}

/* The same for lists of numbers. */
static inline uint64_t hash_numbers(const uint32_t *numbers, uint64_t count)
{
    uint64_t hash = UINT64_C(0x9e3779b97f4a7c15) ^ count;
    for (uint64_t i = 0; i < count; i++)
        hash = fold(hash ^ numbers[i], UINT64_C(0xe7037ed1a0b428db));
    return hash;
}

/* A fingerprint replaces its state, so it is mixed thoroughly, with the finaliser of SplitMix64. Each step is a
 * bijection of the word for a fixed hash, and of the hash for a fixed word. */
static inline uint64_t fingerprint_words(const word *words, unsigned count)
{
    uint64_t hash = UINT64_C(0x9e3779b97f4a7c15);
    while (count > 1 && words[count - 1] == 0) /* widening a state must not change its fingerprint */
        count--;
    for (unsigned i = 0; i < count; i++) {
        hash = (hash ^ words[i]) + UINT64_C(0x9e3779b97f4a7c15);
        hash = (hash ^ hash >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
        hash = (hash ^ hash >> 27) * UINT64_C(0x94d049bb133111eb);
        hash ^= hash >> 31;
    }
    return hash;
}

#endif
