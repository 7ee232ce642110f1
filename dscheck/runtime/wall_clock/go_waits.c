/* The timekeeper's view of the waits of Go's runtime, which calls the kernel directly and so publishes no deadline.
 *
 * Two habits of that runtime make up for it. A thread reads the monotonic clock just before a wait, so that reading
 * plus the timeout in /proc is the deadline, or a little less. And after a signal it reads the clock again, and decides
 * for itself which timers are due. So a needless SIGURG costs time, but ends no wait of the program.
 *
 *   thread       reads 10 s, which go.c notes, and calls epoll_pwait with a timeout of 5 s
 *   timekeeper   finds both, raises `skipped` until the clock shows 15 s, and sends SIGURG
 *   thread       reads 15 s, and runs its timer
 *
 * The calls are those of `netpoll`, `futexsleep` and `usleep` in Go's package `runtime`. */
#include "idleness.h"

#include <linux/futex.h>
#include <sys/syscall.h>
#include <sys/uio.h>

#define POLLED_EVENTS 128 /* by `netpoll` */
#define USLEEP_FRAME 16   /* The timeouts of `usleep` and `futexsleep` lie within so many bytes of the stack's top. */
#define FUTEX_FRAME 128
#define SHORT_WAIT (MILLISECOND / 5) /* It is over before a jump would be. */

static int64_t timeout_at(struct thread *thread, unsigned long address)
{
    struct timespec time;
    struct iovec here = {&time, sizeof time}, there = {(void *)address, sizeof time};
    return process_vm_readv(thread->id, &here, 1, &there, 1, 0) == sizeof time ? nanoseconds_of(&time) : -1;
}

/* Returns -1 for a call of the program itself, such as `syscall.Nanosleep`, which a signal would make fail. */
static int64_t timeout_of(struct thread *thread, const struct call *call)
{
    const unsigned long *a = call->arguments;
    if (call->number == SYS_epoll_pwait && (int)a[2] == POLLED_EVENTS && (int)a[3] > 0 && !a[4]) {
        int64_t milliseconds = (int)a[3]; /* Go rounds down, and then waits for a whole millisecond more. */
        return (milliseconds + (milliseconds > 1)) * MILLISECOND;
    }
    bool is_resumed = call->number == SYS_restart_syscall;
    bool is_futex_wait = (call->number == SYS_futex || is_resumed) && (int)a[1] == FUTEX_WAIT_PRIVATE;
    if (is_futex_wait && a[3] - call->stack < FUTEX_FRAME) return timeout_at(thread, a[3]);
    if ((call->number == SYS_nanosleep || is_resumed) && !a[1] && a[0] - call->stack < USLEEP_FRAME)
        return timeout_at(thread, a[0]);
    return -1;
}

enum go_wait_kind note_go_wait(struct watch *watch, struct thread *thread, const struct call *call, bool is_stopped)
{
    struct go_wait *wait = &thread->go_wait;
    int64_t timeout = timeout_of(thread, call);
    wait->deadline = 0;
    if (timeout < 0) return OTHER_WAIT;
    if (timeout < SHORT_WAIT && !is_stopped) return ENDS_SOON;
    int64_t reading = watch->run->go_readings[thread->id];
    if (reading != wait->reading) wait->is_shortened = false;
    wait->reading = reading;
    wait->deadline = timeout == NEVER ? NEVER : reading + timeout;
    wait->is_stopped = is_stopped;
    return NOTED;
}

static bool is_waiting(struct watch *watch, struct thread *thread)
{
    return thread->go_wait.deadline && thread->go_wait.reading == watch->run->go_readings[thread->id];
}

static void wake(struct thread *thread)
{
    raw_system_call(SYS_tgkill, thread->process, thread->id, WAKE_SIGNAL, 0, 0, 0);
    thread->go_wait.deadline = 0;
}

int64_t earliest_go_deadline(struct watch *watch)
{
    int64_t earliest = NEVER;
    for (int i = 0; i < watch->thread_count; i++) {
        struct thread *thread = &watch->threads[i];
        if (!is_waiting(watch, thread) || thread->go_wait.is_stopped) continue;
        if (thread->go_wait.deadline < earliest) earliest = thread->go_wait.deadline;
    }
    return earliest;
}

void shorten_go_waits(struct watch *watch)
{
    for (int i = 0; i < watch->thread_count; i++) {
        struct thread *thread = &watch->threads[i];
        if (!is_waiting(watch, thread)) continue;
        thread->go_wait.is_shortened = true;
        if (thread->go_wait.is_stopped) wake(thread); /* It then reads the clock as soon as it is resumed. */
    }
}

int64_t wake_go_threads(struct watch *watch, int64_t now, enum selection selection)
{
    int64_t next = NEVER;
    for (int i = 0; i < watch->thread_count; i++) {
        struct thread *thread = &watch->threads[i];
        struct go_wait *wait = &thread->go_wait;
        if (!is_waiting(watch, thread) || (selection == SHORTENED && !wait->is_shortened)) continue;
        if (wait->deadline <= now) {
            wake(thread);
            thread->examined_at = NOT_YET;
            watch->busy_thread = i;
        } else if (wait->deadline < next) {
            next = wait->deadline;
        }
    }
    return next;
}
