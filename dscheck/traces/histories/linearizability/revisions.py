"""Uses recorded revision numbers to find a linearization without a search.

Many stores return a revision, version or fencing token with each result. Sorting by it and replaying confirms a
correct history in O(n log n). An indeterminate operation has no revision, and is inserted where the next
operation needs it.

A store with wrong revisions can still be linearizable, so this method never refutes a history.
"""

from collections.abc import Sequence

from dscheck.traces.histories.linearizability.partitioning import Partition
from dscheck.traces.histories.linearizability.result import PartitionResult, is_linearization
from dscheck.traces.histories.models.object_type import Call, State

METHOD = "revisions of the operations"


def by_revision(part: Partition) -> PartitionResult | None:
    """Accept the history if every completed operation has a revision and their order is a linearization."""
    numbered: list[tuple[int, bool, int, int]] = []
    never_returned: dict[Call, list[int]] = {}
    for index, (item, operation) in enumerate(zip(part.items, part.operations, strict=True)):
        if item.returned is None:
            if not part.object.keeps_state(item.call):
                never_returned.setdefault(item.call, []).append(index)
        elif operation.revision is None:
            return None
        else:
            # Within a revision, the update precedes the reads that saw it.
            numbered.append((operation.revision, part.object.keeps_state(item.call), item.called, index))
    order = _replayed(part, [index for *_, index in sorted(numbered)], never_returned)
    return PartitionResult(part, True, METHOD, order=order) if order and is_linearization(part, order) else None


def _replayed(part: Partition, indices: Sequence[int], spare: dict[Call, list[int]]) -> tuple[int, ...]:
    """Replay operations, inserting spare ones where necessary. Return an empty order if one stays illegal."""
    states: tuple[State, ...] = (part.initial,)
    order: list[int] = []
    for index in indices:
        call = part.items[index].call
        after = part.after(states, call)
        if not after:
            for other, waiting in spare.items():
                between = part.after(states, other) if waiting else ()
                after = part.after(between, call)
                if after:
                    order.append(waiting.pop(0))
                    break
            else:
                return ()
        order.append(index)
        states = after
    return tuple(order)
