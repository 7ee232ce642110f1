"""Refuses a loop that changes what it visits, or a helper that changes its argument, where Python would notice.

A loop visits a snapshot. Python visits the collection itself, so `for x in l: l.append(y)` also reaches `y`.
Assignments to a `var` keep that meaning. Methods, `del`, views and plain locals must not differ from Python.

Likewise, an argument is a copy here, but shared in Python. If `h(log)` runs `log.append(1)` and then reads its
parameter, Python would see the new element.

A *place* is a variable with the indices and fields that follow it, such as `m[k].acks`. The *depth* of a change is the
number of those steps that lead to the object which it modifies.
"""

from collections.abc import Iterator
from itertools import chain

from dscheck.base.diagnostics import Label
from dscheck.language import syntax
from dscheck.language.shorthands.changes import Change, Place, place_of
from dscheck.language.shorthands.environment import Environment
from dscheck.language.syntax.traversal import walk


def check_visited_collections(body: syntax.Block, environment: Environment) -> None:
    """Report such loops in a body as it was written."""
    declared = environment.changes.state | {
        node.name.name for node in walk(body) if isinstance(node, syntax.LocalVariable)
    }
    for loop in walk(body):
        if not isinstance(loop, syntax.For):
            continue
        _check_lazy_lists(loop, environment)
        for collection, is_view in _visited(loop.binder.over, environment, is_view=False):
            visited = place_of(collection)
            if visited is None:
                continue
            for change in environment.changes.within(_before_next_iteration(loop.body)):
                is_python = is_view or change.is_method or visited.root not in declared
                if is_python and _disturbs(change, visited, loop.binder, is_view=is_view):
                    _report(change, collection, environment)


def _check_lazy_lists(loop: syntax.For, environment: Environment) -> None:
    """Report a loop that changes what `map` or `filter` reads, since Python computes each element when it is due."""
    continuing = _before_next_iteration(loop.body)
    for lazy in _lazy_lists(loop.binder.over):
        read = _names_read(lazy, environment)
        changes = [change.node for change in environment.changes.within(continuing) if change.place.root in read]
        changes += (node for node in environment.changes.timer_statements(continuing) if node.timer.name in read)
        for change in changes[:1]:
            text = environment.source.words(lazy.span)
            environment.findings.error(
                "DS0444",
                f"this changes what `{text}` reads while a loop visits it",
                change.span,
                "Python would see the change in later iterations",
                related=(Label(lazy.span, "the loop visits this"),),
                advice=f"compute each element in the loop; only if it should not see the change, visit `list({text})`",
            )


def _lazy_lists(over: syntax.Expression) -> Iterator[syntax.Expression]:
    match over:
        case syntax.LazyList() | syntax.LibraryCall(syntax.Identifier("pairwise")):
            yield over
        case syntax.Call(syntax.Identifier("enumerate" | "zip"), arguments):
            yield from chain.from_iterable(map(_lazy_lists, arguments))


def _names_read(code: syntax.Expression, environment: Environment) -> set[str]:
    """Return all names and attributes in an expression, and in the functions that it may call."""
    names: set[str] = set()
    bodies = [code]
    for body in bodies:  # The list grows.
        found = {node.name for node in walk(body) if isinstance(node, syntax.Name | syntax.Identifier)} - names
        names |= found
        bodies += (function.body for function in environment.function_declarations if function.name.name in found)
    return names


def check_arguments(body: syntax.Block, environment: Environment) -> None:
    """Report a call `h(log)` of a helper that calls a method on `log`, and then reads its parameter, a copy."""
    for call in walk(body):
        if isinstance(call, syntax.CallHelper):
            _check_call(call, environment)


def _check_call(call: syntax.CallHelper, environment: Environment) -> None:
    changes = environment.changes
    helper = changes.definitions.get(call.helper.name)
    if helper is None:
        return
    code = helper.body.statements if isinstance(helper.body, syntax.FunctionBody) else helper.body
    statements = code if isinstance(code, tuple) else (code,)
    for parameter, argument in zip(helper.parameters, call.arguments, strict=False):
        place = place_of(argument)
        if place is None or place.root not in changes.state:
            continue
        earlier = _before_last_read(statements, parameter.name.name)
        for change in chain.from_iterable(map(changes.within, earlier)):
            if _changes_in_place(change, place):
                _report_argument(change, argument, environment)


