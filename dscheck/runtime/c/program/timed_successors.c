/* Successor generation for a search that merges zones.
 *
 * Almost every state has a zone of its own, so a step that reads it cannot be memoized. Here the zone is *deferred*: a step only
 * names the deadline that it needs and its changes. The zone of a state is unpacked once, and each step that is due changes a
 * copy, which is offered to its group. Most are covered there, and are never packed.
 *
 * Steps are thus evaluated even if they are not due. Such a step must leave no trace: no coverage, failure or overflow. */
#include "program/packed_steps.h"

static inline const struct timed_step *timed_part(const struct context *context, const struct step *step)
{
    return (const struct timed_step *)(const void *)(step->flips + context->width);
}

/* Remove the steps that are not due in a zone. */
static struct items due_steps(const struct context *context, struct items steps, value zone)
{
    struct items due = {steps.records, 0};
    for (uint32_t i = 0; i < steps.count; i++) {
        const value deadline = timed_part(context, step_at(&context->steps, steps, i))->deferred.deadline;
        if (deadline == NONE || is_due(&context->vm, zone, deadline, NONE))
            due.records[due.count++] = steps.records[i];
    }
    return due;
}

static uint32_t most_added_rows(const struct context *context, struct items steps)
{
    uint32_t most = 0;
    for (uint32_t i = 0; i < steps.count; i++) {
        const uint32_t added = timed_part(context, step_at(&context->steps, steps, i))->added_rows;
        most = added > most ? added : most;
    }
    return most;
}

static void apply_symmetry(struct context *context, word *rest, struct zone *zone)
{
    decode(&context->after, rest, context->width);
    memcpy(context->normal_row, context->after.row, context->vm.parts.slots * sizeof(value));
    if (make_canonical_with_zone(&context->vm, context->normal_row, zone, NULL))
        pack_normal_row(context, rest);
}

/* Offer the successor by a step, given the state without its zone, and the zone after the step. */
static void offer_step(struct context *context, const struct step *step, const word *rest, struct zone *zone)
{
    word successor[context->width];
    for (unsigned i = 0; i < context->width; i++)
        successor[i] = rest[i] ^ step->flips[i];
    if (context->vm.parts.steps != 0)
        check_steps(context, rest, successor, 1);
    if (has_symmetry(&context->vm))
        apply_symmetry(context, successor, zone);
    const struct split_state split = split_of(context, successor, zone);
    context->labels->offer(context->labels, &split);
}

static void count_step(struct context *context, const struct step *step)
{
    struct labels *labels = context->labels;
    const struct pool *pool = &context->vm.pool;
    const value branches = timed_part(context, step)->branches;
    for (uint32_t i = 0; i < length_of(pool, branches); i++)
        labels->branches[items_of(pool, branches)[i]] = 1;
    labels->labels++;
    labels->fired[step->rule]++;
    labels->progress |= step->flags & STEP_PROGRESS;
    if (step->flags & STEP_FAILS)
        labels->failures |= 1u << step->failure;
}

void offer_successors(struct context *context, const word *state, struct items steps)
{
    struct vm *vm = &context->vm;
    word rest[context->width];
    const value packed = take_zone(context, memcpy(rest, state, sizeof rest));
    const struct items due = due_steps(context, steps, packed);
    const uint32_t added = most_added_rows(context, due);
    LOCAL_ZONE(before, stride_for(vm, packed, added));
    LOCAL_ZONE(after, stride_for(vm, packed, added));
    const bool has_clocks = vm->timed.present != NONE;
    if (!has_clocks)
        load_zone(vm, &before, packed);
    for (uint32_t i = 0; i < due.count; i++) {
        const struct step *step = step_at(&context->steps, due, i);
        if (step->flags & STEP_FAILS)
            continue;
        const value changes = timed_part(context, step)->deferred.changes;
        poll_halt(vm);
        if (has_clocks) {
            (void)load_clock_zone_after(vm, &after, packed, changes); /* the step has required that they are possible */
        } else {
            copy_zone(&after, &before);
            change_zone(vm, &after, changes);
        }
        offer_step(context, step, rest, &after);
    }
    for (uint32_t i = 0; i < due.count; i++) /* last, since the state is expanded again after an overflow */
        count_step(context, step_at(&context->steps, due, i));
}
