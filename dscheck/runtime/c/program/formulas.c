/* Memoized evaluation of invariants, other state formulas and step properties. */
#include "program/context.h"

/* The item of a formula. A formula that is true has none. */
struct formula_result {
    uint32_t has_failed;
    value value; /* or the failure */
};

/* --- misses ------------------------------------------------------------------------------------------------------- */

void unpack_state(struct vm *vm, const word *state)
{
    decode(&context_of(vm)->before, state, context_of(vm)->width);
}

static void unpack_step(struct vm *vm, const word *key)
{
    struct context *context = context_of(vm);
    decode(&context->before, key, context->width);
    decode(&context->after, key + context->width, context->width);
}

/* `shift` is the offset of the current state in `context->rows`. */
static void interpret_formula(struct context *context, int32_t expression, uint32_t shift)
{
    struct vm *vm = &context->vm;
    struct formula_result *result = (struct formula_result *)context->formula_result;
    jmp_buf here;
    enter(vm, context->rows);
    vm->shift = shift;
    vm->now += shift;
    if (CAUGHT(vm, here))
        *result = (struct formula_result){true, (value)vm->failed};
    else
        *result = (struct formula_result){false, evaluate(vm, expression)};
    vm->catcher = NULL;
}

static const uint32_t *evaluate_cached(struct vm *vm, struct cache *cache, uint32_t list, uint32_t first_shared,
                                       uint32_t query, uint32_t shift)
{
    struct context *context = context_of(vm);
    const uint32_t *cached = cache_find(cache, vm, query, context->rows);
    if (cached)
        return cached;
    const uint32_t *result = shared_find(&context->shared, vm, first_shared + query, context->rows);
    if (!result) {
        interpret_formula(context, vm->code[list + 1 + query], shift);
        result = context->formula_result;
        shared_put(&context->shared, vm, first_shared + query, context->rows, result, 2);
    }
    cache_put(cache, vm, query, context->rows, result, 2);
    return result;
}

static const uint32_t *evaluate_in_state(struct vm *vm, uint32_t query)
{
    struct context *context = context_of(vm);
    return evaluate_cached(vm, &context->state_formulas.cache, vm->parts.state_formulas,
                           context->shared_numbers.first_state_formula, query, 0);
}

static const uint32_t *evaluate_in_step(struct vm *vm, uint32_t query)
{
    struct context *context = context_of(vm);
    return evaluate_cached(vm, &context->step_formulas.cache, vm->parts.step_formulas,
                           context->shared_numbers.first_step_formula, query, vm->parts.slots);
}

static void emit_unless_true(struct vm *vm, struct memo *memo, uint32_t query, const uint32_t *evaluated)
{
    (void)vm, (void)query;
    const struct formula_result *result = (const struct formula_result *)evaluated;
    if (result->has_failed || result->value != ZERO + 1)
        memo_add_item(memo, result, sizeof *result);
}

const struct memo_client state_formula_client = {1, unpack_state, evaluate_in_state, emit_unless_true};
const struct memo_client step_formula_client = {2, unpack_step, evaluate_in_step, emit_unless_true};

/* The item of a formula in `context->truths`. A formula that is false has none. */
struct truth {
    uint32_t query, has_failed;
};

static const uint32_t *evaluate_truth(struct vm *vm, uint32_t query)
{
    return evaluate_in_state(vm, context_of(vm)->first_truth + query);
}

static void emit_unless_false(struct vm *vm, struct memo *memo, uint32_t query, const uint32_t *evaluated)
{
    (void)vm;
    const struct formula_result *result = (const struct formula_result *)evaluated;
    if (result->has_failed || result->value != ZERO)
        memo_add_item(memo, &(struct truth){query, result->has_failed}, sizeof(struct truth));
}

static const struct memo_client truth_client = {1, unpack_state, evaluate_truth, emit_unless_false};

/* --- look-ups ----------------------------------------------------------------------------------------------------- */

static bool all_true(struct memo *memo, const word *keys, uint32_t count, uint32_t query)
{
    uint32_t items = 0;
    memo_collect(memo, keys, count, query);
    for (uint32_t key = 0; key < count; key++)
        items |= memo_items(memo, key).count;
    return items == 0;
}

