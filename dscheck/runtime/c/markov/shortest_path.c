/* Dijkstra's algorithm on the branches of a decision process, with a binary heap. It finds the likeliest run. */
#include <stdbool.h>

#include "markov.h"

#define UNREACHED UINT64_MAX

struct path_queue {
    struct queued_path *items;
    uint64_t count;
};

static bool precedes(struct queued_path left, struct queued_path right)
{
    return left.length < right.length || (left.length == right.length && left.branch < right.branch);
}

static void enqueue(struct path_queue *queue, struct queued_path path)
{
    uint64_t at = queue->count++;
    for (; at > 0 && precedes(path, queue->items[(at - 1) / 2]); at = (at - 1) / 2)
        queue->items[at] = queue->items[(at - 1) / 2];
    queue->items[at] = path;
}

static struct queued_path dequeue(struct path_queue *queue)
{
    const struct queued_path first = queue->items[0], last = queue->items[--queue->count];
    uint64_t at = 0;
    for (uint64_t child = 1; child < queue->count; child = 2 * at + 1) {
        child += child + 1 < queue->count && precedes(queue->items[child + 1], queue->items[child]);
        if (!precedes(queue->items[child], last))
            break;
        queue->items[at] = queue->items[child];
        at = child;
    }
    queue->items[at] = last;
    return first;
}

static uint64_t first_branch_of(const struct decision_process *process, uint32_t node)
{
    return process->first_branch[process->first_choice[node]];
}

/* The node that has this branch, by binary search. */
static uint32_t source_of(const struct decision_process *process, uint64_t branch)
{
    uint32_t low = 0, high = process->nodes;
    while (high - low > 1) {
        const uint32_t middle = low + (high - low) / 2;
        if (first_branch_of(process, middle) <= branch)
            low = middle;
        else
            high = middle;
    }
    return low;
}

uint32_t markov_shortest_path(const struct decision_process *process, const double *lengths, uint32_t start,
                              const uint8_t *ends, uint64_t *arrivals, struct queued_path *items, uint64_t *path)
{
    struct path_queue queue = {items, 0};
    struct queued_path shortest = {0, 0};
    uint32_t node = start;
    for (uint32_t other = 0; other < process->nodes; other++)
        arrivals[other] = other == start ? 0 : UNREACHED;
    while (!ends[node]) {
        for (uint64_t branch = first_branch_of(process, node); branch < first_branch_of(process, node + 1); branch++)
            if (arrivals[process->targets[branch]] == UNREACHED)
                enqueue(&queue, (struct queued_path){shortest.length + lengths[branch], branch});
        do {
            if (queue.count == 0)
                return 0;
            shortest = dequeue(&queue);
            node = process->targets[shortest.branch];
        } while (arrivals[node] != UNREACHED);
        arrivals[node] = shortest.branch;
    }
    uint32_t count = 0;
    for (; node != start; node = source_of(process, arrivals[node]))
        path[count++] = arrivals[node];
    return count;
}
