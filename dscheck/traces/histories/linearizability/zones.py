"""An O(n log n) linearizability test for registers whose written values are unique.

The zone of a value spans from the first return to the last invocation among the operations that write and read
it. The operations on one value are linearized together, and the values in the order of their zones. See Gibbons &
Korach, *Testing Shared Memories* (1997).

A successful compare-and-set links two values. A chain of linked values starts with a write and has one zone. An
indeterminate operation takes part only if its value was observed.
"""

import itertools
from collections.abc import Hashable, Iterable, Sequence
from typing import Any

from dscheck.traces.events.arrays import np
from dscheck.traces.events.history import NEVER
from dscheck.traces.histories.linearizability.partitioning import Partition
from dscheck.traces.histories.linearizability.result import PartitionResult, is_linearization, real_time_violation
from dscheck.traces.histories.models.registers import EMPTY, Cell, Written

METHOD = "zones of unique written values"
INITIAL = -1  # a virtual write of the initial value, before all operations


class Chains:
    """Sequences of operations that nothing can interrupt: a write, the updates that build on it, and their reads.

    Attributes:
        readers: for an update, the reads that see it last, in invocation order.
        following: for an update, the one that builds on it.
        revealed_by: for an update, a completed operation that shows that it took effect.
    """

    def __init__(self, part: Partition, method: str) -> None:
        self._part = part
        self._method = method
        self.readers: dict[int, list[int]] = {}
        self.following: dict[int, int] = {}
        self.revealed_by: dict[int, int] = {}

    def refuted(self, *operations: int) -> PartitionResult:
        """Return the refutation by some operations, and by those that reveal them."""
        named = {shown for one in operations for shown in (one, self.revealed_by.get(one, one))}
        completed = sorted(one for one in named if one != INITIAL and self._part.ends[one] != NEVER)
        return PartitionResult(self._part, False, self._method, conflicting=tuple(completed))

    def decide(self, heads: Iterable[int]) -> PartitionResult | None:
        """Decide whether the chain of `INITIAL`, and then those of some updates, can be linearized in some order."""
        part = self._part
        initial = self._chain(INITIAL)[1:]
        others = [self._chain(head) for head in heads if head in self.revealed_by or part.ends.item(head) != NEVER]
        sizes = np.fromiter(map(len, others), int)
        members = np.fromiter(itertools.chain.from_iterable(others), int)
        first_returns = np.minimum.reduceat(part.ends[members], sizes.cumsum() - sizes, dtype=int)
        last_calls = np.maximum.reduceat(part.called[members], sizes.cumsum() - sizes, dtype=int)
        # A chain must precede another if its first return precedes the other's last invocation. Unless the converse is
        # true too, the sum of its two positions is then smaller. So this order respects real time if any does.
        ranked = members[np.argsort((first_returns + last_calls).repeat(sizes), kind="stable")]
        order = np.concatenate([np.array(initial, int), ranked]).data
        if (positions := real_time_violation(part, order)) is None:
            return PartitionResult(part, True, self._method, order=order) if is_linearization(part, order) else None
        operations = [order[position] for position in positions]
        if len(clashing := [chain for chain in (initial, *others) if any(one in chain for one in operations)]) > 1:
            for chain in clashing:
                operations += chain[0], min(chain, key=part.ends.item), max(chain, key=part.called.item)
        return self.refuted(*operations)

    def _chain(self, update: int | None) -> list[int]:
        operations = []
        while update is not None:
            operations.append(update)
            operations += self.readers.get(update, ())
            update = self.following.get(update)
        return operations


def unique_writes(part: Partition) -> PartitionResult | None:
    """Decide a register history with unique values and no failed comparison. Return None for any other history."""
    if not isinstance(part.object, Cell):
        return None
    calls = part.calls_at(range(len(part)))
    if (writers := _writers(part, calls)) is None:
        return None
    chains = Chains(part, METHOD)
    for completed in np.flatnonzero(part.ends != NEVER).tolist():
        operation = completed
        while operation not in chains.revealed_by:  # from an operation to the one whose value it needs
            chains.revealed_by[operation] = completed
            if operation == INITIAL or calls[operation].function == "write":
                break
            source = writers.get(_needed(calls[operation]))
            if source is None or chains.revealed_by.get(source) == completed:  # no writer, or a cycle
                return chains.refuted(operation)
            if part.object.keeps_state(calls[operation]):
                chains.readers.setdefault(source, []).append(operation)
            elif chains.following.setdefault(source, operation) != operation:
                return chains.refuted(operation, chains.following[source])
            operation = source
    return chains.decide(index for index, call in enumerate(calls) if call.function == "write")


def _needed(call: Any) -> Hashable:
    """Return the value that a read or a compare-and-set needs to find."""
    value: Hashable = call.result if call.function == "read" else call.argument[0]
    return value


def _writers(part: Partition, calls: Sequence[Any]) -> dict[Hashable, int] | None:
    """Return the only possible source of each value, or None if this method does not apply."""
    writers = {part.initial: INITIAL}
    for index, call in enumerate(calls):
        if call.function not in ("read", "write", "cas") or call.result is False:
            return None
        if not part.object.keeps_state(call):
            value = call.argument[1] if call.function == "cas" else call.argument
            if value is Written.NIL or writers.setdefault(value, index) != index:
                return None
    # A cell that is unwritten, initially or after a delete, can be read as any empty value.
    if None in writers:
        for empty in {_needed(call) for call in calls if call.function != "write"}.intersection(EMPTY):
            if writers.setdefault(empty, writers[None]) != writers[None]:
                return None
    return writers
