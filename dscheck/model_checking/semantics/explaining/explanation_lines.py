"""Words the single lines of an explanation, such as `x + 1 = 3` or `Node[0].mode = idle`.

Printing a lowered expression would show inlined bodies and invented names that the user never wrote. So a line quotes
the source text at the expression's `span`. An expression that the lowering generated has no span, and an empty text.
"""

import re
from collections.abc import Iterable, Iterator
from dataclasses import replace

from dscheck.base.source import on_one_line
from dscheck.model_checking.model.analysis.read_sets import reads_in
from dscheck.model_checking.model.domains import Bool, Domain, Id, Message, Optional, Value
from dscheck.model_checking.model.expressions import Expression, Literal, Read
from dscheck.model_checking.semantics.evaluate import EvaluationScope, StepFailed, evaluate
from dscheck.model_checking.semantics.explaining.data_flow import slots_read
from dscheck.model_checking.semantics.explaining.display_names import entry_text, is_member_variable
from dscheck.model_checking.semantics.explaining.explanation_trees import Node, Process, Subject, with_children

_ASSIGNED_ROLES = frozenset({"variable", "shared", "timer", "up"})  # of the variables that a report can trace to a step
_SUBJECT_BY_ROLE = {"channel": Subject.CHANNEL, "local": Subject.NAME}


def is_generated(name: str) -> bool:
    """Return whether the lowering has invented a name. Such a name is never shown."""
    return name.endswith("·")


def value_of(expression: Expression, scope: EvaluationScope) -> Value:
    """Evaluate an expression. One that fails, such as an index out of range, is None."""
    try:
        return evaluate(expression, scope)
    except StepFailed:
        return None


def value_text(value: Value, domain: Domain, scope: EvaluationScope) -> str:
    """Format a result of `value_of`."""
    if value is None and isinstance(domain, Bool | Id | Message):
        return "no value"
    return scope.system.value_text(value, domain)


def source_text(expression: Expression, scope: EvaluationScope) -> str:
    """Return an expression as it was written."""
    if expression.span is None:
        return ""
    return expression.span.wording or on_one_line(scope.system.source.slice(expression.span))


def quoted_line(text: str, value: Value, domain: Domain, scope: EvaluationScope) -> Node:
    """Return the line for a piece of the spec's source, and its value."""
    system = scope.system
    is_name = text.isidentifier() and text not in system.definitions
    is_name = is_name and all(text != variable.name for variable in system.variables)
    subject = Subject.NAME if is_name else Subject.EXPRESSION
    is_boolean = value is not None and _is_boolean(domain)
    return Node(text, value_text(value, domain, scope), subject=subject, is_boolean=is_boolean)


def _is_boolean(domain: Domain) -> bool:
    return _is_boolean(domain.inner) if isinstance(domain, Optional) else isinstance(domain, Bool)


def expression_line(expression: Expression, scope: EvaluationScope) -> Node:
    """Return the line `x + 1 = 3`, or `old(x + 1) = 2` for a part of the argument of `old`."""
    text = source_text(expression, scope)
    if text and scope.old is not scope.state and not re.search(r"\bold\b", text) and _is_old(expression, scope):
        text = f"old({text})"
    return quoted_line(text, value_of(expression, scope), expression.domain, scope)


def _is_old(expression: Expression, scope: EvaluationScope) -> bool:
    """Return whether an expression reads only the previous state. Who is honest is the same in both."""
    reads = (read for read in reads_in(expression) if scope.system.variable(read.variable).role != "honest")
    return {read.old for read in reads} == {True}


def headed_by(expression: Expression, scope: EvaluationScope, reasons: Iterable[Node]) -> Iterator[Node]:
    """Yield the line of an expression with reasons below it. For a generated expression, yield only the reasons."""
    because = tuple(reasons)
    if because and not source_text(expression, scope):
        yield from because
    else:
        yield with_children(expression_line(expression, scope), because)


def variable_lines(read: Read, scope: EvaluationScope) -> Iterator[Node]:
    """Yield the line `Node[0].mode = idle` for the expression `p.mode`, unless the variable is internal."""
    variable = scope.system.variable(read.variable)
    if variable.role == "knowledge":
        return  # The comparison of events that reads it is shown as a unit.
    indices = tuple(value_of(index, scope) for index in read.indices)
    name = entry_text(scope.system, read.variable, indices)
    value = value_text(value_of(read, scope), read.domain, scope)
    subject = _SUBJECT_BY_ROLE.get(variable.role, Subject.VARIABLE)
    node = Node(f"old {name}" if read.old else name, value, subject=subject)
    if variable.role == "up":
        node = replace(node, shows_status_of=frozenset({(variable.indices[0].process, indices[0])}))
    elif subject is Subject.VARIABLE and is_member_variable(variable) and not read.old:
        node = replace(node, owner=(variable.indices[0].process, indices[0]))
    yield node


def lines_of_variables_read(expression: Expression, scope: EvaluationScope, *, is_old: bool) -> Iterator[Node]:
    """Yield a line for each variable of the spec that evaluating an expression reads, in the old or the new state."""
    for slot in sorted(slots_read(expression, scope)):
        variable, indices = scope.layout.slots[slot]
        if variable.role in _ASSIGNED_ROLES or variable.role == "local":
            at = tuple(Literal(index, ids) for index, ids in zip(indices, variable.indices, strict=True))
            yield from variable_lines(Read(variable.name, at, variable.domain, old=is_old), scope)


def names_of_variables_read(evaluations: Iterable[tuple[Expression, EvaluationScope]]) -> tuple[str, ...]:
    """Return the `Node.variables` of a line: what some expressions read, where a line for each would be too many."""
    names = {}
    for expression, scope in evaluations:
        for slot in sorted(slots_read(expression, scope)):
            variable, indices = scope.layout.slots[slot]
            if variable.role in _ASSIGNED_ROLES:
                names[variable.name, indices] = entry_text(scope.system, variable.name, indices)
    return tuple(names.values())


def crashed_processes(scope: EvaluationScope) -> set[Process]:
    """Return the processes that are down."""
    return {
        (variable.indices[0].process, index)
        for variable in scope.system.variables
        if variable.role == "up"
        for index in range(variable.size)
        if not scope.state[scope.layout.slot(variable.name, (index,))]
    }
