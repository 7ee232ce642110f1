"""The pool of checks and rows.

One search gains little from more threads, so independent searches run side by side, in a process each. If there is
only one task, one core or little memory, they run in this process, and the code for workers is not imported.
"""

from collections import deque
from collections.abc import Iterable
from typing import TYPE_CHECKING, Any, Self

from dscheck.base.interruption import is_interrupted
from dscheck.base.limits import memory_limit
from dscheck.base.options import CheckOptions
from dscheck.base.progress import Observer
from dscheck.host.cores import usable_cores
from dscheck.pipeline.pool.tasks import Place, Task, runs_whole_tasks_on_cluster, worker_count

if TYPE_CHECKING:
    from dscheck.pipeline.pool.scheduler import Scheduler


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
        self._may_fork = may_fork and not is_one_search_at_a_time
        self._is_remote = runs_whole_tasks_on_cluster(options)
        self._scheduler = self._remote_scheduler() if self._is_remote else None

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        if self._scheduler is not None:
            self._scheduler.close()

    def run(self, tasks: Iterable[Task[Any]]) -> None:
        """Finish or fail these tasks, and those that follow from them."""
        waiting = deque(tasks)
        while waiting:
            try:
                self._advance(waiting)
            except KeyboardInterrupt:  # It came between the parts of a task that handle it.
                self.is_stopped = True

    def _advance(self, waiting: deque[Task[Any]]) -> None:
        self.is_stopped |= is_interrupted()
        if scheduler := self._scheduler_for(waiting):
            self.is_stopped = scheduler.run(waiting)
            return
        task = waiting[0]
        result = task.work(task.context, self._observer, self.is_stopped)
        self.is_stopped |= result.interrupted
        following = list(task.finish(result, None))
        waiting.popleft()
        waiting.extendleft(reversed(following))

    def _scheduler_for(self, waiting: deque[Task[Any]]) -> "Scheduler | None":
        """Return the scheduler, unless the next task is to run in this process."""
        if self.is_stopped or waiting[0].place is Place.PARENT:
            return None
        if self._is_remote:
            return self._scheduler
        if len(waiting) == 1:
            return None
        if self._may_fork:
            self._may_fork = False
            self._scheduler = self._local_scheduler()
        return self._scheduler

    def _remote_scheduler(self) -> "Scheduler":
        from dscheck.pipeline.pool.machines import cluster_machines
        from dscheck.pipeline.pool.scheduler import Scheduler

        return Scheduler(cluster_machines(self._options), self._observer)

    def _local_scheduler(self) -> "Scheduler | None":
        cores = usable_cores()
        threads = min(self._options.native.workers or cores, cores)
        memory = memory_limit(self._options.limits.max_memory)
        if worker_count(threads, memory) == 1:
            return None
        from dscheck.host.parallel import supports_workers
        from dscheck.pipeline.pool.machines import ThisMachine, load_engine
        from dscheck.pipeline.pool.scheduler import Scheduler

        if not supports_workers():
            return None
        load_engine(self._options)
        return Scheduler(ThisMachine(threads, memory), self._observer)
