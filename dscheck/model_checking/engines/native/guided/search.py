"""One guided search in the C runtime, and the translation of its runs."""

import threading
import time
from collections.abc import Callable, Sequence
from ctypes import c_uint32
from dataclasses import replace
from typing import NamedTuple

from dscheck.base.limits import SearchEnd
from dscheck.model_checking.engines.native.ffi import NO_LIMIT, NO_PARENT, ReportStruct, Status
from dscheck.model_checking.engines.native.findings import FindingNumbers, results_of
from dscheck.model_checking.engines.native.guided.binding import (
    FeatureMapStruct,
    Goal,
    GuidedOptionsStruct,
    GuidedReportStruct,
    GuidedStatus,
    declare_functions,
    uint32_array,
)
from dscheck.model_checking.engines.native.guided.features import FeatureMap
from dscheck.model_checking.engines.native.job import SearchJob
from dscheck.model_checking.engines.native.library import NativeFinding, NativeSearch
from dscheck.model_checking.engines.native.model import NativeModel, Words
from dscheck.model_checking.engines.native.reconstruction import PartitionedFindings
from dscheck.model_checking.engines.native.supervisor import Supervisor
from dscheck.model_checking.engines.request import Guide
from dscheck.model_checking.engines.thresholds import FIRST_GUIDED_ROUND
from dscheck.model_checking.model.expressions import FAILURES
from dscheck.model_checking.search.exploration import Exploration
from dscheck.model_checking.search.queries import DEADLOCK

_SLICE_SECONDS = 0.01  # of CPU time between two checks of the limits
_MAX_SLICE = 4_096  # states; cheap ones may be followed by costly ones
_DELIVERIES = {"arrival", "quorum", "discard"}


class Pursuit(NamedTuple):
    """The task of a guided search that collects states for a liveness check, in one round.

    Attributes:
        instances: the numbers of the trigger and the goal among the queried formulas, for each instance.
        states: how many it collects.
        style: selects the ranking of states; any number is valid.
    """

    instances: Sequence[tuple[int, int]] = ()
    states: int = FIRST_GUIDED_ROUND
    style: int = 0


_NO_PURSUIT = Pursuit()


