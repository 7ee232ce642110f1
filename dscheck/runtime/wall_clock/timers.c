/* The timers of the kernel, such as `alarm`. They cannot be hurried, so nothing is skipped while one is armed. */
#include "run_clock.h"

#include <sys/syscall.h>

/* `length` is 0 if the timer is disarmed, and negative if the setting is invalid. */
static void note_timer(long number, long timer, int64_t length, bool is_periodic)
{
    if (!run || length < 0) return;
    int64_t deadline = 0;
    if (length > 0) deadline = is_periodic ? NEVER : deadline_after(length);
    if (length > 0 && deadline != NEVER) deadline += TIMER_LATENCY;
    set_veto(KERNEL_TIMER, (int64_t)((uint64_t)number << 48 ^ (uint64_t)timer), deadline);
}

const struct itimerspec *armed_timer(long number, long timer, int flags, const struct itimerspec *setting,
                                     struct itimerspec *buffer)
{
    if (!setting) return NULL;
    *buffer = *setting;
    int64_t length = nanoseconds_of(&setting->it_value);
    if (length > 0 && flags & TIMER_ABSTIME) { /* TFD_TIMER_ABSTIME has the same value. */
        buffer->it_value = *translated(&setting->it_value, &buffer->it_value);
        length = time_until(&buffer->it_value);
    }
    note_timer(number, timer, length, nanoseconds_of(&setting->it_interval) > 0);
    return buffer;
}

WRAP(int, timerfd_settime, (int timer, int flags, const struct itimerspec *setting, struct itimerspec *previous))
{
    struct itimerspec buffer;
    setting = armed_timer(SYS_timerfd_settime, timer, flags, setting, &buffer);
    return ORIGINAL(timerfd_settime)(timer, flags, setting, previous);
}

/* Before glibc 2.34, the original is in librt. A linker may drop a library to which nothing refers. */
EXPORTED int (*const dscheck_needs_librt)(timer_t) = timer_delete;

WRAP(int, timer_settime, (void *timer, int flags, const struct itimerspec *setting, struct itimerspec *previous))
{
    struct itimerspec buffer;
    setting = armed_timer(SYS_timer_settime, (long)timer, flags, setting, &buffer);
    return ORIGINAL(timer_settime)(timer, flags, setting, previous);
}

/* The other two kinds count CPU time. */
WRAP(int, setitimer, (int timer, const struct itimerval *setting, struct itimerval *previous))
{
    if (timer == ITIMER_REAL && setting) {
        bool is_periodic = nanoseconds_of_timeval(&setting->it_interval) > 0;
        note_timer(SYS_setitimer, 0, nanoseconds_of_timeval(&setting->it_value), is_periodic);
    }
    return ORIGINAL(setitimer)(timer, setting, previous);
}

WRAP(unsigned, alarm, (unsigned seconds))
{
    note_timer(SYS_setitimer, 0, seconds * NANOSECONDS_PER_SECOND, false);
    return ORIGINAL(alarm)(seconds);
}

WRAP(unsigned, ualarm, (unsigned microseconds, unsigned interval))
{
    note_timer(SYS_setitimer, 0, microseconds * INT64_C(1000), interval > 0);
    return ORIGINAL(ualarm)(microseconds, interval);
}
