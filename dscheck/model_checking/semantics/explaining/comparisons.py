"""The comparisons that decide a condition, with the values of both sides."""

from collections.abc import Iterator
from contextlib import suppress
from itertools import islice
from typing import NamedTuple

from dscheck.model_checking.model.analysis.traversal import parts_of
from dscheck.model_checking.model.domains import Domain, Id, Optional, Set, Tuple, Value, element_of
from dscheck.model_checking.model.expressions import (
    Apply,
    Bound,
    Conditional,
    Connective,
    Expression,
    Invoke,
    Let,
    Quantified,
    Read,
)
from dscheck.model_checking.semantics.evaluate import EvaluationScope, StepFailed, elements, evaluate
from dscheck.model_checking.semantics.explaining.display_names import written_binder
from dscheck.model_checking.semantics.explaining.explain import values_read

_ORDERINGS = frozenset({"<", "<=", ">", ">="})
_OPERATORS = _ORDERINGS | {"==", "!=", "in"}
_MAX_COMPARISONS = 8
_MAX_DESCRIBED = 3  # lines


class Comparison(NamedTuple):
    """An evaluated comparison.

    Attributes:
        written: the expression as the spec has it, which for `not in` includes the negation.
        witnesses: the deciding elements of the enclosing quantifiers, such as `q = Node[1]`.
    """

    applied: Apply
    written: Expression
    scope: EvaluationScope
    witnesses: tuple[str, ...]

    @property
    def values(self) -> list[Value]:
        """The values of the two sides."""
        return [evaluate(side, self.scope) for side in self.applied.arguments]

    @property
    def orders_ids(self) -> bool:
        """Whether the order of two process IDs decides it, as when they break a tie."""
        left, right = self.values
        return self.applied.operator in _ORDERINGS and _differ_first_in_id(
            left, right, self.applied.arguments[0].domain
        )


def deciding_comparisons(condition: Expression, scope: EvaluationScope) -> list[Comparison]:
    """Return the first few comparisons that give a condition its value."""
    found: list[Comparison] = []
    with suppress(StepFailed):
        found.extend(islice(_deciding(condition, scope, ()), _MAX_COMPARISONS))
    return found


def values_compared(condition: Expression, scope: EvaluationScope, most: int | None = None) -> list[str]:
    """Return up to `most` of the `values_read`, and then what they leave unclear about each deciding comparison."""
    facts = values_read(condition, scope)[:most]
    described = dict.fromkeys(line for one in deciding_comparisons(condition, scope) for line in _described(one))
    return facts + [line for line in described if line not in facts][:_MAX_DESCRIBED]


def _deciding(formula: Expression, scope: EvaluationScope, witnesses: tuple[str, ...]) -> Iterator[Comparison]:
    value = evaluate(formula, scope)
    match formula:
        case Connective(kind, left, right):
            needs_both = value == (kind == "and")
            left_suffices = evaluate(left, scope) == (kind == "or")
            if needs_both or left_suffices:
                yield from _deciding(left, scope, witnesses)
            if not left_suffices:
                yield from _deciding(right, scope, witnesses)
        case Apply("not", (Apply("in") as negated,)) if negated.span == formula.span:
            yield Comparison(negated, formula, scope, witnesses)
        case Apply("not", (operand,)):
            yield from _deciding(operand, scope, witnesses)
        case Apply(operator, (_, _)) if operator in _OPERATORS:
            yield Comparison(formula, formula, scope, witnesses)
        case Conditional(test, then, otherwise):
            yield from _deciding(then if evaluate(test, scope) else otherwise, scope, witnesses)
        case Let(name, bound, body):
            yield from _deciding(body, scope.bind(name, evaluate(bound, scope)), witnesses)
        case Quantified() if value == (formula.kind == "exists"):
            for element in elements(formula.over, scope):
                inner = scope.bind(formula.name, element)
                if evaluate(formula.body, inner) == value:
                    shown = scope.system.value_text(element, element_of(formula.over.domain))
                    witness = f"{written_binder(scope.system, formula)} = {shown}"
                    yield from _deciding(formula.body, inner, (*witnesses, witness))
                    return
        case _:
            return


def _described(comparison: Comparison) -> Iterator[str]:
    """Yield the sides that are not plain names or constants, the difference of two sets, and the deciding element."""
    applied, written, scope, witnesses = comparison
    if written.span is None:
        return
    system = scope.system
    sides = applied.arguments
    texts = ["" if side.span is None else system.source.words((*side.span.calls, side.span)[0]) for side in sides]
    values = comparison.values
    shown = [system.value_text(value, side.domain) for value, side in zip(values, sides, strict=True)]
    prefix = f"for {', '.join(witnesses)}, " if witnesses else ""
    statement = f"{prefix}`{system.source.words(written.span)}` is {str(evaluate(written, scope)).lower()}"
    if applied.operator == "in" and witnesses:
        yield statement
        return
    if witnesses or isinstance(sides[0].domain, Tuple):
        yield f"{statement}: it compares {shown[0]} with {shown[1]}"
        return
    for side, text, value in zip(sides, texts, shown, strict=True):
        is_spelled_out = _is_constant(side) and not text.isidentifier()
        measured = side.arguments[0] if isinstance(side, Apply) and side.operator == "length" else side
        is_among_values_read = isinstance(measured, Read | Bound)
        if text not in ("", value) and not is_spelled_out and not is_among_values_read:
            yield f"{text} = {value}"
    if all(texts) and all(isinstance(side.domain, Set) for side in sides) and "{}" not in texts:
        smaller_sides = {"==": (0, 1), "!=": (0, 1), "<=": (1,), ">=": (0,)}.get(applied.operator, ())
        for at in smaller_sides:
            if lacking := values[1 - at] - values[at]:
                yield f"`{texts[at]}` lacks {system.value_text(lacking, sides[1 - at].domain)[1:-1]}"


def _is_constant(side: Expression) -> bool:
    return not any(isinstance(part, Read | Bound | Invoke) for part in parts_of(side))


def _differ_first_in_id(left: Value, right: Value, domain: Domain) -> bool:
    if left == right or None in (left, right):
        return False
    if isinstance(domain, Optional):
        return _differ_first_in_id(left, right, domain.inner)
    if isinstance(domain, Tuple):
        parts = zip(left, right, domain.items, strict=True)
        return next(_differ_first_in_id(one, other, of) for one, other, of in parts if one != other)
    return isinstance(domain, Id)
