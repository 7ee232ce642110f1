"""Decides which isolation levels a history satisfies. Each level implies the weaker ones."""

from contextlib import suppress
from itertools import islice

from dscheck.limits import BudgetExhausted, LimitReached, WorkBudget
from dscheck.traces.events.history import OperationTable
from dscheck.traces.histories.isolation.anomalies import Anomaly, Cycle, mildness
from dscheck.traces.histories.isolation.dependencies import Dependencies
from dscheck.traces.histories.isolation.graph import LevelGraph
from dscheck.traces.histories.isolation.version_order import VersionOrderSearch
from dscheck.traces.options import ISOLATION_LEVELS, IsolationLevel

STRICT: IsolationLevel = "strict-serializable"

# The budget for each level that was not requested, in the units of `WorkBudget`.
_WORK_PER_LEVEL = 1_000_000
_WORK_PER_TRANSACTION = 200
_MAX_CYCLES_COMPARED = 40


class Levels:
    """What is known about the isolation levels of one history.

    Attributes:
        satisfied: the verdict for each level, weakest first; None if it is unknown.
        anomaly: a violation of the weakest level that is known to be violated.
        serial_order: the committed transactions in a strictly serial order, if there is one.
    """

    def __init__(self, known: Dependencies, table: OperationTable) -> None:
        self._known = known
        self._table = table
        self.satisfied: dict[IsolationLevel, bool | None] = dict.fromkeys(ISOLATION_LEVELS)
        self.anomaly: Anomaly | None = None
        self.serial_order: list[int] = []
        if known.invalid_reads:
            # An aborted or duplicated element also makes lists incompatible, and is the better diagnosis.
            read = min(
                known.invalid_reads, key=lambda read: (read.name == "incompatible order", table.ends[read.reader])
            )
            self._record("read-committed", read)
        elif known.lost_update is not None:
            self._record("snapshot-isolation", known.lost_update)

    def decide(self, requested: IsolationLevel, seconds: float) -> None:
        """Decide one level within a time limit for its search, and the others as far as a small budget allows."""
        work = _WORK_PER_LEVEL + _WORK_PER_TRANSACTION * len(self._table)
        if requested not in (STRICT, "read-committed"):
            # Real time leaves few version orders to try, and a success settles every level.
            self._decide_level(STRICT, WorkBudget(work))
        self._decide_level(requested, WorkBudget(work, min_seconds=seconds))
        with suppress(LimitReached, MemoryError):
            for level in reversed(ISOLATION_LEVELS):
                if level != requested:
                    self._decide_level(level, WorkBudget(work))

    def _decide_level(self, level: IsolationLevel, budget: WorkBudget) -> None:
        if self.satisfied[level] is not None:
            return
        graph = LevelGraph(level, self._known, self._table, budget)
        with suppress(BudgetExhausted):
            cycle: Cycle | None = None
            for candidate in islice(graph.known_cycles(), _MAX_CYCLES_COMPARED):
                cycle = min(cycle or candidate, candidate, key=lambda edges: (mildness(edges), len(edges)))
                self._record(level, cycle)
            # Without anti-dependencies, every topological order is a valid version order.
            if cycle is None and level != "read-committed":
                cycle = VersionOrderSearch(graph, self._known.open_versions, budget).run()
            if cycle is None and level == STRICT:
                self.serial_order = [
                    number for number in graph.commit_order().tolist() if self._known.committed[number]
                ]
            self._record(level, cycle)

    def _record(self, level: IsolationLevel, anomaly: Anomaly | None) -> None:
        rank = ISOLATION_LEVELS.index(level)
        if anomaly is None:
            self.satisfied.update(dict.fromkeys(ISOLATION_LEVELS[: rank + 1], True))
        else:
            self.anomaly = anomaly
            self.satisfied.update(dict.fromkeys(ISOLATION_LEVELS[rank:], False))
