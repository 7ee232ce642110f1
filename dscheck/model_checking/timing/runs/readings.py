"""What the physical clocks of a run show, and what the comparisons of times in its steps require.

Every time in a run is a reading plus a constant, so these constraints are exact, unlike the widened zones. A step that
reads a clock twice gets one reading: the second only enlarges the zone.
"""

from collections.abc import Iterator, Mapping
from fractions import Fraction

from dscheck.model_checking.model.domains import Value
from dscheck.model_checking.model.physical_time import PRESENT
from dscheck.model_checking.model.real_time import Operation, ZoneChange
from dscheck.model_checking.timing.formulas import Formula, compare
from dscheck.model_checking.timing.polynomial import Polynomial, add, number, scale, subtract, unknown
from dscheck.model_checking.timing.runs.history import Clock, TimedRun, owner_of, reading_name


def now_name(clock: Clock, instant: int) -> str:
    """Return the name of the unknown for what a physical clock shows at an instant."""
    return f"now of {reading_name(clock, instant)}"


class Readings:
    """The times of one run, in terms of real times and readings.

    Attributes:
        offsets: The offset of each clock that has one.
        drifting: The monotonic clocks with a drift. Their readings are the unknowns that also measure their timers.
        during: For each instant, the value of each variable of the zone in that step, by its key.
        after: Likewise in the state after the step.
        expiries: For each instant, the earliest and latest real time of the timers that it starts with `until`.
        comparisons: The constraints that do not depend on the offsets.
    """

    def __init__(self, run: TimedRun) -> None:
        self._run = run
        durations = run.timing.durations
        self.offsets = {clock: offset for clock in run.timing.clocks if (offset := durations.offsets[clock[0]])}
        self._monotonic = [clock for clock in run.timing.clocks if clock[0] in durations.monotonic]
        self.drifting = [clock for clock in self._monotonic if clock[0] in durations.drift]
        self._bounded: list[list[Polynomial]] = []  # For each instant, the differences that it bounds from above.
        self.during: list[Mapping[Value, Polynomial]] = []
        self.after: list[Mapping[Value, Polynomial]] = []
        self.expiries: list[dict[Value, tuple[Polynomial, Polynomial]]] = []
        # No comparison depends on the origin of a monotonic clock, so it may as well start at 0.
        self.comparisons = [compare(unknown(reading_name(clock, 0)), "==", number(0)) for clock in self.drifting]
        for instant in range(run.last + 1 if run.timing.clocks else 0):
            self._step(instant)

    def _step(self, instant: int) -> None:
        timing = self._run.timing
        times = dict(self.after[-1]) if self.after else {}
        times[PRESENT] = unknown(reading_name(None, instant))
        for clock in self._monotonic:
            shown = reading_name(clock if clock in self.drifting else None, instant)
            times[PRESENT[0], timing.clocks[clock]] = unknown(shown)
        changes = list(map(ZoneChange._make, self._run.history.changes[instant]))
        stopped = {change.key for change in changes if change.operation == Operation.STOP}
        for clock in self.offsets:
            key, reading = (PRESENT[0], timing.clocks[clock]), unknown(now_name(clock, instant))
            if key in times and key not in stopped:  # The fault `clock back` stops the key of the clock.
                self.comparisons.append(compare(times[key], "<=", reading))
            stopped.discard(key)
            times[key] = reading
        if not changes:  # The wait after the last step, in which no clock passes the target of `until` either.
            self.comparisons += self._before_targets(times)
        stored, expiries = {}, {}
        bounded = []
        for operation, key, _, spread, high, others in changes:
            amount = high or 0
            match operation:
                case Operation.LIMIT if others[0] in times:
                    bound = number(amount // 2 / timing.ticks)
                    if key in times:
                        sign = "<=" if amount % 2 else "<"
                        bounded.append(subtract(times[key], times[others[0]]))
                        self.comparisons.append(compare(bounded[-1], sign, bound))
                    elif key[0] != PRESENT[0] and others[0][1] < 0:
                        # The limits on the clock imply those on the deadline of `until`.
                        expiries[key] = self._expiry(key, times[others[0]], bound, instant)
                case Operation.ASSIGN if spread:
                    # On a drifting clock, c is the harmonic mean of the real times c/(1+r) and c/(1-r).
                    added = Fraction(2 * amount * (amount - spread), 2 * amount - spread)
                    times[key] = add(times[others[0]], number(added / timing.ticks))
                case Operation.ASSIGN:
                    times[key] = add(times[others[0]], number(amount / timing.ticks))
                case Operation.RENAME if key in times:
                    stored[others[0]] = add(times[key], number(amount / timing.ticks))
                case Operation.STOP if key in stopped:
                    times.pop(key, None)
                    expiries.pop(key, None)
        self.during.append(times)
        self.after.append({key: time for key, time in times.items() if key[1] <= 0} | stored)
        self.expiries.append(expiries)
        self._bounded.append(bounded)

    def _before_targets(self, times: Mapping[Value, Polynomial]) -> Iterator[Formula]:
        timing = self._run.timing
        for timer, target in timing.targets.items():
            if (PRESENT[0], target) in times:
                yield compare(times[PRESENT[0], timing.clocks[owner_of(timer)]], "<=", times[PRESENT[0], target])

    def repetition(self) -> Iterator[Formula]:
        """Yield the constraints under which the last two rounds of a lasso can be continued forever.

        The second round is the first, shifted by its period; only a drifting monotonic clock has a shift of its own. A
        stored time is a reading or an earlier stored time plus a constant. So if each gains the same in both rounds,
        it does in all. Every compared difference then changes linearly, and must not move towards its bound.
        """
        run = self._run
        if run.repeats_from is None or not run.timing.clocks:
            return
        second = run.repeats_from
        length = run.last - second
        first = second - length

        def gain(key: Value, instant: int) -> Polynomial:
            return subtract(self.after[instant + length][key], self.after[instant][key])

        for key in self.after[second]:
            yield compare(gain(key, first), "==", gain(key, second))
        for clock, variable in ((None, 0), *run.timing.clocks.items()):
            key = PRESENT[0], variable
            shift = gain(key if clock in self.drifting else PRESENT, second)
            yield from (compare(gain(key, instant), "==", shift) for instant in range(first, second))
        for instant in range(first + 1, second + 1):
            for earlier, later in zip(self._bounded[instant], self._bounded[instant + length], strict=True):
                yield compare(later, "<=", earlier)

    def _expiry(
        self, key: Value, target: Polynomial, offset: Polynomial, instant: int
    ) -> tuple[Polynomial, Polynomial]:
        """Return the earliest and the latest real time at which the clock of a timer shows its target."""
        clock = self._run.clock_of(key)
        if clock not in self.drifting:
            return subtract(target, offset), add(target, offset)
        now = unknown(reading_name(None, instant))
        remaining = subtract(target, unknown(reading_name(clock, instant)))
        drift = self._run.drift(clock)
        return add(now, scale(remaining, 1 / (1 + drift))), add(now, scale(remaining, 1 / (1 - drift)))

    def errors(self) -> Iterator[tuple[Clock, int, Polynomial]]:
        """Yield how far each clock is ahead of real time at each instant."""
        for instant in range(len(self.during)):
            for clock in self.offsets:
                yield clock, instant, subtract(unknown(now_name(clock, instant)), unknown(reading_name(None, instant)))

    def within(self, offset: Polynomial | None = None) -> Iterator[Formula]:
        """Yield the constraints that each clock stays within its own offset of real time, or within this one."""
        for clock, _, error in self.errors():
            limit = number(Fraction(self.offsets[clock])) if offset is None else offset
            yield from (compare(error, "<=", limit), compare(scale(error, -1), "<=", limit))
