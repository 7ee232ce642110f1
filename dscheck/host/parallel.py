"""Runs small tasks speculatively in forked workers.

A task that a worker fails at, or cannot finish quickly, is run again by the parent. Limits, Ctrl-C and internal
errors are therefore handled in one process, and only one large task uses memory at a time.
"""

import os
import signal
import time
import warnings
from collections.abc import Callable, Iterable, Iterator
from contextlib import ExitStack, suppress
from math import ceil
from select import select
from threading import Event
from typing import IO, Any, NamedTuple, TypeVar

_WORKER_CPU_SECONDS = 3.0  # CPU seconds that a worker spends on one task.
_WAIT_SECONDS = 4.0  # Wall-clock seconds that the idle parent waits for a worker before it runs the task itself.
_STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM)
_NUMBER_BYTES = 4
_LENGTH_BYTES = 8  # Each result in the file of a worker begins with its length.

_Result = TypeVar("_Result")


def run_in_parallel(
    task_count: int,
    work: Callable[[int], _Result],
    speculate: Callable[[int], _Result | None],
    worker_count: int,
    stopped: Event,
    announce: Callable[[_Result], None] = lambda _: None,
) -> list[_Result]:
    """Return the result of every task, in order.

    Args:
        task_count: The number of tasks. `work` and `speculate` take a task's index.
        work: Runs a task in this process.
        speculate: Runs a task in a worker, or returns None to leave it to `work`.
        worker_count: The number of workers. None are started on systems without `fork`.
        stopped: Set by `work`, or by this function, when the user interrupts. `work` is still called for the
            remaining tasks.
        announce: Receives each result once. Those of workers follow when this process has finished its own task.
    """
    results: dict[int, _Result] = {}

    def add(finished: Iterable[tuple[int, _Result]]) -> None:
        for number, result in finished:
            results[number] = result
            announce(result)

    if worker_count and task_count > 1 and hasattr(os, "fork"):
        queue = _TaskQueue(task_count)
        try:
            with suppress(OSError):  # Without a temporary folder or a spare process, the parent does the work.
                for _ in range(min(worker_count, task_count - 1)):
                    queue.start_worker(speculate)
            for number in queue.claim():
                add([(number, work(number))])
                add(queue.new_results())
                if stopped.is_set():
                    break
            else:
                queue.wait()
        except KeyboardInterrupt:
            stopped.set()
        finally:
            add(queue.end())
    for number in range(task_count):
        if number not in results:
            try:
                add([(number, work(number))])
            except KeyboardInterrupt:  # It came between the parts of `work` that handle it.
                stopped.set()
                results[number] = results[number] if number in results else work(number)
    return [results[number] for number in range(task_count)]


class _Worker(NamedTuple):
    """A forked worker: its PID, a pipe that closes when it exits, and the file with its results."""

    process: int
    exit_pipe: int
    results: IO[bytes]


