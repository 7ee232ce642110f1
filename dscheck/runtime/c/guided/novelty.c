/* The hash of a local state is the sum of the hashes of its slots, so it is updated from the slots that changed. */
#include "guided/novelty.h"

#include "store/hash.h"

#define MAX_PARTNERS 8 /* a local state is paired with at most this many others, which keeps the cost linear */

struct slot_state {
    uint64_t hash;
    uint32_t views; /* a bit set */
};

struct counter {
    uint16_t count, least_depth;
};
_Static_assert(sizeof(struct counter) == COUNTER_BYTES, "the size of a round is computed from COUNTER_BYTES");

struct novelty {
    const struct program *program;
    struct feature_map map;
    struct decoder decoder;
    value *row;
    struct slot_state *slots;
    uint64_t *locals;   /* per view and component */
    uint64_t *sorted;   /* scratch space for one view */
    struct counter *counts;
    uint32_t mask;
    struct novelty_style style;
};

static uint64_t mix(uint64_t left, uint64_t right)
{
    return fold(left ^ UINT64_C(0xa0761d6478bd642f), right ^ UINT64_C(0xe7037ed1a0b428db));
}

/* A hash that is the same for all permutations of symmetric processes. */
static uint64_t anonymous_hash(const struct novelty *novelty, uint32_t shape, value item)
{
    if (shape == SHAPE_OPAQUE || item == NONE)
        return item;
    if (shape == SHAPE_ID)
        return ZERO;
    const uint32_t *description = novelty->map.shapes + shape;
    const bool is_ordered = description[0];
    const uint32_t group_size = description[1];
    const value *items = items_of(&novelty->program->pool, item);
    uint64_t sum = 1;
    for (uint32_t at = 0; at < length_of(&novelty->program->pool, item); at += group_size) {
        uint64_t group = is_ordered ? at : 0;
        for (uint32_t i = 0; i < group_size; i++)
            group = mix(group, anonymous_hash(novelty, description[2 + i], items[at + i]));
        sum += group;
    }
    return sum;
}

static void update_slot(struct novelty *novelty, uint32_t slot)
{
    const struct slot_feature *feature = &novelty->map.slots[slot];
    if (feature->component == NO_COMPONENT)
        return;
    struct slot_state *known = &novelty->slots[slot];
    const uint64_t hash = mix(mix(feature->key, 0), anonymous_hash(novelty, feature->shape, novelty->row[slot]));
    for (uint32_t view = 0; view < VIEWS; view++)
        if (known->views >> view & 1)
            novelty->locals[view * novelty->map.components + feature->component] += hash - known->hash;
    known->hash = hash;
}

struct novelty *novelty_new(struct program *program, struct feature_map map)
{
    struct novelty *novelty = calloc(1, sizeof *novelty);
    if (!novelty)
        return NULL;
    novelty->program = program;
    novelty->map = map;
    novelty->row = calloc(program->parts.slots + 1, sizeof *novelty->row);
    novelty->slots = calloc(program->parts.slots + 1, sizeof *novelty->slots);
    novelty->locals = calloc(VIEWS * map.components + 1, sizeof *novelty->locals);
    novelty->sorted = calloc(map.components + 1, sizeof *novelty->sorted);
    if (novelty->row && novelty->slots && novelty->locals && novelty->sorted &&
        decoder_open(&novelty->decoder, program->encoding, novelty->row))
        return novelty;
    novelty_free(novelty);
    return NULL;
}

void novelty_free(struct novelty *novelty)
{
    if (!novelty)
        return;
    decoder_close(&novelty->decoder);
    free(novelty->row);
    free(novelty->slots);
    free(novelty->locals);
    free(novelty->sorted);
    free(novelty->counts);
    free(novelty);
}

bool novelty_reset(struct novelty *novelty, struct novelty_style style, uint32_t size, uint64_t seed)
{
    free(novelty->counts);
    novelty->counts = calloc(size, sizeof *novelty->counts);
    novelty->style = style;
    novelty->mask = size - 1;
    memset(novelty->locals, 0, VIEWS * novelty->map.components * sizeof *novelty->locals);
    for (uint32_t slot = 0; slot < novelty->program->parts.slots; slot++) {
        const struct slot_feature *feature = &novelty->map.slots[slot];
        const uint32_t is_chosen = mix(mix(seed, feature->variable), 0) >> 32 & 1;
        const uint32_t views = 1u << VIEW_ALL | feature->is_plain << VIEW_PLAIN | is_chosen << VIEW_RANDOM;
        novelty->slots[slot] = (struct slot_state){.views = views & style.views};
        update_slot(novelty, slot);
    }
    return novelty->counts != NULL;
}

/* Count a feature, and lower `*rank` to its previous count. */
static inline void count_feature(struct novelty *novelty, uint64_t feature, uint16_t depth, uint16_t *rank)
{
    struct counter *counter = &novelty->counts[feature & novelty->mask];
    if (counter->count == 0 || depth < counter->least_depth)
        *counter = (struct counter){0, depth};
    if (counter->count < *rank)
        *rank = counter->count;
    if (counter->count != UINT16_MAX)
        counter->count++;
}

static void rank_view(struct novelty *novelty, uint32_t view, uint16_t depth, uint16_t ranks[FEATURES])
{
    const uint32_t components = novelty->map.components;
    const uint64_t *locals = novelty->locals + view * components;
    const uint64_t salt = mix(novelty->style.is_partitioned ? locals[GLOBAL_COMPONENT] : 0, view);
    uint64_t *sorted = novelty->sorted;
    uint64_t whole = 1;
    for (uint32_t i = 0; i < components; i++) {
        const uint64_t local = mix(locals[i], salt);
        uint32_t at = i;
        for (; at > 0 && sorted[at - 1] > local; at--)
            sorted[at] = sorted[at - 1];
        sorted[at] = local;
        whole += local;
    }
    count_feature(novelty, whole, depth, &ranks[FEATURE_WHOLE]);
    for (uint32_t i = 0; i < components; i++) {
        if (i > 0 && sorted[i] == sorted[i - 1])
            continue;
        count_feature(novelty, sorted[i], depth, &ranks[FEATURE_SINGLE]);
        for (uint32_t k = i + 1; k < components && k <= i + MAX_PARTNERS; k++)
            if (k == i + 1 || sorted[k] != sorted[k - 1])
                count_feature(novelty, mix(sorted[i], sorted[k]), depth, &ranks[FEATURE_PAIR]);
    }
}

void novelty_rank(struct novelty *novelty, const word *state, unsigned width, uint16_t depth, uint16_t ranks[RANKINGS])
{
    const uint32_t changed = decode(&novelty->decoder, state, width);
    for (uint32_t i = 0; i < changed; i++)
        update_slot(novelty, novelty->decoder.replaced[i].slot);
    memset(ranks, 0xff, RANKINGS * sizeof *ranks);
    for (uint32_t view = 0; view < VIEWS; view++)
        if (novelty->style.views >> view & 1)
            rank_view(novelty, view, depth, ranks + view * FEATURES);
}
