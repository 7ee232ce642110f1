/* Translates absolute deadlines to the kernel's clock.
 *
 * A program whose clock is 10 s ahead waits for one second by passing `now + 1 s`. The kernel would take 11 s. */
#include "wall_clock.h"

#include <errno.h>
#include <sys/timerfd.h>

/* The clock of a condition variable or a timer cannot be queried, but the value reveals it. Monotonic clocks count
 * from the boot, so a deadline between the years 2001 and 2223 is by the wall clock. A later one means "never". */
#define FIRST_DATE INT64_C(1000000000)
#define LAST_DATE INT64_C(8000000000)

const struct timespec *translated(const struct timespec *deadline, struct timespec *buffer)
{
    if (!deadline || deadline->tv_sec < FIRST_DATE || deadline->tv_sec > LAST_DATE) return deadline;
    if (deadline->tv_nsec < 0 || deadline->tv_nsec >= NANOSECONDS_PER_SECOND) return deadline; /* It stays invalid. */
    struct timespec offset = shifted((struct timespec){0, 0}, current_offset());
    *buffer = (struct timespec){deadline->tv_sec - offset.tv_sec, deadline->tv_nsec - offset.tv_nsec};
    if (buffer->tv_nsec < 0) *buffer = (struct timespec){buffer->tv_sec - 1, buffer->tv_nsec + NANOSECONDS_PER_SECOND};
    return buffer;
}

#define TRANSLATED(deadline) translated(deadline, &(struct timespec){0})

/* Wraps a function with the parameter `until`. A program may find it here although the C library is too old for it. */
#define WAIT(type, name, parameters, ...)                                                                              \
    WRAP(type, name, parameters)                                                                                       \
    {                                                                                                                  \
        if (!ORIGINAL(name)) return errno = ENOSYS;                                                                    \
        until = TRANSLATED(until);                                                                                     \
        return original_##name(__VA_ARGS__);                                                                           \
    }

typedef const struct timespec *deadline;

WAIT(int, pthread_cond_timedwait, (void *condition, void *mutex, deadline until), condition, mutex, until)
WAIT(int, pthread_cond_clockwait, (void *condition, void *mutex, clockid_t clock, deadline until), condition, mutex,
     clock, until)
WAIT(int, pthread_mutex_timedlock, (void *mutex, deadline until), mutex, until)
WAIT(int, pthread_mutex_clocklock, (void *mutex, clockid_t clock, deadline until), mutex, clock, until)
WAIT(int, pthread_rwlock_timedrdlock, (void *lock, deadline until), lock, until)
WAIT(int, pthread_rwlock_timedwrlock, (void *lock, deadline until), lock, until)
WAIT(int, pthread_rwlock_clockrdlock, (void *lock, clockid_t clock, deadline until), lock, clock, until)
WAIT(int, pthread_rwlock_clockwrlock, (void *lock, clockid_t clock, deadline until), lock, clock, until)
WAIT(int, pthread_timedjoin_np, (uintptr_t thread, void **result, deadline until), thread, result, until)
WAIT(int, pthread_clockjoin_np, (uintptr_t thread, void **result, clockid_t clock, deadline until), thread, result,
     clock, until)
WAIT(int, sem_timedwait, (void *semaphore, deadline until), semaphore, until)
WAIT(int, sem_clockwait, (void *semaphore, clockid_t clock, deadline until), semaphore, clock, until)
WAIT(int, cnd_timedwait, (void *condition, void *mutex, deadline until), condition, mutex, until)
WAIT(int, mtx_timedlock, (void *mutex, deadline until), mutex, until)
WAIT(int, mq_timedsend, (int queue, const char *text, size_t size, unsigned priority, deadline until), queue, text,
     size, priority, until)
WAIT(long, mq_timedreceive, (int queue, char *text, size_t size, unsigned *priority, deadline until), queue, text, size,
     priority, until)

WRAP(int, clock_nanosleep, (clockid_t clock, int flags, deadline until, struct timespec *remaining))
{
    return ORIGINAL(clock_nanosleep)(clock, flags, flags & TIMER_ABSTIME ? TRANSLATED(until) : until, remaining);
}

const struct itimerspec *translated_timer(const struct itimerspec *setting, struct itimerspec *buffer)
{
    if (!setting) return NULL;
    *buffer = (struct itimerspec){setting->it_interval, *TRANSLATED(&setting->it_value)};
    return buffer;
}

WRAP(int, timerfd_settime, (int timer, int flags, const struct itimerspec *setting, struct itimerspec *previous))
{
    struct itimerspec buffer;
    if (flags & TFD_TIMER_ABSTIME) setting = translated_timer(setting, &buffer);
    return ORIGINAL(timerfd_settime)(timer, flags, setting, previous);
}

/* Before glibc 2.34, the original is in librt. A linker may drop a library to which nothing refers. */
__attribute__((visibility("default"))) int (*const dscheck_needs_librt)(timer_t) = timer_delete;

WRAP(int, timer_settime, (void *timer, int flags, const struct itimerspec *setting, struct itimerspec *previous))
{
    struct itimerspec buffer;
    if (flags & TIMER_ABSTIME) setting = translated_timer(setting, &buffer);
    return ORIGINAL(timer_settime)(timer, flags, setting, previous);
}
