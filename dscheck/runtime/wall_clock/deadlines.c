/* Translates absolute deadlines to the kernel's clock, and publishes the waits for them.
 *
 * A program whose clock is 10 s ahead waits for one second by passing `now + 1 s`. The kernel would take 11 s. */
#include "run_clock.h"

#include <errno.h>

typedef const struct timespec *deadline;

static bool is_date(deadline time)
{
    return time->tv_sec >= FIRST_DATE;
}

deadline translated(deadline time, struct timespec *buffer)
{
    int64_t nanoseconds = nanoseconds_of(time);
    if (nanoseconds <= 0 || nanoseconds == NEVER) return time;
    if (is_date(time)) {
        struct timespec offset = shifted((struct timespec){0, 0}, current_offset());
        nanoseconds -= offset.tv_sec * NANOSECONDS_PER_SECOND + offset.tv_nsec;
    }
    nanoseconds -= skipped_time();
    *buffer = timespec_of(nanoseconds > 0 ? nanoseconds : 1); /* 0 would disarm a timer. */
    return buffer;
}

int64_t time_until(deadline time)
{
    int64_t end = nanoseconds_of(time);
    if (end == NEVER) return NEVER;
    int64_t length = end - true_time(is_date(time) ? CLOCK_REALTIME : CLOCK_MONOTONIC);
    return length > 0 ? length : 1;
}

/* These two wrap a function with the parameter `until`. A program may find it here although the C library is too old
 * for it. The first is for functions that fail with EINTR, and the second for those that a signal does not end. */
#define WAIT(type, name, parameters, ...)                                                                              \
    WRAP(type, name, parameters)                                                                                       \
    {                                                                                                                  \
        if (!ORIGINAL(name)) return (type)with_errno(-ENOSYS);                                                         \
        until = translated(until, &(struct timespec){0});                                                              \
        bool is_published = begin_wait_until(&until, RETURNS);                                                         \
        type result = original_##name(__VA_ARGS__);                                                                    \
        if (!end_wait(is_published) || result != -1 || errno != EINTR) return result;                                  \
        until = &(struct timespec){0, 0};                                                                              \
        return original_##name(__VA_ARGS__);                                                                           \
    }

#define LOCK(name, parameters, ...)                                                                                    \
    WRAP(int, name, parameters)                                                                                        \
    {                                                                                                                  \
        if (!ORIGINAL(name)) return ENOSYS;                                                                            \
        until = translated(until, &(struct timespec){0});                                                              \
        bool is_published = begin_wait_until(&until, READS_DEADLINE_AGAIN);                                            \
        int result = original_##name(__VA_ARGS__);                                                                     \
        end_wait(is_published);                                                                                        \
        return result;                                                                                                 \
    }

WAIT(int, sem_timedwait, (void *semaphore, deadline until), semaphore, until)
WAIT(int, sem_clockwait, (void *semaphore, clockid_t clock, deadline until), semaphore, clock, until)
WAIT(int, mq_timedsend, (int queue, const char *text, size_t size, unsigned priority, deadline until),
     queue, text, size, priority, until)
WAIT(long, mq_timedreceive, (int queue, char *text, size_t size, unsigned *priority, deadline until),
     queue, text, size, priority, until)

LOCK(pthread_cond_timedwait, (void *condition, void *mutex, deadline until), condition, mutex, until)
LOCK(pthread_cond_clockwait, (void *condition, void *mutex, clockid_t clock, deadline until),
     condition, mutex, clock, until)
LOCK(pthread_mutex_timedlock, (void *mutex, deadline until), mutex, until)
LOCK(pthread_mutex_clocklock, (void *mutex, clockid_t clock, deadline until), mutex, clock, until)
LOCK(pthread_rwlock_timedrdlock, (void *lock, deadline until), lock, until)
LOCK(pthread_rwlock_timedwrlock, (void *lock, deadline until), lock, until)
LOCK(pthread_rwlock_clockrdlock, (void *lock, clockid_t clock, deadline until), lock, clock, until)
LOCK(pthread_rwlock_clockwrlock, (void *lock, clockid_t clock, deadline until), lock, clock, until)
LOCK(pthread_timedjoin_np, (uintptr_t thread, void **value, deadline until), thread, value, until)
LOCK(pthread_clockjoin_np, (uintptr_t thread, void **value, clockid_t clock, deadline until),
     thread, value, clock, until)
LOCK(cnd_timedwait, (void *condition, void *mutex, deadline until), condition, mutex, until)
LOCK(mtx_timedlock, (void *mutex, deadline until), mutex, until)

WRAP(int, clock_nanosleep, (clockid_t clock, int flags, deadline until, struct timespec *remaining))
{
    if (is_cpu_clock(clock)) return ORIGINAL(clock_nanosleep)(clock, flags, until, remaining);
    bool is_common = clock == CLOCK_MONOTONIC || clock == CLOCK_REALTIME;
    if (!(flags & TIMER_ABSTIME)) {
        if (run && is_common) return sleep_for(until, remaining);
        return ORIGINAL(clock_nanosleep)(clock, flags, until, remaining);
    }
    until = translated(until, &(struct timespec){0});
    bool is_published = is_common && begin_wait_until(&until, RETURNS);
    int error = ORIGINAL(clock_nanosleep)(clock, flags, until, remaining);
    return end_wait(is_published) && error == EINTR ? 0 : error;
}
