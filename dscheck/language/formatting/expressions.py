"""Formats expressions with the minimum of parentheses."""

from itertools import groupby
from typing import assert_never

from dscheck.language import syntax

# Precedence levels, lowest first. An operand is parenthesised if its level is too low for its position.
QUANTIFIER, IFF, IMPLIES, IF_ELSE, OR, AND, NOT, COMPARISON = range(8)
UNION, SYMMETRIC_DIFFERENCE, INTERSECTION, RANGE, SUM, PRODUCT, SIGN, POWER, ATOM = range(8, 17)

BINARY = {
    # operator: its precedence, and the minimum precedence of its left and right operands
    "iff": (IFF, IMPLIES, IMPLIES),
    "implies": (IMPLIES, IF_ELSE, IMPLIES),
    "or": (OR, OR, AND),
    "and": (AND, AND, NOT),
    **dict.fromkeys(("in", "not in", "is", "is not"), (COMPARISON, UNION, UNION)),
    "|": (UNION, UNION, SYMMETRIC_DIFFERENCE),
    "^": (SYMMETRIC_DIFFERENCE, SYMMETRIC_DIFFERENCE, INTERSECTION),
    "&": (INTERSECTION, INTERSECTION, RANGE),
    "+": (SUM, SUM, PRODUCT),
    "-": (SUM, SUM, PRODUCT),
    "*": (PRODUCT, PRODUCT, SIGN),
    "/": (PRODUCT, PRODUCT, SIGN),
    "//": (PRODUCT, PRODUCT, SIGN),
    "%": (PRODUCT, PRODUCT, SIGN),
    "**": (POWER, ATOM, SIGN),
}


def format_expression(expression: syntax.Expression) -> str:
    """Return the canonical text of `expression`."""
    return format_operand(expression, QUANTIFIER)


def format_formula(formula: syntax.Expression) -> str:
    """Format an expression whose outermost `~>` or `until` needs no parentheses."""
    match formula:
        case syntax.Temporal(operator, (left, right)):
            return f"{format_expression(left)} {operator} {format_expression(right)}"
    return format_expression(formula)


def format_binders(binders: tuple[syntax.Binder, ...]) -> str:
    """Format binders as `p in S, q in T` or `p, q in S`."""
    sets = [tuple(shared) for _, shared in groupby(binders, lambda binder: id(binder.over))]
    return ", ".join(_binder_group(of, IF_ELSE if of[0].over.span.end == of[0].span.end else OR) for of in sets)


def format_arguments(arguments: tuple[syntax.Expression, ...]) -> str:
    """Format a comma-separated argument list."""
    return ", ".join(format_expression(argument) for argument in arguments)


def format_operand(expression: syntax.Expression, min_precedence: int) -> str:
    """Format `expression`, in parentheses if its precedence is below `min_precedence`."""
    text, precedence = _format_bare(expression)
    return f"({text})" if precedence < min_precedence else text


