"""Finds deadlocks by running each retry, instead of analysing whether it would have an effect.

In a state where only actions are enabled, the oracle takes an action and then every delivery that follows from it, in
all orders. The action is futile if it has sent a persistent message on every path, and none of those runs ever changes
a variable or sends anything new. The steps come from the interpreter of the syntax tree, so nothing here depends on the
lowering.
"""

from typing import NamedTuple

from dscheck.language import syntax
from tests.support.oracles.agreement import oracle_valuation
from tests.support.oracles.interpreter.behaviours import _Graph, neighbours_of
from tests.support.oracles.interpreter.program import Program
from tests.support.oracles.interpreter.statements import TRANSMITS


class Ends(NamedTuple):
    """The states in which a protocol can take no step other than a futile retry."""

    valuations: set
    deadlock_steps: int | None  # to the nearest one that is not final
    has_futile_retry: bool
    states: int  # in the whole graph


def ends_of(text, max_states):
    """Return the `Ends` of a spec without timers, quorums, ghosts and ordinary messages. Raises `Undecided`."""
    graph = _Graph(Program(text), max_states, {"takes"})
    system = graph.system
    (final,) = graph.program.declared(syntax.Final)
    finals = graph.where(final.condition)
    valuations, deadlocks, has_futile_retry = set(), [], False
    for index, depth in _depths(graph).items():
        state = graph.states[index]
        if not system.is_silent(state):
            continue
        steps = (step for pid in graph.program.all_ids for step in system._actions(state, pid))
        enabled = [paths for step in steps if (paths := step.run())]
        if all(_is_futile(system, state, paths) for paths in enabled):
            valuations.add(oracle_valuation(state))
            has_futile_retry |= bool(enabled)
            if index not in finals:
                deadlocks.append(depth)
    return Ends(valuations, min(deadlocks, default=None), has_futile_retry, len(graph.states))


def _depths(graph):
    successors = neighbours_of(graph.edges)
    depths = dict.fromkeys(graph.initial, 0)
    waiting = list(depths)
    for index in waiting:
        for successor in successors.get(index, set()) - depths.keys():
            depths[successor] = depths[index] + 1
            waiting.append(successor)
    return depths


def _is_futile(system, before, paths):
    if not all(TRANSMITS in path.facts for path in paths):
        return False
    seen = set()
    waiting = list(paths)
    for path in waiting:
        state = system.canonical(path.state)
        if (oracle_valuation(state), state["kept"]) != (oracle_valuation(before), before["kept"]):
            return False
        if frozenset(state.items()) not in seen:
            seen.add(frozenset(state.items()))
            deliveries = (step for pid in system.program.all_ids for step in system._deliveries(state, pid))
            waiting += [following for step in deliveries for following in step.run()]
    return True
