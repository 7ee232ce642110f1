/* What does Python make a program of, and what does a search see of it? */
#define _DEFAULT_SOURCE /* for _setjmp */
#define _DARWIN_C_SOURCE
#include <stdlib.h>
#include <string.h>

#include "program/interpreter.h"

/* --- a copy for each thread --------------------------------------------------------------------------------------- */

static void free_copy(struct program *copy)
{
    cache_close(&copy->instances);
    cache_close(&copy->formulas);
    void *arrays[] = {copy->latest, copy->last,   copy->reads,  copy->is_read, copy->step,    copy->result, copy->ways,
                      copy->state,  copy->counts, copy->floors, copy->other,   copy->renamed, copy->branches};
    for (size_t i = 0; i < sizeof arrays / sizeof *arrays; i++)
        free(arrays[i]);
    free(copy);
}

#define ALLOCATED(array, count) ((array) = malloc(((size_t)(count) + 1) * sizeof *(array)))
#define ZEROED(array, count) ((array) = calloc((size_t)(count) + 1, sizeof *(array)))

static struct program *new_copy(struct program *first)
{
    struct program *copy = calloc(1, sizeof *copy);
    if (!copy)
        return NULL;
    const struct program_parts *parts = &first->parts;
    copy->model = first->model;
    copy->thread = pthread_self();
    copy->parts = *parts;
    copy->code = first->code;
    copy->pool.all = first->pool.all;
    copy->pool.items = first->pool.items;
    copy->floor_count = first->floor_count;
    if (!cache_open(&copy->instances, (uint32_t)first->code[parts->instances]) ||
        !cache_open(&copy->formulas, first->model.always + first->model.asked + first->model.steps) ||
        !ZEROED(copy->latest, parts->every) || !ZEROED(copy->last, parts->slots) ||
        !ALLOCATED(copy->reads, 2 * parts->slots) || !ZEROED(copy->is_read, 2 * parts->slots) ||
        !ALLOCATED(copy->step, 2 * parts->slots) || !ALLOCATED(copy->result, RESULT_LABELS) ||
        !ALLOCATED(copy->ways, MOST_WAYS) || !ALLOCATED(copy->branches, MOST_BRANCHES) ||
        !ALLOCATED(copy->state, parts->slots) || !ALLOCATED(copy->counts, parts->counters) ||
        !ALLOCATED(copy->floors, first->floor_count) || !ALLOCATED(copy->other, parts->slots) ||
        !ZEROED(copy->renamed, (parts->renamings | parts->exchanges) != 0 ? RENAMED : 0)) {
        free_copy(copy);
        return NULL;
    }
    pthread_mutex_lock(&first->pool.all->mutex);
    copy->next = first->next;
    first->next = copy;
    pthread_mutex_unlock(&first->pool.all->mutex);
    return copy;
}

/* That of this thread, ready to run. NULL, and an overflow, where there is no memory for it. */
static struct program *own_copy(struct labels *labels)
{
    struct program *first = (struct program *)(uintptr_t)labels->model, *copy = first->next;
    for (pthread_t self = pthread_self(); copy && !pthread_equal(copy->thread, self);)
        copy = copy->next;
    if (!copy && !(copy = new_copy(first))) {
        labels->overflow = 1;
        return NULL;
    }
    copy->halt = labels->halt;
    copy->lowest = (uintptr_t)__builtin_frame_address(0) - MOST_STACK;
    return copy;
}

/* --- the model ---------------------------------------------------------------------------------------------------- */

#define ANY_INSTANCE UINT32_MAX

static void expand_by(uint32_t instance, const void *state, struct labels *labels)
{
    struct program *program = own_copy(labels);
    jmp_buf here;
    if (!program)
        return;
    if (CAUGHT(program, here)) {
        memset(program->latest, 0, program->parts.every * sizeof *program->latest);
        labels->overflow = 1;
    } else if (instance != ANY_INSTANCE) {
        expand_instance(program, instance, state, labels);
    } else if (!expand_first(program, state, labels)) {
        expand_every(program, state, labels);
    }
}

static void expand(const word *state, struct labels *labels)
{
    expand_by(ANY_INSTANCE, state, labels);
}

/* ANSWER_TRUE, and the value of a formula of one state, numbered as for `ask_formula`; or why it has none. */
static int ask(uint32_t k, const void *state, value *found, struct labels *labels)
{
    struct program *program = own_copy(labels);
    if (!program)
        return ANSWER_OVERFLOW;
    uint32_t always = program->model.always, at = k < always ? program->parts.always + k : program->parts.asked + k - always;
    int answer = ask_formula(program, k, program->code[at + 1], state, found);
    if (answer == ANSWER_OVERFLOW)
        labels->overflow = 1;
    else if (answer == ANSWER_FAILED)
        labels->failures |= 1u << *found;
    return answer;
}

