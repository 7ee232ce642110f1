"""The linear constraints on the times of a run's steps, and on what the drifting clocks show at them.

A deadline needs no unknown of its own. At least its least duration has passed when it is reached, and at most its
greatest when it is reached or stopped or the run ends. All instants are ordered, so the rule for clocks needs no
disjunction either: it bounds the rate between consecutive readings.
"""

from collections.abc import Iterator, Sequence
from fractions import Fraction
from itertools import pairwise
from typing import Literal

from dscheck.base.record import record
from dscheck.model_checking.model.domains import Value
from dscheck.model_checking.model.real_time import Operation, ZoneChange
from dscheck.model_checking.timing.formulas import FALSE, Formula, compare
from dscheck.model_checking.timing.polynomial import Polynomial, number, scale, subtract, unknown
from dscheck.model_checking.timing.runs.history import Clock, TimedRun, reading_name, renamed
from dscheck.model_checking.timing.runs.readings import Readings

Side = Literal["low", "high"]


@record
class Countdown:
    """The life of one deadline.

    Attributes:
        source: An index into `Timing.sources`.
        low: Its least duration, on its clock and in the unit of the spec.
        high: Its greatest duration, or None for no limit.
        start: The instant from which it counts.
    """

    key: Value
    clock: Clock | None
    source: int
    low: Fraction
    high: Fraction | None
    start: int


@record
class Limit:
    """The constraint that at least (`low`) or at most (`high`) `amount` passes from a countdown's start to `end`."""

    countdown: Countdown
    side: Side
    amount: Fraction
    end: int

    def formula(self, amount: Polynomial | None = None) -> Formula:
        """Return the constraint, with another amount if one is given."""
        passed = elapsed(self.countdown.clock, self.countdown.start, self.end)
        return compare(passed, ">=" if self.side == "low" else "<=", amount or number(self.amount))


def elapsed(clock: Clock | None, start: int, end: int) -> Polynomial:
    """Return the time that passes on a clock between two instants."""
    return subtract(unknown(reading_name(clock, end)), unknown(reading_name(clock, start)))


class RunConstraints:
    """The constraints of one run.

    Attributes:
        limits: What the durations require.
        readings: The instants at which each drifting clock is read, in order.
        clocks: What the physical clocks add.
    """

    def __init__(self, run: TimedRun) -> None:
        self.run = run
        self.clocks = Readings(run)
        self.limits: list[Limit] = []
        self._queues: dict[Value, list[Countdown]] = {}
        self._reached: dict[int, Countdown] = {}
        self._first_round: list[Countdown] = []
        for instant, changes in enumerate(run.history.changes):
            for change in map(ZoneChange._make, changes):
                if change.key[0] not in run.timing.monitors.values():
                    self._apply(change, instant)
            self._queues = renamed(self._queues, changes)
            if instant == run.repeats_from:
                self._first_round = self._pending(instant)
        pending = [countdown for queue in self._queues.values() for countdown in queue]
        for countdown in pending:
            self._end(countdown, run.last)
        instants = {clock: set(range(run.last + 1)) for clock in self.clocks.drifting}
        round_ends = () if run.repeats_from is None else (run.repeats_from, run.last)
        ends = [(limit.countdown, limit.end) for limit in self.limits]
        ends += [(countdown, run.last) for countdown in (*self._first_round, *pending)]
        for countdown, end in ends:
            if countdown.clock is not None:
                instants.setdefault(countdown.clock, set(round_ends)).update((countdown.start, end))
        self.readings = {clock: sorted(read) for clock, read in instants.items()}

    def _apply(self, change: ZoneChange, instant: int) -> None:
        queue = self._queues.setdefault(change.key, [])
        match change.operation:
            case Operation.START:
                clock = self.run.clock_of(change.key)
                drift, ticks = self.run.drift(clock), self.run.timing.ticks
                high = None if change.high is None else change.high / ticks * (1 - drift)
                queue.append(
                    Countdown(change.key, clock, change.number, change.low / ticks * (1 + drift), high, instant)
                )
            case Operation.REACH:
                self._reached[instant] = queue[0]
                self.limits.append(Limit(queue[0], "low", queue[0].low, instant))
            case Operation.STOP if change.number < len(queue):
                self._end(queue.pop(change.number), instant)
            case Operation.COPY:
                queue.insert(change.number, queue[change.number])

    def _end(self, countdown: Countdown, instant: int) -> None:
        if countdown.high is not None:
            self.limits.append(Limit(countdown, "high", countdown.high, instant))

    def _pending(self, instant: int) -> list[Countdown]:
        """Return the present countdowns in the order of the zone, in which the rounds of a cycle agree."""
        keys = dict.fromkeys(self.run.pending_keys(instant))
        return [countdown for key in keys for countdown in self._queues.get(key, ())]

    def nominal_time(self, earlier: Sequence[Fraction]) -> Fraction:
        """Return the first time for the instant after the `earlier` ones at which a perfect clock allows its step."""
        countdown = self._reached.get(len(earlier))
        return earlier[-1] if countdown is None else max(earlier[-1], earlier[countdown.start] + countdown.low)

    def passage_of_time(self) -> Iterator[Formula]:
        """Yield the constraints that do not depend on durations: the order of the steps and the rules of clocks."""
        yield from (*self.clocks.comparisons, *self.clocks.within())
        yield compare(unknown(reading_name(None, 0)), "==", number(0))
        for instant in range(self.run.last):
            yield compare(elapsed(None, instant, instant + 1), ">=", number(0))
        for clock, instants in self.readings.items():
            drift = self.run.drift(clock)
            for start, end in pairwise(instants):
                yield compare(elapsed(clock, start, end), ">=", scale(elapsed(None, start, end), 1 - drift))
                yield compare(elapsed(clock, start, end), "<=", scale(elapsed(None, start, end), 1 + drift))

    def lateness(self, deadline: Polynomial | None = None) -> Iterator[Formula]:
        """Yield the constraint that the request of a `within` property takes too long, if the run has one."""
        if (wait := self.run.wait) is not None:
            limit = deadline or number(self.run.timing.durations.within[wait.name])
            yield compare(elapsed(None, wait.since, wait.until), ">", limit)

    def repetition(self) -> Iterator[Formula]:
        """Yield the constraints that the cycle of a lasso takes time, and leaves each countdown at the same age.

        One without an upper bound may also be older, which allows it no less.
        """
        first, last = self.run.repeats_from, self.run.last
        if first is None:
            return
        yield compare(elapsed(None, first, last), ">", number(0))
        yield from self.clocks.repetition()
        for before, after in zip(self._first_round, self._pending(last), strict=True):
            ages = elapsed(before.clock, before.start, first), elapsed(after.clock, after.start, last)
            if (before.low, before.high) != (after.low, after.high):  # The same zone can stand for other durations.
                yield FALSE
            elif after.high is not None or after.low:
                yield compare(ages[0], "<=" if after.high is None else "==", ages[1])

    def formulas(self) -> list[Formula]:
        """Return all constraints."""
        limits = (limit.formula() for limit in self.limits)
        return [*self.passage_of_time(), *limits, *self.lateness(), *self.repetition()]
