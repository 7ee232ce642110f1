"""The pool of checks and rows.

One search gains little from more threads, so independent searches run side by side, in a process each. But workers
would slow a file of small checks, and nothing tells in advance that a check is small. So the checks of a single file
begin in this process. If one takes long, a thread starts workers for the others, and no work is lost:

    this process   small | small | large . . . . . . . . | deals out the rest
    workers                             start | next | next . . . . . . . . .
"""

import threading
import time
from collections import deque
from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Any, Self

from dscheck.base.interruption import is_interrupted
from dscheck.base.limits import memory_limit
from dscheck.base.options import CheckOptions
from dscheck.base.progress import Observer, Progress, quiet
from dscheck.base.threads import start_thread
from dscheck.host.cores import usable_cores
from dscheck.model_checking.pipeline.pool.tasks import (
    KEPT_REPORTS,
    Place,
    Task,
    runs_whole_tasks_on_cluster,
    worker_count,
)

if TYPE_CHECKING:
    from dscheck.model_checking.pipeline.pool.scheduler import Scheduler

_LONG_TASK_SECONDS = 0.5  # After so long in one task, workers start beside it.
_WORTH_FORKING_SECONDS = 0.5  # They start between two tasks if those that wait seem to take so long.
_POLL_SECONDS = 0.05


class Pool:
    """Runs tasks. It is a context manager, after which no worker remains.

    Attributes:
        is_stopped: Whether the user has pressed Ctrl-C. The remaining tasks are then told to skip their work.
    """

    def __init__(self, options: CheckOptions, observer: Observer, *, may_fork: bool) -> None:
        """Connect to the cluster, if there is one. `may_fork` must be false if this process has other threads.

        Raises:
            PlaceError: The cluster cannot be used.
        """
        self.is_stopped = False
        self._options = options
        self._observer = observer
        native = options.native
        # The compact store is chosen for lack of memory, and its threads are fixed.
        is_one_search_at_a_time = native.checkpoint or native.cluster or native.store in {"compact", "tree"}
        self._may_fork = may_fork and not is_one_search_at_a_time and native.workers != 1
        self._is_remote = runs_whole_tasks_on_cluster(options)
        self._scheduler = self._remote_scheduler() if self._is_remote else None
        self._recent_seconds = deque([0.0, 0.0], maxlen=2)  # The first use of anything also pays for its import.

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        if self._scheduler is not None:
            self._scheduler.close()

    def run(self, tasks: Iterable[Task[Any]]) -> None:
        """Finish or fail these tasks, and those that follow from them."""
        waiting = deque(tasks)
        has_many = len(waiting) > 1
        while waiting or (self._scheduler is not None and self._scheduler.has_tasks):
            try:
                self.is_stopped |= is_interrupted()
                if scheduler := self._scheduler_for(waiting, has_many=has_many):
                    self.is_stopped = scheduler.run(waiting, is_stopped=self.is_stopped)
                else:
                    self._run_here(waiting)
            except KeyboardInterrupt:  # It came between the parts of a task that handle it.
                self.is_stopped = True

    def _scheduler_for(self, waiting: deque[Task[Any]], *, has_many: bool) -> Scheduler | None:
        """Return the scheduler, unless the next task is to run in this process."""
        if self._scheduler is not None and self._scheduler.has_tasks:
            return self._scheduler
        if self.is_stopped or waiting[0].place is Place.PARENT or (len(waiting) == 1 and not self._is_remote):
            return None
        if self._may_fork and (has_many or len(waiting) * min(self._recent_seconds) >= _WORTH_FORKING_SECONDS):
            self._start_scheduler()
            if self._scheduler is not None:
                from dscheck.model_checking.pipeline.pool.worker import load_engine

                load_engine(self._options)
        return self._scheduler

    def _run_here(self, waiting: deque[Task[Any]]) -> None:
        task = waiting[0]
        stopwatch = _Stopwatch()
        if self._may_fork and len(waiting) > 1 and task.place is Place.SHARED and not self.is_stopped:
            result = self._run_watched(waiting, stopwatch)
        else:
            result = task.work(task.context, self._observer, self.is_stopped)
        self._recent_seconds.append(stopwatch.seconds())
        self.is_stopped |= result.interrupted
        usage = None if self._scheduler is None else self._scheduler.take_usage_of_parent()
        following = list(task.finish(result, usage))
        waiting.popleft()
        waiting.extendleft(reversed(following))

    def _run_watched(self, waiting: deque[Task[Any]], stopwatch: _Stopwatch) -> Any:
        """Run the first task. If it takes long, a thread gives the others to the scheduler until it has ended."""
        task = waiting[0]
        reports: deque[Progress] = deque(maxlen=KEPT_REPORTS)

        def observe(progress: Progress) -> None:
            reports.append(progress)
            self._observer(progress)

        def accompany(has_ended: threading.Event) -> None:
            while stopwatch.seconds() < _LONG_TASK_SECONDS:
                if has_ended.wait(_POLL_SECONDS):
                    return
            self._start_scheduler()
            if self._scheduler is not None:
                self._scheduler.accompany(waiting, stopwatch.real_start, reports, has_ended)

        observer = quiet if self._observer is quiet else observe
        return self._beside(accompany, lambda: task.work(task.context, observer, False))

    def _beside(self, accompany: Callable[[threading.Event], None], work: Callable[[], Any]) -> Any:
        """Return the result of `work`. Meanwhile `accompany` runs in a thread, and must return once told."""
        has_ended = threading.Event()
        may_run = threading.Lock()  # An interrupted `Thread.join` may mark the thread as ended (bpo-45274).
        problems: list[Exception] = []

        def run() -> None:
            with may_run:
                try:
                    if not has_ended.is_set():
                        accompany(has_ended)
                except Exception as problem:  # noqa: BLE001 - raised again in the calling thread
                    problems.append(problem)

        try:
            start_thread(run)
            return work()
        finally:
            while True:
                try:
                    has_ended.set()
                    with may_run:
                        break
                except KeyboardInterrupt:
                    self.is_stopped = True
            if problems:
                raise problems[0]

    def _remote_scheduler(self) -> Scheduler:
        from dscheck.model_checking.pipeline.pool.machines import cluster_machines
        from dscheck.model_checking.pipeline.pool.scheduler import Scheduler

        return Scheduler(cluster_machines(self._options), self._observer)

    def _start_scheduler(self) -> None:
        """Create the scheduler of this machine, unless that has room for only one worker."""
        self._may_fork = False
        cores = usable_cores()
        threads = min(self._options.native.workers or cores, cores)
        memory = memory_limit(self._options.limits.max_memory)
        if worker_count(threads, memory) == 1:
            return
        from dscheck.host.parallel import supports_workers
        from dscheck.model_checking.pipeline.pool.machines import ThisMachine
        from dscheck.model_checking.pipeline.pool.scheduler import Scheduler

        if supports_workers():
            self._scheduler = Scheduler(ThisMachine(threads, memory), self._observer)


class _Stopwatch:
    def __init__(self) -> None:
        self.real_start = time.monotonic()
        self._cpu_start = time.process_time()

    def seconds(self) -> float:
        # Many threads use up CPU time quickly, and a busy machine uses up real time.
        return min(time.monotonic() - self.real_start, time.process_time() - self._cpu_start)
