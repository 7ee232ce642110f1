/* Tells the timekeeper until when each thread sleeps, and which processes need real time.
 *
 * All of this may run in a signal handler or in an allocator, so it neither allocates nor locks. */
#include "run_clock.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#define SIGNAL_POLL (MILLISECOND / 10)
#define MAX_SIGNAL_POLLS 10000 /* Only a timekeeper that somebody has stopped or killed takes so long. */

struct run_file *run;
static bool has_go_runtime; /* It handles the signal itself, so the waits of C code cannot be published. */

/* In another model, glibc may allocate at the first access. musl never does, and refuses this one in `dlopen`. */
#ifdef __GLIBC__
#define THREAD_LOCAL _Thread_local __attribute__((tls_model("initial-exec")))
#else
#define THREAD_LOCAL _Thread_local
#endif

static THREAD_LOCAL struct {
    struct sleeper *volatile sleeper;
    volatile bool is_due, was_paused;
    volatile enum on_signal reaction;
    struct timespec until;
    int64_t lateness; /* that the next wait tolerates */
    int32_t id, last_slot;
} own;

static int32_t own_process(void)
{
    return (int32_t)raw_system_call(SYS_getpid, 0, 0, 0, 0, 0, 0);
}

static void raise_to(_Atomic int64_t *value, int64_t minimum)
{
    int64_t seen = *value;
    while (seen < minimum && !atomic_compare_exchange_weak(value, &seen, minimum)) continue;
}

static bool claim(_Atomic int32_t *state)
{
    return *state == FREE && atomic_compare_exchange_strong(state, &(int32_t){FREE}, CLAIMED);
}

/* --- Vetoes --- */

void set_veto(enum veto_reason reason, int64_t key, int64_t deadline)
{
    if (!run) return;
    int32_t process = own_process();
    for (int i = 0; i < run->vetoes_used; i++) {
        struct veto *veto = &run->vetoes[i];
        bool is_same = veto->process == process && veto->reason == (int32_t)reason && veto->key == key;
        if (veto->state == WAITING && is_same) {
            veto->deadline = deadline;
            return;
        }
    }
    if (!deadline) return;
    for (int i = 0; i < MAX_VETOES; i++) {
        struct veto *veto = &run->vetoes[i];
        if (!claim(&veto->state)) continue;
        raise_to(&run->vetoes_used, i + 1);
        veto->process = process;
        veto->reason = reason;
        veto->key = key;
        veto->deadline = deadline;
        veto->state = WAITING;
        return;
    }
    run->holds++; /* There is no room, so the rest of the run is in real time. */
}

EXPORTED void dscheck_hold_clock(int change)
{
    if (run) run->holds += change;
}

/* --- The signal --- */

static void wake(int number)
{
    (void)number;
    struct sleeper *sleeper = own.sleeper;
    if (!sleeper || sleeper->state != SIGNALLED) return;
    own.is_due = true;
    if (sleeper->was_paused) own.was_paused = true; /* A second signal may follow once the thread runs again. */
    if (own.reaction == READS_DEADLINE_AGAIN) {
        own.until = (struct timespec){0, 0};
        sleeper->state = EXPIRED;
    } else { /* The signal may have come just before the call. Then the timekeeper must send another. */
        sleeper->state = WAITING;
    }
}

static const struct sigaction waking = {.sa_handler = wake, .sa_flags = SA_RESTART | SA_ONSTACK};

typedef void (*handler)(int);

static bool is_function(handler action)
{
    return action != SIG_DFL && action != SIG_IGN && action != wake;
}

/* Node.js and many daemons reset all signals, so the handler stays unless the program has one of its own. */
WRAP(int, sigaction, (int number, const struct sigaction *action, struct sigaction *previous))
{
    if (!run || has_go_runtime || number != WAKE_SIGNAL) return ORIGINAL(sigaction)(number, action, previous);
    if (action) {
        bool is_own = is_function(action->sa_handler);
        set_veto(OWN_HANDLER, 0, is_own ? NEVER : 0);
        if (!is_own) action = &waking;
    }
    int result = ORIGINAL(sigaction)(number, action, previous);
    if (result == 0 && previous && previous->sa_handler == wake) *previous = (struct sigaction){.sa_handler = SIG_DFL};
    return result;
}

/* These do not call `sigaction` by its name. */
#define SET_HANDLER(name, flags)                                                                                       \
    WRAP(handler, name, (int number, handler function))                                                                \
    {                                                                                                                  \
        if (!run || number != WAKE_SIGNAL) return ORIGINAL(name)(number, function);                                    \
        struct sigaction previous, action = {.sa_handler = function, .sa_flags = (int)(flags)};                        \
        return replaced_sigaction(number, &action, &previous) ? SIG_ERR : previous.sa_handler;                         \
    }

SET_HANDLER(signal, SA_RESTART)
SET_HANDLER(__sysv_signal, SA_RESETHAND | SA_NODEFER)

/* --- Joining a run --- */

