"""Repeats runs, each in a worker process, until one fails."""

import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import replace
from math import inf
from multiprocessing.connection import Pipe, wait
from pathlib import Path
from typing import Self

from dscheck.base.diagnostics import UserError
from dscheck.base.record import record
from dscheck.fault_injection.config_file import read_config
from dscheck.fault_injection.results import (
    LOG_NAME,
    InjectedFault,
    Job,
    RunOutcome,
    RunResult,
    Status,
    Verdict,
    VerifyRequest,
)
from dscheck.fault_injection.verifier import Verifier

# The worker finds dscheck where this process has found it. Forking would be unsafe in a test with threads.
_WORKER_CODE = (
    "import sys; sys.path[:] = sys.argv[2:]; from dscheck.fault_injection.worker import main; main(int(sys.argv[1]))"
)
_STATUS_SECONDS = 0.5
_CONTINUING = (RunOutcome.ACCEPTED, RunOutcome.UNKNOWN)


@record
class SeriesOptions:
    """The arguments of `dscheck run`. `verify` holds those after `--`."""

    file: str
    runs: int = 10
    seed: int = 1
    timeout: float | None = None
    jobs: int = 1
    keep: str | None = None
    verify: Sequence[str] = ()


@record
class FinishedRun:
    """A run that has an outcome. `log` is deleted after an acceptance, unless all runs are kept."""

    number: int
    seed: int
    verdict: Verdict
    faults: tuple[InjectedFault, ...]
    log: Path
    seconds: float


class _Worker:
    """The command's side of a run in progress."""

    def __init__(self, number: int, job: Job, folder: Path) -> None:
        self.number = number
        self.seed = job.seed
        self.folder = folder
        self.status = "starting"
        self.start_time = time.monotonic()
        self.connection, other_end = Pipe()
        with other_end:
            descriptor = other_end.fileno()
            # In a session of its own, it survives whatever kills this process group, and cleans up.
            self._process = subprocess.Popen(  # noqa: S603 - constant code
                [sys.executable, "-c", _WORKER_CODE, str(descriptor), *filter(None, sys.path)],
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                pass_fds=[descriptor],
                start_new_session=True,
            )
        self.send(job)

    def send(self, message: Job | Verdict) -> None:
        with suppress(OSError):  # `receive` reports its death.
            self.connection.send(message)

    def receive(self) -> Status | VerifyRequest | RunResult:
        try:
            message: Status | VerifyRequest | RunResult = self.connection.recv()
        except (EOFError, OSError):
            problem = f"the process that performed the run has died, with code {self._process.wait()}"
            return RunResult(Verdict(RunOutcome.UNKNOWN, problem))
        return message

    def join(self) -> None:
        """Abandon the run unless it has ended, and wait until its processes are gone."""
        self.connection.close()
        self._process.wait()


