/* The rounds of guided search: a store of states, a queue per ranking, and the checks of the goals. */
#include "guided/guided.h"

#include "guided/heap.h"
#include "store/hash.h"

#define MIN_CAPACITY 256
#define COUNTERS_PER_ENTRY 2 /* of the index */
#define NO_POSITION UINT32_MAX
#define ROLLOUT_STEPS 32
#define PURSUIT_STEPS 1024
#define MAX_REVISITS 64 /* consecutive steps to known states, after which a pursuit has closed its cycles */
#define MAX_EVASIONS 8  /* attempts to choose a successor that avoids the goal */
#define EAGER_WEIGHT 64 /* of a rule in a rollout; a postponed rule has weight 1 */

/* A key of a queue consists of the rank, the depth, a random tie-breaker and the position, from the highest bits down. */
#define POSITION_BITS 26
#define RANDOM_BITS 10
#define DEPTH_BITS 12
#define MAX_CAPACITY (UINT32_C(1) << POSITION_BITS)
#define MAX_KEY_DEPTH ((UINT32_C(1) << DEPTH_BITS) - 1)

struct style {
    struct novelty_style novelty;
    uint32_t features; /* a bit set */
    bool rolls_out;
};

/* No style wins on every model, so the rounds take turns. */
static const struct style STYLES[] = {
    {{(1 << VIEWS) - 1, false}, (1 << FEATURES) - 1, false},
    {{1 << VIEW_PLAIN, true}, 1 << FEATURE_SINGLE, true},
    {{1 << VIEW_PLAIN | 1 << VIEW_RANDOM, false}, 1 << FEATURE_SINGLE | 1 << FEATURE_PAIR, true},
};

struct node {
    uint32_t parent;
    uint32_t depth : 31; /* at least the number of ancestors */
    uint32_t is_expanded : 1;
};

/* What a restart discards. */
struct round {
    uint32_t capacity, count, width, index_size;
    word *states;
    struct node *nodes;
    uint32_t *index; /* a hash table of position + 1 */
    struct heap queues[RANKINGS];
    const struct style *style;
    uint32_t turn;
    int64_t rollout_credit; /* steps; an expansion earns one for each new state */
    bool is_full, reached_max_depth;
};

/* The first number of each group of goals. Failing steps come first. */
struct goal_numbers {
    uint32_t always_false, always_failed, step_false, step_failed, queried_true, queried_failed, final;
};

struct guided {
    struct program *program;
    struct guided_options options;
    struct guided_report report;
    struct goal_numbers numbers;
    struct guided_run *runs;
    struct novelty *novelty;
    struct round round;
    struct labels formula_labels; /* for formulas */
    word *current;        /* the state being expanded, at the greatest possible width */
    uint64_t random;
    enum guided_status status;
    _Atomic int halt;
    const _Atomic int *program_halt;
};

static uint64_t next_random(struct guided *search)
{
    search->random += UINT64_C(0x9e3779b97f4a7c15);
    return fingerprint_words(&search->random, 1);
}

static uint64_t random_below(struct guided *search, uint64_t bound)
{
    return (next_random(search) >> 32) * bound >> 32;
}

static word *state_at(const struct round *round, uint32_t position)
{
    return round->states + (size_t)position * round->width;
}

/* --- goals -------------------------------------------------------------------------------------------------------- */

static bool is_open(const struct guided *search, uint32_t goal)
{
    return search->options.goals[goal] != GOAL_IGNORED && search->runs[goal].length == 0;
}

/* Keep the first run to a goal. `failures` is a bit set, which is empty unless a formula has no value. */
static void meet_goal(struct guided *search, uint32_t goal, uint32_t position, uint32_t failures)
{
    if (!is_open(search, goal))
        return;
    const struct round *round = &search->round;
    struct guided_run run = {.width = round->width, .failure = failures ? (uint32_t)__builtin_ctz(failures) : 0};
    for (uint32_t at = position; at != NO_POSITION; at = round->nodes[at].parent)
        run.length++;
    run.states = malloc((size_t)run.length * run.width * sizeof(word));
    if (!run.states) {
        search->status = GUIDED_NO_MEMORY;
        return;
    }
    size_t step = run.length;
    for (uint32_t at = position; at != NO_POSITION; at = round->nodes[at].parent)
        memcpy(run.states + --step * run.width, state_at(round, at), run.width * sizeof(word));
    search->runs[goal] = run;
    if (search->options.goals[failures ? run.failure : goal] == GOAL_STOPS)
        search->status = GUIDED_FOUND;
}

