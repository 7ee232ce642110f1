/* The compact hash set of one shard. */
#include "compact/shard.h"

#include "store/store.h"

#define MIXED_BITS 32
#define MAX_BUCKET_LOAD 16 /* on average; half as many after the buckets were doubled */
#define BATCH 64       /* keys that are prefetched before the first is read */
#define MIN_SLOTS 8
/* Stored keys per slot of the recent table, which is roughly how often an entry is copied. */
#define OLD_PER_SLOT 12
#define OLD_PER_SLOT_ON_DISK 1

static inline uint32_t *begins_of(const struct buckets *buckets)
{
    return buckets->space.data;
}

static inline unsigned char *entry_at(const struct buckets *buckets, uint64_t number)
{
    return (unsigned char *)(begins_of(buckets) + (1u << buckets->bits) + 1) + number * buckets->entry_bytes;
}

static inline uint32_t bucket_of(const struct buckets *buckets, const word *key)
{
    return (uint32_t)(key[0] >> SHARD_BITS) & ((1u << buckets->bits) - 1);
}

/* A key without the bits of shard and bucket. Its first bytes are the entry. */
ALWAYS_INLINE void rest_of(const struct buckets *buckets, const word *key, unsigned words, word *rest)
{
    unsigned implied = SHARD_BITS + buckets->bits;
    for (unsigned i = 0; i < words; i++)
        rest[i] = key[i] >> implied | (i + 1 < words ? key[i + 1] << (64 - implied) : 0);
}

/* Word i of an entry. A space has room to read beyond its last one. */
static inline word word_of(const unsigned char *entry, unsigned bytes, unsigned i)
{
    word result;
    if (8 * i >= bytes)
        return 0;
    memcpy(&result, entry + 8 * i, sizeof result);
    return result & (bytes - 8 * i < 8 ? ((word)1 << 8 * (bytes - 8 * i)) - 1 : ~(word)0);
}

ALWAYS_INLINE bool is_old(const struct buckets *old, const word *key, unsigned words)
{
    word rest[words];
    rest_of(old, key, words, rest);
    const unsigned bytes = old->entry_bytes;
    const word mask = bytes < 8 ? ((word)1 << 8 * bytes) - 1 : ~(word)0;
    const uint32_t *begin = begins_of(old) + bucket_of(old, key);
    for (const unsigned char *entry = entry_at(old, begin[0]), *end = entry_at(old, begin[1]); entry < end;
         entry += bytes) {
        bool same = (word_of(entry, 8, 0) & mask) == rest[0];
        for (unsigned i = 1; same && i < words; i++)
            same = word_of(entry, bytes, i) == rest[i];
        if (same)
            return true;
    }
    return false;
}

/* --- rewriting a shard -------------------------------------------------------------------------------------------- */

/* A counting sort: first the entries of each bucket are counted, then it is filled from its end. */
enum pass { COUNTING, FILLING };

static inline void put_entries(struct buckets *into, enum pass pass, uint32_t bucket, const void *entries, uint32_t count)
{
    uint32_t *begin = begins_of(into) + bucket;
    if (pass == COUNTING)
        *begin += count;
    else
        memcpy(entry_at(into, *begin -= count), entries, (size_t)count * into->entry_bytes);
}

static void put_old(struct buckets *into, enum pass pass, const struct buckets *old, unsigned words)
{
    const unsigned more = into->bits - old->bits, bytes = old->entry_bytes;
    word rest[words];
    for (uint32_t bucket = 0; old->count > 0 && bucket < 1u << old->bits; bucket++) {
        const uint32_t begin = begins_of(old)[bucket], end = begins_of(old)[bucket + 1];
        if (more == 0 && into->entry_bytes == bytes) {
            put_entries(into, pass, bucket, entry_at(old, begin), end - begin);
            continue;
        }
        for (const unsigned char *entry = entry_at(old, begin); entry < entry_at(old, end); entry += bytes) {
            for (unsigned i = 0; i < words; i++)
                rest[i] = (word)(((wide)word_of(entry, bytes, i + 1) << 64 | word_of(entry, bytes, i)) >> more);
            uint32_t high = (uint32_t)word_of(entry, bytes, 0) & ((1u << more) - 1);
            put_entries(into, pass, high << old->bits | bucket, rest, 1);
        }
    }
}

static void put_recent(struct buckets *into, enum pass pass, const struct shard *shard, unsigned words)
{
    word rest[words];
    memset(rest, 0, sizeof rest);
    for (uint64_t slot = 0; slot < shard->slots; slot++) {
        const word *key = (const word *)shard->recent.data + slot * shard->words;
        if (key[0]) {
            rest_of(into, key, shard->words, rest);
            put_entries(into, pass, bucket_of(into, key), rest, 1);
        }
    }
}

/* With a disk, recent keys may take a third of the memory, because that reduces the writes. */
static uint32_t recent_slots(const struct supply *supply, uint32_t old, unsigned words)
{
    uint64_t slots = old / (supply->folder ? OLD_PER_SLOT_ON_DISK : OLD_PER_SLOT);
    uint64_t max_slots = supply->memory->limit / 3 / SHARDS / (words * sizeof(word));
    return MIN_SLOTS + (uint32_t)(slots < max_slots ? slots : max_slots);
}

