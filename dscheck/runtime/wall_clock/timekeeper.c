/* The timekeeper: advances the clock of a run to the next deadline whenever all its threads sleep.
 *
 * Its process does not join the run, so its own waits are in real time. */
#include "idleness.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

/* Between two looks at a busy run, the timekeeper naps for longer and longer. */
#define SHORTEST_NAP (MILLISECOND / 25)
#define LONGEST_NAP (20 * MILLISECOND)

/* Jumps pay if they skip so many times the CPU time of the timekeeper. Otherwise it looks at the run only rarely. */
#define MIN_RETURN 4
#define MAX_CREDIT (500 * MILLISECOND)
#define MAX_DEBT (20 * MILLISECOND)
#define LONGEST_NAP_IN_DEBT (200 * MILLISECOND)

#define CONNECT_RETRY (1100 * MILLISECOND) /* TCP repeats a dropped connection request after a second. */

struct timekeeper {
    struct watch watch;
    int64_t first_drop;    /* when a series of dropped connection requests began, or 0 */
    int64_t retry_time;    /* when TCP has repeated the latest of them; 0 if that is not awaited yet */
    int64_t obstacle_lead; /* by how much the reported obstacle has outlasted others */
    int64_t credit;        /* the recently skipped time, less MIN_RETURN times its cost */
    int64_t cpu_time;      /* when `credit` was updated */
};

static int64_t skipped_by(struct run_file *file)
{
    return file->skipped & ~JUMP_PROPOSED;
}

static int64_t time_of(struct run_file *file)
{
    return true_time(CLOCK_MONOTONIC) + skipped_by(file);
}

/* --- Sleepers --- */

static void signal_sleeper(struct watch *watch, struct sleeper *sleeper)
{
    struct thread *thread = thread_with(watch, sleeper->thread);
    sleeper->was_paused = thread && is_paused(thread);
    if (thread && raw_system_call(SYS_tgkill, thread->process, thread->id, WAKE_SIGNAL, 0, 0, 0) == 0)
        watch->busy_thread = (int)(thread - watch->threads);
    else /* It was killed in its sleep. */
        sleeper->state = FREE;
}

static bool is_selected(struct run_file *file, struct sleeper *sleeper, enum selection selection)
{
    return selection == ALL || sleeper->skipped_at_start != skipped_by(file);
}

/* Wakes the sleepers that are due. Returns how long until that must be done again. */
static int64_t wake_due(struct watch *watch, enum selection selection)
{
    struct run_file *file = watch->run;
    int64_t now = time_of(file), next = wake_go_threads(watch, now, selection);
    for (int i = 0; i < file->sleepers_used; i++) {
        struct sleeper *sleeper = &file->sleepers[i];
        if (sleeper->state != WAITING || !is_selected(file, sleeper, selection)) continue;
        int64_t deadline = sleeper->deadline;
        if (deadline > now) {
            if (deadline < next) next = deadline;
        } else if (atomic_compare_exchange_strong(&sleeper->state, &(int32_t){WAITING}, SIGNALLED)) {
            if (sleeper->deadline <= now && is_selected(file, sleeper, selection))
                signal_sleeper(watch, sleeper);
            else /* The slot belongs to another wait by now. */
                sleeper->state = WAITING;
        }
    }
    return next - now;
}

static int64_t earliest_deadline(struct watch *watch)
{
    struct run_file *file = watch->run;
    int64_t earliest = earliest_go_deadline(watch);
    for (int i = 0; i < file->sleepers_used; i++) {
        int64_t deadline = file->sleepers[i].deadline;
        if (file->sleepers[i].state == WAITING && deadline < earliest) earliest = deadline;
    }
    return earliest;
}

/* The run is idle, so its threads are all known. Those that were killed have left their slots behind. */
static void free_dead_sleepers(struct watch *watch)
{
    for (int i = 0; i < watch->run->sleepers_used; i++) {
        struct sleeper *sleeper = &watch->run->sleepers[i];
        int32_t state = sleeper->state, thread = sleeper->thread;
        if (state >= WAITING && !thread_with(watch, thread) && !is_alive(thread) && sleeper->thread == thread)
            atomic_compare_exchange_strong(&sleeper->state, &state, FREE);
    }
}

/* --- Reasons to stay in real time --- */

static bool has_veto(struct watch *watch, int64_t now)
{
    static const char *const reasons[] = {
        [KERNEL_TIMER] = ARMED_TIMER,
        [OWN_HANDLER] = "uses the signal SIGURG",
    };
    for (int i = 0; i < watch->run->vetoes_used; i++) {
        struct veto *veto = &watch->run->vetoes[i];
        if (veto->state != WAITING) continue;
        if (cpu_time_of(veto->process) < 0)
            veto->state = FREE;
        else if (veto->deadline > now)
            return !obstruct(watch, veto->process, reasons[veto->reason]);
    }
    return false;
}

/* If the queue of a listener is full, the kernel drops a connection request, and repeats it in real time after growing
 * pauses. Python's `socketserver` has room for five. While a process is paused, a retry would probably fail again. */
