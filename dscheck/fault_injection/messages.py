"""The messages between the command and the worker that performs a run, and the exception that ends a run."""

from collections.abc import Iterable
from math import inf
from pathlib import Path
from typing import Self

from dscheck.base.record import record
from dscheck.fault_injection.config import RunConfig
from dscheck.fault_injection.run_log import LogPrefix
from dscheck.traces.run_results import InjectedFault, OutputLine, ProblemKind, RunOutcome, RunVerdict, WorkloadSummary

LOG_NAME = "run.log"


class RunEnded(Exception):
    """Ends a run before its end. `output` quotes its processes."""

    def __init__(
        self,
        outcome: RunOutcome,
        problem: str,
        remedy: str = "",
        output: Iterable[OutputLine] = (),
        kind: ProblemKind = ProblemKind.OTHER,
    ) -> None:
        super().__init__(problem)
        self.verdict = RunVerdict(outcome, problem, kind, tuple(output), notes=(remedy,) if remedy else ())

    @classmethod
    def with_verdict(cls, verdict: RunVerdict) -> Self:
        """Build the exception for a verdict that is complete already."""
        ended = cls(verdict.outcome, verdict.problem)
        ended.verdict = verdict
        return ended


@record
class Job:
    """The first message to a worker.

    Attributes:
        folder: it is absolute, and exists.
        deadline: when `--timeout` abandons the run, by `time.monotonic`, which all processes share.
    """

    config: RunConfig
    seed: int
    folder: Path
    deadline: float = inf


@record
class Status:
    """A worker says what it is doing."""

    text: str


@record
class VerifyRequest:
    """A worker awaits the `Verification` of a file in its folder.

    Attributes:
        is_at_rest: no further event is expected.
        is_ongoing: the run has not ended, so only violations that no further line can repair count.
        prefix: the part to verify of a log that is still being written.
        fault_times: when each fault began, in nanoseconds since 1970, and the size of the `trace` in bytes by then.
            One more entry says when the last of them was in force, since a user's command may take a while.
    """

    file: str = LOG_NAME
    is_at_rest: bool = False
    is_ongoing: bool = False
    prefix: LogPrefix | None = None
    fault_times: tuple[tuple[int, int], ...] = ()


@record
class Violation:
    """A violated rule or check.

    Attributes:
        line: that of the event which its report blames, or 0.
        all_lines: those of all events that violate it, if the check lists them.
        moment: the line with which it became a fact, or 0.
        time: in a `trace` with the times of the wall clock, that of `first_sign`, in nanoseconds since 1970.
        awaited: the names of the events that could still have satisfied it.
        is_about_end: it demands something of the end of the run, so more time may satisfy it.
        lacks_line: it seems to be a line that has not come. Unlike the others, this changes no outcome.
        is_irreparable: no later line can undo it, as with two holders of a lock.
    """

    rule: str
    line: int = 0
    all_lines: tuple[int, ...] = ()
    moment: int = 0
    awaited: tuple[str, ...] = ()
    is_about_end: bool = False
    lacks_line: bool = False
    is_irreparable: bool = False
    time: int | None = None

    @property
    def first_sign(self) -> int:
        """The line with which it began to show, or 0."""
        return self.line if self.lacks_line else self.moment


@record
class Verification:
    """The reply to a `VerifyRequest`.

    Attributes:
        verdict: on the file alone.
        fault_lines: for each fault, the last line of the `trace` before it.
        is_unread: the file has updates and reads, but no successful read was invoked after the last fault began.
    """

    verdict: RunVerdict
    violations: tuple[Violation, ...] = ()
    fault_lines: tuple[int, ...] = ()
    is_unread: bool = False


@record
class Finished:
    """The last message of a worker, which has ended all its processes."""

    verdict: RunVerdict
    faults: tuple[InjectedFault, ...] = ()
    workload: WorkloadSummary | None = None
