/* Random walks. No state is stored, so no model is too large. */
#include "program/context.h"

/* The high bits of a linear congruential generator are good enough to pick one of a few. */
static size_t random_below(uint64_t *seed, size_t count)
{
    *seed = *seed * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (size_t)(((*seed >> 32) * count) >> 32);
}

/* Expand a state into `program->own_labels`. Returns whether it or a step from it violates a property or overflows. */
static bool is_violating(struct program *program, const word *state, uint32_t known)
{
    const struct model *model = &program->model;
    if (model->violations(state, &program->own_labels))
        return true;
    struct labels *labels = program_expand(program, state);
    bool violating = (labels->failures & ~known) || labels->steps_false || labels->overflow;
    for (int kind = 0; kind < FAILURE_KINDS; kind++)
        violating |= labels->steps_failed[kind] != 0;
    number may_end = 1;
    if (!violating && !labels->progress && model->queried)
        violating = model->answer(0, state, &may_end, labels) != ANSWER_TRUE;
    return violating || !may_end;
}

/* Replace a state that was just expanded by a random different successor. Returns false if there is none. */
static bool take_random_step(const struct labels *labels, word *state, uint64_t *seed)
{
    const unsigned width = labels->model->words;
    const word *chosen = NULL;
    for (size_t i = 0, candidates = 0; i < labels->count; i++) {
        const word *successor = labels->successors + i * width;
        if (memcmp(successor, state, width * sizeof *state) != 0 && random_below(seed, ++candidates) == 0)
            chosen = successor;
    }
    if (chosen)
        memcpy(state, chosen, width * sizeof *state);
    return chosen != NULL;
}

/* One walk, with the result of `program_walk`. Its rows are stored unless `path` is NULL. */
static int32_t walk(struct program *program, value *path, uint32_t depth, uint32_t known, uint64_t *seed, int64_t *left)
{
    word state[encoding_max_words(program->encoding)];
    const uint32_t start = (uint32_t)random_below(seed, program_initial_count(program));
    (void)program_pack(program, program_initial_row(program, start), state);
    for (uint32_t steps = 0;; steps++) {
        --*left;
        if (path)
            program_unpack(program, state, program->model.words, path + (size_t)steps * program->parts.slots);
        if (is_violating(program, state, known))
            return program->own_labels.overflow ? -1 : (int32_t)steps + 1;
        if (!take_random_step(&program->own_labels, state, seed) || steps == depth)
            return 0;
    }
}

int32_t program_walk(struct program *program, value *path, uint32_t depth, uint32_t known, uint64_t *seed, int64_t *left)
{
    while (*left > 0) {
        uint64_t first_seed = *seed;
        int64_t uncounted = 0;
        int32_t length = walk(program, NULL, depth, known, seed, left);
        if (length != 0) /* unpacking is slow, so only the walk that matters is repeated with it */
            return length < 0 ? length : walk(program, path, depth, known, &first_seed, &uncounted);
    }
    return 0;
}

const uint64_t *program_fired(const struct program *program)
{
    return program->own_labels.fired;
}

const uint8_t *program_branches(const struct program *program)
{
    return program->own_labels.branches;
}
