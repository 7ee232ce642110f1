"""Finds an integer that a loop may both raise and lower.

Additions commute, so the total is the same in any order. But every intermediate value must be in the range of the
variable. With `var balance: 0..9 = 0`, adding 5 and then -3 succeeds, and the other order fails.

The signs are judged from the text alone. A term may be negative if it subtracts or negates, or uses a name whose
declaration has a minus sign, such as `var change: -3..5`.
"""

from dscheck.language import syntax, types
from dscheck.language.checked import CheckedSpec, OwnVariableMeaning, SharedVariableMeaning, Tables, walk_with_callees
from dscheck.language.syntax.traversal import operands_of, walk
from dscheck.language.typechecking.accumulations import indices_of
from dscheck.language.typechecking.type_rules import plain

_Declaration = syntax.Constant | syntax.Variable | syntax.Parameter | syntax.LocalValue | syntax.LocalVariable


def total_with_mixed_signs(checked: CheckedSpec, loop: syntax.For, tables: Tables) -> str | None:
    """Return the name of the first variable to which a loop adds a term that may be negative."""
    signed_names = _signed_names(checked)
    for node, own_tables in walk_with_callees(loop.body, tables):
        if not isinstance(node, syntax.Assign) or not _is_common_total(node, loop, own_tables):
            continue
        for term in _terms(node):
            parts = walk_with_callees(term, own_tables)
            if any(_may_be_negative(part, part_tables, signed_names) for part, part_tables in parts):
                return node.root.name
    return None


def _signed_names(checked: CheckedSpec) -> set[str]:
    declarations = (node for node in walk(checked.spec) if isinstance(node, _Declaration))
    return {node.name.name for node in declarations if any(map(_is_negated, walk(node)))}


def _is_common_total(node: syntax.Assign, loop: syntax.For, tables: Tables) -> bool:
    """Return whether the target is an integer in the state that several iterations may assign."""
    is_state = isinstance(tables.name.get(id(node.root)), OwnVariableMeaning | SharedVariableMeaning)
    is_own_entry = syntax.Name(loop.binder.name.name) in indices_of(node.target)
    return is_state and not is_own_entry and _is_integer(node.value, tables)


def _terms(node: syntax.Assign) -> tuple[syntax.Expression, ...]:
    """Return what an assignment adds to its target or subtracts from it."""
    if node.operator != "=":
        return (node.value,)
    if isinstance(node.value, syntax.Binary) and node.value.operator in {"+", "-"}:
        operands = operands_of(node.value.operator, node.value)
        if node.target in operands:
            return tuple(one for one in operands if one != node.target)
    return ()


def _may_be_negative(node: object, tables: Tables, signed_names: set[str]) -> bool:
    match node:
        case syntax.Binary("-"):
            return _is_integer(node, tables)
        case syntax.Name(name) | syntax.Attribute(_, syntax.Identifier(name)):
            return name in signed_names
    return _is_negated(node)


def _is_negated(node: object) -> bool:
    return isinstance(node, syntax.Unary) and node.operator == "-"


def _is_integer(node: syntax.Expression, tables: Tables) -> bool:
    return isinstance(plain(tables.type_of.get(id(node), types.Unknown())), types.Int)
