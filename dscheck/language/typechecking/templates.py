"""Builds the expressions that Python's functions, methods and slices abbreviate; see `derived_forms`.

Python evaluates each operand once, from left to right, even if the result does not need it. So an expansion first
names its operands: `l.count(x)` is `let items = l`, `let wanted = x`, `count(each in items if each == wanted)`.
"""

from collections.abc import Callable

from dscheck.language import syntax
from dscheck.language.scopes import Context
from dscheck.language.typechecking.derived_forms import infer_as
from dscheck.language.types import Type

Use = Callable[[], syntax.Expression]
"""Returns a new node for each use of a value, since the tables are keyed by identity."""


class Template:
    """The expansion of one node. All that it builds has the span of that node, for error messages."""

    def __init__(self, ctx: Context, node: syntax.Expression) -> None:
        self._ctx = ctx
        self._node = node
        self._lets: list[syntax.LocalValue] = []
        self.span = node.span

    def let(self, stem: str, value: syntax.Expression) -> Use:
        """Evaluate a value after those that were named before it."""
        name = self._fresh(stem)
        self._lets.append(syntax.LocalValue(syntax.Identifier(name), value))
        return lambda: syntax.Name(name, span=value.span)

    def each(self, stem: str, collection: syntax.Expression) -> tuple[syntax.Binder, Use]:
        """Return a binder over a collection, and its member."""
        name = self._fresh(stem)
        binder = syntax.Binder(syntax.Identifier(name), collection, span=self.span)
        return binder, lambda: syntax.Name(name, span=collection.span)

    def each_position(self, items: Use, stem: str = "index") -> tuple[syntax.Binder, Use]:
        """Return a binder over the positions of a list, and the position."""
        return self.each(stem, syntax.Positions(syntax.Number(0), self.last_position(items), items()))

    def length(self, items: Use) -> syntax.Expression:
        """Return the length of a list."""
        return self.call("len", items())

    def last_position(self, items: Use) -> syntax.Expression:
        """Return the last position of a list."""
        return self.binary(self.length(items), "-", syntax.Number(1))

    def at(self, items: Use, index: syntax.Expression) -> syntax.Expression:
        """Return an entry of a list or map."""
        return syntax.Index(items(), index, span=self.span)

    def call(self, name: str, *arguments: syntax.Expression) -> syntax.Expression:
        """Return a call of a built-in function."""
        return syntax.builtin_call(name, *arguments, span=self.span)

    def binary(self, left: syntax.Expression, operator: str, right: syntax.Expression) -> syntax.Expression:
        """Return an operation that is not a comparison."""
        return syntax.Binary(operator, left, right, span=self.span)

    def compared(self, left: syntax.Expression, sign: str, right: syntax.Expression) -> syntax.Expression:
        """Return a comparison."""
        return syntax.Comparison((left, right), (sign,), span=self.span)

    def listed(
        self, element: syntax.Expression, binder: syntax.Binder, condition: syntax.Expression | None = None
    ) -> syntax.Expression:
        """Return a list comprehension."""
        return syntax.Comprehension("list", element, binder, condition, span=self.span)

    def infer(self, result: syntax.Expression, expected: Type | None = None) -> Type:
        """Record that the node abbreviates `result` after the named values, and return its type."""
        core = syntax.LetBlock(tuple(self._lets), result, span=self.span) if self._lets else result
        return infer_as(self._ctx, self._node, core, expected)

    def _fresh(self, stem: str) -> str:
        # The start alone would not tell `l[1:]` from `l[1:][1:]`.
        return self._ctx.fresh_name(f"{stem}{self.span.end}_", self._node)
