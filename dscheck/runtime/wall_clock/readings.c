/* Shifts the readings of clocks, and counts those of a wall clock that has an offset. */
#include "run_clock.h"

#include <sys/syscall.h>
#include <sys/timex.h>

static int gettime_by_system_call(clockid_t clock, struct timespec *time)
{
    return (int)with_errno(raw_system_call(SYS_clock_gettime, clock, (long)time, 0, 0, 0, 0));
}

/* An allocator may read the clock before the constructor has run, and dlsym may allocate. */
static int (*original_gettime)(clockid_t, struct timespec *) = gettime_by_system_call;
static time_t (*original_time)(time_t *);

__attribute__((constructor)) static void find_originals(void)
{
    void *found = hidden_definition("clock_gettime");
    if (found) original_gettime = found;
    original_time = hidden_definition("time");
}

static bool is_wall_clock(clockid_t clock)
{
    return clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE || clock == CLOCK_REALTIME_ALARM ||
           clock == CLOCK_TAI;
}

int64_t true_time(clockid_t clock)
{
    struct timespec time;
    return original_gettime(clock, &time) ? -1 : nanoseconds_of(&time);
}

static inline void shift_reading(clockid_t clock, struct timespec *time)
{
    int64_t skipped = skipped_time();
    if (skipped && !is_cpu_clock(clock)) *time = timespec_of(nanoseconds_of(time) + skipped);
    int64_t offset = current_offset();
    if (offset == 0 || !is_wall_clock(clock)) return;
    *time = shifted(*time, offset);
    /* An atomic increment is too slow. */
    int64_t readings = atomic_load_explicit(&node_clock->readings, memory_order_relaxed);
    atomic_store_explicit(&node_clock->readings, readings + 1, memory_order_relaxed);
}

int read_clock(clockid_t clock, struct timespec *time)
{
    int result = original_gettime(clock, time);
    if (result == 0) shift_reading(clock, time);
    return result;
}

int read_time_of_day(struct timeval *time, void *zone)
{
    if (zone) raw_system_call(SYS_gettimeofday, 0, (long)zone, 0, 0, 0, 0);
    if (time) {
        struct timespec now;
        read_clock(CLOCK_REALTIME, &now);
        *time = (struct timeval){now.tv_sec, now.tv_nsec / 1000};
    }
    return 0;
}

REPLACE(int, clock_gettime, (clockid_t clock, struct timespec *time))
{
    return read_clock(clock, time);
}

REPLACE(int, gettimeofday, (struct timeval *time, void *zone))
{
    return read_time_of_day(time, zone);
}

REPLACE(int, timespec_get, (struct timespec *time, int base))
{
    return base == TIME_UTC && read_clock(CLOCK_REALTIME, time) == 0 ? base : 0;
}

time_t read_seconds(time_t *result)
{
    if (!run && current_offset() == 0 && original_time) return original_time(result);
    struct timespec now;
    original_gettime(CLOCK_REALTIME_COARSE, &now); /* The kernel's `time` reads this clock too. */
    shift_reading(CLOCK_REALTIME, &now);
    if (result) *result = now.tv_sec;
    return now.tv_sec;
}

REPLACE(time_t, time, (time_t *result))
{
    return read_seconds(result);
}

/* The `struct timeb` of ftime(3), whose header newer C libraries lack. */
struct time_in_milliseconds {
    time_t seconds;
    unsigned short milliseconds;
    short zone, is_summer;
};

REPLACE(int, ftime, (struct time_in_milliseconds *result))
{
    struct timespec now;
    read_clock(CLOCK_REALTIME, &now);
    *result = (struct time_in_milliseconds){now.tv_sec, (unsigned short)(now.tv_nsec / 1000000), 0, 0};
    return 0;
}

/* --- The interface of NTP, which reports the time together with its estimated error --- */

int read_clock_status(clockid_t clock, struct timex *status)
{
    int state = (int)with_errno(raw_system_call(SYS_clock_adjtime, clock, (long)status, 0, 0, 0, 0));
    if (state < 0 || !is_wall_clock(clock)) return state;
    long unit = status->status & STA_NANO ? 1 : 1000;
    struct timespec now = {status->time.tv_sec, status->time.tv_usec * unit};
    shift_reading(clock, &now);
    status->time = (struct timeval){now.tv_sec, now.tv_nsec / unit};
    return state;
}

REPLACE(int, clock_adjtime, (clockid_t clock, struct timex *status))
{
    return read_clock_status(clock, status);
}

REPLACE(int, adjtimex, (struct timex *status))
{
    return read_clock_status(CLOCK_REALTIME, status);
}

REPLACE(int, ntp_adjtime, (struct timex *status))
{
    return read_clock_status(CLOCK_REALTIME, status);
}

/* The `struct ntptimeval` of ntp_gettime(3). Only `ntp_gettimex` may assume that it has the last field. */
struct time_with_error {
    struct timeval time;
    long max_error, estimated_error, tai_offset;
};

static int read_time_with_error(struct time_with_error *result, bool has_tai_offset)
{
    struct timex status = {.modes = 0};
    int state = read_clock_status(CLOCK_REALTIME, &status);
    result->time = status.time;
    result->max_error = status.maxerror;
    result->estimated_error = status.esterror;
    if (has_tai_offset) result->tai_offset = status.tai;
    return state;
}

REPLACE(int, ntp_gettime, (struct time_with_error *result))
{
    return read_time_with_error(result, false);
}

REPLACE(int, ntp_gettimex, (struct time_with_error *result))
{
    return read_time_with_error(result, true);
}