class GuidedSearch:
    """A guided search that advances in slices. `finish` or `close` must be called to free it.

    Attributes:
        totals: the counts over all rounds. A state is counted once in each round that reaches it.
        model: the loaded bytecode.
    """

    def __init__(
        self,
        job: SearchJob,
        stop_at: Callable[[str], bool],
        seed: int,
        max_bytes: int,
        pursuit: Pursuit = _NO_PURSUIT,
        small_table_states: int = 0,
    ) -> None:
        """Prepare a search of the attempt's bytecode, which includes its reductions.

        For about `small_table_states`, its memo tables are small, which saves memory and costs time.

        Raises:
            MemoryError: it does not fit into `max_bytes`.
        """
        self.status = GuidedStatus.RUNNING
        self.totals = GuidedReportStruct()
        self._slice = 1  # states
        self._handle_lock = threading.Lock()
        self._attempt = job
        self._queries = replace(job.compiled.queries, runs=(), progress=(), antecedents={})
        self._numbers = FindingNumbers(self._queries)
        self.model = NativeModel(job.runtime, job.compiled, 1, max_bytes // 2)
        self._c = declare_functions(job.runtime.functions)
        features = FeatureMap(job.compiled)
        max_depth = job.request.limits.max_depth
        self._options = GuidedOptionsStruct(
            FeatureMapStruct(uint32_array(features.slots), uint32_array(features.shapes), len(features.components)),
            uint32_array(self._goals(stop_at)),
            uint32_array([rule.kind in _DELIVERIES and not rule.is_fault for rule in self.model.system.rules]),
            uint32_array(self._queries.final),
            len(self._queries.final),
            seed,
            NO_LIMIT if max_depth is None else min(max_depth, NO_LIMIT),
            max_bytes // 2,
            uint32_array([formula for instance in pursuit.instances for formula in instance]),
            len(pursuit.instances),
            pursuit.states,
            pursuit.style,
            small_table_states,
        )
        self._handle = self._c.guided_new(self.model.program.handle, self._options)
        if not self._handle:
            raise MemoryError("no memory is left for guided search")

    def _goals(self, stop_at: Callable[[str], bool]) -> list[Goal]:
        queries = self._queries
        numbers = self._numbers
        goals = [Goal.WANTED] * (numbers.final + 1)
        for formula in set(range(len(queries.formulas.queried))) - set(queries.reachable.values()):
            goals[numbers.queried_true + formula] = Goal.IGNORED
        for number, name in (
            *enumerate(FAILURES, numbers.failed),
            *enumerate(queries.invariants, numbers.always_false),
            *enumerate(queries.steps, numbers.step_false),
            (numbers.final, DEADLOCK),
        ):
            if stop_at(name):
                goals[number] = Goal.STOPS
        return goals

    @property
    def is_running(self) -> bool:
        """Whether the search can advance."""
        return self.status is GuidedStatus.RUNNING

    def advance(self, states: int) -> None:
        """Continue until the total reaches `states` or the search ends. Slicing does not change the search."""
        self.status = GuidedStatus(self._c.guided_advance(self._handle, states, self.totals))

    def advance_within_limits(self, states: int, supervisor: Supervisor, guide: Guide) -> SearchEnd | None:
        """Like `advance`, but return the limit that stops it first, if any.

        A state takes from a microsecond to a millisecond, so the slices between two checks are sized by time.
        """
        guide.halt = self._halt
        while self.is_running and self.totals.states < states:
            if end := supervisor.check_limits(self):
                return end
            start = time.thread_time()
            target = self.totals.states + self._slice
            self.advance(min(states, target))
            guide.reached = self._reached_goals()
            if time.thread_time() - start > _SLICE_SECONDS:
                self._slice = max(1, self._slice // 2)
            elif target <= states:
                self._slice = min(2 * self._slice, _MAX_SLICE)
        return None

    def _reached_goals(self) -> frozenset[str]:
        runs = self._c.guided_runs(self._handle)
        first = self._numbers.queried_true
        return frozenset(name for name, formula in self._queries.reachable.items() if runs[first + formula].length)

    def _halt(self) -> None:
        with self._handle_lock:
            if self._handle:
                self._c.guided_stop(self._handle)

    def close(self) -> None:
        """Free the search, unless that has been done."""
        with self._handle_lock:
            handle, self._handle = self._handle, None
        if handle:
            self._c.guided_free(handle)

    def seed_with_visited(self, search: NativeSearch) -> bool:
        """Seed a search of `model` with the states of this round, in order. Return whether that worked."""
        count = c_uint32()
        states = self._c.guided_states(self._handle, count)
        return count.value > 0 and search.seed_visited(states, count.value, len(self.model.initial)) is Status.RUNNING

    def parent(self, position: int) -> int | None:
        """Return the predecessor of a state of the current round, or None for an initial state."""
        parent: int = self._c.guided_parent(self._handle, position)
        return None if parent == NO_PARENT else parent

    def report(self) -> ReportStruct:
        """Return the totals in the form that breadth-first search uses."""
        return ReportStruct(states=self.totals.states, transitions=self.totals.transitions, depth=self.totals.depth)

    def finish(self, end: SearchEnd, supervisor: Supervisor) -> Exploration:
        """Free the search and return its counterexamples and witnesses. All other properties are unknown."""
        assert end not in {SearchEnd.EXHAUSTED, SearchEnd.MAX_DEPTH}, "only breadth-first search proves properties"
        job = self._attempt
        self.model.program.lift_limit()
        traced = self._read_runs()
        self.close()
        schedules = job.schedules(self.model, traced)
        results = results_of(self.model.system, self._queries, traced, schedules, job.failures)
        return job.finish(job.exploration(end, self.report(), results, supervisor), schedules, self.report())

    def _read_runs(self) -> PartitionedFindings:
        numbers = self._numbers
        model = self.model
        traced = PartitionedFindings(model.pack_initial(), numbers.by_failure + len(FAILURES))
        without_value = {
            *range(numbers.always_failed, numbers.step_false),
            *range(numbers.step_failed, numbers.queried_true),
            *range(numbers.queried_failed, numbers.final),
        }
        for goal, run in enumerate(self._c.guided_runs(self._handle)[: numbers.final + 1]):
            if not run.length:
                continue
            states: list[Words] = [tuple(run.states[at * run.width : (at + 1) * run.width]) for at in range(run.length)]
            position = traced.add(model.initial.index(model.unpack(states[0])), states[1:])
            finding = NativeFinding(position=position, failure=run.failure, depth=run.length - 1)
            traced.found[goal] = finding
            if goal in without_value:
                traced.found[numbers.by_failure + run.failure] = replace(finding, failure=goal)
        return traced
