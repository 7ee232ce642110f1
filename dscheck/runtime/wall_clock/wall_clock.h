/* A library that `dscheck run` preloads into processes, to shift the wall clock of a node and to skip idle time.
 *
 * A time namespace shifts only the monotonic clocks, and only once, so this library replaces functions of the C library
 * instead. A clock shows the real time, plus what the run has skipped (see run_clock.h), plus the node's offset if it
 * is the wall clock.
 *
 *   readings.c      adds both to each reading of a clock
 *   deadlines.c     subtracts them from absolute deadlines, so that a wait keeps its length
 *   timeouts.c      wraps the waits whose timeout is a duration
 *   timers.c        wraps the timers of the kernel
 *   system_calls.c  does all that for calls by number
 *   go.c            reaches Go, which bypasses the C library
 *   processes.c     finds the files of the node and the run, and records which programs the node starts
 *   sleepers.c      publishes the deadline of each wait, and ends the wait when the timekeeper signals
 *   timekeeper.c    runs in one process above the run, and makes the jumps
 *   idleness.c      finds out for it whether all threads sleep
 *   descriptors.c   finds the timers of the kernel behind their descriptors
 *   go_waits.c      finds the deadlines of Go, which publishes none
 *
 * The other side is in fault_injection. A reading must neither allocate nor lock: allocators and signal handlers read
 * clocks. */
#ifndef WALL_CLOCK_H
#define WALL_CLOCK_H

#define _GNU_SOURCE
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/time.h>
#include <time.h>

#if !defined(__linux__) || !defined(__LP64__) || !(defined(__x86_64__) || defined(__aarch64__))
#error "the wall clock can be shifted only on Linux, on x86-64 and arm64"
#endif

#define NANOSECONDS_PER_SECOND INT64_C(1000000000)
#define PID_LIMIT (1 << 22) /* PID_MAX_LIMIT in proc(5) */
#define EXPORTED __attribute__((visibility("default")))

/* The clock of a condition variable or a timer cannot be queried, but the value reveals it. Monotonic clocks count
 * from the boot, so a deadline between the years 2001 and 2223 is by the wall clock. A later one means "never". */
#define FIRST_DATE INT64_C(1000000000)
#define LAST_DATE INT64_C(8000000000)

/* An offset is one word, so that it changes atomically, and needs no division, which would cost more than a coarse
 * reading does. The low bits hold nanoseconds, and the others signed seconds: -0.25 s is -1 s and 750,000,000 ns. */
#define FRACTION_BITS 30

/* The start of the file that all processes of a node share with the runner. */
struct shared_clock {
    _Atomic int64_t offset;
    _Atomic int64_t readings; /* while the offset was not 0; simultaneous readings may count as one */
};

/* Until the file is mapped, and if there is none, this is a clock whose offset stays 0. */
extern struct shared_clock *node_clock;

static inline int64_t current_offset(void)
{
    return atomic_load_explicit(&node_clock->offset, memory_order_relaxed);
}

static inline struct timespec shifted(struct timespec time, int64_t offset)
{
    time.tv_sec += offset >> FRACTION_BITS;
    time.tv_nsec += offset & ((1 << FRACTION_BITS) - 1);
    if (time.tv_nsec < NANOSECONDS_PER_SECOND) return time;
    return (struct timespec){time.tv_sec + 1, time.tv_nsec - NANOSECONDS_PER_SECOND};
}

/* Like syscall(2), which this library replaces, but an error is the negated result. */
long raw_system_call(long number, long a, long b, long c, long d, long e, long f);

/* Converts a result of `raw_system_call` to that of syscall(2). */
long with_errno(long result);

/* Older headers lack these. The numbers are the same on both processors. */
#define CALL_FUTEX_WAITV 449
#define COMMAND_FUTEX_LOCK_PI2 13

/* Returns the definition that a function of this library hides, or NULL. */
void *hidden_definition(const char *name);

int read_clock(clockid_t clock, struct timespec *time);
int read_time_of_day(struct timeval *time, void *zone);
time_t read_seconds(time_t *result);
struct timex;
int read_clock_status(clockid_t clock, struct timex *status);

static inline bool is_cpu_clock(clockid_t clock)
{
    return clock < 0 || clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID;
}

/* Returns `deadline` itself, or its translation to the kernel's clock in `buffer`. */
const struct timespec *translated(const struct timespec *deadline, struct timespec *buffer);

/* Returns the nanoseconds until a valid deadline by the kernel's clock; at least 1. */
int64_t time_until(const struct timespec *deadline);

/* Like nanosleep(2), but the result is 0 or the error. */
int sleep_for(const struct timespec *time, struct timespec *remaining);

bool is_go_program(void);

/* Makes the Go runtime, which has not started yet, read its clocks here. Returns whether that was possible. */
bool substitute_vdso(char **initial_environment);

/* Begins the definition of a function that replaces one of the C library. Its name in C is another, because the
 * headers of different versions disagree on the types, and declare pointers as non-null that the kernel lets be null. */
#define REPLACE(type, name, parameters)                                                                                \
    EXPORTED type replaced_##name parameters __asm__(#name);                                                           \
    type replaced_##name parameters

/* Like REPLACE, for a function that calls ORIGINAL(name). That is looked up early, since dlsym is unsafe after fork. */
#define WRAP(type, name, parameters)                                                                                   \
    static type(*original_##name) parameters;                                                                          \
    __attribute__((constructor)) static void find_##name(void) { original_##name = hidden_definition(#name); }         \
    REPLACE(type, name, parameters)

/* The constructor of another library may call a function before the constructors of this one have run. */
#define ORIGINAL(name) (original_##name ? original_##name : (find_##name(), original_##name))

#endif
