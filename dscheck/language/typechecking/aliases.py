"""Refuses a body whose meaning would depend on whether a plain assignment copies.

An assignment copies here, but in Python `draft = log` gives one list a second name. The two differ only if one name is
changed in place, and the other is used afterwards:

    draft = log
    draft.append(n)         Python changes `log`, which later steps use.

A forward data-flow analysis tracks which names may share an object. A change through one makes the other *stale*, and
reading a stale name is an error. Only a *plain local* shares, which is one declared by a bare `name = value`. Locals
declared with `var`, and variables of the state, always copy. See `sharing` for the term *depth*.

Copying and sharing also agree if the local is stored back, before anything reads or changes the original:

    signers = votes.get(k, [])
    signers.append(p)           This change is *pending*,
    votes[k] = signers          until here.
"""

from dataclasses import field
from typing import NamedTuple

from dscheck.base.diagnostics import Label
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
    shallow_copy,
    shares_of,
)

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
    """What may be the case at one point of a body.

    Attributes:
        stale: For each stale local, the link and the change that made it so.
        pending: The change of each local that has yet to be stored back, by its link to the original.
        moved: The links whose entry may have been replaced or moved since, so that storing back settles nothing.
    """

    links: set[_Link] = field(default_factory=set)
    stale: dict[str, tuple[_Link, Span]] = field(default_factory=dict)
    pending: dict[_Link, Span] = field(default_factory=dict)
    moved: set[_Link] = field(default_factory=set)

    def copy(self) -> _State:
        return _State(set(self.links), dict(self.stale), dict(self.pending), set(self.moved))

    def include(self, other: _State) -> None:
        self.links |= other.links
        self.stale |= other.stale
        self.pending |= other.pending
        self.moved |= other.moved

    def covers(self, other: _State) -> bool:
        has_changes = other.stale.keys() <= self.stale.keys() and other.pending.keys() <= self.pending.keys()
        return has_changes and other.links <= self.links and other.moved <= self.moved


def check_aliases(ctx: Context, body: syntax.Block) -> None:
    """Report the changes in a type-checked body that Python would make visible under another name."""
    analysis, state = _Analysis(ctx, body), _State()
    analysis.block(body, state, {})
    analysis.leave(state)


