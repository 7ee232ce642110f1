/* Like waits.py. With an argument, it waits for 0.3 s in a way that cannot be shortened instead. */
#define _GNU_SOURCE
#include <errno.h>
#include <linux/futex.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#define WAIT 1000
#define LONG (&(struct timespec){WAIT, 0})
#define SHORT {0, 300000000}
#define SHORT_TIMEVAL {0, 300000}

static double seconds(clockid_t clock)
{
    struct timespec now;
    clock_gettime(clock, &now);
    return now.tv_sec + now.tv_nsec / 1e9;
}

/* `has_timed_out` waits, at most until `until` on `clock`, and tests the result. */
#define MEASURE(name, clock, has_timed_out)                                                                            \
    do {                                                                                                               \
        double monotonic = seconds(CLOCK_MONOTONIC), wall = seconds(CLOCK_REALTIME);                                   \
        struct timespec until;                                                                                         \
        clock_gettime(clock, &until);                                                                                  \
        until.tv_sec += WAIT;                                                                                          \
        if (!(has_timed_out)) perror(name), exit(1);                                                                   \
        printf("%s %f %f\n", name, seconds(CLOCK_MONOTONIC) - monotonic, seconds(CLOCK_REALTIME) - wall);              \
    } while (0)
#define FOR(name, has_timed_out) MEASURE(name, CLOCK_MONOTONIC, has_timed_out)
#define UNTIL(name, has_timed_out) MEASURE(name, CLOCK_REALTIME, has_timed_out)
#define FAILS(call, error) ((call) == -1 && errno == (error))

static pthread_mutex_t held = PTHREAD_MUTEX_INITIALIZER;
static pthread_rwlock_t written = PTHREAD_RWLOCK_INITIALIZER;
static sem_t started;

static void *hold_locks(void *unused)
{
    pthread_mutex_lock(&held);
    pthread_rwlock_wrlock(&written);
    sem_post(&started);
    sleep(1000000); /* A wait that the timekeeper misses would last until this one ends. */
    return unused;
}

static int silent_socket(struct timeval timeout)
{
    int ends[2];
    socketpair(AF_UNIX, SOCK_STREAM, 0, ends);
    setsockopt(ends[0], SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    return ends[0];
}

static void sleep_in_each_way(void)
{
    FOR("sleep", sleep(WAIT) == 0);
    FOR("usleep", usleep(WAIT * 1000000u) == 0);
    FOR("nanosleep", nanosleep(LONG, NULL) == 0);
    FOR("clock_nanosleep", clock_nanosleep(CLOCK_MONOTONIC, 0, LONG, NULL) == 0);
    FOR("monotonic_deadline", clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &until, NULL) == 0);
    UNTIL("wall_deadline", clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, &until, NULL) == 0);
}

static void wait_for_descriptors(void)
{
    char byte;
    sigset_t all;
    sigfillset(&all);
    struct epoll_event event;
    struct timeval remaining = {WAIT, 0};
    int set = epoll_create1(0), silent = silent_socket(remaining), listener = socket(AF_UNIX, SOCK_STREAM, 0);
    struct pollfd file = {silent, POLLIN, 0};
    volatile size_t one = 1; /* With _FORTIFY_SOURCE, an unknown size selects the checking variant of a function. */
    setsockopt(listener, SOL_SOCKET, SO_RCVTIMEO, &remaining, sizeof remaining);
    if (bind(listener, &(struct sockaddr){AF_UNIX, ""}, sizeof(sa_family_t)) || listen(listener, 1)) exit(1);
    FOR("poll", poll(&file, one, WAIT * 1000) == 0);
    FOR("ppoll", ppoll(&file, one, LONG, &all) == 0);
    FOR("select", select(0, NULL, NULL, NULL, &remaining) == 0 && remaining.tv_sec == 0);
    FOR("pselect", pselect(0, NULL, NULL, NULL, LONG, &all) == 0);
    FOR("epoll_wait", epoll_wait(set, &event, 1, WAIT * 1000) == 0);
    FOR("epoll_pwait", epoll_pwait(set, &event, 1, WAIT * 1000, &all) == 0);
    FOR("read", FAILS(read(silent, &byte, one), EAGAIN));
    FOR("recv", FAILS(recv(silent, &byte, one, 0), EAGAIN));
    FOR("recvfrom", FAILS(recvfrom(silent, &byte, one, 0, NULL, NULL), EAGAIN));
    FOR("recvmsg", FAILS(recvmsg(silent, &(struct msghdr){.msg_iov = &(struct iovec){&byte, 1}, .msg_iovlen = 1}, 0), EAGAIN));
    FOR("accept", FAILS(accept(listener, NULL, NULL), EAGAIN));
    FOR("accept4", FAILS(accept4(listener, NULL, NULL, 0), EAGAIN));
}

