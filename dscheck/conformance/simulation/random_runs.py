"""Takes random walks through a spec, as `dscheck simulate` does. `run_events` makes a trace of each."""

from collections.abc import Iterator
from itertools import islice
from random import Random

from dscheck.conformance.simulation.run_events import RunRecorder
from dscheck.model_checking.engines.recordable_steps import Actor, Steps
from dscheck.model_checking.model.analysis.traversal import has_probabilistic_choice
from dscheck.model_checking.model.layout import State
from dscheck.model_checking.model.system import System
from dscheck.model_checking.search.stepper import Edge
from dscheck.model_checking.semantics.step import Transition, initial_states, rule_transitions
from dscheck.traces.events.event import Trace


def simulate(
    system: System,
    runs: int,
    steps: int,
    seed: int,
    *,
    of: Steps | None = None,
    everything: bool = False,
) -> Iterator[Trace]:
    """Generate traces by random walks.

    Args:
        system: the transition system of a spec.
        runs: the number of traces.
        steps: the maximum number of steps per trace.
        seed: the random seed. Equal seeds give equal traces.
        of: the compiled steps of the system, if they are already available.
        everything: record all variables of the acting process, instead of only those that changed.
    """
    compiled = of or Steps(system)
    initial = initial_states(system)[0]
    for run in range(runs):
        random = Random(f"{seed} {run}")  # noqa: S311  (nothing secret)
        start = random.choice(initial) if initial else None
        recorder = RunRecorder(system, f"{system.protocol} seed {seed} run {run + 1}", start, everything=everything)
        yield recorder.trace(islice(_walk(compiled, start, random), steps), is_dated=has_timestamps(system), seed=seed)


def has_timestamps(system: System) -> bool:
    """Return whether the runs of a system are written with timestamps: it has time units, and no physical clocks."""
    return bool(system.timing and system.timing.durations.unit and not system.timing.durations.offsets)


def _walk(compiled: Steps, state: State | None, random: Random) -> Iterator[tuple[Actor, Transition]]:
    """Choose uniformly among the steps that do not fail, for as long as there are any."""
    while state is not None:
        edges = ((actor, rule, edge) for actor in compiled.actors for rule, edge in compiled.edges(actor, state))
        possible = [(actor, rule, edge) for actor, rule, edge in edges if _has_successor(edge)]
        if not possible:
            return
        actor, rule, edge = random.choice(possible)
        step = compiled.decoded(rule, edge)
        if has_probabilistic_choice(compiled.system.rules[rule].body):
            step = _by_weight(compiled.system, step, state, random)
        yield actor, step
        state = step.successor


def _has_successor(edge: Edge) -> bool:
    _, successor, _, _ = edge
    return successor is not None


def _by_weight(system: System, step: Transition, state: State, random: Random) -> Transition:
    """Make the probabilistic choices of a step again, by their weights.

    The bindings of a transition are the parameters of its rule, followed by its choices in order. So the transitions
    with the parameters of `step` form a tree, which is descended one choice at a time. `depth` counts the bindings
    that are settled. The outcomes of a choice without weights are equally likely.
    """
    depth = len(system.rules[step.rule].parameters)
    choices = rule_transitions(system, step.rule, state)
    branches = [one for one in choices if one.bindings[:depth] == step.bindings[:depth] and not one.failed]
    while len(branches) > 1:
        outcomes = list(dict.fromkeys(choice.bindings[depth] for choice in branches))
        weights = [outcome.odds[0] if outcome.odds else 1 for outcome in outcomes]  # `odds` is (weight, total).
        (taken,) = random.choices(outcomes, weights)
        branches = [choice for choice in branches if choice.bindings[depth] == taken]
        depth = depth + 1
    return branches[0]
