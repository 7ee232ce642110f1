"""Finds what the constants of a check switch off. It belongs to another variant of the spec, and gets no warning.

    action lease when FAST:         FAST = false switches off this step,
        leased = true
    action read when leased:        and so this one,
        …
    invariant i: leased implies …   and this property.

A condition is switched off if it is false whatever the variables are, or if it is false for all values that the
remaining statements can store, but not for those that all statements can. Without the latter test, a flag that nothing
sets would pass for a switch.
"""

from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import replace
from functools import cached_property

from dscheck.base.property_kinds import Claim
from dscheck.model_checking.model.analysis.folding import constant_truth
from dscheck.model_checking.model.analysis.read_sets import read_by
from dscheck.model_checking.model.analysis.rewriting import map_effects
from dscheck.model_checking.model.analysis.traversal import conjuncts, effects_in
from dscheck.model_checking.model.effects import Effect, Effects, ForEach, If, Note
from dscheck.model_checking.model.expressions import Expression, Literal, Quantified
from dscheck.model_checking.model.lowering.context import BOOL, negation
from dscheck.model_checking.model.lowering.properties.antecedents import antecedents_of
from dscheck.model_checking.model.system import Property, Rule, System
from dscheck.model_checking.model.temporal import Atom, Formula, premises_in
from dscheck.model_checking.verdicts.vacuity.case_split import is_always_true, value_given
from dscheck.model_checking.verdicts.vacuity.implicit_premises import range_premises
from dscheck.model_checking.verdicts.vacuity.stored_values import StoredValues
from dscheck.model_checking.verdicts.vacuity.triggers import Side, is_nobody, switched_on


class Switches:
    """The effect of the constants on one system. Nothing is computed before it is asked for."""

    def __init__(self, system: System) -> None:
        self._system = system

    @property
    def rules_on(self) -> list[Rule]:
        """The rules that are not switched off."""
        return self._fixed_point[0]

    @property
    def sides_off(self) -> frozenset[Side]:
        """The branches whose tests are switched off through a variable."""
        return self._fixed_point[1]

    @cached_property
    def remaining(self) -> System:
        """The system without the steps and branches that are switched off."""
        return restricted(self._system, self.rules_on, self.sides_off)

    def falsify_premise(self, prop: Property, text: str) -> bool:
        """Return whether the antecedent of a property that has this text is switched off.

        That of a liveness property over an empty set is not, unless some process set is empty.
        """
        premises = dict(prop.antecedents)
        if prop.kind == "step":  # The main search does not track these.
            formula = prop.declared or prop.condition
            premises |= (*antecedents_of(self._system.source, [formula]), *range_premises(self._system, formula))
        formulas = (instance.formula for instance in prop.instances if instance.formula is not None)
        temporal = [one.formula for formula in formulas for one in premises_in(formula) if one.formula.text == text]
        if temporal:
            return all(truth_of(formula, self.falsify) is False for formula in temporal)
        left = premises.get(text)
        if left is None:
            return False
        if prop.claim is Claim.LIVENESS and all(self._is_out_of_range(one.left) for one in prop.instances):
            return 0 in self._system.processes.values()
        return self.falsify(left)

    def falsify(self, condition: Expression) -> bool:
        """Return whether a condition is switched off."""
        if constant_truth(condition) is False or value_given(self._system, condition, {}) is False:
            return True
        return self._needs_omitted_code(condition, self._remaining_values)

    def stop_all_messages(self) -> bool:
        """Return whether the spec sends messages, but only in code that is switched off."""
        return _sends(self._system) and not _sends(self.remaining)

    @cached_property
    def _all_values(self) -> StoredValues:
        return StoredValues(self._system)

    @cached_property
    def _remaining_values(self) -> StoredValues:
        return StoredValues(self.remaining)

    @cached_property
    def _fixed_point(self) -> tuple[list[Rule], frozenset[Side]]:
        system = self._system
        rules, sides = switched_on(system), frozenset[Side]()
        while True:
            values = StoredValues(restricted(system, rules, sides))
            enabled = [rule for rule in rules if not self._needs_omitted_code(_closed(rule, rule.guard), values)]
            more_sides = sides.union(self._sides_needing_omitted_code(enabled, values))
            enabled = switched_on(system, more_sides, enabled)
            if len(enabled) == len(rules) and more_sides == sides:
                return rules, sides
            rules, sides = enabled, more_sides

    def _sides_needing_omitted_code(self, rules: Sequence[Rule], values: StoredValues) -> set[Side]:
        is_off: dict[Side, bool] = {}  # The branch of a helper has a copy in each caller.
        for rule in rules:
            for side, condition in _sides_in(rule.body):
                is_off[side] = is_off.get(side, True) and self._needs_omitted_code(_closed(rule, condition), values)
        return {side for side, off in is_off.items() if off}

    def _needs_omitted_code(self, condition: Expression, values: StoredValues) -> bool:
        """Return whether a condition is false for these values, but not for all that the spec can store."""
        names = [name for name in read_by(self._system, condition) if self._is_declared(name)]
        fewer = {name: values.of(name) for name in names}
        every = {name: self._all_values.of(name) for name in names}
        never = negation(condition)
        return (
            fewer != every
            and is_always_true(self._system, never, fewer)
            and not is_always_true(self._system, never, every)
        )

    def _is_out_of_range(self, left: Expression) -> bool:
        """Return whether the generated test fails that the parameters of an instance are in their sets."""
        generated = (part for part in conjuncts(left) if part.span is None and constant_truth(part) is None)
        return any(value_given(self._system, part, {}) is False for part in generated)

    def _is_declared(self, variable: str) -> bool:
        return self._system.variable(variable).role in {"variable", "shared"}


