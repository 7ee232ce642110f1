"""What a run comes to, and the messages between the command and the worker that performs it."""

from enum import IntEnum
from math import inf
from pathlib import Path

from dscheck.base.record import record
from dscheck.fault_injection.config import RunConfig
from dscheck.results.verdict import EXIT_INTERNAL_ERROR, EXIT_INVALID_INPUT, EXIT_MET, EXIT_NOT_MET, EXIT_UNKNOWN

LOG_NAME = "run.log"


class RunOutcome(IntEnum):
    """The outcome of a run. Its value is the exit code."""

    ACCEPTED = EXIT_MET
    FAILED = EXIT_NOT_MET
    INVALID = EXIT_INVALID_INPUT
    UNKNOWN = EXIT_UNKNOWN
    INTERNAL_ERROR = EXIT_INTERNAL_ERROR


@record
class Offender:
    """A violated rule.

    Attributes:
        line: that of the event which its report blames.
        all_lines: those of all events that violate it, if the check lists them.
        awaited: the names of the events that could still have satisfied it.
    """

    rule: str
    line: int
    all_lines: tuple[int, ...] = ()
    awaited: tuple[str, ...] = ()


@record
class Verdict:
    """An outcome with its explanation.

    Attributes:
        report: the lines that explain any outcome but an acceptance.
        verify: the arguments of `dscheck verify`, if the report is from there.
        is_about_end: each violated rule demands something of the end of the run, so more time may satisfy it.
        lacks_line: each violation seems to be a line that has not come. Unlike the others, this only selects advice.
        is_conclusive: a built-in check has found a violation that no later line can undo, such as two lock holders.
        violation_count: the rules and checks that are violated.
        offenders: the violations that blame an event.
        reason: for an unknown outcome, the gist of `report` in one line.
        warnings: what weakens an acceptance.
        assumptions: what an acceptance rests on.
        notes: advice on any other outcome.
    """

    outcome: RunOutcome
    report: str = ""
    verify: tuple[str, ...] = ()
    is_about_end: bool = False
    lacks_line: bool = False
    is_conclusive: bool = False
    violation_count: int = 0
    offenders: tuple[Offender, ...] = ()
    reason: str = ""
    warnings: tuple[str, ...] = ()
    assumptions: tuple[str, ...] = ()
    notes: tuple[str, ...] = ()

    def is_stuck_since(self, earlier: "Verdict") -> bool:
        """Return whether a rule blames the same event as before, and no fewer events.

        A slow program serves its oldest request, or at least shortens its backlog. Two leaders that make their
        followers flap, or a starved request, do neither.
        """
        counts = {(one.rule, one.line): len(one.all_lines) for one in earlier.offenders}
        return any(len(one.all_lines) >= counts.get((one.rule, one.line), inf) for one in self.offenders)


class RunEnded(Exception):
    """Ends a run before its log is verified. `lines` quote the output of its processes."""

    def __init__(self, outcome: RunOutcome, problem: str, remedy: str = "", lines: str = "") -> None:
        super().__init__(problem)
        report = "\n".join(filter(None, (problem, lines)))
        self.verdict = Verdict(outcome, report, reason=problem, notes=(remedy,) if remedy else ())


@record
class InjectedFault:
    """A fault of a run.

    Attributes:
        seconds: how long it was planned to last; None if it is permanent.
        trigger: the entry of `after` that has triggered it, if any.
        line: where the log reports it.
    """

    kind: str
    victim: str
    seconds: float | None
    trigger: str | None
    line: int


@record
class Job:
    """The first message to a worker. `folder` is absolute, and exists."""

    config: RunConfig
    seed: int
    folder: Path


@record
class Status:
    """A worker says what it is doing."""

    text: str


@record
class VerifyRequest:
    """A worker has written its log, and awaits a `Verdict`."""

    is_at_rest: bool


@record
class RunResult:
    """The last message of a worker, which has ended all its processes."""

    verdict: Verdict
    faults: tuple[InjectedFault, ...] = ()
