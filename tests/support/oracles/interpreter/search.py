"""Naive breadth-first construction of the state graph, and the safety verdicts that follow from it."""

from dataclasses import dataclass, field, replace
from functools import cache
from typing import NamedTuple

from dscheck.language import syntax
from tests.support.oracles.interpreter.expressions import Evaluator
from tests.support.oracles.interpreter.program import Program
from tests.support.oracles.interpreter.system import System
from tests.support.oracles.interpreter.values import Failure, Undecided

MAX_BOUND_STEPS = 40
"""A `bound` is checked on runs of up to this many steps."""


class Edge(NamedTuple):
    target: int | str  # the index of a node, or the name of the failure
    counted: tuple
    truths: dict  # of the step properties
    choices: tuple = ()


@dataclass
class Node:
    state: dict
    depth: int
    truths: dict = field(default_factory=dict)  # by property: True, False, or the name of the failure
    edges: list[Edge] = field(default_factory=list)


def explore(text, max_states):
    """Return the `StateGraph` of a spec, or raise `Undecided`."""
    program = Program(text)
    if program.persistent:
        raise Undecided("the steps of persistent messages; see `behaviours.verdicts`")
    if program.is_timed:
        raise Undecided("the steps of a timed protocol; see `ticks.explore_ticks`")
    return StateGraph(program, max_states)


class StateGraph:
    """The reachable states, expanded for as many whole `levels` as `max_states` allows.

    `violated` and `reached` map property names to the length of a shortest run.
    """

    def __init__(self, program, max_states):
        self.program = program
        self.nodes = []
        self.violated = {}
        self.reached = {}
        self.pruned = 0
        self._system = System(program)
        self._indices = {}
        self.initial = [self._edge(None, path) for path in self._system.initial_paths()]
        self.levels = 0
        while (level := [node for node in self.nodes if node.depth == self.levels]) and len(self.nodes) <= max_states:
            for node in level:
                self._expand(node)
            self.levels += 1
        self.is_complete = not level
        for bound in program.declared(syntax.Bound) if self.is_complete else ():
            self._check_bound(bound)

    def evaluator(self, state, previous=None):
        return Evaluator(self.program, state, previous=previous, system=self._system)

    def _truths(self, node_type, evaluator):
        return {item.name.name: truth_of(evaluator, item.condition) for item in self.program.declared(node_type)}

    def _require(self, name, truth, length):
        if truth is not True:
            violated = truth or name
            self.violated[violated] = min(length, self.violated.get(violated, length))

    def _edge(self, source, path):
        length = source.depth + 1 if source else 0
        if path.failure:
            self._require(path.failure, False, length)
            return Edge(path.failure, (), {})
        truths = self._truths(syntax.StepProperty, self.evaluator(path.state, source.state)) if source else {}
        for name, truth in truths.items():
            self._require(name, truth, length)
        state = self._system.canonical(path.state)
        index = self._indices.setdefault(frozenset(state.items()), len(self.nodes))
        if index == len(self.nodes):
            self.nodes.append(Node(state, length))
        return Edge(index, path.counted, truths, path.choices)

    def _check_state(self, node):
        depth = node.depth
        invariants = self._truths(syntax.Invariant, self.evaluator(node.state))
        goals = self._truths(syntax.Reachable, self.evaluator(node.state))
        node.truths = invariants | goals
        for name, truth in invariants.items():
            self._require(name, truth, depth)
        for name, truth in goals.items():
            if truth is True:
                self.reached.setdefault(name, depth)
            elif truth and self.reached.get(name, depth) == depth:  # a goal is not evaluated below its first level
                self._require(name, truth, depth)

    def _expand(self, node):
        self._check_state(node)
        if not self._satisfies_constraints(node):
            return
        protocol, faults = self._system.transitions(node.state)
        node.edges = [self._edge(node, path) for path in protocol + faults]
        if not protocol:
            self._require("deadlock", self._is_valid_end(node.state), node.depth)

    def _satisfies_constraints(self, node):
        for check in self.program.declared(syntax.Check)[:1]:
            for constraint in check.constraints:
                truth = truth_of(self.evaluator(node.state), constraint.condition)
                if isinstance(truth, str):
                    self._require(truth, False, node.depth)
                if truth is not True:
                    self.pruned += 1
                    return False
        return True

    def _is_valid_end(self, state):
        for final in self.program.declared(syntax.Final):
            return truth_of(self.evaluator(state), final.condition)
        return self._system.is_finished(state)

    # --- bounds ----------------------------------------------------------------------------------

    def _check_bound(self, bound):
        """Compute the heaviest run of each length to each state, and report the first that exceeds the bound."""
        has_condition = isinstance(bound.condition, syntax.Binary)
        condition = bound.condition.left if has_condition else None
        comparison = bound.condition.right if has_condition else bound.condition
        operands = comparison.operands if comparison.operators == ("<=",) else comparison.operands[::-1]
        excess = syntax.Binary("-", *operands)
        evaluators = [self.evaluator(node.state) for node in self.nodes]
        try:
            limits = {index: -at.value(excess) for index, at in enumerate(evaluators) if at.holds(condition)}
        except Failure:
            raise Undecided("it is unspecified in which states a violated bound is still evaluated") from None
        if not limits:
            return
        sample = evaluators[min(limits)]

        @cache
        def weight(counted):
            # The excess is linear in the counters, so any state gives the same difference.
            return replace(sample, counted=counted).value(excess) - sample.value(excess)

        frontier = [(0, self.initial)]
        for length in range(MAX_BOUND_STEPS + 1):
            runs = [
                (edge.target, total + weight(edge.counted))
                for total, edges in frontier
                for edge in edges
                if isinstance(edge.target, int)
            ]
            heaviest = dict(sorted(runs))
            if any(total > limits[index] for index, total in heaviest.items() if index in limits):
                self._require(bound.name.name, False, length)
                return
            frontier = [(total, self.nodes[index].edges) for index, total in heaviest.items()]


def truth_of(evaluator, condition):
    """Return the value of a condition, or the name of its failure."""
    try:
        return evaluator.holds(condition)
    except Failure as failure:
        return str(failure)
