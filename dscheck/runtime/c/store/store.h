/* The plain state store: a dense array of distinct fixed-width keys, and a lock-free hash index over it.
 *
 * The index is a table of 8-byte entries {32 bits of the hash, position + 1}, in lines of 8: a look-up touches one line
 * of the index and, only where those bits agree, the key itself. Keys are always compared.
 *
 * Positions are handed out in ranges, called pieces. A worker writes a key at the next position of its own piece, and
 * publishes it by one compare-and-swap of an empty entry. If another worker was faster, the position is reused.
 */
#ifndef DSCHECK_STORE_H
#define DSCHECK_STORE_H

#include <string.h>

/* The thread sanitizer does not treat vector loads as atomic. The CPU loads each 8-byte half atomically, and a stale
 * entry is only a failed hint. */
#if defined(__has_feature)
#if __has_feature(thread_sanitizer)
#define WITHOUT_VECTORS
#endif
#endif
#if defined(__SSE2__) && !defined(__SANITIZE_THREAD__) && !defined(WITHOUT_VECTORS)
#define COMPARES_BY_VECTOR
#include <emmintrin.h>
#endif

#include "store/hash.h"
#include "store/memory.h"
#include "store/spans.h"

#define LINE 8 /* entries in 64 bytes */
#define EXTRA_ARRAYS 7

/* A worker's piece: it owns the positions from `next` up to `end`. */
struct cursor {
    uint32_t next, end;
};

struct store {
    struct memory *memory;
    struct region keys;
    struct region *extra[EXTRA_ARRAYS]; /* other arrays by position, which grow together with the keys */
    unsigned width;                /* words per key */
    unsigned workers;

    _Atomic uint64_t *entries;
    _Atomic uint64_t lines;
    uint64_t limit;                /* positions that the index has room for */

    os_mutex mutex;                /* protects the following fields */
    _Atomic uint64_t next;         /* positions handed out so far */
    uint64_t capacity;             /* positions that may ever be handed out */
    int full;                      /* the status when all of them are in use */
    uint32_t piece;
    struct spans holes;            /* handed out and given back unused */

    bool rebuilding;
    struct spans filled;           /* while rebuilding: positions in use */
};

enum taken { TAKEN, TAKEN_NONE_LEFT, TAKEN_INDEX_FULL, TAKEN_MAX_MEMORY, TAKEN_NO_MEMORY };

/* Returns SEARCH_RUNNING or an out-of-memory status. The caller sets `extra` before the first piece is taken. */
int store_open(struct store *, struct memory *, unsigned width, uint64_t capacity, int full, unsigned workers);
void store_close(struct store *);
/* Free the index of a store in which nothing will be looked up again. */
void store_drop_index(struct store *);
/* A new piece for a worker whose own is used up. */
enum taken store_take(struct store *, struct cursor *);

/* The next five functions require that no worker is using the index. */

/* Map a larger, empty index if one is needed, and set `rebuilding`: then store_fill and store_refill must follow.
 * Returns SEARCH_RUNNING or an out-of-memory status. */
int store_grow(struct store *);
/* Map the first index for restored keys. */
int store_index(struct store *);
/* List the positions to insert: all but the holes and the unused rest of each cursor. Returns false if out of memory. */
bool store_fill(struct store *, const struct cursor *const *cursors, unsigned count);
/* Insert one worker's part of the keys into the new index. All workers call this together. */
void store_refill(struct store *);
/* Take back the unused rest of a piece. Returns false if out of memory. */
bool store_return(struct store *, struct cursor *);

ALWAYS_INLINE uint64_t line_of(uint64_t hash, uint64_t lines)
{
    return (hash >> 32) * lines >> 32; /* the high bits; the low 32 are the tag */
}

ALWAYS_INLINE void store_prefetch(const struct store *store, uint64_t hash)
{
    uint64_t lines = atomic_load_explicit(&store->lines, memory_order_relaxed);
    __builtin_prefetch((const void *)(store->entries + line_of(hash, lines) * LINE));
}

