"""Deals tasks to workers, and divides the threads and the memory of each machine among them.

Fixed shares would slow the usual file, which has one large check among small ones. So the threads are divided again
whenever a task starts or ends, also among the searches that are running:

    worker 1   large . . . . . . . . . . . . . . . . . .
    worker 2   small | small | small |
    threads    1 each                | 2 for `large`

Likewise each task runs under the user's own memory limit, and so decides all as it would by itself. If the tasks of a
machine fill that limit together, the largest one is over its share. It is killed, and repeated alone.
"""

import pickle
import signal
import threading
import time
from collections import deque
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from dataclasses import field
from itertools import count
from types import FrameType
from typing import Any

from dscheck.base.progress import Observer, Progress, quiet
from dscheck.base.record import mutable
from dscheck.engines.thresholds import SCOUT_DELAY
from dscheck.host.parallel import STOP_SIGNALS, Ended
from dscheck.pipeline.pool.machines import Machines
from dscheck.pipeline.pool.tasks import Place, Task, Usage, worker_count
from dscheck.pipeline.pool.worker import Done, Memory, Start, Stop, Threads

_POLL_SECONDS = 0.02
_SOLO_SECONDS = 0.05  # Small tasks are over before a second worker would pay.
_STOP_SECONDS = 5.0  # After Ctrl-C, the time that a worker has for its partial result.
_SILENCE_SECONDS = 1.0  # After so long without a report, the progress line shows another task.
_FULL = 0.9  # Of the memory limit. The rest is for what the workers allocate between two reports.
_MAX_ATTEMPTS = 3  # On a cluster. A task that kills its worker would otherwise be repeated forever.
_KEPT_REPORTS = 10


@mutable
class _Running:
    """A task in a worker. `thread_seconds` is the integral of its threads from `start_time` until `divided_time`."""

    task: Task[Any]
    start_time: float
    divided_time: float
    thread_seconds: float = 0.0
    report_time: float = 0.0
    progress: deque[Progress] = field(default_factory=lambda: deque(maxlen=_KEPT_REPORTS))


@mutable
class _Worker:
    number: int
    machine: int
    context: object
    running: _Running | None = None
    threads: int = 0
    used_bytes: int = 0

    def count_threads(self) -> None:
        assert self.running is not None
        now = time.monotonic()
        self.running.thread_seconds += max(1, self.threads) * (now - self.running.divided_time)
        self.running.divided_time = now


class _Queue:
    """The tasks that wait. A worker stays with its context, since it would have to read another one first."""

    def __init__(self) -> None:
        self.shared: dict[int, deque[Task[Any]]] = {}  # by the identity of the context
        self.alone: deque[Task[Any]] = deque()
        self.for_parent: list[Task[Any]] = []

    def add(self, tasks: Iterable[Task[Any]]) -> None:
        for task in tasks:
            if task.place is Place.SHARED:
                self.shared.setdefault(id(task.context), deque()).append(task)
            else:
                (self.alone if task.place is Place.ALONE else self.for_parent).append(task)

    def next_for(self, context: object, workers: Iterable[_Worker]) -> Task[Any]:
        """Return a shared task of this context, or else of one that no worker has, or else any."""
        if tasks := self.shared.get(id(context)):
            return tasks[0]
        taken = {id(worker.context) for worker in workers}
        untaken = (tasks for key, tasks in self.shared.items() if key not in taken)
        return next(untaken, next(iter(self.shared.values())))[0]

    def remove(self, task: Task[Any]) -> None:
        if task.place is Place.ALONE:
            self.alone.remove(task)
            return
        self.shared[id(task.context)].remove(task)
        if not self.shared[id(task.context)]:
            del self.shared[id(task.context)]

    def all(self) -> list[Task[Any]]:
        return [*self.for_parent, *(task for tasks in self.shared.values() for task in tasks), *self.alone]


