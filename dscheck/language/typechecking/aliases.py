"""Refuses a body whose meaning would depend on whether a plain assignment copies.

An assignment copies here, but in Python `draft = log` gives one list a second name. The two differ only if one name is
changed in place, and the other is used afterwards:

    draft = log
    draft.append(n)         Python changes `log`, which later steps use.

A forward data-flow analysis tracks which names may share an object. A change through one makes the other *stale*, and
reading a stale name is an error. Only a *plain local* shares, which is one declared by a bare `name = value`. Locals
declared with `var`, and variables of the state, always copy. See `sharing` for the term *depth*.
"""

from dataclasses import field
from typing import NamedTuple

from dscheck.base.diagnostics import Fix, Label
from dscheck.base.record import mutable
from dscheck.base.source import Span
from dscheck.language import syntax
from dscheck.language.checked import (
    LocalMeaning,
    Tables,
    walk_with_callees,
)
from dscheck.language.scopes import Context
from dscheck.language.syntax.traversal import walk
from dscheck.language.typechecking.sharing import (
    Bindings,
    changed_depth,
    depth_of,
    elements_of,
    is_flat_collection,
    shallow_copy,
    shares_of,
)
from dscheck.language.types import Unknown

_LOOP_PASSES = 3  # One iteration links two names, the next changes one, and a third reads the other.
_MAX_DEPTH = 8


class _Link(NamedTuple):
    """The object at `depth` of `name` may be the one at `other_depth` of `other`, since `value` was assigned."""

    name: str
    depth: int
    other: str
    other_depth: int
    value: Span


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

    def block(self, block: syntax.Block, state: _State, bound: Bindings) -> None:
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
                    inner = {**bound, binder.name.name: elements_of(binder.over, tables, bound)}
                    for _ in range(_LOOP_PASSES if isinstance(node, syntax.For) else 1):
                        after = state.copy()
                        self.block(body, after, inner)
                        if after.links <= state.links and after.stale.keys() <= state.stale.keys():
                            break
                        state.include(after)
                case syntax.LocalValue(name, value, saved_for) if saved_for:  # a value of `a, b = x, y`
                    self._read(value, state)
                    bound = {**bound, name.name: frozenset(shares_of(value, tables, bound))}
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

    def _assign(self, node: syntax.Assign, state: _State, bound: Bindings) -> None:
        is_rebinding = isinstance(node.target, syntax.Name) and changed_depth(node, self._ctx.tables) < 0
        self._read(node.value if is_rebinding and node.operator == "=" else node, state)
        self._change(node, self._ctx.tables, state)
        depth = depth_of(node.target)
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
        bound: Bindings,
        *,
        is_rebinding: bool = False,
        only_elements: bool = False,
    ) -> None:
        """Link `name` with the names that share a part of the value that it gets at `depth`."""
        tables = self._ctx.tables
        shares = shallow_copy(value, tables, bound) if only_elements else shares_of(value, tables, bound)
        links = set()
        for root, root_depth, position in shares:
            if name not in self._plain and root not in self._plain:
                continue
            direct = _Link(name, depth + position, root, root_depth, value.span)
            links.add(direct)
            links.update(_composed(direct, onward) for onward in state.links if onward.name == root)
        if is_flat_collection(tables.type_of.get(id(value), Unknown())) and _is_postfix(value):
            self._copyable.add(value.span)
        if is_rebinding:
            state.links = {link for link in state.links if name not in (link.name, link.other)}
            state.stale.pop(name, None)
        for link in links:
            if link.other != name and max(link.depth, link.other_depth) <= _MAX_DEPTH:
                state.links |= {link, _Link(link.other, link.other_depth, name, link.depth, link.value)}

    def _change(self, node: syntax.Assign, tables: Tables, state: _State) -> None:
        depth = changed_depth(node, tables)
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


def _is_postfix(value: syntax.Expression) -> bool:
    """Return whether `.copy()` can follow an expression."""
    if isinstance(value, syntax.MemberCall):
        return value.member.name.name == "get"
    return isinstance(value, syntax.Name | syntax.Index | syntax.Attribute | syntax.Call)
