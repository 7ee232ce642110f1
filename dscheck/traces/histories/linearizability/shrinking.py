"""Shrinks a non-linearizable history to a few operations that prove the violation.

Deleting operations is unsound: without a write, its readers become invalid. Only read-only and irrelevant
operations are therefore dropped. Any other is relaxed: it may take effect at any time after its invocation, or
never, and in the native search repeatedly. Relaxation only adds linearizations, so the operations that remain
required refute the real history too.
"""

from bisect import bisect_left
from collections.abc import Callable, Sequence
from contextlib import suppress
from itertools import filterfalse, islice

from dscheck.base.limits import BudgetExhausted, WorkBudget
from dscheck.base.record import record
from dscheck.traces.events.arrays import grouped_order, np
from dscheck.traces.events.history import NEVER
from dscheck.traces.histories.linearizability.native_search import NativeTrials
from dscheck.traces.histories.linearizability.partitioning import Partition
from dscheck.traces.histories.linearizability.result import PartitionResult
from dscheck.traces.histories.linearizability.search import LinearizationSearch

NODES_PER_TRIAL = 2_000
NODES_FOR_FULL_HISTORY = 50_000
_NATIVE_NODE_FACTOR = 10  # The native search counts more of its nodes, and they are far cheaper.
_WORK_PER_NATIVE_TRIAL = 100
_SHORT_HISTORY = 6  # operations, few enough to try all their orders


@record
class Contradiction:
    """Operations that cannot all have happened as recorded, whatever the other operations did.

    Attributes:
        operations: their indices, in the order of their returns.
        minimal: shrinking ran to completion within its budget.
    """

    operations: tuple[int, ...]
    minimal: bool


def shrink_refutation(refuted: PartitionResult, budget: WorkBudget) -> Contradiction | None:
    """Reduce a refutation to a few operations. Return None if that fails within the budget, or is not worth trying."""
    part = refuted.part
    end = part.item(refuted.culprit).end
    returned = np.flatnonzero(part.ends <= end).data
    if refuted.reason and not part.object.finite and len(returned) > _SHORT_HISTORY:
        return None  # The refutation is already small, and a search over growing states would be expensive.
    suspects = sorted({refuted.culprit, *(index for index in refuted.conflicting if part.item(index).end <= end)})
    contradiction = shrink(part, suspects, budget) if refuted.conflicting else None
    return contradiction or shrink(part, returned, budget)


def shrink(part: Partition, candidates: Sequence[int], budget: WorkBudget | None = None) -> Contradiction | None:
    """Find a small contradictory subset of the candidates by delta debugging (Zeller & Hildebrandt 2002).

    Args:
        part: a history that is not linearizable.
        candidates: the indices of operations that returned.
        budget: when it runs out, the smallest contradiction so far is returned.

    Returns:
        None if the candidates could not be shown to be contradictory.
    """
    budget = budget or WorkBudget()
    indices = np.asarray(candidates, np.int64)
    by_return = indices[np.argsort(part.ends[indices], kind="stable")].data
    native = NativeTrials.of(part)
    contradiction = (
        native and part.object.finite and _Shrinking(part, budget, native, repeatable=True).shrink(by_return)
    )
    return contradiction or _Shrinking(part, budget, native, repeatable=False).shrink(by_return)


def minimize[Element](kept: list[Element], suffice: Callable[[list[Element]], bool]) -> list[Element]:
    """Remove chunks of decreasing size from a list, as long as the remainder still suffices."""
    size = max(len(kept) // 2, 1)
    while True:
        start = 0
        while start < len(kept):
            fewer = kept[:start] + kept[start + size :]
            if fewer and suffice(fewer):
                kept = fewer
            else:
                start += size
        if size == 1:
            return kept
        size //= 2


class _Shrinking:
    def __init__(self, part: Partition, budget: WorkBudget, native: NativeTrials | None, *, repeatable: bool) -> None:
        self._part = part
        self._budget = budget
        self._repeatable = repeatable
        self._smallest: list[int] = []
        self._native = native
        calls, kinds = part.distinct_calls
        ends = np.bincount(kinds).cumsum().tolist()
        by_kind = grouped_order(kinds, len(calls)).data
        self._updates = [
            (call, by_kind[start:end])
            for call, start, end in zip(calls, [0, *ends], ends, strict=False)
            if not part.object.keeps_state(call)
        ]

    def shrink(self, candidates: Sequence[int]) -> Contradiction | None:
        minimal = False
        with suppress(BudgetExhausted):
            if (suffix := self._latest(candidates)) is not None:
                minimize(suffix, self._is_impossible)
                minimal = True
        return Contradiction(tuple(self._smallest), minimal) if self._smallest else None

    def _latest(self, candidates: Sequence[int]) -> list[int] | None:
        """Return the shortest contradictory suffix of the candidates, among lengths that are powers of two."""
        count = 1
        while True:
            latest = list(candidates[-count:])
            if self._is_impossible(latest, last_chance=count >= len(candidates)):
                return latest
            if count >= len(candidates):
                return None
            count *= 2

    def _is_impossible(self, required: Sequence[int], *, last_chance: bool = False) -> bool:
        nodes = NODES_FOR_FULL_HISTORY if last_chance else NODES_PER_TRIAL
        helpers = self._relaxed(required)
        if self._native is None:
            indices = np.sort([*required, *helpers])
            trial = self._part.select(indices)
            trial.ends[indices.searchsorted(helpers)] = NEVER
            is_refuted = LinearizationSearch(trial, self._budget).run(nodes) is False
        else:
            self._budget.spend(_WORK_PER_NATIVE_TRIAL + len(required))
            nodes *= _NATIVE_NODE_FACTOR
            is_refuted = self._native.refute(required, helpers, nodes, self._budget, repeatable=self._repeatable)
        if is_refuted:
            self._smallest = list(required)
        return is_refuted

    def _relaxed(self, required: Sequence[int]) -> list[int]:
        """Return the other updates that may take effect before the last required operation returns."""
        part = self._part
        required_set = set(required)
        needed = part.calls_at(required)
        invoked = bisect_left(part.called.data, max(map(part.ends.item, required)))
        self._budget.spend(len(self._updates) * (1 + len(required) // 16))
        relaxed: list[int] = []
        for call, equal in self._updates:
            if equal[0] < invoked and part.object.helps(call, needed, part.initial):
                others = filterfalse(required_set.__contains__, equal[: bisect_left(equal, invoked)])
                relaxed += islice(others, 1) if self._repeatable else others  # The earliest stands for all equal calls.
        self._budget.spend(len(relaxed))
        return sorted(relaxed)
