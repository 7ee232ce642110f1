"""Comparison of dscheck with the independent oracle, transition by transition and verdict by verdict."""

from math import inf
from typing import NamedTuple

from dscheck.base.limits import SearchEnd
from dscheck.base.options import Limits
from dscheck.base.source import SourceFile
from dscheck.language import syntax
from dscheck.language.analysis import read_spec
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.model.layout import layout_of
from dscheck.model_checking.model.lower import lower
from dscheck.model_checking.model.plans import plans_of
from dscheck.model_checking.semantics.evaluate import StepFailed, evaluate, scope_of
from dscheck.model_checking.semantics.normalise import normalise
from dscheck.model_checking.semantics.step import initial_states, transitions
from tests.support.oracles import interpreter as oracle
from tests.support.oracles.interpreter import tallies
from tests.support.oracles.interpreter.search import MAX_BOUND_STEPS
from tests.support.oracles.interpreter.values import Ranked, Record, Timestamp, sort_key

ENGINES = ("definition", "reference")


class Observation(NamedTuple):
    """One fact about a state graph that does not depend on how states are represented.

    A state appears as its valuation: the declared variables of the honest processes, as (name, value) pairs.
    """

    source: tuple  # empty for the transitions into the initial states
    target: tuple | str  # a valuation, or the name of the failure; empty for a fact about `source` alone
    property: str = ""
    truth: bool | str = True  # the value of the property's formula, or the name of the failure


def system_of(text):
    """Lower the first check of a spec."""
    checked = read_spec(SourceFile.of_bytes("generated", text.encode()))
    return lower(checked, plans_of(checked, {})[0].configuration)


def agrees_with_oracle(text, max_states, searches=(("reference", "none"),)):
    """Assert that the reference semantics and each (engine, reductions) pair agree with the oracle on a spec.

    Of a spec with more than `max_states` states, only the transitions of the first levels are compared.
    Returns whether the comparison was complete.
    """
    try:
        graph = oracle.explore(text, max_states)
    except oracle.Undecided:
        return False
    system = system_of(text)
    assert_same_observations(observations(system, graph.levels), oracle_observations(graph), text)
    if not graph.is_complete:
        return False
    limit = 20 * max_states  # dscheck also stores the variables of Byzantine processes
    for engine, reductions in searches:
        result = explore_system(system, engine, Limits(max_states=limit), reduce=reductions)
        _assert_same_verdicts(result, graph, f"--engine {engine} --reduce {reductions}\n{text}")
        if reductions == "none":
            _assert_same_counts(result.statistics, graph, f"--engine {engine}\n{text}")
    return True


def assert_same_observations(actual, expected, text):
    if actual == expected:
        return
    # The cause is in a state that both graphs have; differences elsewhere are its consequences.
    common = {fact.source for fact in actual} & {fact.source for fact in expected}
    first = min(actual ^ expected, key=lambda fact: (fact.source not in common, fact.property, repr(fact)))
    raise AssertionError(f"{'unexpected' if first in actual else 'missing'}: {first}\n{text}")


def _assert_same_verdicts(result, graph, context):
    assert result.end is SearchEnd.EXHAUSTED, f"{result.end} with {context}"
    violated = {
        name: violation.length
        for name, violation in result.violations.items()
        if violation.loop is None and (violation.kind != "bound" or violation.length <= MAX_BOUND_STEPS)
    }
    reached = {name: len(run.steps) for name, run in result.witnesses.items() if result.kinds[name] == "reachable"}
    assert violated == graph.violated, f"violated: {violated}, expected {graph.violated} with {context}"
    assert reached == graph.reached, f"reached: {reached}, expected {graph.reached} with {context}"


