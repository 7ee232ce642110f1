"""Lets partial-order reduction work beside `capacity k drop`.

A dropped send changes no local state, so the local analysis may ignore the capacity. A send and a delivery conflict
only on a channel that fills, so a move that takes from such a channel, or sends into it, is never prioritised.

A channel is *roomy* if no run sends more than k messages into it altogether. Random runs guess which are, and the
reduced search checks the guess by counting the sends. The length of the channel would not do. With `capacity 2 drop`,
a slow receiver misses the third of three messages, but prioritised deliveries never leave more than one waiting.
"""

from collections import Counter
from collections.abc import Collection
from dataclasses import replace
from itertools import islice
from typing import NamedTuple

from dscheck.base.diagnostics import Refused
from dscheck.model_checking.engines.errors import Prevented
from dscheck.model_checking.engines.reductions.sampling import Sampler
from dscheck.model_checking.model.analysis.rewriting import map_effects, rewritten
from dscheck.model_checking.model.analysis.traversal import effects_in
from dscheck.model_checking.model.domains import Int, Set, members
from dscheck.model_checking.model.effects import Effect, Effects, ForEach, If, Note, Write
from dscheck.model_checking.model.expressions import Apply, Bound, Expression, Literal, Quantified, Read
from dscheck.model_checking.model.layout import layout_of
from dscheck.model_checking.model.lowering.context import BOOL, TRUE
from dscheck.model_checking.model.lowering.network.sending import ONE
from dscheck.model_checking.model.system import Property, System, Variable
from dscheck.model_checking.search.exploration import Exploration
from dscheck.model_checking.semantics.replay import Schedule

_SAMPLED_RUNS = 40
_RUN_LENGTH = 200


class CountedSends(NamedTuple):
    """A system that counts the sends into its roomy channels, and the names of the invariants that these are roomy."""

    system: System
    invariants: frozenset[str]


def require_dropping(system: System) -> None:
    """Raise `Refused` if the capacity of a channel can affect more than its contents, or a duplicate can fill it."""
    if "network.capacity" not in system.settings:
        return
    for rule in system.rules:
        if not any(isinstance(effect, Note) and effect.kind == "sent" for effect in effects_in(rule.body)):
            continue
        if _dropping_capacity(system) is None:
            raise Prevented("a send depends on the `capacity` of its channel, which is not `drop`", rule.span)
        if _has_duplication(system):
            raise Prevented("duplicates may fill every channel up to its `capacity`", rule.span)


def uncapped(system: System, channels: Collection[str] | None = None) -> System:
    """Let the sends into these channels, or into all, always find room. Rules and branches keep their numbers."""
    if _dropping_capacity(system) is None:
        return system
    names = _channel_names(system) if channels is None else channels

    def with_room(part: Expression) -> Expression | None:
        match part:
            case Apply("<", (Apply("length", (Read(name),)), Literal())) if name in names:
                return TRUE
        return None

    def never_full(effect: Effect) -> Effects | None:
        match effect:
            case If(is_dropped, (Note("dropped"),)):
                return (replace(effect, test=rewritten(is_dropped, with_room)),)
        return None

    rules = tuple(replace(rule, body=map_effects(rule.body, never_full)) for rule in system.rules)
    return replace(system, rules=rules, initial=map_effects(system.initial, never_full))


def filling_channels(system: System) -> frozenset[str]:
    """Guess the channel variables that are not roomy, or raise `Refused` if all are."""
    capacity = _dropping_capacity(system)
    if capacity is None:
        return frozenset()
    slots = {
        at: variable.name for at, (variable, _) in enumerate(layout_of(system).slots) if variable.role == "channel"
    }
    filling = set(slots.values()) if _has_duplication(system) else set()
    sampler = Sampler(uncapped(system))
    for _ in range(_SAMPLED_RUNS):
        sent: Counter[int] = Counter()
        lengths = dict.fromkeys(slots, 0)
        for state, _ in islice(sampler.run(), _RUN_LENGTH):
            for slot, name in slots.items():
                sent[slot] += max(0, len(state[slot]) - lengths[slot])
                lengths[slot] = len(state[slot])
                if sent[slot] > capacity:
                    filling.add(name)
            if filling and filling == _channel_names(system):
                raise Refused("every channel may get more messages than its `capacity`")
    return frozenset(filling)


