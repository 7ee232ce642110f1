"""Independent confirmation of the times that z3 finds for a run, by playing the run with exact fractions.

This module shares no code with `constraints`. Times that fail the check are an internal error.
"""

from collections.abc import Mapping
from dataclasses import field
from fractions import Fraction
from itertools import pairwise
from typing import NamedTuple

from dscheck.base.internal_errors import NotConfirmed
from dscheck.base.record import record
from dscheck.model_checking.model.domains import Value
from dscheck.model_checking.model.real_time import Operation, ZoneChange
from dscheck.model_checking.timing.runs.history import Clock, TimedRun, renamed


@record
class Times:
    """The real time of each instant of a run, and what the drifting clocks show at some of them.

    Attributes:
        values: All unknowns, which include the readings of the physical clocks.
        expiries: By instant and key, the earliest and the latest time of a timer that is started with `until`.
    """

    run: TimedRun
    real: tuple[Fraction, ...]
    readings: Mapping[Clock, Mapping[int, Fraction]]
    values: Mapping[str, Fraction] = field(default_factory=dict)
    expiries: Mapping[tuple[int, Value], tuple[Fraction, Fraction]] = field(default_factory=dict)


class _Pending(NamedTuple):
    start: ZoneChange
    instant: int


def confirm(times: Times) -> None:
    """Check that the times respect all durations and clock rates, and show what the run claims.

    Raises:
        NotConfirmed: They do not.
    """
    run, real = times.run, times.real
    _require(len(real) == run.last + 1 and real[0] == 0 and list(real) == sorted(real), "the order of the steps")
    for clock, readings in times.readings.items():
        for (early, first), (late, second) in pairwise(sorted(readings.items())):
            passed = real[late] - real[early]
            _require(abs(second - first - passed) <= run.drift(clock) * passed, f"the drift of {clock[0]}")
    queues: dict[Value, list[_Pending]] = {}
    first_round: list[_Pending] = []
    for instant in range(run.last + 1):
        _play(times, queues, instant)
        queues = renamed(queues, run.history.changes[instant])
        if instant == run.repeats_from:
            first_round = _in_order(run, queues, instant)
    for queue in queues.values():
        for pending in queue:
            _require_not_late(times, pending, run.last)
    if (wait := run.wait) is not None:
        is_late = real[wait.until] - real[wait.since] > run.timing.durations.within[wait.name]
        _require(is_late, f"the claim that {wait.name} misses its deadline")
    if run.repeats_from is not None:
        _require(real[run.repeats_from] < real[-1], "the passage of time in the cycle")
        for before, after in zip(first_round, _in_order(run, queues, run.last), strict=True):
            gain = _age(times, after, run.last) - _age(times, before, run.repeats_from)
            low, high = after.start.low, after.start.high
            is_no_worse = gain == 0 or (high is None and (gain > 0 or low == 0))
            _require(is_no_worse and (low, high) == (before.start.low, before.start.high), "the repetition")


def _play(times: Times, queues: dict[Value, list[_Pending]], instant: int) -> None:
    run = times.run
    for change in map(ZoneChange._make, run.history.changes[instant]):
        if change.key[0] in run.timing.monitors.values():
            continue
        queue = queues.setdefault(change.key, [])
        if change.operation == Operation.START:
            queue.append(_Pending(change, instant))
        elif change.operation == Operation.COPY:
            queue.insert(change.number + 1, queue[change.number])
        elif change.operation == Operation.STOP and change.number < len(queue):
            _require_not_late(times, queue.pop(change.number), instant)
        elif change.operation == Operation.REACH:
            # Ticks are the real time that a duration takes on the fastest clock, and likewise on the slowest below.
            least = _age(times, queue[0], instant) / (1 + run.drift(run.clock_of(change.key)))
            _require(least * run.timing.ticks >= queue[0].start.low, f"the least duration of the {change.key[0]}")


def _require_not_late(times: Times, pending: _Pending, instant: int) -> None:
    run, start = times.run, pending.start
    if start.high is not None:
        greatest = _age(times, pending, instant) / (1 - run.drift(run.clock_of(start.key)))
        _require(greatest * run.timing.ticks <= start.high, f"the greatest duration of the {start.key[0]}")


def _age(times: Times, pending: _Pending, instant: int) -> Fraction:
    clock = times.run.clock_of(pending.start.key)
    shown = times.real if clock is None else times.readings[clock]
    return shown[instant] - shown[pending.instant]


def _in_order(run: TimedRun, queues: Mapping[Value, list[_Pending]], instant: int) -> list[_Pending]:
    return [pending for key in dict.fromkeys(run.pending_keys(instant)) for pending in queues.get(key, ())]


def _require(is_true: bool, what: str) -> None:
    if not is_true:
        raise NotConfirmed(f"the times that z3 found for a run violate {what}")