def _assert_same_counts(statistics, graph, context):
    program = graph.program
    has_counters = program.declared(syntax.Bound) or program.declared(syntax.Mean)
    counts_vary_at_start = has_counters and len({edge.counted for edge in graph.initial}) > 1
    if program.compares_events or program.reads_signatures or program.option("byzantine") or counts_vary_at_start:
        return  # how much history a state keeps is not specified
    if any(tallies.handlers_of(program, pid) for pid in program.all_ids):
        return  # The oracle also remembers that the fields of an incomplete quorum are new.
    assert statistics.states == len(graph.nodes), f"{statistics}, expected {len(graph.nodes)} states with {context}"
    edges = [edge for node in graph.nodes for edge in node.edges]
    if program.option("torn") and any(isinstance(edge.target, str) for edge in edges):
        return  # It is not specified whether a failing parameter range counts again for the torn variant.
    assert statistics.transitions == len(edges), f"{statistics}, expected {len(edges)} transitions with {context}"


# --- observations ----------------------------------------------------------------------------------


def _plain(value):
    """Convert a value of either side to nested tuples."""
    match value:
        case Record():
            return _plain(value.fields)
        case Ranked():
            return str(value)
        case Timestamp():
            return value.components if value.process else value.components[0]
        case frozenset():
            return tuple(sorted(map(_plain, value), key=sort_key))
        case tuple():
            return tuple(map(_plain, value))
    return value


def _facts(source, target, truths):
    return {Observation(source, target), *(Observation(source, target, *truth) for truth in truths.items())}


def oracle_valuation(state):
    """Return the declared variables in a state of the oracle, as (name, value) pairs."""
    variables = [(*key[1:], value) for key, value in state.items() if key[0] == "var"]
    return tuple(sorted((name if pid is None else f"{pid}.{name}", _plain(value)) for pid, name, value in variables))


def oracle_observations(graph):
    def target(edge):
        return valuations.get(edge.target, edge.target)

    valuations = {index: oracle_valuation(node.state) for index, node in enumerate(graph.nodes)}
    facts = {Observation((), target(edge)) for edge in graph.initial}
    for index, node in enumerate(graph.nodes):
        if node.depth == graph.levels:
            break
        facts |= _facts(valuations[index], (), node.truths)
        for edge in node.edges:
            facts |= _facts(valuations[index], target(edge), edge.truths)
    return facts


def observations(system, levels, max_states=inf):
    """Observe a lowered system in the reference semantics, for as many whole levels as both limits allow."""
    layout = layout_of(system)
    valuations = {}
    queue = []

    def visit(raw, depth):
        state = normalise(layout, raw)
        if state not in valuations:
            valuations[state] = valuation(layout, state)
            queue.append((state, depth))
        return valuations[state]

    def truths(kinds, state, previous=None):
        scope = scope_of(system, state, previous, layout)
        return {item.name: _truth(item.condition, scope) for item in system.properties if item.kind in kinds}

    initial, failures = initial_states(system)
    facts = {Observation((), visit(state, 0)) for state in initial}
    facts |= {Observation((), failed.failure.property) for failed in failures}
    for state, depth in queue:
        if depth >= levels:
            break
        facts |= _facts(valuations[state], (), truths({"invariant", "reachable"}, state))
        for step in transitions(system, state, layout):
            if step.failed:
                facts.add(Observation(valuations[state], step.failed.failure.property))
            else:
                target = visit(step.successor, depth + 1)
                facts |= _facts(valuations[state], target, truths({"step"}, step.successor, state))
        if len(queue) > max_states:
            levels = depth + 1
    return facts


def valuation(layout, state):
    """Return the declared variables in a state of the reference semantics, as (name, value) pairs."""
    slots = [(variable, indices, value) for (variable, indices), value in zip(layout.slots, state, strict=True)]
    byzantine = {(variable.indices, ids) for variable, ids, value in slots if variable.role == "honest" and not value}
    pairs = []
    for variable, indices, value in slots:
        if variable.role == "shared":
            pairs.append((variable.name, _plain(value)))
        elif variable.role == "variable" and (variable.indices, indices) not in byzantine:
            pairs.append((variable.name.replace(".", f"[{indices[0]}]."), _plain(value)))
    return tuple(sorted(pairs))


def _truth(condition, scope):
    try:
        return evaluate(condition, scope)
    except StepFailed as error:
        return error.failed.failure.property
