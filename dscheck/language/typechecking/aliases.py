"""Refuses a body whose meaning would depend on whether a plain assignment copies.

An assignment copies here, but in Python `draft = log` gives one list a second name. The two differ only if one name is
changed in place, and the other is used afterwards:

    draft = log
    draft.append(n)         Python changes `log`, which later steps use.

A forward data-flow analysis tracks which names may share an object. A change through one makes the other *stale*, and
reading a stale name is an error. Only a *plain local* shares, which is one declared by a bare `name = value`. Locals
declared with `var`, and variables of the state, always copy.

A *depth* counts the indices and fields that lead from a name to an object. `a = m[k]` links depth 0 of `a` with depth 1
of `m`, so `m[k].add(x)` makes `a` stale, but `m[k] = {}` does not.
"""

from collections.abc import Iterator, Mapping
from dataclasses import field
from typing import NamedTuple

from dscheck.base.diagnostics import Fix, Label
from dscheck.base.record import mutable
from dscheck.base.source import Span
from dscheck.language import syntax
from dscheck.language.checked import (
    Expansion,
    LocalMeaning,
    OwnVariableMeaning,
    RecordMeaning,
    RemoteVariableMeaning,
    SharedVariableMeaning,
    Tables,
    walk_with_callees,
)
from dscheck.language.scopes import Context
from dscheck.language.syntax.traversal import children, walk
from dscheck.language.typechecking.type_rules import parts_of, plain
from dscheck.language.types import List, Map, Record, Set, Type, Unknown

_LOOP_PASSES = 3  # One iteration links two names, the next changes one, and a third reads the other.
_MAX_DEPTH = 8


class _Share(NamedTuple):
    """Says that the value of an expression contains an object that also belongs to the name `root`.

    Attributes:
        depth: where the object lies within `root`.
        position: its depth within the value.

    The expression `m[k]` gives ("m", 1, 0), `[m]` gives ("m", 0, 1), and `[m[k]]` gives ("m", 1, 1).
    """

    root: str
    depth: int
    position: int


class _Link(NamedTuple):
    """The object at `depth` of `name` may be the one at `other_depth` of `other`, since `value` was assigned."""

    name: str
    depth: int
    other: str
    other_depth: int
    value: Span


_Bindings = Mapping[str, frozenset[_Share]]


@mutable
class _State:
    links: set[_Link] = field(default_factory=set)
    stale: dict[str, tuple[_Link, Span]] = field(default_factory=dict)

    def copy(self) -> "_State":
        return _State(set(self.links), dict(self.stale))

    def include(self, other: "_State") -> None:
        self.links |= other.links
        self.stale |= other.stale


def check_aliases(ctx: Context, body: syntax.Block) -> None:
    """Report the changes in a type-checked body that Python would make visible under another name."""
    _Analysis(ctx, body).block(body, _State(), {})