class Series:
    """The runs of one command. Use it as a context manager, whose exit ends all their processes.

    Attributes:
        finished: the runs that have an outcome, in the order in which they ended.
        abandoned: the log and the last status of each run that a time limit or an interrupt has cut short.

    Raises:
        UserError: the platform, the file or an option is unsuitable.
        SpecError: the rule file is invalid.
    """

    def __init__(self, options: SeriesOptions, verifier: Verifier) -> None:
        self._deadline = time.monotonic() + (options.timeout or inf)
        _require_valid(options)
        config = read_config(options.file, options.verify, verifier)
        self._config = replace(config, private_network=config.private_network or options.jobs > 1)
        self._verifier = verifier
        self._root = _empty_folder(options.keep)
        self._workers: list[_Worker] = []
        self._started = 0
        self.options = options
        self.finished: list[FinishedRun] = []
        self.abandoned: dict[Path, str] = {}

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        for worker in self._workers:  # They clean up simultaneously.
            worker.connection.close()
        for worker in self._workers:
            worker.join()
            log = worker.folder / LOG_NAME
            if self._has_failed() or not log.exists():
                self._discard(worker.folder)
            else:
                self.abandoned[log] = worker.status
        if self.options.keep is None:
            with suppress(OSError):  # It holds the runs that were not accepted.
                self._root.rmdir()

    @property
    def is_complete(self) -> bool:
        """Whether all runs have ended, or one has failed."""
        return self._has_failed() or len(self.finished) == self.options.runs

    @property
    def worst_run(self) -> FinishedRun | None:
        """The run that has failed, or else the first unknown one, or None."""
        if self._has_failed():
            return self.finished[-1]
        return next((run for run in self.finished if run.verdict.outcome is RunOutcome.UNKNOWN), None)

    @property
    def outcome(self) -> RunOutcome:
        """The outcome of the command."""
        if run := self.worst_run:
            return run.verdict.outcome
        return RunOutcome.ACCEPTED if self.is_complete else RunOutcome.UNKNOWN

    def next_run(self, show_status: Callable[[str], None]) -> FinishedRun | None:
        """Wait until another run has ended, and return it. Return None if the series is complete or out of time."""
        while not self.is_complete and (time_left := self._deadline - time.monotonic()) > 0:
            while self._started < self.options.runs and len(self._workers) < self.options.jobs:
                self._start_worker()
            show_status("; ".join(f"run {one.number} of {self.options.runs}: {one.status}" for one in self._workers))
            readable = wait([worker.connection for worker in self._workers], min(time_left, _STATUS_SECONDS))
            for worker in self._workers:
                if worker.connection in readable and (result := self._serve(worker)):
                    return self._finish(worker, result)
        return None

    def _has_failed(self) -> bool:
        return bool(self.finished) and self.finished[-1].verdict.outcome not in _CONTINUING

    def _start_worker(self) -> None:
        self._started += 1
        folder = self._root / f"run-{self._started}"
        folder.mkdir()
        job = Job(self._config, self.options.seed + self._started - 1, folder.absolute())
        self._workers.append(_Worker(self._started, job, folder))

    def _serve(self, worker: _Worker) -> RunResult | None:
        """Handle the next message of a worker, and return it if it is the last."""
        message = worker.receive()
        if isinstance(message, RunResult):
            return message
        if isinstance(message, Status):
            worker.status = message.text
        else:
            seconds = max(self._deadline - time.monotonic(), _STATUS_SECONDS) if self.options.timeout else None
            worker.send(
                self._verifier.verdict(self._config, worker.folder, is_at_rest=message.is_at_rest, seconds=seconds)
            )
        return None

    def _finish(self, worker: _Worker, result: RunResult) -> FinishedRun:
        worker.join()
        self._workers.remove(worker)
        seconds = time.monotonic() - worker.start_time
        run = FinishedRun(worker.number, worker.seed, result.verdict, result.faults, worker.folder / LOG_NAME, seconds)
        self.finished.append(run)
        if result.verdict.outcome is RunOutcome.ACCEPTED or not any(worker.folder.glob("*")):
            self._discard(worker.folder)
        return run

    def _discard(self, folder: Path) -> None:
        if self.options.keep is None:
            shutil.rmtree(folder, ignore_errors=True)


def _require_valid(options: SeriesOptions) -> None:
    if not sys.platform.startswith("linux"):
        raise UserError("`dscheck run` needs Linux", "use WSL on Windows, or a Linux container")
    for name, value in (("runs", options.runs), ("jobs", options.jobs)):
        if value < 1:
            raise UserError(f"`{name}` is {value}, so nothing would be tested", "it must be at least 1")
    if options.timeout is not None and not options.timeout > 0:
        raise UserError(f"`timeout` is {options.timeout}", "it must be a positive number of seconds")


def _empty_folder(name: str | None) -> Path:
    if name is None:
        return Path(tempfile.mkdtemp(prefix="dscheck-run-"))
    folder = Path(name)
    try:
        folder.mkdir(parents=True, exist_ok=True)
        if any(folder.iterdir()):
            raise UserError(f"--keep: {name} is not empty", "remove it, or name a new folder")
        tempfile.TemporaryFile(dir=folder).close()
    except OSError as error:
        raise UserError(
            f"--keep: cannot write in {name}: {(error.strerror or '').lower()}", "name a new folder"
        ) from None
    return folder
