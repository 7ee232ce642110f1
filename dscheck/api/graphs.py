"""Python API for state graphs and happens-before graphs, as networkx objects."""

from collections.abc import Mapping
from os import PathLike, fspath
from typing import TYPE_CHECKING

from dscheck.base.options import CheckOptions, Limits, setting_texts
from dscheck.language.inputs import split_check_names
from dscheck.model_checking.pipeline.show import graph_of
from dscheck.model_checking.verdicts.reachable_states import MAX_GRAPH_STATES
from dscheck.results.graph import StateGraph
from dscheck.results.spacetime import Diagram

if TYPE_CHECKING:
    import networkx as nx


def state_graph(
    path: str | PathLike[str],
    *,
    check: str | None = None,
    constants: Mapping[str, int | bool | str] | None = None,
    max_states: int = MAX_GRAPH_STATES,
) -> "nx.MultiDiGraph":  # noqa: UP037 - `inspect.signature` would evaluate it
    """Return the graph of reachable states, with nodes numbered from 0 and one edge per transition.

    Nodes have the attributes `values` (each variable's value as a string), `initial` and `broken` (names of the
    violated invariants). Edges have a `label`.

    Args:
        path: the spec file, or `FILE::CHECK`.
        check: the check whose settings apply; None selects the first.
        constants: overrides of constants and settings, as with `--set`.
        max_states: the maximum number of nodes.

    Raises:
        SpecError: the spec is invalid or has no such check.
        OSError: the spec cannot be read.
        GraphTooLarge: the model has more than `max_states` states.
    """
    (file,), file_checks = split_check_names([fspath(path)])
    options = CheckOptions(
        checks=(check,) if check else file_checks.get(file, ()),
        constants=setting_texts(constants),
        limits=Limits(max_states=max_states),
    )
    return as_networkx(graph_of(file, options))


def as_networkx(graph: StateGraph) -> nx.MultiDiGraph:
    """Convert a state graph to networkx."""
    import networkx as nx

    result = nx.MultiDiGraph()
    for number, values in enumerate(graph.states):
        result.add_node(
            number, values=dict(values), initial=number in graph.initial, broken=graph.broken.get(number, ())
        )  # fmt: skip
    for edge in graph.edges:
        result.add_edge(edge.start, edge.end, label=edge.label)
    return result


def dependency_graph(diagram: Diagram) -> "nx.DiGraph":  # noqa: UP037 - `inspect.signature` would evaluate it
    """Return the happens-before graph of a diagram, with edges for process order and for messages.

    Nodes are the indices of the events, with the attributes `name`, `lane` (the name of the process), `kind`, `values`
    and `time` of `dscheck.results.spacetime.DiagramEvent`. Edges have a `kind`, `next` or `message`, and message edges
    have the name in `message`. Undelivered messages have no edge. An event happened before another exactly if a path
    leads from it to the other (L. Lamport: Time, clocks, and the ordering of events. CACM 21(7), 1978).

    >>> import networkx as nx
    >>> from dscheck.results.spacetime import Arrow, Diagram, DiagramEvent
    >>> a, b = DiagramEvent("a", 0, "send"), DiagramEvent("b", 1, "receive")
    >>> graph = dependency_graph(Diagram("", ("P", "Q"), (a, b), (Arrow("m", 0, 1),)))
    >>> nx.has_path(graph, 0, 1)
    True
    """
    import networkx as nx

    graph = nx.DiGraph()
    last: dict[int, int] = {}
    for index, event in enumerate(diagram.events):
        graph.add_node(
            index,
            name=event.name,
            lane=diagram.lanes[event.lane],
            kind=event.kind,
            values=dict(event.values),
            time=event.time,
        )
        if event.lane in last:
            graph.add_edge(last[event.lane], index, kind="next")
        last[event.lane] = index
    for arrow in diagram.arrows:
        if arrow.end is not None:
            graph.add_edge(arrow.start, arrow.end, kind="message", message=arrow.message)
    return graph