static int always_holds(uint32_t k, const word *state, struct labels *labels)
{
    value found = NONE;
    int answer = ask(k, state, &found, labels);
    return answer == ANSWER_TRUE && !is_true(found) ? ANSWER_FALSE : answer;
}

static int violations(const word *state, struct labels *labels)
{
    for (uint32_t k = 0; k < labels->model->always; k++)
        if (always_holds(k, state, labels) != ANSWER_TRUE)
            return 1;
    return 0;
}

static int answer(uint32_t k, const word *state, number *answer, struct labels *labels)
{
    value found = NONE;
    int status = ask(labels->model->always + k, state, &found, labels);
    *answer = status == ANSWER_TRUE ? number_of(found) : 0;
    return status;
}

/* --- making a program --------------------------------------------------------------------------------------------- */

#define SPACED(name) #name " "

const char *program_operations(void)
{
    return OPERATIONS(SPACED);
}

struct program *program_new(uint64_t most_bytes)
{
    struct program *program = calloc(1, sizeof *program);
    if (!program || !(program->pool.all = collections_new(most_bytes))) {
        free(program);
        return NULL;
    }
    program->pool.items = program->pool.all->items.data;
    return program;
}

void program_free(struct program *program)
{
    if (!program)
        return;
    for (struct program *copy = program->next, *next; copy; copy = next) {
        next = copy->next;
        free_copy(copy);
    }
    collections_free(program->pool.all);
    free(program->code);
    free(program);
}

value program_value(struct program *program, value *items, uint32_t count, uint32_t order)
{
    value found = NONE;
    if (order == 1)
        sort_values(&program->pool, items, count, false);
    else if (order == 2)
        sort_pairs(&program->pool, items, count);
    return pool_put(&program->pool, items, count, &found) ? found : NONE;
}

const value *program_items(struct program *program, value collection, uint32_t *count)
{
    *count = length_of(&program->pool, collection);
    return items_of(&program->pool, collection);
}

const struct model *program_model(struct program *program, const int32_t *code, const struct program_parts *parts)
{
    const int32_t *clocks = code + parts->clocks;
    program->parts = *parts;
    for (int32_t clock = 0; clock < clocks[0]; clock++)
        program->floor_count += (uint32_t)clocks[1 + clock];
    if (!ALLOCATED(program->code, parts->code_length))
        return NULL;
    memcpy(program->code, code, parts->code_length * sizeof *code);
    program->model = (struct model){
        .abi = DSCHECK_ABI,
        .words = parts->slots == 0 ? 1 : (parts->slots + 1) / 2,
        .rules = (uint32_t)code[parts->rules],
        .branches = parts->branches,
        .counters = parts->counters,
        .always = (uint32_t)code[parts->always],
        .asked = (uint32_t)code[parts->asked],
        .steps = (uint32_t)code[parts->steps],
        .expand = expand,
        .violations = violations,
        .always_holds = always_holds,
        .answer = answer,
        .fair = parts->fair,
    };
    return &program->model;
}

/* --- which instance is it? ---------------------------------------------------------------------------------------- */

/* Room for the successors of one state; without memory the first ones are lost, which costs an explanation. */
static void enlarge(struct labels *labels)
{
    size_t width = labels->model->words * sizeof(word);
    word *more = realloc(labels->successors, 2 * labels->room * width);
    if (more) {
        labels->successors = more;
        labels->room *= 2;
    } else {
        labels->count = 0;
    }
}

static uint32_t owe_nothing(struct labels *labels, const uint32_t *items, uint32_t length)
{
    (void)labels, (void)items, (void)length;
    return 0;
}

int32_t program_instance(struct program *program, const word *state, const word *successor, uint32_t from)
{
    const struct model *model = &program->model;
    size_t width = model->words * sizeof(word);
    int32_t found = -1;
    const _Atomic int goes_on = 0;
    struct labels labels = {.model = model, .halt = &goes_on, .room = 64, .grow = enlarge, .owe = owe_nothing};
    labels.successors = malloc(labels.room * width);
    labels.fired = calloc(model->rules + 1, sizeof *labels.fired);
    labels.branches = calloc(2 * (size_t)model->branches + 1, 1);
    if (labels.successors && labels.fired && labels.branches)
        for (uint32_t number = from; found < 0 && number < program->parts.every && !labels.overflow; number++) {
            labels.count = 0;
            expand_by(number, state, &labels);
            for (size_t i = 0; i < labels.count; i++)
                if (memcmp(labels.successors + i * model->words, successor, width) == 0)
                    found = (int32_t)number;
        }
    free(labels.successors);
    free(labels.fired);
    free(labels.branches);
    return found;
}