def with_counted_sends(system: System, filling: Collection[str]) -> CountedSends:
    """Count the sends into all other channels, in variables after those of `system`."""
    capacity = _dropping_capacity(system)
    if capacity is None:
        return CountedSends(system, frozenset())
    counts = Int(0, capacity + 1)
    counters = {
        name: Variable(f"sent into {name}", system.variable(name).indices, counts, "shared", ghost=True, hidden=True)
        for name in sorted(_channel_names(system).difference(filling))
    }

    def counted(effect: Effect) -> Effects | None:
        match effect:
            case Write(name, ends, Apply("add" | "concatenate", (Read(), _))) if name in counters:
                more = Apply("+", (Read(counters[name].name, ends, counts), ONE), Int(1, capacity + 2))
                saturated = Apply("min", (more, Literal(capacity + 1, counts)), counts)
                return effect, Write(counters[name].name, ends, saturated)
        return None

    roomy = uncapped(system, counters)  # The send that is one too many must be counted, and not dropped.
    invariants = [_at_most(counter, capacity) for counter in counters.values()]
    result = replace(
        roomy,
        variables=(*system.variables, *counters.values()),
        initial=(*map(_zeroed, counters.values()), *map_effects(roomy.initial, counted)),
        rules=tuple(replace(rule, body=map_effects(rule.body, counted)) for rule in roomy.rules),
        properties=(*system.properties, *invariants),
    )
    return CountedSends(result, frozenset(invariant.name for invariant in invariants))


def without_counted_sends(system: System, result: Exploration) -> Exploration:
    """Cut the variables of `with_counted_sends` from the runs of a result, which makes them runs of `system`."""
    width = len(layout_of(system).slots)

    def cut(run: Schedule) -> Schedule:
        steps = (step._replace(successor=step.successor and step.successor[:width]) for step in run.steps)
        return Schedule(run.initial and run.initial[:width], tuple(steps))

    violations = {name: replace(one, schedule=cut(one.schedule)) for name, one in result.violations.items()}
    return replace(result, violations=violations, witnesses={name: cut(run) for name, run in result.witnesses.items()})


def _dropping_capacity(system: System) -> int | None:
    if "network.capacity" in system.settings and system.settings.get("network.full") == "drop":
        return int(system.settings["network.capacity"])
    return None


def _has_duplication(system: System) -> bool:
    return any(rule.kind == "duplicate" for rule in system.rules)


def _channel_names(system: System) -> set[str]:
    return {variable.name for variable in system.variables if variable.role == "channel"}


def _ends(counter: Variable) -> tuple[Bound, ...]:
    sender, receiver = counter.indices
    return Bound("counted sender", sender), Bound("counted receiver", receiver)


def _everyone(end: Bound) -> Literal:
    return Literal(frozenset(members(end.domain)), Set(end.domain))


def _zeroed(counter: Variable) -> Effect:
    effect: Effect = Write(counter.name, _ends(counter), Literal(0, counter.domain))
    for end in _ends(counter):
        effect = ForEach(end.name, _everyone(end), (effect,))
    return effect


def _at_most(counter: Variable, capacity: int) -> Property:
    count = Read(counter.name, _ends(counter), counter.domain)
    formula: Expression = Apply("<=", (count, Literal(capacity, counter.domain)), BOOL)
    for end in _ends(counter):
        formula = Quantified("forall", end.name, _everyone(end), formula, BOOL)
    return Property(f"few messages are {counter.name}", "invariant", formula)
