/* Publishes the waits whose timeout is a duration, so that the timekeeper can end them after a jump.
 *
 * An interrupted call is repeated without any time to wait, since a descriptor may have become ready meanwhile. */
#include "run_clock.h"

#include <errno.h>
#include <sys/syscall.h>
#include <sys/types.h>

/* <sys/socket.h> declares its functions with types that no definition can match. */
#define SOCKET_LEVEL 1     /* SOL_SOCKET */
#define RECEIVE_TIMEOUT 20 /* SO_RCVTIMEO */
#define SEND_TIMEOUT 21    /* SO_SNDTIMEO */
#define DONT_WAIT 0x40     /* MSG_DONTWAIT */

#define GO_QUEUE 4096 /* Go listens with `net.core.somaxconn`, whose default this is. */
#define NO_TIME (&(struct timespec){0, 0})

typedef const struct timespec *duration;

/* --- Sleeps --- */

WRAP(int, nanosleep, (duration time, struct timespec *remaining))
{
    if (!run) return ORIGINAL(nanosleep)(time, remaining);
    int64_t length = nanoseconds_of(time), end = deadline_after(length);
    int result = (int)TIMED(length, ORIGINAL(nanosleep)(time, remaining), 0);
    if (result && errno == EINTR && remaining && end != NEVER) *remaining = timespec_of(end - run_time());
    return result;
}

int sleep_for(duration time, struct timespec *remaining)
{
    int saved_error = errno;
    int error = replaced_nanosleep(time, remaining) ? errno : 0;
    errno = saved_error;
    return error;
}

REPLACE(int, usleep, (unsigned microseconds))
{
    struct timespec time = timespec_of(microseconds * INT64_C(1000));
    return replaced_nanosleep(&time, NULL);
}

REPLACE(unsigned, sleep, (unsigned seconds))
{
    struct timespec time = {seconds, 0};
    return replaced_nanosleep(&time, &time) ? (unsigned)time.tv_sec : 0;
}

REPLACE(int, thrd_sleep, (duration time, struct timespec *remaining))
{
    int error = sleep_for(time, remaining);
    if (error == 0) return 0;
    return error == EINTR ? -1 : -2;
}

/* --- Waits for descriptors --- */

static const sigset_t *with_wake_signal(const sigset_t *mask, sigset_t *buffer)
{
    if (!run || !mask) return mask;
    *buffer = *mask;
    sigdelset(buffer, WAKE_SIGNAL);
    return buffer;
}

#define WAKING(mask) with_wake_signal(mask, &(sigset_t){0})

WRAP(int, poll, (void *files, unsigned long count, int timeout))
{
    return (int)TIMED(timeout * MILLISECOND, ORIGINAL(poll)(files, count, timeout), original_poll(files, count, 0));
}

WRAP(int, ppoll, (void *files, unsigned long count, duration time, const sigset_t *mask))
{
    return (int)TIMED(nanoseconds_of(time), ORIGINAL(ppoll)(files, count, time, WAKING(mask)),
                      original_ppoll(files, count, NO_TIME, mask));
}

WRAP(int, epoll_wait, (int set, void *events, int count, int timeout))
{
    return (int)TIMED_UNLESS_PAUSED(timeout * MILLISECOND, ORIGINAL(epoll_wait)(set, events, count, timeout),
                                    original_epoll_wait(set, events, count, 0));
}

WRAP(int, epoll_pwait, (int set, void *events, int count, int timeout, const sigset_t *mask))
{
    return (int)TIMED_UNLESS_PAUSED(timeout * MILLISECOND,
                                    ORIGINAL(epoll_pwait)(set, events, count, timeout, WAKING(mask)),
                                    original_epoll_pwait(set, events, count, 0, mask));
}

WRAP(int, epoll_pwait2, (int set, void *events, int count, duration time, const sigset_t *mask))
{
    if (!ORIGINAL(epoll_pwait2)) return (int)with_errno(-ENOSYS);
    return (int)TIMED_UNLESS_PAUSED(nanoseconds_of(time), original_epoll_pwait2(set, events, count, time, WAKING(mask)),
                                    original_epoll_pwait2(set, events, count, NO_TIME, mask));
}

WRAP(int, select, (int count, void *reading, void *writing, void *failing, struct timeval *time))
{
    if (!run) return ORIGINAL(select)(count, reading, writing, failing, time);
    int64_t length = nanoseconds_of_timeval(time), end = deadline_after(length);
    int result = (int)TIMED(length, ORIGINAL(select)(count, reading, writing, failing, time),
                            original_select(count, reading, writing, failing, &(struct timeval){0, 0}));
    if (length > 0 && end != NEVER) { /* Linux reports the remaining time. */
        struct timespec remaining = timespec_of(end - run_time());
        *time = (struct timeval){remaining.tv_sec, remaining.tv_nsec / 1000};
    }
    return result;
}

