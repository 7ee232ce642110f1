"""Prints the intermediate representation, for `dscheck show --ir` and for tests."""

from collections.abc import Iterator
from typing import assert_never

from dscheck.model_checking.model import expressions
from dscheck.model_checking.model.effects import (
    Assert,
    Choose,
    Count,
    Effect,
    Effects,
    ForEach,
    If,
    LetIn,
    Note,
    Require,
    Write,
)
from dscheck.model_checking.model.expressions import Expression
from dscheck.model_checking.model.lowering.context import TRUE
from dscheck.model_checking.model.range_checks import format_domain
from dscheck.model_checking.model.system import Obligation, Rule, System
from dscheck.model_checking.model.temporal import Atom, Formula
from dscheck.model_checking.model.values import show

INDENT = "    "
INFIX = {"==", "!=", "<", "<=", ">", ">=", "+", "-", "*", "/", "%", "in", "iff"}


def system_as_text(system: System) -> str:
    """Format a system. Equal systems give identical text."""
    return "\n".join(_lines(system)) + "\n"


def _lines(system: System) -> Iterator[str]:
    yield f"system {system.protocol}"
    for key, value in system.settings.items():
        yield f"{INDENT}{key} = {value}"
    yield ""
    for variable in system.variables:
        indices = "".join(f"[{index.process}]" for index in variable.indices)
        ghost = "ghost " if variable.ghost else ""
        yield f"{ghost}{variable.role} {variable.name}{indices}: {format_domain(variable.domain)}"
    for definition in system.definitions.values():
        yield ""
        yield f"define {definition.name} = {expression_as_text(definition.body)}"
    yield ""
    yield "initially"
    yield from _effects(system.initial, 1)
    for rule in system.rules:
        yield ""
        yield from _rule(rule)
    for item in system.properties:
        yield ""
        weights = " + ".join(f"{factor} * [{name}]" for name, factor in item.counters) or "0"
        if item.kind == "mean":
            yield f"mean {item.name}: {weights} until {expression_as_text(item.condition)}"
        elif item.limit is not None:
            yield f"{item.kind} {item.name}: {expression_as_text(item.condition)} implies"
            yield f"{INDENT}{weights} <= {expression_as_text(item.limit)}"
        elif item.instances:
            for instance in item.instances:
                given = "".join(f" {name} = {value}" for name, value in instance.bindings.items())
                left = "initially" if instance.initially else expression_as_text(instance.left)
                lasting = "always " if instance.lasting and instance.written else ""  # Otherwise the kind says so.
                claim = f"{left} ~> {lasting}{expression_as_text(instance.right)}"
                if instance.formula is not None:
                    claim = f"{expression_as_text(instance.left)} implies {_formula(instance.formula)}"
                yield f"{item.kind} {item.name}{given}: {claim}"
        else:
            yield f"{item.kind} {item.name}: {expression_as_text(item.condition)}"


def _formula(formula: Formula) -> str:
    if isinstance(formula, Atom):
        return f"[{expression_as_text(formula.condition)}]"
    return f"{formula.operator}({', '.join(map(_formula, formula.operands))})"


def _rule(rule: Rule) -> Iterator[str]:
    words = [rule.fairness, rule.kind, rule.name, "torn" if rule.torn else "", "forges" if rule.forges else ""]
    yield " ".join(word for word in words if word) + (f" of {rule.process}" if rule.process else "")
    for parameter in rule.parameters:
        yield f"{INDENT}for {parameter.name} in {expression_as_text(parameter.over)}"
    yield f"{INDENT}when {expression_as_text(rule.guard)}"
    for obligation in rule.obligations:
        yield f"{INDENT}{_obligation(obligation)}"
    yield from _effects(rule.body, 1)


