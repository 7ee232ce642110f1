"""Decides the isolation levels of a history in which a key gets the same value more than once.

A level is satisfied if it is under some attribution of the reads to writes. The dependency graph checks each
attribution: first none for the ambiguous reads, which can only remove anomalies; then the one that the order of the
lines suggests; and then those that z3 finds.
"""

from collections.abc import Hashable, Mapping
from contextlib import suppress
from typing import Any

from dscheck.base.limits import BudgetExhausted, LimitReached
from dscheck.traces.events.arrays import np
from dscheck.traces.events.history import OK, OperationTable
from dscheck.traces.histories.isolation.dependencies import Dependencies
from dscheck.traces.histories.isolation.observations import Observations, RepeatedValue
from dscheck.traces.histories.isolation.origin_search import MAX_TRANSACTIONS, TooLarge, find_attribution
from dscheck.traces.histories.isolation.origins import Attribution, Origins
from dscheck.traces.histories.isolation.session_order import SessionOrder
from dscheck.traces.histories.isolation.verdicts import Verdicts
from dscheck.traces.options import IsolationLevel

_TOO_LARGE = (
    "Values repeat, so some reads cannot be traced to writes, and the history is too large to search for origins.",
    f"Write unique values, or record at most {MAX_TRANSACTIONS} transactions with few writes per key.",
)


class RepeatedValues:
    """A history with repeated values, all of whose transactions are recorded.

    Raises:
        Untraceable: a list is read as something else.
    """

    def __init__(self, table: OperationTable, initial: Mapping[Hashable, Any], *, session_order: bool) -> None:
        self._table = table
        self._initial = initial
        self._sessions = SessionOrder(table) if session_order else None
        self._origins = Origins(table, initial)
        self._example: Verdicts | None = None  # of the attribution that satisfies the most levels
        self._verdicts = Verdicts(session_order=session_order)

    def decide(self, requested: IsolationLevel, seconds: float) -> Verdicts:
        """Decide one level within a time limit, and the others as far as a small budget allows.

        Raises:
            RepeatedValue: the level depends on ambiguous reads, and the history is too large to search.
        """
        self._verdicts = self._check(None, requested, seconds)
        if not self._origins.ambiguous:
            return self._verdicts
        satisfied = self._verdicts.satisfied
        satisfied.update({level: None for level in satisfied if satisfied[level]})
        violated = self._violated()
        if None in satisfied.values():
            times = np.where(self._table.outcomes == OK, self._table.ends, self._table.calls)
            self._try(Attribution(times.tolist()), requested, 0)
        try:
            with suppress(BudgetExhausted):
                self._search(requested, seconds)
        except TooLarge:
            raise RepeatedValue(*_TOO_LARGE) from None
        with suppress(BudgetExhausted, TooLarge, LimitReached, MemoryError):
            for level in satisfied:
                self._search(level, None)
        if self._violated() != violated and self._example is not None and self._example.anomaly is not None:
            self._verdicts.anomaly = self._example.anomaly
            self._verdicts.assumes_origins = True
        return self._verdicts

    def _violated(self) -> int:
        return list(self._verdicts.satisfied.values()).count(False)

    def _check(self, attribution: Attribution | None, level: IsolationLevel, seconds: float) -> Verdicts:
        observations = Observations(self._table, self._origins.transactions(attribution), self._initial)
        verdicts = Verdicts(session_order=self._sessions is not None)
        verdicts.decide(Dependencies(observations), level, seconds)
        return verdicts

    def _try(self, attribution: Attribution, level: IsolationLevel, seconds: float) -> None:
        """Record the levels that an attribution satisfies."""
        self._example = self._check(attribution, level, seconds)
        self._verdicts.serial_order = self._example.serial_order
        for other, holds in self._example.satisfied.items():
            if holds:
                self._verdicts.record(other, holds=True)

    def _search(self, level: IsolationLevel, seconds: float | None) -> None:
        if self._verdicts.satisfied[level] is not None:
            return
        attribution = find_attribution(self._origins, self._sessions, level, seconds)
        if attribution is None:
            self._verdicts.record(level, holds=False)
        else:
            self._try(attribution, level, seconds or 0)