WRAP(int, pselect, (int count, void *reading, void *writing, void *failing, duration time, const sigset_t *mask))
{
    return (int)TIMED(nanoseconds_of(time), ORIGINAL(pselect)(count, reading, writing, failing, time, WAKING(mask)),
                      original_pselect(count, reading, writing, failing, NO_TIME, mask));
}

/* --- Sockets --- */

WRAP(int, setsockopt, (int socket, int level, int option, const void *value, unsigned size))
{
    if (run && level == SOCKET_LEVEL && (option == RECEIVE_TIMEOUT || option == SEND_TIMEOUT))
        run->has_socket_timeouts = true;
    return ORIGINAL(setsockopt)(socket, level, option, value, size);
}

WRAP(int, listen, (int socket, int room))
{
    if (run && room < GO_QUEUE) run->has_short_queue = true;
    return ORIGINAL(listen)(socket, room);
}

WRAP(int, connect, (int socket, const void *address, unsigned size))
{
    if (run) run->has_connected = true;
    return ORIGINAL(connect)(socket, address, size);
}

/* Returns 0 if the descriptor is no socket, or has no timeout. */
static int64_t receive_timeout(int socket)
{
    if (!run || !run->has_socket_timeouts) return 0;
    struct timeval time = {0, 0};
    unsigned size = sizeof time;
    raw_system_call(SYS_getsockopt, socket, SOCKET_LEVEL, RECEIVE_TIMEOUT, (long)&time, (long)&size, 0);
    return nanoseconds_of_timeval(&time);
}

#define RECEIVING(socket, call, timed_out) TIMED_UNLESS_PAUSED(receive_timeout(socket), call, timed_out)

WRAP(ssize_t, recvfrom, (int socket, void *data, size_t size, int flags, void *address, void *address_size))
{
    return RECEIVING(socket, ORIGINAL(recvfrom)(socket, data, size, flags, address, address_size),
                     original_recvfrom(socket, data, size, flags | DONT_WAIT, address, address_size));
}

WRAP(ssize_t, recv, (int socket, void *data, size_t size, int flags))
{
    return RECEIVING(socket, ORIGINAL(recv)(socket, data, size, flags),
                     original_recv(socket, data, size, flags | DONT_WAIT));
}

WRAP(ssize_t, recvmsg, (int socket, void *message, int flags))
{
    return RECEIVING(socket, ORIGINAL(recvmsg)(socket, message, flags),
                     original_recvmsg(socket, message, flags | DONT_WAIT));
}

WRAP(ssize_t, read, (int file, void *data, size_t size))
{
    return RECEIVING(file, ORIGINAL(read)(file, data, size), ORIGINAL(recv)(file, data, size, DONT_WAIT));
}

WRAP(int, accept, (int socket, void *address, void *size))
{
    return (int)RECEIVING(socket, ORIGINAL(accept)(socket, address, size), with_errno(-EAGAIN));
}

WRAP(int, accept4, (int socket, void *address, void *size, int flags))
{
    return (int)RECEIVING(socket, ORIGINAL(accept4)(socket, address, size, flags), with_errno(-EAGAIN));
}

/* --- For _FORTIFY_SOURCE. The originals report an overflow, but bypass the functions above. --- */

#define POLLED_FILE_BYTES 8 /* the size of `struct pollfd` */

WRAP(int, __poll_chk, (void *files, unsigned long count, int timeout, size_t room))
{
    if (count > room / POLLED_FILE_BYTES) return ORIGINAL(__poll_chk)(files, count, timeout, room);
    return replaced_poll(files, count, timeout);
}

WRAP(int, __ppoll_chk, (void *files, unsigned long count, duration time, const sigset_t *mask, size_t room))
{
    if (count > room / POLLED_FILE_BYTES) return ORIGINAL(__ppoll_chk)(files, count, time, mask, room);
    return replaced_ppoll(files, count, time, mask);
}

WRAP(ssize_t, __read_chk, (int file, void *data, size_t size, size_t room))
{
    if (size > room) return ORIGINAL(__read_chk)(file, data, size, room);
    return replaced_read(file, data, size);
}

WRAP(ssize_t, __recv_chk, (int socket, void *data, size_t size, size_t room, int flags))
{
    if (size > room) return ORIGINAL(__recv_chk)(socket, data, size, room, flags);
    return replaced_recv(socket, data, size, flags);
}

WRAP(ssize_t, __recvfrom_chk, (int socket, void *data, size_t size, size_t room, int flags, void *from, void *length))
{
    if (size > room) return ORIGINAL(__recvfrom_chk)(socket, data, size, room, flags, from, length);
    return replaced_recvfrom(socket, data, size, flags, from, length);
}