def _format_bare(expression: syntax.Expression) -> tuple[str, int]:
    """Return the text of `expression` without outer parentheses, and its precedence."""
    match expression:
        case (
            syntax.Percentage(written=text)
            | syntax.ExactDuration(written=text)
            | syntax.Decimal(text)
            | syntax.Quantity(text)
            | syntax.Duration(text=text)
        ):
            return text, ATOM
        case syntax.Scaled(text=text):
            return text, PRODUCT
        case syntax.Number(value):
            return str(value), ATOM
        case syntax.Placeholder():
            return "?", ATOM
        case syntax.Text(value):
            return f'"{value}"', ATOM
        case syntax.Name(name) | syntax.ConstantUse(syntax.Identifier(name)):
            return name, ATOM
        case syntax.Attribute(base, name):
            return f"{format_operand(base, ATOM)}.{name.name}", ATOM
        case syntax.Index(base, index):
            return f"{format_operand(base, ATOM)}[{format_expression(index)}]", ATOM
        case syntax.Slice(base, low, high):
            ends = [format_operand(end, SUM) if end is not None else "" for end in (low, high)]
            return f"{format_operand(base, ATOM)}[{'..'.join(ends)}]", ATOM
        case syntax.ClampedSlice(base, low, high, step):
            bounds = (low, high) if step is None else (low, high, step)
            ends = [format_operand(end, IFF) if end is not None else "" for end in bounds]
            return f"{format_operand(base, ATOM)}[{':'.join(ends)}]", ATOM
        case syntax.Call(function, arguments):
            return f"{function.name}({format_arguments(arguments)})", ATOM
        case syntax.TupleOf(items):
            return f"({format_arguments(items)})", ATOM
        case syntax.SetOf(items):
            return f"{{{format_arguments(items)}}}", ATOM
        case syntax.Interval(low, high):
            return f"{format_operand(low, SUM)}..{format_operand(high, SUM)}", RANGE
        case syntax.ListOf(items):
            return f"[{format_arguments(items)}]", ATOM
        case syntax.MapOf(pairs):
            return f"{{{', '.join(_pair(key, value) for key, value in pairs)}}}", ATOM
        case syntax.Starred(value):
            return f"*{format_operand(value, UNION)}", QUANTIFIER
        case syntax.LazyGenerator(_, element):
            return f"({format_expression(element)}{_clauses(syntax.generators_of(expression))})", ATOM
        case syntax.Comprehension(kind, element):
            inside = f"{format_expression(element)}{_clauses(syntax.generators_of(expression))}"
            return (f"{{{inside}}}" if kind == "set" else f"[{inside}]"), ATOM
        case syntax.MapComprehension(key, value):
            return f"{{{_pair(key, value)}{_clauses(syntax.generators_of(expression))}}}", ATOM
        case syntax.Count(binders, condition):
            return f"count({_binder_group(binders)}{_condition(condition)})", ATOM
        case syntax.Aggregate(kind, element, generators, default):
            suffix = "" if default is None else f", {format_expression(default)}"
            return f"{kind}({format_expression(element)}{_clauses(generators)}{suffix})", ATOM
        case syntax.NamedArgument(name, value):
            return f"{name.name} = {format_expression(value)}", QUANTIFIER
        case syntax.Quantifier(kind, binders, body):
            return f"{kind} {format_binders(binders)}: {format_expression(body)}", QUANTIFIER
        case syntax.EventQuantifier(kind, names, body):
            return f"{kind} {', '.join(name.name for name in names)}: {format_expression(body)}", QUANTIFIER
        case syntax.EventOrder(order, left, right):
            return f"{format_operand(left, UNION)} {order} {format_operand(right, UNION)}", COMPARISON
        case syntax.Binary(operator, left, right):
            operator = "|" if isinstance(expression, syntax.Union) else operator
            precedence, least_left, least_right = BINARY[operator]
            return _append_last_operand(
                f"{format_operand(left, least_left)} {operator} ", right, least_right, expression, precedence
            )
        case syntax.Comparison(operands, operators):
            text = format_operand(operands[0], UNION)
            for sign, operand in zip(operators, operands[1:], strict=True):
                text += f" {sign} {format_operand(operand, UNION)}"
            return text, COMPARISON
        case syntax.Unary("not", syntax.EventOrder() as order):
            # Readers used to C would take `not a || b` for `(not a) || b`.
            return f"not ({format_expression(order)})", NOT
        case syntax.Unary("not", operand):
            return _append_last_operand("not ", operand, NOT, expression, NOT)
        case syntax.Unary(_, operand):
            return f"-{format_operand(operand, SIGN)}", SIGN
        case syntax.IfElse(then, condition, otherwise):
            return _append_last_operand(
                f"{format_operand(then, OR)} if {format_operand(condition, OR)} else ",
                otherwise,
                IF_ELSE,
                expression,
                IF_ELSE,
            )
        case syntax.Temporal(word, (operand, *rest)) if not rest:
            text, precedence = _format_bare(operand)
            has_connective = isinstance(operand, syntax.Binary | syntax.IfElse)
            is_open = precedence >= NOT or (precedence == QUANTIFIER and not has_connective)
            # Optional parentheses are kept as written. Like a quantifier, the whole needs them before an operator.
            is_bare = is_open and operand.span.end == expression.span.end
            return f"{word} {text if is_bare or precedence == ATOM else f'({text})'}", QUANTIFIER
        case syntax.Temporal():
            return f"({format_formula(expression)})", ATOM
        case syntax.MemberCall(member, arguments):
            return f"{format_expression(member)}({format_arguments(arguments)})", ATOM
        case syntax.Lambda(name, body):
            return f"lambda {name.name}: {format_expression(body)}", QUANTIFIER
        case syntax.SortKey(value):
            return _format_bare(value)
        case syntax.LetBlock() | syntax.FunctionBody():
            raise AssertionError("the lines of a function are formatted one by one")
        case _:
            assert_never(expression)


def _append_last_operand(
    text: str, last: syntax.Expression, min_precedence: int, whole: syntax.Expression, precedence: int
) -> tuple[str, int]:
    """Append the last operand of `whole` to `text`, and return the result and its precedence.

    Parentheses around a trailing quantifier are optional and are kept as written. Without them, the whole
    expression has the precedence of a quantifier.
    """
    written, last_precedence = _format_bare(last)
    if last_precedence == QUANTIFIER and last.span.end and last.span.end == whole.span.end:
        return text + written, QUANTIFIER
    return text + (f"({written})" if last_precedence < min_precedence else written), precedence


def _pair(key: syntax.Expression, value: syntax.Expression) -> str:
    if key == syntax.MERGED:
        return f"**{format_operand(value, UNION)}"
    # A quantifier has a colon of its own: as a key it gets parentheses, although it would parse without.
    return f"{format_operand(key, IFF)}: {format_expression(value)}"


def _clauses(generators: tuple[syntax.Generator, ...]) -> str:
    return "".join(
        f"{',' if clause.joined else ' for'} {_binder_group((clause.binder,))}{_condition(clause.condition)}"
        for clause in generators
    )


def _binder_group(binders: tuple[syntax.Binder, ...], min_precedence: int = OR) -> str:
    """Format `a, b in S`. By default a conditional set is parenthesised, since an `if` filter may follow."""
    return f"{', '.join(map(_bound_names, binders))} in {format_operand(binders[0].over, min_precedence)}"


def _bound_names(binder: syntax.Binder) -> str:
    if not isinstance(binder, syntax.Unpacking):
        return binder.name.name
    return _pattern(binder.targets) if binder.has_parentheses else ", ".join(map(_pattern, binder.targets))


def _pattern(target: syntax.Identifier | syntax.Targets) -> str:
    return f"({', '.join(map(_pattern, target))})" if isinstance(target, tuple) else target.name


def _condition(condition: syntax.Expression | None) -> str:
    return f" if {format_operand(condition, OR)}" if condition is not None else ""
