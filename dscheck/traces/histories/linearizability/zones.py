"""An O(n log n) linearizability test for registers whose written values are unique.

The zone of a value spans from the first return to the last invocation among the operations that write and read
it. The operations on one value are linearized together, and the values in the order of their zones. See Gibbons &
Korach, *Testing Shared Memories* (1997).

A successful compare-and-set links two values. A chain of linked values starts with a write and has one zone. An
indeterminate operation takes part only if its value was observed.
"""

import itertools
from collections.abc import Callable, Hashable, Iterable, Sequence
from dataclasses import field
from typing import Any

from dscheck.base.record import record
from dscheck.traces.events.arrays import np
from dscheck.traces.histories.linearizability.partitioning import Partition
from dscheck.traces.histories.linearizability.result import PartitionResult, is_linearization, real_time_violation
from dscheck.traces.histories.models.registers import EMPTY, Written

METHOD = "zones of unique written values"
OBJECTS = frozenset({"register", "cas-register", "kv"})
INITIAL = -1  # a virtual write of the initial value, before all operations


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
        return _refuted(part, uses, [unwritten])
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
    if cycle := kept - placed:  # These compare-and-set operations depend on each other in a cycle.
        return _refuted(part, uses, cycle)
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
            return _refuted(part, uses, replacers[:2])
        if not replacers:
            break
        chain += replacers
        argument: Any = part.items[replacers[0]].call.argument
        value = argument[1]
    return chain


def _refuted(part: Partition, uses: _Uses, operations: Iterable[int]) -> PartitionResult:
    seen = {_seen(part, uses, operation) for operation in operations}
    return PartitionResult(part, False, METHOD, conflicting=tuple(sorted(seen)))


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
        chains: the sequences. The first begins with `INITIAL`, and stays first.
        method: the name of the calling method.
        evidence: returns the completed operations that show that an operation took effect at its place in a chain.
    """
    initial, *others = chains
    sizes = np.fromiter(map(len, others), int)
    members = np.fromiter(itertools.chain.from_iterable(others), int)
    first_returns = np.minimum.reduceat(part.ends[members], sizes.cumsum() - sizes, dtype=int)
    last_calls = np.maximum.reduceat(part.called[members], sizes.cumsum() - sizes, dtype=int)
    # A chain must precede another if its first return precedes the other's last invocation. Unless the converse is true
    # too, the sum of its two positions is then smaller. So this order respects real time if any does.
    ranked = members[np.argsort((first_returns + last_calls).repeat(sizes), kind="stable")]
    order = np.concatenate([np.array(initial[1:], int), ranked]).data
    if (positions := real_time_violation(part, order)) is None:
        return PartitionResult(part, True, method, order=order) if is_linearization(part, order) else None
    operations = [order[position] for position in positions]
    if len(clashing := [chain for chain in (initial[1:], *others) if any(one in chain for one in operations)]) > 1:
        for chain in clashing:
            operations += chain[0], min(chain, key=part.ends.item), max(chain, key=part.called.item)
    named = {shown for operation in operations for shown in evidence(operation)}
    return PartitionResult(part, False, method, conflicting=tuple(sorted(named)))
