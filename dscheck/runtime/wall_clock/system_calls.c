/* Replaces syscall(2), through which a program can read a clock or wait without naming a function. */
#include "run_clock.h"

#include <errno.h>
#include <linux/futex.h>
#include <stdarg.h>
#include <sys/syscall.h>

#define MAX_ERROR_NUMBER 4095

/* Allocators call `syscall` while they initialise, when looking up the original could deadlock. See syscall(2) for
 * the registers. */
long raw_system_call(long number, long a, long b, long c, long d, long e, long f)
{
#ifdef __x86_64__
    register long r10 __asm__("r10") = d, r8 __asm__("r8") = e, r9 __asm__("r9") = f;
    __asm__ volatile("syscall"
                     : "+a"(number)
                     : "D"(a), "S"(b), "d"(c), "r"(r10), "r"(r8), "r"(r9)
                     : "rcx", "r11", "memory");
    return number;
#else
    register long x8 __asm__("x8") = number, x0 __asm__("x0") = a, x1 __asm__("x1") = b, x2 __asm__("x2") = c;
    register long x3 __asm__("x3") = d, x4 __asm__("x4") = e, x5 __asm__("x5") = f;
    __asm__ volatile("svc 0" : "+r"(x0) : "r"(x8), "r"(x1), "r"(x2), "r"(x3), "r"(x4), "r"(x5) : "memory");
    return x0;
#endif
}

long with_errno(long result)
{
    if (result >= 0 || result < -MAX_ERROR_NUMBER) return result;
    errno = (int)-result;
    return -1;
}

/* Returns which argument of a call is an absolute deadline, or -1. */
static int position_of_deadline(long number, const long *a)
{
    if (number == SYS_clock_nanosleep) return a[1] & TIMER_ABSTIME ? 2 : -1;
    if (number == SYS_mq_timedsend || number == SYS_mq_timedreceive) return 4;
    if (number == CALL_FUTEX_WAITV) return 3;
    if (number != SYS_futex) return -1;
    int command = (int)a[1] & FUTEX_CMD_MASK;
    bool is_locking = command == FUTEX_LOCK_PI || command == COMMAND_FUTEX_LOCK_PI2;
    return is_locking || command == FUTEX_WAIT_BITSET || command == FUTEX_WAIT_REQUEUE_PI ? 3 : -1;
}

static long call(long number, const long *a)
{
    return with_errno(raw_system_call(number, a[0], a[1], a[2], a[3], a[4], a[5]));
}

/* Rust, the futures of libstdc++ and the mutexes of Abseil wait for a futex in this way. */
static long call_futex(const long *a)
{
    const struct timespec *time = (const struct timespec *)a[3];
    int command = (int)a[1] & FUTEX_CMD_MASK;
    if (command == FUTEX_WAIT) return TIMED(nanoseconds_of(time), call(SYS_futex, a), with_errno(-ETIMEDOUT));
    bool is_published = command == FUTEX_WAIT_BITSET && begin_wait_until(&time, RETURNS);
    long result = call(SYS_futex, a);
    if (end_wait(is_published) && result == -1 && errno == EINTR) errno = ETIMEDOUT;
    return result;
}

REPLACE(long, syscall, (long number, ...))
{
    long a[6];
    va_list arguments;
    va_start(arguments, number);
    for (int i = 0; i < 6; i++) a[i] = va_arg(arguments, long);
    va_end(arguments);

    if (number == SYS_clock_gettime && a[1]) return read_clock((clockid_t)a[0], (struct timespec *)a[1]);
    if (number == SYS_gettimeofday) return read_time_of_day((struct timeval *)a[0], (void *)a[1]);
    if (number == SYS_adjtimex) return read_clock_status(CLOCK_REALTIME, (struct timex *)a[0]);
    if (number == SYS_clock_adjtime) return read_clock_status((clockid_t)a[0], (struct timex *)a[1]);
#ifdef SYS_time
    if (number == SYS_time) return read_seconds((time_t *)a[0]);
#endif
    struct itimerspec buffer;
    int position = position_of_deadline(number, a);
    if (position >= 0) a[position] = (long)translated((const struct timespec *)a[position], &buffer.it_value);
    if (number == SYS_timerfd_settime || number == SYS_timer_settime)
        a[2] = (long)armed_timer(number, (int)a[0], (int)a[1], (const struct itimerspec *)a[2], &buffer);
    return number == SYS_futex ? call_futex(a) : call(number, a);
}
