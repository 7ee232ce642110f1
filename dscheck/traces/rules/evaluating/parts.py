"""The parts of a rule as written, evaluated for single events. Terms have no text, so each is lowered again."""

from dataclasses import replace
from typing import NamedTuple

from dscheck.base.record import record
from dscheck.language import syntax
from dscheck.language.formatting.expressions import format_expression
from dscheck.language.rules.lowering import FormulaLowering
from dscheck.language.rules.terms import Closure, Field, Quantified, Scope, Term, Typed, Variable, subterms
from dscheck.language.syntax.traversal import substituted, walk
from dscheck.traces.events.arrays import Numbers, np
from dscheck.traces.rules.evaluating.bounds import Truth
from dscheck.traces.rules.evaluating.evaluation import Evaluation
from dscheck.traces.rules.evaluating.trees import Bindings, rows_of


class Members(NamedTuple):
    """The positions of the events that a quantifier ranges over, and of those that surely or only possibly fit."""

    candidates: Numbers
    sure: Numbers
    undecided: Numbers


def extended(run: Evaluation, bindings: Bindings, variable: Variable, events: Numbers) -> Bindings:
    """Extend bindings with one row to a row for each of some events."""
    return rows_of(bindings, np.zeros(len(events), np.int64)) | run.each(variable, events)


def members_of(run: Evaluation, term: Quantified, bindings: Bindings) -> Members:
    """Test each event of a quantifier, given bindings with one row."""
    candidates = run.possible_neighbours(term, bindings)
    if candidates is None:
        candidates, _ = run.candidates(term.variable, term.condition)
    truth = run.truth(term.condition, extended(run, bindings, term.variable, candidates), len(candidates))
    return Members(candidates, candidates[truth.sure], candidates[truth.possible & ~truth.sure])


@record
class Part:
    """An expression of a rule, with one event for each variable in its scope."""

    node: syntax.Expression
    scope: Scope
    bindings: Bindings
    lowering: FormulaLowering
    run: Evaluation

    def at(self, node: syntax.Expression) -> Part:
        """Return another expression in the same scope."""
        return replace(self, node=node)

    def resolved(self) -> Part:
        """Expand a constant, a parameter or a call."""
        node, scope = self.lowering.resolved(self.node, self.scope)
        return replace(self, node=node, scope=scope)

    def bound(self, variable: Variable, events: Numbers) -> Part:
        """Bind a variable to the first of some events."""
        return replace(self, bindings=extended(self.run, self.bindings, variable, events[:1]))

    def typed(self) -> Typed:
        """Lower the expression.

        Raises:
            RuleError: it has no term, like a set.
        """
        typed = self.lowering.typed(self.node, self.scope)
        self.require_fields(typed.term)
        return typed

    def require_fields(self, term: Term) -> None:
        """Omit the events that lack a field of a term, as the check has done."""
        fields = (one for one in subterms(term) if isinstance(one, Field))
        self.run.fields = list(dict.fromkeys((*self.run.fields, *fields)))

    def differs_from(self, wanted: bool) -> Truth:
        """Return whether a formula has the other truth value."""
        truth = self.run.truth(self.typed().term, self.bindings, 1)
        if wanted:
            truth = truth.negated()
        return Truth(bool(truth.sure[0]), bool(truth.possible[0]))

    def members(self, term: Quantified) -> Members:
        """Test each event of a quantifier in this scope."""
        self.require_fields(term)
        return members_of(self.run, term, self.bindings)

    @property
    def text(self) -> str:
        """The expression on one line. Within a function, events and fields have the names that the caller uses."""
        return format_expression(_with_arguments(self.node, self.scope))


def _with_arguments(node: syntax.Expression, scope: Scope) -> syntax.Expression:
    shadowed = {one.name.name for one in walk(node) if isinstance(one, syntax.Binder)}
    local = shadowed | {name for name, value in scope.items() if isinstance(value, Typed)}

    def argument(name: object) -> syntax.Expression | None:
        if isinstance(name, syntax.Name) and name.name not in shadowed:
            given = scope.get(name.name)
            if isinstance(given, Closure) and isinstance(given.node, syntax.Name | syntax.Attribute):
                renamed = _with_arguments(*given)
                # If the function has an `s` of its own, `s.id == e.id` must not become `s.id == s.id`.
                is_captured = any(isinstance(one, syntax.Name) and one.name in local for one in walk(renamed))
                return None if is_captured else renamed
        return None

    return substituted(node, argument)
