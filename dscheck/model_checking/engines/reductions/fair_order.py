"""What partial-order reduction must preserve so that it loses no fair run.

Only deliveries are prioritised then. One that stays enabled occurs in every fair run, whereas a plain action need not.
Move that delivery to the front of a fair run that violates a property. If it changes none of the observations below,
these only repeat their values. So every obligation is still taken or disabled as before, the new run is fair, and it
violates the same instances.

For example, `finish` is fair, and a late `Refill` disables it now and then, so that it need never run:

    fair action finish when added >= taken: …
    on Refill: added = 1

Delivering `Refill` first would keep `finish` enabled, and hide that run. So the guard of `finish` is observed.
"""

from collections.abc import Iterator

from dscheck.base.diagnostics import Refused
from dscheck.base.property_kinds import Method
from dscheck.model_checking.engines.errors import Prevented
from dscheck.model_checking.engines.reductions.visibility import Observation, entry, needs_silence, observation_of
from dscheck.model_checking.model.analysis.read_sets import read_by, written_by
from dscheck.model_checking.model.expressions import Literal
from dscheck.model_checking.model.layout import layout_of
from dscheck.model_checking.model.system import Rule, System

_DELIVERY_KINDS = frozenset({"arrival", "discard"})


def checks_fair_cycles(system: System) -> bool:
    """Return whether the search looks for fair cycles."""
    return any(prop.method is Method.FAIR_CYCLES and prop.instances for prop in system.properties)


def require_reorderable_fairness(system: System) -> None:
    """Raise `Refused` if an earlier delivery could enable an obligation in a way that no observation shows."""
    if not checks_fair_cycles(system):
        return
    if not system.has_exact_guards:
        raise Refused("a guard does not tell whether its step is enabled")
    for rule in _obliged_rules(system):
        if rule.kind in _DELIVERY_KINDS and rule.fairness:
            # A message that is sent earlier waits for that handler in further states.
            raise Prevented(f"{rule.name} is `{rule.fairness}`, and the check has liveness", rule.span)
        # Prompt deliveries add silent states. They keep others that are not silent, which satisfies weak fairness.
        if rule.fairness == "strong fair" and needs_silence(system, rule.guard, True):
            raise Prevented(f"{rule.name} is `strong fair` and waits for silence", rule.span)


def seen_by_fairness(system: System) -> Iterator[Observation]:
    """Yield the formulas of the liveness properties, and what decides the obligations of fair actions and timeouts."""
    if not checks_fair_cycles(system):
        return
    for prop in system.properties:
        for instance in prop.instances:
            yield observation_of(system, instance.left, 0, {}, prop.name)
            yield observation_of(system, instance.right, 0, {}, prop.name)
    for rule in _obliged_rules(system):
        if rule.kind not in _DELIVERY_KINDS and not needs_silence(system, rule.guard, True):
            yield from _enabling(system, rule)
            yield from _used_by_bindings(system, rule)


def _obliged_rules(system: System) -> Iterator[Rule]:
    return (rule for rule in system.rules if not rule.is_fault and any(one.enables for one in rule.obligations))


def _enabling(system: System, rule: Rule) -> Iterator[Observation]:
    """Yield what decides whether a rule is enabled, and with which obligations."""
    assert rule.process is not None
    owner, *parameters = rule.parameters
    ranges = [parameter.over for parameter in parameters]
    conditions = [obligation.condition for obligation in rule.obligations]
    for number in range(system.processes[rule.process]):
        for formula in (rule.guard, *ranges, *conditions):
            yield observation_of(system, formula, 0, {"self": Literal(number, owner.domain)}, rule.name)


def _used_by_bindings(system: System, rule: Rule) -> Iterator[Observation]:
    """Yield the variables of a rule with parameters.

    Each binding has an obligation of its own, but the test for commuting takes all bindings for one move. Without
    these observations, it could replace `serve(1)` before a delivery by `serve(2)` after it.
    """
    if len(rule.parameters) == 1:
        return
    used = read_by(system, rule.body) | written_by(rule.body)
    for slot, (variable, _) in enumerate(layout_of(system).slots):
        if variable.name in used and variable.role != "channel":
            yield entry(system, slot)


def discharged_groups(system: System) -> list[tuple[int, ...]]:
    """Return for each rule a number for each timeout that it discharges without running it, as `stop` does."""
    if not checks_fair_cycles(system):
        return [()] * len(system.rules)
    numbers: dict[str, int] = {}
    return [
        tuple(numbers.setdefault(one.group, len(numbers)) for one in rule.obligations if not one.enables)
        for rule in system.rules
    ]
