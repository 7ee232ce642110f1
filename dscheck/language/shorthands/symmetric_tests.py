"""Decides from its text whether a test treats some names alike, as `a.term != b.term` does `a` and `b`.

`combinations(Node, 2)` yields either `(p, q)` or `(q, p)`, and without an order of the IDs nothing says which. If the
test gives the same answer for both, it does not matter. The test is compared with a copy in which two names are
swapped, after sorting the operands of each commutative operator. A symmetric test may thus be missed, but no other
is accepted.
"""

from collections.abc import Container, Sequence
from dataclasses import replace
from itertools import pairwise

from dscheck.language import syntax
from dscheck.language.syntax.traversal import operands_of, substituted

_Items = tuple[syntax.Expression, ...]
_MIRRORED = {">": "<", ">=": "<="}


def is_symmetric(names: Sequence[str], tests: _Items, values: _Items, numbers: Container[str]) -> bool:
    """Return whether no permutation of `names` changes the truth of any of `tests`, or any of `values`.

    `numbers` are the constants that are known to be numbers.
    """
    form = _NormalForm(numbers)

    def normal(swap: dict[str, str]) -> _Items:
        def swapped(node: object) -> object | None:
            return syntax.Name(swap[node.name]) if isinstance(node, syntax.Name) and node.name in swap else None

        return *map(form.of_test, substituted(tests, swapped)), *map(form.of_value, substituted(values, swapped))

    # Every permutation is a sequence of swaps of neighbours.
    return all(normal({one: other, other: one}) == normal({}) for one, other in pairwise(names))


class _NormalForm:
    """Builds trees that are only compared. In them, a chain of one operator is a call with sorted arguments."""

    def __init__(self, numbers: Container[str]) -> None:
        self._numbers = numbers

    def of_test(self, node: syntax.Expression) -> syntax.Expression:
        """Only here do `and` and `or` commute: as a value, `a or b` is one of its operands."""
        match node:
            case syntax.Binary("and" | "or" | "iff" as word):
                return _in_any_order(word, tuple(map(self.of_test, operands_of(word, node))))
            case syntax.Binary("implies", left, right):
                return replace(node, left=self.of_test(left), right=self.of_test(right))
            case syntax.Unary("not", operand):
                return replace(node, operand=self.of_test(operand))
        return self.of_value(node)

    def of_value(self, node: syntax.Expression) -> syntax.Expression:
        return substituted(node, self._convert)

    def _of_number(self, node: syntax.Expression) -> syntax.Expression:
        """Only here does `+` commute, since it also joins lists."""
        return _in_any_order("+", tuple(map(self.of_value, operands_of("+", node))))

    def _is_number(self, node: syntax.Expression) -> bool:
        is_constant = isinstance(node, syntax.Name) and node.name in self._numbers
        return is_constant or isinstance(node, syntax.Number | syntax.Quantity)

    def _convert(self, node: object) -> object | None:
        match node:
            case syntax.Comparison(operands, signs):
                normal = self._of_number if any(map(self._is_number, operands)) else self.of_value
                sides = tuple(map(normal, operands))
                if set(signs) == {"=="} or signs == ("!=",):
                    return _in_any_order(signs[0], sides)
                if len(signs) == 1 and signs[0] in _MIRRORED:
                    return syntax.Comparison(sides[::-1], (_MIRRORED[signs[0]],))
                return syntax.Comparison(sides, signs)
            case syntax.Binary("*" | "&" | "^" as sign):
                return _in_any_order(sign, tuple(map(self.of_value, operands_of(sign, node))))
            case syntax.Call(syntax.Identifier("min" | "max" as name), (left, right)) if not isinstance(
                right, syntax.NamedArgument
            ):
                return _in_any_order(name, (self.of_value(left), self.of_value(right)))
            case syntax.Call(syntax.Identifier("abs"), (syntax.Binary("-", left, right),)):
                return _in_any_order("abs", (self.of_value(left), self.of_value(right)))
            case syntax.MemberCall(syntax.Attribute(left, syntax.Identifier("isdisjoint")), (right,)):
                return _in_any_order("isdisjoint", (self.of_value(left), self.of_value(right)))
            case syntax.SetOf(items):
                return _in_any_order("{}", tuple(map(self.of_value, items)))
            case syntax.Quantifier(_, binders, body):
                return replace(node, binders=substituted(binders, self._convert), body=self.of_test(body))
            case syntax.Aggregate("all" | "any", element, generators):
                return replace(node, element=self.of_test(element), generators=substituted(generators, self._convert))
            case syntax.Generator(binder, condition) if condition is not None:
                return syntax.Generator(substituted(binder, self._convert), self.of_test(condition))
        return None


def _in_any_order(operator: str, operands: _Items) -> syntax.Expression:
    return syntax.builtin_call(operator, *sorted(operands, key=repr))