class Scheduler:
    """Runs tasks on some machines. Workers are kept between calls of `run`, until `close`."""

    def __init__(self, machines: Machines, observer: Observer) -> None:
        self._machines = machines
        self._observer = observer
        self._workers: dict[int, _Worker] = {}
        self._numbers = count()
        self._queue = _Queue()
        self._attempts: dict[Task[Any], int] = {}
        self._warnings: set[tuple[str, str, str]] = set()
        self._start_time = time.monotonic()
        self._can_start_workers = True
        self._has_large_tasks = False
        self._is_stopped = False

    def close(self) -> None:
        """End all workers."""
        self._machines.close()

    def run(self, waiting: deque[Task[Any]]) -> bool:
        """Run the tasks, and leave in `waiting` those that the parent must run. Return whether Ctrl-C was pressed."""
        with self._noting_interrupts():
            self._queue = _Queue()
            self._queue.add(waiting)
            waiting.clear()
            try:
                while not self._is_stopped and self._start_tasks():
                    self._receive()
                    self._limit_memory()
                if self._is_stopped:
                    self._stop_tasks()
            finally:
                self._hand_back(waiting)
        return self._is_stopped

    def _hand_back(self, waiting: deque[Task[Any]]) -> None:
        waiting += self._queue.all()
        waiting += (running.task for running in self._running())
        for task in waiting:
            task.place = Place.PARENT
        for worker in list(self._workers.values()):
            if waiting or worker.used_bytes > self._share_of(worker.machine) // 2:
                self._kill(worker)  # The parent's next task may need the memory.

    # --- starting tasks ---

    def _start_tasks(self) -> bool:
        """Start what fits. Return whether any task is running."""
        now = time.monotonic()
        self._has_large_tasks |= any(now - task.start_time > SCOUT_DELAY for task in self._running())
        machines = range(len(self._machines.sizes))
        # One task at a time, so that few tasks spread over all machines.
        while any([self._start_one(machine) for machine in machines]):  # noqa: C419
            pass
        for machine in machines:
            self._divide_threads(machine)
        return any(self._running())

    def _start_one(self, machine: int) -> bool:
        threads, memory = self._machines.sizes[machine]
        busy = self._busy_on(machine)
        idle = [worker for worker in self._workers.values() if worker.machine == machine and not worker.running]
        if not threads or any(task.task.place is Place.ALONE for task in self._running(machine)):
            return False
        if not self._queue.shared:
            if busy or not self._queue.alone:
                return False
            for other in idle:
                self._kill(other)
            return self._start(self._queue.alone[0], machine, None)
        is_early = not (self._machines.is_remote or idle) and time.monotonic() - self._start_time < _SOLO_SECONDS
        if len(busy) >= worker_count(threads, memory) or (busy and is_early):
            return False
        worker = max(idle, key=lambda one: id(one.context) in self._queue.shared, default=None)
        task = self._queue.next_for(worker and worker.context, self._workers.values())
        cores = self._cores_of(task) + sum(self._cores_of(other.task) for other in self._running(machine))
        return (not busy or cores <= threads) and self._start(task, machine, worker)

    def _cores_of(self, task: Task[Any]) -> int:
        return 2 if task.needs_two_cores and self._has_large_tasks else 1  # Small tasks end before a scout starts.

    def _start(self, task: Task[Any], machine: int, worker: _Worker | None) -> bool:
        worker = worker or self._new_worker(machine, task.context)
        if worker is None:
            return False
        self._queue.remove(task)
        now = time.monotonic()
        worker.running = _Running(task, now, now)
        self._divide_threads(machine)
        context = None if worker.context is task.context else task.context
        worker.context = task.context
        self._send(worker, Start(context, task.work, self._observer is not quiet))
        return True

    def _new_worker(self, machine: int, context: object) -> _Worker | None:
        if not self._can_start_workers:
            return None
        worker = _Worker(next(self._numbers), machine, None if self._machines.is_remote else context)
        try:
            self._machines.start(worker.number, machine, context)
        except OSError:  # The other workers do the work, or else the parent.
            self._can_start_workers = False
            return None
        self._workers[worker.number] = worker
        return worker

    # --- dividing a machine ---

    def _divide_threads(self, machine: int) -> None:
        busy = self._busy_on(machine)
        for position, worker in enumerate(busy):
            each, rest = divmod(self._machines.sizes[machine][0], len(busy))
            threads = max(1, each + (position < rest))
            if threads != worker.threads:
                worker.count_threads()
                worker.threads = threads
                self._send(worker, Threads(threads))

    def _share_of(self, machine: int) -> int:
        threads, memory = self._machines.sizes[machine]
        return memory // worker_count(threads, memory)

    def _limit_memory(self) -> None:
        for machine, (_, memory) in enumerate(self._machines.sizes):
            workers = [worker for worker in self._workers.values() if worker.machine == machine]
            if len(workers) > 1 and sum(worker.used_bytes for worker in workers) > _FULL * memory:
                self._make_room(workers)

    def _make_room(self, workers: list[_Worker]) -> None:
        idle = [worker for worker in workers if not worker.running]
        for worker in idle or [max(workers, key=lambda one: one.used_bytes)]:
            self._kill(worker)
            if worker.running:
                worker.running.task.place = Place.ALONE
                self._queue.add([worker.running.task])

    # --- messages from workers ---

    def _receive(self) -> None:
        for number, event in self._machines.receive(_POLL_SECONDS):
            worker = self._workers.get(number)
            if worker is None:
                continue
            match event if isinstance(event, Ended) else pickle.loads(event):  # noqa: S301 - from our own worker
                case Ended(status):
                    self._lose(worker, _end_text(status))
                case Memory(used_bytes):
                    worker.used_bytes = used_bytes
                case Progress() as progress if worker.running:
                    self._show(worker.running, progress)
                case Done() as done:
                    self._finish(worker, done)

    def _finish(self, worker: _Worker, done: Done) -> None:
        running = worker.running
        assert running is not None
        if done.result is not None and done.result.interrupted and not self._is_stopped:
            self._lose(worker, "its worker process was terminated")
            return
        worker.count_threads()
        worker.running = None
        if done.result is None:
            self._kill(worker)
            self._queue.for_parent.append(running.task)
            return
        available = self._machines.sizes[worker.machine][0] * (running.divided_time - running.start_time)
        has_shared = running.task.place is Place.SHARED and running.thread_seconds > 0
        ratio = available / running.thread_seconds if has_shared else 1.0
        usage = Usage(done.seconds, ratio, done.has_lacked_core, tuple(running.progress))
        self._queue.add(running.task.finish(done.result, usage))

    def _lose(self, worker: _Worker, reason: str) -> None:
        self._kill(worker)
        if worker.running is None:
            return
        task = worker.running.task
        self._attempts[task] = self._attempts.get(task, 0) + 1
        if self._is_stopped or (self._machines.is_remote and self._attempts[task] < _MAX_ATTEMPTS):
            self._queue.add([task])
        else:
            task.fail(reason)

    def _show(self, running: _Running, progress: Progress) -> None:
        """Pass on each warning once, and the progress of the oldest task that reports any."""
        running.progress.append(progress)
        running.report_time = time.monotonic()
        if progress.warning:
            warning = progress.file, progress.check, progress.warning
            if warning not in self._warnings:
                self._warnings.add(warning)
                self._observer(progress)
            return
        reporting = (task for task in self._running() if running.report_time - task.report_time < _SILENCE_SECONDS)
        if min(reporting, key=lambda task: task.start_time) is running:
            self._observer(progress)

    # --- Ctrl-C ---

    @contextmanager
    def _noting_interrupts(self) -> Iterator[None]:
        """Turn the first `KeyboardInterrupt` of a signal handler into a flag. It would lose a half-handled result."""
        is_main = threading.current_thread() is threading.main_thread()
        handlers: dict[int, Any] = {number: signal.getsignal(number) for number in STOP_SIGNALS if is_main}

        def note(number: int, frame: FrameType | None) -> None:
            try:
                handlers[number](number, frame)
            except KeyboardInterrupt:
                self._is_stopped = True
                restore()

        def restore() -> None:
            for number, handler in handlers.items():
                if signal.getsignal(number) is note:  # The command's handler has replaced itself.
                    signal.signal(number, handler)

        for number, handler in handlers.items():
            if callable(handler):
                signal.signal(number, note)
        try:
            yield
        finally:
            restore()

    def _stop_tasks(self) -> None:
        """Collect the partial results. A task that has none in time is put back, and so reported as skipped."""
        for worker in self._workers.values():
            self._send(worker, Stop())
        deadline = time.monotonic() + _STOP_SECONDS
        while any(self._running()) and time.monotonic() < deadline:
            self._receive()

    # --- workers ---

    def _busy_on(self, machine: int) -> list[_Worker]:
        return [worker for worker in self._workers.values() if worker.machine == machine and worker.running]

    def _running(self, machine: int | None = None) -> list[_Running]:
        return [one.running for one in self._workers.values() if one.running and machine in {None, one.machine}]

    def _send(self, worker: _Worker, message: Start | Threads | Stop) -> None:
        self._machines.send(worker.number, pickle.dumps(message))

    def _kill(self, worker: _Worker) -> None:
        del self._workers[worker.number]
        self._machines.kill(worker.number)


def _end_text(status: int | None) -> str:
    if status is None:
        return "its machine was lost"
    if status >= 0:
        return f"its worker process exited with status {status}"
    return f"its worker process was ended by signal {-status} ({signal.strsignal(-status)})"
