/* Checks of invariants, goals, final states and steps during the search, and the recording of findings. */
#include "search/internal.h"

static bool precedes(const struct search *search, uint64_t position, uint64_t other)
{
    return keeps_order(search) && order_key(&search->order, position) < order_key(&search->order, other);
}

/* Record a finding whose run has this `length`, unless a shorter one is known, or an earlier one of that length. */
static void record_if_shorter(struct search *search, uint32_t number, uint64_t position, uint64_t depth,
                              uint32_t failure, uint64_t length)
{
    _Atomic uint32_t *best = &search->finding_lengths[number];
    uint32_t known = atomic_load_explicit(best, memory_order_relaxed);
    if (length > known || (length == known && !keeps_order(search)))
        return;
    os_lock(&search->finding_mutex);
    known = atomic_load_explicit(best, memory_order_relaxed);
    if (length < known || (length == known && precedes(search, position, search->findings[number].position))) {
        atomic_store_explicit(best, (uint32_t)length, memory_order_relaxed);
        search->findings[number] = (struct finding){1, (uint32_t)length, position, failure, (uint32_t)depth};
    }
    os_unlock(&search->finding_mutex);
}

/* The findings of one index are either all states or all steps, so the depth of the position orders them. */
void record_finding(struct search *search, uint32_t number, uint64_t position, uint64_t depth, uint32_t failure)
{
    record_if_shorter(search, number, position, depth, failure, depth);
}

void merge_findings(struct search *search, const struct finding *findings)
{
    for (uint32_t number = 0; number < search->numbers.count; number++) {
        struct finding finding = findings[number];
        if (finding.found)
            record_if_shorter(search, number, finding.position, finding.depth, finding.failure, finding.length);
    }
}

/* Record that a formula is undefined in a state, or for a step from it if `steps` is 1. `number` is its finding. The
 * last group mixes state and step formulas, so there the step counts towards the length. */
static void record_undefined(struct search *search, uint32_t number, uint64_t position, uint64_t depth,
                             uint32_t failure, uint64_t steps)
{
    record_finding(search, number, position, depth, failure);
    record_if_shorter(search, search->numbers.by_failure + failure, position, depth, number, depth + steps);
}

static uint32_t lowest(uint64_t bits)
{
    return bits ? (uint32_t)__builtin_ctzll(bits) : 0;
}

static int evaluate_invariant(struct worker *worker, uint32_t k, const word *state)
{
    int answer = worker->search->model->always_holds(k, state, fresh_labels(worker));
    if (answer == ANSWER_OVERFLOW)
        halt_overflow(worker->search, &worker->formula_labels);
    return answer;
}

int evaluate_condition(struct worker *worker, uint32_t k, const word *state)
{
    number value = 0;
    int answer = worker->search->model->answer(k, state, &value, fresh_labels(worker));
    if (answer == ANSWER_OVERFLOW)
        halt_overflow(worker->search, &worker->formula_labels);
    return answer == ANSWER_TRUE && value == 0 ? ANSWER_FALSE : answer;
}

void search_evaluate(struct search *search, uint32_t k, uint32_t first, uint32_t count, int8_t *answers)
{
    for (uint32_t i = 0; i < count; i++)
        answers[i] = (int8_t)evaluate_condition(search->worker_list[0], k, states_from(search, first + i));
}

static void check_invariants(struct worker *worker, uint64_t position, const word *state, uint64_t depth)
{
    struct search *search = worker->search;
    for (uint32_t k = 0; k < search->model->always; k++) {
        int answer = evaluate_invariant(worker, k, state);
        if (answer == ANSWER_OVERFLOW)
            return;
        if (answer == ANSWER_FALSE)
            record_finding(search, search->numbers.always_false + k, position, depth, 0);
        else if (answer == ANSWER_FAILED)
            record_undefined(search, search->numbers.always_failed + k, position, depth,
                             lowest(worker->formula_labels.failures), 0);
    }
}

void check_pending(struct worker *worker, uint64_t position, const word *state, uint64_t depth)
{
    struct search *search = worker->search;
    for (uint32_t i = 0; i < search->queries.pending_count; i++) {
        if (atomic_load_explicit(&search->reached[i], memory_order_relaxed))
            continue;
        uint32_t k = search->queries.pending[i] & ~PENDING_QUIET;
        int answer = evaluate_condition(worker, k, state);
        if (answer == ANSWER_OVERFLOW)
            return;
        if (answer == ANSWER_TRUE) {
            record_finding(search, search->numbers.queried_true + k, position, depth, 0);
        } else if (answer == ANSWER_FAILED && !(search->queries.pending[i] & PENDING_QUIET)) {
            record_undefined(search, search->numbers.queried_failed + k, position, depth,
                             lowest(worker->formula_labels.failures), 0);
        }
    }
}

