/* A driver for graph/bounds.c. It reads a graph level by level from standard input, and prints the results.
 *
 * A state is the answers to the formulas, one per word; FAILS + k stands for the lack of a value because of failure k,
 * OVERFLOWS for an internal width that is too small. The argument, if any: how many allocations succeed.
 */
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>

#include "graph/bounds.h"

#define FAILS (INT64_C(1) << 60)
#define OVERFLOWS (INT64_C(1) << 59)
#define MOST_POSITIONS 100000
#define MOST_EDGES 100000
#define MOST_QUESTIONS 16
#define MOST_COUNTERS 8

void *__real_realloc(void *, size_t);
void *__real_calloc(size_t, size_t);
void *__wrap_realloc(void *, size_t);
void *__wrap_calloc(size_t, size_t);

static long allocations = -1;

static bool refused(void)
{
    return allocations >= 0 && allocations-- == 0 && (allocations = 0, true);
}

void *__wrap_realloc(void *data, size_t bytes)
{
    return refused() ? NULL : __real_realloc(data, bytes);
}

void *__wrap_calloc(size_t items, size_t bytes)
{
    return refused() ? NULL : __real_calloc(items, bytes);
}

static int answer(uint32_t k, const word *state, number *value, struct labels *labels)
{
    number found = (number)state[k];
    if (found >= FAILS) {
        labels->failures |= 1u << (found - FAILS);
        return ANSWER_FAILED;
    }
    if (found == OVERFLOWS) {
        labels->overflow = 1;
        return ANSWER_OVERFLOW;
    }
    *value = found;
    return ANSWER_TRUE;
}

static long read_number(void)
{
    long value;
    if (scanf("%ld", &value) != 1)
        exit(2);
    return value;
}

static int go_on(void *context)
{
    long *rounds = context;
    return (*rounds)-- != 0;
}

static void print_states(const struct bounds *bounds, uint32_t queries)
{
    for (uint32_t k = 0; k < queries; k++)
        printf("%u ", bounds_status(bounds, k));
    printf("\n");
}

static void print_answers(const struct bounds *bounds, uint32_t queries)
{
    for (uint32_t k = 0; k < queries; k++) {
        uint32_t failure, position, queried, target, weight;
        if (bounds_failed(bounds, k, &failure, &position, &queried))
            printf("failed %u %u %u\n", failure, position, queried);
        else if (bounds_status(bounds, k) != BOUND_RUN_FOUND)
            printf("none\n");
        else {
            printf("run %u", bounds_run_start(bounds, k));
            for (uint32_t i = 0; i < bounds_run_length(bounds, k); i++) {
                bounds_run_step(bounds, k, i, &target, &weight);
                printf(" %u %u", target, weight);
            }
            printf("\n");
        }
    }
}

/* Execute the commands, and return the reason for ending. */
static const char *follow(struct bounds *bounds, uint32_t queries, uint32_t counters, uint32_t queried)
{
    static uint64_t first[MOST_POSITIONS];
    static uint32_t degree[MOST_POSITIONS];
    static struct edge edges[MOST_EDGES];
    static int32_t increments[MOST_EDGES * MOST_COUNTERS];
    struct graph graph = {first, degree, edges, increments, 0, counters, 0};
    size_t count = 0;
    struct labels scratch = {0};
    for (char command; scanf(" %c", &command) == 1;) {
        int failed = 0;
        if (command == 's') { /* a state: its position and answers */
            word state[64];
            uint32_t position = (uint32_t)read_number();
            for (uint32_t k = 0; k < queried; k++)
                state[k] = (word)read_number();
            scratch.failures = 1; /* left over from another call */
            int result = bounds_add_state(bounds, position, state, &scratch);
            if (result == ANSWER_OVERFLOW)
                return "overflow";
            failed = result == BOUNDS_NO_MEMORY;
        } else if (command == 'i') { /* increments */
            for (uint32_t c = 0; c < counters; c++)
                increments[(size_t)graph.weights * counters + c] = (int32_t)read_number();
            graph.weights++;
        } else if (command == 'x') { /* a state is expanded: its position, and target and weight of each step */
            uint32_t position = (uint32_t)read_number();
            first[position] = count;
            degree[position] = (uint32_t)read_number();
            for (uint32_t e = 0; e < degree[position]; e++, count++) {
                edges[count].target = (uint32_t)read_number();
                edges[count].weight = (uint32_t)read_number();
            }
        } else {
            long rounds = command == 'f' ? read_number() : 0;
            failed = command == 'b'   ? bounds_begin(bounds)
                     : command == 'a' ? bounds_advance(bounds, &graph)
                                      : bounds_finish(bounds, &graph, go_on, &rounds);
            if (!failed)
                print_states(bounds, queries);
        }
        if (failed)
            return "memory";
        if (bounds_bytes(bounds) < sizeof(void *))
            return "no bytes";
    }
    return "end";
}

int main(int count, char **arguments)
{
    struct bound_query queries[MOST_QUESTIONS];
    int32_t coefficients[MOST_QUESTIONS][MOST_COUNTERS];
    uint32_t counters = (uint32_t)read_number(), queried = (uint32_t)read_number();
    uint32_t questions_count = (uint32_t)read_number();
    for (uint32_t k = 0; k < questions_count; k++) {
        queries[k].condition = (uint32_t)read_number();
        queries[k].limit = (uint32_t)read_number();
        queries[k].tight = (uint32_t)read_number();
        queries[k].coefficients = coefficients[k];
        for (uint32_t c = 0; c < counters; c++)
            coefficients[k][c] = (int32_t)read_number();
    }
    struct model model = {.words = queried, .counters = counters, .queried = queried, .answer = answer};
    if (count > 1)
        allocations = atol(arguments[1]);
    struct bounds *bounds = bounds_new(&model, queries, questions_count);
    for (uint32_t k = 0; k < questions_count; k++) /* they were copied */
        coefficients[k][0] = 12345;
    const char *end = bounds ? follow(bounds, questions_count, counters, queried) : "memory";
    printf("%s\n", end);
    if (bounds && end[0] == 'e')
        print_answers(bounds, questions_count);
    bounds_free(bounds);
    return 0;
}