static void wait_for_locks(pthread_t holder)
{
    pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
    pthread_cond_t condition = PTHREAD_COND_INITIALIZER;
    uint32_t futex = 0;
    pthread_mutex_lock(&mutex);
    UNTIL("condition", pthread_cond_timedwait(&condition, &mutex, &until) == ETIMEDOUT);
    UNTIL("mutex", pthread_mutex_timedlock(&held, &until) == ETIMEDOUT);
    UNTIL("read_lock", pthread_rwlock_timedrdlock(&written, &until) == ETIMEDOUT);
    UNTIL("write_lock", pthread_rwlock_timedwrlock(&written, &until) == ETIMEDOUT);
    UNTIL("join", pthread_timedjoin_np(holder, NULL, &until) == ETIMEDOUT);
    UNTIL("semaphore", FAILS(sem_timedwait(&started, &until), ETIMEDOUT));
#if __GLIBC__ * 100 + __GLIBC_MINOR__ >= 231
    FOR("clock_condition", pthread_cond_clockwait(&condition, &mutex, CLOCK_MONOTONIC, &until) == ETIMEDOUT);
    FOR("clock_mutex", pthread_mutex_clocklock(&held, CLOCK_MONOTONIC, &until) == ETIMEDOUT);
    FOR("clock_read_lock", pthread_rwlock_clockrdlock(&written, CLOCK_MONOTONIC, &until) == ETIMEDOUT);
    FOR("clock_write_lock", pthread_rwlock_clockwrlock(&written, CLOCK_MONOTONIC, &until) == ETIMEDOUT);
    FOR("clock_join", pthread_clockjoin_np(holder, NULL, CLOCK_MONOTONIC, &until) == ETIMEDOUT);
    FOR("clock_semaphore", FAILS(sem_clockwait(&started, CLOCK_MONOTONIC, &until), ETIMEDOUT));
#endif
    FOR("futex", FAILS(syscall(SYS_futex, &futex, FUTEX_WAIT, 0, LONG, NULL, 0), ETIMEDOUT));
    FOR("futex_deadline", FAILS(syscall(SYS_futex, &futex, FUTEX_WAIT_BITSET, 0, &until, NULL, ~0), ETIMEDOUT));
}

static void ignore(int number)
{
    (void)number;
}

static void wait_in_true_time(const char *way)
{
    uint64_t count;
    char line[9];
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGUSR1);
    signal(SIGALRM, ignore);
    if (strcmp(way, "sleep") == 0) {
        nanosleep(&(struct timespec)SHORT, NULL);
    } else if (strcmp(way, "sigtimedwait") == 0) {
        sigtimedwait(&set, NULL, &(struct timespec)SHORT);
    } else if (strcmp(way, "stdio") == 0) {
        if (fgets(line, sizeof line, fdopen(silent_socket((struct timeval)SHORT_TIMEVAL), "r"))) exit(1);
    } else if (strcmp(way, "setitimer") == 0) {
        setitimer(ITIMER_REAL, &(struct itimerval){.it_value = SHORT_TIMEVAL}, NULL);
        pause();
    } else if (strcmp(way, "alarm") == 0) {
        alarm(WAIT);
        nanosleep(&(struct timespec)SHORT, NULL);
    } else if (strcmp(way, "timerfd") == 0) {
        int timer = timerfd_create(CLOCK_MONOTONIC, 0);
        timerfd_settime(timer, 0, &(struct itimerspec){.it_value = SHORT}, NULL);
        if (read(timer, &count, sizeof count) < 0) exit(1);
    } else if (strcmp(way, "timer") == 0) {
        timer_t timer;
        timer_create(CLOCK_MONOTONIC, NULL, &timer);
        timer_settime(timer, 0, &(struct itimerspec){.it_value = SHORT}, NULL);
        pause();
    } else if (strcmp(way, "sigurg") == 0) {
        signal(SIGURG, ignore);
        nanosleep(&(struct timespec)SHORT, NULL);
    }
}

int main(int count, char **arguments)
{
    if (count > 1) {
        FOR(arguments[1], (wait_in_true_time(arguments[1]), 1));
        return 0;
    }
    /* None of this may keep the run in real time. */
    alarm(WAIT);
    alarm(0);
    signal(SIGURG, SIG_DFL);
    sigset_t all;
    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, NULL);

    pthread_t holder;
    sem_init(&started, 0, 0);
    pthread_create(&holder, NULL, hold_locks, NULL);
    sem_wait(&started);
    sleep_in_each_way();
    wait_for_descriptors();
    wait_for_locks(holder);
}
