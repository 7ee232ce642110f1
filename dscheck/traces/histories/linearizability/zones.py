"""An O(n log n) linearizability test for registers whose written values are unique.

The zone of a value spans from the first return to the last invocation among the operations that write and read
it. If the return comes first, the register holds the value throughout this forward zone, so two forward zones
must not overlap. A backward zone must not lie inside a forward zone. See Gibbons & Korach, *Testing Shared
Memories* (1997).

A successful compare-and-set links two values. A chain of linked values starts with a write and has one zone. An
indeterminate operation takes part only if its value was observed.
"""

from bisect import bisect_right
from collections.abc import Callable, Hashable, Iterable, Sequence
from dataclasses import field
from itertools import pairwise
from operator import itemgetter
from typing import Any, NamedTuple

from dscheck.base.record import record
from dscheck.traces.histories.linearizability.partitioning import Partition
from dscheck.traces.histories.linearizability.result import PartitionResult, is_linearization
from dscheck.traces.histories.models.registers import EMPTY, Written

METHOD = "zones of unique written values"
OBJECTS = frozenset({"register", "cas-register", "kv"})
INITIAL = -1  # a virtual write of the initial value, before all operations


class _Zone(NamedTuple):
    """The operations on a chain of values, in order. `first` returned first, and `last` was invoked last."""

    returned: float
    called: float
    first: int
    last: int
    operations: Sequence[int]

    def boundaries(self) -> tuple[int, ...]:
        """Return the write and the operations that delimit the zone."""
        return self.operations[0], self.first, self.last


@record
class _Uses:
    """For each value: its writer, its readers, and the compare-and-set operations that replace it."""

    writer: dict[Hashable, int]
    readers: dict[Hashable, list[int]] = field(default_factory=dict)
    replacers: dict[Hashable, list[int]] = field(default_factory=dict)


def unique_writes(part: Partition) -> PartitionResult | None:
    """Decide a register history with unique values and no failed comparison. Return None for any other history."""
    if part.object.name not in OBJECTS:
        return None
    uses = _uses(part)
    if uses is None:
        return None
    unwritten = next((operation for value, operation in _needs(part, uses) if value not in uses.writer), None)
    if unwritten is not None:
        return PartitionResult(part, False, METHOD, conflicting=(_seen(part, uses, unwritten),))
    kept = _taking_part(part, uses)
    chains: list[list[int]] = []
    placed: set[int] = set()
    for value, writer in uses.writer.items():
        if writer in kept and (writer == INITIAL or part.items[writer].call.function == "write"):
            chain = _chain(part, uses, kept, value)
            if isinstance(chain, PartitionResult):
                return chain
            placed.update(chain)
            chains.append(chain)
    cycle = [operation for operation in kept if operation not in placed]
    if cycle:  # These compare-and-set operations depend on each other in a cycle.
        return PartitionResult(
            part, False, METHOD, conflicting=tuple(sorted({_seen(part, uses, operation) for operation in cycle}))
        )
    return order_chains(part, chains, METHOD, lambda operation: [_seen(part, uses, operation)])


def _uses(part: Partition) -> _Uses | None:
    """Index the operations by value. Return None if this method does not apply."""
    uses = _Uses({part.initial: INITIAL})
    for index, item in enumerate(part.items):
        call = item.call
        if call.function == "read":
            uses.readers.setdefault(call.result, []).append(index)
            continue
        if call.function not in ("write", "cas") or call.result is False:
            return None
        argument: Any = call.argument
        new = argument
        if call.function == "cas":
            compared, new = argument
            if compared == new:
                if item.returned is not None:
                    uses.readers.setdefault(new, []).append(index)
                continue
            uses.replacers.setdefault(compared, []).append(index)
        if new in uses.writer:
            return None
        uses.writer[new] = index
    if Written.NIL in uses.writer:
        return None
    # The argument needs each read to have one possible source. A cell that is unwritten, initially or after a delete,
    # can be read as any empty value.
    for empty in EMPTY[1:] if None in uses.writer else ():
        if empty in uses.replacers or (empty in uses.readers and empty in uses.writer):
            return None
        if empty in uses.readers:
            uses.readers.setdefault(None, []).extend(uses.readers.pop(empty))
    return uses