static bool rewrite(struct supply *supply, struct shard *shard, unsigned words, unsigned bits)
{
    if ((uint64_t)shard->old.count + shard->count > UINT32_MAX - MIN_SLOTS)
        return supply_refuse(supply, SEARCH_NO_MEMORY);
    struct buckets all = {.count = shard->old.count + shard->count};
    while (all.count >> all.bits >= MAX_BUCKET_LOAD && SHARD_BITS + all.bits < MIXED_BITS)
        all.bits++;
    all.entry_bytes = ((bits > MIXED_BITS ? bits : MIXED_BITS) - SHARD_BITS - all.bits + 7) / 8;
    all.entry_bytes += all.entry_bytes == 0;
    uint64_t bytes = ((1u << all.bits) + 1) * sizeof(uint32_t) + (uint64_t)all.count * all.entry_bytes + sizeof(word);
    if (!space_take(supply, &all.space, bytes, USED_SELDOM))
        return false;
    put_old(&all, COUNTING, &shard->old, words);
    put_recent(&all, COUNTING, shard, words);
    for (uint32_t bucket = 0; bucket < 1u << all.bits; bucket++)
        begins_of(&all)[bucket + 1] += begins_of(&all)[bucket];
    put_old(&all, FILLING, &shard->old, words);
    put_recent(&all, FILLING, shard, words);
    space_give(supply, &shard->old.space);
    space_give(supply, &shard->recent);
    *shard = (struct shard){.old = all, .words = words};
    uint64_t slots = recent_slots(supply, all.count, words);
    bool taken = space_take(supply, &shard->recent, slots * words * sizeof(word), USED_OFTEN);
    shard->slots = taken ? (uint32_t)slots : 0;
    return taken;
}

/* --- adding ------------------------------------------------------------------------------------------------------- */

/* Slots are in bucket order, so that a rewrite fills the buckets sequentially. */
ALWAYS_INLINE word *home_of(const struct shard *shard, const word *key, unsigned words)
{
    uint64_t place = ((uint64_t)bucket_of(&shard->old, key) << 32 | hash_words(key, words) >> 32) >> shard->old.bits;
    return (word *)shard->recent.data + (place * shard->slots >> 32) * words;
}

/* Probe linearly from `slot` to the key or to the first empty slot. */
ALWAYS_INLINE word *probe(const struct shard *shard, word *slot, const word *key, unsigned words)
{
    word *first = shard->recent.data, *end = first + (uint64_t)shard->slots * words;
    while (slot[0] && !(slot[0] == key[0] && same_key(slot, key, words)))
        slot = slot + words == end ? first : slot + words;
    return slot;
}

/* Each stage prefetches the memory that the next one reads. */
ALWAYS_INLINE uint32_t add_batch(struct shard *shard, const word *codes, const uint32_t *chosen, uint32_t count,
                                    uint32_t *fresh, unsigned words)
{
    const struct buckets *old = &shard->old;
    word keys[BATCH][words], *slots[BATCH];
    uint32_t unknown[BATCH], left = 0, added = 0;
    for (uint32_t i = 0; i < count; i++)
        memcpy(keys[i], codes + (uint64_t)chosen[i] * words, sizeof keys[i]);
    for (uint32_t i = 0; i < count; i++) {
        keys[i][0] = key_begin(keys[i], words) | 1;
        __builtin_prefetch(slots[i] = home_of(shard, keys[i], words));
        __builtin_prefetch(begins_of(old) + bucket_of(old, keys[i]));
    }
    for (uint32_t i = 0; i < count; i++) {
        slots[i] = probe(shard, slots[i], keys[i], words);
        if (!slots[i][0]) {
            const uint32_t *begin = begins_of(old) + bucket_of(old, keys[i]);
            __builtin_prefetch(entry_at(old, begin[0]));
            __builtin_prefetch(entry_at(old, begin[1]));
            unknown[left++] = i;
        }
    }
    for (uint32_t k = 0; k < left; k++) {
        uint32_t i = unknown[k];
        word *slot = probe(shard, slots[i], keys[i], words); /* an earlier key of this batch may have taken it */
        if (!slot[0] && !is_old(old, keys[i], words)) {
            memcpy(slot, keys[i], sizeof keys[i]);
            fresh[added++] = chosen[i];
        }
    }
    shard->count += added;
    return added;
}

static uint32_t room_in(const struct shard *shard)
{
    return shard->slots / 4 * 3 - shard->count;
}

uint32_t shard_add(struct supply *supply, struct shard *shard, const word *codes, unsigned words, unsigned bits,
                   uint32_t *chosen, uint32_t count)
{
    uint32_t added = 0;
    for (uint32_t at = 0, some; at < count; at += some) {
        if ((room_in(shard) == 0 || shard->words != words) && !rewrite(supply, shard, words, bits))
            return 0;
        some = count - at < BATCH ? count - at : BATCH;
        some = some < room_in(shard) ? some : room_in(shard);
        added += words == 1 ? add_batch(shard, codes, chosen + at, some, chosen + added, 1)
                            : add_batch(shard, codes, chosen + at, some, chosen + added, words);
    }
    return added;
}
