"""The interface between engines and searches: initial states, transitions and the values of formulas.

States are opaque and hashable. Stored states are normalised. A *raw* successor is the result of a step before
normalisation, and step properties are evaluated on it.
"""

from collections.abc import Callable, Iterable
from typing import Protocol

from dscheck.base.record import record
from dscheck.model_checking.model.domains import Value
from dscheck.model_checking.model.expressions import Expression
from dscheck.model_checking.model.layout import State
from dscheck.model_checking.model.system import System
from dscheck.model_checking.semantics.evaluate import Failed
from dscheck.model_checking.semantics.fairness import KeyedObligation

# A transition: (index in `System.rules`, raw successor, increments of `System.counters`, failure). A failed step has
# neither successor nor increments, and there are no increments without bounds. It is a plain tuple for speed.
Edge = tuple[int, State | None, tuple[int, ...] | None, Failed | None]
FairEdge = tuple[Edge, tuple[KeyedObligation, ...]]  # A transition with its fairness obligations.


@record
class Formulas:
    """The formulas that a search evaluates. It refers to them by index.

    Attributes:
        always: Invariants, evaluated together on each new state.
        queried: State expressions, evaluated one at a time.
        steps: Step properties, evaluated together on each (stored state, raw successor) pair.
        fair: Whether the search calls `fair_edges` instead of `edges`.
    """

    always: tuple[Expression, ...] = ()
    queried: tuple[Expression, ...] = ()
    steps: tuple[Expression, ...] = ()
    fair: bool = False


class Stepper(Protocol):
    """The successor function of one system. Its methods are pure, except that they record coverage.

    The methods that evaluate formulas raise `StepFailed` if a formula has no value.
    """

    @property
    def shifts(self) -> bool:
        """Whether `normalise` can change a state."""

    def initial(self) -> tuple[list[State], list[Failed]]:
        """Return the distinct normalised initial states in a fixed order, and any initialisation failures."""

    def edges(self, state: State) -> list[Edge]:
        """Return the transitions from a state in a fixed order."""

    def edges_to(self, state: State, successor: State) -> Iterable[FairEdge]:
        """Return at least the transitions that lead to the normalised `successor`."""

    def fair_edges(self, state: State) -> tuple[list[Edge], list[tuple[KeyedObligation, ...]]]:
        """Return the transitions from a state, and the fairness obligations of each."""

    def normalise(self, raw: State) -> State:
        """Return the canonical form of a raw successor."""

    def violations(self, state: State) -> int:
        """Return a mask with bit i set if invariant i is false. After a failure, use `always` to find the formula."""

    def step_violations(self, before: State, after: State) -> int:
        """Return a mask with bit i set if step property i is false. After a failure, use `step_holds`."""

    def always(self, number: int, state: State) -> bool:
        """Evaluate one invariant."""

    def query_value(self, number: int, state: State) -> Value:
        """Evaluate one expression of `Formulas.queried`."""

    def step_holds(self, number: int, before: State, after: State) -> bool:
        """Evaluate one step property on a stored state and its raw successor."""

    def branches_taken(self) -> bytes:
        """Return one byte for each branch outcome (2 × number, plus one for `otherwise`), which is 1 if it was
        taken.
        """


# The entry point of an engine that provides a stepper.
StepperFactory = Callable[[System, Formulas], Stepper]
