/* Like probe.py. */
#define _GNU_SOURCE
#include <linux/futex.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <sys/timex.h>
#include <time.h>
#include <unistd.h>

#define WAIT 50000000

static double seconds(clockid_t clock)
{
    struct timespec now;
    clock_gettime(clock, &now);
    return now.tv_sec + now.tv_nsec / 1e9;
}

#define MEASURE(name, clock, statement)                                                                                \
    do {                                                                                                               \
        double start = seconds(CLOCK_MONOTONIC);                                                                       \
        struct timespec until;                                                                                         \
        clock_gettime(clock, &until);                                                                                  \
        until.tv_sec += (until.tv_nsec + WAIT) / 1000000000;                                                           \
        until.tv_nsec = (until.tv_nsec + WAIT) % 1000000000;                                                           \
        statement;                                                                                                     \
        printf("wait %s %f\n", name, seconds(CLOCK_MONOTONIC) - start);                                                \
    } while (0)

static void print_clocks(void)
{
    struct timeval day;
    struct timespec now;
    printf("clock realtime %f\nclock coarse %f\n", seconds(CLOCK_REALTIME), seconds(CLOCK_REALTIME_COARSE));
    printf("clock time %ld\n", (long)time(NULL));
    gettimeofday(&day, NULL);
    printf("clock gettimeofday %ld\n", (long)day.tv_sec);
    timespec_get(&now, TIME_UTC);
    printf("clock timespec_get %ld\n", (long)now.tv_sec);
    syscall(SYS_clock_gettime, CLOCK_REALTIME, &now);
    printf("clock syscall %ld\n", (long)now.tv_sec);
    syscall(SYS_clock_gettime, CLOCK_REALTIME_COARSE, &now);
    printf("clock coarse_syscall %ld\n", (long)now.tv_sec);
#ifdef SYS_time
    printf("clock time_syscall %ld\n", syscall(SYS_time, NULL));
#endif
    struct timex status = {.modes = 0}; /* This only reads. A container may forbid even that. */
    if (adjtimex(&status) >= 0) printf("clock adjtimex %ld\n", (long)status.time.tv_sec);
    if (clock_adjtime(CLOCK_REALTIME, &status) >= 0) printf("clock clock_adjtime %ld\n", (long)status.time.tv_sec);
    if (syscall(SYS_adjtimex, &status) >= 0) printf("clock adjtimex_syscall %ld\n", (long)status.time.tv_sec);
}

static void wait_for_condition(clockid_t clock, struct timespec *until)
{
    pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
    pthread_condattr_t attributes;
    pthread_cond_t condition;
    pthread_condattr_init(&attributes);
    pthread_condattr_setclock(&attributes, clock);
    pthread_cond_init(&condition, &attributes);
    pthread_mutex_lock(&mutex);
    pthread_cond_timedwait(&condition, &mutex, until);
}

static void wait_for_timerfd(struct timespec until)
{
    uint64_t expirations;
    int timer = timerfd_create(CLOCK_REALTIME, 0);
    timerfd_settime(timer, TFD_TIMER_ABSTIME, &(struct itimerspec){.it_value = until}, NULL);
    if (read(timer, &expirations, sizeof expirations) > 0) close(timer);
}

static void wait_for_timer(struct timespec until)
{
    timer_t timer;
    sigset_t alarm;
    sigemptyset(&alarm);
    sigaddset(&alarm, SIGALRM);
    sigprocmask(SIG_BLOCK, &alarm, NULL);
    timer_create(CLOCK_REALTIME, NULL, &timer);
    timer_settime(timer, TIMER_ABSTIME, &(struct itimerspec){.it_value = until}, NULL);
    sigwaitinfo(&alarm, NULL);
}

static void print_waits(void)
{
    pthread_mutex_t held = PTHREAD_MUTEX_INITIALIZER;
    sem_t empty;
    uint32_t futex = 0;
    pthread_mutex_lock(&held);
    sem_init(&empty, 0, 0);
    MEASURE("usleep", CLOCK_REALTIME, usleep(WAIT / 1000));
    MEASURE("sleep_until", CLOCK_REALTIME, clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, &until, NULL));
    MEASURE("monotonic_sleep", CLOCK_MONOTONIC, clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &until, NULL));
    MEASURE("sleep_syscall", CLOCK_REALTIME, syscall(SYS_clock_nanosleep, CLOCK_REALTIME, TIMER_ABSTIME, &until, NULL));
    MEASURE("condition", CLOCK_REALTIME, wait_for_condition(CLOCK_REALTIME, &until));
    MEASURE("monotonic_condition", CLOCK_MONOTONIC, wait_for_condition(CLOCK_MONOTONIC, &until));
    MEASURE("mutex", CLOCK_REALTIME, pthread_mutex_timedlock(&held, &until));
    MEASURE("semaphore", CLOCK_REALTIME, sem_timedwait(&empty, &until));
    MEASURE("timerfd", CLOCK_REALTIME, wait_for_timerfd(until));
    MEASURE("timer", CLOCK_REALTIME, wait_for_timer(until));
    MEASURE("futex", CLOCK_REALTIME,
            syscall(SYS_futex, &futex, FUTEX_WAIT_BITSET | FUTEX_CLOCK_REALTIME, 0, &until, NULL, FUTEX_BITSET_MATCH_ANY));
}

int main(void)
{
    char line[99];
    setlinebuf(stdout);
    puts("ready");
    while (fgets(line, sizeof line, stdin)) {
        print_clocks();
        print_waits();
        puts("done");
    }
}
