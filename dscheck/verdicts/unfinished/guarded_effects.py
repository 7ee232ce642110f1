"""Lists the assignments and sends of a handler, each with the conditions under which it runs.

The enclosing `if` is not enough, because authors state one condition in many ways. In all of these, the addition has
the condition `t == term`:

    on Vote(t) from q when t == term:       on Vote(t) from q:              on Vote(t) from q:
        votes += {q}                            if t != term: return            require is_current(t)
                                                votes += {q}                    count_vote(q)

So calls are followed, and each expression comes with a `Scope` that translates its names back to those of the handler.
"""

from collections.abc import Iterator, Mapping
from dataclasses import replace

from dscheck.base.record import record
from dscheck.language import syntax
from dscheck.language.checked import Expansion, LocalMeaning, SharedVariableMeaning, Tables, walk_with_callees
from dscheck.language.syntax.traversal import walk
from dscheck.verdicts.unfinished.syntax_queries import negation, variable_of, variables_in


@record
class Scope:
    """The body of a handler, or of a function or helper that it calls.

    Attributes:
        parameters: For each local name, the field or sender of the handler for which it stands, if any.
    """

    tables: Tables
    parameters: Mapping[str, str | None]

    def parameter(self, node: object) -> str | None:
        """Return the handler's name for the field or sender that a node is, if it is one."""
        return self.parameters.get(node.name) if isinstance(node, syntax.Name) else None

    def entered(self, call: syntax.Call | syntax.CallHelper, callee: Expansion) -> "Scope":
        """Return the scope of the callee."""
        pairs = zip(callee.declaration.parameters, call.arguments, strict=True)
        return Scope(callee.tables, {parameter.name.name: self.parameter(value) for parameter, value in pairs})


@record
class Condition:
    """A test that has succeeded, and the variables that may have been assigned since."""

    test: syntax.Expression
    scope: Scope
    assigned_since: frozenset[str] = frozenset()


Guard = tuple[Condition, ...]


@record
class GuardedEffect:
    """A statement, and the conditions on the way to it."""

    statement: syntax.Assign | syntax.Send
    scope: Scope
    guard: Guard


@record
class FixedField:
    """A field of the message that has only one possible value while some variables of the process stay the same.

    Attributes:
        field: The `t` of `t == term`, or the `granted` of `if granted`.
        variables: `term` in the first case, and none in the second.
        is_current: Whether none of the variables has been assigned since the test.
    """

    field: str
    variables: set[str]
    is_current: bool


def guarded_effects(handler: syntax.Handler, sender: syntax.Identifier, tables: Tables) -> list[GuardedEffect]:
    """Return the assignments and sends of a handler and its helpers."""
    scope = Scope(tables, {name.name: name.name for name in (*handler.parameters, sender)})
    guard = () if handler.when is None else (Condition(handler.when, scope),)
    return list(_effects_of(handler.body, scope, guard))


def _effects_of(block: syntax.Block, scope: Scope, guard: Guard) -> Iterator[GuardedEffect]:
    for statement in syntax.single_statements(block):
        match statement:
            case syntax.Assign() | syntax.Send():
                yield GuardedEffect(statement, scope, guard)
            case syntax.Require(test):
                guard = (*guard, Condition(test, scope))
            case syntax.If(((test, (syntax.Return() | syntax.Defer(),)),), None):  # `if test: return`
                guard = (*guard, Condition(negation(test), scope))
            case syntax.If(branches, otherwise):
                none_taken = guard
                for test, body in branches:
                    yield from _effects_of(body, scope, (*none_taken, Condition(test, scope)))
                    none_taken = (*none_taken, Condition(negation(test), scope))
                yield from _effects_of(otherwise or (), scope, none_taken)
            case syntax.For(_, body):  # An earlier iteration may have made any assignment of the body.
                yield from _effects_of(body, scope, _after(statement, scope, guard))
            case syntax.Choose(_, body):
                yield from _effects_of(body, scope, guard)
            case syntax.CallHelper() if isinstance(callee := scope.tables.call.get(id(statement)), Expansion):
                assert isinstance(callee.declaration, syntax.Helper)
                yield from _effects_of(callee.declaration.body, scope.entered(statement, callee), guard)
        guard = _after(statement, scope, guard)


def _after(statement: object, scope: Scope, guard: Guard) -> Guard:
    """Note in each condition the variables that a statement may assign."""
    nodes = (node for node, _ in walk_with_callees(statement, scope.tables))
    assigned = {variable_of(node.target) for node in nodes if isinstance(node, syntax.Assign)}
    return tuple(replace(condition, assigned_since=condition.assigned_since | assigned) for condition in guard)


def fixed_fields(guard: Guard) -> Iterator[FixedField]:
    """Yield each field that a guard fixes."""
    for condition in guard:
        yield from _fixed_by(condition)


def _fixed_by(condition: Condition) -> Iterator[FixedField]:
    scope = condition.scope
    match condition.test:
        case syntax.Binary("and", left, right):
            yield from _fixed_by(replace(condition, test=left))
            yield from _fixed_by(replace(condition, test=right))
        case syntax.Call() as call if isinstance(callee := scope.tables.call.get(id(call)), Expansion):
            assert isinstance(callee.declaration, syntax.Function)
            yield from _fixed_by(replace(condition, test=callee.declaration.body, scope=scope.entered(call, callee)))
        case syntax.Comparison((left, right), ("==",)):
            for side, value in ((left, right), (right, left)):
                field = scope.parameter(side)
                if field and _is_local_state(value, scope.tables):
                    variables = variables_in(value, scope.tables)
                    yield FixedField(field, variables, is_current=variables.isdisjoint(condition.assigned_since))
        case syntax.Unary("not", flag) | flag:
            if field := scope.parameter(flag):
                yield FixedField(field, set(), is_current=True)


def _is_local_state(value: syntax.Expression, tables: Tables) -> bool:
    """Return whether a value depends neither on the message nor on what other processes can change."""
    if any(isinstance(tables.name.get(id(node)), LocalMeaning) for node in walk(value)):
        return False
    meanings = (own_tables.name.get(id(node)) for node, own_tables in walk_with_callees(value, tables))
    return not any(isinstance(meaning, SharedVariableMeaning) for meaning in meanings)