static struct labels *fresh_labels(struct guided *search)
{
    clear_labels(&search->formula_labels);
    return &search->formula_labels;
}

static int evaluate_in(struct guided *search, uint32_t k, const word *state)
{
    number result = 0;
    const int answer = search->program->model.answer(k, state, &result, fresh_labels(search));
    return answer == ANSWER_TRUE && result == 0 ? ANSWER_FALSE : answer;
}

static int evaluate_queried(struct guided *search, uint32_t k, uint32_t position)
{
    return evaluate_in(search, k, state_at(&search->round, position));
}

static void check_state(struct guided *search, uint32_t position)
{
    const struct model *model = &search->program->model;
    const word *state = state_at(&search->round, position);
    for (uint32_t k = 0; k < model->queried; k++)
        if (is_open(search, search->numbers.queried_true + k) && evaluate_queried(search, k, position) == ANSWER_TRUE)
            meet_goal(search, search->numbers.queried_true + k, position, 0);
    if (!model->violations(state, fresh_labels(search)))
        return;
    for (uint32_t k = 0; k < model->always; k++) {
        const int answer = model->always_holds(k, state, fresh_labels(search));
        if (answer == ANSWER_FALSE)
            meet_goal(search, search->numbers.always_false + k, position, 0);
        else if (answer == ANSWER_FAILED)
            meet_goal(search, search->numbers.always_failed + k, position, search->formula_labels.failures);
    }
}

static void check_final_state(struct guided *search, uint32_t position)
{
    int answer = ANSWER_TRUE;
    for (uint32_t i = 0; i < search->options.final_count && answer == ANSWER_TRUE; i++) {
        const uint32_t k = search->options.final[i];
        answer = evaluate_queried(search, k, position);
        if (answer == ANSWER_FALSE)
            meet_goal(search, search->numbers.final, position, 0);
        else if (answer == ANSWER_FAILED)
            meet_goal(search, search->numbers.queried_failed + k, position, search->formula_labels.failures);
    }
}

static void check_transitions(struct guided *search, uint32_t position, const struct labels *labels)
{
    for (uint64_t bits = labels->steps_false; bits; bits &= bits - 1)
        meet_goal(search, search->numbers.step_false + (uint32_t)__builtin_ctzll(bits), position, 0);
    for (uint32_t failure = 0; failure < FAILURE_KINDS; failure++) {
        if (labels->failures >> failure & 1)
            meet_goal(search, failure, position, 0);
        for (uint64_t bits = labels->steps_failed[failure]; bits; bits &= bits - 1)
            meet_goal(search, search->numbers.step_failed + (uint32_t)__builtin_ctzll(bits), position, 1u << failure);
    }
}

/* --- the store ---------------------------------------------------------------------------------------------------- */

/* The number of states that fit into the memory at the current width. The index has up to four entries per state. */
static uint32_t max_capacity(const struct guided *search)
{
    const uint64_t entry_bytes = sizeof(uint32_t) + COUNTERS_PER_ENTRY * COUNTER_BYTES;
    const uint64_t bytes =
        (search->program->model.words + RANKINGS) * sizeof(word) + sizeof(struct node) + 4 * entry_bytes;
    const uint64_t capacity = search->options.max_bytes / bytes;
    return capacity < MAX_CAPACITY ? (uint32_t)capacity : MAX_CAPACITY;
}

/* Pad the stored states to the width of the model. Returns false if they no longer fit. */
static bool widen_states(struct guided *search)
{
    struct round *round = &search->round;
    const uint32_t width = search->program->model.words;
    if (round->capacity > max_capacity(search))
        return false;
    word *states = realloc(round->states, (size_t)round->capacity * width * sizeof(word));
    if (!states)
        return false;
    for (size_t position = round->count; position-- > 0;) {
        memmove(states + position * width, states + position * round->width, round->width * sizeof(word));
        memset(states + position * width + round->width, 0, (width - round->width) * sizeof(word));
    }
    round->states = states;
    round->width = width;
    return true;
}

