"""Finds the sets of senders that a quorum handler can replace without repairing a bug.

A quorum handler counts one kind of message, separately for each value of its fields. A set that is written by hand may
fail to, and that may be the very bug that the user is looking for:

    on Vote(v) from q:
        votes += {q}        # Mixes the votes for different values, unlike `votes[v] += {q}`.

So each field must index the set, or the guard must fix it by variables whose every change empties the set.
"""

from collections.abc import Iterator, Mapping
from dataclasses import replace
from itertools import takewhile

from dscheck.base.record import record
from dscheck.language import syntax
from dscheck.language.checked import (
    CheckedSpec,
    Expansion,
    LocalMeaning,
    ProcessInfo,
    SharedVariableMeaning,
    Tables,
    walk_with_callees,
)
from dscheck.language.syntax.traversal import children, walk
from dscheck.verdicts.unfinished.syntax_queries import negation, variable_of, variables_in


@record
class _Scope:
    """The body of a handler, or of a function or helper that it calls.

    Attributes:
        bound: The field or sender of the handler for which each local name stands.
        changed: Beside a condition, the variables that may have been assigned since it was tested.
    """

    tables: Tables
    bound: Mapping[str, str]
    changed: frozenset[str] = frozenset()

    def parameter(self, node: object) -> str:
        """Return the field or sender of the handler that a node is, or else an empty string."""
        return self.bound.get(node.name, "") if isinstance(node, syntax.Name) else ""

    def entered(self, call: syntax.Call | syntax.CallHelper, callee: Expansion) -> "_Scope":
        """Return the scope of the callee."""
        pairs = zip(callee.declaration.parameters, call.arguments, strict=True)
        bound = {parameter.name.name: self.parameter(value) for parameter, value in pairs}
        return _Scope(callee.tables, bound, self.changed)


_Guard = tuple[tuple[syntax.Expression, _Scope], ...]
_Effect = tuple[syntax.Assign | syntax.Send, _Scope, _Guard]


def replaceable_sets(checked: CheckedSpec, info: ProcessInfo, handler: syntax.Handler) -> Iterator[str]:
    """Yield the variables in which a handler counts its senders as a quorum handler would."""
    if handler.sender is None:
        return
    scope = _Scope(checked.tables, {name.name: name.name for name in (*handler.parameters, handler.sender)})
    when: _Guard = () if handler.when is None else ((handler.when, scope),)
    effects = list(_guarded_effects(handler.body, scope, when))
    for assignment, own_scope, guard in effects:
        if not isinstance(assignment, syntax.Assign):
            continue
        name = variable_of(assignment.target)
        addition = _addition(assignment)
        if addition is None or name not in info.variables or info.variables[name].kind == "ghost":
            continue
        place, element = addition
        if own_scope.parameter(element) != handler.sender.name or not _is_only_counted(checked, info, handler, place):
            continue
        others = [one for one in _assignments_to(info, name) if one is not assignment]
        if not _is_empty(info.variables[name].initial) or not all(map(_is_emptying, others)):
            continue  # It also has the senders of another message, or a vote of the process itself.
        fixed = {
            field: variables
            for field, variables, is_current in _fixed_fields(guard)
            if is_current and all(_every_change_empties(checked, info, variable, name) for variable in variables)
        }
        if others and not any(fixed.values()):  # A quorum handler never forgets, so only a round can part the votes.
            continue
        keys = {own_scope.parameter(key) for key in _keys(place)}
        if any(_acts_on_another_vote(effect, name, fixed.keys() - keys) for effect in effects):
            continue
        separated = {*fixed, *keys} - {"", "_"}
        fields = checked.messages[handler.message.name].fields
        if sum(field.name in separated for field in handler.parameters) == len(fields):
            yield name


def _acts_on_another_vote(effect: _Effect, tally: str, fields: set[str]) -> bool:
    """Return whether a full set leads to a use of one of these fields where it may differ from that of the set."""
    statement, scope, guard = effect
    if not any(tally in variables_in(condition, own_scope.tables) for condition, own_scope in guard):
        return False
    used = fields.intersection(map(scope.parameter, walk(statement)))
    return not used <= {field for field, _, _ in _fixed_fields(guard)}


