"""The result for one object, and independent validation of a proposed linearization."""

from collections.abc import Iterable, Sequence

from dscheck.record import record
from dscheck.traces.events.history import NEVER
from dscheck.traces.histories.linearizability.partitioning import Partition
from dscheck.traces.histories.models.object_type import State


@record
class PartitionResult:
    """The result for one object. Operations are given as indices into the partition.

    Attributes:
        linearizable: None if undecided.
        method: `search`, or the name of the special case that decided.
        order: a linearization, if there is one.
        conflicting: the operations that a special case found to be contradictory.
        failing: an operation at whose return the history is already not linearizable, if one is known.
        nodes: the number of search nodes visited.
        explained: the number of returns up to which the history is known to be linearizable.
        reason: a sentence that justifies a refutation, if the method provides one.
        states: some states in which the search found the failing operation illegal. On request, the native search
            gives the state after each operation of `order` instead.
    """

    part: Partition
    linearizable: bool | None
    method: str
    order: Sequence[int] = ()
    conflicting: tuple[int, ...] = ()
    failing: int | None = None
    nodes: int = 0
    explained: int = 0
    reason: str = ""
    states: Sequence[State] = ()

    @property
    def culprit(self) -> int:
        """The index of the operation that a refutation blames."""
        if self.failing is not None:
            return self.failing
        returned = [index for index in self.conflicting if self.part.item(index).returned is not None]
        return last_to_return(self.part, returned or range(len(self.part)))

    @property
    def returns(self) -> int:
        """The number of operations that returned."""
        return int((self.part.ends != NEVER).sum())


def last_to_return(part: Partition, indices: Iterable[int]) -> int:
    """Return the index of the operation that returned last among the given ones."""
    return max(indices, key=lambda index: part.item(index).returned or -1)


def is_linearization(part: Partition, order: Sequence[int]) -> bool:
    """Whether an order contains every completed operation exactly once, respects real time, and is legal."""
    seen = set(order)
    if len(seen) != len(order):
        return False
    if any(item.returned is not None and index not in seen for index, item in enumerate(part.items)):
        return False
    return real_time_violation(part, order) is None and _legal(part, order)


def real_time_violation(part: Partition, order: Sequence[int]) -> tuple[int, int] | None:
    """Return two positions in the order whose operations happened strictly the other way round, or None."""
    latest = -1  # the position of the latest invocation so far
    for position, index in enumerate(order):
        item = part.items[index]
        if latest >= 0 and item.returned is not None and item.returned < part.items[order[latest]].called:
            return latest, position
        if latest < 0 or item.called > part.items[order[latest]].called:
            latest = position
    return None


def _legal(part: Partition, order: Sequence[int]) -> bool:
    states: set[State] = {part.initial}
    for index in order:
        states = {after for state in states for after in part.object.step(state, part.items[index].call)}
        if not states:
            return False
    return True
