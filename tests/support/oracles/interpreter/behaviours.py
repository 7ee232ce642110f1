"""Verdicts on invariants, deadlock and liveness, from the state graph of the translated system.

Fairness is read from the facts of each path:

    ("takes", obligation)        a protocol step enables and satisfies the obligation; a fault only satisfies it
    ("discharges", obligation)   the step satisfies it without enabling it
    ("needs", sends)             the step can recur forever only if a step with ("sends", one of these) does

Fair cycles are found by refining strongly connected components, which are computed by plain reachability.
"""

from itertools import islice
from typing import NamedTuple

from dscheck.language import syntax
from tests.support.oracles.interpreter.expressions import Evaluator
from tests.support.oracles.interpreter.program import Program
from tests.support.oracles.interpreter.statements import Path
from tests.support.oracles.interpreter.temporal import is_true_on, reduced, tableau
from tests.support.oracles.interpreter.ticks import TimedSystem
from tests.support.oracles.interpreter.translation import TranslatedSystem
from tests.support.oracles.interpreter.values import Undecided


class Edge(NamedTuple):
    source: int
    target: int
    satisfies: frozenset
    sends: frozenset
    needs: frozenset | None


def verdicts(text, max_states, *, starts_postpone=False):
    """Return whether each property holds, by name, with `deadlock` for deadlock freedom. Raises `Undecided`.

    With `starts_postpone`, `start` discharges the fairness of a timeout as `stop` does.
    """
    graph = _Graph(Program(text), max_states, {"takes", "discharges", *["starts"] * starts_postpone})
    program = graph.program
    if program.deadlines:
        raise Undecided("deadlines; see `ticks.explore_ticks`")
    result = {"deadlock": all(map(graph.may_end, graph.states))}
    for item in program.declared(syntax.Invariant):
        result[item.name.name] = graph.where(item.condition) == graph.everywhere
    for item in program.declared(syntax.Progress | syntax.Eventually):
        if item.binders:
            raise Undecided("liveness properties with parameters")
        result[item.name.name] = graph.is_live(item)
    for item in program.declared(syntax.TemporalProperty):
        result[item.name.name] = not any(graph.has_violation(*case) for case in graph.formulas(item).items())
    return result


def shortest_violations(text, max_length):
    """Return the length of a shortest fair lasso that violates each general formula, or None if it is longer.

    Every lasso of up to `max_length` steps is tried, so this suits only tiny systems without persistent messages.
    """
    graph = _Graph(Program(text), 100, {"takes", "discharges"})
    lassos = {}
    for length, states, loop in graph.fair_lassos(max_length):
        lassos.setdefault((states, loop), length)

    def lengths(item):
        for formula, starts in graph.formulas(item).items():
            violating = (
                n for (run, loop), n in lassos.items() if run[0] in starts and not is_true_on(formula, run, loop)
            )
            yield from islice(violating, 1)

    return {
        item.name.name: min(lengths(item), default=None) for item in graph.program.declared(syntax.TemporalProperty)
    }


def _facts(path, *names):
    return frozenset(value for name, value in path.facts if name in names)


