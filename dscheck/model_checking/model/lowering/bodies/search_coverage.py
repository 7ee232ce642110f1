"""Lets the user be warned of a branch that never runs, in a spec's loop that has been rewritten to a quantifier.

A loop that only *searches* for an element, and then breaks, is replaced by `if exists …` in `shorthands.jumps`. That
loses its branches. So each branch gets a *probe*, an `if` without effect whose coverage stands for that of the branch:

    for x in xs:                    the probe of the second branch:
        if a(x): break              if exists x in xs: ENTERS or BREAKS: pass
        elif b(x): break            ENTERS is `not a(x) and b(x)`, and BREAKS says that the iteration breaks.

This module lowers the condition of a probe to a formula that is true only if the loop really enters the branch. It is
not enough that some element would take the branch, since an earlier one may always end the loop. Unordered process IDs
are the exception, because each of them comes first in some order.
"""

from collections.abc import Sequence
from dataclasses import replace

from dscheck.language import syntax
from dscheck.model_checking.model.analysis.folding import constant_truth
from dscheck.model_checking.model.domains import iteration_order_depends_on
from dscheck.model_checking.model.expressions import Expression, Quantified
from dscheck.model_checking.model.lowering.context import BOOL, FALSE, TRUE, Lowering, disjunction, negation
from dscheck.model_checking.model.lowering.formulas.failure_conditions import (
    failure_condition,
    never_failing,
    reached_in_order,
    true_or_failing,
)
from dscheck.model_checking.model.lowering.scope import LoweringScope
from dscheck.model_checking.model.lowering.values.expressions import bind, lower_expression


def lower_probe(lowering: Lowering, probe: syntax.Expression, scope: LoweringScope) -> Expression:
    """Return the formula that the loop enters the branch, given the probe's condition `exists …: ENTERS or BREAKS`.

    The formula never has a run-time error. Where it would have one, the search itself has it, and reports it.
    """
    assert isinstance(probe, syntax.Quantifier)
    either = probe.body
    assert isinstance(either, syntax.Binary)

    def enters_and_breaks(binders: Sequence[syntax.Binder], outer: LoweringScope) -> tuple[Expression, Expression]:
        if not binders:
            enters = lower_expression(lowering, either.left, outer)
            breaks = lower_expression(lowering, either.right, outer)
            if constant_truth(enters) is False:  # The constants switch this branch off.
                return FALSE, breaks
            return true_or_failing(enters, lowering.unordered), breaks
        name, over, inner = bind(lowering, binders[0], outer)
        enters, breaks = enters_and_breaks(binders[1:], inner)
        continues: Expression = TRUE
        if not iteration_order_depends_on(over.domain, lowering.unordered):
            continues = negation(true_or_failing(breaks, lowering.unordered))
        if enters != FALSE:
            reached = reached_in_order(name, over, enters, continues)
            enters = disjunction(failure_condition(over, lowering.unordered), reached)
        return enters, Quantified("exists", name, over, breaks, BOOL)

    enters, _ = enters_and_breaks(probe.binders, scope)
    return enters if constant_truth(enters) is not None else replace(never_failing(enters), span=probe.span)
