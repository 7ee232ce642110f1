"""Rewrites `a = b = value`, which evaluates the value once and assigns it from left to right.

    a = b = 0               a = 0, b = 0
    a = b = f(x)            value = f(x)
                            a = value, b = value

The local lets later stages see that Python would give both targets the same collection.
"""

from collections.abc import Iterator

from dscheck.base.source import SourceFile, Span
from dscheck.language import syntax
from dscheck.language.syntax.traversal import copied, literal_integer, substituted


def without_chained_assignments[Owner: syntax.Node](declaration: Owner, source: SourceFile) -> Owner:
    """Return a declaration in which each assignment has one target."""

    def convert(node: object) -> object | None:
        if not isinstance(node, tuple) or syntax.ChainedAssignment not in map(type, node):
            return None
        return tuple(new for statement in node for new in rewritten(statement))

    def rewritten(node: syntax.Node) -> Iterator[syntax.Node]:
        if not isinstance(node, syntax.ChainedAssignment):
            yield substituted(node, convert)
            return
        value, span = node.value, node.span
        if not isinstance(value, syntax.Name) and literal_integer(value) is None:
            name = source.unused_name(f"assigned_in_line_{source.line_of(span)}")
            start = Span(value.span.start, value.span.start)  # No word of the value stands for this name.
            yield syntax.PlainValue(syntax.Identifier(name, span=start), value, span=value.span)
            value = syntax.Name(name, span=value.span)
        items = (syntax.Assign(target, "=", copied(value), span=span) for target in node.targets)
        yield syntax.Assignments(tuple(items), span=span)

    return substituted(declaration, convert)
