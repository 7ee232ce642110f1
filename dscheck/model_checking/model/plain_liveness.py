"""Recognises the temporal formulas that are another way to write plain liveness properties.

A *plain* property is `P ~> Q`, `eventually Q`, `always eventually Q` or `eventually always Q`, for state predicates P
and Q. It needs no automaton, and so allows more reductions. Each rewrite here is an equivalence of temporal logic that
keeps the state predicates apart, so they also fail in the same states.
"""

from dataclasses import replace

from dscheck.base.record import record
from dscheck.language import syntax
from dscheck.language.syntax.traversal import is_temporal

PlainProperty = syntax.Progress | syntax.Eventually


def plain_properties(item: syntax.TemporalProperty) -> list[PlainProperty]:
    """Return plain properties whose conjunction is equivalent to a formula, or an empty list if none are known.

    Their parameters are those of the formula, followed by those of each enclosing `forall`, from the outside in.
    """
    return _conjuncts(item.condition, _Context(item, item.binders))


@record
class _Context:
    """Where a subformula must be true.

    Attributes:
        is_everywhere: whether at all points of a run, and not only at its start.
        premise: a state predicate that selects among all those points.
    """

    item: syntax.TemporalProperty
    binders: tuple[syntax.Binder, ...]
    is_everywhere: bool = False
    premise: syntax.Expression | None = None


def _conjuncts(node: syntax.Expression, context: _Context) -> list[PlainProperty]:
    node = _with_inner_negation(node)
    match node:
        case syntax.Quantifier("forall", binders, body):
            cases = _conjuncts(body, replace(context, binders=(*context.binders, *binders)))
            if cases and context.premise is not None:
                # `P ~> P` always holds, but reports a premise that fails even if the range is empty.
                return [*cases, *_awaiting(context.premise, context)]
            return cases
        case syntax.Binary("and", left, right):
            first = _conjuncts(left, context)
            second = _conjuncts(right, context)
            return [*first, *second] if first and second else []
        case syntax.Temporal("eventually", (goal,)):
            return _awaiting(goal, context)
    if context.premise is not None:  # The remaining forms would have to remember that it was true.
        return []
    match node:
        case syntax.Temporal("always", (body,)):
            return _conjuncts(body, replace(context, is_everywhere=True))
        case syntax.Temporal("~>", (left, goal)) if not is_temporal(left):
            return _awaiting(goal, replace(context, is_everywhere=True, premise=left))
        case syntax.Binary("implies", left, right) if context.is_everywhere and not is_temporal(left):
            return _conjuncts(right, replace(context, premise=left))
        case syntax.Binary("or", left, right) if context.is_everywhere:
            exemption, demand = sorted((left, right), key=is_temporal)
            if not is_temporal(exemption):
                return _conjuncts(demand, replace(context, premise=_negated(exemption)))
    return []


def _awaiting(goal: syntax.Expression, context: _Context) -> list[PlainProperty]:
    """Like `_conjuncts`, for `eventually goal`."""
    name, span = context.item.name, context.item.span
    match _with_inner_negation(goal):
        case syntax.Temporal("eventually", (inner,)):
            return _awaiting(inner, context)
        case syntax.Temporal("always", (inner,)) if context.premise is None and not is_temporal(inner):
            return [syntax.Eventually(name, context.binders, "eventually always", inner, span=span)]
    if is_temporal(goal):
        return []
    if context.premise is not None:
        return [syntax.Progress(name, context.binders, context.premise, goal, span=span)]
    if context.is_everywhere:
        return [syntax.Eventually(name, context.binders, "always eventually", goal, span=span)]
    return [syntax.Eventually(name, context.binders, "eventually", goal, span=span)]


def _with_inner_negation(node: syntax.Expression) -> syntax.Expression:
    """Move an outermost `not` past `always` or `eventually`."""
    match node:
        case syntax.Unary("not", syntax.Temporal("always", (body,))):
            return syntax.Temporal("eventually", (_negated(body),), span=node.span)
        case syntax.Unary("not", syntax.Temporal("eventually", (body,))):
            return syntax.Temporal("always", (_negated(body),), span=node.span)
    return node


def _negated(node: syntax.Expression) -> syntax.Expression:
    return syntax.Unary("not", node, span=node.span)
