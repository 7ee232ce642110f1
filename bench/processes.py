"""Measures the wall-clock time, CPU time and peak memory of a program and of all processes that it starts. Linux only.

The kernel's figures for a child omit each descendant that nobody waited for, such as a solver that was killed, and give
the memory of the largest process instead of the sum. So each program gets a session of its own. This process adopts the
orphans of that session, adds their CPU time, and samples the memory of all its members.
"""

import ctypes
import os
import platform
import signal
import subprocess
import tempfile
import threading
import time
from collections.abc import Mapping, Sequence
from contextlib import ExitStack, suppress
from dataclasses import dataclass, field
from pathlib import Path

SAMPLE_SECONDS = 0.2
_PR_SET_CHILD_SUBREAPER = 36  # see prctl(2)


class ProgramFailed(Exception):
    """A program ended unexpectedly. The message includes the end of its output."""


@dataclass(frozen=True)
class Program:
    """A command, its working directory, its additional environment variables, and the cores that it may use, or all."""

    command: Sequence[str | Path]
    folder: Path | None = None
    environment: Mapping[str, str] = field(default_factory=dict)
    cores: Sequence[int] = ()


@dataclass(frozen=True)
class Cost:
    """One run of a program.

    Attributes:
        cpu: user plus system seconds of all its processes.
        wall: seconds until the first process ended.
        peak: the most resident bytes of all its processes together. A page that they share counts for each.
        output: its standard output.
        errors: its standard error.
        status: its exit status.
        is_stopped: whether the cap ended it.
    """

    cpu: float
    wall: float
    peak: int
    output: str
    errors: str
    status: int
    is_stopped: bool

    def end(self) -> str:
        """Describe the exit status and the end of the output."""
        return f"exit {self.status}: {self.output[-300:].strip()} {self.errors[-300:].strip()}"


def measured_together(programs: Sequence[Program], cap: float | None = None) -> list[Cost]:
    """Run programs simultaneously, each for at most `cap` wall-clock seconds. None of their processes remains."""
    ctypes.CDLL(None).prctl(_PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    with ExitStack() as stack:
        runs = [_Run(program, stack) for program in programs]
        while running := [run for run in runs if not run.has_ended.is_set()]:
            running[0].has_ended.wait(SAMPLE_SECONDS)
            for run in running:
                run.sample(cap)
        return [run.cost() for run in runs]


def measured(program: Program, cap: float | None = None) -> Cost:
    """Run one program."""
    return measured_together([program], cap)[0]


def completed(command: Sequence[str | Path], folder: Path | None = None) -> Cost:
    """Run a program that must succeed.

    Raises:
        ProgramFailed: its exit status is not 0.
    """
    cost = measured(Program(command, folder))
    if cost.status != 0:
        raise ProgramFailed(f"{Path(command[0]).name}: {cost.end()}")
    return cost


def machine() -> str:
    """Describe this machine in one line."""
    lines = Path("/proc/cpuinfo").read_text().splitlines()
    cpu = next((line.partition(":")[2].strip() for line in lines if "model name" in line), platform.machine())
    return f"{cpu}, {len(os.sched_getaffinity(0))} cores, Python {platform.python_version()}"


class _Run:
    """A program that has been started. It is killed when `stack` closes, as after Ctrl-C."""

    def __init__(self, program: Program, stack: ExitStack) -> None:
        self.has_ended = threading.Event()
        self._cpu = 0.0
        self._wall = 0.0
        self._peak = 0
        self._is_stopped = False
        self._output = stack.enter_context(tempfile.TemporaryFile())  # noqa: SIM115
        self._errors = stack.enter_context(tempfile.TemporaryFile())  # noqa: SIM115
        pinning = ["taskset", "--cpu-list", ",".join(map(str, program.cores))] if program.cores else []
        self._start_time = time.perf_counter()
        self._process = subprocess.Popen(
            [*pinning, *map(str, program.command)],
            cwd=program.folder,
            # An installed baseline has its bytecode, so a checkout must be allowed to keep its own.
            env={**os.environ, "PYTHONDONTWRITEBYTECODE": "", **program.environment},
            stdin=subprocess.DEVNULL,
            stdout=self._output,
            stderr=self._errors,
            start_new_session=True,
        )
        threading.Thread(target=self._wait).start()
        stack.callback(self._stop)

    def sample(self, cap: float | None) -> None:
        """Note the memory in use, and enforce the cap."""
        in_use = sum(_session_members(self._process.pid).values())
        self._peak = max(self._peak, in_use)
        is_late = cap is not None and time.perf_counter() - self._start_time > cap
        if is_late and self._process.returncode is None:
            self._is_stopped = True
            self._stop()

    def cost(self) -> Cost:
        """Return the figures of a run that has ended."""
        texts = []
        for file in (self._output, self._errors):
            file.seek(0)
            texts.append(file.read().decode(errors="replace"))
        return Cost(self._cpu, self._wall, self._peak, texts[0], texts[1], self._process.returncode, self._is_stopped)

    def _stop(self) -> None:
        if self._process.returncode is None:
            with suppress(ProcessLookupError):
                os.kill(self._process.pid, signal.SIGKILL)
        self.has_ended.wait()

    def _wait(self) -> None:
        """Wait for the first process, and then end the others."""
        try:
            self._process.returncode = self._reap(self._process.pid)
            self._wall = time.perf_counter() - self._start_time
            while members := _session_members(self._process.pid):
                for pid in members:
                    # A process whose parent still lives is adopted in a later round.
                    with suppress(ProcessLookupError, ChildProcessError):
                        os.kill(pid, signal.SIGKILL)
                        self._reap(pid)
        finally:
            self.has_ended.set()

    def _reap(self, pid: int) -> int:
        """Wait for a child, add its cost, and return its exit status."""
        _, status, usage = os.wait4(pid, 0)
        self._cpu += usage.ru_utime + usage.ru_stime
        self._peak = max(self._peak, usage.ru_maxrss * 1024)  # The samples may miss a short peak.
        return os.waitstatus_to_exitcode(status)


def _session_members(session: int) -> dict[int, int]:
    """Return the resident bytes of each process in a session, by its ID."""
    members = {}
    for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):  # noqa: PTH208
        with suppress(OSError):  # It may have just ended.
            if os.getsid(pid) == session:
                resident_pages = Path(f"/proc/{pid}/statm").read_text().split()[1]
                members[pid] = int(resident_pages) * os.sysconf("SC_PAGE_SIZE")
    return members
