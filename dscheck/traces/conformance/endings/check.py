"""The part of a validation that concerns the end of the run: a verdict if it is finished, and otherwise a note."""

from collections.abc import Callable, Collection, Sequence
from dataclasses import replace

from dscheck.model.system import Property
from dscheck.traces.account import Assumption, AssumptionKind, Cause, Doubt
from dscheck.traces.conformance.endings.ending import FINAL
from dscheck.traces.conformance.endings.explanation import OPEN, StuckRun, closest_end
from dscheck.traces.conformance.endings.goal import Budget, FinalGoal
from dscheck.traces.conformance.endings.recordable import Recordable
from dscheck.traces.conformance.endings.settling import Settling
from dscheck.traces.conformance.grouping import GroupedSteps
from dscheck.traces.conformance.moves import Moves
from dscheck.traces.conformance.properties import Properties
from dscheck.traces.conformance.search import ConformanceSearch, Explanation, SearchLimitExceeded
from dscheck.traces.conformance.step_order import StepOrder
from dscheck.traces.conformance.steps import Process
from dscheck.traces.finding import PRESUMED_DOWN, STUCK, TraceFinding, TraceOutcome, assuming, unconfirmed

# The budget for the note on a run that may have been stopped.
MAX_NOTE_STEPS = 2_500
_MAX_NOTE_STATES = 5_000
_MAX_NOTE_COMPARISONS = 500
_MAX_NOTE_SETTLING = 300

_MAX_SETTLING = 20_000


class EndCheck:
    """Gives the searches of one validation their goal, and explains why they miss it."""

    def __init__(
        self,
        moves: Moves,
        grouped: GroupedSteps,
        properties: Properties,
        final: Property,
        recordable: Recordable,
        *,
        is_finished: bool,
    ) -> None:
        self._moves = moves
        self._grouped = grouped
        self._is_finished = is_finished
        max_states = _MAX_SETTLING if is_finished else _MAX_NOTE_SETTLING
        self._settling = Settling(moves, final, recordable, properties, max_states)
        self._budget: Budget | None = None
        self._presumed: Collection[Process] = ()

    @property
    def _has_goal(self) -> bool:
        return self._is_finished or self._budget is not None

    @property
    def watched(self) -> frozenset[str]:
        """The variables whose accesses the searches must try in all orders."""
        return self._settling.ghosts if self._has_goal else frozenset()

    def goal(self, order: StepOrder) -> FinalGoal | None:
        """Return the goal for a search, or None if any end will do."""
        if not self._has_goal:
            return None
        return FinalGoal(self._moves, order, self._settling, self._presumed, self._budget)

    def rejection(self, search: ConformanceSearch, ends: Sequence[Explanation]) -> TraceFinding:
        """Explain why none of the explanations of a whole trace meets the goal."""
        return StuckRun(search, self._grouped, self._settling, closest_end(self._settling, ends)).rejection()

    def at_limit(self, search: ConformanceSearch, undecided: TraceFinding) -> TraceFinding:
        """Add to the result of a search that has exceeded its limit the invalid end that it found first."""
        end = search.goal.first_end if isinstance(search.goal, FinalGoal) else None
        if end is None or not self._is_finished:
            return undecided
        problem = "The run is stuck in the explanations that were checked, but there are too many to check all."
        doubt = Doubt(Cause.UNFINISHED, problem, undecided.remedy)
        return unconfirmed(self.rejection(search, [end]), undecided.kind, doubt)

    def reviewed(self, accepted: TraceFinding, end: Explanation, repeat: Callable[[], TraceFinding]) -> TraceFinding:
        """Add to an acceptance what is known of its end.

        Args:
            end: the explanation on which it rests.
            repeat: runs the searches again, with the goal of this check.
        """
        if self._is_finished:
            return replace(accepted, data={**accepted.data, FINAL: True})
        self._presumed = self._processes_named(accepted.data.get(PRESUMED_DOWN, ()))
        try:
            if self._settling.settles(end.configuration, self._presumed) and not self._may_invent_steps():
                return accepted
        except SearchLimitExceeded:
            return accepted
        self._budget = Budget(self._moves, states=_MAX_NOTE_STATES, comparisons=_MAX_NOTE_COMPARISONS)
        finding = repeat()
        if finding.outcome is not TraceOutcome.REJECTED or finding.kind != STUCK:
            return accepted
        undone = next(iter(finding.data[OPEN]), "`final` is false")
        text = f"The run was stopped early: {undone}. --finished would reject it."
        return assuming(accepted, Assumption(AssumptionKind.COMPLETENESS, text))

    def _may_invent_steps(self) -> bool:
        """Return whether an execution without the goal may have hidden steps that the goal forbids."""
        rules = self._moves.steps.system.rules
        return any(rules[at].process and rules[at].kind != "discard" for at in self._moves.hidden)

    def _processes_named(self, nodes: Collection[str]) -> list[Process]:
        actors = self._moves.matcher.names.actors
        system = self._moves.steps.system
        named = {actors.get(node) for node in nodes}
        return [one for one in self._moves.steps.actors if one and (one in named or system.process_name(*one) in nodes)]