def _before_last_read(statements: tuple[object, ...], name: str) -> tuple[object, ...]:
    """Return the first statements, as long as `name` may be read after their changes."""
    for position, statement in enumerate(statements):
        # A method call or `del` reads its operands before its change. Other statements may also read them afterwards.
        changes_last = isinstance(statement, syntax.CallMethod | syntax.Delete)
        later = statements[position + 1 :] if changes_last else statements[position:]
        if syntax.Name(name) not in walk(later):
            return statements[:position]
    return statements


def _changes_in_place(change: Change, place: Place) -> bool:
    """Return whether a method modifies the object at a place or a part of it, instead of replacing that object."""
    return change.is_method and _overlaps(change, place) and change.depth >= len(place.steps)


def _report_argument(change: Change, argument: syntax.Expression, environment: Environment) -> None:
    text = environment.source.slice(argument.span)
    environment.findings.error(
        "DS0443",
        f"Python would also change the parameter that gets `{text}`, but here it is a copy",
        change.node.span,
        "changed in place",
        related=(Label(argument.span, "in Python, this is shared"),),
        advice=f"read `{text}` itself in the helper; only if it should see the earlier value, pass `{text}.copy()`",
    )


def _overlaps(change: Change, place: Place) -> bool:
    """Return whether a change is in the same variable as a place, and not in another field."""
    pairs = zip(change.place.steps, place.steps, strict=False)
    is_elsewhere = any(isinstance(one, syntax.Identifier) and one != other for one, other in pairs)
    return change.place.root == place.root and not is_elsewhere


def _visited(
    over: syntax.Expression, environment: Environment, *, is_view: bool
) -> Iterator[tuple[syntax.Expression, bool]]:
    """Yield the collections that Python reads during a loop, and for each whether it does so through a view."""
    match over:
        case syntax.MemberCall(syntax.Attribute(base, syntax.Identifier("keys" | "values" | "items"))):
            yield base, True
        case syntax.Call(syntax.Identifier("enumerate" | "zip" | "reversed" as name), arguments):
            if name not in environment.functions:
                for argument in arguments:
                    yield from _visited(argument, environment, is_view=True)
        case syntax.IfElse(then, _, otherwise):
            yield from _visited(then, environment, is_view=is_view)
            yield from _visited(otherwise, environment, is_view=is_view)
        case _:
            yield over, is_view


def _before_next_iteration(block: syntax.Block) -> tuple[object, ...]:
    """Return the parts of a loop's body after which the loop may go on."""
    if not block or (isinstance(block[-1], syntax.Break | syntax.Return) and syntax.Continue() not in walk(block)):
        return ()
    parts: list[object] = []
    for node in block:
        if isinstance(node, syntax.If):
            parts += [condition for condition, _ in node.branches]
            parts += map(_before_next_iteration, syntax.blocks_of(node))
        else:
            parts.append(node)
    return tuple(parts)


def _disturbs(change: Change, visited: Place, binder: syntax.Binder, *, is_view: bool) -> bool:
    """Return whether a change could affect what the later iterations of a Python loop over `visited` see.

    Writing to the current entry, as in `for k in m: m[k] = 0`, does not. Deleting that entry does.
    """
    depth = len(visited.steps)
    steps = change.place.steps
    if not _overlaps(change, visited):
        return False
    if change.depth < depth:  # Python goes on with the old object, but a view is read entry by entry.
        return is_view
    names = [node for node in walk(getattr(binder, "targets", binder.name)) if isinstance(node, syntax.Identifier)]
    is_own_entry = len(steps) > depth and steps[depth] == syntax.Name(names[0].name) and _starts_with_key(binder)
    return not is_own_entry or (isinstance(change.node, syntax.Delete) and change.depth == depth)


def _starts_with_key(binder: syntax.Binder) -> bool:
    """Return whether the first name of a binder can be the key or position of the current entry."""
    match binder.over:
        case syntax.MemberCall(syntax.Attribute(_, name)):
            return name.name != "values"
        case syntax.Call(name, arguments):
            return name.name == "enumerate" and len(arguments) == 1
    return True


def _report(change: Change, collection: syntax.Expression, environment: Environment) -> None:
    text = environment.source.slice(collection.span)
    environment.findings.error(
        "DS0444",
        f"this changes `{text}` while a loop visits it",
        change.node.span,
        "Python would see the change in later iterations",
        related=(Label(collection.span, "the loop visits this"),),
        advice=f"`break` after the change; only if the loop should not see it, visit a copy, `{text}.copy()`",
    )
