"""The counter workloads: a read must lie between the sums of the updates that it must and may include.

For increments, the bounds are those of `jepsen.checker/counter`. A decrement lowers the lower bound when it is invoked,
and the upper bound when it is acknowledged.
"""

from bisect import bisect_left
from collections.abc import Iterator, Sequence
from decimal import Decimal
from itertools import accumulate
from math import inf
from typing import Any

from dscheck.traces.events.history import Operation
from dscheck.traces.histories.models.containers import DECREMENT, INCREMENT, READ, RETURNS_PREVIOUS
from dscheck.traces.histories.models.object_type import invalid_result
from dscheck.traces.histories.workloads.workload import (
    NO_COUNT,
    NOT_CONVERGED,
    Category,
    Observation,
    Severity,
    Workload,
    exact,
    is_number,
)

TOO_LOW = Category("too low", Severity.VIOLATION, "an increment is lost, or a decrement is unexpected")
TOO_HIGH = Category("too high", Severity.VIOLATION, "an increment is unexpected, or a decrement is lost")
NO_FINAL_READ = Category(
    "no final read", Severity.UNDECIDED, "the last read followed no acknowledged update", "End the test with a read."
)
NEVER_READ = Category("never read", Severity.REMARK, "not tested, because no read began after it was acknowledged")
STALE = Category("stale", Severity.REMARK, "an earlier read that lacks acknowledged updates")

_Amount = int | Decimal


class BoundedCounter(Workload):
    """A counter. If it allows stale reads, only the last read and those marked final must be up to date."""

    updates = (INCREMENT | DECREMENT) - RETURNS_PREVIOUS
    queries = READ
    categories = (TOO_LOW, TOO_HIGH, NOT_CONVERGED, NO_FINAL_READ, NO_COUNT, NEVER_READ, STALE)

    def __init__(self, name: str, *, allows_stale_reads: bool) -> None:
        self.name = name
        self._allows_stale_reads = allows_stale_reads
        self.tested = "every read lies between the sums of the acknowledged and of the attempted updates"
        self.untested = "whether a read is a sum of whole updates, and whether reads agree with each other"
        if allows_stale_reads:
            self.tested = self.tested.replace("every", "the last") + ", and no read exceeds the attempted ones"
            self.untested = f"whether earlier reads are up to date, {self.untested}"

    def examine(self, operations: Sequence[Operation], initial: Any) -> Iterator[Observation]:
        if initial is not None and not is_number(initial):
            raise ValueError("the initial value of a counter must be a number")
        start = exact(initial or 0)
        updates = [(update, _amount(update)) for update in self.attempts(operations)]
        calls = [(update.call, amount) for update, amount in updates]
        returns = sorted((update.returned, amount) for update, amount in updates if update.returned is not None)
        attempted, acknowledged = _Sums(calls), _Sums(returns)
        first_return = returns[0][0] if returns else inf
        reads = self.answers(operations)
        is_disputed = False  # a read that overlaps the last one is up to date
        for read in reads:
            if read.result is not None and not is_number(read.result):
                raise invalid_result(read, "a counter is read as a number")
            value = exact(read.result or 0)
            may_rise, may_fall = attempted.before(read.returned or 0)
            must_rise, must_fall = acknowledged.before(read.call)
            low, high = start + must_rise + may_fall, start + may_rise + must_fall
            allows_stale = self._allows_stale_reads and not read.is_final
            overlaps_last = (read.returned or 0) > reads[-1].call
            # A counter with an initial value was never unwritten, so no delay explains null.
            stale = NO_COUNT if read.result is None and initial is not None else STALE
            if low <= value <= high:
                is_disputed |= overlaps_last
                if read.result is None and (initial is not None or first_return < read.call):
                    may_lag = allows_stale and not overlaps_last
                    yield Observation(stale if may_lag else NO_COUNT, None, (read,))
                continue
            may_be_stale = allows_stale and start + may_fall <= value <= start + may_rise
            if allows_stale and read is not reads[-1]:
                low, high = start + may_fall, start + may_rise
            stale = NOT_CONVERGED if overlaps_last else stale
            category = TOO_LOW if value < low else TOO_HIGH if value > high else stale
            expected = f"expected {low}" if low == high else f"expected {low} to {high}"
            yield Observation(
                category, read.result, (read,), expected, may_be_stale and is_disputed and read is reads[-1]
            )
        if reads and reads[-1].call < first_return:
            yield Observation(NO_FINAL_READ, reads[-1].result, (reads[-1],))
        elif reads:
            for update, _ in updates:
                if update.returned is not None and update.returned > reads[-1].call:
                    yield Observation(NEVER_READ, 1 if update.argument is None else update.argument, (update,))


class _Sums:
    """The running sums of the positive and of the negative amounts, given with ascending positions."""

    def __init__(self, amounts: Sequence[tuple[int, _Amount]]) -> None:
        self._positions = [position for position, _ in amounts]
        self._rises: list[_Amount] = [0, *accumulate(max(amount, 0) for _, amount in amounts)]
        self._falls: list[_Amount] = [0, *accumulate(min(amount, 0) for _, amount in amounts)]

    def before(self, position: int) -> tuple[_Amount, _Amount]:
        count = bisect_left(self._positions, position)
        return self._rises[count], self._falls[count]


def _amount(update: Operation) -> _Amount:
    amount = 1 if update.argument is None else update.argument
    if not is_number(amount):
        raise ValueError(f"{update.invoked}: {update.function} takes a number")
    return -exact(amount) if update.function.lower() in DECREMENT else exact(amount)
