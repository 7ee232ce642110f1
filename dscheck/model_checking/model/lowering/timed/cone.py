"""Drops the writes, assertions and steps outside the *cone of influence* of the selected properties.

The cone is the least set of variables that contains those of the properties, and all that decides whether and how a
step writes one of them. If a lease does not depend on the table that its holder replicates, the table keeps its initial
value. Omit the dropped steps from a real run, and the rest is a run of the result with the same values in the cone. The
dropped timers only ever kept time from passing.

This must precede `real_time.py`, after which every step writes the zone. Rules keep their numbers.
"""

from collections.abc import Sequence
from dataclasses import replace

from dscheck.model_checking.model.analysis.failures import FailureAnalysis, can_fail
from dscheck.model_checking.model.analysis.folding import constant_truth
from dscheck.model_checking.model.analysis.read_sets import reads_in, written_by
from dscheck.model_checking.model.analysis.rewriting import rewritten, rewritten_in
from dscheck.model_checking.model.analysis.traversal import Tree, children_of, effects_in, parts_of
from dscheck.model_checking.model.effects import (
    Assert,
    Choose,
    Effect,
    Effects,
    ForEach,
    If,
    LetIn,
    Note,
    Require,
    Write,
)
from dscheck.model_checking.model.expressions import Bound, Conditional, Connective, Expression, Invoke, Literal
from dscheck.model_checking.model.lowering.bodies.starts import start_in, until_in
from dscheck.model_checking.model.lowering.context import FALSE, TRUE, Lowering
from dscheck.model_checking.model.lowering.timed.time_comparisons import is_comparison
from dscheck.model_checking.model.system import Property, Rule, up_name


def in_cone(
    lowering: Lowering, rules: Sequence[Rule], hooks: Effects, properties: Sequence[Property], *, keeps_errors: bool
) -> tuple[list[Rule], Effects]:
    """Return what remains of the rules and the start hooks. With `keeps_errors`, so does all that can fail."""
    has_owners = bool(lowering.configuration.durations.monotonic)
    slicer = _Slicer(keeps_errors=keeps_errors, comparisons_can_fail=has_owners)
    folded_rules, folded_hooks = rewritten_in((tuple(rules), hooks), _folded)
    # A recovery gives a process a new clock, which no write shows.
    slicer.cone = {up_name(process) for process in lowering.configuration.durations.monotonic}
    formulas = tuple(prop.condition for prop in properties)
    while True:
        kept_rules = [slicer.rule(rule) for rule in folded_rules]
        kept_hooks = slicer.block(folded_hooks)
        steps = tuple(rule for rule in kept_rules if rule.body)
        used = (steps, kept_hooks, formulas)
        if any(isinstance(part, Invoke) for part in parts_of(used)):
            return list(rules), hooks  # `quiet`, `silence` and `enabled` read the guards of other steps.
        larger = slicer.cone | {read.variable for read in reads_in(used)}
        larger |= written_by((*kept_hooks, *(effect for rule in steps for effect in rule.body)))
        if larger == slicer.cone:
            return kept_rules, kept_hooks
        slicer.cone = larger


def _folded(part: Expression) -> Expression | None:
    """Drop what a constant keeps from being evaluated, as in `TRUSTS_STAMP and now - at > LEASE`."""
    if not isinstance(part, Connective | Conditional):
        return None
    test = rewritten(part.left if isinstance(part, Connective) else part.test, _folded)
    truth = None if can_fail(test) else constant_truth(test)
    if isinstance(part, Conditional):
        taken = part.then if truth else part.otherwise
        return rewritten(taken, _folded) if truth is not None and taken.domain == part.domain else None
    if truth is (part.kind == "or"):
        return FALSE if part.kind == "and" else TRUE
    return replace(part, left=test, right=rewritten(part.right, _folded))


class _Slicer:
    """Keeps the writes to `cone`, each `Require` of a step that has one, and what controls them."""

    def __init__(self, *, keeps_errors: bool, comparisons_can_fail: bool) -> None:
        self.cone: set[str] = set()
        self._failures = FailureAnalysis(None)
        self._keeps_errors = keeps_errors
        self._comparisons_can_fail = comparisons_can_fail

    def rule(self, rule: Rule) -> Rule:
        body = self.block(rule.body)
        if any(isinstance(effect, Write) or self._is_tested(effect) for effect in effects_in(body)):
            return replace(rule, body=body)
        if self._may_fail((rule.parameters, rule.guard)):
            return replace(rule, body=(Require(FALSE),))
        # `real_time.py` looks for the timer in the guard of a timeout. This timer is outside the cone, and never runs.
        return replace(rule, guard=rule.guard if rule.kind == "timeout" else FALSE, body=())

    def block(self, effects: Effects) -> Effects:
        kept = tuple(part for effect in effects for part in self._effect(effect))
        return () if all(isinstance(effect, Note) for effect in kept) else kept

    def _effect(self, effect: Effect) -> Effects:
        is_tested = self._is_tested(effect)
        match effect:
            case Write(variable):
                return (effect,) if variable in self.cone or is_tested else ()
            case Require() | Note():
                return (effect,)
            case If(Literal(truth), then, otherwise):
                return self.block(then if truth else otherwise)
            case If(_, then, otherwise):
                then, otherwise = self.block(then), self.block(otherwise)
                return (replace(effect, then=then, otherwise=otherwise),) if then or otherwise or is_tested else ()
            case LetIn() if start := start_in(effect):
                return (effect,) if start.write.variable in self.cone or is_tested else ()
            case LetIn() if until := until_in(effect):
                return (effect,) if f"{until[0]}.{until[1]}" in self.cone else ()
            case LetIn(name, _, body):
                body = self.block(body)
                is_used = any(isinstance(part, Bound) and part.name == name for part in parts_of(body))
                return (replace(effect, body=body),) if is_used or is_tested else body
            case ForEach(_, _, body) | Choose(_, _, body):
                body = self.block(body)
                return (replace(effect, body=body),) if body or is_tested else ()
        return (effect,) if is_tested else ()

    def _is_tested(self, effect: Effect) -> bool:
        """Return whether an effect is needed because it can fail, apart from its nested blocks."""
        has_choices = isinstance(effect, Choose) and isinstance(effect.over, Literal) and effect.over.value
        if isinstance(effect, Assert | Choose) and not has_choices:
            return self._keeps_errors
        return self._may_fail(tuple(children_of(effect)))

    def _may_fail(self, tree: Tree) -> bool:
        if not self._keeps_errors:
            return False
        parts = parts_of(tree)
        return any(map(self._failures.can_fail, parts)) or (
            self._comparisons_can_fail and any(map(is_comparison, parts))
        )
