"""The goal of the conformance search for a finished run.

A node may fall silent long before the last event of the trace. From its own last event on, its hidden steps are limited
like those at the end. Otherwise an invented delivery could repair a split brain while another node still prints.
"""

from collections import defaultdict
from collections.abc import Collection, Hashable
from functools import cached_property, partial

from dscheck.semantics.step import Transition
from dscheck.traces.conformance.constraints import SentMessage
from dscheck.traces.conformance.endings.settling import Settling
from dscheck.traces.conformance.moves import Moves, StepFilter
from dscheck.traces.conformance.search import Explanation, SearchLimitExceeded
from dscheck.traces.conformance.step_order import Cut, StepOrder
from dscheck.traces.conformance.steps import Actor, Process


class Budget:
    """Limits the searches that follow an acceptance. They repeat its comparisons from the cache, at little cost."""

    def __init__(self, moves: Moves, *, states: int, comparisons: int) -> None:
        self._moves = moves
        self._max_states = states
        self._max_comparisons = moves.comparisons + comparisons
        self._states = 0

    def spend(self) -> None:
        """Count one search state. Raises `SearchLimitExceeded` beyond either limit."""
        self._states += 1
        if self._states > self._max_states or self._moves.comparisons > self._max_comparisons:
            raise SearchLimitExceeded(f"{self._states - 1:,}")


class FinalGoal:
    """Requires an execution to end where `final` is true.

    Args:
        presumed: the processes that crash after their last event, although no event says so.

    Attributes:
        first_end: the first explanation of the whole trace.
    """

    def __init__(
        self, moves: Moves, order: StepOrder, settling: Settling, presumed: Collection[Process], budget: Budget | None
    ) -> None:
        self.first_end: Explanation | None = None
        self._rules = moves.steps.system.rules
        self._order = order
        self._settling = settling
        self._presumed = presumed
        self._budget = budget

    def visit(self) -> None:
        """Charge one search state to the budget."""
        if self._budget is not None:
            self._budget.spend()

    def is_met(self, end: Explanation) -> bool:
        """Return whether the run can have come to rest after an explanation of the whole trace."""
        self.first_end = self.first_end or end
        return self._settling.settles(end.configuration, self._presumed)

    def step_filter(self, source: Explanation) -> StepFilter:
        """Return which hidden steps and silent crashes may follow an explanation."""
        return partial(self._allows, source)

    def _allows(self, source: Explanation, actor: Actor, step: Transition) -> bool:
        if actor is None or self._comes_later(actor, source.read):
            return True
        rule = self._rules[step.rule]
        if rule.kind == "crash" or rule.torn:
            return actor in self._presumed
        if self._settling.changes_observed(actor, source.state, step):
            return False
        # A server without a log has only hidden steps, but its clients record their deliveries.
        sends = self._settling.declared_sends(step)
        return not sends or any(self._may_be_delivered(sent, source.read) for sent in sends)

    def _may_be_delivered(self, sent: SentMessage, cut: Cut) -> bool:
        ways = ((sender, sent.receiver, kind) for sender in (sent.sender, None) for kind in (sent.message[0], None))
        return any(self._comes_later(way, cut) for way in ways)

    def _comes_later(self, subject: Hashable, cut: Cut) -> bool:
        return any(cut[lane] <= last for lane, last in self._last_positions[subject].items())

    @cached_property
    def _last_positions(self) -> defaultdict[Hashable, dict[int, int]]:
        """By lane, the last step of each process, and the last delivery for each sender, receiver and kind."""
        positions: defaultdict[Hashable, dict[int, int]] = defaultdict(dict)
        for number, lane in enumerate(self._order.lanes):
            for at, step in enumerate(lane.steps):
                positions[step.actor][number] = at
                pattern = step.first.message
                if pattern and not pattern.is_send:
                    for kind in pattern.kinds or (None,):
                        positions[pattern.peer, step.actor, kind][number] = at
        return positions
