/* How does a wide state become a short code, exactly? */
#include "compact/codes.h"

#include <stdlib.h>

#include "store/store.h"

/* The sanitizers go the way of other processors. */
#if defined(__x86_64__) && !defined(__SANITIZE_ADDRESS__)
#define MAY_DEPOSIT
#include <cpuid.h>
#endif

#define MOST_SLOTS ((uint32_t)1 << 30)

/* Open addressing. An entry has a number + 1 in the bits of `low`, and some of the hash above them. */
struct value_index {
    struct space space; /* its own */
    struct value_index *older;
    uint32_t slots, low;
    _Atomic uint32_t entries[];
};

/* --- bits --------------------------------------------------------------------------------------------------------- */

/* The low bits of `bits`, at the places of the mask. */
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

/* The other way. */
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

static inline word rotated(word bits, unsigned left)
{
    return bits << (left & 63) | bits >> (-left & 63);
}

static inline word places_in(const struct dictionary *dictionary, unsigned i)
{
    return atomic_load_explicit(&dictionary->places[i], memory_order_relaxed);
}

/* --- numbers ------------------------------------------------------------------------------------------------------ */

static inline uint32_t first_slot(const struct value_index *index, uint64_t hash)
{
    return (uint32_t)((hash >> 32) * index->slots >> 32);
}

ALWAYS_INLINE bool look_up(const struct dictionary *dictionary, const word *value, unsigned words, uint32_t *number)
{
    const struct value_index *index = atomic_load_explicit(&dictionary->index, memory_order_acquire);
    uint64_t hash = hash_words(value, words);
    for (uint32_t slot = first_slot(index, hash);; slot = slot + 1 == index->slots ? 0 : slot + 1) {
        uint32_t entry = atomic_load_explicit(&index->entries[slot], memory_order_acquire);
        if (entry == 0)
            return false;
        *number = (entry & index->low) - 1;
        if ((entry ^ (uint32_t)hash) <= index->low && same_key(value_numbered(dictionary, *number), value, words))
            return true;
    }
}

static void publish(const struct dictionary *dictionary, struct value_index *index, uint32_t number)
{
    uint64_t hash = hash_words(value_numbered(dictionary, number), dictionary->words);
    uint32_t slot = first_slot(index, hash);
    while (atomic_load_explicit(&index->entries[slot], memory_order_relaxed))
        slot = slot + 1 == index->slots ? 0 : slot + 1;
    atomic_store_explicit(&index->entries[slot], ((uint32_t)hash & ~index->low) | (number + 1), memory_order_release);
}

