"""Best-first search of the product of a spec and a trace.

A search state (an explanation) consists of a cut of the trace, a state of the spec, and the sent messages that no
event has matched yet. Its successors match the next recorded step or take a hidden step. Longer prefixes are
expanded first and hidden steps last, so a fully recorded trace is validated without backtracking.

H. Cirstea, M. A. Kuppe, B. Loillier, S. Merz: Validating traces of distributed programs against TLA+
specifications. SEFM 2024.
"""

import gc
from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import field, replace
from functools import cache, partial
from heapq import heappop, heappush
from itertools import count
from typing import Protocol

from dscheck.base.record import mutable, record
from dscheck.model.layout import State
from dscheck.traces.conformance.constraints import RecordedStep
from dscheck.traces.conformance.moves import Configuration, Moves, StepFilter
from dscheck.traces.conformance.properties import Properties, PropertyViolation
from dscheck.traces.conformance.step_order import Cut, StepOrder
from dscheck.traces.conformance.steps import Actor
from dscheck.traces.long_runs import report_progress

_STATES_BETWEEN_REPORTS = 10_000
_STATES_BETWEEN_COLLECTIONS = 100_000


class SearchLimitExceeded(Exception):
    """The search exceeded its limit, which is the exception's message."""


@mutable
class Explanation:
    """A search state: an execution of the spec that matches a prefix of the trace.

    Attributes:
        read: the matched prefix.
        configuration: the end of the execution.
        before: the predecessor in the search.
        passed: the state after each transition that led here from the predecessor.
        violation: the violation, if this is the first state of the execution that has one.
        anticipated: the later send event whose action led here, if it was taken ahead of its line.
    """

    read: Cut
    configuration: Configuration
    before: "Explanation | None" = None
    passed: tuple[State, ...] = ()
    violation: PropertyViolation | None = None
    anticipated: RecordedStep | None = None

    @property
    def state(self) -> State:
        """The last state of the execution."""
        return self.configuration.state

    def path(self) -> "list[Explanation]":
        """Return the path from an initial state to this one."""
        backwards = [self]
        while backwards[-1].before is not None:
            backwards.append(backwards[-1].before)
        return backwards[::-1]


class Goal(Protocol):
    """A condition on how an execution ends."""

    def visit(self) -> None:
        """Account for one search state. Raises `SearchLimitExceeded` if the goal has a budget, and it is spent."""

    def step_filter(self, source: Explanation) -> StepFilter:
        """Return which hidden steps and silent crashes may follow an explanation."""

    def is_met(self, end: Explanation) -> bool:
        """Return whether an explanation of the whole trace ends as it must."""


@record
class SearchResult:
    """The result of a search.

    Attributes:
        steps: the length of the longest matched prefix.
        furthest: the explanations of that length; just one if the search has succeeded.
        widest: the largest number of explanations of any one length.
        misses_goal: the whole trace was matched, but none of its explanations meets the goal.
    """

    steps: int
    furthest: list[Explanation]
    widest: int
    misses_goal: bool = False