/* Retire the goals that were reached, between two levels. A goal is evaluated until the end of its level, so that
 * whether it is found undefined does not depend on the order of the states. */
void settle_reached(struct search *search)
{
    for (uint32_t i = 0; i < search->queries.pending_count; i++) {
        uint32_t k = search->queries.pending[i] & ~PENDING_QUIET;
        if (search->findings[search->numbers.queried_true + k].found && !atomic_exchange(&search->reached[i], 1))
            atomic_fetch_sub(&search->pending, 1);
    }
}

void check_state(struct worker *worker, uint64_t position, const word *state, uint64_t depth)
{
    struct search *search = worker->search;
    if (search->model->always > 0 && search->model->violations(state, fresh_labels(worker)) != 0)
        check_invariants(worker, position, state, depth);
    if (atomic_load_explicit(&search->pending, memory_order_relaxed) > 0)
        check_pending(worker, position, state, depth);
}

static bool has_finding_at(const struct search *search, uint64_t depth)
{
    for (uint32_t number = 0; number < search->numbers.count; number++)
        if (search->findings[number].found && search->findings[number].depth == depth)
            return true;
    return false;
}

/* The keys could still fall when the states were checked. Now they are final. */
void choose_first_findings(struct search *search, uint64_t depth)
{
    if (!has_finding_at(search, depth))
        return;
    for (size_t i = 0; i < search->level.count; i++) {
        const struct range range = search->level.ranges[i];
        for (uint32_t position = range.begin; position < range.end && !halted(search); position++)
            check_state(search->worker_list[0], position, states_from(search, position), depth);
    }
}

void note_limits(struct worker *worker, const word *states, unsigned count)
{
    const struct search *search = worker->search;
    const size_t before = worker->limit_count;
    worker->limit_count += (size_t)count * search->queries.bound_count;
    worker->lacks_limits =
        worker->lacks_limits || !array_reserve(&worker->limits, worker->limit_count, sizeof(number)) ||
        !bounds_evaluate(search->bounds, states, count, (number *)worker->limits.data + before, fresh_labels(worker));
}

/* Record the failures and violations among the steps from a state of the current level. */
void check_transitions(struct worker *worker, uint64_t position, const struct labels *labels)
{
    struct search *search = worker->search;
    uint64_t depth = atomic_load_explicit(&search->depth, memory_order_relaxed);
    for (uint32_t bits = labels->failures; bits; bits &= bits - 1)
        record_finding(search, search->numbers.failed + lowest(bits), position, depth, lowest(bits));
    for (uint64_t bits = labels->steps_false; bits; bits &= bits - 1)
        record_finding(search, search->numbers.step_false + lowest(bits), position, depth, 0);
    for (uint32_t failure = 0; failure < FAILURE_KINDS; failure++)
        for (uint64_t bits = labels->steps_failed[failure]; bits; bits &= bits - 1)
            record_undefined(search, search->numbers.step_failed + lowest(bits), position, depth, failure, 1);
}

static void check_end_premises(struct worker *worker, uint64_t position, const word *state, uint64_t depth)
{
    struct search *search = worker->search;
    for (uint32_t i = 0; i < search->queries.end_premise_count; i++) {
        uint32_t k = search->queries.end_premises[i], number = search->numbers.queried_true + k;
        bool is_known = atomic_load_explicit(&search->finding_lengths[number], memory_order_relaxed) != UINT32_MAX;
        if (!is_known && evaluate_condition(worker, k, state) == ANSWER_TRUE)
            record_finding(search, number, position, depth, 0);
    }
}

/* Check a state in which only faults are enabled. */
void check_final(struct worker *worker, uint64_t position, const word *state)
{
    struct search *search = worker->search;
    uint64_t depth = atomic_load_explicit(&search->depth, memory_order_relaxed);
    check_end_premises(worker, position, state, depth);
    if (depth > atomic_load_explicit(&search->finding_lengths[search->numbers.final], memory_order_relaxed))
        return;
    for (uint32_t i = 0; i < search->queries.final_count; i++) {
        uint32_t k = search->queries.final[i];
        int answer = evaluate_condition(worker, k, state);
        if (answer == ANSWER_TRUE)
            continue;
        if (answer == ANSWER_FALSE)
            record_finding(search, search->numbers.final, position, depth, 0);
        else if (answer == ANSWER_FAILED)
            record_undefined(search, search->numbers.queried_failed + k, position, depth,
                             lowest(worker->formula_labels.failures), 0);
        return;
    }
}

bool has_stopping_finding(struct search *search)
{
    for (uint32_t number = 0; number < search->numbers.count; number++) {
        if (!search->findings[number].found)
            continue;
        bool by_failure = number >= search->numbers.by_failure;
        if (search->queries.stops[by_failure ? number - search->numbers.by_failure : number])
            return true;
    }
    return false;
}
