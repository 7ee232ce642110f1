/* Undoing the sends of dead votes, which no handler will ever accept (`engines/reductions/dead_votes.py`).
 *
 * A broadcast that tested its votes itself would read the variables of every receiver, and so miss the memo table. Steps
 * therefore send without that test. Each expanded state has a *mask*: the bits of the votes that are dead in it. Those votes
 * are absent from the state, and its successors inherit these bits.
 *
 * A query is one *inbox*, the votes of one set that other processes send to one receiver. It reads only that receiver. */
#include "program/context.h"

struct vote {
    uint32_t slot;
    value sender, message;
};

/* An entry of the list at `image.vote_inboxes`. */
struct inbox {
    int32_t is_dead; /* an expression whose three names are the sender, the receiver and the message */
    value receiver;
    uint32_t count;
    struct vote votes[];
};

/* The slots of the dead votes of an inbox, preceded by their number. */
static const uint32_t *dead_slots(struct context *context, uint32_t query, const value *row)
{
    struct vm *vm = &context->vm;
    const struct inbox *inbox = (const struct inbox *)(vm->code + vm->code[context->votes.inboxes + 1 + query]);
    uint32_t *slots = array_for(vm, &context->votes.slots, 1 + (size_t)inbox->count, sizeof *slots);
    slots[0] = 0;
    enter(vm, row);
    for (const struct vote *vote = inbox->votes; vote < inbox->votes + inbox->count; vote++) {
        vm->names[0] = vote->sender;
        vm->names[1] = inbox->receiver;
        vm->names[2] = vote->message;
        if (is_true(evaluate(vm, inbox->is_dead)))
            slots[++slots[0]] = vote->slot;
    }
    return slots;
}

static const uint32_t *evaluate_inbox(struct vm *vm, uint32_t query)
{
    struct context *context = context_of(vm);
    const uint32_t number = context->shared_numbers.first_inbox + query;
    const uint32_t *slots = shared_find(&context->shared, vm, number, context->rows);
    if (!slots) {
        slots = dead_slots(context, query, context->rows);
        shared_put(&context->shared, vm, number, context->rows, slots, 1 + slots[0]);
    }
    return slots;
}

static void emit_mask(struct vm *vm, struct memo *memo, uint32_t query, const uint32_t *slots)
{
    (void)query;
    if (slots[0] == 0)
        return;
    const struct context *context = context_of(vm);
    word mask[context->width];
    memset(mask, 0, sizeof mask);
    for (uint32_t i = 1; i <= slots[0]; i++)
        encoding_mask(context->encoding, slots[i], mask, context->width);
    memo_add_item(memo, mask, sizeof mask);
}

const struct memo_client dead_vote_client = {1, unpack_state, evaluate_inbox, emit_mask};

void collect_vote_masks(struct context *context, const word *states, uint32_t count)
{
    struct dead_votes *votes = &context->votes;
    const unsigned width = context->width;
    const uint32_t bits = context->encoding->bits;
    if (votes->known_bits != bits || votes->memo.width != width) { /* older masks lack the new bits */
        memo_reset(&votes->memo, width);
        votes->known_bits = bits;
    }
    word *restrict mask = array_for(&context->vm, &votes->masks, GROUP, width * sizeof *mask);
    memset(mask, 0, count * width * sizeof *mask);
    memo_collect(&votes->memo, states, count, memo_batch(&votes->memo));
    for (uint32_t key = 0; key < count; key++, mask += width) {
        const struct items items = memo_items(&votes->memo, key);
        for (uint32_t i = 0; i < items.count; i++) {
            const word *part = memo_record(&votes->memo, items.records[i]);
            for (unsigned k = 0; k < width; k++)
                mask[k] |= part[k];
        }
    }
}

void mask_votes(const struct context *context, const word *state, uint32_t key, word *successors, size_t count)
{
    const unsigned width = context->width;
    const word *mask = (const word *)context->votes.masks.data + (size_t)key * width;
    for (unsigned k = 0; k < width; k++) {
        if (mask[k] == 0)
            continue;
        const word live = ~mask[k], inherited = state[k] & mask[k];
        for (size_t i = 0; i < count; i++)
            successors[i * width + k] = (successors[i * width + k] & live) | inherited;
    }
}

void mask_votes_in_row(struct context *context, const value *row, value *successor)
{
    for (uint32_t query = 0; query < context->votes.memo.query_count; query++) {
        const uint32_t *slots = dead_slots(context, query, row);
        for (uint32_t i = 1; i <= slots[0]; i++)
            successor[slots[i]] = row[slots[i]];
    }
}