class _Analysis:
    def __init__(self, ctx: Context, body: syntax.Block) -> None:
        self._ctx = ctx
        declarations = [node for node in walk(body) if isinstance(node, syntax.LocalValue | syntax.LocalVariable)]
        self._locals = {node.name.name for node in declarations}
        self._plain = {node.name.name for node in declarations if syntax.is_plain(node)}
        self._copies = {node.name.name for node in declarations if isinstance(node, syntax.LocalVariable)} - self._plain
        self._entries: dict[_Link, syntax.Expression] = {}  # the entry or variable that a local is another name for

    def leave(self, state: _State) -> None:
        """Report the changes of variables and parameters that are still pending at an end of the body."""
        for link, change in state.pending.items():
            if link.other not in self._locals:
                self._report(link, change)

    def block(self, block: syntax.Block, state: _State, bound: Bindings) -> None:
        """Update `state` to that after a block. `bound` says what the loop variables and temporaries stand for."""
        tables = self._ctx.tables
        for node in syntax.single_statements(block):
            match node:
                case syntax.If(branches):
                    self._read(tuple(condition for condition, _ in branches), state)
                    before = state.copy()
                    state.links, state.stale, state.pending = set(), {}, {}
                    for branch in syntax.blocks_of(node):
                        after = before.copy()
                        self.block(branch, after, bound)
                        if not syntax.always_returns(branch):
                            state.include(after)
                case syntax.For(binder, body) | syntax.Choose(binder, body):
                    self._read(binder.over, state)
                    inner = {**bound, binder.name.name: elements_of(binder.over, tables, bound)}
                    for _ in range(_LOOP_PASSES if isinstance(node, syntax.For) else 1):
                        self._move_entries(binder.name.name, state)
                        after = state.copy()
                        self.block(body, after, inner)
                        if state.covers(after):
                            break
                        state.include(after)
                case syntax.LocalValue(name, value, saved_for) if saved_for:  # a value of `a, b = x, y`
                    self._read(value, state)
                    bound = {**bound, name.name: frozenset(shares_of(value, tables, bound))}
                case syntax.LocalValue() | syntax.LocalVariable():
                    self._read(node.value, state)
                    self._move_entries(node.name.name, state)
                    self._store(node.name.name, 0, node.value, state, bound, is_rebinding=True)
                    self._note_entry(node.name.name, node.value, node.value.span, state, bound)
                case syntax.Return():
                    self._read(node, state)
                    self.leave(state)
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
        is_plain_store = node.operator == "=" and not node.method
        if is_plain_store:
            self._store_back(node, state)
        self._read(node.value if is_rebinding and node.operator == "=" else node, state)
        self._change(node, self._ctx.tables, state)
        depth = depth_of(node.target)
        if node.operator == "=":
            self._store(node.root.name, depth, node.value, state, bound, is_rebinding=is_rebinding)
        elif node.operator == "+=":
            self._store(node.root.name, depth, node.value, state, bound, only_elements=True)
        if is_plain_store and isinstance(node.value, syntax.Name):
            self._note_entry(node.value.name, node.target, node.value.span, state, bound)
        if is_plain_store and is_rebinding:
            self._note_entry(node.root.name, node.value, node.value.span, state, bound)

    def _note_entry(self, name: str, other: syntax.Expression, span: Span, state: _State, bound: Bindings) -> None:
        """Note that the local `name` is now another name for `other`, if that is an entry or a variable."""
        tables = self._ctx.tables
        match other:
            case syntax.MemberCall(syntax.Attribute(base, syntax.Identifier("get")), (key, *defaults)):
                if not any(any(shares_of(default, tables, bound)) for default in defaults):
                    other = syntax.Index(base, key, span=other.span)
            case syntax.IfElse(then, _, default) if not any(shares_of(default, tables, bound)):
                other = then
        root: syntax.Expression = other
        while isinstance(root, syntax.Index | syntax.Attribute):
            root = root.base
        has_call = any(map(_may_read_state, walk(other)))
        if name in self._locals and isinstance(root, syntax.Name) and not has_call:
            link = _Link(name, 0, root.name, depth_of(other), span)
            self._entries[link] = other
            state.moved.discard(link)

    def _store_back(self, node: syntax.Assign, state: _State) -> None:
        """If an assignment puts a local back into its entry, end the link. The assignment makes a new one."""
        for link, entry in self._entries.items():
            if node.value == syntax.Name(link.name) and node.target == entry and link not in state.moved:
                state.pending.pop(link, None)
                state.links -= {link, _reversed(link)}

    def _move_entries(self, changed: str, state: _State) -> None:
        """Note that a name has changed, which may be the collection or a key of an entry."""
        state.moved.update(link for link, entry in self._entries.items() if syntax.Name(changed) in walk(entry))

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
            if name in self._copies or (name not in self._plain and root not in self._plain):
                continue
            direct = _Link(name, depth + position, root, root_depth, value.span)
            links.add(direct)
            links.update(_composed(direct, onward) for onward in state.links if onward.name == root)
        if is_rebinding:
            state.links = {link for link in state.links if name not in (link.name, link.other)}
            state.stale.pop(name, None)
            state.moved.update(link for link in state.pending if link.name == name)
            if name in self._locals:
                state.pending = {link: change for link, change in state.pending.items() if link.other != name}
        for link in links:
            if link.other != name and max(link.depth, link.other_depth) <= _MAX_DEPTH:
                state.links |= {link, _reversed(link)}

    def _change(self, node: syntax.Assign, tables: Tables, state: _State) -> None:
        depth = changed_depth(node, tables)
        self._move_entries(node.root.name, state)
        for link in sorted(state.links):
            if link.name == node.root.name and depth >= link.depth:
                if link in self._entries:
                    state.pending.setdefault(link, node.span)
                elif link.other in self._locals:
                    state.stale[link.other] = link, node.span
                else:  # A variable or a parameter outlives this body.
                    self._report(link, node.span)

    def _read(self, code: object, state: _State) -> None:
        for node in walk(code):
            if isinstance(node, syntax.Name) and node.name in state.stale:
                self._report(*state.stale[node.name])
        for link, change in state.pending.items():
            if self._reads(code, link.other):
                self._report(link, change)

    def _reads(self, code: object, name: str) -> bool:
        """Return whether code may read a local or a variable. A function or helper can read only the latter."""
        if name in self._locals:
            return syntax.Name(name) in walk(code)
        parts = (part for part, _ in walk_with_callees(code, self._ctx.tables))
        return any(isinstance(part, syntax.Name | syntax.Identifier) and part.name == name for part in parts)

    def _report(self, link: _Link, change: Span) -> None:
        text = self._ctx.source.slice(link.value)
        self._ctx.findings.error(
            "DS0443",
            f"Python would also change the value of `{text}`, or a name for it, but here an assignment copies",
            change,
            "changed in place",
            related=(Label(link.value, "in Python, this is shared"),),
            advice=self._advice(link),
        )

    def _advice(self, link: _Link) -> str:
        """Say how to keep Python's meaning. A copy is no fix, since it drops the change that Python makes."""
        text = self._ctx.text
        match self._entries.get(link):
            case syntax.Index(base, syntax.Name(name) as hidden) if (
                text(hidden) != name
            ):  # as in `for v in m.values():`
                return f"loop over the keys, `for k in {text(base)}:`, and change `{text(base)}[k]` itself"
            case syntax.Index(base, key):
                entry = f"{text(base)}[{text(key)}]"
                return f"change `{entry}` itself, or assign the changed value to `{entry}` right afterwards"
            case syntax.Name(name):
                return f"change `{name}` itself; only if it should stay as it is, assign `{name}.copy()`"
        if (value := self._ctx.source.slice(link.value)).startswith(("[", "{")):  # as in `a = b = []`
            return f"give each name its own `{value}`, as in `a = {value}, b = {value}`"
        copy = "`var x = …`, with a new name"
        return f"change the original itself; only if it should stay as it is, first make a deep copy: {copy}"


def _may_read_state(node: object) -> bool:
    """Return whether a node is a call that may depend on more than its arguments."""
    return isinstance(node, syntax.Call) and node.function.name not in ("len", "min", "max")


def _reversed(link: _Link) -> _Link:
    return _Link(link.other, link.other_depth, link.name, link.depth, link.value)


def _composed(first: _Link, second: _Link) -> _Link:
    """Return the link that follows from two links through one name. They meet at the deeper of its two objects.

    After `a = m[k]` and `b = a[i]`, depth 0 of `b` is depth 1 of `a`, and so depth 2 of `m`.
    """
    meeting_depth = max(first.other_depth, second.depth)
    depth = first.depth + meeting_depth - first.other_depth
    other_depth = second.other_depth + meeting_depth - second.depth
    return _Link(first.name, depth, second.other, other_depth, first.value)