class _Analysis:
    def __init__(self, ctx: Context, body: syntax.Block) -> None:
        self._ctx = ctx
        declarations = [node for node in walk(body) if isinstance(node, syntax.LocalValue | syntax.LocalVariable)]
        self._locals = {node.name.name for node in declarations}
        self._plain = {node.name.name for node in declarations if syntax.is_plain(node)}
        self._copyable: set[Span] = set()

    def block(self, block: syntax.Block, state: _State, bound: _Bindings) -> None:
        """Update `state` to that after a block. `bound` says what the loop variables and temporaries stand for."""
        tables = self._ctx.tables
        for node in syntax.single_statements(block):
            match node:
                case syntax.If(branches):
                    self._read(tuple(condition for condition, _ in branches), state)
                    before = state.copy()
                    state.links, state.stale = set(), {}
                    for branch in syntax.blocks_of(node):
                        after = before.copy()
                        self.block(branch, after, bound)
                        if not syntax.always_returns(branch):
                            state.include(after)
                case syntax.For(binder, body) | syntax.Choose(binder, body):
                    self._read(binder.over, state)
                    inner = {**bound, binder.name.name: _elements_of(binder.over, tables, bound)}
                    for _ in range(_LOOP_PASSES if isinstance(node, syntax.For) else 1):
                        after = state.copy()
                        self.block(body, after, inner)
                        if after.links <= state.links and after.stale.keys() <= state.stale.keys():
                            break
                        state.include(after)
                case syntax.LocalValue(name, value, saved_for) if saved_for:  # a value of `a, b = x, y`
                    self._read(value, state)
                    bound = {**bound, name.name: frozenset(_shares(value, tables, bound))}
                case syntax.LocalValue() | syntax.LocalVariable():
                    self._read(node.value, state)
                    self._store(node.name.name, 0, node.value, state, bound, is_rebinding=True)
                case syntax.Assign():
                    self._assign(node, state, bound)
                case _:
                    self._read(node, state)
                    for part, own in walk_with_callees(node, tables):
                        if isinstance(part, syntax.Assign) and not isinstance(
                            own.name.get(id(part.root)), LocalMeaning
                        ):
                            self._change(part, own, state)

    def _assign(self, node: syntax.Assign, state: _State, bound: _Bindings) -> None:
        is_rebinding = isinstance(node.target, syntax.Name) and _changed_depth(node, self._ctx.tables) < 0
        self._read(node.value if is_rebinding and node.operator == "=" else node, state)
        self._change(node, self._ctx.tables, state)
        depth = _depth_of(node.target)
        if node.operator == "=":
            self._store(node.root.name, depth, node.value, state, bound, is_rebinding=is_rebinding)
        elif node.operator == "+=":
            self._store(node.root.name, depth, node.value, state, bound, only_elements=True)

    def _store(
        self,
        name: str,
        depth: int,
        value: syntax.Expression,
        state: _State,
        bound: _Bindings,
        *,
        is_rebinding: bool = False,
        only_elements: bool = False,
    ) -> None:
        """Link `name` with the names that share a part of the value that it gets at `depth`."""
        tables = self._ctx.tables
        shares = _shallow_copy(value, tables, bound) if only_elements else _shares(value, tables, bound)
        links = set()
        for root, root_depth, position in shares:
            if name not in self._plain and root not in self._plain:
                continue
            direct = _Link(name, depth + position, root, root_depth, value.span)
            links.add(direct)
            links.update(_composed(direct, onward) for onward in state.links if onward.name == root)
        if _is_flat_collection(tables.type_of.get(id(value), Unknown())) and _is_postfix(value):
            self._copyable.add(value.span)
        if is_rebinding:
            state.links = {link for link in state.links if name not in (link.name, link.other)}
            state.stale.pop(name, None)
        for link in links:
            if link.other != name and max(link.depth, link.other_depth) <= _MAX_DEPTH:
                state.links |= {link, _Link(link.other, link.other_depth, name, link.depth, link.value)}

    def _change(self, node: syntax.Assign, tables: Tables, state: _State) -> None:
        depth = _changed_depth(node, tables)
        for link in sorted(state.links):
            if link.name == node.root.name and depth >= link.depth:
                if link.other in self._locals:
                    state.stale[link.other] = link, node.span
                else:  # A variable or a parameter outlives this body.
                    self._report(link, node.span)

    def _read(self, code: object, state: _State) -> None:
        for node in walk(code):
            if isinstance(node, syntax.Name) and node.name in state.stale:
                self._report(*state.stale[node.name])

    def _report(self, link: _Link, change: Span) -> None:
        text = self._ctx.source.slice(link.value)
        fix = None
        advice = "change the original itself, or declare a full copy: `var x = …`"
        if link.value in self._copyable:
            fix = Fix(link.value, f"{text}.copy()", "make a copy")
            advice = f"write `{text}.copy()` for a copy, or change the original itself"
        self._ctx.findings.error(
            "DS0443",
            f"Python would also change the value of `{text}`, or a name for it, but here an assignment copies",
            change,
            "changed in place",
            related=(Label(link.value, "in Python, this is shared"),),
            advice=advice,
            fix=fix,
        )


def _composed(first: _Link, second: _Link) -> _Link:
    """Return the link that follows from two links through one name. They meet at the deeper of its two objects.

    After `a = m[k]` and `b = a[i]`, depth 0 of `b` is depth 1 of `a`, and so depth 2 of `m`.
    """
    meeting_depth = max(first.other_depth, second.depth)
    depth = first.depth + meeting_depth - first.other_depth
    other_depth = second.other_depth + meeting_depth - second.depth
    return _Link(first.name, depth, second.other, other_depth, first.value)


def _depth_of(target: syntax.Expression) -> int:
    return _depth_of(target.base) + 1 if isinstance(target, syntax.Index | syntax.Attribute) else 0


def _changed_depth(node: syntax.Assign, tables: Tables) -> int:
    """Return the depth of the object that Python changes, or -1 if it only gives the name another value."""
    is_collection = isinstance(plain(tables.type_of.get(id(node.target), Unknown())), Set | Map | List)
    is_in_place = bool(node.method) or (node.operator != "=" and is_collection)
    return _depth_of(node.target) - (not is_in_place)


def _mutable_parts(a_type: Type) -> int:
    return sum(isinstance(part, Set | Map | List | Record) for part in parts_of(a_type, {}))


def _is_flat_collection(a_type: Type) -> bool:
    return isinstance(a_type, Set | Map | List) and _mutable_parts(a_type) == 1


def _is_postfix(value: syntax.Expression) -> bool:
    """Return whether `.copy()` can follow an expression."""
    if isinstance(value, syntax.MemberCall):
        return value.member.name.name == "get"
    return isinstance(value, syntax.Name | syntax.Index | syntax.Attribute | syntax.Call)


# --- What a value shares ---


