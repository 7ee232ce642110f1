"""Declares the locals that a body introduces by assigning them, and turns each `let` that is assigned into a `var`.

In Python, a local lives until the end of its function. Here it is declared in the innermost block that holds all
uses of its value, so that a name that is used in two loops stays a local of each iteration:

    if c:                   var extra = none        (deferred: no statement reads this value)
        extra = 2           if c:
    else:                       extra = 2
        extra = 1           else:
    total = n + extra           extra = 1
                            let total = n + extra

A local that is never read is an error, since it is probably a misspelt variable. So is one that is read where some
path has not assigned it.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import TypeGuard

from dscheck.base.diagnostics import Label
from dscheck.language import syntax
from dscheck.language.findings import did_you_mean
from dscheck.language.shorthands.environment import Environment
from dscheck.language.syntax.traversal import children, substituted, walk

_Statements = Sequence[syntax.Statement]
_LEAVES_BLOCK = syntax.Return | syntax.Break | syntax.Continue | syntax.Defer


def with_declared_locals(body: syntax.Block, parameters: set[str], environment: Environment) -> syntax.Block:
    """Return the rewritten body, in which every assignment has a single target."""
    names = dict.fromkeys(node.root.name for node in walk(body) if isinstance(node, syntax.Assign))
    for name in names:
        if name not in environment.taken and name not in parameters:
            body = _Local(name, environment).declared_in(body)
    return body


class _Local:
    """Finds and declares the uses of one name. A use is *free* unless a binder, `let` or `var` declares the name."""

    def __init__(self, name: str, environment: Environment) -> None:
        self._name = name
        self._environment = environment

    def declared_in(self, body: syntax.Block) -> syntax.Block:
        """Return the body with a declaration for each free assignment of the name."""
        body = self._with_assignable_lets(body)
        uses = list(self._free_uses(body))
        assignments = [node for node in walk(body) if self._is_whole_assignment(node)]
        assignments = [node for node in assignments if any(node.target is use for use in uses)]
        if not assignments:
            return body
        targets = {id(node.root) for node in walk(body) if isinstance(node, syntax.Assign)}
        if all(id(use) in targets for use in uses):
            if self._name.startswith("_"):
                return self._discarding(body, assignments)
            if self._name in self._environment.variables:  # The type checker says that it belongs to another process.
                return body
            culprit = assignments[0].root
            self._report_unread(culprit, is_changed=len(uses) > len(assignments))
        elif unassigned := self._first_unassigned_use(body):
            culprit = unassigned
            self._report_unassigned(culprit, assignments[0].root)
        elif not self._name.startswith("_") and self._only_feeds_itself(uses, body):
            culprit = assignments[0].root
            self._report_unread(culprit, is_changed=True)
        else:
            return self._declare(self._with_other_binders(body))
        return (deferred_variable(self._name, culprit), *body)  # This prevents follow-on errors.

    # --- Uses ---

    def _is_whole_assignment(self, node: object) -> TypeGuard[syntax.Assign]:
        if not isinstance(node, syntax.Assign) or node.method:
            return False
        return node.operator == "=" and node.target == syntax.Name(self._name)

    def _only_feeds_itself(self, uses: list[syntax.Name], body: syntax.Block) -> bool:
        """Return whether all uses are within assignments to the name, as in `n = n + 1`."""
        own = (node for node in walk(body) if isinstance(node, syntax.Assign) and node.root.name == self._name)
        return set(map(id, uses)) <= set(map(id, walk(tuple(own))))

    def _declares(self, node: object) -> bool:
        return isinstance(node, syntax.LocalValue | syntax.LocalVariable) and node.name.name == self._name

    def _binds(self, node: object) -> bool:
        """Return whether a loop, comprehension, quantifier or lambda binds the name."""
        parts = (part.binder if isinstance(part, syntax.Generator) else part for part in (node, *children(node)))
        binders = (part for part in parts if isinstance(part, syntax.Binder) or part is node)
        return any(
            syntax.Identifier(self._name) in children(binder)
            for binder in binders
            if isinstance(binder, syntax.Binder | syntax.Lambda)
        )

    def _free_uses(self, code: object) -> Iterator[syntax.Name]:
        match code:
            case syntax.Name(name):
                if name == self._name:
                    yield code
            case tuple():
                for node in code:
                    yield from self._free_uses(node)
                    if self._declares(node):
                        return
            case syntax.If(branches, otherwise):
                yield from self._free_uses((branches, otherwise))
            case syntax.For(binder, body) | syntax.Choose(binder, body):
                yield from self._free_uses((binder.over, () if self._binds(code) else body))
            case syntax.Node() if not self._binds(code):
                for child in children(code):
                    yield from self._free_uses(child)

    def _first_unassigned_use(self, block: _Statements) -> syntax.Name | None:
        """Return the first use that needs the value from before a block."""
        previous: object = None
        for node in syntax.single_statements(tuple(block)):
            blocks: list[syntax.Block] = []
            evaluated: object = node
            match node:
                case syntax.Assign(_, _, value) if self._is_whole_assignment(node):
                    evaluated = value
                case syntax.If(branches):
                    evaluated, blocks = tuple(condition for condition, _ in branches), syntax.blocks_of(node)
                case syntax.For(binder, body) | syntax.Choose(binder, body):
                    evaluated, blocks = binder.over, [] if self._binds(node) else [body]
            uses = [*self._free_uses(evaluated), *filter(None, map(self._first_unassigned_use, blocks))]
            if uses:
                return uses[0]
            if self._declares(node) or self._always_assigns(node) or self._loop_assigns(previous, node):
                break
            previous = node
        return None

    def _always_assigns(self, node: object) -> bool:
        """Return whether the name has a value on every path that goes on after a statement. A loop may not run."""
        match node:
            case tuple():
                for previous, statement in zip((None, *node), node, strict=False):
                    if self._declares(statement):
                        return any(isinstance(later, _LEAVES_BLOCK) for later in node)
                    if self._always_assigns(statement) or self._loop_assigns(previous, statement):
                        return True
                return False
            case syntax.Assignments(items):
                return self._always_assigns(items)
            case syntax.If():
                return all(map(self._always_assigns, syntax.blocks_of(node)))
            case syntax.Choose(_, body):
                return not self._binds(node) and self._always_assigns(body)
        return isinstance(node, _LEAVES_BLOCK) or self._is_whole_assignment(node)

    def _loop_assigns(self, loop: object, after: object) -> bool:
        """Return whether these are a loop and its `else`, and the name has a value whichever way the loop ends."""
        if not (isinstance(loop, syntax.For) and isinstance(after, syntax.If) and after.completes_loop):
            return False
        return self._always_assigns(after.otherwise) and self._assigns_before_break((replace(loop, joined=True),))

    def _assigns_before_break(self, block: Sequence[object]) -> bool:
        """Return whether a part of a loop assigns the name on every path to a `break` of that loop."""
        for node in block:
            blocks: list[syntax.Block] = []
            match node:
                case syntax.Break():
                    return False
                case syntax.If():
                    blocks = syntax.blocks_of(node)
                case syntax.Choose(_, body) | syntax.For(_, body, True):
                    blocks = [body]
            if self._declares(node) or (blocks and self._binds(node)):
                return syntax.Break() not in walk(tuple(block))
            if not all(map(self._assigns_before_break, blocks)):
                return False
            if self._always_assigns(node):
                break
        return True

    def _is_assigned_in(self, block: _Statements) -> bool:
        return any(isinstance(node, syntax.Assign) and node.root.name == self._name for node in walk(tuple(block)))

    # --- Declarations ---

    def _with_other_binders(self, body: syntax.Block) -> syntax.Block:
        """Rename the name where a comprehension or quantifier binds it. As in Python, that is a scope of its own."""

        def renamed(node: object) -> object | None:
            if not isinstance(node, syntax.Expression) or not self._binds(node):
                return None
            fresh = self._environment.fresh_name(self._name)
            bound = {id(part.name) for part in walk(node) if isinstance(part, syntax.Binder | syntax.Lambda)}

            def convert(part: object) -> object | None:
                if isinstance(part, syntax.Name) or (isinstance(part, syntax.Identifier) and id(part) in bound):
                    return replace(part, name=fresh) if part.name == self._name else part
                return None

            return substituted(node, convert)

        is_bound = any(isinstance(node, syntax.Expression) and self._binds(node) for node in walk(body))
        return substituted(body, renamed) if is_bound else body

    def _with_assignable_lets(self, block: syntax.Block) -> syntax.Block:
        statements: list[syntax.Statement] = []
        for position, node in enumerate(block):
            if isinstance(node, syntax.LocalValue) and self._declares(node):
                statements.append(self._declaration(node.name, node, block[position + 1 :]) or node)
            else:
                statements.append(syntax.with_blocks(node, self._with_assignable_lets))
        return tuple(statements)

    def _declaration(
        self, name: syntax.Identifier, first: syntax.LocalValue | syntax.Assign, rest: _Statements
    ) -> syntax.LocalVariable | None:
        """Return a `var` with the `first` value, if the `rest` of its block assigns the name."""
        if not self._is_assigned_in(rest):
            return None
        return syntax.LocalVariable(name, None, first.value, is_plain=True, span=first.span)

    def _declare(self, block: syntax.Block) -> syntax.Block:
        """Declare the name in a block that does not need its earlier value."""
        done: list[syntax.Statement] = []
        for position, node in enumerate(block):
            rest = block[position + 1 :]
            uses = list(self._free_uses(node))
            if self._declares(node):
                return (*done, node, *rest)
            if not uses:
                done.append(node)
            elif isinstance(node, syntax.Assignments):
                return (*done, *self._declare_by(node, rest))
            elif self._first_unassigned_use(rest):
                return (*done, deferred_variable(self._name, uses[0]), node, *rest)
            else:
                done.append(syntax.with_blocks(node, self._declare))
        return tuple(done)

    def _declare_by(self, line: syntax.Assignments, rest: syntax.Block) -> syntax.Block:
        position, first = next((at, item) for at, item in enumerate(line.items) if self._is_whole_assignment(item))
        before, after = _line(line.items[:position]), _line(line.items[position + 1 :])
        name = syntax.Identifier(self._name, span=first.target.span)
        declaration = self._declaration(name, first, (*after, *rest))
        return (*before, declaration or syntax.PlainValue(name, first.value, span=first.span), *after, *rest)

    def _discarding(self, body: syntax.Block, assignments: list[syntax.Assign]) -> syntax.Block:
        """Give each `_ = e` a name of its own, so that the values may differ in type."""
        for assignment in assignments:
            name = self._environment.fresh_name("unused")
            renamed = replace(assignment, target=syntax.Name(name, span=assignment.target.span))
            body = substituted(body, lambda node, old=assignment, new=renamed: _swapped(node, old, new))  # type: ignore[misc]
            body = _Local(name, self._environment)._declare(body)
        return body

    # --- Errors ---

    def _report_unread(self, target: syntax.Name, *, is_changed: bool) -> None:
        name = self._name
        # There is no fix, since the misspelling may be the bug of a program from which this was copied.
        label, _ = did_you_mean(name, target.span, self._environment.changes.state)
        advice = f"declare `var {name}: …` in the process to keep its value, or assign to `_` to discard it"
        if is_changed:
            advice = f"an assignment copies, so change the original itself, or declare `var {name}: …` in the process"
            label = ""
        message = f"`{name}` is not a variable, and as a new local it is never read"
        self._environment.findings.error(
            "DS0201", message, target.span, label or "not declared", advice="" if label else advice
        )

    def _report_unassigned(self, use: syntax.Name, assigned: syntax.Name) -> None:
        name = self._name
        label, _ = did_you_mean(name, use.span, self._environment.changes.state)
        self._environment.findings.error(
            "DS0442",
            f"the local `{name}` may have no value here",
            use.span,
            label or "some path does not assign it first",
            related=(Label(assigned.span, "this makes it a local"),),
            advice=f"assign it before the `if` or `for`, as in `{name} = none`; to keep a value between steps, "
            f"declare `var {name}: …` in the process",
        )


def deferred_variable(name: str, at: syntax.Node) -> syntax.LocalVariable:
    """Return the declaration of a local that every path assigns before it is read."""
    declared, none = syntax.Identifier(name, span=at.span), syntax.Name("none", span=at.span)
    return syntax.LocalVariable(declared, None, none, is_plain=True, is_deferred=True, span=at.span)


def _line(items: tuple[syntax.Assign, ...]) -> syntax.Block:
    return (syntax.Assignments(items, span=items[0].span.to(items[-1].span)),) if items else ()


def _swapped(node: object, old: syntax.Assign, new: syntax.Assign) -> object | None:
    """Replace `old` for `substituted`, and keep the identity of all other assignments and expressions."""
    if node is old:
        return new
    return node if isinstance(node, syntax.Assign | syntax.Expression) else None