struct run_file *map_run_file(const char *path)
{
    int file = open(path, O_RDWR | O_CLOEXEC);
    if (file < 0) return NULL;
    void *mapped = mmap(NULL, sizeof *run, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    close(file);
    return mapped == MAP_FAILED ? NULL : mapped;
}

/* An earlier thread or program with this id may have left a reading. A needless write would allocate a page. */
static void declare_language(bool is_go)
{
    _Atomic int64_t *reading = &run->go_readings[own_process()];
    if (*reading != is_go) *reading = is_go;
}

static void after_fork(void)
{
    declare_language(false);
    own.id = 0;
    own.sleeper = NULL;
    struct sigaction action;
    if (ORIGINAL(sigaction)(WAKE_SIGNAL, NULL, &action) == 0 && is_function(action.sa_handler))
        set_veto(OWN_HANDLER, 0, NEVER);
}

bool join_run(const char *path, bool is_go)
{
    struct run_file *file = map_run_file(path);
    if (!file) return false;
    run = file;
    /* This process may have run another program before. An alarm outlives that, but no wait and no handler does. */
    int32_t process = own_process();
    for (int i = 0; i < run->sleepers_used; i++)
        if (run->sleepers[i].state >= WAITING && run->sleepers[i].thread == process) run->sleepers[i].state = FREE;
    set_veto(OWN_HANDLER, 0, 0);
    has_go_runtime = is_go;
    declare_language(is_go);
    struct sigaction action;
    if (replaced_sigaction(WAKE_SIGNAL, NULL, &action) == 0) replaced_sigaction(WAKE_SIGNAL, &action, NULL);
    pthread_atfork(NULL, NULL, after_fork);
    return true;
}

/* For the worker, which is started before its run has a clock. */
EXPORTED int dscheck_join_run(const char *path)
{
    return join_run(path, false);
}

/* --- Waits --- */

/* The calling thread polls. Its next wait may last this much longer if that time is skipped, which saves jumps. */
EXPORTED void dscheck_allow_lateness(int64_t nanoseconds)
{
    own.lateness = nanoseconds;
}

static struct sleeper *claim_sleeper(void)
{
    if (claim(&run->sleepers[own.last_slot].state)) return &run->sleepers[own.last_slot];
    for (int i = 0; i < MAX_SLEEPERS; i++) {
        if (!claim(&run->sleepers[i].state)) continue;
        own.last_slot = i;
        return &run->sleepers[i];
    }
    return NULL;
}

/* If there is no room, the timekeeper finds an unpublished timeout, and skips nothing. */
static bool publish(int64_t deadline, enum on_signal reaction)
{
    if (has_go_runtime) return false;
    end_wait(true); /* A signal handler may have left the previous wait with `siglongjmp`, as that of bash does. */
    struct sleeper *sleeper = claim_sleeper();
    if (!sleeper) return false;
    raise_to(&run->sleepers_used, own.last_slot + 1);
    uint64_t mask = UINT64_C(1) << (WAKE_SIGNAL - 1); /* Many libraries block all signals in their threads. */
    raw_system_call(SYS_rt_sigprocmask, SIG_UNBLOCK, (long)&mask, 0, sizeof mask, 0, 0);
    if (!own.id) own.id = (int32_t)raw_system_call(SYS_gettid, 0, 0, 0, 0, 0, 0);
    sleeper->thread = own.id;
    sleeper->deadline = deadline == NEVER ? NEVER : deadline + own.lateness;
    sleeper->skipped_at_start = skipped_time();
    own.lateness = 0;
    own.is_due = own.was_paused = false;
    own.reaction = reaction;
    own.sleeper = sleeper;
    sleeper->state = WAITING;
    return true;
}

bool begin_wait(int64_t nanoseconds)
{
    return run && nanoseconds > 0 && publish(deadline_after(nanoseconds), RETURNS);
}

bool begin_wait_until(const struct timespec **until, enum on_signal reaction)
{
    if (!run || !is_valid(*until)) return false;
    int64_t deadline = deadline_after(time_until(*until));
    if (reaction == READS_DEADLINE_AGAIN) {
        own.until = **until;
        *until = &own.until;
    }
    return publish(deadline, reaction);
}

bool end_wait(bool is_published)
{
    struct sleeper *sleeper = is_published ? own.sleeper : NULL;
    if (!sleeper) return false;
    skipped_time(); /* This thread is awake, so a proposed jump is off. */
    /* A signal that is on its way is awaited, lest it interrupt another call. */
    for (int polls = 0;; polls++) {
        int32_t state = sleeper->state;
        if (state == SIGNALLED && polls < MAX_SIGNAL_POLLS)
            raw_system_call(SYS_nanosleep, (long)&(struct timespec){0, SIGNAL_POLL}, 0, 0, 0, 0, 0);
        else if (atomic_compare_exchange_strong(&sleeper->state, &state, CLAIMED))
            break;
    }
    own.sleeper = NULL;
    sleeper->state = FREE;
    return own.is_due;
}

bool was_paused(void)
{
    return own.was_paused;
}