def _obligation(obligation: Obligation) -> str:
    """Format a fairness obligation. A step that only discharges it is marked `ends`."""
    key = ", ".join(map(expression_as_text, obligation.key))
    condition = "" if obligation.condition == TRUE else f" if {expression_as_text(obligation.condition)}"
    return (
        f"{'fair' if obligation.enables else 'satisfies'} {obligation.strength} [{obligation.group}]({key}){condition}"
    )


def _effects(effects: Effects, depth: int) -> Iterator[str]:
    if not effects:
        yield f"{INDENT * depth}nothing"
    for effect in effects:
        yield from _effect(effect, depth)


def _effect(effect: Effect, depth: int) -> Iterator[str]:
    space = INDENT * depth
    match effect:
        case Write(variable, indices, value):
            yield f"{space}{_place(variable, indices)} := {expression_as_text(value)}"
        case If(test, then, otherwise, _):
            yield f"{space}if {expression_as_text(test)}"
            yield from _effects(then, depth + 1)
            if otherwise:
                yield f"{space}else"
                yield from _effects(otherwise, depth + 1)
        case ForEach(name, over, body):
            yield f"{space}for each {name} in {expression_as_text(over)}"
            yield from _effects(body, depth + 1)
        case Choose(name, over, body, _):
            yield f"{space}choose {name} in {expression_as_text(over)}"
            yield from _effects(body, depth + 1)
        case LetIn(name, value, body):
            yield f"{space}let {name} = {expression_as_text(value)}"
            yield from _effects(body, depth + 1)
        case Require(test):
            yield f"{space}require {expression_as_text(test)}"
        case Assert(test, failure):
            yield f"{space}assert {expression_as_text(test)} or {failure.property}"
        case Count(counter, amount):
            yield f"{space}count [{counter}] + {expression_as_text(amount)}"
        case Note(kind, message, sender, receiver):
            ends = f"{expression_as_text(sender)} -> {expression_as_text(receiver)}"
            yield f"{space}note {kind} {expression_as_text(message)}: {ends}"
        case _:
            assert_never(effect)


def _place(variable: str, indices: tuple[Expression, ...]) -> str:
    return f"<{variable}>" + "".join(f"[{expression_as_text(index)}]" for index in indices)


def expression_as_text(expression: Expression) -> str:
    """Format an expression, fully parenthesised."""
    match expression:
        case expressions.Literal(value, domain):
            return show(value, domain)
        case expressions.Bound(name):
            return f"${name}"
        case expressions.Read(variable, indices, _, old):
            text = _place(variable, indices)
            return f"old({text})" if old else text
        case expressions.Apply(operator, arguments) if operator in INFIX:
            return f"({f' {operator} '.join(map(expression_as_text, arguments))})"
        case expressions.Apply(operator, arguments):
            return f"{operator}({', '.join(map(expression_as_text, arguments))})"
        case expressions.Connective(kind, left, right):
            return f"({expression_as_text(left)} {kind} {expression_as_text(right)})"
        case expressions.Conditional(test, then, otherwise):
            parts = (expression_as_text(then), expression_as_text(test), expression_as_text(otherwise))
            return "({} if {} else {})".format(*parts)
        case expressions.Quantified(kind, name, over, body):
            return f"({kind} ${name} in {expression_as_text(over)}: {expression_as_text(body)})"
        case expressions.Collected(kind, name, over, condition, element):
            what = "" if element is None else f"{expression_as_text(element)} "
            filtered = "" if condition is None else f" if {expression_as_text(condition)}"
            return f"{kind}({what}for ${name} in {expression_as_text(over)}{filtered})"
        case expressions.Let(name, value, body):
            return f"(let ${name} = {expression_as_text(value)}: {expression_as_text(body)})"
        case expressions.Narrow(value, domain, failure):
            return f"narrow({expression_as_text(value)}, {format_domain(domain)}, {failure.property})"
        case expressions.Invoke(definition, arguments):
            return f"{definition}({', '.join(map(expression_as_text, arguments))})"
        case _:
            assert_never(expression)
