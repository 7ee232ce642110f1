"""Records the graph of `recording` with the native engine.

The runtime stores a vector of counter increments with each edge. Two more counters carry the rule and the log.
"""

import ctypes
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import cache, cached_property

import numpy as np

from dscheck.base.property_kinds import Method
from dscheck.model_checking.engines.errors import InterpreterLimit
from dscheck.model_checking.engines.native.bytecode.compiler import Compiled, compile_system
from dscheck.model_checking.engines.native.ffi import QueryValue
from dscheck.model_checking.engines.native.library import NativeSearch
from dscheck.model_checking.engines.native.model import NativeModel
from dscheck.model_checking.engines.probabilistic.decision_process import Numbers, offsets
from dscheck.model_checking.engines.probabilistic.recording import EdgeLabel, Log, RecordedGraph, logging_rule
from dscheck.model_checking.model.domains import Int
from dscheck.model_checking.model.effects import Count
from dscheck.model_checking.model.expressions import Literal
from dscheck.model_checking.model.layout import State
from dscheck.model_checking.model.system import Property, Rule, System
from dscheck.model_checking.search.queries import Queries
from dscheck.model_checking.semantics.fairness import KeyedObligation

_RULE_COUNTER = "rule number"
_LOG_COUNTER = "choices made"
_WEIGHT = Int(0, 2**63 - 1)
_STATES_PER_CALL = 1 << 16  # between checks for a timeout or Ctrl-C


class ChoiceRecorder:
    """The `GraphRecorder` for the `chance` and `mean` properties of a system.

    Attributes:
        recording: The graph, once a search has been completed.
    """

    def __init__(self) -> None:
        self.recording: NativeRecording | None = None
        self._goal_formulas: dict[str, int] = {}

    def compile(self, system: System, queries: Queries, initial: Sequence[State]) -> Compiled:
        """See `GraphRecorder`."""
        properties = [prop for prop in system.properties if prop.method is Method.PROBABILITIES]
        queried = queries.formulas.queried
        self._goal_formulas = {prop.name: number for number, prop in enumerate(properties, len(queried))}
        formulas = replace(queries.formulas, queried=(*queried, *(prop.condition for prop in properties)), fair=True)
        logging = replace(
            system,
            rules=tuple(_labelling_rule(number, rule) for number, rule in enumerate(system.rules)),
            counters=(*system.counters, _RULE_COUNTER, _LOG_COUNTER),
        )
        # Runs are reconstructed in the original system, which has the same states and steps.
        return compile_system(logging, replace(queries, formulas=formulas), initial)._replace(system=system)

    def keep(self, model: NativeModel, search: NativeSearch) -> None:
        """See `GraphRecorder`."""
        self.recording = NativeRecording(model, search, self._goal_formulas)

    def close(self) -> None:
        """Free the graph."""
        if self.recording is not None:
            self.recording.search.close()
            self.recording = None


class NativeRecording:
    """A finished search. With one worker, it has numbered the states without gaps and stored the edges in order."""

    def __init__(self, model: NativeModel, search: NativeSearch, goal_formulas: dict[str, int]) -> None:
        self.search = search
        self._model = model
        self._goal_formulas = goal_formulas

    def graph(self, prop: Property) -> RecordedGraph:
        """Return the graph with the goals of `prop`. It is valid until the search is closed.

        Raises:
            InterpreterLimit: The goal exceeds a limit of the interpreter.
        """
        states = range(self.search.report().states)
        blocks = (states[first : first + _STATES_PER_CALL] for first in states[::_STATES_PER_CALL])
        formula = self._goal_formulas[prop.name]
        values = np.frombuffer(b"".join(self.search.evaluate(formula, block) for block in blocks), np.int8)
        if (values == QueryValue.OVERFLOW).any():
            raise InterpreterLimit(f"the condition of {prop.name} exceeds a limit of the interpreter")
        graph = self.search.graph()
        degrees = _view(graph.degree, len(states), np.uint32)
        first = offsets(degrees)
        # The runtime stores no offset for a state at the depth limit, which has no edges.
        is_in_order = (_view(graph.first, len(states), np.int64) == first[:-1]) | (degrees == 0)
        assert is_in_order.all(), "the edges are in order"
        edges = _view(graph.edges, 2 * int(first[-1]), np.uint32)
        goals = values == QueryValue.TRUE
        undefined = values == QueryValue.FAILED
        return RecordedGraph(
            len(self._model.initial), degrees, edges[::2], edges[1::2], self._labels, goals, undefined, self._state
        )

    def _state(self, position: int) -> State:
        words = self.search.state(position)
        assert words is not None, "the plain store keeps every state"
        return self._model.unpack(words)

    @cached_property
    def _labels(self) -> list[EdgeLabel]:
        return list(_decode_labels(self._model, self.search))


def _labelling_rule(number: int, rule: Rule) -> Rule:
    body = logging_rule(rule, lambda pair: Count(_LOG_COUNTER, pair)).body
    return replace(rule, body=(Count(_RULE_COUNTER, Literal(number, Int(number, number))), *body))


def _decode_labels(model: NativeModel, search: NativeSearch) -> Iterator[EdgeLabel]:
    """Decode the distinct vectors of increments."""
    graph = search.graph()
    lists = search.fair_tables().obligation_lists

    @cache
    def obligations(number: int) -> tuple[KeyedObligation, ...]:
        return tuple(model.obligations(lists.items[lists.begins[number] : lists.begins[number + 1]]))

    def log(number: int) -> Log:
        entries = []
        while number:
            number, weight, value = model.program.items(number)
            entries.append((model.value_of(_WEIGHT, weight), value))  # Values are only compared, so numbers will do.
        return tuple(reversed(entries))

    columns = graph.counters + graph.extra
    increments = _view(graph.increments, graph.weights * columns, np.uint32).reshape(-1, columns)
    for *counts, rule, log_number, obligation_list, shifted in increments.tolist():
        yield EdgeLabel(rule, log(log_number), tuple(counts), obligations(obligation_list), shifted)


def _view(address: int | None, count: int, kind: type[np.uint32 | np.int64]) -> Numbers:
    """Return an array of `count` integers that the runtime owns."""
    if address is None or not count:
        return np.zeros(0, kind)
    memory = (ctypes.c_char * (count * np.dtype(kind).itemsize)).from_address(address)
    result: Numbers = np.frombuffer(memoryview(memory), kind)
    return result
