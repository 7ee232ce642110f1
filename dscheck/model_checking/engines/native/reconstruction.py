"""Reconstructs runs from the state positions that a native search reports.

States are decoded, and the steps between them are recomputed. The fingerprint store does not keep earlier states,
so its runs are replayed from the initial state by choosing the successor with the matching fingerprint.
"""

from collections.abc import Callable, Iterable, Sequence

from dscheck.base.internal_errors import NotConfirmed
from dscheck.base.record import record
from dscheck.model_checking.engines.native.library import NativeFinding, NativeSearch
from dscheck.model_checking.engines.native.model import NativeModel
from dscheck.model_checking.model.layout import State
from dscheck.model_checking.model.system import Obligation
from dscheck.model_checking.search.stepper import Edge, FairEdge, Stepper
from dscheck.model_checking.semantics.fairness import Identity, identity
from dscheck.model_checking.semantics.replay import Schedule, ScheduledStep


class PartitionedFindings:
    """The findings of a partitioned search and the runs to them, with the same interface as `NativeSearch`."""

    def __init__(self, initial: Sequence[tuple[int, ...]], findings: int) -> None:
        self.found: list[NativeFinding | None] = [None] * findings
        self._states = list(initial)
        self._parents: list[int | None] = [None] * len(initial)

    def add(self, position: int, states: Sequence[tuple[int, ...]]) -> int:
        """Append a run that continues from `position`, and return the position of its last state."""
        for state in states:
            self._parents.append(position)
            position = len(self._states)
            self._states.append(state)
        return position

    def findings(self) -> list[NativeFinding | None]:
        """See `NativeSearch`."""
        return self.found

    def state(self, position: int) -> tuple[int, ...]:
        """See `NativeSearch`."""
        return self._states[position]

    def parent(self, position: int) -> int | None:
        """See `NativeSearch`."""
        return self._parents[position]


@record
class ScheduleBuilder:
    """Reconstructs the runs of one search.

    Attributes:
        model: its initial states occupy the first positions.
        stepper: recomputes a step when the model cannot identify it directly.
        parent: replaces the parent links of the search, if it was seeded with the states of another.
    """

    search: NativeSearch | PartitionedFindings
    model: NativeModel
    stepper: Stepper
    parent: Callable[[int], int | None] | None = None

    def to(self, position: int) -> tuple[Schedule, State]:
        """Return the run along the parent links to `position`, and its last state.

        Raises:
            NotConfirmed: the run cannot be reconstructed.
        """
        path = [position]
        parent = self.parent or self.search.parent
        while (before := parent(path[-1])) is not None:
            path.append(before)
        path.reverse()
        return self.through(path[0], [(target, None) for target in path[1:]])

    def through(self, start: int, steps: Sequence[tuple[int, tuple[int, ...] | None]]) -> tuple[Schedule, State]:
        """Return the run through the given positions, and its last state.

        Args:
            start: the position of an initial state.
            steps: the target position of each step, and its counter increments if they must match.

        Raises:
            NotConfirmed: the run cannot be reconstructed.
        """
        if start >= len(self.model.initial):
            raise NotConfirmed(f"the native engine's run begins at position {start}, which is not an initial state")
        state = first = self.model.initial[start]
        taken = []
        for position, counts in steps:
            step = self._step(state, start, position, counts)
            assert step.successor is not None
            taken.append(step)
            start = position
            state = step.successor
        return Schedule(first, tuple(taken)), state

    def last_step(self, state: State, wanted: Callable[[Edge], bool]) -> ScheduledStep:
        """Return the first step from `state` that satisfies `wanted`.

        Raises:
            NotConfirmed: there is no such step.
        """
        for edge in self.stepper.edges(state):
            if wanted(edge):
                rule, raw, counts, failed = edge
                successor = None if raw is None else self.stepper.normalise(raw)
                return ScheduledStep(rule, successor, None if raw is None else counts, failed)
        raise NotConfirmed("the native engine reports a step that the reference semantics does not allow")

    def fair_step(
        self,
        state: State,
        position: int,
        satisfied: frozenset[Identity],
        obligations: Sequence[Obligation],
        is_wanted: Callable[[State, State], bool],
    ) -> ScheduledStep:
        """Return the first step from `state` to `position` that satisfies exactly the fairness obligations `satisfied`.

        `is_wanted` must accept its successor, given before and after normalisation.

        Raises:
            NotConfirmed: there is no such step.
        """
        is_target = self._recogniser(position)
        for (rule, raw, _, _), taken in self._edges(state, position):
            if raw is not None and frozenset(identity(obligations, keyed) for keyed in taken) == satisfied:
                successor = self.stepper.normalise(raw)
                if is_target(successor) and is_wanted(raw, successor):
                    return ScheduledStep(rule, successor, obligations=satisfied)
        raise _unknown_step(position)

    def _step(self, state: State, before: int, position: int, counts: tuple[int, ...] | None) -> ScheduledStep:
        old = self.search.state(before)
        words = self.search.state(position)
        if old and words and not counts and (known := self.model.rule_between(old, words)) is not None:
            return ScheduledStep(known, self.model.unpack(words), counts)
        is_target = self._recogniser(position)
        for (rule, raw, increments, _), _ in self._edges(state, position):
            if raw is None or (counts and increments != counts):
                continue
            successor = self.stepper.normalise(raw)
            if is_target(successor):
                return ScheduledStep(rule, successor, counts)
        raise _unknown_step(position)

    def _edges(self, state: State, position: int) -> Iterable[FairEdge]:
        """Return a superset of the edges from `state` to `position`."""
        words = self.search.state(position)
        if words is None:
            return zip(*self.stepper.fair_edges(state), strict=True)
        return self.stepper.edges_to(state, self.model.unpack(words))

    def _recogniser(self, position: int) -> Callable[[State], bool]:
        """Return a predicate that recognises the state at `position`."""
        words = self.search.state(position)
        if words is not None:
            target_state = self.model.unpack(words)
            return lambda state: state == target_state
        search = self.search
        assert isinstance(search, NativeSearch), "only the fingerprint store discards states"
        mark = search.fingerprint(position)
        return lambda state: search.fingerprint_of(self.model.pack(state)) == mark


def _unknown_step(position: int) -> NotConfirmed:
    return NotConfirmed(
        f"the native engine reports a step to position {position} that the reference semantics does not allow"
    )
