"""Rewrites Python's spellings of what the language can already say, before the shorthands and type checking.

    written                     rewritten
    None, True, False           none, true, false
    x is None                   x == none
    a // b                      a / b
    a | b                       a + b, for sets and maps only
    set(), dict(), list()       {}, {}, []
    x in (a, b)                 x in {a, b}
    for x in (a, b)             for x in [a, b]
    … for a, b in pairs         … for item in pairs for a in [item[0]] for b in [item[1]]

Later stages recognise idioms such as `best == none or x < best` by their shape, and so need to know only one spelling.
No name is reserved: one that the spec declares keeps its meaning.
"""

from collections.abc import Container, Iterable, Iterator
from dataclasses import replace

from dscheck.base.diagnostics import Fix
from dscheck.base.source import SourceFile
from dscheck.language import syntax
from dscheck.language.decimals import is_never_rounded
from dscheck.language.findings import Findings
from dscheck.language.keywords import PYTHON_VALUES
from dscheck.language.syntax.traversal import substituted, walk

_EMPTY: dict[str, type[syntax.SetOf | syntax.ListOf]] = {
    **dict.fromkeys(("set", "frozenset", "dict"), syntax.SetOf),
    **dict.fromkeys(("list", "deque"), syntax.ListOf),
}
_OPERATORS = frozenset({"is", "is not", "//", "|"})


def with_plain_spellings(
    spec: syntax.Spec, source: SourceFile, decimals: Container[str], findings: Findings
) -> syntax.Spec:
    """Return the rewritten spec. `decimals` are the constants in which `/` is exact, and so differs from `//`."""
    if not any(map(_may_be_spelling, walk(spec))):
        return spec
    return _Rewriter(spec, source, decimals, findings).rewritten(spec)


def _may_be_spelling(node: object) -> bool:
    if isinstance(node, syntax.Name):
        return node.name in PYTHON_VALUES
    if isinstance(node, syntax.Binary):
        return node.operator in _OPERATORS
    if isinstance(node, syntax.Call):
        return node.function.name in _EMPTY or node.function.name in {"zip", "enumerate"}
    return isinstance(node, (syntax.TupleOf, syntax.Unpacking, syntax.MemberCall))


