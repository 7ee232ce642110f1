"""O(n log n) linearizability tests for sets, queues and stacks whose inserted values are distinct.

In a grow-only set, the reads must be ordered by inclusion, and each add belongs between the last read that lacks
its element and the first that has it. All such orders are equivalent, so testing one decides.

A queue is linearizable unless a value is taken twice, without a put or before its put; two values are taken in
the strictly opposite order of their puts; or a take finds the queue empty although it always held some value. See
Henzinger, Sezgin & Vafeiadis, *Aspect-Oriented Linearizability Proofs* (2013).

The conditions on a single value also refute a stack. Otherwise a stack needs the search.
"""

from bisect import bisect_right
from collections.abc import Hashable, Sequence
from heapq import heapify, heappop, heappush
from math import inf

from dscheck.record import record
from dscheck.traces.histories.linearizability.partitioning import Partition
from dscheck.traces.histories.linearizability.result import PartitionResult, is_linearization, real_time_violation
from dscheck.traces.histories.models.object_type import Call, Unknown

SET_METHOD = "a growing set with distinct elements"


def growing_set(part: Partition) -> PartitionResult | None:
    """Decide a set history of distinct adds and whole reads. Return None for any other history."""
    if part.object.name != "set":
        return None
    adders: dict[Hashable, int] = {}
    reads: list[int] = []
    for index, item in enumerate(part.items):
        call = item.call
        if call.function == "read":
            reads.append(index)
        elif _is_new(call, adders, part.initial):
            adders[call.argument] = index
        else:
            return None
    return _decide_set(
        part, adders, sorted(reads, key=lambda index: (len(_seen(part, index)), part.items[index].called))
    )


def _decide_set(part: Partition, adders: dict[Hashable, int], reads: list[int]) -> PartitionResult | None:
    order: list[int] = []
    present: frozenset[Hashable] = part.initial
    before: int | None = None
    for read in reads:
        seen = _seen(part, read)
        if not present <= seen:
            conflicting = (read,) if before is None else (before, read)
            return PartitionResult(part, False, SET_METHOD, conflicting=conflicting)
        if any(element not in adders for element in seen - present):
            return PartitionResult(part, False, SET_METHOD, conflicting=(read,))
        order += sorted((adders[element] for element in seen - present), key=lambda index: part.items[index].called)
        order.append(read)
        present = seen
        before = read
    order += [
        index for element, index in adders.items() if element not in present and part.items[index].returned is not None
    ]
    wrong = real_time_violation(part, order)
    if wrong is not None:
        between = order[wrong[0] : wrong[1] + 1]
        return PartitionResult(
            part,
            False,
            SET_METHOD,
            conflicting=tuple(operation for operation in between if part.items[operation].returned is not None),
        )
    return PartitionResult(part, True, SET_METHOD, order=tuple(order)) if is_linearization(part, order) else None


def _seen(part: Partition, index: int) -> frozenset[Hashable]:
    seen: frozenset[Hashable] = part.items[index].call.result  # type: ignore[assignment]
    return seen


def _is_new(call: Call, adders: dict[Hashable, int], initial: frozenset[Hashable]) -> bool:
    return (
        call.function == "add" and call.result is None and call.argument not in adders and call.argument not in initial
    )


METHOD = "a queue with distinct values"
STACK_METHOD = "a stack with distinct values"


@record
class _Lifetime:
    """The put and the take of one value, with their intervals. `take` is -1 if the value stays in the queue."""

    put: int
    take: int
    put_called: float
    put_returned: float
    take_called: float
    take_returned: float


def distinct_queue(part: Partition) -> PartitionResult | None:
    """Decide a queue, or refute a stack, whose values are distinct and whose takes all have known results."""
    if part.object.name not in ("queue", "stack") or part.initial:
        return None
    empty: list[int] = []
    puts: dict[Hashable, int] = {}
    takes: dict[Hashable, list[int]] = {}
    open_takes: dict[Hashable, int] = {}  # In a prefix of a history, an open take has a known result.
    for index, item in enumerate(part.items):
        if item.call.function == "put" and item.call.argument not in puts:
            puts[item.call.argument] = index
        elif item.call.function == "put" or item.call.result is Unknown.RESULT:
            return None
        elif item.returned is None:
            open_takes.setdefault(item.call.result, index)
        elif item.call.result is None:
            empty.append(index)
        else:
            takes.setdefault(item.call.result, []).append(index)
    method = METHOD if part.object.name == "queue" else STACK_METHOD
    for value, taken in takes.items():
        if len(taken) > 1:
            return PartitionResult(part, False, method, conflicting=tuple(taken[:2]))
        if value not in puts or part.items[puts[value]].called > part.items[taken[0]].end:
            return PartitionResult(part, False, method, conflicting=(taken[0],))
    if part.object.name != "queue":
        return None
    lives = [
        _life(part, put, takes[value][0] if value in takes else open_takes.get(value, -1))
        for value, put in puts.items()
        if value in takes or part.items[put].returned is not None
    ]
    return _decide_queue(part, lives, empty)


def _decide_queue(part: Partition, lives: list[_Lifetime], empty: list[int]) -> PartitionResult | None:
    crossed = _fifo_violation(lives)
    if crossed is not None:
        named = [operation for life in crossed for operation in (life.put, life.take)]
        returned = [operation for operation in named if operation >= 0 and part.items[operation].returned is not None]
        return PartitionResult(part, False, METHOD, conflicting=tuple(returned))
    intervals = _occupied_intervals(lives)
    moments: list[tuple[float, int]] = []
    for index in empty:
        moment = _moment(part, index, intervals)
        if moment is None:
            return PartitionResult(part, False, METHOD, conflicting=(*_inside(part, index, lives), index))
        moments.append((moment, index))
    order = _without_surplus_takes(part, _between(part, lives, sorted(moments)))
    return PartitionResult(part, True, METHOD, order=order) if is_linearization(part, order) else None


