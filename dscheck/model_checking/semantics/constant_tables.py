"""Evaluates constant tables once. The lowering inlines their definitions, so every use would build them again."""

from dataclasses import replace

from dscheck.model_checking.model.analysis.intervals import max_elements
from dscheck.model_checking.model.analysis.rewriting import rewritten, rewritten_in
from dscheck.model_checking.model.analysis.traversal import children_of, parts_of
from dscheck.model_checking.model.domains import Bool, List, Map, Set, Value
from dscheck.model_checking.model.expressions import (
    Apply,
    Bound,
    Collected,
    Expression,
    Invoke,
    Let,
    Literal,
    Quantified,
    Read,
)
from dscheck.model_checking.model.system import System
from dscheck.model_checking.semantics.evaluate import StepFailed, evaluate, scope_of

# Costs are numbers of evaluated subexpressions.
_MIN_COST = 100  # A cheaper expression slows no search, and explanations can show its parts.
_MAX_COST = 2_000_000  # Python needs some seconds for these. The native engine may need the value only once.


def with_evaluated_tables(system: System) -> System:
    """Replace each costly collection or aggregate that depends on no state or parameter by its value.

    One that fails is left in place, so that only the steps which evaluate it fail.
    """
    trees = system.rules, system.initial, system.properties, system.constraint, tuple(system.definitions.values())
    if not any(map(_is_table, parts_of(trees))):
        return system
    evaluated = _Tables(system).evaluated
    rules, initial, properties, constraint, definitions = rewritten_in(trees, evaluated)
    return replace(
        system,
        rules=rules,
        initial=initial,
        properties=properties,
        constraint=constraint,
        effect_tests=rewritten_in(system.effect_tests, evaluated),
        definitions=dict(zip(system.definitions, definitions, strict=True)),
    )


class _Tables:
    """The values of the tables of one system."""

    def __init__(self, system: System) -> None:
        self._scope = scope_of(system, ())
        self._values: dict[Expression, Value] = {}

    def evaluated(self, table: Expression) -> Expression | None:
        """Return what replaces an expression, or None if it is no table."""
        if not _is_table(table):
            return None
        if table not in self._values:
            # The entries of one table may look up another, so the inner tables come first.
            outer = rewritten(table, lambda part: None if part is table else self.evaluated(part))
            if _cost(outer) > _MAX_COST:
                return outer
            try:
                self._values[table] = evaluate(outer, self._scope)
            except StepFailed:
                return outer
        return Literal(self._values[table], table.domain, table.span)


def _is_table(part: Expression) -> bool:
    """Return whether an expression of the spec is constant and costly. A formula is left for its explanation."""
    if part.span is None or not isinstance(part, Apply | Collected | Let) or isinstance(part.domain, Bool):
        return False
    if isinstance(part, Apply) and not isinstance(part.domain, Set | Map | List):
        return False
    return _is_constant(part, frozenset()) and _cost(part) >= _MIN_COST


def _is_constant(part: Expression, bound: frozenset[str]) -> bool:
    match part:
        case Read() | Invoke():
            return False
        case Bound(name):
            return name in bound
        case Quantified() | Collected() | Let():
            outside, *inside = children_of(part)
            return _is_constant(outside, bound) and all(_is_constant(child, bound | {part.name}) for child in inside)
    return all(_is_constant(child, bound) for child in children_of(part))


def _cost(part: Expression) -> int:
    """Return an upper bound on the cost of evaluating an expression."""
    costs = [_cost(child) for child in children_of(part)]
    if isinstance(part, Quantified | Collected):
        rounds = len(part.over.value) if isinstance(part.over, Literal) else max_elements(part.over.domain)
        return costs[0] + rounds * (1 + sum(costs[1:]))
    return 1 + sum(costs)