/* The entry of the index that holds a state, or the empty one where it belongs. */
static uint32_t *find_entry(const struct round *round, const word *state)
{
    for (uint64_t at = hash_words(state, round->width);; at++) {
        uint32_t *entry = &round->index[at & (round->index_size - 1)];
        if (*entry == 0 || memcmp(state_at(round, *entry - 1), state, round->width * sizeof(word)) == 0)
            return entry;
    }
}

static bool uses_ranking(const struct round *round, uint32_t ranking)
{
    return (round->style->novelty.views >> ranking / FEATURES & 1) && (round->style->features >> ranking % FEATURES & 1);
}

static void enqueue(struct guided *search, uint32_t position, uint32_t depth)
{
    struct round *round = &search->round;
    uint16_t ranks[RANKINGS];
    uint64_t key = depth < MAX_KEY_DEPTH ? depth : MAX_KEY_DEPTH;
    novelty_rank(search->novelty, state_at(round, position), round->width, (uint16_t)key, ranks);
    key = key << RANDOM_BITS | next_random(search) >> (64 - RANDOM_BITS);
    key = key << POSITION_BITS | position;
    for (uint32_t i = 0; i < RANKINGS; i++)
        if (uses_ranking(round, i))
            heap_push(&round->queues[i], (uint64_t)ranks[i] << (DEPTH_BITS + RANDOM_BITS + POSITION_BITS) | key);
}

/* Store and check a state if it is new. Returns its position, or NO_POSITION if the store is full. */
static uint32_t visit(struct guided *search, const word *state, uint32_t parent, uint32_t depth)
{
    struct round *round = &search->round;
    uint32_t *entry = find_entry(round, state);
    if (*entry != 0) {
        struct node *known = &round->nodes[*entry - 1];
        if (depth < known->depth)
            *known = (struct node){parent, depth & INT32_MAX, known->is_expanded};
        return *entry - 1;
    }
    if (round->count == round->capacity) {
        round->is_full = true;
        return NO_POSITION;
    }
    const uint32_t position = round->count++;
    *entry = position + 1;
    memcpy(state_at(round, position), state, round->width * sizeof(word));
    round->nodes[position] = (struct node){parent, depth & INT32_MAX, false};
    search->report.states++;
    if (depth > search->report.depth)
        search->report.depth = depth;
    check_state(search, position);
    enqueue(search, position, depth);
    return position;
}

/* --- rounds ------------------------------------------------------------------------------------------------------- */

static void free_round(struct round *round)
{
    free(round->states);
    free(round->nodes);
    free(round->index);
    free(round->queues[0].keys);
}

static bool allocate_round(struct round *round, uint32_t capacity, uint32_t width)
{
    *round = (struct round){.capacity = capacity, .width = width, .index_size = 1};
    while (round->index_size < 2 * capacity)
        round->index_size *= 2;
    round->states = malloc((size_t)capacity * width * sizeof(word));
    round->nodes = malloc(capacity * sizeof *round->nodes);
    round->index = calloc(round->index_size, sizeof *round->index);
    uint64_t *keys = malloc((size_t)capacity * RANKINGS * sizeof *keys);
    for (size_t i = 0; keys && i < RANKINGS; i++)
        round->queues[i].keys = keys + i * capacity;
    return round->states && round->nodes && round->index && keys;
}

static void start_round(struct guided *search)
{
    struct round *round = &search->round;
    struct program *program = search->program;
    const uint32_t initial = program_initial_count(program);
    uint32_t capacity = round->capacity ? round->capacity + round->capacity / 4 : search->options.first_capacity + initial;
    if (capacity > max_capacity(search))
        capacity = max_capacity(search);
    const struct style *style = &STYLES[(search->options.first_style + search->report.rounds) % (sizeof STYLES / sizeof *STYLES)];
    free_round(round);
    set_small_tables(program, search->report.states < search->options.small_table_states);
    if (!allocate_round(round, capacity, program->model.words) || capacity < MIN_CAPACITY + initial ||
        !novelty_reset(search->novelty, style->novelty, COUNTERS_PER_ENTRY * round->index_size, next_random(search))) {
        search->status = GUIDED_NO_MEMORY;
        return;
    }
    round->style = style;
    search->report.rounds++;
    for (uint32_t i = 0; i < initial; i++) {
        (void)program_pack(program, program_initial_row(program, i), search->current); /* loading assigned the codes */
        visit(search, search->current, NO_POSITION, 0);
    }
}

