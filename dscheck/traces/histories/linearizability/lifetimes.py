"""Matches the puts and takes of a queue or a stack whose values are distinct."""

from bisect import bisect_right
from collections.abc import Hashable, Iterable, Mapping, Sequence
from math import inf
from typing import NamedTuple

from dscheck.base.record import record
from dscheck.traces.histories.linearizability.partitioning import Partition
from dscheck.traces.histories.linearizability.result import PartitionResult
from dscheck.traces.histories.models.object_type import Unknown

NO_TAKE = -1
NO_PUT = -1  # of a value that is there initially


class Lifetime(NamedTuple):
    """The put and the take of one value, with their intervals. A missing return or take is at infinity.

    The value is certainly stored from `put_returned` to `take_called`.
    """

    put: int
    take: int
    put_called: float
    put_returned: float
    take_called: float
    take_returned: float

    def taken_by(self, part: Partition, take: int) -> Lifetime:
        """Return the lifetime with a take that never returned, or with `NO_TAKE`."""
        called = inf if take == NO_TAKE else part.called.item(take)
        return self._replace(take=take, take_called=called, take_returned=inf)


Violation = tuple[list[Lifetime], tuple[int, ...]]  # some values, and possibly a take that found nothing


@record
class Matching:
    """The operations of a queue or a stack. An indeterminate put takes part only if its value was taken.

    Attributes:
        taken: the values that a completed take returned.
        claimed: the values that a take will return after the end of this prefix of a history.
        unclaimed: the values that no take is known to return.
        blind_takes: the takes whose result is unknown, in invocation order. Each may have removed any one value.
        empty_takes: the completed takes that found nothing, each with the position after which it takes effect.
    """

    taken: list[Lifetime]
    claimed: list[Lifetime]
    unclaimed: list[Lifetime]
    blind_takes: list[int]
    empty_takes: dict[int, float]


def match_values(part: Partition, method: str) -> Matching | PartitionResult | None:
    """Pair each put with the take of its value.

    Returns:
        A refutation if a value is taken twice, without a put or before its put. None if a value is put twice.
    """
    called, returned = part.intervals
    matching = Matching([], [], [], [], {})
    puts: dict[Hashable, tuple[int, float, float]] = {}  # the put of each value, with its interval
    for rank, value in enumerate(part.initial, -len(part.initial)):  # as if put in turn before the first event
        puts[value] = NO_PUT, 2 * rank, 2 * rank + 1
    if len(puts) < len(part.initial):
        return None
    takes: dict[Hashable, list[int]] = {}
    open_takes: dict[Hashable, int] = {}
    for index, call in enumerate(part.calls_at(range(len(part)))):
        if call.function == "put":
            if call.argument in puts:
                return None
            puts[call.argument] = index, called[index], returned[index]
        elif call.result is Unknown.RESULT:
            matching.blind_takes.append(index)
        elif returned[index] == inf:
            open_takes.setdefault(call.result, index)
        elif call.result is None:
            matching.empty_takes[index] = called[index]
        else:
            takes.setdefault(call.result, []).append(index)
    if any(returned[take] != inf for take in matching.blind_takes):
        return None
    for value, (take, *others) in takes.items():
        if others or value not in puts or puts[value][1] > returned[take]:
            return PartitionResult(part, False, method, conflicting=(take, *others[:1]))
    for value, (put, start, end) in puts.items():
        if value in takes:
            [take] = takes[value]
            matching.taken.append(Lifetime(put, take, start, end, called[take], returned[take]))
        elif end != inf:
            life = Lifetime(put, NO_TAKE, start, end, inf, inf)
            if value in open_takes:
                matching.claimed.append(life.taken_by(part, open_takes[value]))
            else:
                matching.unclaimed.append(life)
    return matching


def with_blind_takes(part: Partition, lives: Sequence[Lifetime], takes: Sequence[int]) -> list[Lifetime]:
    """Give the takes to the first values, one each. The other values stay for ever."""
    return [life.taken_by(part, take) for life, take in zip(lives, takes, strict=False)] + list(lives[len(takes) :])


def occupied_intervals(lives: Iterable[Lifetime]) -> list[tuple[float, float]]:
    """Return the sorted maximal intervals in which some value is certainly stored."""
    intervals: list[tuple[float, float]] = []
    for start, end in sorted((life.put_returned, life.take_called) for life in lives):
        if start >= end:
            continue
        if intervals and start <= intervals[-1][1]:
            intervals[-1] = intervals[-1][0], max(intervals[-1][1], end)
        else:
            intervals.append((start, end))
    return intervals


def empty_moments(lives: Iterable[Lifetime], takes: Mapping[int, float]) -> list[tuple[float, int]]:
    """Return each take with the first moment after its position at which nothing need be stored, sorted."""
    intervals = occupied_intervals(lives) if takes else []
    moments = []
    for take, position in takes.items():
        before = bisect_right(intervals, (position, inf)) - 1
        moments.append((max(position, intervals[before][1] if before >= 0 else position) + 0.5, take))
    return sorted(moments)


def false_emptiness(part: Partition, lives: Sequence[Lifetime], takes: Mapping[int, float]) -> Violation | None:
    """Find a take that found nothing, although some value was certainly stored at each moment of it."""
    _, returned = part.intervals
    for moment, take in empty_moments(lives, takes):
        if moment > returned[take]:
            return covering(lives, takes[take], returned[take]), (take,)
    return None


def covering(lives: Iterable[Lifetime], start: float, end: float) -> list[Lifetime]:
    """Return the fewest values of which one is certainly stored at each moment between two positions."""
    waiting = sorted(lives, key=lambda life: life.put_returned, reverse=True)
    chosen: list[Lifetime] = []
    while start < end:
        stored = []
        while waiting and waiting[-1].put_returned <= start:
            stored.append(waiting.pop())
        chosen.append(max(stored, key=lambda life: life.take_called))
        start = chosen[-1].take_called
    return chosen


def refuted_by(part: Partition, method: str, violation: Violation) -> PartitionResult:
    """Return the refutation by the completed operations of a violation."""
    lives, others = violation
    _, returned = part.intervals
    named = [index for life in lives for index in (life.put, life.take) if index >= 0 and returned[index] != inf]
    return PartitionResult(part, False, method, conflicting=(*named, *others))
