"""Recognises the temporal formulas that are another way to write an invariant, such as `always P` for a predicate.

A search checks such a formula as it is. Proofs for all sizes and recorded traces check no temporal formulas, so for
them it is replaced by the invariant.
"""

from dataclasses import replace

from dscheck.language import syntax
from dscheck.language.builtins import BUILTINS
from dscheck.language.checked import (
    BuiltinMeaning,
    CheckedSpec,
    RemoteVariableMeaning,
    SharedVariableMeaning,
    Tables,
    WordMeaning,
    walk_with_callees,
)
from dscheck.language.syntax.traversal import is_temporal, walk
from dscheck.language.types import Bool


def with_always_as_invariants(checked: CheckedSpec) -> CheckedSpec:
    """Return the spec with an invariant in place of each temporal formula that is equivalent to one."""
    invariants: dict[str, syntax.Property] = {}
    for name, item in checked.properties.items():
        if isinstance(item, syntax.TemporalProperty):
            formula = item.condition
            if item.binders:
                formula = syntax.Quantifier("forall", item.binders, formula, span=formula.span)
            if condition := _invariant_of(formula, checked.tables):
                invariants[name] = syntax.Invariant(item.name, condition, span=item.span)
    if not invariants:
        return checked
    # The connectives that `_invariant_of` has made are the only nodes without a type.
    made = (node for node in walk(tuple(invariants.values())) if isinstance(node, syntax.Expression))
    tables = replace(checked.tables, type_of={id(node): Bool() for node in made} | checked.tables.type_of)
    return replace(checked, properties={**checked.properties, **invariants}, tables=tables)


def _invariant_of(node: syntax.Expression, tables: Tables, *, is_everywhere: bool = False) -> syntax.Expression | None:
    """Return the predicate P for which a formula means `always P`, or None.

    `is_everywhere` says that the formula must be true at all points of a run, and not only at its start.
    """
    if not is_temporal(node):
        return node if is_everywhere else None
    match node:
        case syntax.Temporal("always", (body,)):
            return _invariant_of(body, tables, is_everywhere=True)
        case syntax.Unary("not", syntax.Temporal("eventually", (body,))) if not is_temporal(body):
            return replace(node, operand=body)
        case syntax.Binary("and", left, right):
            first = _invariant_of(left, tables, is_everywhere=is_everywhere)
            second = _invariant_of(right, tables, is_everywhere=is_everywhere)
            return first and second and replace(node, left=first, right=second)
        case syntax.Quantifier("forall", binders, body) if _are_fixed(binders, tables):
            inner = _invariant_of(body, tables, is_everywhere=is_everywhere)
            return inner and replace(node, body=inner)
    return None


def _are_fixed(binders: tuple[syntax.Binder, ...], tables: Tables) -> bool:
    """Return whether binders range over the same values in all states of a run."""
    for node, own in walk_with_callees(binders, tables):
        match own.name.get(id(node)) or own.attribute.get(id(node)) or own.call.get(id(node)):
            case RemoteVariableMeaning() | SharedVariableMeaning() | WordMeaning("quiet" | "silence"):
                return False
            case BuiltinMeaning(name) if name != "honest" and BUILTINS[name].where != "anywhere":
                return False
        if isinstance(node, syntax.EventOrder):
            return False
    return True
