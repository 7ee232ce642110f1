"""Finds the code that the constants of a check switch off, about which no warning is due.

Under `BUG = false`, neither `action skip when BUG and ready` nor the body of `if BUG:` can run.
"""

from dscheck.base.source import Span
from dscheck.language import syntax
from dscheck.language.syntax.traversal import operands_of, walk
from dscheck.model_checking.model.constants import NotConstantError, evaluate_constant
from dscheck.model_checking.model.settings import Configuration


def is_switched_off(condition: syntax.Expression | None, settings: Configuration) -> bool:
    """Return whether the constants of a check make a condition false."""
    for part in conjuncts(condition):
        try:
            if not evaluate_constant(part, settings.constants):
                return True
        except NotConstantError:
            continue
    return False


def live_branches(node: syntax.If, settings: Configuration) -> list[tuple[syntax.Expression | None, syntax.Block]]:
    """Return the branches that the constants of a check allow. The condition of an `else` is None."""
    branches: list[tuple[syntax.Expression | None, syntax.Block]] = []
    for condition, block in node.branches:
        if not is_switched_off(condition, settings):
            branches.append((condition, block))
        if is_switched_off(syntax.Unary("not", condition), settings):
            return branches
    return [*branches, (None, node.otherwise or ())]


def is_in_switched_off_code(spec: syntax.Spec, span: Span, settings: Configuration) -> bool:
    """Return whether a span is in a step or a branch that the constants of a check switch off."""

    def contains(node: syntax.Node) -> bool:
        return node.span.start <= span.start < node.span.end

    for node in walk(spec):
        if isinstance(node, syntax.Action | syntax.Handler | syntax.Timeout):
            if any(map(contains, node.body)) and is_switched_off(node.when, settings):
                return True
        elif isinstance(node, syntax.If):
            blocks = (*(block for _, block in node.branches), node.otherwise or ())
            live = (statement for _, block in live_branches(node, settings) for statement in block)
            if any(contains(statement) for block in blocks for statement in block) and not any(map(contains, live)):
                return True
    return False


def conjuncts(condition: syntax.Expression | None) -> tuple[syntax.Expression, ...]:
    """Return the `a` and the `b` of `a and b`. A missing condition has none."""
    return () if condition is None else tuple(operands_of("and", condition))