@record
class ConformanceSearch:
    """The search for an execution that matches the recorded steps.

    Attributes:
        overtaken: for some deliveries and observations, a later send whose action may precede them.
        crash_sensitive: the steps that may depend on whether another process has crashed.
        goal: how the execution must end; None if it may stop anywhere.
    """

    moves: Moves
    step_order: StepOrder
    properties: Properties
    overtaken: Mapping[int, RecordedStep] = field(default_factory=dict)
    crash_sensitive: Collection[int] = ()
    goal: Goal | None = None

    def run(self, initial: list[State], most: int) -> SearchResult:
        """Find a matching execution that satisfies the properties, or else the one that violates them latest.

        Raises:
            SearchLimitExceeded: more than `most` search states were visited.
        """
        moves = self.moves
        length = self.step_order.length
        violation_of = cache(self._violation)
        seen: set[tuple[Cut, Configuration]] = set()
        by_rest: defaultdict[int, list[Explanation]] = defaultdict(list)  # by the number of unmatched steps
        # Priority: no violation or a late one; then prefix lengths with fewer thousands of attempts; then longer
        # prefixes; then recorded steps before hidden ones.
        queue: list[tuple[int, int, int, bool, int, Explanation]] = []
        numbers = count()

        def add(rank: int, rest: int, explanation: Explanation, *, only_hidden: bool = False) -> None:
            attempts = len(by_rest.get(rest, ())) // 1_000
            heappush(queue, (rank, attempts, rest, only_hidden, next(numbers), explanation))

        for root in self._roots(initial):
            add(0, length, Explanation(self.step_order.start, root))
        while queue:
            rank, _, rest, only_hidden, _, explanation = heappop(queue)
            configuration = explanation.configuration
            if only_hidden:
                for unrecorded in self._unrecorded_successors(explanation):
                    add(rank, rest, unrecorded)
                continue
            key = (explanation.read, configuration)
            if key in seen:
                continue
            before = explanation.before
            if rank == 0 and (before is None or explanation.passed):
                violation = violation_of(before and before.configuration, configuration, *explanation.passed[:-1])
                if violation is not None:
                    # The state stays unseen, because another path to it may satisfy the step properties.
                    add(1 + rest, rest, replace(explanation, violation=violation))
                    continue
            seen.add(key)
            by_rest[rest].append(explanation)
            if rest == 0:
                if self.goal is None or self.goal.is_met(explanation):
                    return SearchResult(length, [explanation], max(map(len, by_rest.values())))
                continue
            if self.goal is not None:
                self.goal.visit()
            if len(seen) > most:
                raise SearchLimitExceeded(f"{most:,}")
            if len(seen) % _STATES_BETWEEN_REPORTS == 0:
                report_progress("steps", length - rest, length)
            if len(seen) % _STATES_BETWEEN_COLLECTIONS == 0:
                gc.collect(0)  # The caller pauses the collector. This frees cycles, and scans each object only once.
            for item, index, beyond in self._following(explanation):
                for successor, passed in moves.matching(configuration, item):
                    if moves.pending and moves.pending.missing(successor.unrecorded, item.actor, index):
                        continue
                    add(rank, rest - 1, Explanation(beyond, successor, explanation, passed))
            if moves.hidden or self.crash_sensitive or self.overtaken:
                add(rank, rest, explanation, only_hidden=True)
        rest = min(by_rest)
        return SearchResult(length - rest, by_rest[rest], max(map(len, by_rest.values())), misses_goal=rest == 0)

    def _unrecorded_successors(self, source: Explanation) -> Iterator[Explanation]:
        """Yield the states after a hidden step, or after a crash or an action that one of the next steps may need."""
        moves = self.moves
        configuration = source.configuration
        following = {index: item for item, index, _ in self._following(source)}
        allows = self.goal.step_filter(source) if self.goal else None
        successors = list(moves.hidden_successors(configuration, allows)) if moves.hidden else []
        if any(index in self.crash_sensitive for index in following):
            successors += moves.crashed_successors(configuration, self.step_order.upcoming(source.read), allows)
        for successor in successors:
            yield Explanation(source.read, successor, source, (successor.state,))
        # The receiver of a late send may also log its delivery before the sender logs anything.
        is_stuck = not any(moves.matching(configuration, item) for item in following.values())
        awaits_message = is_stuck and any(item.first.event.kind == "recv" for item in following.values())
        deliveries = self.step_order.heads(source.read) if awaits_message else following
        for send in filter(None, map(self.overtaken.get, deliveries)):
            for successor, passed in moves.anticipating(configuration, send):
                yield Explanation(source.read, successor, source, passed, anticipated=send)

    def _following(self, source: Explanation) -> Sequence[tuple[RecordedStep, int, Cut]]:
        return self.step_order.following(source.read, partial(self.moves.matching, source.configuration))

    def _roots(self, initial: list[State]) -> list[Configuration]:
        firsts: dict[Actor, bool] = {}
        for lane in self.step_order.lanes:
            for step in {id(step): step for step in lane.steps}.values():
                if not step.observes:
                    firsts.setdefault(step.actor, step.is_lone_send or self.moves.pending is not None)
        return self.moves.initial(initial, {actor for actor, is_lone_send in firsts.items() if is_lone_send})

    def _violation(
        self, before: Configuration | None, after: Configuration, *between: State
    ) -> PropertyViolation | None:
        """Return the first violation on the way from one configuration to the next."""
        previous = None if before is None else before.state
        for state in (*between, after.state):
            if (violation := self.properties.violation(previous, state)) is not None:
                return violation
            previous = state
        return None