/* Return a bit mask of the entries of a line that have the tag of this hash. */
#ifdef COMPARES_BY_VECTOR
ALWAYS_INLINE unsigned matching_entries(_Atomic uint64_t *line, uint64_t hash)
{
    const __m128 *entries = (const __m128 *)(const void *)line;
    __m128i tag = _mm_set1_epi32((int)(uint32_t)hash);
    __m128 low = _mm_shuffle_ps(entries[0], entries[1], _MM_SHUFFLE(3, 1, 3, 1)); /* the high halves of 4 entries */
    __m128 high = _mm_shuffle_ps(entries[2], entries[3], _MM_SHUFFLE(3, 1, 3, 1));
    int first = _mm_movemask_ps(_mm_castsi128_ps(_mm_cmpeq_epi32(_mm_castps_si128(low), tag)));
    int second = _mm_movemask_ps(_mm_castsi128_ps(_mm_cmpeq_epi32(_mm_castps_si128(high), tag)));
    return (unsigned)first | (unsigned)second << 4;
}
#else
ALWAYS_INLINE unsigned matches(_Atomic uint64_t *line, unsigned i, uint64_t hash)
{
    return (unsigned)(atomic_load_explicit(&line[i], memory_order_acquire) >> 32 == (uint32_t)hash) << i;
}

ALWAYS_INLINE unsigned matching_entries(_Atomic uint64_t *line, uint64_t hash)
{
    return matches(line, 0, hash) | matches(line, 1, hash) | matches(line, 2, hash) | matches(line, 3, hash) |
           matches(line, 4, hash) | matches(line, 5, hash) | matches(line, 6, hash) | matches(line, 7, hash);
}
#endif

/* Return the entries that match this hash or are empty. Empty ones are read first, since another worker may fill one. */
ALWAYS_INLINE unsigned usable_entries(_Atomic uint64_t *line, uint64_t hash)
{
    unsigned empty = matching_entries(line, 0);
    atomic_signal_fence(memory_order_seq_cst);
    return empty | matching_entries(line, hash);
}

/* Return the likely position of a key plus 1, or 0. The line should have been prefetched. The code is branch-free,
 * because the outcome is unpredictable. */
ALWAYS_INLINE uint32_t store_hint(const struct store *store, uint64_t hash)
{
    uint64_t lines = atomic_load_explicit(&store->lines, memory_order_relaxed);
    _Atomic uint64_t *line = store->entries + line_of(hash, lines) * LINE;
    unsigned matching = matching_entries(line, hash);
    uint64_t entry = atomic_load_explicit(&line[__builtin_ctz(matching | 1u << (LINE - 1))], memory_order_acquire);
    return (uint32_t)entry & -(uint32_t)(matching != 0);
}

ALWAYS_INLINE const word *store_key(const struct store *store, uint32_t position, unsigned width)
{
    return (const word *)store->keys.data + (uint64_t)position * width;
}

ALWAYS_INLINE bool same_key(const word *left, const word *right, unsigned width)
{
    word difference = 0; /* gcc would call memcmp even for a constant width */
#pragma GCC unroll 4
    for (unsigned i = 0; i < width; i++)
        difference |= left[i] ^ right[i];
    return difference == 0;
}

enum sought { FOUND_OLD, FOUND_NEW, NEED_PIECE };

/* Find a key, or add it at the next position of `cursor`. Returns NEED_PIECE if it is new and the piece is used up.
 *
 * Lines fill from their first entry, so nothing follows an empty entry. With `alone`, a plain store replaces the
 * compare-and-swap, which costs as much as all the rest. */
ALWAYS_INLINE enum sought store_seek(struct store *store, const word *key, uint64_t hash, unsigned width, bool alone,
                                     struct cursor *cursor, uint32_t *position)
{
    word *keys = store->keys.data;
    uint64_t lines = atomic_load_explicit(&store->lines, memory_order_relaxed);
    uint64_t number = line_of(hash, lines);
    bool written = false;
    for (;;) {
        _Atomic uint64_t *line = store->entries + number * LINE;
        for (unsigned open = usable_entries(line, hash); open != 0; open &= open - 1) {
            unsigned i = (unsigned)__builtin_ctz(open);
            uint64_t entry = atomic_load_explicit(&line[i], memory_order_acquire);
            if (entry == 0) {
                if (!written) {
                    if (cursor->next == cursor->end)
                        return NEED_PIECE;
                    memcpy(keys + (uint64_t)cursor->next * width, key, width * sizeof(word));
                    written = true;
                }
                uint64_t mine = hash << 32 | (cursor->next + 1);
                if (alone)
                    atomic_store_explicit(&line[i], mine, memory_order_release);
                if (alone || atomic_compare_exchange_strong_explicit(&line[i], &entry, mine, memory_order_acq_rel,
                                                                     memory_order_acquire)) {
                    *position = cursor->next++;
                    return FOUND_NEW;
                }
            }
            if (entry >> 32 == (uint32_t)hash) {
                uint32_t candidate = (uint32_t)entry - 1;
                if (same_key(keys + (uint64_t)candidate * width, key, width)) {
                    *position = candidate;
                    return FOUND_OLD;
                }
            }
        }
        number = number + 1 == lines ? 0 : number + 1;
    }
}

#endif