static bool awaits_connection(struct timekeeper *keeper)
{
    struct watch *watch = &keeper->watch;
    int64_t now = true_time(CLOCK_MONOTONIC);
    bool may_have_dropped = atomic_exchange(&watch->run->has_connected, false) || keeper->first_drop;
    if (may_have_dropped && has_dropped_connection(watch)) {
        if (!keeper->first_drop) keeper->first_drop = now;
        keeper->retry_time = 0;
    }
    if (!keeper->first_drop || watch->has_stopped_thread) return false;
    if (!keeper->retry_time) keeper->retry_time = now + CONNECT_RETRY + (now - keeper->first_drop);
    if (now >= keeper->retry_time) {
        keeper->first_drop = 0;
        return false;
    }
    strcpy(watch->obstacle, "the queue of a listening socket overflows, and TCP retries in real time");
    return true;
}

/* Keeps the obstacle that has lasted longest, by the majority vote of Boyer and Moore. */
static void report_obstacle(struct timekeeper *keeper, int64_t duration)
{
    struct run_file *file = keeper->watch.run;
    file->obstructed += duration;
    keeper->obstacle_lead += strcmp(file->obstacle, keeper->watch.obstacle) == 0 ? duration : -duration;
    if (keeper->obstacle_lead >= 0) return;
    keeper->obstacle_lead = -keeper->obstacle_lead;
    strcpy(file->obstacle, keeper->watch.obstacle);
}

/* --- Jumping --- */

/* Returns whether the clock has jumped. */
static bool try_jump(struct timekeeper *keeper)
{
    struct watch *watch = &keeper->watch;
    struct run_file *file = watch->run;
    if (!file->worker || file->holds > 0 || has_veto(watch, time_of(file))) return false;
    int64_t proposal = atomic_fetch_or(&file->skipped, JUMP_PROPOSED) | JUMP_PROPOSED;
    if (!is_idle(watch) || file->holds > 0 || has_veto(watch, time_of(file)) || awaits_connection(keeper)) return false;
    free_dead_sleepers(watch);
    int64_t next = earliest_deadline(watch);
    int64_t length = next - time_of(file);
    if (length <= 0) wake_due(watch, ALL); /* The deadline of a paused thread would stay the earliest for ever. */
    if (length <= 0 || next == NEVER) return false;
    /* The sum is rounded up to an even number, which clears the proposal. */
    if (!atomic_compare_exchange_strong(&file->skipped, &proposal, (proposal + length) & ~JUMP_PROPOSED)) return false;
    shorten_go_waits(watch);
    return true;
}

/* Returns whether the recent jumps have paid. Those of a program that polls every 10 ms are too short for that. */
static bool is_worthwhile(struct timekeeper *keeper, int64_t jump_length)
{
    int64_t cpu_time = true_time(CLOCK_THREAD_CPUTIME_ID);
    keeper->credit += jump_length - MIN_RETURN * (cpu_time - keeper->cpu_time);
    keeper->cpu_time = cpu_time;
    if (keeper->credit > MAX_CREDIT) keeper->credit = MAX_CREDIT;
    if (keeper->credit < -MAX_DEBT) keeper->credit = -MAX_DEBT;
    return keeper->credit >= 0;
}

/* Returns whether the connection is still open. */
static bool nap(int connection, int64_t nanoseconds)
{
    struct timespec time = timespec_of(nanoseconds);
    struct pollfd file = {.fd = connection, .events = POLLIN};
    return raw_system_call(SYS_ppoll, (long)&file, 1, (long)&time, 0, 0, 0) <= 0;
}

/* Like `nap`, but wakes each sleeper that becomes due meanwhile. */
static bool rest(struct watch *watch, int connection, int64_t nanoseconds)
{
    int64_t end = true_time(CLOCK_MONOTONIC) + nanoseconds;
    for (int64_t remaining = nanoseconds; remaining > 0; remaining = end - true_time(CLOCK_MONOTONIC)) {
        int64_t until_next = wake_due(watch, SHORTENED);
        if (!nap(connection, until_next < remaining ? until_next : remaining)) return false;
    }
    return true;
}

/* Keeps the clock in the file `path` until the other end of `connection` is closed. */
EXPORTED void dscheck_keep_time(const char *path, int connection)
{
    struct run_file *file = map_run_file(path);
    struct timekeeper *keeper = calloc(1, sizeof *keeper);
    if (!file || !keeper) return;
    struct watch *watch = &keeper->watch;
    start_watching(watch, file, path);
    prctl(PR_SET_TIMERSLACK, 1000);
    int64_t pause = SHORTEST_NAP, pause_in_debt = LONGEST_NAP;
    for (bool is_open = true; is_open;) {
        int64_t start = true_time(CLOCK_MONOTONIC), skipped = skipped_by(file);
        watch->obstacle[0] = 0;
        if (try_jump(keeper)) pause = SHORTEST_NAP;
        bool is_in_debt = !is_worthwhile(keeper, skipped_by(file) - skipped);
        is_open = rest(watch, connection, is_in_debt ? pause_in_debt : pause);
        pause_in_debt = is_in_debt ? pause_in_debt + pause_in_debt / 16 : LONGEST_NAP;
        if (pause_in_debt > LONGEST_NAP_IN_DEBT) pause_in_debt = LONGEST_NAP_IN_DEBT;
        pause += pause / (pause < MILLISECOND / 2 ? 2 : 8);
        if (pause > LONGEST_NAP) pause = LONGEST_NAP;
        if (watch->obstacle[0]) report_obstacle(keeper, true_time(CLOCK_MONOTONIC) - start);
    }
}