class _TaskQueue:
    """A queue of task indices that several processes share."""

    def __init__(self, task_count: int) -> None:
        self._task_count = task_count
        self._workers: list[_Worker] = []
        self._read_bytes: dict[int, int] = {}  # How much of each worker's file has been read, by its PID.
        # The pipe holds one token, the next index. A process reads it and writes back its successor.
        self._read, self._write = os.pipe()
        self._pass_on(0)

    def _pass_on(self, number: int) -> None:
        os.write(self._write, number.to_bytes(_NUMBER_BYTES, "little"))

    def claim(self) -> Iterator[int]:
        """Yield the tasks that this process claims."""
        while True:
            number = int.from_bytes(os.read(self._read, _NUMBER_BYTES), "little")
            self._pass_on(min(number + 1, self._task_count))
            if number == self._task_count:
                return
            yield number

    def start_worker(self, speculate: Callable[[int], object]) -> None:
        """Fork a worker that claims tasks from this queue."""
        # Until the worker ignores Ctrl-C, that would make it run on as a second parent.
        mask = signal.pthread_sigmask(signal.SIG_BLOCK, _STOP_SIGNALS)
        try:
            self._fork(speculate)
        finally:
            signal.pthread_sigmask(signal.SIG_SETMASK, mask)

    def _fork(self, speculate: Callable[[int], object]) -> None:
        from tempfile import TemporaryFile

        with ExitStack() as on_failure, warnings.catch_warnings():
            results = on_failure.enter_context(TemporaryFile())
            exit_pipe, exit_pipe_writer = os.pipe()
            on_failure.callback(os.close, exit_pipe)
            on_failure.callback(os.close, exit_pipe_writer)
            warnings.simplefilter("ignore", DeprecationWarning)  # The command's other threads hold no locks.
            process = os.fork()
            on_failure.pop_all()
        if process:
            os.close(exit_pipe_writer)
            self._workers.append(_Worker(process, exit_pipe, results))
            return
        try:
            os.close(exit_pipe)
            self._run_worker(speculate, results)
        finally:
            os._exit(0)  # Skip the parent's exit handlers.

    def _run_worker(self, speculate: Callable[[int], object], results: IO[bytes]) -> None:
        # Ctrl-C reaches the whole process group, and the parent handles it.
        signal.signal(signal.SIGINT, signal.SIG_IGN)
        signal.signal(signal.SIGTERM, signal.SIG_DFL)
        signal.pthread_sigmask(signal.SIG_UNBLOCK, _STOP_SIGNALS)
        expired = False

        def expire(*_: object) -> None:
            nonlocal expired
            expired = True
            raise KeyboardInterrupt

        signal.signal(signal.SIGPROF, expire)
        import pickle
        import resource

        parent = os.getppid()
        for number in self.claim():
            result = None
            expired = False
            with suppress(Exception, KeyboardInterrupt):
                # The kernel kills code that ignores the alarm, such as z3, even if the parent is gone.
                cpu_limit = ceil(time.process_time() + 2 * _WORKER_CPU_SECONDS)
                resource.setrlimit(resource.RLIMIT_CPU, (cpu_limit, resource.getrlimit(resource.RLIMIT_CPU)[1]))
                signal.setitimer(signal.ITIMER_PROF, _WORKER_CPU_SECONDS)
                result = speculate(number)
            signal.setitimer(signal.ITIMER_PROF, 0)
            if os.getppid() != parent:
                return  # The parent has exited.
            # A task may catch the interrupt and return a partial result.
            if result is not None and not expired:
                data = pickle.dumps((number, result))
                results.write(len(data).to_bytes(_LENGTH_BYTES, "little") + data)
                results.flush()

    def wait(self) -> None:
        """Wait for the workers, which exit soon after the last task is claimed."""
        for worker in self._workers:
            select([worker.exit_pipe], [], [], _WAIT_SECONDS)

    def new_results(self) -> Iterator[tuple[int, Any]]:
        """Yield the index and result of each task that a worker has finished since the last call."""
        import pickle

        for worker in self._workers:
            while True:
                # The worker shares the file's position, which `pread` does not move.
                offset = self._read_bytes.get(worker.process, 0)
                header = os.pread(worker.results.fileno(), _LENGTH_BYTES, offset)
                length = int.from_bytes(header, "little")
                data = os.pread(worker.results.fileno(), length, offset + _LENGTH_BYTES)
                if len(header) < _LENGTH_BYTES or len(data) < length:  # The last result may be incomplete.
                    break
                self._read_bytes[worker.process] = offset + _LENGTH_BYTES + length
                yield pickle.loads(data)  # noqa: S301  (written by our own forked worker)

    def end(self) -> list[tuple[int, Any]]:
        """Kill the remaining workers, and return their `new_results`."""
        for worker in self._workers:
            os.kill(worker.process, signal.SIGKILL)
            os.waitpid(worker.process, 0)
            os.close(worker.exit_pipe)
        remaining = list(self.new_results())
        for worker in self._workers:
            worker.results.close()
        os.close(self._read)
        os.close(self._write)
        return remaining