/* The result for one key of the last look-up, which was of a whole formula. */
static struct formula_result collected_result(const struct memo *memo, uint32_t key)
{
    const struct items items = memo_items(memo, key);
    if (items.count == 0)
        return (struct formula_result){false, ZERO + 1};
    return *(const struct formula_result *)memo_record(memo, items.records[0]);
}

static struct formula_result result_of(struct memo *memo, const word *key, uint32_t k)
{
    memo_collect(memo, key, 1, memo->batch_size + k);
    return collected_result(memo, 0);
}

bool invariants_hold(struct context *context, const word *states, uint32_t count)
{
    struct memo *memo = &context->state_formulas.memo;
    return all_true(memo, states, count, memo_batch(memo));
}

int evaluate_formula(struct context *context, uint32_t k, const word *state, number *value)
{
    struct formula_result result = result_of(&context->state_formulas.memo, state, k);
    if (result.has_failed) {
        context->labels->failures |= 1u << result.value;
        return ANSWER_FAILED;
    }
    *value = number_of(&context->vm, result.value);
    return ANSWER_TRUE;
}

bool evaluate_in_states(struct context *context, uint32_t k, const word *states, uint32_t count, number *values)
{
    struct memo *memo = &context->state_formulas.memo;
    memo_collect(memo, states, count, memo->batch_size + k);
    for (uint32_t key = 0; key < count; key++) {
        const struct formula_result result = collected_result(memo, key);
        if (result.has_failed)
            return false;
        values[key] = number_of(&context->vm, result.value);
    }
    return true;
}

bool evaluate_truths(struct context *context, uint32_t first, uint32_t count, const word *state, uint8_t *truths)
{
    struct memo *memo = &context->truths;
    if (context->first_truth == NO_TRUTHS) {
        const struct memo *formulas = &context->state_formulas.memo;
        if (!memo_open(memo, &context->vm, context->encoding, &truth_client, count, count, formulas->max_bytes / 2)) {
            memo_close(memo);
            *memo = (struct memo){0};
            return false;
        }
        memo_reset(memo, context->width);
        context->first_truth = formulas->batch_size + context->vm.parts.always + first;
    }
    memo_collect(memo, state, 1, memo_batch(memo));
    memset(truths, 0, count);
    const struct items items = memo_items(memo, 0);
    uint32_t has_failed = 0;
    for (uint32_t i = 0; i < items.count; i++) {
        const struct truth *truth = memo_record(memo, items.records[i]);
        truths[truth->query] = true;
        has_failed |= truth->has_failed;
    }
    return !has_failed;
}

static void report_step(struct context *context, const word *key)
{
    for (uint32_t k = 0; k < context->vm.parts.steps; k++) {
        struct formula_result result = result_of(&context->step_formulas.memo, key, k);
        if (result.has_failed)
            context->labels->steps_failed[result.value] |= UINT64_C(1) << k;
        else if (!is_true(result.value))
            context->labels->steps_false |= UINT64_C(1) << k;
    }
}

/* Most steps change nothing that the properties read. They all have the result of the stuttering step. */
void check_steps(struct context *context, const word *state, const word *successors, size_t count)
{
    struct memo *memo = &context->step_formulas.memo;
    const unsigned width = context->width;
    word key[2 * width], visible[width];
    memcpy(key, state, sizeof visible);
    memcpy(key + width, state, sizeof visible);
    const bool may_stutter = all_true(memo, key, 1, memo_batch(memo));
    memcpy(visible, memo->used_bits + width, sizeof visible);
    for (const word *successor = successors; successor < successors + count * width; successor += width) {
        word changed = 0;
        for (unsigned i = 0; i < width; i++) {
            changed |= (state[i] ^ successor[i]) & visible[i];
            key[width + i] = successor[i];
        }
        if ((changed != 0 || !may_stutter) && !all_true(memo, key, 1, memo_batch(memo)))
            report_step(context, key);
    }
}
