/* Collapse compression. */
#include "compact/codes.h"

#include <stdlib.h>

#include "store/store.h"

/* Sanitizer builds use the portable code, so that it gets tested. */
#if defined(__x86_64__) && !defined(__SANITIZE_ADDRESS__)
#define MAY_DEPOSIT
#include <cpuid.h>
#endif

#define MAX_VALUE_BITS 63 /* a group with more bits has several parts */
#define MAX_SLOTS ((uint32_t)1 << 30)

/* Open addressing. An entry has a number + 1 in the bits of `low`, and some of the hash above them. */
struct value_index {
    struct space space; /* the allocation that holds this index */
    struct value_index *older;
    uint32_t slots, low;
    _Atomic uint32_t entries[];
};

/* --- bits --------------------------------------------------------------------------------------------------------- */

/* Scatter the low bits of `bits` to the set bits of `mask`, like the pdep instruction. */
static inline word deposit(const struct codes *codes, word bits, word mask)
{
    word result = 0;
    if (codes->deposits) {
#ifdef MAY_DEPOSIT
        __asm__ volatile("pdep %2, %1, %0" : "=r"(result) : "r"(bits), "r"(mask));
#endif
    } else {
        for (; mask; mask &= mask - 1, bits >>= 1)
            result |= mask & -mask & -(bits & 1);
    }
    return result;
}

/* The inverse of `deposit`, like pext. */
static inline word extract(const struct codes *codes, word bits, word mask)
{
    word result = 0;
    if (codes->deposits) {
#ifdef MAY_DEPOSIT
        __asm__ volatile("pext %2, %1, %0" : "=r"(result) : "r"(bits), "r"(mask));
#endif
    } else {
        for (unsigned k = 0; mask; mask &= mask - 1, k++)
            result |= (word)((bits & mask & -mask) != 0) << k;
    }
    return result;
}

static inline word mask_at(const _Atomic word *masks, unsigned i)
{
    return atomic_load_explicit(&masks[i], memory_order_relaxed);
}

/* `extract` from several words, whose masks have fewer than 64 bits together. */
static inline word gather_bits(const struct codes *codes, const word *words, const _Atomic word *masks, unsigned count)
{
    word bits = extract(codes, words[count - 1], mask_at(masks, count - 1));
    for (unsigned i = count - 1; i-- > 0;)
        bits = bits << __builtin_popcountll(mask_at(masks, i)) | extract(codes, words[i], mask_at(masks, i));
    return bits;
}

/* The inverse of `gather_bits`. The other bits of the words are kept. */
static inline void scatter_bits(const struct codes *codes, word bits, word *words, const _Atomic word *masks,
                                unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        const word mask = mask_at(masks, i);
        words[i] = (words[i] & ~mask) | deposit(codes, bits, mask);
        if (i + 1 < count)
            bits >>= __builtin_popcountll(mask);
    }
}

/* --- numbers ------------------------------------------------------------------------------------------------------ */

static inline uint32_t first_slot(const struct value_index *index, uint64_t hash)
{
    return (uint32_t)((hash >> 32) * index->slots >> 32);
}

ALWAYS_INLINE bool look_up(const struct dictionary *dictionary, word value, uint32_t *number)
{
    const struct value_index *index = atomic_load_explicit(&dictionary->index, memory_order_acquire);
    uint64_t hash = hash_words(&value, 1);
    for (uint32_t slot = first_slot(index, hash);; slot = slot + 1 == index->slots ? 0 : slot + 1) {
        uint32_t entry = atomic_load_explicit(&index->entries[slot], memory_order_acquire);
        if (entry == 0)
            return false;
        *number = (entry & index->low) - 1;
        if ((entry ^ (uint32_t)hash) <= index->low && *value_numbered(dictionary, *number) == value)
            return true;
    }
}

static void publish(const struct dictionary *dictionary, struct value_index *index, uint32_t number)
{
    uint64_t hash = hash_words(value_numbered(dictionary, number), 1);
    uint32_t slot = first_slot(index, hash);
    while (atomic_load_explicit(&index->entries[slot], memory_order_relaxed))
        slot = slot + 1 == index->slots ? 0 : slot + 1;
    atomic_store_explicit(&index->entries[slot], ((uint32_t)hash & ~index->low) | (number + 1), memory_order_release);
}

static bool rebuild_index(struct codes *codes, struct dictionary *dictionary, uint32_t slots)
{
    struct space space;
    if (slots > MAX_SLOTS)
        return supply_refuse(codes->supply, SEARCH_NO_MEMORY);
    if (!space_take(codes->supply, &space, sizeof(struct value_index) + slots * sizeof(uint32_t), USED_OFTEN))
        return false;
    struct value_index *index = space.data;
    *index = (struct value_index){space, dictionary->index, slots, UINT32_MAX >> __builtin_clz(slots)};
    for (uint32_t number = 0; number < dictionary->count; number++)
        publish(dictionary, index, number);
    dictionary->index = index;
    return true;
}

static bool add_value(struct codes *codes, struct dictionary *dictionary, word value, uint32_t *number)
{
    const uint32_t next = dictionary->count, slots = dictionary->index->slots;
    /* A small index is kept sparse, because each further probe is a mispredicted branch. */
    if (next >= (slots < 1 << 15 ? slots / 4 : slots / 5 * 4) && !rebuild_index(codes, dictionary, slots + slots / 2))
        return false;
    if ((next & (next + 1)) == 0 &&
        !space_take(codes->supply, &dictionary->chunks[__builtin_ctz(next + 1)], (next + 1) * sizeof value, USED_OFTEN))
        return false;
    if (next > 0 && (next & (next - 1)) == 0) {
        unsigned bit = codes->bits++;
        dictionary->places[bit / 64] |= (word)1 << bit % 64;
    }
    *value_numbered(dictionary, next) = value;
    publish(dictionary, dictionary->index, next);
    *number = dictionary->count++;
    return true;
}

