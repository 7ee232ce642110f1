"""Rewrites an assignment of which one target has a `*`.

    first, *middle, last = e        items = list(e)
                                    first, middle, last = items[0], items[1..len(items) - 1], items[-1]

The slice fails if there are too few items, as the assignment does in Python.
"""

from collections.abc import Iterator
from dataclasses import replace

from dscheck.base.source import SourceFile, Span
from dscheck.language import syntax
from dscheck.language.syntax.traversal import substituted


def without_starred_targets(spec: syntax.Spec, source: SourceFile) -> syntax.Spec:
    """Return a spec in which no target has a `*`."""

    def convert(node: object) -> object | None:
        if not isinstance(node, tuple) or syntax.StarredAssignment not in map(type, node):
            return None
        return tuple(new for statement in node for new in rewritten(statement))

    def rewritten(node: syntax.Node) -> Iterator[syntax.Node]:
        if not isinstance(node, syntax.StarredAssignment):
            yield substituted(node, convert)
            return
        [value] = node.values
        span = value.span
        name = source.unused_name(f"unpacked_in_line_{source.line_of(span)}")
        start = Span(span.start, span.start)  # No word of the value stands for this name.
        listed = syntax.builtin_call("list", value, span=span)
        yield syntax.PlainValue(syntax.Identifier(name, span=start), listed, span=span)
        targets = tuple(one.value if isinstance(one, syntax.Starred) else one for one in node.targets)
        values = tuple(_parts(syntax.Name(name, span=span), node.targets))
        yield syntax.ParallelAssignment(targets, values, span=node.span)

    return substituted(spec, convert)


def _parts(items: syntax.Name, targets: tuple[syntax.Expression, ...]) -> Iterator[syntax.Expression]:
    span = items.span
    before = [isinstance(target, syntax.Starred) for target in targets].index(True)
    after = len(targets) - before - 1
    for position in range(before):
        yield syntax.Index(replace(items), syntax.Number(position, span=span), span=span)
    length = syntax.builtin_call("len", replace(items), span=span)
    end = syntax.Binary("-", length, syntax.Number(after, span=span), span=span)
    yield syntax.Slice(replace(items), syntax.Number(before, span=span), end, span=span)
    for distance in range(after, 0, -1):
        from_end = syntax.Unary("-", syntax.Number(distance, span=span), span=span)
        yield syntax.Index(replace(items), from_end, span=span)