def _guarded_effects(block: syntax.Block, scope: _Scope, guard: _Guard) -> Iterator[_Effect]:
    """Yield the assignments and sends of a block and its helpers, outside loops, with the conditions before each."""
    for statement in _statements(block):
        match statement:
            case syntax.Assign() | syntax.Send():
                yield statement, scope, guard
            case syntax.Require(condition):
                guard = (*guard, (condition, scope))
            case syntax.If(((test, (syntax.Return() | syntax.Defer(),)),), None):
                guard = (*guard, (negation(test), scope))
            case syntax.If(branches, otherwise):
                refuted = guard
                for test, body in branches:
                    yield from _guarded_effects(body, scope, (*refuted, (test, scope)))
                    refuted = (*refuted, (negation(test), scope))
                yield from _guarded_effects(otherwise or (), scope, refuted)
            case syntax.CallHelper() if isinstance(callee := scope.tables.call.get(id(statement)), Expansion):
                assert isinstance(callee.declaration, syntax.Helper)
                yield from _guarded_effects(callee.declaration.body, scope.entered(statement, callee), guard)
        nodes = (node for node, _ in walk_with_callees(statement, scope.tables))
        assigned = {variable_of(node.target) for node in nodes if isinstance(node, syntax.Assign)}
        guard = tuple((condition, replace(own, changed=own.changed | assigned)) for condition, own in guard)


def _statements(block: syntax.Block) -> Iterator[object]:
    """Yield the statements of a block, with those of `a = 1, b = 2` one by one."""
    for statement in block:
        if isinstance(statement, syntax.Assignments):
            yield from statement.items
        else:
            yield statement


def _addition(assignment: syntax.Assign) -> tuple[syntax.Expression, syntax.Expression] | None:
    """Return the `s` and the `q` of `s += {q}`, `s = s + {q}` or `s[q] = true`."""
    match assignment:
        case syntax.Assign(target, "+=", syntax.SetOf((element,))):
            return target, element
        case syntax.Assign(target, "=", syntax.Binary("+", before, syntax.SetOf((element,)))) if before == target:
            return target, element
        case syntax.Assign(target, "=", syntax.Binary("+", syntax.SetOf((element,)), before)) if before == target:
            return target, element
        case syntax.Assign(syntax.Index(base, key), "=", syntax.Name("true")):
            return base, key
    return None


def _keys(place: syntax.Expression) -> list[syntax.Expression]:
    """Return the `t` and the `v` of `votes[t][v]`."""
    return [*_keys(place.base), place.index] if isinstance(place, syntax.Index) else []


def _assignments_to(info: ProcessInfo, variable: str) -> list[syntax.Assign]:
    assignments = (node for node in walk(info.declaration) if isinstance(node, syntax.Assign))
    return [assignment for assignment in assignments if variable_of(assignment.target) == variable]


def _is_empty(value: object) -> bool:
    """Return whether a value is `{}`, or a map in which no key has a sender."""
    match value:
        case syntax.SetOf(()) | syntax.Name("false"):
            return True
        case syntax.MapOf(items):
            return all(_is_empty(entry) for _, entry in items)
        case syntax.MapComprehension(_, entry):
            return _is_empty(entry)
    return False


def _is_emptying(assignment: syntax.Assign) -> bool:
    return isinstance(assignment.target, syntax.Name) and assignment.operator == "=" and _is_empty(assignment.value)


def _is_only_counted(
    checked: CheckedSpec, info: ProcessInfo, handler: syntax.Handler, place: syntax.Expression
) -> bool:
    """Return whether the process tests how full the set at `place` is, and uses the variable in no other way."""
    name = variable_of(place)
    own = {id(node) for node, _ in walk_with_callees(handler, checked.tables)}
    other_sends = (node for node in walk(info.declaration) if isinstance(node, syntax.Send) and id(node) not in own)
    if name in variables_in(tuple(send.arguments for send in other_sends), checked.tables):
        return False  # Another step sends the set, perhaps before it is a quorum.
    depth = len(_keys(place))
    written = {id(node) for node in walk(handler)}  # A helper may have other names for the fields.
    is_counted = False  # A set of subscribers, for example, is no tally.
    for node, tables in walk_with_callees(info.declaration, checked.tables):
        is_test = isinstance(node, syntax.Call | syntax.Count | syntax.Comparison | syntax.Quantifier)
        if not is_test or name not in variables_in(node, tables):
            continue
        is_counted = True
        sets = set(_sets_in(node, name, depth))
        if len(sets) > 1 or any(len(_keys(one)) < depth for one in sets):
            return False  # It may add up the votes for several values.
        if {id(place), id(node)} <= written and sets - {place}:
            return False  # It counts the votes for another value than that of the message.
    return is_counted