def _shares(node: syntax.Expression, tables: Tables, bound: _Bindings) -> Iterator[_Share]:
    """Yield the objects of names that Python would have within the value of `node`."""
    if not _mutable_parts(tables.type_of.get(id(node), Unknown())):
        return
    called = tables.call.get(id(node))
    match node:
        case syntax.Name(name) if name in bound:
            yield from bound[name]
        case syntax.Name(name):
            if isinstance(tables.name.get(id(node)), LocalMeaning | OwnVariableMeaning | SharedVariableMeaning):
                yield _Share(name, 0, 0)
        case syntax.Attribute(_, member) if isinstance(tables.attribute.get(id(node)), RemoteVariableMeaning):
            yield _Share(member.name, 0, 0)
        case syntax.Index(base) | syntax.Attribute(base):
            yield from _parts_of(base, tables, bound)
        case syntax.IfElse(then, _, otherwise):
            yield from _shares(then, tables, bound)
            yield from _shares(otherwise, tables, bound)
        case syntax.Call(_, arguments) if isinstance(called, Expansion):
            yield from _returned(called, [frozenset(_shares(one, tables, bound)) for one in arguments])
        case syntax.MemberCall(syntax.Attribute(base, syntax.Identifier("keys" | "values" | "items"))):
            yield from _shares(base, tables, bound)  # A view follows its map.
        case syntax.MemberCall(syntax.Attribute(base, syntax.Identifier("get")), (_, *others)) | syntax.Call(
            syntax.Identifier("get"), (base, _, *others)
        ):
            yield from _parts_of(base, tables, bound)
            yield from (share for other in others for share in _shares(other, tables, bound))
        case syntax.Call(syntax.Identifier("min" | "max")):
            for operand in _operands(node):
                is_candidate = tables.type_of.get(id(operand)) == tables.type_of[id(node)]
                yield from (_shares if is_candidate else _parts_of)(operand, tables, bound)
        case syntax.Comprehension() | syntax.MapComprehension():
            inner = dict(bound)
            for generator in syntax.generators_of(node):
                names = (part.name for part in children(generator.binder) if isinstance(part, syntax.Identifier))
                inner |= dict.fromkeys(names, _elements_of(generator.binder.over, tables, inner))
            element = node.element if isinstance(node, syntax.Comprehension) else node.value
            yield from _nested(_shares(element, tables, inner))
        case _ if isinstance(node, syntax.ListOf | syntax.TupleOf | syntax.MapOf) or isinstance(called, RecordMeaning):
            yield from _nested(share for operand in _operands(node) for share in _shares(operand, tables, bound))
        case _:  # `a + b`, a slice, `sorted(l)`, `l.copy()`
            yield from (share for operand in _operands(node) for share in _shallow_copy(operand, tables, bound))


def _operands(node: syntax.Expression) -> list[syntax.Expression]:
    parts = [node.member.base, *node.arguments] if isinstance(node, syntax.MemberCall) else children(node)
    values = (part.value if isinstance(part, syntax.NamedArgument) else part for part in parts)
    return [value for value in values if isinstance(value, syntax.Expression)]


def _nested(shares: Iterator[_Share]) -> Iterator[_Share]:
    return (share._replace(position=share.position + 1) for share in shares)


def _parts_of(whole: syntax.Expression, tables: Tables, bound: _Bindings) -> Iterator[_Share]:
    """Yield what an entry or field of `whole` shares."""
    for root, depth, position in _shares(whole, tables, bound):
        yield _Share(root, depth, position - 1) if position else _Share(root, depth + 1, 0)


def _shallow_copy(whole: syntax.Expression, tables: Tables, bound: _Bindings) -> Iterator[_Share]:
    a_type = plain(tables.type_of.get(id(whole), Unknown()))
    return iter(()) if _is_flat_collection(a_type) else _nested(_parts_of(whole, tables, bound))


def _elements_of(over: syntax.Expression, tables: Tables, bound: _Bindings) -> frozenset[_Share]:
    """Return what a loop variable shares. The keys of a map and the members of a set cannot change in Python."""
    is_list = isinstance(plain(tables.type_of.get(id(over), Unknown())), List)
    return frozenset(_parts_of(over, tables, bound)) if is_list else frozenset()


def _returned(function: Expansion, arguments: list[frozenset[_Share]]) -> Iterator[_Share]:
    """Yield what the result of a function shares with its arguments and the state."""
    declaration, tables = function.declaration, function.tables
    bound = {parameter.name.name: shares for parameter, shares in zip(declaration.parameters, arguments, strict=True)}
    results = []
    for node in walk(declaration.body):
        match node:
            case syntax.LocalValue(name, value) | syntax.LocalVariable(name, _, value):
                bound[name.name] = frozenset(_shares(value, tables, bound))
            case syntax.Assign(syntax.Name(word), "=", value) if word in bound:
                bound[word] |= frozenset(_shares(value, tables, bound))
            case syntax.For(binder):
                bound[binder.name.name] = _elements_of(binder.over, tables, bound)
            case syntax.Return(result) | syntax.LetBlock(_, result) if result is not None:
                results.append(result)
    if not isinstance(declaration.body, syntax.FunctionBody | syntax.LetBlock | tuple):
        results.append(declaration.body)
    for result in results:
        yield from _shares(result, tables, bound)
