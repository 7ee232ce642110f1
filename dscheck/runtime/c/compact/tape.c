/* The blocks of a tape are stored in segments, whose size grows with the tape. */
#include "compact/tape.h"

#define MIN_SEGMENT ((uint64_t)32 << 10)
#define MAX_SEGMENT ((uint64_t)64 << 20)

struct segment {
    struct space space;
    uint64_t first; /* of its first block */
};

static uint64_t size_of(const struct block *block)
{
    return sizeof *block + ((uint64_t)block->bytes + 7) / 8 * 8;
}

static struct segment *segment_at(const struct tape *tape, uint64_t number)
{
    return (struct segment *)tape->segments.data + number;
}

unsigned char *tape_append(struct supply *supply, struct tape *tape, const struct block *head)
{
    if (tape->end == 0 || tape->used + size_of(head) > segment_at(tape, tape->end - 1)->space.bytes) {
        uint64_t bytes = tape->bytes / 64 < MAX_SEGMENT ? tape->bytes / 64 : MAX_SEGMENT;
        struct segment more = {.first = head->first};
        if (!space_extend(supply, &tape->segments, (tape->end + 1) * sizeof more) ||
            !space_take(supply, &more.space, MIN_SEGMENT + bytes + 4 * size_of(head), USED_SELDOM))
            return NULL;
        if (tape->end > 0)
            space_rest(&segment_at(tape, tape->end - 1)->space);
        *segment_at(tape, tape->end++) = more;
        tape->bytes += more.space.bytes;
        tape->used = 0;
    }
    struct block *block = (void *)((char *)segment_at(tape, tape->end - 1)->space.data + tape->used);
    *block = *head;
    tape->used += size_of(head);
    return block->data;
}

const struct block *tape_find(struct tape *tape, uint64_t ordinal)
{
    uint64_t number = tape->read;
    while (segment_at(tape, number)->first > ordinal)
        number--;
    while (number + 1 < tape->end && segment_at(tape, number + 1)->first <= ordinal)
        number++;
    if (number != tape->read)
        space_rest(&segment_at(tape, tape->read)->space);
    if (number != tape->read || !tape->block || tape->block->first > ordinal)
        tape->block = segment_at(tape, number)->space.data;
    tape->read = number;
    while (tape->block->first + tape->block->count <= ordinal)
        tape->block = (const void *)((const char *)tape->block + size_of(tape->block));
    return tape->block;
}

void tape_forget(struct supply *supply, struct tape *tape, uint64_t ordinal)
{
    for (; tape->begin + 1 < tape->end && segment_at(tape, tape->begin + 1)->first <= ordinal; tape->begin++) {
        tape->bytes -= segment_at(tape, tape->begin)->space.bytes;
        space_give(supply, &segment_at(tape, tape->begin)->space);
    }
}

void tape_close(struct supply *supply, struct tape *tape)
{
    while (tape->begin < tape->end)
        space_give(supply, &segment_at(tape, tape->begin++)->space);
    space_give(supply, &tape->segments);
}
