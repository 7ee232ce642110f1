"""The state graph of a small model, with values and labels as strings."""

from collections.abc import Mapping
from dataclasses import field

from dscheck.base.diagnostics import UserError
from dscheck.base.record import record


class GraphTooLarge(UserError, ValueError):
    """The model has more states than the limit for a state graph."""


@record
class GraphEdge:
    """A labelled transition. `start` and `end` are indices into `StateGraph.states`."""

    start: int
    end: int
    label: str


@record
class StateGraph:
    """The reachable states and transitions of a model.

    Attributes:
        states: the variable values of each state, in discovery order.
        initial: the indices of the initial states.
        edges: the transitions, ordered by source state.
        broken: the names of the violated invariants, by state index.
    """

    states: tuple[Mapping[str, str], ...]
    initial: tuple[int, ...]
    edges: tuple[GraphEdge, ...]
    broken: Mapping[int, tuple[str, ...]] = field(default_factory=dict)