bool codes_number(struct codes *codes, struct dictionary *dictionary, word value, uint32_t *number)
{
    os_lock(&codes->mutex);
    bool known = look_up(dictionary, value, number) || add_value(codes, dictionary, value, number);
    os_unlock(&codes->mutex);
    return known;
}

/* --- codes -------------------------------------------------------------------------------------------------------- */

/* The part that takes the next bit of a group, or NULL if there is no memory. All earlier states have the value 0 in a new
 * part, so that value gets number 0. */
static struct dictionary *part_for(struct codes *codes, int32_t group)
{
    struct dictionary *part = codes->dictionaries;
    for (; part < codes->dictionaries + codes->parts; part++)
        if (part->group == group && part->value_bits < MAX_VALUE_BITS)
            return part;
    if (part->places)
        return NULL; /* an earlier attempt failed */
    const unsigned words = encoding_max_words(codes->encoding);
    uint32_t number;
    part->group = group;
    part->places = calloc(2 * words, sizeof(word));
    if (!part->places || !rebuild_index(codes, part, 64) || !add_value(codes, part, 0, &number))
        return NULL;
    part->sources = part->places + words;
    part->saved = 1;
    codes->parts++;
    return part;
}

static bool assign_bit(struct codes *codes, unsigned bit)
{
    if (!codes->groups) {
        codes->bits++;
        return true;
    }
    struct dictionary *part = part_for(codes, codes->groups[codes->encoding->owners[bit].slot]);
    if (!part)
        return supply_refuse(codes->supply, SEARCH_NO_MEMORY);
    part->sources[bit / 64] |= (word)1 << bit % 64;
    part->value_bits++;
    return true;
}

bool codes_update(struct codes *codes)
{
    bool assigned = true;
    os_lock(&codes->mutex);
    while (assigned && codes->state_bits < codes->encoding->bits && codes->state_bits < 64 * codes->words) {
        assigned = assign_bit(codes, codes->state_bits);
        codes->state_bits += assigned;
    }
    os_unlock(&codes->mutex);
    return assigned;
}

bool codes_encode(struct codes *codes, const word *state, const word *like, word *code)
{
    if (codes->state_bits != codes->encoding->bits && !codes_update(codes))
        return false;
    if (!codes->groups)
        memcpy(code, state, codes->words * sizeof(word));
    for (struct dictionary *part = codes->dictionaries, *end = part + codes->parts; part < end; part++) {
        word changed = !like;
        for (unsigned i = 0; like && i < codes->words; i++)
            changed |= (state[i] ^ like[i]) & mask_at(part->sources, i);
        if (!changed)
            continue;
        const word value = gather_bits(codes, state, part->sources, codes->words);
        uint32_t number;
        if (!look_up(part, value, &number) && !codes_number(codes, part, value, &number))
            return false;
        scatter_bits(codes, number, code, part->places, code_words(codes));
    }
    return true;
}

void codes_decode(const struct codes *codes, const word *code, word *state)
{
    const unsigned words = code_words(codes);
    for (unsigned i = 0; i < codes->words; i++)
        state[i] = codes->groups || i >= words ? 0 : code[i];
    for (const struct dictionary *part = codes->dictionaries, *end = part + codes->parts; part < end; part++) {
        const uint32_t number = (uint32_t)gather_bits(codes, code, part->places, words);
        scatter_bits(codes, *value_numbered(part, number), state, part->sources, codes->words);
    }
}

/* --- opening and closing ------------------------------------------------------------------------------------------ */

bool codes_open(struct codes *codes, struct supply *supply, const struct encoding *encoding, const int32_t *groups)
{
    *codes = (struct codes){.supply = supply, .encoding = encoding, .groups = groups, .words = encoding_words(encoding)};
    os_mutex_init(&codes->mutex);
#ifdef MAY_DEPOSIT
    unsigned unused, features;
    codes->deposits = __get_cpuid_count(7, 0, &unused, &features, &unused, &unused) && features & bit_BMI2;
#endif
    codes->dictionaries = calloc(encoding->slot_count + 1, sizeof *codes->dictionaries); /* no more parts than slots */
    return codes->dictionaries != NULL;
}

static void free_indexes(struct codes *codes, struct value_index *index)
{
    while (index) {
        struct space space = index->space;
        index = index->older;
        space_give(codes->supply, &space);
    }
}

void codes_tidy(struct codes *codes)
{
    for (unsigned part = 0; part < codes->parts; part++) {
        struct value_index *index = codes->dictionaries[part].index;
        free_indexes(codes, index->older);
        index->older = NULL;
    }
}

void codes_close(struct codes *codes)
{
    for (unsigned part = 0; codes->dictionaries && part <= codes->parts; part++) { /* the last may be incomplete */
        struct dictionary *dictionary = &codes->dictionaries[part];
        free_indexes(codes, dictionary->index);
        for (unsigned chunk = 0; chunk < CHUNKS; chunk++)
            space_give(codes->supply, &dictionary->chunks[chunk]);
        free((void *)dictionary->places);
    }
    free(codes->dictionaries);
}
