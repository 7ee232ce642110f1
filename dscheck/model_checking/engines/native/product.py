"""Lets the runtime search the product of the recorded graph and an automaton, as `search.product` does in Python."""

import ctypes
from collections.abc import Callable, Sequence
from typing import Any

from dscheck.base.record import record
from dscheck.model_checking.engines.native.ffi import (
    ADVANCE,
    NO_LABEL,
    AutomatonStruct,
    FairnessStruct,
    LassoStruct,
    LivenessQueryStruct,
    Status,
)
from dscheck.model_checking.engines.native.library import NativeSearch
from dscheck.model_checking.model.temporal import Formula


@record
class MarkedGraph:
    """The recorded graph as the product sees it. States with equal formulas and obligations share a mark.

    Attributes:
        labels: per mark, the atoms that are true, or None if a lasso must not visit the state.
        triggers: per mark, whether a lasso may start in the state, if it is an initial one.
        enabled: per mark, the number of the set of obligations that are enabled.
        sets: the sets of obligations.
        obligations: the number of obligations.
        fairness: builds the constraints from the sets, the enabled set per mark, and a number of new obligations.
    """

    labels: Sequence[int | None]
    triggers: Sequence[int]
    enabled: Sequence[int]
    sets: Sequence[tuple[int, ...]]
    obligations: int
    fairness: Callable[[list[tuple[int, ...]], list[int], int], FairnessStruct]


class _Cancelled(Exception):
    """The search was cancelled while the automaton was being extended."""


class ProductSearch:
    """One search for a fair run that violates a formula. `run` and `cancel` are called from different threads."""

    def __init__(self, search: NativeSearch, graph: MarkedGraph, formula: Formula) -> None:
        from dscheck.model_checking.search.automaton import Automaton

        self._search = search
        self._graph = graph
        self._automaton = Automaton(formula, self._poll)
        self._labels = [label for label in dict.fromkeys(graph.labels) if label is not None]
        self._successors: list[Any] = []  # The runtime keeps pointers to these arrays.
        self._problem: Exception | None = None
        self._is_cancelled = False

    def run(self) -> tuple[Status, LassoStruct]:
        """Build and search the product. The status is `RUNNING` if the result is complete."""
        graph = self._graph
        numbers = {None: NO_LABEL} | {label: number for number, label in enumerate(self._labels)}
        automaton = AutomatonStruct(
            _array(ctypes.c_uint32, [numbers[label] for label in graph.labels]),
            _array(ctypes.c_uint32, graph.enabled),
            _array(ctypes.c_uint8, graph.triggers),
            ADVANCE(self._advance),
        )
        result = self._search.product_lasso(automaton, self._constraints)
        if self._problem is not None and not isinstance(self._problem, _Cancelled):
            raise self._problem
        return result

    def cancel(self) -> None:
        """Make `run` return promptly."""
        self._is_cancelled = True
        self._search.cancel_lasso()

    def _poll(self) -> None:
        if self._is_cancelled:
            raise _Cancelled

    def _advance(self, state: int, label: int, result: Any) -> None:
        try:
            successors = self._automaton.successors(state, self._labels[label])
            self._successors.append(_array(ctypes.c_uint32, successors))
            result.contents.count = len(successors)
            result.contents.states = self._successors[-1]
        except Exception as problem:  # noqa: BLE001  (it cannot pass through C, so `run` raises it again)
            self._problem = problem

    def _constraints(self, marks: Sequence[tuple[int, int]]) -> tuple[FairnessStruct, LivenessQueryStruct]:
        """Return the fairness of the product, given the enabled set and the automaton state of each of its marks."""
        graph = self._graph
        automaton = self._automaton
        more = [automaton.with_acceptance(graph.sets[enabled], state, graph.obligations) for enabled, state in marks]
        enabled = list(range(len(graph.sets), len(graph.sets) + len(more)))
        everywhere = _array(ctypes.c_uint8, [True] * len(marks))
        query = LivenessQueryStruct(allowed=everywhere, triggers=everywhere, initially=True)
        return graph.fairness([*graph.sets, *more], enabled, automaton.obligations), query


def _array(kind: Any, numbers: Sequence[int]) -> Any:
    """Copy numbers to a C array, whose address is never NULL."""
    return (kind * (len(numbers) + 1))(*numbers)
