"""Searches for the faults that the rule counts of the main search do not show.

A reset, the loss of a persistent message and a crash inside `on start` have no rule of their own, and dead-message
elimination removes messages before a fault can hit them. A probe sets a flag wherever the fault occurs, and is searched
with all its messages until the flag is set.
"""

from collections.abc import Callable
from dataclasses import replace

from dscheck.model.analysis.rewriting import map_effects
from dscheck.model.analysis.traversal import effects_in
from dscheck.model.domains import Id
from dscheck.model.effects import Effect, Effects, If, Note, Write
from dscheck.model.expressions import Apply, Bound, Read
from dscheck.model.lowering.context import BOOL, FALSE, TRUE, negation
from dscheck.model.lowering.faults import TORN_START
from dscheck.model.settings import Configuration
from dscheck.model.system import Property, Rule, System, Variable
from dscheck.results.verdict import Outcome
from dscheck.search.exploration import Exploration

_OCCURRED = Read("the fault has occurred", (), BOOL)
_MARK = Write(_OCCURRED.variable, (), TRUE)
_BUDGETS = {"loss": "losses left", "duplicate": "duplicates left"}
_MIN_STATES = 200_000  # A probe may visit this many states, or as many as the main search.


def with_unseen_faults(
    system: System, settings: Configuration, exploration: Exploration, search: Callable[[System, str, int], Exploration]
) -> Exploration:
    """Record which of loss, bounded duplication, torn steps and resets were found in no run.

    `search` explores at most the given number of states, with all messages, until the named property is violated.
    """
    # A constraint adds a rule at the end, which the counts still include.
    fired = (rule for rule, count in zip(system.rules, exploration.fired, strict=False) if count)
    seen = {"torn" if rule.torn else rule.kind for rule in fired}
    allowed = {"loss": settings.loss, "duplicate": settings.duplicate, "torn": settings.torn, "reset": settings.reset}
    unseen: dict[str, bool] = {}
    for fault in (fault for fault, amount in allowed.items() if amount and fault not in seen):
        probe = _probe(system, fault)
        has_place = any(_MARK in effects_in(body) for body in (probe.initial, *(rule.body for rule in probe.rules)))
        if not has_place or settings.total == 0 or (fault not in _BUDGETS and "crash" not in seen):
            unseen[fault] = True
            continue
        result = search(probe, fault, max(_MIN_STATES, exploration.statistics.states))
        if result.outcomes[fault] is not Outcome.VIOLATED:
            unseen[fault] = result.outcomes[fault] is Outcome.HOLDS
    return replace(exploration, unseen_faults=unseen)


def _probe(system: System, fault: str) -> System:
    """Return the system with a single invariant, named after the fault, that its first occurrence violates."""
    roles = {variable.name: variable.role for variable in system.variables}

    def marked(body: Effects, rule: Rule | None) -> Effects:
        def change(effect: Effect) -> Effects | None:
            match fault, effect:
                case _, Write(name, _, Apply("-")) if name == _BUDGETS.get(fault):
                    return (effect, _MARK)
                case "torn", If(Bound(name), then) as branch if name == TORN_START:
                    return (replace(branch, then=(*then, _MARK)),)
                case "reset", Write(name, indices, value) if rule and rule.kind == "crash" and roles[name] == "channel":
                    return (If(Apply("!=", (Read(name, indices, value.domain), value), BOOL), (_MARK,), ()), effect)
                case "reset", Note("dropped", _, _, receiver) if isinstance(receiver.domain, Id):
                    is_up = Read(f"up {receiver.domain.process}", (receiver,), BOOL)
                    return (effect, If(is_up, (), (_MARK,))) if is_up.variable in roles else None
            return None

        return (*body, _MARK) if fault == "torn" and rule and rule.torn else map_effects(body, change)

    return replace(
        system,
        variables=(*system.variables, Variable(_OCCURRED.variable, (), BOOL, "shared", ghost=True, hidden=True)),
        initial=(Write(_OCCURRED.variable, (), FALSE), *marked(system.initial, None)),
        rules=tuple(replace(rule, body=marked(rule.body, rule)) for rule in system.rules),
        properties=(Property(fault, "invariant", negation(_OCCURRED)),),
    )
