"""Locates the first return at which a rejected history stops being linearizable.

Linearizability is prefix-closed, so a binary search over prefixes finds that return.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from dscheck.base.limits import BudgetExhausted, WorkBudget
from dscheck.traces.events.arrays import Numbers, np
from dscheck.traces.histories.linearizability import native_search
from dscheck.traces.histories.linearizability.checker import decide
from dscheck.traces.histories.linearizability.partitioning import Partition
from dscheck.traces.histories.linearizability.result import PartitionResult
from dscheck.traces.histories.linearizability.shortcuts import shortcut_for

_WORK_PER_OPERATION = 15  # for building a prefix and running the special cases on it
_MAX_OPERATIONS_FOR_REASON = 50_000


def earlier_violations(results: Sequence[PartitionResult], budget: WorkBudget) -> Iterator[PartitionResult]:
    """Yield refutations that fail at earlier and earlier returns. The last one fails at the first impossible return.

    Args:
        results: the results of all partitions, of which one is refuted.
        budget: limits the work. A caller that is interrupted can use the last refutation that it received.

    Raises:
        BudgetExhausted: the budget ran out, so an even earlier return may be impossible.
    """
    while refuted := [result for result in results if result.linearizable is False]:
        first = best = min(refuted, key=_end_of_culprit)
        for best in _bisect(first, budget):
            yield best
        others = [result.part for result in results if result is not first and not result.linearizable]
        results = _decide_prefixes(others, _end_of_culprit(best), budget)


def with_reason(refuted: PartitionResult) -> PartitionResult:
    """Replace a refutation by the native search with that of a special case, which says more."""
    if refuted.method != native_search.METHOD:
        return refuted
    prefix, indices = refuted.part.prefix(_end_of_culprit(refuted))
    result = shortcut_for(prefix) if len(indices) <= _MAX_OPERATIONS_FOR_REASON else None
    return _reindex(result, refuted.part, indices) if result and result.linearizable is False else refuted


def _end_of_culprit(refuted: PartitionResult) -> float:
    return refuted.part.item(refuted.culprit).end


def _bisect(refuted: PartitionResult, budget: WorkBudget) -> Iterator[PartitionResult]:
    yield refuted
    part = refuted.part
    ends = part.ends[part.by_return()]

    def rank(index: int) -> int:
        return int(np.searchsorted(ends, part.item(index).end))

    low = refuted.explained
    high = len(ends) if refuted.failing is None else rank(refuted.failing)
    # The return that a special case blames, or at which the search stopped, is usually the first impossible one.
    blamed = rank(refuted.culprit)
    guesses = [blamed, blamed - 1] if refuted.conflicting else [low]
    while low < high:
        probe = next((guess for guess in guesses if low <= guess < high), (low + high) // 2)
        [result] = _decide_prefixes([part], ends.item(probe), budget)
        if result.linearizable:
            low = probe + 1
        else:
            low = max(low, result.explained)
            high = rank(result.culprit)
            yield result


def _decide_prefixes(parts: Sequence[Partition], end: float, budget: WorkBudget) -> list[PartitionResult]:
    """Decide the partitions up to a position, until one is refuted. The results refer to the whole partitions."""
    prefixes = [part.prefix(end) for part in parts]
    budget.spend(_WORK_PER_OPERATION * sum(len(indices) for _, indices in prefixes))
    results = decide([prefix for prefix, _ in prefixes], budget=budget)
    verdicts = {result.linearizable for result in results}
    if None in verdicts and False not in verdicts:
        raise BudgetExhausted
    return [
        _reindex(result, part, indices) for result, part, (_, indices) in zip(results, parts, prefixes, strict=True)
    ]


def _reindex(result: PartitionResult, part: Partition, indices: Numbers) -> PartitionResult:
    """Translate the result for a prefix, which consists of the operations at `indices`, to the whole partition."""
    if result.linearizable is not False:
        return PartitionResult(part, result.linearizable, result.method)
    failing = result.part.by_return().item(-1) if result.failing is None else result.failing
    conflicting = tuple(indices.item(index) for index in result.conflicting)
    return replace(result, part=part, conflicting=conflicting, failing=indices.item(failing))
