"""Python code generation for state and step formulas, with one function per formula."""

from collections.abc import Sequence
from contextlib import suppress

from dscheck.engines.generated.emit_expressions import Expressions, States
from dscheck.engines.generated.names import Names
from dscheck.engines.simplify import Simplifier, TooLong
from dscheck.model.expressions import Expression

_MAX_CHARACTERS = 40_000  # a formula that is longer after unrolling its quantifiers keeps its loops


def emit_formula(names: Names, function: str, expression: Expression) -> str:
    """Return the source of a function of `state`, and optionally `before`, that evaluates the expression."""
    return _function(function, [f"return {_text(names, expression)}"])


def emit_violations(names: Names, function: str, expressions: Sequence[Expression]) -> str:
    """Return the source of a function of `state` and `before` whose result has bit i set if formula i is false."""
    lines = ["wrong = 0"]
    for number, expression in enumerate(expressions):
        lines += [f"if not {_text(names, expression)}:", f"    wrong |= {1 << number}"]
    return _function(function, [*lines, "return wrong"])


def _function(name: str, lines: Sequence[str]) -> str:
    return "\n".join((f"def {name}(state, before=None):", *(f"    {line}" for line in lines), ""))


def _text(names: Names, expression: Expression) -> str:
    def text(*, unrolls: bool) -> str:
        simplifier = Simplifier(names.system, names.fresh, unrolls=unrolls)
        return Expressions(names, simplifier).text(simplifier.simplify(expression, {}), States(before="before"))

    with suppress(TooLong, RecursionError):
        if len(unrolled := text(unrolls=True)) <= _MAX_CHARACTERS:
            return unrolled
    try:
        return text(unrolls=False)
    except (TooLong, RecursionError):
        return f"{names.formula(expression)}(state, before)"
