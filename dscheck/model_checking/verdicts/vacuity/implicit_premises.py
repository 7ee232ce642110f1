"""The premises that a property has without an `implies`: that some run ends, and that a set has an element.

    final: Replica.has_row                              is never evaluated beside a heartbeat
    invariant kept: forall r in Client.acked: r.stored  is never evaluated if nothing is acknowledged

They are added to the `antecedents` of the property. The engines and reductions then track them like the left side of an
implication, at the cost of one evaluation for each state, or each end, until they are first true.
"""

from dataclasses import replace
from typing import TYPE_CHECKING

from dscheck.model_checking.model.analysis.folding import constant_truth
from dscheck.model_checking.model.analysis.read_sets import read_by
from dscheck.model_checking.model.domains import Set
from dscheck.model_checking.model.expressions import Bound, Connective, Expression, Let, Literal, Quantified, Read
from dscheck.model_checking.model.layout import layout_of
from dscheck.model_checking.model.lowering.context import BOOL, TRUE, conjunction, disjunction
from dscheck.model_checking.model.lowering.properties.antecedents import antecedents_of
from dscheck.model_checking.model.system import Property, System, Variable
from dscheck.model_checking.semantics.step import initial_states

if TYPE_CHECKING:
    from dscheck.model_checking.semantics.partial_states import PartialState

# No left side of an implication begins with `#`, so these names are unique.
RUN_ENDS = "# a run ends"
HAS_ELEMENT = "# has an element: "  # Followed by the range of a `forall`, as written.
_NESTED = "\n"  # Precedes that range if an outer range or a left side may also keep the body from being evaluated.


def with_implicit_premises(system: System) -> System:
    """Add the implicit premises of invariants, of the goals of liveness properties, and of `final:`."""
    properties = []
    for prop in system.properties:
        premises: tuple[tuple[str, Expression], ...] = ()
        if prop.kind == "final" and prop.text:
            premises = _premises_of_final(system, prop)
        elif prop.kind == "invariant" and prop.origin is None and prop.declared is None:
            premises = range_premises(system, prop.condition)
        elif prop.instances and not (prop.needs_automaton or prop.is_respelled or prop.declared_instances):
            premises = _premises_of_goals(system, prop)
        properties.append(replace(prop, antecedents=(*prop.antecedents, *premises)) if premises else prop)
    return replace(system, properties=tuple(properties))


def without_implicit_premises(system: System) -> System:
    """Undo `with_implicit_premises`."""

    def as_written(prop: Property) -> Property:
        kept = (one for one in prop.antecedents if prop.kind != "final" and not one[0].startswith(HAS_ELEMENT))
        return replace(prop, antecedents=tuple(kept))

    return replace(system, properties=tuple(map(as_written, system.properties)))


def range_premises(system: System, formula: Expression) -> tuple[tuple[str, Expression], ...]:
    """Return the premise that the body of a formula is evaluated, if that is a `forall` over a set in the state."""
    found = _innermost_range(system, formula)
    return () if found is None else (found,)


def empty_range_text(premise: str) -> str:
    """Say what follows if a premise of `range_premises` is never true.

    In `forall r in readers, w in writers`, both sets may have elements, only never together.
    """
    over = premise.removeprefix(HAS_ELEMENT)
    if over.startswith(_NESTED):
        return f"`{over.removeprefix(_NESTED)}` is empty whenever the formula gets to it"
    return f"`{over}` is always empty"


def _as_nested(premise: str) -> str:
    return HAS_ELEMENT + _NESTED + premise.removeprefix(HAS_ELEMENT).removeprefix(_NESTED)


def _innermost_range(system: System, formula: Expression) -> tuple[str, Expression] | None:
    match formula:
        case Quantified("forall", name, over, body) if constant_truth(body) is None:
            if inner := _innermost_range(system, body):
                text = _as_nested(inner[0]) if read_by(system, over) else inner[0]
                return text, Quantified("exists", name, over, inner[1], BOOL)
            is_computed = any(system.variable(read).role in {"variable", "shared"} for read in read_by(system, over))
            # A left side in the body is true only for an element, so it covers this premise.
            if is_computed and over.span is not None and not antecedents_of(system.source, [body]):
                return HAS_ELEMENT + system.source.words(over.span), Quantified("exists", name, over, TRUE, BOOL)
        case Let(name, value, body) if inner := _innermost_range(system, body):
            return inner[0], Let(name, value, inner[1], BOOL)
        case Connective("implies", left, right) if inner := _innermost_range(system, right):
            return _as_nested(inner[0]), conjunction(left, inner[1])
    return None


def _premises_of_goals(system: System, liveness: Property) -> tuple[tuple[str, Expression], ...]:
    """Return the premise that the body of the goal is evaluated in some instance."""
    found = [premise for instance in liveness.instances for premise in range_premises(system, instance.right)]
    if len(found) < len(liveness.instances):
        return ()
    return ((found[0][0], disjunction(*(formula for _, formula in found))),)


def _premises_of_final(system: System, final: Property) -> tuple[tuple[str, Expression], ...]:
    condition = final.declared or final.condition
    if constant_truth(condition) is not None:  # Also if the constants falsify its left side.
        return ()
    premises = [(RUN_ENDS, _counted_end(system, condition))]
    if final.declared is None:  # Only a step can compare times.
        left_sides = antecedents_of(system.source, [condition]) if _is_implication(condition) else ()
        all_up = with_all_up(system)
        for text, premise in (*left_sides[:1], *range_premises(system, condition)):
            if all_up.truth(premise) is not True:  # The usual `up(p)` is true at the end that is sought anyway.
                premises.append((text, premise))
    return tuple(premises)


def _is_implication(formula: Expression) -> bool:
    """Return whether a formula is one implication, and so says nothing where its left side is false."""
    match formula:
        case Quantified("forall", _, _, body) | Let(_, _, body):
            return _is_implication(body)
        case _:
            return isinstance(formula, Connective) and formula.kind == "implies" and formula.span is not None


def _counted_end(system: System, condition: Expression) -> Expression:
    """Return the formula that an end shows that the protocol can end, and not just that a crash stops its timers."""
    if speaks_of_crashes(system, condition) and with_all_up(system).truth(condition) is True:
        return TRUE  # It says something only about the ends after a crash.
    if not system.starts_midway:
        variables = (variable for variable in system.variables if variable.role == "up")
        return conjunction(*map(_everyone_is_up, variables))
    starts, _ = initial_states(system)  # The scenario may have crashed some.
    slots = layout_of(system).slots
    up = (slot for slot, (variable, _) in enumerate(slots) if variable.role == "up")
    running = (slots[slot] for slot in up if all(state[slot] for state in starts))
    return conjunction(*(Read(one.name, tuple(map(Literal, at, one.indices)), BOOL) for one, at in running))


def _everyone_is_up(up: Variable) -> Expression:
    (ids,) = up.indices
    everyone = Literal(frozenset(range(ids.size)), Set(ids))
    return Quantified("forall", "p", everyone, Read(up.name, (Bound("p", ids),), BOOL), BOOL)


def speaks_of_crashes(system: System, formula: Expression) -> bool:
    """Return whether a formula reads if a process is up, in a check in which it can crash."""
    return any(system.variable(name).role == "up" for name in read_by(system, formula))


def with_all_up(system: System) -> PartialState:
    """Return the state of which only this is known: no process is down."""
    from dscheck.model_checking.semantics.partial_states import PartialState

    state = PartialState(system)
    for variable, indices in layout_of(system).slots:
        if variable.role == "up":
            state.assume(variable.name, indices, True)
    return state
