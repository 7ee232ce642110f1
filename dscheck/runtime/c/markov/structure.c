/* Graph analysis of a decision process: strongly connected components and attractors. */
#include <stddef.h>

#include "graph/components.h"
#include "markov.h"

uint32_t markov_components(const struct graph *graph, uint32_t nodes, uint32_t first_root, uint32_t end_root,
                           uint32_t *numbers, uint32_t *order, uint32_t *work)
{
    const size_t size = nodes;
    struct component_search search = {
        .graph = graph,
        .part = numbers,
        .within = 0,
        .index = work,
        .low = work + size,
        .path = work + 2 * size,
        .next_edge = work + 3 * size,
        .open = work + 4 * size,
    };
    uint32_t reached = 0, component = 0;
    for (uint32_t root = first_root; root < end_root; root++) {
        if (numbers[root] != 0)
            continue;
        components_enter(&search, root);
        for (uint32_t count; (count = components_next(&search, order + reached)) > 0;) {
            component++;
            for (; count > 0; count--)
                numbers[order[reached++]] = component;
        }
    }
    return reached;
}

/* Sort the choices by the targets of their branches: those of node n are entering[first[n]] up to first[n + 1]. */
static void list_entering_choices(const struct decision_process *process, uint32_t *first, uint32_t *entering)
{
    const uint64_t choices = process->first_choice[process->nodes];
    for (uint64_t branch = 0; branch < process->first_branch[choices]; branch++)
        first[(size_t)process->targets[branch] + 2]++;
    for (size_t node = 0; node < process->nodes; node++)
        first[node + 2] += first[node + 1];
    for (uint64_t choice = 0; choice < choices; choice++)
        for (uint64_t branch = process->first_branch[choice]; branch < process->first_branch[choice + 1]; branch++)
            entering[first[(size_t)process->targets[branch] + 1]++] = (uint32_t)choice;
}

void markov_attractor(const struct decision_process *process, uint8_t *reached, uint32_t *missing, uint32_t *work)
{
    uint32_t *queue = work;
    uint32_t *first = queue + process->nodes;
    uint32_t *is_counted = first + process->nodes + 2;
    uint32_t *entering = is_counted + process->first_choice[process->nodes];
    list_entering_choices(process, first, entering);
    uint32_t count = 0;
    for (uint32_t node = 0; node < process->nodes; node++)
        if (reached[node])
            queue[count++] = node;
    for (uint32_t next = 0; next < count; next++) {
        for (uint32_t at = first[queue[next]]; at < first[queue[next] + 1]; at++) {
            const uint32_t choice = entering[at], owner = process->owners[choice];
            if (is_counted[choice] || reached[owner])
                continue;
            is_counted[choice] = 1;
            if (--missing[owner] == 0) {
                reached[owner] = 1;
                queue[count++] = owner;
            }
        }
    }
}