def _sets_in(node: object, variable: str, depth: int) -> Iterator[syntax.Expression]:
    """Yield the uses of a variable, each with at most `depth` keys."""
    if isinstance(node, syntax.Name | syntax.Index) and variable_of(node) == variable and len(_keys(node)) <= depth:
        yield node
        return
    for child in children(node):
        yield from _sets_in(child, variable, depth)


def _fixed_fields(guard: _Guard) -> Iterator[tuple[str, set[str], bool]]:
    """Yield each field that has only one value while some variables of the process stay the same.

    It comes with those variables, and with whether none of them has been assigned since the test.
    """
    for condition, scope in guard:
        match condition:
            case syntax.Binary("and", left, right):
                yield from _fixed_fields(((left, scope), (right, scope)))
            case syntax.Call() if isinstance(callee := scope.tables.call.get(id(condition)), Expansion):
                assert isinstance(callee.declaration, syntax.Function)
                yield from _fixed_fields(((callee.declaration.body, scope.entered(condition, callee)),))
            case syntax.Comparison((left, right), ("==",)):
                for field, value in ((left, right), (right, left)):
                    if scope.parameter(field) and _is_local_state(value, scope.tables):
                        variables = variables_in(value, scope.tables)
                        yield scope.parameter(field), variables, variables.isdisjoint(scope.changed)
            case syntax.Unary("not", flag) | flag if scope.parameter(flag):
                yield scope.parameter(flag), set(), True


def _is_local_state(value: syntax.Expression, tables: Tables) -> bool:
    """Return whether a value depends neither on the message nor on what other processes can change."""
    if any(isinstance(tables.name.get(id(node)), LocalMeaning) for node in walk(value)):
        return False
    meanings = (own_tables.name.get(id(node)) for node, own_tables in walk_with_callees(value, tables))
    return not any(isinstance(meaning, SharedVariableMeaning) for meaning in meanings)


def _every_change_empties(checked: CheckedSpec, info: ProcessInfo, variable: str, tally: str) -> bool:
    """Return whether the set `tally` is emptied by each step that assigns `variable`, and each crash that resets it."""
    if info.variables[tally].kind == "durable" and info.variables[variable].kind != "durable":
        return False
    steps: list[syntax.Action | syntax.Handler | syntax.Timeout | syntax.Hook] = [*info.actions.values()]
    steps += [*info.handlers, *info.timeouts, *info.hooks.values()]
    return not any(_keeps_votes(step.body, checked.tables, variable, tally) for step in steps)


def _keeps_votes(block: syntax.Block, tables: Tables, variable: str, tally: str) -> bool:
    """Return whether a block may assign `variable` without emptying `tally`."""
    is_changed = False
    for statement in _statements(block):
        if _always_empties(statement, tables, tally):
            return False
        if isinstance(statement, syntax.Assign):
            is_changed |= variable_of(statement.target) == variable
        for body, body_tables in _inner_blocks(statement, tables):
            is_changed |= _keeps_votes(body, body_tables, variable, tally)
        if is_changed and _may_return(statement):
            return True
    return is_changed


def _always_empties(statement: object, tables: Tables, tally: str) -> bool:
    if isinstance(statement, syntax.Assign):
        return statement.target == syntax.Name(tally) and _is_emptying(statement)
    if not isinstance(statement, syntax.CallHelper):
        return False
    for body, body_tables in _inner_blocks(statement, tables):
        for inner in takewhile(lambda one: not _may_return(one), _statements(body)):
            if _always_empties(inner, body_tables, tally):
                return True
    return False


def _may_return(statement: object) -> bool:
    return any(isinstance(node, syntax.Return) for node in walk(statement))


def _inner_blocks(statement: object, tables: Tables) -> Iterator[tuple[syntax.Block, Tables]]:
    match statement:
        case syntax.If(branches, otherwise):
            yield from ((body, tables) for _, body in branches)
            yield otherwise or (), tables
        case syntax.For(_, body) | syntax.Choose(_, body):
            yield body, tables
        case syntax.CallHelper() if isinstance(callee := tables.call.get(id(statement)), Expansion):
            assert isinstance(callee.declaration, syntax.Helper)
            yield callee.declaration.body, callee.tables
