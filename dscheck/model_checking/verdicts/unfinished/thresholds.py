"""Finds the numbers that a spec compares with a count of processes, such as the `QUORUM` of `len(votes) >= QUORUM`.

A count is the size of a set of IDs, an aggregate over one, or a variable that a handler advances with each message.
Values are followed through constants, functions, `let` and assignments. Names are matched regardless of their scope,
which may find a threshold too many.
"""

from collections import defaultdict
from collections.abc import Collection, Iterator
from contextlib import suppress

from dscheck.base.record import record
from dscheck.language import syntax, types
from dscheck.language.checked import CheckedSpec, Expansion, Tables, walk_with_callees
from dscheck.language.syntax.traversal import children, walk
from dscheck.model_checking.model.constants import NotConstantError, evaluate_constant
from dscheck.model_checking.model.plans import Plan
from dscheck.model_checking.model.quorum_handlers import quorum_handlers
from dscheck.model_checking.verdicts.unfinished.syntax_queries import variable_of

_Located = tuple[object, Tables]


@record
class Threshold:
    """A number that does not follow from the size of the counted set.

    Attributes:
        constant: The constant that has the number in its definition, or an empty string if it is written in place.
        line: The line of the comparison or quorum handler.
        is_in_process: Whether a process tests it, and not only a property or a constraint.
    """

    constant: str
    line: int
    is_in_process: bool


def thresholds_of(checked: CheckedSpec, plan: Plan, processes: Collection[str]) -> Iterator[Threshold]:
    """Yield the thresholds for counts of these process sets."""
    flow = _DataFlow(checked, plan, processes)
    for (senders, _), handler in quorum_handlers(checked):
        if senders in processes:
            line = checked.source.line_of(handler.message.span)
            for constant in flow.numbers_in(handler.threshold, checked.tables):
                yield Threshold(constant, line, is_in_process=True)
    declarations = tuple(info.declaration for info in checked.processes.values())
    formulas = (*checked.properties.values(), checked.final, *plan.configuration.constraints)
    for root in (declarations, formulas):
        for node, tables in walk_with_callees(root, checked.tables):
            if isinstance(node, syntax.Comparison) and flow.has_count(node, tables):
                is_in_process = root is declarations
                for constant in flow.numbers_in(node, tables):
                    if constant or is_in_process:  # The 2 of "at most 2 holders" is the requirement itself.
                        yield Threshold(constant, checked.source.line_of(node.span), is_in_process)


