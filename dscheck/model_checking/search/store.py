"""The exact state store of the breadth-first search, with parent pointers for counterexamples."""

from array import array

from dscheck.model_checking.model.layout import State
from dscheck.model_checking.semantics.evaluate import Failed
from dscheck.model_checking.semantics.replay import Schedule, ScheduledStep

_NO_PARENT = -1


class Store:
    """Distinct states in discovery order.

    Attributes:
        index: The position of each state.
        parents: The position of each state's predecessor, or -1 for an initial state.
        rules: The rule that led to each state, or -1 for an initial state.
    """

    __slots__ = ("index", "parents", "rules", "states")

    def __init__(self) -> None:
        self.index: dict[State, int] = {}
        self.states: list[State] = []
        self.parents = array("q")
        self.rules = array("i")

    def append(self, state: State, parent: int = _NO_PARENT, rule: int = -1) -> None:
        """Append a state whose position the caller has already entered in `index`."""
        self.parents.append(parent)
        self.rules.append(rule)
        self.states.append(state)  # This comes last, so that an interrupt leaves no state without a parent.

    def schedule(self, position: int, *last: ScheduledStep) -> Schedule:
        """Return a shortest execution to the state at `position`, followed by the steps `last`."""
        steps: list[ScheduledStep] = []
        while self.parents[position] != _NO_PARENT:
            steps.append(ScheduledStep(self.rules[position], self.states[position]))
            position = self.parents[position]
        return Schedule(self.states[position], (*reversed(steps), *last))

    def failing(self, position: int, rule: int, failed: Failed) -> Schedule:
        """Return a shortest execution to the state at `position`, followed by a failing step."""
        return self.schedule(position, ScheduledStep(rule, None, None, failed))