/* The first state with a new feature gets the best rank, so the successors are visited in random order. */
static void visit_successors(struct guided *search, uint32_t position, struct labels *labels)
{
    const uint32_t width = search->round.width;
    const uint32_t depth = search->round.nodes[position].depth + 1u;
    for (size_t left = labels->count; left > 0; left--) {
        word *chosen = labels->successors + random_below(search, left) * width;
        visit(search, chosen, position, depth);
        memmove(chosen, labels->successors + (left - 1) * width, width * sizeof(word));
    }
}

/* Compute and check the steps from a state. Returns NULL if its successors must not be visited. */
static struct labels *steps_from(struct guided *search, uint32_t position)
{
    struct round *round = &search->round;
    memset(search->program->own_labels.fired, 0, search->program->model.rules * sizeof(uint64_t));
    memcpy(search->current, state_at(round, position), round->width * sizeof(word));
    struct labels *labels = program_expand(search->program, search->current);
    if (labels->overflow == OVERFLOW_MEMORY)
        search->status = GUIDED_NO_MEMORY;
    if (round->width != search->program->model.words && !widen_states(search))
        round->is_full = true;
    if (labels->overflow || round->is_full)
        return NULL;
    if (!labels->progress)
        check_final_state(search, position);
    if (round->nodes[position].depth >= search->options.max_depth) {
        round->reached_max_depth |= labels->labels != 0;
        return NULL;
    }
    search->report.transitions += labels->labels;
    check_transitions(search, position, labels);
    return labels;
}

/* Choose a rule by weight, and then one of its successors, which are ordered by rule. Failing steps skew the choice. */
static const word *random_successor(struct guided *search, const struct labels *labels, uint64_t postponed)
{
    uint64_t total_weight = 0;
    uint64_t first = 0;
    uint64_t chosen = 0;
    for (uint32_t rule = 0; rule < labels->model->rules; rule++) {
        const uint64_t count = labels->fired[rule];
        if (count == 0)
            continue;
        const uint64_t weight = !search->options.is_delivery[rule] && postponed >> rule % 64 & 1 ? 1 : EAGER_WEIGHT;
        total_weight += weight;
        if (random_below(search, total_weight) < weight)
            chosen = first + random_below(search, count);
        first += count;
    }
    return labels->successors + chosen % labels->count * search->round.width;
}

/* The states of a rollout are queued like any others, so that an exhausted round has still expanded every state. */
static void roll_out(struct guided *search, uint32_t position)
{
    const uint64_t postponed = next_random(search);
    for (uint32_t step = 0; step < ROLLOUT_STEPS && position != NO_POSITION && search->status == GUIDED_RUNNING; step++) {
        const struct labels *labels = steps_from(search, position);
        if (!labels || labels->count == 0)
            return;
        const uint32_t depth = search->round.nodes[position].depth + 1u;
        position = visit(search, random_successor(search, labels, postponed), position, depth);
        search->round.rollout_credit--;
    }
}

/* Walk at random, and from the trigger of some instance on avoid its goal. A walk that stays in a small set of states takes
 * all its steps sooner or later, so the cycles that it closes tend to be fair. */
static void pursue(struct guided *search, uint32_t position)
{
    const struct pursued pursued = search->options.pursued[random_below(search, search->options.pursued_count)];
    const uint64_t postponed = next_random(search);
    bool is_triggered = false;
    for (uint32_t step = 0, revisits = 0; step < PURSUIT_STEPS && revisits < MAX_REVISITS; step++) {
        if (position == NO_POSITION || search->status != GUIDED_RUNNING)
            return;
        is_triggered = is_triggered || (evaluate_queried(search, pursued.trigger, position) == ANSWER_TRUE &&
                                        evaluate_queried(search, pursued.goal, position) == ANSWER_FALSE);
        const struct labels *labels = steps_from(search, position);
        if (!labels || labels->count == 0)
            return;
        const word *next = random_successor(search, labels, postponed);
        for (uint32_t tries = 0; is_triggered && evaluate_in(search, pursued.goal, next) != ANSWER_FALSE; tries++) {
            if (tries == MAX_EVASIONS)
                return;
            next = labels->successors + random_below(search, labels->count) * search->round.width;
        }
        const uint32_t known = search->round.count;
        position = visit(search, next, position, search->round.nodes[position].depth + 1u);
        revisits = search->round.count == known ? revisits + 1 : 0;
        search->round.rollout_credit--;
    }
}

