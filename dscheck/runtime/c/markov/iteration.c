/* Interval iteration with outward rounding; `probabilistic/interval_iteration.py` explains it and the constants.
 *
 * The sweeps are Gauss-Seidel sweeps. They go in the direction in which most successors are updated first. */
#include <math.h>
#include <stdbool.h>

#include "markov.h"
#include "model.h"

#define SWEEPS 256       /* per component and call */
#define UPDATES 20000000 /* of branches per call */
#define ROUNDING 0x1p-51
#define TINY 1e-290
#define TOLERANCE 1e-9

struct component {
    const struct decision_process *process;
    const struct iteration *iteration;
    uint32_t begin, end; /* nodes */
    bool backwards;
};

struct interval {
    double low, high;
};

static double smaller(double left, double right)
{
    return left < right ? left : right;
}

static double greater(double left, double right)
{
    return left > right ? left : right;
}

/* Bounds on `sums / total`. With k terms, the result has gone through at most 2 k + 6 roundings. */
static struct interval rounded_quotient(struct interval sums, double total, uint64_t terms)
{
    const double error = (double)(terms + 4) * ROUNDING, inverse = 1 / total;
    return (struct interval){
        sums.low == INFINITY ? 0 : greater(0, sums.low * (inverse * (1 - error)) - TINY),
        sums.high == 0 ? 0 : sums.high * (inverse * (1 + error)) + TINY,
    };
}

/* Bounds on the value of a choice. If `for_ceiling`, they are instead its `escape` as low and its `gathered` as high. */
ALWAYS_INLINE struct interval evaluate_choice(const struct component *component, uint32_t node, uint64_t choice,
                                              bool for_ceiling)
{
    const struct decision_process *process = component->process;
    const struct iteration *iteration = component->iteration;
    const uint64_t begin = process->first_branch[choice], end = process->first_branch[choice + 1];
    struct interval sums = {0, 0};
    double total = 0;
    for (uint64_t branch = begin; branch < end; branch++) {
        const uint32_t target = process->targets[branch];
        const double weight = iteration->weights[process->labels[branch]];
        const double cost = iteration->costs[process->labels[branch]];
        struct interval value = {0, 0};
        if (target != node) { /* a self-loop only repeats the attempt, so the distribution is conditioned on leaving */
            total += weight;
            if (!for_ceiling)
                value = (struct interval){iteration->low[target], iteration->high[target]};
            else if (target >= component->begin)
                value = (struct interval){iteration->escape[target], iteration->gathered[target]};
            else
                value = (struct interval){1, iteration->high[target]};
        }
        sums.low += weight * (for_ceiling ? value.low : value.low + cost);
        sums.high += weight * (value.high + cost);
    }
    return rounded_quotient(sums, total, end - begin);
}

/* Whether, within the component, branches to later nodes outweigh those to earlier ones. */
static bool leads_upwards(const struct component *component)
{
    const struct decision_process *process = component->process;
    double balance = 0;
    for (uint32_t node = component->begin; node < component->end; node++) {
        const uint64_t end = process->first_branch[process->first_choice[node + 1]];
        for (uint64_t branch = process->first_branch[process->first_choice[node]]; branch < end; branch++) {
            const uint32_t target = process->targets[branch];
            if (target >= component->begin)
                balance += ((target > node) - (target < node)) * component->iteration->weights[process->labels[branch]];
        }
    }
    return balance > 0;
}

static uint32_t node_at(const struct component *component, uint32_t position)
{
    return component->backwards ? component->end - 1 - position : component->begin + position;
}

/* Advance `gathered` and `escape` by one sweep, and derive a finite upper bound once leaving is likely. */
static void find_ceiling(const struct component *component)
{
    const struct iteration *iteration = component->iteration;
    const uint64_t *first_choice = component->process->first_choice;
    double least_escape = 1, ceiling = 0;
    for (uint32_t position = 0; position < component->end - component->begin; position++) {
        const uint32_t node = node_at(component, position);
        struct interval best = evaluate_choice(component, node, first_choice[node], true);
        for (uint64_t choice = first_choice[node] + 1; choice < first_choice[node + 1]; choice++) {
            const struct interval other = evaluate_choice(component, node, choice, true);
            if (iteration->maximize)
                best = (struct interval){smaller(best.low, other.low), greater(best.high, other.high)};
            else if (other.low > best.low) /* any one choice bounds a minimum; this one avoids the cycles */
                best = other;
        }
        iteration->escape[node] = best.low;
        iteration->gathered[node] = best.high;
        least_escape = smaller(least_escape, best.low);
        if (best.low > 0)
            ceiling = greater(ceiling, best.high / best.low * (1 + ROUNDING));
    }
    for (uint32_t node = component->begin; least_escape >= 0.5 && node < component->end; node++)
        iteration->high[node] = smaller(iteration->high[node], ceiling);
}

/* Improve the bounds of all nodes. Returns whether they have converged, and writes whether any is infinite. */
static bool sweep(const struct component *component, bool *is_unbounded)
{
    const struct iteration *iteration = component->iteration;
    const uint64_t *first_choice = component->process->first_choice;
    bool has_changed = false, is_close = true;
    *is_unbounded = false;
    for (uint32_t position = 0; position < component->end - component->begin; position++) {
        const uint32_t node = node_at(component, position);
        struct interval best = evaluate_choice(component, node, first_choice[node], false);
        for (uint64_t choice = first_choice[node] + 1; choice < first_choice[node + 1]; choice++) {
            const struct interval other = evaluate_choice(component, node, choice, false);
            best.low = iteration->maximize ? greater(best.low, other.low) : smaller(best.low, other.low);
            best.high = iteration->maximize ? greater(best.high, other.high) : smaller(best.high, other.high);
        }
        has_changed |= best.low > iteration->low[node] || best.high < iteration->high[node];
        const double low = iteration->low[node] = greater(iteration->low[node], best.low);
        const double high = iteration->high[node] = smaller(iteration->high[node], best.high);
        is_close &= high - low <= TOLERANCE * low + iteration->negligible;
        *is_unbounded |= high == INFINITY;
    }
    const bool is_acyclic = component->end - component->begin == 1;
    return is_acyclic || is_close || !(has_changed || *is_unbounded);
}

uint32_t markov_iterate(const struct decision_process *process, const struct iteration *iteration, uint32_t number,
                        uint64_t *updates)
{
    uint64_t total = 0;
    for (*updates = 0; number < iteration->components && total < UPDATES; number++) {
        struct component component = {process, iteration, (uint32_t)iteration->first_node[number],
                                      (uint32_t)iteration->first_node[number + 1], false};
        component.backwards = component.end - component.begin > 1 && leads_upwards(&component);
        const uint64_t branches = process->first_branch[process->first_choice[component.end]] -
                                  process->first_branch[process->first_choice[component.begin]];
        bool is_unbounded;
        uint64_t sweeps = 0;
        while (!sweep(&component, &is_unbounded)) {
            if (is_unbounded)
                find_ceiling(&component);
            if (++sweeps >= SWEEPS || sweeps * branches >= UPDATES) {
                *updates = sweeps * branches;
                return number;
            }
        }
        total += (sweeps + 1) * branches;
    }
    return number;
}
