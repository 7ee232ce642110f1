"""Recognises where a process adds to a set of senders, and where it empties the set.

That the set is emptied somewhere does not show that it has only the votes of one round. Here the first action starts
a round properly, but the second keeps the old votes:

    action stand:               action catch_up:
        term += 1                   term += 1
        votes = {}

So every step that changes the round is examined. A set may also be spelled as a map to Booleans.
"""

from collections.abc import Iterator

from dscheck.base.record import record
from dscheck.language import syntax
from dscheck.language.checked import CheckedSpec, Expansion, ProcessInfo, Tables
from dscheck.language.syntax.traversal import walk
from dscheck.verdicts.unfinished.syntax_queries import variable_of


@record
class Addition:
    """An assignment that adds `element` to the set at `place`: `q` and `votes[v]` in `votes[v] += {q}`."""

    assignment: syntax.Assign
    place: syntax.Expression
    element: syntax.Expression

    @property
    def variable(self) -> str:
        """The name of the variable that has the set."""
        return variable_of(self.place)


def addition_of(statement: syntax.Assign | syntax.Send) -> Addition | None:
    """Recognise `s += {q}`, `s = s + {q}`, `s = {q} + s` and `s[q] = true`."""
    match statement:
        case syntax.Assign(target, "+=", syntax.SetOf((element,))):
            return Addition(statement, target, element)
        case syntax.Assign(target, "=", syntax.Binary("+", before, syntax.SetOf((element,)))) if before == target:
            return Addition(statement, target, element)
        case syntax.Assign(target, "=", syntax.Binary("+", syntax.SetOf((element,)), before)) if before == target:
            return Addition(statement, target, element)
        case syntax.Assign(syntax.Index(base, key), "=", syntax.Name("true")):
            return Addition(statement, base, key)
    return None


def other_assignments(process: ProcessInfo, addition: Addition) -> list[syntax.Assign]:
    """Return all other assignments to the variable of an addition."""
    assignments = (node for node in walk(process.declaration) if isinstance(node, syntax.Assign))
    others = (assignment for assignment in assignments if assignment is not addition.assignment)
    return [assignment for assignment in others if variable_of(assignment.target) == addition.variable]


def is_empty(value: object) -> bool:
    """Return whether a value is `{}`, or a map in which no key has a sender."""
    match value:
        case syntax.SetOf(()) | syntax.Name("false"):
            return True
        case syntax.MapOf(items):
            return all(is_empty(entry) for _, entry in items)
        case syntax.MapComprehension(_, entry):
            return is_empty(entry)
    return False


def is_emptying(assignment: syntax.Assign) -> bool:
    """Return whether an assignment empties a whole variable."""
    return isinstance(assignment.target, syntax.Name) and assignment.operator == "=" and is_empty(assignment.value)


def every_change_empties(checked: CheckedSpec, process: ProcessInfo, variable: str, senders: str) -> bool:
    """Return whether `senders` is emptied by each step that assigns `variable`, and each crash that resets it."""
    if process.variables[senders].kind == "durable" and process.variables[variable].kind != "durable":
        return False
    steps: list[syntax.Action | syntax.Handler | syntax.Timeout | syntax.Hook] = [*process.actions.values()]
    steps += [*process.handlers, *process.timeouts, *process.hooks.values()]
    return not any(_may_keep_senders(step.body, checked.tables, variable, senders) for step in steps)


def _may_keep_senders(block: syntax.Block, tables: Tables, variable: str, senders: str) -> bool:
    """Return whether some path through a block assigns `variable` without emptying `senders`, before or after."""
    is_changed = False
    for statement in syntax.single_statements(block):
        if _always_empties(statement, tables, senders):
            return False
        if isinstance(statement, syntax.Assign):
            is_changed |= variable_of(statement.target) == variable
        for body, body_tables in _inner_blocks(statement, tables):
            is_changed |= _may_keep_senders(body, body_tables, variable, senders)
        if is_changed and _may_return(statement):
            return True
    return is_changed


def _always_empties(statement: object, tables: Tables, senders: str) -> bool:
    """Return whether a statement empties the set, or calls a helper that does so before it can return."""
    if isinstance(statement, syntax.Assign):
        return statement.target == syntax.Name(senders) and is_emptying(statement)
    if not isinstance(statement, syntax.CallHelper):
        return False
    for body, body_tables in _inner_blocks(statement, tables):
        for inner in syntax.single_statements(body):
            if _may_return(inner):
                break
            if _always_empties(inner, body_tables, senders):
                return True
    return False


def _may_return(statement: object) -> bool:
    return any(isinstance(node, syntax.Return) for node in walk(statement))


def _inner_blocks(statement: object, tables: Tables) -> Iterator[tuple[syntax.Block, Tables]]:
    """Yield the branches of a statement, the body of a loop or a choice, or that of a called helper."""
    match statement:
        case syntax.If(branches, otherwise):
            yield from ((body, tables) for _, body in branches)
            yield otherwise or (), tables
        case syntax.For(_, body) | syntax.Choose(_, body):
            yield body, tables
        case syntax.CallHelper() if isinstance(callee := tables.call.get(id(statement)), Expansion):
            assert isinstance(callee.declaration, syntax.Helper)
            yield callee.declaration.body, callee.tables