def _needs(part: Partition, uses: _Uses) -> list[tuple[Hashable, int]]:
    """Return the values that completed operations observe, each with such an operation."""
    observed = [(value, reads[0]) for value, reads in uses.readers.items()]
    for value, replacers in uses.replacers.items():
        observed += [(value, operation) for operation in replacers if part.items[operation].returned is not None]
    return observed


def _taking_part(part: Partition, uses: _Uses) -> set[int]:
    """Return the completed writers, and transitively the indeterminate writers whose values were observed."""
    kept = {INITIAL}
    kept.update(
        operation for operation in uses.writer.values() if operation >= 0 and part.items[operation].returned is not None
    )
    waiting = [value for value, _ in _needs(part, uses)]
    while waiting:
        writer = uses.writer.get(waiting.pop(), INITIAL)
        if writer not in kept:
            kept.add(writer)
            argument: Any = part.items[writer].call.argument
            if part.items[writer].call.function == "cas":
                waiting.append(argument[0])
    return kept


def _chain(part: Partition, uses: _Uses, kept: set[int], value: Hashable) -> list[int] | PartitionResult:
    """Return the ordered operations on the chain that starts with a value, or a refutation."""
    chain = [uses.writer[value]]
    while True:
        chain += sorted(uses.readers.get(value, ()))
        replacers = [operation for operation in uses.replacers.get(value, ()) if operation in kept]
        if len(replacers) > 1:
            return PartitionResult(
                part,
                False,
                METHOD,
                conflicting=tuple(sorted({_seen(part, uses, operation) for operation in replacers[:2]})),
            )
        if not replacers:
            break
        chain += replacers
        argument: Any = part.items[replacers[0]].call.argument
        value = argument[1]
    return chain


def _seen(part: Partition, uses: _Uses, index: int) -> int:
    """Return the operation if it completed, or else a completed operation that observed its effect."""
    while index >= 0 and part.items[index].returned is None:
        argument: Any = part.items[index].call.argument
        value = argument[1] if part.items[index].call.function == "cas" else argument
        if value in uses.readers:
            return uses.readers[value][0]
        replacers = uses.replacers.get(value)
        if not replacers:
            break
        index = next((operation for operation in replacers if part.items[operation].returned is not None), replacers[0])
    return index


def order_chains(
    part: Partition, chains: Iterable[Sequence[int]], method: str, evidence: Callable[[int], Iterable[int]]
) -> PartitionResult | None:
    """Decide whether sequences of operations can be linearized one after the other, each without interruption.

    Args:
        part: the history.
        chains: the sequences. That which begins with `INITIAL` must come first.
        method: the name of the calling method.
        evidence: returns the completed operations that show that an operation took effect at its place in a chain.
    """

    def refuted(*operations: int) -> PartitionResult:
        named = {shown for operation in operations if operation != INITIAL for shown in evidence(operation)}
        return PartitionResult(part, False, method, conflicting=tuple(sorted(named)))

    # `INITIAL` indexes the last entry.
    called, returned = [*part.intervals[0], -2], [*part.intervals[1], -1]
    zones = []
    for chain in chains:
        first = last = chain[0]
        earliest, latest = returned[first], called[last]
        for operation in chain:
            end = returned[operation]
            if end < latest:
                return refuted(operation, last)
            if end < earliest:
                first, earliest = operation, end
            if called[operation] > latest:
                last, latest = operation, called[operation]
        zones.append(_Zone(earliest, latest, first, last, chain))
    forward = sorted(zone for zone in zones if zone.returned < zone.called)
    for one, next_one in pairwise(forward):
        if next_one.returned < one.called:
            return refuted(*one.boundaries(), *next_one.boundaries())
    starts = [zone.returned for zone in forward]
    placed = [(zone.returned, 0, zone.operations) for zone in forward]
    for zone in zones:
        if zone.returned < zone.called:
            continue
        point = zone.called
        before = bisect_right(starts, point) - 1
        if before >= 0 and forward[before].called > point:
            if zone.returned < forward[before].called:
                return refuted(*forward[before].boundaries(), *zone.boundaries())
            point = forward[before].called
        placed.append((point, 1, zone.operations))
    placed.sort(key=itemgetter(0, 1))
    order = [index for _, _, chain in placed for index in chain if index != INITIAL]
    return PartitionResult(part, True, method, order=order) if is_linearization(part, order) else None