static void expand(struct guided *search, uint32_t position)
{
    struct round *round = &search->round;
    round->nodes[position].is_expanded = true;
    struct labels *labels = steps_from(search, position);
    if (!labels)
        return;
    const uint32_t count_before = round->count;
    visit_successors(search, position, labels);
    round->rollout_credit += round->count - count_before;
    while ((round->style->rolls_out || search->options.pursued_count > 0) && round->rollout_credit > 0) {
        round->rollout_credit--;
        (search->options.pursued_count > 0 ? pursue : roll_out)(search, position);
    }
}

/* Every queue in use holds every state, so one empty queue ends the search. */
static void expand_next(struct guided *search)
{
    struct round *round = &search->round;
    while (!uses_ranking(round, round->turn % RANKINGS))
        round->turn++;
    struct heap *queue = &round->queues[round->turn++ % RANKINGS];
    while (queue->count > 0) {
        const uint32_t position = (uint32_t)(heap_pop(queue) % MAX_CAPACITY);
        if (!round->nodes[position].is_expanded) {
            expand(search, position);
            return;
        }
    }
    search->status = round->reached_max_depth ? GUIDED_MAX_DEPTH : GUIDED_EXHAUSTED;
}

/* --- the interface ------------------------------------------------------------------------------------------------ */

static struct goal_numbers goal_numbers_of(const struct model *model)
{
    struct goal_numbers numbers = {.always_false = FAILURE_KINDS};
    numbers.always_failed = numbers.always_false + model->always;
    numbers.step_false = numbers.always_failed + model->always;
    numbers.step_failed = numbers.step_false + model->steps;
    numbers.queried_true = numbers.step_failed + model->steps;
    numbers.queried_failed = numbers.queried_true + model->queried;
    numbers.final = numbers.queried_failed + model->queried;
    return numbers;
}

struct guided *guided_new(struct program *program, const struct guided_options *options)
{
    struct guided *search = calloc(1, sizeof *search);
    if (!search)
        return NULL;
    search->program = program;
    search->options = *options;
    search->random = options->seed;
    search->numbers = goal_numbers_of(&program->model);
    search->formula_labels = (struct labels){.model = &program->model, .halt = &search->halt};
    search->program_halt = program->own_labels.halt;
    program->own_labels.halt = &search->halt;
    search->runs = calloc(search->numbers.final + 1, sizeof *search->runs);
    search->current = calloc(encoding_max_words(program->encoding), sizeof(word));
    search->novelty = novelty_new(program, options->features);
    if (search->runs && search->current && search->novelty)
        return search;
    guided_free(search);
    return NULL;
}

void guided_free(struct guided *search)
{
    search->program->own_labels.halt = search->program_halt;
    for (uint32_t goal = 0; search->runs && goal <= search->numbers.final; goal++)
        free(search->runs[goal].states);
    free_round(&search->round);
    novelty_free(search->novelty);
    free(search->runs);
    free(search->current);
    free(search);
}

int32_t guided_advance(struct guided *search, uint64_t states, struct guided_report *report)
{
    while (search->status == GUIDED_RUNNING && search->report.states < states && !search->halt) {
        if (search->report.rounds == 0 || search->round.is_full)
            start_round(search);
        else
            expand_next(search);
    }
    *report = search->report;
    return (int32_t)search->status;
}

void guided_stop(struct guided *search)
{
    search->halt = 1;
}

const struct guided_run *guided_runs(const struct guided *search)
{
    return search->runs;
}

const word *guided_states(const struct guided *search, uint32_t *count)
{
    *count = search->round.width == search->program->model.words ? search->round.count : 0;
    return search->round.states;
}

uint32_t guided_parent(const struct guided *search, uint32_t position)
{
    return search->round.nodes[position].parent;
}
