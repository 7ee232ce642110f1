"""A linearizability test for stacks whose values are distinct.

A stack is linearizable if the periods for which its values are stored can be nested. In a maximal interval in which
some value is certainly stored, one value is at the bottom: its push is invoked before the interval, and its pop returns
after it. Any such value will do. Removing it splits the interval into smaller ones, which are tested in the same way.
See Abdulla et al., *Efficient Linearizability Monitoring* (2025), and Lee & Mathur, *Efficient Decrease-and-Conquer
Linearizability Monitoring* (2025). Each value costs one vector operation over the events for which it is stored.

An indeterminate pop may have removed a value that no other pop returned. Such a value must leave before the value
beneath it does, and the pops are handed out by these deadlines. If a deadline is missed, no assignment works. If all
are met and the values still cannot be nested, another assignment might work, so the search must decide.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Sequence
from itertools import accumulate, pairwise
from math import inf
from typing import NamedTuple

from dscheck.traces.events.arrays import np
from dscheck.traces.events.history import NEVER
from dscheck.traces.histories.linearizability.lifetimes import (
    NO_PUT,
    NO_TAKE,
    Lifetime,
    Matching,
    Violation,
    covering,
    empty_moments,
    false_emptiness,
    match_values,
    occupied_intervals,
    refuted_by,
    with_blind_takes,
)
from dscheck.traces.histories.linearizability.partitioning import Partition
from dscheck.traces.histories.linearizability.result import PartitionResult, is_linearization

METHOD = "a stack with distinct values"
_REMOVED = -1  # instead of the return of a pop


class _Layer(NamedTuple):
    """A value that is at the bottom between two positions, among the values of this layer and the later ones."""

    start: float
    end: float
    life: Lifetime


def distinct_stack(part: Partition) -> PartitionResult | None:
    """Decide a stack whose values are distinct. Return None if the search must decide."""
    matching = match_values(part, METHOD) if part.object.name == "stack" else None
    if not isinstance(matching, Matching):
        return matching
    unclaimed = matching.unclaimed
    is_guess = bool(matching.blind_takes and (unclaimed or matching.claimed))
    if is_guess:
        # Omitting values keeps a stack legal, so a violation among the others is a violation.
        layers, violation = _nest(part, matching.taken, matching.empty_takes)
        if violation is not None:
            return refuted_by(part, METHOD, violation)
        due = sorted(zip(_deadlines(part, matching, layers), unclaimed, strict=True))
        unclaimed = with_blind_takes(part, [life for _, life in due], matching.blind_takes)
        for count, ((deadline, cause), _) in enumerate(due, 1):
            if unclaimed[count - 1].take_called > deadline:
                return refuted_by(part, METHOD, (unclaimed[:count], (cause,)))
    lives = [*matching.taken, *matching.claimed, *unclaimed]
    layers, violation = _nest(part, lives, matching.empty_takes)
    if violation is not None:
        return None if is_guess else refuted_by(part, METHOD, violation)
    order = _linearization(lives, layers, matching.empty_takes)
    return PartitionResult(part, True, METHOD, order=order) if is_linearization(part, order) else None


def _nest(
    part: Partition, lives: list[Lifetime], empty_takes: dict[int, float]
) -> tuple[list[_Layer], Violation | None]:
    """Return the layers, outer ones first, or a violation. A value whose push and pop overlap needs no layer."""
    if (violation := false_emptiness(part, lives, empty_takes)) is not None:
        return [], violation
    lives = sorted((life for life in lives if life.put_returned < life.take_called), key=lambda life: life.put_returned)
    starts = [life.put_returned for life in lives]
    positions = sorted({*starts, *(life.take_called for life in lives)})
    rank = {position: number for number, position in enumerate(positions)}
    spans = [(rank[life.put_returned], rank[life.take_called]) for life in lives]
    opened, closed = (np.bincount(ranks, minlength=len(rank)) for ranks in np.array(spans, int).reshape(-1, 2).T)
    stored = (opened - closed).cumsum(dtype=np.int32)  # the number of values between a position and the next
    pushed = np.array([life.put_called for life in lives])
    first_push = list(accumulate(pushed[::-1].tolist(), min))[::-1]  # among the values from each index on
    popped = np.array([min(life.take_returned, NEVER) for life in lives])
    layers = []
    waiting = occupied_intervals(lives)
    while waiting:
        start, end = waiting.pop()
        first, last = bisect_left(starts, start), bisect_left(starts, end)
        early = slice(first, bisect_left(first_push, start, first, last))
        bottom = first + int(np.where(pushed[early] < start, popped[early], _REMOVED).argmax())
        if popped[bottom] == _REMOVED or lives[bottom].take_returned < end:
            remaining = [lives[index] for index in range(first, last) if popped[index] != _REMOVED]
            return [], (covering(remaining, start, end), ())
        layers.append(_Layer(start, end, lives[bottom]))
        popped[bottom] = _REMOVED
        low, high = spans[bottom]
        stored[low:high] -= 1
        gaps = [rank[start] - 1, *((stored[low:high] == 0).nonzero()[0] + low).tolist(), rank[end]]
        waiting += [(positions[one + 1], positions[other]) for one, other in pairwise(gaps) if one + 1 < other]
    return layers, None


def _deadlines(part: Partition, matching: Matching, layers: Sequence[_Layer]) -> list[tuple[float, int]]:
    """Return for each unclaimed value a position by which it must be gone, and the pop that returns there.

    A value that is pushed during a layer lies above its bottom. Of the possible bottoms, that of the layer leaves last.
    """
    called, returned = part.intervals
    never = (inf, NO_TAKE)
    empty_calls = [called[take] for take in matching.empty_takes]
    emptied = list(accumulate(((returned[take], take) for take in reversed(matching.empty_takes)), min, initial=never))
    waiting = sorted(layers, key=lambda layer: layer.start)[::-1]
    around: list[tuple[float, tuple[float, int]]] = [(inf, never)]  # the ends and deadlines of nested layers
    deadlines = []
    for life in matching.unclaimed:
        while waiting and waiting[-1].start < life.put_called:
            layer = waiting.pop()
            while around[-1][0] < layer.start:
                around.pop()
            around.append((layer.end, min(around[-1][1], (layer.life.take_returned, layer.life.take))))
        innermost = bisect_left(around, -life.put_returned, key=lambda entry: -entry[0]) - 1
        later_empty_takes = len(empty_calls) - bisect_right(empty_calls, life.put_returned)
        deadlines.append(min(around[innermost][1], emptied[later_empty_takes]))
    return deadlines


def _linearization(lives: list[Lifetime], layers: list[_Layer], empty_takes: dict[int, float]) -> list[int]:
    """Push and pop each value at the ends of its layer. A value without a layer is popped right after its push."""
    steps = [(moment, 0, take) for moment, take in empty_moments(lives, empty_takes)]
    for depth, (start, end, life) in enumerate(layers):
        steps += [(start, depth, life.put), (end, -depth, life.take)]
    for number, life in enumerate(lives, 1):
        if life.take_called < life.put_returned:
            moment = max(life.put_called, life.take_called) + 0.5
            steps += [(moment, 2 * number, life.put), (moment, 2 * number + 1, life.take)]
    return [index for moment, _, index in sorted(steps) if moment != inf and index != NO_PUT]