class _DataFlow:
    """The values that each name of a spec can be given, and the variables that count messages."""

    def __init__(self, checked: CheckedSpec, plan: Plan, processes: Collection[str]) -> None:
        self._checked = checked
        self._processes = processes
        self._values = plan.configuration.constants
        self._constants: dict[str, object] = {name: constant.value for name, constant in checked.constants.items()}
        self._constants |= {one.name: one.value for one in plan.overrides if one.name in checked.constants}
        self._definitions: dict[str, list[_Located]] = defaultdict(list)
        for node, tables in walk_with_callees(checked.spec, checked.tables):
            self._define(node, tables)
        self._counters = {
            name
            for info in checked.processes.values()
            for handler in info.handlers
            if handler.threshold is None and checked.sender_of.get(id(handler)) in processes
            for name in _advanced_variables(handler, checked.tables)
        }

    def _define(self, node: object, tables: Tables) -> None:
        match node:
            case syntax.Let(name, value) | syntax.LocalValue(name, value) | syntax.Variable(name=name, initial=value):
                self._definitions[name.name].append((value, tables))
            case syntax.Assign(target, "=", value):
                self._definitions[_name_read(target)].append((value, tables))
            case syntax.Call(_, arguments) | syntax.CallHelper(_, arguments):
                callee = tables.call.get(id(node))
                if isinstance(callee, Expansion):
                    for parameter, argument in zip(callee.declaration.parameters, arguments, strict=True):
                        self._definitions[parameter.name.name].append((argument, tables))

    def has_count(self, comparison: syntax.Comparison, tables: Tables) -> bool:
        """Return whether a count of processes is among the terms of a comparison of numbers."""
        if not any(isinstance(tables.type_of.get(id(operand)), types.Int) for operand in comparison.operands):
            return False
        return any(self._is_count(*term) for term in self._terms(comparison, tables))

    def numbers_in(self, expression: object, tables: Tables) -> Iterator[str]:
        """Yield the constants that add a fixed number to an expression, and an empty string for a literal over 1."""
        for term, _ in self._terms(expression, tables):
            if isinstance(term, syntax.Name) and term.name in self._constants:
                yield from self._numbers_of(term.name)
        # Factors, as in `N / 2 + 1`, suit every size. So does the 1, which makes a comparison strict or counts `self`.
        if any(_is_over_one(term) for term, _ in self._terms(expression, tables, factors=False)):
            yield ""

    def _numbers_of(self, constant: str) -> Iterator[str]:
        definition = self._selected_branch(self._constants[constant])
        if isinstance(definition, syntax.Number):
            yield constant
            return
        for inner in self.numbers_in(definition, self._checked.tables):
            yield inner or constant

    def _selected_branch(self, expression: object) -> object:
        """Return the branch of an `a if c else b` that constants select, or else the expression."""
        if isinstance(expression, syntax.IfElse):
            with suppress(NotConstantError):
                is_true = evaluate_constant(expression.condition, self._values)
                return self._selected_branch(expression.then if is_true else expression.otherwise)
        return expression

    def _terms(self, expression: object, tables: Tables, *, factors: bool = True) -> Iterator[_Located]:
        """Yield the parts from which a number is computed, but not what is inside a count or a condition."""
        parts = [(expression, tables)]
        followed: set[str] = set()
        for part, part_tables in parts:  # The list grows during iteration.
            node = self._selected_branch(part)
            yield node, part_tables
            callee = part_tables.call.get(id(node))
            if isinstance(callee, Expansion):
                parts.append((callee.declaration.body, callee.tables))
            elif name := _name_read(node):
                if name not in followed and name not in self._constants:
                    followed.add(name)
                    parts += self._definitions.get(name, ())
            else:
                parts += [(operand, part_tables) for operand in _operands(node, factors=factors)]

    def _is_count(self, term: object, tables: Tables) -> bool:
        match term:
            case syntax.Call(syntax.Identifier("len"), counted) | syntax.Count(counted):
                return self._ranges_over_processes(counted, tables)
            case syntax.Aggregate("sum", _, generators):
                return self._ranges_over_processes(generators, tables)
        return _name_read(term) in self._counters

    def _ranges_over_processes(self, root: object, tables: Tables) -> bool:
        for node in walk(root):
            match tables.type_of.get(id(node)):
                case types.Set(element) | types.List(element) | types.Map(element) if self._has_id(element):
                    return True
            if _name_read(node) in self._counters:
                return True
        return False

    def _has_id(self, element: types.Type) -> bool:
        if isinstance(element, types.Record):
            return any(self._has_id(field) for field in self._checked.record_types[element.name])
        if isinstance(element, types.Tuple):
            return any(map(self._has_id, element.items))
        return isinstance(element, types.Id) and element.process in self._processes


def _operands(node: object, *, factors: bool) -> tuple[object, ...]:
    match node:
        case syntax.Binary("*" | "/" | "%") if not factors:
            return ()
        case syntax.Binary() | syntax.Unary() | syntax.Comparison():
            return tuple(children(node))
        case syntax.Call(syntax.Identifier("min" | "max" | "abs" | "get"), arguments):
            return arguments
        case syntax.IfElse(then, _, otherwise):
            return then, otherwise
        case syntax.LetBlock(_, result):
            return (result,)
    return ()


def _name_read(node: object) -> str:
    """Return the `votes` of `votes`, `votes[v]` or `p.votes`, or else an empty string."""
    while isinstance(node, syntax.Index):
        node = node.base
    return node.name.name if isinstance(node, syntax.Attribute) else variable_of(node)


def _is_over_one(term: object) -> bool:
    return isinstance(term, syntax.Number) and term.value > 1


def _advanced_variables(handler: syntax.Handler, tables: Tables) -> Iterator[str]:
    """Yield the numbers and lists that a handler updates as in `votes += 1` or `missing = missing - 1`."""
    for node, own_tables in walk_with_callees(handler, tables):
        if not isinstance(node, syntax.Assign):
            continue
        name = _name_read(node.target)
        is_update = node.operator != "=" or (isinstance(node.value, syntax.Binary) and _adds_to(node.value, name))
        if is_update and isinstance(own_tables.type_of.get(id(node.value)), types.Int | types.List):
            yield name


def _adds_to(value: syntax.Binary, variable: str) -> bool:
    """Return whether a value is computed from a variable itself, and not from a maximum as in a logical clock."""
    for operand in (value.left, value.right):
        match operand:
            case syntax.Call(syntax.Identifier("get"), (entries, *_)) if _name_read(entries) == variable:
                return True
            case _ if _name_read(operand) == variable:
                return True
    return False
