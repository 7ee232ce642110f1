"""Decides which isolation levels a history satisfies. Each level implies the weaker ones."""

from contextlib import suppress

from dscheck.base.limits import BudgetExhausted, LimitReached, WorkBudget
from dscheck.traces.histories.isolation.anomalies import Anomaly, InvalidRead, MissedWrite
from dscheck.traces.histories.isolation.dependencies import Dependencies
from dscheck.traces.histories.isolation.levels import LEVELS, level_forbidding
from dscheck.traces.histories.isolation.session_order import SessionOrder
from dscheck.traces.histories.isolation.version_order import VersionOrderSearch
from dscheck.traces.options import ISOLATION_LEVELS, STRICT, IsolationLevel

# The budget for each level that was not requested, in the units of `WorkBudget`.
_WORK_PER_LEVEL = 1_000_000
_WORK_PER_TRANSACTION = 200
_SHARE_OF_SESSIONS = 0.4  # of the time limit, for the attempt with a session order that is not required
_SEARCHED = ("snapshot-isolation", "serializable")  # the levels whose version order real time does not narrow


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

    def decide(self, known: Dependencies, requested: IsolationLevel, seconds: float) -> None:
        """Decide one level within a time limit, and the others as far as a small budget allows."""
        table = known.table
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
            self._decide_level(STRICT, known, sessions, WorkBudget(work))
        if requested in _SEARCHED and sessions is None and self.satisfied[requested] is None:
            # Most stores keep session order, which prunes far more.
            budget = WorkBudget(work, min_seconds=seconds * _SHARE_OF_SESSIONS)
            self._decide_level(requested, known, SessionOrder(table), budget)
        self._decide_level(requested, known, sessions, WorkBudget(work, min_seconds=seconds))
        with suppress(LimitReached, MemoryError):
            for level in reversed(list(self.satisfied)):
                if level != requested:
                    self._decide_level(level, known, sessions, WorkBudget(work))
            self._replace_overstated_cycle(known, sessions, WorkBudget(work))

    def _replace_overstated_cycle(self, known: Dependencies, sessions: SessionOrder | None, budget: WorkBudget) -> None:
        """If the anomaly assumes a version order that even a satisfied level forbids, use the order of that level."""
        cycle = self.anomaly
        if cycle is None or isinstance(cycle, InvalidRead | MissedWrite) or not self.satisfied[level_forbidding(cycle)]:
            return
        violated = next(level for level, holds in self.satisfied.items() if holds is False)
        graph = LEVELS[violated](known, sessions, budget).graph
        with suppress(BudgetExhausted):
            self.anomaly = VersionOrderSearch(graph).cycle_of(self._commit_order) or cycle

    def _decide_level(
        self, name: IsolationLevel, known: Dependencies, sessions: SessionOrder | None, budget: WorkBudget
    ) -> None:
        if self.satisfied[name] is not None:
            return
        level = LEVELS[name](known, sessions, budget)
        with suppress(BudgetExhausted):
            for violation in level.violations():
                if sessions is not None and not self._session_order:
                    return  # It may rest on a session order that is not required.
                self.anomaly = violation
                self.record(name, holds=False)
            if self.satisfied[name] is None:
                self.record(name, holds=True)
                self._commit_order = level.graph.commit_order().tolist()
                if name == STRICT:
                    self.serial_order = [one for one in self._commit_order if known.committed[one]]
