/* Connects a process to the clock of its node, and leaves the evidence by which the runner finds those that are not.
 *
 * Each node has its own name for this library, LIBRARY, so LD_PRELOAD is all that a process must inherit.
 *
 * - LIBRARY.state is a `struct node_file`. A process maps it only if its clock follows the offset.
 * - LIBRARY.run is a `struct run_file`, if the run skips idle time.
 * - LIBRARY.starts lists the programs that were started while the clock was shifted, since they may have exited
 *   before the runner looks. A record has four strings, each ended by a zero byte: "1" if LD_PRELOAD is passed on, the
 *   working folder, the search path, and the program. */
#include "run_clock.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

struct node_file {
    struct shared_clock clock;
    bool is_connected[PID_LIMIT]; /* by process id, for a process whose memory map the runner may not read */
};

static struct shared_clock unshifted;
struct shared_clock *node_clock = &unshifted;

static struct node_file *node;
static const char *library;
static char starts_path[PATH_MAX];

void *hidden_definition(const char *name)
{
    void *found = NULL;
#if defined(__GLIBC__) && defined(__x86_64__)
    /* Before glibc 2.36, dlsym returns the oldest version of these functions, which behaves differently. */
    if (strcmp(name, "pthread_cond_timedwait") == 0) found = dlvsym(RTLD_NEXT, name, "GLIBC_2.3.2");
    if (strcmp(name, "timer_settime") == 0) found = dlvsym(RTLD_NEXT, name, "GLIBC_2.3.3");
    if (strncmp(name, "posix_spawn", strlen("posix_spawn")) == 0) found = dlvsym(RTLD_NEXT, name, "GLIBC_2.15");
#endif
    if (!found) found = dlsym(RTLD_NEXT, name);
    if (!found) dlerror(); /* The program must not find this error. */
    return found;
}

/* --- Loading --- */

static void mark_connected(bool is_connected)
{
    if (node) node->is_connected[raw_system_call(SYS_getpid, 0, 0, 0, 0, 0, 0)] = is_connected;
}

static void after_fork(void)
{
    mark_connected(true);
}

static void connect_to_node(const char *state_path)
{
    int file = open(state_path, O_RDWR | O_CLOEXEC);
    if (file < 0) return;
    void *mapped = mmap(NULL, sizeof *node, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    close(file);
    if (mapped == MAP_FAILED) return;
    node = mapped;
    node_clock = &node->clock;
    mark_connected(true);
    pthread_atfork(NULL, NULL, after_fork);
}

static void connect_to_clocks(char **initial_environment)
{
    Dl_info self;
    char state_path[PATH_MAX], run_path[PATH_MAX];
    if (!dladdr(&unshifted, &self)) return;
    library = self.dli_fname;
    snprintf(state_path, sizeof state_path, "%s.state", library);
    snprintf(starts_path, sizeof starts_path, "%s.starts", library);
    snprintf(run_path, sizeof run_path, "%s.run", library);
    if (access(state_path, F_OK) && access(run_path, F_OK)) return;
    bool is_go = is_go_program();
    if (is_go && !substitute_vdso(initial_environment)) return;
    connect_to_node(state_path);
    join_run(run_path, is_go);
}

__attribute__((constructor)) static void start(int count, char **arguments)
{
    int saved_error = errno;
#ifdef __GLIBC__
    connect_to_clocks(arguments + count + 1);
#else /* Other C libraries pass no arguments to a constructor. */
    connect_to_clocks(NULL);
#endif
    errno = saved_error;
}

/* --- Starting programs. This may run after vfork, so it changes no variable of the process. --- */

static bool preloads_library(char *const *environment)
{
    bool preloads = false;
    for (; environment && *environment; environment++)
        if (strncmp(*environment, "LD_PRELOAD=", strlen("LD_PRELOAD=")) == 0) preloads = strstr(*environment, library);
    return preloads;
}

static struct iovec field(const char *text)
{
    return (struct iovec){(void *)text, strlen(text) + 1};
}

enum lookup { AS_GIVEN, IN_PATH };

static void record_start(const char *program, enum lookup lookup, char *const *environment)
{
    if (current_offset() == 0 || !program) return;
    char folder[PATH_MAX];
    const char *search_path = ".";
    if (lookup == IN_PATH) search_path = getenv("PATH") ? getenv("PATH") : "/bin:/usr/bin";
    struct iovec record[] = {
        field(preloads_library(environment) ? "1" : ""),
        field(getcwd(folder, sizeof folder) ? folder : "/"),
        field(search_path),
        field(program),
    };
    int file = open(starts_path, O_WRONLY | O_APPEND | O_CLOEXEC);
    if (file < 0) return;
    while (writev(file, record, 4) < 0 && errno == EINTR) continue;
    close(file);
}

typedef char *const *strings;
typedef int exec_function(const char *, strings, strings);

static int execute(exec_function *original, enum lookup lookup, const char *program, strings words, strings environment)
{
    record_start(program, lookup, environment);
    mark_connected(false);
    int result = original(program, words, environment);
    mark_connected(true);
    return result;
}

WRAP(int, execve, (const char *program, strings words, strings environment))
{
    return execute(ORIGINAL(execve), AS_GIVEN, program, words, environment);
}

WRAP(int, execvpe, (const char *program, strings words, strings environment))
{
    return execute(ORIGINAL(execvpe), IN_PATH, program, words, environment);
}

/* The C library's own variants call `execve` directly, which nothing can intercept. */

REPLACE(int, execv, (const char *program, strings words))
{
    return replaced_execve(program, words, environ);
}

REPLACE(int, execvp, (const char *program, strings words))
{
    return replaced_execvpe(program, words, environ);
}

#define EXEC_WITH_LIST(name, with_array, environment)                                                                  \
    REPLACE(int, name, (const char *program, char *first, ...))                                                        \
    {                                                                                                                  \
        va_list list;                                                                                                  \
        size_t count = 0;                                                                                              \
        va_start(list, first);                                                                                         \
        for (char *word = first; word; word = va_arg(list, char *)) count++;                                           \
        va_end(list);                                                                                                  \
        char *words[count + 1];                                                                                        \
        words[0] = first;                                                                                              \
        va_start(list, first);                                                                                         \
        for (size_t i = 1; i <= count; i++) words[i] = va_arg(list, char *);                                           \
        int result = with_array(program, words, environment);                                                          \
        va_end(list);                                                                                                  \
        return result;                                                                                                 \
    }

EXEC_WITH_LIST(execl, replaced_execve, environ)
EXEC_WITH_LIST(execlp, replaced_execvpe, environ)
EXEC_WITH_LIST(execle, replaced_execve, va_arg(list, strings))

#define SPAWN(name, lookup)                                                                                            \
    WRAP(int, name, (pid_t *pid, const char *program, void *actions, void *options, strings words, strings variables)) \
    {                                                                                                                  \
        record_start(program, lookup, variables);                                                                      \
        return ORIGINAL(name)(pid, program, actions, options, words, variables);                                       \
    }

SPAWN(posix_spawn, AS_GIVEN)
SPAWN(posix_spawnp, IN_PATH)

WRAP(int, system, (const char *command))
{
    record_start("/bin/sh", AS_GIVEN, environ);
    return ORIGINAL(system)(command);
}

WRAP(FILE *, popen, (const char *command, const char *mode))
{
    record_start("/bin/sh", AS_GIVEN, environ);
    return ORIGINAL(popen)(command, mode);
}
