"""Decides which isolation levels a history satisfies. Each level implies the weaker ones."""

from collections.abc import Callable
from contextlib import suppress

from dscheck.base.limits import BudgetExhausted, LimitReached, WorkBudget
from dscheck.traces.events.arrays import Numbers, np
from dscheck.traces.events.history import OperationTable
from dscheck.traces.events.recorded_values import text_of
from dscheck.traces.histories.isolation.anomalies import Anomaly, InvalidRead, MissedWrite
from dscheck.traces.histories.isolation.dependencies import Dependencies
from dscheck.traces.histories.isolation.levels import LEVELS, Level, level_forbidding
from dscheck.traces.histories.isolation.observations import transactions_of
from dscheck.traces.histories.isolation.session_order import SessionOrder
from dscheck.traces.histories.isolation.version_order import VersionOrderSearch
from dscheck.traces.options import ISOLATION_LEVELS, STRICT, IsolationLevel

# The budget for each level that was not requested, in the units of `WorkBudget`.
_WORK_PER_LEVEL = 1_000_000
_WORK_PER_TRANSACTION = 200
_SHARE_OF_SESSIONS = 0.4  # of the time limit, for the attempt with a session order that is not required
_SEARCHED = ("snapshot-isolation", "serializable")  # the levels whose version order real time does not narrow

Inference = Callable[[OperationTable], Dependencies]


