"""In which process sets does it not matter which process is which?"""

from collections.abc import Collection, Iterator
from dataclasses import replace
from math import factorial, prod

from dscheck.engines.reductions.reading import parts
from dscheck.engines.refusals import Refused
from dscheck.engines.renaming import holds_ids
from dscheck.engines.simplify import Simplifier
from dscheck.model.domains import Domain, Int, List, element_of, holds_stamps
from dscheck.model.effects import Choose, Effect, ForEach
from dscheck.model.expressions import Apply, Collected, Expression, Literal, Quantified
from dscheck.model.intervals import most_elements
from dscheck.model.lowering.lowering import BOOL, negation
from dscheck.model.rewriting import rewritten_in
from dscheck.model.system import LIARS, System


def alike(system: System, least: int) -> tuple[str, ...]:
    """Those sets of `system` whose processes may change places in every state, or move round their ring.

    Args:
        system: what is asked.
        least: in how many orders they must be able to stand together.

    Raises:
        Refused: there are none, or too few processes, or places are asked about.
    """
    orders = {
        name: size if name in system.rings else factorial(size)
        for name, size in system.processes.items()
        if name in system.symmetric | system.rings and size > 1
    }
    if not orders:
        raise Refused("every process has a place of its own")
    if prod(orders.values()) < least:
        raise Refused("there are few processes to change places")
    for variable in system.variables:
        if holds_stamps(variable.domain):
            raise Refused(f"{variable.told} tells processes apart")
    for each in system.properties:
        if each.instances:
            raise Refused(f"{each.name} asks what must come at last")
    return tuple(orders)


def with_liars_last(system: System) -> System:
    """`system` without the initial states that differ from others only in who lies.

    Liars never change, so each run that is left out is a mirror image of a whole run that stays, an endless one too.
    """

    def narrowed(effect: Effect) -> Effect:
        match effect:
            case Choose(name, Literal(every) as over) if name in {LIARS + each for each in system.symmetric}:
                size = system.processes[name.removeprefix(LIARS)]
                last = frozenset(frozenset(range(size - len(each), size)) for each in every)
                return replace(effect, over=replace(over, value=last))
        return effect

    return replace(system, initial=tuple(map(narrowed, system.initial)))


def judged_sets(system: System) -> Iterator[str]:
    """A sentence for each set of several processes.

    Raises:
        Refused: as `alike`.
    """
    several = [name for name, size in system.processes.items() if size > 1]
    found = alike(system, 2) if (system.symmetric | system.rings).intersection(several) or not several else ()
    for name in several:
        if name not in found:
            yield f"{name} is `ordered` and keeps its places; without that word, errors show what needs the order"
        else:
            yield f"the processes of {name} {'move round their ring' if name in system.rings else 'change places'}"


def asking_everybody(system: System, sets: Collection[str]) -> System:
    """`system`, in which a quantifier fails if it does in some order of the processes.

    A quantifier stops at the first process that decides it, and another order might have met a failure before. Here it
    counts, and so asks all. Where nothing fails, the two systems do the same.
    """
    can_fail = Simplifier(system, str, unrolls=False).can_fail

    def counting(part: Expression) -> Expression | None:
        if not (isinstance(part, Quantified) and _has_no_order(part.over.domain, sets) and can_fail(part.body)):
            return None
        over, body = rewritten_in((part.over, part.body), counting)
        deciding, sign = (negation(body), "==") if part.kind == "forall" else (body, "!=")
        count = Collected("count", part.name, over, deciding, None, Int(0, most_elements(over.domain)))
        return Apply(sign, (count, Literal(0, Int(0, 0))), BOOL)

    return replace(
        system,
        rules=rewritten_in(system.rules, counting),
        properties=rewritten_in(system.properties, counting),
        definitions={name: rewritten_in(each, counting) for name, each in system.definitions.items()},
    )


def failures_depend_on_order(system: System, sets: Collection[str]) -> bool:
    """May the order of the processes decide whether something fails, or how?"""
    ranges = tuple(each.over for rule in system.rules for each in rule.parameters)
    return any(
        getattr(inner, "failure", None)
        for part in parts((system.rules, ranges, system.properties, *system.definitions.values()))
        if isinstance(part, Quantified | Collected | ForEach) and _has_no_order(part.over.domain, sets)
        for inner in parts(part)
    )


def _has_no_order(collection: Domain, sets: Collection[str]) -> bool:
    """Is it gone through in another order when processes change places?"""
    return not isinstance(collection, List) and holds_ids(element_of(collection), sets)