def truth_of(formula: Formula, is_false: Callable[[Expression], bool]) -> bool | None:
    """Return the value that a temporal formula has in every run, given which state formulas are always false."""
    if isinstance(formula, Atom):
        if is_false(formula.condition):
            return False
        return True if is_false(negation(formula.condition)) else None
    truths = [truth_of(operand, is_false) for operand in formula.operands]
    match formula.operator:
        case "always" | "eventually" | "until":
            return truths[-1]
        case "not":
            return None if truths[0] is None else not truths[0]
        case "implies" | "~>" if truths[0] is False or truths[1]:
            return True
        case "and" | "or" as operator:
            decisive = operator == "or"
            if decisive in truths:
                return decisive
            return None if None in truths else not decisive
        case _:
            return None


def restricted(system: System, rules: Sequence[Rule], omitted: Collection[Side]) -> System:
    """Return a system with only these rules, without the `omitted` branches and those that a constant excludes."""

    def pruned(effect: Effect) -> Effects | None:
        match effect:
            case If(test, then, otherwise, branch):
                truth = constant_truth(test)
                then = () if truth is False or (branch, False) in omitted else map_effects(then, pruned)
                otherwise = () if truth is True or (branch, True) in omitted else map_effects(otherwise, pruned)
                return (replace(effect, then=then, otherwise=otherwise),)
            case ForEach(_, over, _) if is_nobody(over):
                return ()
        return None

    kept = tuple(replace(rule, body=map_effects(rule.body, pruned)) for rule in rules)
    return replace(system, initial=map_effects(system.initial, pruned), rules=kept)


def _sides_in(effects: Effects) -> Iterator[tuple[Side, Expression]]:
    for effect in effects_in(effects):
        if isinstance(effect, If) and effect.branch is not None:
            yield (effect.branch, False), effect.test
            yield (effect.branch, True), negation(effect.test)


def _closed(rule: Rule, condition: Expression) -> Expression:
    """Return that some process satisfies a condition of a rule. Its other free names stay unknown."""
    for parameter in rule.parameters:
        if parameter.name == "self" and isinstance(parameter.over, Literal):
            return Quantified("exists", parameter.name, parameter.over, condition, BOOL)
    return condition


def _sends(system: System) -> bool:
    bodies = (system.initial, *(rule.body for rule in system.rules))
    return any(isinstance(effect, Note) and effect.kind == "sent" for body in bodies for effect in effects_in(body))