class _Rewriter:
    def __init__(self, spec: syntax.Spec, source: SourceFile, decimals: Container[str], findings: Findings) -> None:
        self._source = source
        self._decimals = decimals
        self._findings = findings
        nodes = list(walk(spec))
        self._declared = {node.name for node in nodes if isinstance(node, syntax.Identifier)}
        callables = syntax.Function | syntax.Helper | syntax.RecordType | syntax.Message | syntax.Constant
        self._callables = {node.name.name for node in nodes if isinstance(node, callables)}
        self._callables |= {node.label.name for node in nodes if isinstance(node, syntax.EmitEvent)}
        enums = (node for node in nodes if isinstance(node, syntax.EnumType | syntax.InlineEnum))
        self._singletons = {"none", "true", "false", *(literal.name for enum in enums for literal in enum.literals)}

    def rewritten[Node](self, node: Node) -> Node:
        """Return a tree with the rewritten children of `node`."""
        return substituted(node, lambda part: None if part is node else self._changed(part))

    def _changed(self, node: object) -> object | None:
        match node:
            case syntax.Name(name) if name in PYTHON_VALUES and name not in self._declared:
                return replace(node, name=PYTHON_VALUES[name])
            case syntax.Call(function, ()) if function.name in _EMPTY and function.name not in self._callables:
                return _EMPTY[function.name]((), span=node.span)
            case syntax.Binary():
                return self._operation(self.rewritten(node))
            case syntax.Binder(over=syntax.TupleOf(items) as listed):
                return self.rewritten(replace(node, over=syntax.ListOf(items, span=listed.span)))
            case syntax.Scaled(operand):
                return replace(node, operand=substituted(operand, self._changed))
            case _ if isinstance(node, syntax.Clock) or is_never_rounded(node, self._decimals):
                return node
            case _:
                return self._with_plain_binders(node)

    def _operation(self, node: syntax.Binary) -> syntax.Expression:
        match node.operator, node.right:
            case "//", _:
                return replace(node, operator="/")
            case "|", _:
                return syntax.Union("+", node.left, node.right, span=node.span)
            case "is" | "is not", syntax.Name(name) if name in self._singletons:
                sign = "==" if node.operator == "is" else "!="
                return syntax.Comparison((node.left, node.right), (sign,), span=node.span)
            case "in" | "not in", syntax.TupleOf(items):
                return replace(node, right=syntax.SetOf(items, span=node.right.span))
        return node

    def _with_plain_binders(self, node: object) -> object | None:
        match node:
            case syntax.Comprehension() | syntax.MapComprehension():
                node = self.rewritten(node)
                first, *more = self._generators(syntax.generators_of(node), node)
                return replace(node, binder=first.binder, condition=first.condition, more=tuple(more))
            case syntax.Aggregate():
                node = self.rewritten(node)
                return replace(node, generators=tuple(self._generators(node.generators, node)))
            case syntax.Choose(syntax.Unpacking()):
                from dscheck.language.unpacking import unpacked

                node = self.rewritten(node)
                binder, parts = unpacked(node.binder, self._source)
                lets = (syntax.LocalValue(self._bound_name(name, node), part, span=name.span) for name, part in parts)
                return replace(node, binder=binder, body=(*lets, *node.body))
            case syntax.Quantifier() | syntax.Count():
                self._refuse_product_of_tuples(node.binders)
                node = self.rewritten(node)
                return replace(node, binders=tuple(new for old in node.binders for new in self._binders(old, node)))
        return None

    def _generators(self, generators: Iterable[syntax.Generator], whole: syntax.Node) -> Iterator[syntax.Generator]:
        for generator in generators:
            *outer, last = self._binders(generator.binder, whole)
            yield from (syntax.Generator(binder, None, span=generator.span) for binder in outer)
            yield replace(generator, binder=last)

    def _binders(self, binder: syntax.Binder, whole: syntax.Node) -> list[syntax.Binder]:
        if not isinstance(binder, syntax.Unpacking):
            return [binder]
        from dscheck.language.unpacking import unpacked

        first, parts = unpacked(binder, self._source)
        binders = [first]
        for name, value in parts:
            over = syntax.ListOf((value,), span=name.span)
            binders.append(syntax.Binder(self._bound_name(name, whole), over, span=binder.span))
        return binders

    def _bound_name(self, name: syntax.Identifier, scope: syntax.Node) -> syntax.Identifier:
        """Rename a `_` that is never read, since it may be repeated."""
        if name.name != "_" or syntax.Name("_") in walk(scope):
            return name
        return replace(name, name=self._source.unused_name(f"unused{name.span.start}"))

    def _refuse_product_of_tuples(self, binders: tuple[syntax.Binder, ...]) -> None:
        """Refuse `forall k, v in m.items()`, which looks like unpacking, but would range over all pairs of entries."""
        for first in binders:
            shared = [binder.name for binder in binders if binder.over.span == first.over.span]
            if len(shared) > 1 and self._yields_tuples(first.over):
                span = shared[0].span.to(shared[-1].span)
                self._findings.error(
                    "DS0341",
                    "only `for` unpacks without parentheses",
                    span,
                    "each of these would range over all the tuples",
                    advice="for all pairs of tuples, repeat the collection after each name",
                    fix=Fix(span, f"({self._source.slice(span)})", "unpack each tuple"),
                )

    def _yields_tuples(self, collection: syntax.Expression) -> bool:
        match collection:
            case syntax.Tuples() | syntax.LibraryCall(syntax.Identifier("pairwise" | "combinations" | "permutations")):
                return True
            case syntax.MemberCall(syntax.Attribute(_, function)) | syntax.Call(function):
                return function.name in {"items", "zip", "enumerate"} - self._callables
        return False
