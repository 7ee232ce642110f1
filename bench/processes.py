"""Measures the CPU time, wall-clock time and peak memory of a program, including its child processes."""

import os
import subprocess
import tempfile
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path


class ProgramFailed(Exception):
    """A program ended unexpectedly. The message includes the end of its output."""


@dataclass(frozen=True)
class Cost:
    """One run of a program.

    Attributes:
        cpu: user plus system seconds.
        wall: seconds.
        peak: the peak resident bytes of the largest process.
        output: its standard output.
        errors: its standard error.
        status: its exit status.
    """

    cpu: float
    wall: float
    peak: int
    output: str
    errors: str
    status: int

    def end(self) -> str:
        """Describe the exit status and the end of the output."""
        return f"exit {self.status}: {self.output[-300:].strip()} {self.errors[-300:].strip()}"


def measured(
    command: Sequence[str | Path], folder: Path | None = None, environment: Mapping[str, str] | None = None
) -> Cost:
    """Run `command` to completion.

    The figures are the kernel's own (wait4), so they exclude the measuring process and miss no peak.
    """
    # An installed baseline has its bytecode, so a checkout must be allowed to keep its own.
    variables = {**os.environ, "PYTHONDONTWRITEBYTECODE": "", **(environment or {})}
    with tempfile.TemporaryFile() as printed, tempfile.TemporaryFile() as errors:
        started = time.perf_counter()
        process = subprocess.Popen(
            [str(part) for part in command],
            cwd=folder,
            env=variables,
            stdin=subprocess.DEVNULL,
            stdout=printed,
            stderr=errors,
        )
        try:
            _, status, usage = os.wait4(process.pid, 0)
        except BaseException:
            process.kill()
            process.wait()
            raise
        wall = time.perf_counter() - started
        process.returncode = os.waitstatus_to_exitcode(status)  # Popen does not know that the process was reaped
        texts = []
        for file in (printed, errors):
            file.seek(0)
            texts.append(file.read().decode(errors="replace"))
    cpu, peak = usage.ru_utime + usage.ru_stime, usage.ru_maxrss * 1024
    return Cost(cpu, wall, peak, texts[0], texts[1], process.returncode)


def completed(command: Sequence[str | Path], folder: Path | None = None) -> Cost:
    """Like `measured`, for a program that must succeed.

    Raises:
        ProgramFailed: its exit status is not 0.
    """
    cost = measured(command, folder)
    if cost.status != 0:
        raise ProgramFailed(f"{Path(command[0]).name}: {cost.end()}")
    return cost
