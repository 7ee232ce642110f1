"""Makes the messages sent by `on start` count towards bounds.

Counters are weights of transitions, and `on start` runs before the first transition. Its counts are therefore stored in
variables that no rule changes, and each bound subtracts them from its limit.
"""

from dataclasses import replace

from dscheck.model.analysis.intervals import arithmetic, as_interval, max_elements
from dscheck.model.analysis.rewriting import map_effects
from dscheck.model.domains import Int
from dscheck.model.effects import Choose, Count, Effect, Effects, ForEach, If, LetIn, Write
from dscheck.model.expressions import Apply, Literal, Read
from dscheck.model.system import Property, System, Variable


def with_initial_counts(system: System) -> System:
    """Add a variable for each counter that the initial effects increment, and adjust the bounds."""
    totals = {
        counter: Read(f"{counter} at start", (), Int(0, maximum))
        for counter in system.counters
        if (maximum := _max_count(system.initial, counter))
    }
    if not totals:
        return system
    variables = (Variable(total.variable, (), total.domain, "counter", ghost=True) for total in totals.values())
    zeros = (Write(total.variable, (), Literal(0, total.domain)) for total in totals.values())
    return replace(
        system,
        variables=(*system.variables, *variables),
        initial=(*zeros, *_store_counts(system.initial, totals)),
        properties=tuple(_adjust_limit(item, totals) for item in system.properties),
        initial_counts=totals,
    )


def _max_count(effects: Effects, counter: str) -> int:
    total = 0
    for effect in effects:
        match effect:
            case Count(name, amount) if name == counter:
                total += as_interval(amount.domain).high
            case If(_, then, otherwise):
                total += max(_max_count(then, counter), _max_count(otherwise, counter))
            case ForEach(_, over, body):
                total += max_elements(over.domain) * _max_count(body, counter)
            case Choose(_, _, body) | LetIn(_, _, body):
                total += _max_count(body, counter)
    return total


def _store_counts(effects: Effects, totals: dict[str, Read]) -> Effects:
    def store(effect: Effect) -> Effects | None:
        if isinstance(effect, Count) and effect.counter in totals:
            total = totals[effect.counter]
            return (Write(total.variable, (), Apply("+", (total, effect.amount), total.domain)),)
        return None

    return map_effects(effects, store)


def _adjust_limit(bound: Property, totals: dict[str, Read]) -> Property:
    limit = bound.limit
    for counter, coefficient in bound.counters:
        if limit is not None and counter in totals:
            factor = Literal(coefficient, Int(coefficient, coefficient))
            weight = Apply("*", (factor, totals[counter]), arithmetic("*", factor.domain, totals[counter].domain))
            limit = Apply("-", (limit, weight), arithmetic("-", limit.domain, weight.domain))
    return replace(bound, limit=limit)
