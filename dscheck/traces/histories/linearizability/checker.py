"""Decides the linearizability of each partition of a history, within a budget.

All but the shortest histories first get a native search of linear cost, which decides most partitions. The polynomial
special cases come next. The remaining partitions are searched in turns with growing budgets, so that a hard partition
cannot hide an easy refutation of another. The Python search takes the first turns of a very short history, and all
turns if the runtime is missing or cannot express the model.
"""

import time
from collections.abc import Sequence
from math import inf

from dscheck.base.limits import WorkBudget
from dscheck.traces.events.progress import report_progress
from dscheck.traces.histories.linearizability.partitioning import Partition
from dscheck.traces.histories.linearizability.result import PartitionResult

MAX_NODES = 5_000_000
NODES_BEFORE_NATIVE = 1_600
NODES_IN_FIRST_TURN = 200
GROWTH_PER_TURN = 8
NODES_BETWEEN_CLOCK_READS = 500
_OPERATIONS_BETWEEN_REPORTS = 20_000
_NODES_BETWEEN_REPORTS = 10_000


def decide(
    parts: Sequence[Partition],
    *,
    nodes: int = MAX_NODES,
    seconds: float | None = None,
    shortcuts: bool = True,
    budget: WorkBudget | None = None,
    native: bool = True,
) -> list[PartitionResult]:
    """Return a result for each partition. Once one is refuted, others may be left undecided.

    Args:
        parts: the independent objects of a history.
        nodes: the maximum number of search nodes per partition.
        seconds: the time limit for all partitions together.
        shortcuts: try the polynomial special cases before searching.
        budget: is charged for the work of the searches.
        native: use the runtime where it applies.

    Raises:
        BudgetExhausted: the work budget ran out.
    """
    from dscheck.traces.histories.linearizability.native_search import NATIVE_FROM, search_natively

    deadline = inf if seconds is None else time.monotonic() + seconds
    results = [PartitionResult(part, None, "search") for part in parts]
    native = native and any(part.object.is_native for part in parts)
    is_long = sum(len(part) for part in parts) >= NATIVE_FROM
    if native and is_long and shortcuts:
        first_turn = search_natively(parts, nodes, deadline=deadline, budget=budget, first_turn_only=True)
        native = first_turn is not None
        results = first_turn or results
    if shortcuts and _undecided(results):
        _try_shortcuts(results)
    if native and not is_long:
        _search_in_python(results, min(NODES_BEFORE_NATIVE, nodes), budget, deadline)
    if native and (undecided := _undecided(results)):
        searched = search_natively([parts[number] for number in undecided], nodes, deadline=deadline, budget=budget)
        if searched is not None:
            for number, result in zip(undecided, searched, strict=True):
                results[number] = result
            return results
    _search_in_python(results, nodes, budget, deadline)
    return results


def _undecided(results: Sequence[PartitionResult]) -> list[int]:
    """Return the indices of the partitions that still matter: the undecided ones, unless one is refuted."""
    if any(result.linearizable is False for result in results):
        return []
    return [number for number, result in enumerate(results) if result.linearizable is None]


def _try_shortcuts(results: list[PartitionResult]) -> None:
    from dscheck.traces.histories.linearizability.shortcuts import shortcut_for

    undecided = _undecided(results)
    total = sum(len(results[number].part) for number in undecided)
    done = reported = 0
    for number in undecided:
        results[number] = shortcut_for(results[number].part) or results[number]
        if results[number].linearizable is False:
            return
        done += len(results[number].part)
        if done - reported >= _OPERATIONS_BETWEEN_REPORTS:
            report_progress("operations tested without a search", done, total)
            reported = done


def _search_in_python(
    results: list[PartitionResult], max_nodes: int, budget: WorkBudget | None, deadline: float
) -> None:
    """Search in turns, until each partition is decided or has this many nodes, or until one is refuted."""
    from dscheck.traces.histories.linearizability.search import LinearizationSearch

    searches: dict[int, LinearizationSearch] = {}
    limit = total = 0
    while limit < max_nodes and (undecided := _undecided(results)):
        limit = min(max(limit * GROWTH_PER_TURN, NODES_IN_FIRST_TURN), max_nodes)
        for number in undecided:
            search = searches.pop(number, None) or LinearizationSearch(results[number].part, budget)
            while search.verdict is None and search.nodes < limit and time.monotonic() < deadline:
                before = search.nodes
                search.run(min(NODES_BETWEEN_CLOCK_READS, limit - before))
                total += search.nodes - before
                if total % _NODES_BETWEEN_REPORTS < search.nodes - before:
                    report_progress("search nodes", total)
            results[number] = search.result()
            if search.verdict is False or time.monotonic() >= deadline:
                return
            if search.verdict is None:
                searches[number] = search
