"""An O(n log n) linearizability test for queues whose values are distinct.

A queue is linearizable unless a value is taken twice, without a put or before its put; two values are taken in
the strictly opposite order of their puts; or a take finds the queue empty although it always held some value. See
Henzinger, Sezgin & Vafeiadis, *Aspect-Oriented Linearizability Proofs* (2013).

An indeterminate take may have removed a value that no other take returned. It is best to give the earliest such take
to the value whose put returned first, and so on: exchanging two takes into this order never adds a violation.
"""

from bisect import bisect_right
from collections.abc import Sequence
from dataclasses import replace
from heapq import heapify, heappop, heappush
from itertools import pairwise
from math import inf

from dscheck.traces.histories.drains import drain_steps
from dscheck.traces.histories.linearizability.lifetimes import (
    NO_PUT,
    NO_TAKE,
    Lifetime,
    Matching,
    Violation,
    empty_moments,
    false_emptiness,
    match_values,
    refuted_by,
    with_blind_takes,
)
from dscheck.traces.histories.linearizability.partitioning import Partition
from dscheck.traces.histories.linearizability.result import PartitionResult, is_linearization
from dscheck.traces.histories.models.object_type import format_value

METHOD = "a queue with distinct values"


def distinct_queue(part: Partition) -> PartitionResult | None:
    """Decide a queue whose values are distinct. Return None for any other history."""
    matching = match_values(part, METHOD) if part.object.name == "queue" else None
    if not isinstance(matching, Matching):
        return matching
    if (swapped := _order_drained_values(part, matching)) is not None:
        return swapped
    claimed, unclaimed = matching.claimed, matching.unclaimed
    first_blind_take = min(matching.blind_takes, default=inf)
    is_forced = True
    while True:
        unclaimed = sorted(unclaimed, key=lambda life: life.put_returned)
        lives = [*matching.taken, *claimed, *with_blind_takes(part, unclaimed, matching.blind_takes)]
        violation = _fifo_violation(lives) or false_emptiness(part, lives, matching.empty_takes)
        if violation is None:
            order = _linearization(part, lives, matching.empty_takes)
            return PartitionResult(part, True, METHOD, order=order) if is_linearization(part, order) else None
        # In a prefix of a history, an earlier indeterminate take may replace an open one that comes too late.
        late = [life for life in violation[0] if life in claimed and life.take > first_blind_take]
        if not late:
            return refuted_by(part, METHOD, violation) if is_forced else None
        is_forced = is_forced and len(late) == 1
        claimed = [life for life in claimed if life not in late]
        unclaimed += [life.taken_by(part, NO_TAKE) for life in late]


def _order_drained_values(part: Partition, matching: Matching) -> PartitionResult | None:
    """Narrow the intervals of the puts so that they follow the order of each drain, or refute that order."""
    lives = matching.taken
    by_take = {life.take: number for number, life in enumerate(lives)}
    for steps in drain_steps(part.operations):
        numbers = [by_take[step] for step in steps if step in by_take]
        latest = None  # the value whose put was invoked last so far
        for number in numbers:
            life = lives[number]
            if latest is None or latest.put_called < life.put_called:
                latest = life
            elif life.put_returned < latest.put_called:
                first, second = (format_value(part.item(one.take).call.result) for one in (latest, life))
                reason = f"the drain returns {first} before {second}, which was enqueued earlier"
                return replace(refuted_by(part, METHOD, ([latest, life], ())), reason=reason)
            lives[number] = life._replace(put_called=latest.put_called)
        for later, earlier in pairwise(reversed(numbers)):
            lives[earlier] = lives[earlier]._replace(
                put_returned=min(lives[earlier].put_returned, lives[later].put_returned)
            )
        if latest is not None and steps[-1] in matching.empty_takes:
            matching.empty_takes[steps[-1]] = max(matching.empty_takes[steps[-1]], latest.put_called)
    return None


def _fifo_violation(lives: list[Lifetime]) -> Violation | None:
    """Find a FIFO violation: a value that is put before another, but taken after it or never."""
    by_return = sorted(lives, key=lambda life: life.put_returned)
    earlier = 0
    latest: Lifetime | None = None
    for life in sorted(lives, key=lambda life: life.put_called):
        while earlier < len(by_return) and by_return[earlier].put_returned < life.put_called:
            if latest is None or by_return[earlier].take_called > latest.take_called:
                latest = by_return[earlier]
            earlier += 1
        if latest is not None and latest.take_called > life.take_returned:
            return [latest, life], ()
    return None


def _linearization(part: Partition, lives: list[Lifetime], empty_takes: dict[int, float]) -> tuple[int, ...]:
    """Build a linearization that places each value in the earliest possible gap between two empty takes."""
    moments = empty_moments(lives, empty_takes)
    times = [moment for moment, _ in moments]
    spans: list[list[Lifetime]] = [[] for _ in range(len(moments) + 1)]
    for life in lives:
        spans[bisect_right(times, max(life.put_called, life.take_called))].append(life)
    order: list[int] = []
    for number, span in enumerate(spans):
        order += _merged(_ordered(span))
        order += [index for _, index in moments[number : number + 1]]
    return _without_surplus_takes(part, [index for index in order if index != NO_PUT])


def _without_surplus_takes(part: Partition, order: Sequence[int]) -> tuple[int, ...]:
    """Drop the open takes that follow the last completed take. They need not take effect, and may be unable to."""
    surplus = set()
    for index in reversed(order):
        item = part.item(index)
        if item.call.function == "take":
            if item.returned is not None:
                break
            surplus.add(index)
    return tuple(index for index in order if index not in surplus)


def _ordered(lives: list[Lifetime]) -> list[Lifetime]:
    """Order the values consistently with the real-time order of their puts and takes, if that is possible."""
    by_put_return = [(min(life.put_returned, life.take_returned), number) for number, life in enumerate(lives)]
    waiting = [(life.put_called, number) for number, life in enumerate(lives)]
    heapify(by_put_return)
    heapify(waiting)
    ready: list[tuple[float, float, int]] = []
    done: set[int] = set()
    ordered: list[Lifetime] = []
    while len(ordered) < len(lives):
        while by_put_return[0][1] in done:
            heappop(by_put_return)
        while waiting and waiting[0][0] <= by_put_return[0][0]:
            _, number = heappop(waiting)
            life = lives[number]
            heappush(ready, (max(life.put_called, life.take_called), life.take_called, number))
        number = heappop(ready)[2]
        done.add(number)
        ordered.append(lives[number])
    return ordered


def _merged(lives: list[Lifetime]) -> list[int]:
    """Interleave puts and takes, placing each take as early as its own put and real time allow."""
    soonest: list[float] = [inf] * (len(lives) + 1)  # the earliest return among the puts from each position on
    for position in range(len(lives) - 1, -1, -1):
        soonest[position] = min(lives[position].put_returned, soonest[position + 1])
    order: list[int] = []
    stored = 0
    for position, life in enumerate(lives):
        while stored <= position or soonest[stored] < life.take_called:
            order.append(lives[stored].put)
            stored += 1
        if life.take != NO_TAKE:
            order.append(life.take)
    return order
