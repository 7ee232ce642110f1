"""Shrinks a non-linearizable history to a few operations that prove the violation.

Deleting operations is unsound: without a write, its readers become invalid. Only read-only and irrelevant
operations are therefore dropped. Any other is relaxed: it may take effect at any time after its invocation, or
never, and in a finite model repeatedly. Relaxation only adds linearizations, so the operations that remain
required refute the real history too.
"""

from bisect import bisect_left
from collections.abc import Callable, Sequence
from contextlib import suppress
from itertools import filterfalse, islice

from dscheck.base.limits import BudgetExhausted, WorkBudget
from dscheck.base.record import record
from dscheck.traces.events.arrays import grouped_order, np
from dscheck.traces.histories.linearizability.native_search import NativeTrials
from dscheck.traces.histories.linearizability.partitioning import Partition
from dscheck.traces.histories.linearizability.problem import EncodedHistory, Prunings
from dscheck.traces.histories.linearizability.result import PartitionResult
from dscheck.traces.histories.linearizability.search import LinearizationSearch
from dscheck.traces.histories.models.object_type import Item, State

NODES_PER_TRIAL = 2_000
NODES_FOR_FULL_HISTORY = 50_000
_NATIVE_NODE_FACTOR = 10  # The native search counts more of its nodes, and they are far cheaper.
_WORK_PER_NATIVE_TRIAL = 100
_WORK_FOR_ATTEMPTS = 100_000
_SHORT_HISTORY = 6  # operations, few enough to try all their orders


@record
class Attempt:
    """A legal sequence of operations after which a required operation is illegal.

    Attributes:
        order: the indices of the operations.
        state: the state after them.
        refused: the index of the operation that must take effect next but cannot.
    """

    order: Sequence[int]
    state: State
    refused: int


@record
class Contradiction:
    """Operations that cannot all have happened as recorded, whatever the other operations did.

    Attributes:
        operations: their indices, in the order of their returns.
        helpers: the relaxed operations that may have taken effect before the last return.
        attempts: the longest legal sequences, one per final state.
        minimal: shrinking ran to completion within its budget.
    """

    operations: tuple[int, ...]
    helpers: tuple[int, ...]
    attempts: tuple[Attempt, ...]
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
    contradiction = _Shrinking(part, budget, repeatable=True).shrink(by_return) if part.object.finite else None
    return contradiction or _Shrinking(part, budget, repeatable=False).shrink(by_return)


def minimize(kept: list[int], suffice: Callable[[list[int]], bool]) -> list[int]:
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
    def __init__(self, part: Partition, budget: WorkBudget, *, repeatable: bool) -> None:
        self._part = part
        self._budget = budget
        self._repeatable = repeatable
        self._smallest: list[int] = []
        self._helpers: tuple[int, ...] = ()
        self._native = NativeTrials.of(part)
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
        if not self._smallest:
            return None
        attempts: tuple[Attempt, ...] = ()
        self._budget = WorkBudget(_WORK_FOR_ATTEMPTS)
        with suppress(BudgetExhausted):
            attempts = self._attempts(self._smallest)
        return Contradiction(tuple(self._smallest), self._helpers, attempts, minimal)

    def _attempts(self, kept: list[int]) -> tuple[Attempt, ...]:
        """Find the longest legal sequences without look-ahead, or else one sequence of all but the last operation."""
        search, indices = self._search(kept, Prunings(look_ahead=1, foresight=False), NODES_PER_TRIAL)
        problem = search.problem
        if search.verdict is None and search.deepest < len(problem.windows) - 1 and len(kept) > 1:
            without, indices = self._search(kept[:-1], Prunings(), NODES_PER_TRIAL)
            if without.verdict:
                steps = without.witness()
                order = tuple(indices[step.item] for step in steps)
                return (Attempt(order, without.problem.states[steps[-1].state], kept[-1]),)
        refused = indices[problem.windows[search.deepest].item]
        attempts: dict[int, Attempt] = {}
        for node in search.stuck:
            if node[1] not in attempts:
                order = tuple(indices[step.item] for step in search.order_to(node))
                attempts[node[1]] = Attempt(order, problem.states[node[1]], refused)
        return tuple(attempts.values())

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
        if self._native is None:
            search, indices = self._search(required, Prunings(), nodes)
            helpers = sorted(set(indices) - set(required))
            is_refuted = search.verdict is False
        else:
            helpers = self._relaxed(required)
            self._budget.spend(_WORK_PER_NATIVE_TRIAL + len(required))
            nodes *= _NATIVE_NODE_FACTOR
            is_refuted = self._native.refute(required, helpers, nodes, self._budget, repeatable=self._repeatable)
        if is_refuted:
            self._smallest = list(required)
            self._helpers = tuple(helpers)
        return is_refuted

    def _search(
        self, required: Sequence[int], prunings: Prunings, nodes: int
    ) -> tuple[LinearizationSearch, tuple[int, ...]]:
        """Search with only some operations required. Also return the indices of the operations that take part."""
        part = self._part
        items = {index: part.item(index) for index in required}
        for index in self._relaxed(required):
            items[index] = Item(part.calls[part.kinds.item(index)], part.called.item(index), None, self._repeatable)
        indices = sorted(items)
        search = LinearizationSearch(
            EncodedHistory(part.object, part.initial, [items[index] for index in indices], prunings, self._budget)
        )
        search.run(nodes)
        return search, tuple(indices)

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