class Verdicts:
    """What is known about the isolation levels of one history.

    Causal consistency includes session order, so only with session order do the stronger levels imply it. Without,
    it is left out.

    Attributes:
        satisfied: the verdict for each level, weakest first; None if it is unknown.
        anomaly: a violation of the weakest level that is known to be violated.
        assumes_origins: the anomaly is that of one attribution of repeated values. The others have anomalies too.
        serial_order: the committed transactions in a strictly serial order, if there is one.
    """

    def __init__(self, *, session_order: bool) -> None:
        self._session_order = session_order
        self.assumes_origins = False
        self.satisfied: dict[IsolationLevel, bool | None] = {
            level: None for level in ISOLATION_LEVELS if session_order or level != "causal"
        }
        self.anomaly: Anomaly | None = None
        self.serial_order: list[int] = []
        self._commit_order: list[int] = []  # a valid one for the strongest level that is satisfied

    def record(self, level: IsolationLevel, *, holds: bool) -> None:
        """Record the verdict on a level, and on the levels for which it follows."""
        levels = list(self.satisfied)
        rank = levels.index(level)
        self.satisfied.update(dict.fromkeys(levels[: rank + 1] if holds else levels[rank:], holds))

    def decide(
        self,
        known: Dependencies,
        table: OperationTable,
        requested: IsolationLevel,
        seconds: float,
        infer: Inference | None = None,
    ) -> None:
        """Decide one level within a time limit, and the others as far as a small budget allows.

        `infer` returns the dependencies of the same transactions in another order. With it, the order of the lines is
        only a shortcut with a small budget, and the time goes to a search that does not depend on that order.
        """
        if known.invalid_reads:
            # An aborted or duplicated element also makes lists incompatible, and is the better diagnosis.
            self.anomaly = min(
                known.invalid_reads, key=lambda read: (read.name == "incompatible order", table.ends[read.reader])
            )
            self.record("read-committed", holds=False)
        elif known.lost_update is not None:
            self.anomaly = known.lost_update
            self.record("snapshot-isolation", holds=False)
        sessions = SessionOrder(table) if self._session_order else None
        work = _WORK_PER_LEVEL + _WORK_PER_TRANSACTION * len(table)
        if requested not in (STRICT, "read-committed"):
            # Real time leaves few version orders to try, and a success settles every level.
            self._decide_level(STRICT, known, table, sessions, WorkBudget(work))
        infer = infer if requested in _SEARCHED and known.open_versions else None
        seconds_for_lines = 0 if infer else seconds
        if requested in _SEARCHED and sessions is None:
            budget = WorkBudget(work, min_seconds=seconds_for_lines * _SHARE_OF_SESSIONS)
            self._try_session_order(requested, known, table, budget)
        self._decide_level(requested, known, table, sessions, WorkBudget(work, min_seconds=seconds_for_lines))
        if infer:
            self._decide_canonically(requested, infer, table, work, seconds)
        with suppress(LimitReached, MemoryError):
            for level in reversed(list(self.satisfied)):
                if level != requested:
                    self._decide_level(level, known, table, sessions, WorkBudget(work))
            self._replace_overstated_cycle(known, table, sessions, WorkBudget(work))

    def _replace_overstated_cycle(
        self, known: Dependencies, table: OperationTable, sessions: SessionOrder | None, budget: WorkBudget
    ) -> None:
        """If the anomaly assumes a version order that even a satisfied level forbids, use the order of that level."""
        cycle = self.anomaly
        if cycle is None or isinstance(cycle, InvalidRead | MissedWrite) or not self.satisfied[level_forbidding(cycle)]:
            return
        violated = next(level for level, holds in self.satisfied.items() if holds is False)
        graph = LEVELS[violated](known, table, sessions, budget).graph
        with suppress(BudgetExhausted):
            self.anomaly = VersionOrderSearch(graph, known.open_versions, budget).cycle_of(self._commit_order) or cycle

    def _accept(self, name: IsolationLevel, level: Level, known: Dependencies) -> None:
        self.record(name, holds=True)
        self._commit_order = level.graph.commit_order().tolist()
        if name == STRICT:
            self.serial_order = [one for one in self._commit_order if known.committed[one]]

    def _try_session_order(
        self, name: IsolationLevel, known: Dependencies, table: OperationTable, budget: WorkBudget
    ) -> None:
        """Accept a level if it even holds with session order, which most stores keep and which prunes far more."""
        if self.satisfied[name] is None:
            level = LEVELS[name](known, table, SessionOrder(table), budget)
            with suppress(BudgetExhausted):
                if next(level.violations(), None) is None:
                    self._accept(name, level, known)

    def _decide_canonically(
        self, name: IsolationLevel, infer: Inference, table: OperationTable, work: int, seconds: float
    ) -> None:
        """Decide a level with the transactions in a canonical order: first with session order, and then without."""
        for with_sessions in (True,) if self._session_order else (True, False):
            if self.satisfied[name] is not None:
                return
            is_required = with_sessions == self._session_order
            budget = WorkBudget(work, min_seconds=seconds * (1 if is_required else _SHARE_OF_SESSIONS))
            order = _canonical_order(table, by_session=with_sessions)
            ordered = table.select(order)
            sessions = SessionOrder(ordered) if with_sessions else None
            level = LEVELS[name](infer(ordered), ordered, sessions, budget, ignore_lines=True)
            with suppress(BudgetExhausted):
                cycle = next(level.violations(), None)
                if cycle is None:
                    self.record(name, holds=True)
                    self._commit_order = order[level.graph.commit_order()].tolist()
                elif is_required:
                    assert isinstance(cycle, tuple)  # These levels have no other violations.
                    self.anomaly = tuple(
                        edge._replace(source=order.item(edge.source), target=order.item(edge.target)) for edge in cycle
                    )
                    self.record(name, holds=False)

    def _decide_level(
        self,
        name: IsolationLevel,
        known: Dependencies,
        table: OperationTable,
        sessions: SessionOrder | None,
        budget: WorkBudget,
    ) -> None:
        if self.satisfied[name] is not None:
            return
        level = LEVELS[name](known, table, sessions, budget)
        with suppress(BudgetExhausted):
            for violation in level.violations():
                self.anomaly = violation
                self.record(name, holds=False)
            if self.satisfied[name] is None:
                self._accept(name, level, known)


def _canonical_order(table: OperationTable, *, by_session: bool) -> Numbers:
    """Return the numbers of the transactions, sorted by session and position in it, or else by their contents."""
    if by_session:
        keys = [operation.process for operation in table]
    else:
        contents = zip(table.outcomes.tolist(), transactions_of(table), strict=True)
        keys = [text_of((outcome, *(steps or ()))) for outcome, steps in contents]
    return np.array(sorted(range(len(table)), key=keys.__getitem__))
