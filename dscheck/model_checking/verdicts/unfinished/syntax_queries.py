"""Small questions about expressions, which several kinds of advice ask."""

from dscheck.language import syntax
from dscheck.language.checked import OwnVariableMeaning, Tables, walk_with_callees


def variables_in(root: object, tables: Tables) -> set[str]:
    """Return the variables of the enclosing process that a node mentions, also through calls."""
    meanings = (own_tables.name.get(id(node)) for node, own_tables in walk_with_callees(root, tables))
    return {meaning.name for meaning in meanings if isinstance(meaning, OwnVariableMeaning)}


def variable_of(place: object) -> str:
    """Return the `votes` of `votes`, `votes[v]` or `votes.field`, or an empty string for any other node."""
    while isinstance(place, syntax.Index | syntax.Attribute):
        place = place.base
    return place.name if isinstance(place, syntax.Name) else ""


def negation(test: syntax.Expression) -> syntax.Expression:
    """Return `not test`, without a double negation."""
    match test:
        case syntax.Unary("not", operand):
            return operand
        case syntax.Comparison(operands, ("!=",)):
            return syntax.Comparison(operands, ("==",))
        case syntax.Binary("or", left, right):
            return syntax.Binary("and", negation(left), negation(right))
    return syntax.Unary("not", test)
