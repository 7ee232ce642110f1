"""The log of a run: the lines of all processes and of the runner, in the order in which they were written."""

import time
from bisect import insort
from datetime import UTC, datetime, timedelta
from operator import attrgetter
from pathlib import Path

from dscheck.base.record import mutable
from dscheck.traces.logs.syntax.service_logs.exact_order import EXACT_ORDER
from dscheck.traces.logs.syntax.service_logs.run_logs import RUNNER

MICROSECONDS = 1_000_000  # in a second
UNKNOWN_WRITER = "?"  # a short-lived child that was reaped before its line was read


@mutable
class Line:
    """A line of the log.

    Attributes:
        time: microseconds since the run began.
        name: the process that it belongs to.
        is_output: that process has printed it, and not the runner.
        in_stack_trace: it is part of a traceback.
        is_withdrawn: it is omitted from the log.
    """

    time: int
    name: str
    text: str
    is_output: bool = False
    in_stack_trace: bool = False
    is_withdrawn: bool = False


class RunLog:
    """Collects the lines. Until the first `save`, it also appends each to the file, in case this process is killed."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._draft = path.open("w", encoding="utf-8", buffering=1)
        self._start_date = datetime.now(UTC)
        self._start_ns = time.monotonic_ns()
        self._last_time = 0
        self._lines: list[Line] = []
        self.add(Line(self.now(), RUNNER, EXACT_ORDER))

    def __len__(self) -> int:
        return len(self._lines)

    def now(self) -> int:
        """Return a time for a line, which is later than all that were returned before."""
        self._last_time = max(self._last_time + 1, (time.monotonic_ns() - self._start_ns) // 1000)
        return self._last_time

    def add(self, line: Line) -> Line:
        """Insert a line after all that are not later, and return it."""
        insort(self._lines, line, key=attrgetter("time"))
        if not self._draft.closed:
            self._draft.write(self._formatted(line))
        return line

    def output_of(self, name: str) -> list[Line]:
        """Return the lines that a process has printed, and the later ones that a child of it may have printed.

        A shell reaps a child that fails immediately, often before `./server: not found` is read.
        """
        own = [line for line in self._lines if line.name == name and line.is_output]
        last_time = own[-1].time if own else 0
        return own + [line for line in self._lines if line.name == UNKNOWN_WRITER and line.time > last_time]

    def lines(self) -> list[Line]:
        """Return the lines in the order of the file."""
        return [line for line in self._lines if not line.is_withdrawn]

    def line_numbers(self) -> dict[int, int]:
        """Return the number in the file of each line of the runner, by its `id`."""
        return {id(line): number for number, line in enumerate(self.lines(), 1) if not line.is_output}

    def save(self, last_text: str | None = None) -> None:
        """Replace the file. `last_text` ends only this version of it, since the run may continue."""
        self._draft.close()
        lines = self.lines()
        if last_text is not None:
            lines.append(Line(self.now(), RUNNER, last_text))
        new = self._path.with_name(f".{self._path.name}")
        with new.open("w", encoding="utf-8") as file:
            file.writelines(map(self._formatted, lines))
        new.replace(self._path)

    def _formatted(self, line: Line) -> str:
        date = self._start_date + timedelta(microseconds=line.time)
        return f"{date:%Y-%m-%dT%H:%M:%S.%f}Z [{line.name}] {line.text}\n"