class _Graph:
    def __init__(self, program, max_states, satisfying):
        if program.initial_clocks or any(
            handler.fairness and handler.threshold is None
            for process in program.processes
            for handler in program.members(process, syntax.Handler)
        ):
            raise Undecided("the fairness of timestamped messages and of single handlers")
        self.program = program
        self.system = TimedSystem(program) if program.is_timed else TranslatedSystem(program)
        self.states = []
        self.edges = []
        self.enabled = []
        self._indices = {}
        self.initial = {self._index(path) for path in self.system.initial_paths()}
        for source, state in enumerate(self.states):
            if len(self.states) > max_states:
                raise Undecided("too many states")
            protocol, faults = self.system.transitions(state)
            self.enabled.append({obligation for path in protocol for obligation in _facts(path, "takes")})
            self.edges += {
                Edge(source, self._index(path), _facts(path, *satisfying), _facts(path, "sends"), *_needs(path))
                for path in protocol + faults
            }
            if program.is_timed:
                self.enabled[source] |= self.system.pending(state)
                if later := self.system.tick(state):
                    self.edges.append(Edge(source, self._index(Path(later)), frozenset(), frozenset(), None))
        self.everywhere = set(range(len(self.states)))

    def _index(self, path):
        if path.failure:
            raise Undecided("a step fails")
        state = self.system.canonical(path.state)
        index = self._indices.setdefault(frozenset(state.items()), len(self.states))
        if index == len(self.states):
            self.states.append(state)
        return index

    def _holds(self, condition, state, names=None):
        return Evaluator(self.program, state, names=names or {}, system=self.system).holds(condition)

    def where(self, condition):
        return {index for index, state in enumerate(self.states) if self._holds(condition, state)}

    def may_end(self, state):
        finals = self.program.declared(syntax.Final)
        is_final = self._holds(finals[0].condition, state) if finals else self.system.is_finished(state)
        return is_final or not self.system.is_stuck(state)

    def is_live(self, item):
        goal = self.where(item.condition)
        missed = self.everywhere - goal
        form = "progress" if isinstance(item, syntax.Progress) else item.form
        if form == "always reachable":
            return reachable(goal, neighbours_of(self.edges, backwards=True)) == self.everywhere
        if form == "eventually always":
            return not any(
                component & missed for component in fair_components(self.everywhere, self.edges, self.enabled)
            )
        starts = self.where(item.left) if form == "progress" else self.initial if form == "eventually" else missed
        edges = [edge for edge in self.edges if edge.source in missed and edge.target in missed]
        return not any(fair_components(reachable(starts & missed, neighbours_of(edges)), edges, self.enabled))

    def formulas(self, item):
        """Return a general formula in reduced form, with its initial states. It varies with the Byzantine processes."""
        node = syntax.Quantifier("forall", item.binders, item.condition) if item.binders else item.condition
        result = {}
        for byzantine in {self.states[start]["byzantine"] for start in self.initial}:
            states = {index: state for index, state in enumerate(self.states) if state["byzantine"] == byzantine}

            def where(condition, names, states=states):
                return (index for index, state in states.items() if self._holds(condition, state, names))

            starts = self.initial & states.keys()
            formula = reduced(node, Evaluator(self.program, states[min(starts)], system=self.system), where)
            result.setdefault(formula, set()).update(starts)
        return result

    def has_violation(self, formula, starts):
        nodes = list(tableau(formula, self.everywhere))
        by_state = {}
        for number, (state, *_) in enumerate(nodes):
            by_state.setdefault(state, []).append(number)
        edges = [
            edge._replace(source=source, target=target)
            for edge in self.edges
            for source in by_state[edge.source]
            for target in by_state[edge.target]
            if not nodes[source][2] & (nodes[source][1] ^ nodes[target][1])
        ]
        enabled = [self.enabled[state] | (claimed & waiting) for state, claimed, waiting, _ in nodes]
        roots = [number for start in starts for number in by_state[start] if not nodes[number][3]]
        return any(fair_components(reachable(roots, neighbours_of(edges)), edges, enabled))

    def fair_lassos(self, max_length):
        """Yield (number of steps, states, start of the cycle) by increasing length."""
        steps = {}
        for edge in self.edges:  # Taking parallel edges in turn satisfies the obligations of all.
            steps.setdefault(edge.source, {}).setdefault(edge.target, set()).update(edge.satisfies)
        paths = [(start,) for start in self.initial]
        for length in range(max_length + 1):
            for path in paths:
                if not self.enabled[path[-1]]:
                    yield length, path, length
                for loop in (index for index in range(length) if path[index] == path[-1]):
                    taken = set().union(*(steps[path[at]][path[at + 1]] for at in range(loop, length)))
                    unmet = [self.enabled[state] - taken for state in path[loop:]]
                    if not set.intersection(*unmet) and not any(map(_is_strong, set.union(*unmet))):
                        yield length, path[:-1], loop
            paths = [(*path, target) for path in paths for target in steps.get(path[-1], ())]


def fair_components(states, edges, enabled):
    """Yield the sets of states that some fair run visits forever. A run may stutter."""
    for component, inner in _components(states, edges):
        sent = {send for edge in inner for send in edge.sends}
        lasting = [edge for edge in inner if edge.needs is None or edge.needs & sent]
        satisfied = {obligation for edge in inner for obligation in edge.satisfies}
        unmet = [enabled[state] - satisfied for state in component]
        starving = {state for state, left in zip(component, unmet, strict=True) if any(map(_is_strong, left))}
        if starving or len(lasting) < len(inner):
            yield from fair_components(component - starving, lasting, enabled)
        elif not set.intersection(*unmet):
            yield component


def _needs(path):
    return _facts(path, "needs") or [None]


def _is_strong(obligation):
    return obligation[0] == "strong fair"


def neighbours_of(edges, *, backwards=False):
    result = {}
    for edge in edges:
        source, target = (edge.target, edge.source) if backwards else (edge.source, edge.target)
        result.setdefault(source, set()).add(target)
    return result


def reachable(starts, neighbours, within=None):
    seen = set(starts)
    waiting = list(seen)
    for state in waiting:
        new = {
            other for other in neighbours.get(state, ()) if other not in seen and (within is None or other in within)
        }
        seen |= new
        waiting += new
    return seen


def _components(states, edges):
    """Yield each strongly connected component, with its edges, as the states on a cycle through a pivot."""
    forwards, backwards = neighbours_of(edges), neighbours_of(edges, backwards=True)
    outgoing = {}
    for edge in edges:
        outgoing.setdefault(edge.source, []).append(edge)
    parts = [set(states)]
    while parts:
        if part := parts.pop():
            pivot = sorted(part)[len(part) // 2]
            after, before = reachable([pivot], forwards, part), reachable([pivot], backwards, part)
            component = after & before
            parts += [after - component, before - component, part - after - before]
            yield (
                component,
                [edge for state in component for edge in outgoing.get(state, ()) if edge.target in component],
            )
