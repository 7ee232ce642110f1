"""The result for one object, and independent validation of a proposed linearization."""

from collections.abc import Sequence

from dscheck.base.record import record
from dscheck.traces.events.arrays import np
from dscheck.traces.events.history import NEVER
from dscheck.traces.histories.linearizability.partitioning import Partition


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

    @property
    def culprit(self) -> int:
        """The index of the operation that a refutation blames."""
        if self.failing is not None:
            return self.failing
        returned = [index for index in self.conflicting if self.part.item(index).returned is not None]
        return max(returned or range(len(self.part)), key=lambda index: self.part.item(index).returned or -1)


def is_linearization(part: Partition, order: Sequence[int]) -> bool:
    """Whether an order contains every completed operation exactly once, respects real time, and is legal."""
    order = np.asarray(order, int).data
    uses = np.bincount(order, minlength=len(part))
    if (uses > 1).any() or (uses < (part.ends != NEVER)).any():
        return False
    return real_time_violation(part, order) is None and part.object.is_legal(part.initial, part.calls_at(order))


def real_time_violation(part: Partition, order: Sequence[int]) -> tuple[int, int] | None:
    """Return two positions in the order whose operations happened strictly the other way round, or None."""
    indices = np.asarray(order, int)
    called = part.called[indices]
    too_late = np.flatnonzero(part.ends[indices] < np.maximum.accumulate(called))
    return (int(called[: too_late[0]].argmax()), int(too_late[0])) if len(too_late) else None


def verdict_of(results: Sequence[PartitionResult]) -> bool | None:
    """Return whether all partitions are linearizable; None if that is undecided."""
    verdicts = {result.linearizable for result in results}
    return False if False in verdicts else None if None in verdicts else True