static bool index_anew(struct codes *codes, struct dictionary *dictionary, uint32_t slots)
{
    struct space space;
    if (slots > MOST_SLOTS)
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

static bool add_value(struct codes *codes, struct dictionary *dictionary, const word *value, uint32_t *number)
{
    const uint32_t next = dictionary->count, slots = dictionary->index->slots;
    const uint64_t bytes = dictionary->words * sizeof(word);
    /* A small index is kept sparse: each further probe is a branch that is guessed wrong. */
    if (next >= (slots < 1 << 15 ? slots / 4 : slots / 5 * 4) && !index_anew(codes, dictionary, slots + slots / 2))
        return false;
    if ((next & (next + 1)) == 0 &&
        !space_take(codes->supply, &dictionary->chunks[__builtin_ctz(next + 1)], (next + 1) * bytes, USED_OFTEN))
        return false;
    if (next > 0 && (next & (next - 1)) == 0) {
        unsigned bit = codes->bits++;
        dictionary->places[bit / 64] |= (word)1 << bit % 64;
    }
    memcpy(value_numbered(dictionary, next), value, bytes);
    publish(dictionary, dictionary->index, next);
    *number = dictionary->count++;
    return true;
}

bool codes_number(struct codes *codes, struct dictionary *dictionary, const word *value, uint32_t *number)
{
    pthread_mutex_lock(&codes->mutex);
    bool known = look_up(dictionary, value, dictionary->words, number) || add_value(codes, dictionary, value, number);
    pthread_mutex_unlock(&codes->mutex);
    return known;
}

/* --- codes -------------------------------------------------------------------------------------------------------- */

ALWAYS_INLINE bool number_part(struct codes *codes, struct dictionary *dictionary, const word *state, word *value,
                               unsigned words, uint32_t *number)
{
    memset(value, 0, words * sizeof(word));
    for (const struct piece *piece = dictionary->pieces; piece < dictionary->end; piece++)
        value[words == 1 ? 0 : piece->into] |= rotated(state[piece->from] & piece->mask, piece->rotation);
    return look_up(dictionary, value, words, number) || codes_number(codes, dictionary, value, number);
}

bool codes_encode(struct codes *codes, const word *state, const word *like, word *code)
{
    word value[codes->words];
    if (codes->parts == 0)
        memcpy(code, state, sizeof value);
    for (struct dictionary *each = codes->dictionaries; each < codes->dictionaries + codes->parts; each++) {
        word changed = !like;
        for (const struct piece *piece = each->pieces; like && piece < each->end; piece++)
            changed |= (state[piece->from] ^ like[piece->from]) & piece->mask;
        if (!changed)
            continue;
        uint32_t number;
        if (!(each->words == 1 ? number_part(codes, each, state, value, 1, &number)
                               : number_part(codes, each, state, value, each->words, &number)))
            return false;
        for (unsigned i = 0, words = code_words(codes); i < words; i++) {
            word places = places_in(each, i);
            code[i] = (code[i] & ~places) | deposit(codes, number, places);
            if (i + 1 < words)
                number >>= __builtin_popcountll(places);
        }
    }
    return true;
}

void codes_decode(const struct codes *codes, const word *code, word *state)
{
    const unsigned words = code_words(codes);
    for (unsigned i = 0; i < codes->words; i++)
        state[i] = codes->parts ? 0 : code[i];
    for (const struct dictionary *each = codes->dictionaries; each < codes->dictionaries + codes->parts; each++) {
        word number = extract(codes, code[words - 1], places_in(each, words - 1));
        for (unsigned i = words - 1; i-- > 0;)
            number = number << __builtin_popcountll(places_in(each, i)) | extract(codes, code[i], places_in(each, i));
        const word *value = value_numbered(each, (uint32_t)number);
        for (const struct piece *piece = each->pieces; piece < each->end; piece++)
            state[piece->from] |= rotated(value[piece->into], -piece->rotation) & piece->mask;
    }
}

/* --- beginning and end -------------------------------------------------------------------------------------------- */

bool codes_open(struct codes *codes, struct supply *supply, unsigned words, const struct piece *pieces, uint32_t count)
{
    *codes = (struct codes){.supply = supply, .words = words, .mutex = PTHREAD_MUTEX_INITIALIZER};
    codes->bits = count ? 0 : 64 * words;
#ifdef MAY_DEPOSIT
    unsigned unused, features;
    codes->deposits = __get_cpuid_count(7, 0, &unused, &features, &unused, &unused) && features & bit_BMI2;
#endif
    codes->dictionaries = calloc(count ? pieces[count - 1].part + 1 : 1, sizeof *codes->dictionaries);
    for (uint32_t i = 0; codes->dictionaries && i < count; i++) {
        struct dictionary *dictionary = &codes->dictionaries[pieces[i].part];
        if (!dictionary->pieces) {
            codes->parts++;
            dictionary->pieces = &pieces[i];
            dictionary->places = calloc(words, sizeof(word));
            if (!dictionary->places || !index_anew(codes, dictionary, 64))
                return false;
        }
        dictionary->end = &pieces[i + 1];
        dictionary->words = pieces[i].into < dictionary->words ? dictionary->words : pieces[i].into + 1;
    }
    return codes->dictionaries != NULL;
}

static void give_indexes(struct codes *codes, struct value_index *index)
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
        give_indexes(codes, index->older);
        index->older = NULL;
    }
}

void codes_close(struct codes *codes)
{
    for (unsigned part = 0; part < codes->parts; part++) {
        struct dictionary *dictionary = &codes->dictionaries[part];
        give_indexes(codes, dictionary->index);
        for (unsigned chunk = 0; chunk < CHUNKS; chunk++)
            space_give(codes->supply, &dictionary->chunks[chunk]);
        free((void *)dictionary->places);
    }
    free(codes->dictionaries);
}
