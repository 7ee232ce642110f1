"""Records the state graph of a system together with the choices that each transition made.

An engine's edges do not say which probabilistic choices led to them. Each rule that makes one is therefore
instrumented to log its parameters and choices. In Python, the log is an extra variable.
"""

from array import array
from collections.abc import Callable, Hashable, Sequence
from dataclasses import replace
from typing import NamedTuple

import numpy as np

from dscheck.model_checking.engines.probabilistic.decision_process import Mask, Numbers
from dscheck.model_checking.model.analysis.step_log import LOG, Logged, append_to_log, with_logging
from dscheck.model_checking.model.analysis.traversal import has_probabilistic_choice
from dscheck.model_checking.model.domains import Int
from dscheck.model_checking.model.effects import Choose, Effect, Write
from dscheck.model_checking.model.expressions import Expression, Literal, tuple_of
from dscheck.model_checking.model.layout import State, layout_of
from dscheck.model_checking.model.system import Rule, System
from dscheck.model_checking.search.stepper import Formulas, StepperFactory
from dscheck.model_checking.semantics.fairness import KeyedObligation
from dscheck.model_checking.semantics.normalise import clocks_of, shifted_clocks

_NO_WEIGHT = Literal(0, Int(0, 0))
_REPORT_INTERVAL = 4096  # states

# The choices of a transition as (weight, value) pairs. The weight of a nondeterministic choice is 0.
Log = tuple[tuple[int, Hashable], ...]


class EdgeLabel(NamedTuple):
    """What a transition does besides changing the state.

    Attributes:
        rule: An index into `System.rules`.
        counts: The increments of `System.counters`.
        shifted: The clocks whose timestamps normalisation renumbers, as bits.
    """

    rule: int
    log: Log
    counts: tuple[int, ...]
    obligations: tuple[KeyedObligation, ...]
    shifted: int


class RecordedGraph(NamedTuple):
    """A state graph whose edges are ordered by source, and then as in the reference semantics.

    Attributes:
        initial: The number of initial states, which come first.
        degrees: The number of edges of each state.
        label_numbers: For each edge, an index into `labels`.
        goals: The states that satisfy the goal. Their edges may be missing.
        undefined: The states in which the goal has no value. Likewise.
        state: Returns the state with a given number.
    """

    initial: int
    degrees: Numbers
    targets: Numbers
    label_numbers: Numbers
    labels: Sequence[EdgeLabel]
    goals: Mask
    undefined: Mask
    state: Callable[[int], State]


def record_in_python(
    system: System, goal: Expression, make: StepperFactory, report: Callable[[int, int], None]
) -> RecordedGraph:
    """Explore a system breadth-first, without expanding the states that satisfy `goal`.

    Args:
        system: A system in which no reachable step fails.
        goal: A state formula.
        make: Creates the stepper of an engine.
        report: Called periodically and at the end with the numbers of known and queued states. It may raise.

    Raises:
        StepFailed: The goal cannot be evaluated in some state.
    """
    logging = replace(
        system,
        variables=(*system.variables, LOG),
        initial=(*system.initial, Write(LOG.name, (), Literal((), LOG.domain))),
        rules=tuple(logging_rule(rule, append_to_log) for rule in system.rules),
    )
    layout = layout_of(logging)
    clocks = clocks_of(layout)
    stepper = make(logging, Formulas(queried=(goal,), fair=True))
    states = [state[:-1] for state in stepper.initial()[0]]
    initial = len(states)
    numbers = {state: number for number, state in enumerate(states)}
    labels: dict[EdgeLabel, int] = {}
    goals: list[bool] = []
    degrees = array("I")
    targets = array("I")
    label_numbers = array("I")
    for number, state in enumerate(states):  # the list grows during the loop
        if number % _REPORT_INTERVAL == 0:
            report(len(states), len(states) - number)
        goals.append(bool(stepper.query_value(0, (*state, ()))))
        edges, obligations = ([], []) if goals[-1] else stepper.fair_edges((*state, ()))
        degrees.append(len(edges))
        for (rule, raw, counts, _), its_obligations in zip(edges, obligations, strict=True):
            assert raw is not None, "the safety search found no failing step"
            normal = stepper.normalise(raw)
            successor = normal[:-1]
            targets.append(numbers.setdefault(successor, len(states)))
            if len(numbers) > len(states):
                states.append(successor)
            shifted = 0 if raw == normal else shifted_clocks(layout, clocks, raw)
            label = EdgeLabel(rule, raw[-1], counts or (), its_obligations, shifted)
            label_numbers.append(labels.setdefault(label, len(labels)))
    report(len(states), 0)
    return RecordedGraph(
        initial,
        np.asarray(degrees),
        np.asarray(targets),
        np.asarray(label_numbers),
        list(labels),
        np.array(goals, np.bool_),
        np.zeros(len(states), np.bool_),
        states.__getitem__,
    )


def logging_rule(rule: Rule, append: Callable[[Expression], Effect]) -> Rule:
    """Instrument a rule if it makes a probabilistic choice. `append` gives the effect that logs a pair."""

    def log(what: Logged, values: tuple[Expression, ...]) -> Effect:
        pair = (what.weight or _NO_WEIGHT, *values) if isinstance(what, Choose) else (_NO_WEIGHT, tuple_of(values))
        return append(tuple_of(pair))

    return with_logging(rule, log, notes=False) if has_probabilistic_choice(rule.body) else rule