def _without_surplus_takes(part: Partition, order: Sequence[int]) -> tuple[int, ...]:
    """Drop the open takes that follow the last completed take. They need not take effect, and may be unable to."""
    surplus = set()
    for index in reversed(order):
        if part.items[index].call.function == "take":
            if part.items[index].returned is not None:
                break
            surplus.add(index)
    return tuple(index for index in order if index not in surplus)


def _fifo_violation(lives: list[_Lifetime]) -> tuple[_Lifetime, _Lifetime] | None:
    """Find a FIFO violation: a value that is put before another, but taken after it or never."""
    by_return = sorted(lives, key=lambda life: life.put_returned)
    earlier = 0
    latest: _Lifetime | None = None
    for life in sorted(lives, key=lambda life: life.put_called):
        while earlier < len(by_return) and by_return[earlier].put_returned < life.put_called:
            if latest is None or by_return[earlier].take_called > latest.take_called:
                latest = by_return[earlier]
            earlier += 1
        if latest is not None and latest.take_called > life.take_returned:
            return latest, life
    return None


def _occupied_intervals(lives: list[_Lifetime]) -> list[tuple[float, float]]:
    """Return the sorted intervals in which the queue is certainly not empty."""
    intervals: list[tuple[float, float]] = []
    for life in sorted(lives, key=lambda life: life.put_returned):
        if life.put_returned >= life.take_called:
            continue
        if intervals and life.put_returned <= intervals[-1][1]:
            intervals[-1] = intervals[-1][0], max(intervals[-1][1], life.take_called)
        else:
            intervals.append((life.put_returned, life.take_called))
    return intervals


def _moment(part: Partition, index: int, intervals: list[tuple[float, float]]) -> float | None:
    """Return a moment between two events at which a take can have found the queue empty, or None."""
    moment = part.items[index].called + 0.5
    place = bisect_right(intervals, moment, key=lambda interval: interval[0]) - 1
    if place >= 0 and intervals[place][1] > moment:
        moment = intervals[place][1] + 0.5
    return moment if moment < part.items[index].end else None


def _inside(part: Partition, index: int, lives: list[_Lifetime]) -> tuple[int, ...]:
    """Return the operations on the values that keep the queue non-empty throughout a take."""
    moment = part.items[index].called + 0.5
    end = part.items[index].end
    named: list[int] = []
    while moment < end:
        life = max(
            (life for life in lives if life.put_returned < moment < life.take_called), key=lambda life: life.take_called
        )
        named += [
            operation
            for operation in (life.put, life.take)
            if operation >= 0 and part.items[operation].returned is not None
        ]
        moment = life.take_called + 0.5
    return tuple(dict.fromkeys(named))


def _between(part: Partition, lives: list[_Lifetime], moments: list[tuple[float, int]]) -> tuple[int, ...]:
    """Build a linearization that places each value in the earliest possible gap between two empty takes."""
    times = [moment for moment, _ in moments]
    spans: list[list[_Lifetime]] = [[] for _ in range(len(moments) + 1)]
    for life in lives:
        spans[bisect_right(times, max(life.put_called, life.take_called))].append(life)
    order: list[int] = []
    for number, span in enumerate(spans):
        order += _merged(part, _ordered(span))
        order += [index for _, index in moments[number : number + 1]]
    return tuple(order)


def _ordered(lives: list[_Lifetime]) -> list[_Lifetime]:
    """Order the values consistently with the real-time order of their puts and takes, if that is possible."""
    by_put_return = [(life.put_returned, number) for number, life in enumerate(lives)]
    waiting = [(life.put_called, number) for number, life in enumerate(lives)]
    heapify(by_put_return)
    heapify(waiting)
    ready: list[tuple[float, float, int]] = []
    done: set[int] = set()
    ordered: list[_Lifetime] = []
    while len(ordered) < len(lives):
        while by_put_return[0][1] in done:
            heappop(by_put_return)
        while waiting and waiting[0][0] <= by_put_return[0][0]:
            _, number = heappop(waiting)
            heappush(ready, (lives[number].take_called, lives[number].put_returned, number))
        number = heappop(ready)[2]
        done.add(number)
        ordered.append(lives[number])
    return ordered


def _merged(part: Partition, lives: list[_Lifetime]) -> tuple[int, ...]:
    """Interleave puts and takes, placing each take as early as its own put and real time allow."""
    puts = [life.put for life in lives]
    takes = [life.take for life in lives if life.take >= 0]
    soonest: list[float] = [inf] * (len(puts) + 1)  # the earliest return among the puts from each position on
    for position in range(len(puts) - 1, -1, -1):
        soonest[position] = min(part.items[puts[position]].end, soonest[position + 1])
    order: list[int] = []
    put = 0
    inside: set[int] = set()
    of_take = {life.take: life.put for life in lives if life.take >= 0}
    for take in takes:
        while put < len(puts) and (of_take[take] not in inside or soonest[put] < part.items[take].called):
            inside.add(puts[put])
            order.append(puts[put])
            put += 1
        order.append(take)
    return (*order, *puts[put:])


def _life(part: Partition, put: int, take: int) -> _Lifetime:
    return _Lifetime(
        put=put,
        take=take,
        put_called=part.items[put].called,
        put_returned=part.items[put].end,
        take_called=part.items[take].called if take >= 0 else inf,
        take_returned=part.items[take].end if take >= 0 else inf,
    )
