/* The timekeeper's view of the threads of a run. */
#ifndef IDLENESS_H
#define IDLENESS_H

#include "run_clock.h"

#include <sys/types.h>

#define MAX_THREADS 8192
#define MAX_NETWORKS 256

struct thread {
    int id, process;
    int stat_file, call_file; /* in /proc; reading an open file again is several times as fast */
    int64_t examined_at; /* the CPU time of its process when its sleep was last found to be harmless */
};

struct process {
    int id;
    int64_t cpu_time;        /* at the start of this round */
    int64_t listed_at;       /* that time when its threads were last listed */
    int64_t connected_at;    /* that time when it was last found to have the library */
    ino_t connected_program; /* its executable when it was found to have mapped the run's file */
};

/* A network namespace, and how many connection requests it has dropped. */
struct network {
    ino_t id;
    int counters_file;
    long overflows;
};

struct watch {
    struct run_file *run;
    const char *run_path;
    int last_id_file;
    long listed_after; /* the system's latest process id when the lists were known to be complete, or -1 */
    bool has_stopped_thread;
    char obstacle[sizeof((struct run_file *)0)->obstacle]; /* why a sleeping process needs true time; or empty */
    int busy_thread;                                       /* the index of the one that most likely runs */
    int thread_count, process_count, network_count;
    struct thread threads[MAX_THREADS];
    struct process processes[MAX_THREADS];
    struct network networks[MAX_NETWORKS];
};

void start_watching(struct watch *watch, struct run_file *run, const char *run_path);

/* Returns whether, at one moment during the call, every thread slept without an unpublished timeout. */
bool is_idle(struct watch *watch);

/* Returns NULL if it was no part of the run when the run was last idle. */
struct thread *thread_with(struct watch *watch, int id);

/* Returns whether a thread or process exists, and is no zombie. */
bool is_alive(int id);

/* Returns the nanoseconds that all threads of a process have run, or -1 if it is gone. */
int64_t cpu_time_of(int process);

/* Sets `obstacle` to the name of a process and a reason, and returns false. */
bool obstruct(struct watch *watch, int process, const char *reason);

/* Returns whether the queue of a listening socket has overflowed since the previous call. */
bool has_dropped_connection(struct watch *watch);

#endif
