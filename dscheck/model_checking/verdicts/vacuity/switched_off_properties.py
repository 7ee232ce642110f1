"""Marks the properties that the constants of a check switch off, and doubts a check of which nothing else is left."""

import re
from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import replace
from functools import partial

from dscheck.base.property_kinds import Claim, Method
from dscheck.language import syntax
from dscheck.language.checked import CheckedSpec
from dscheck.language.syntax.traversal import walk
from dscheck.model_checking.model.analysis.folding import constant_truth
from dscheck.model_checking.model.analysis.read_sets import read_by
from dscheck.model_checking.model.expressions import Apply, Connective, Expression, Let, Quantified
from dscheck.model_checking.model.lowering.context import BOOL, FALSE, TRUE, negation
from dscheck.model_checking.model.plans import Plan
from dscheck.model_checking.model.system import Instance, Property, Refinement, Rule, System, TimeLimit
from dscheck.model_checking.verdicts.vacuity.case_split import value_given
from dscheck.model_checking.verdicts.vacuity.switches import Switches, truth_of
from dscheck.model_checking.verdicts.vacuity.triggers import switched_on
from dscheck.results.spec_doubts import SpecDoubt
from dscheck.results.verdict import PASSES, Caution, PropertyResult, doubt

_STEP_KINDS = frozenset({"action", "arrival", "quorum", "timeout"})


def with_switched_off(
    system: System,
    results: Sequence[PropertyResult],
    warnings: Sequence[Caution],
    never_true: Collection[tuple[str, str]] = (),
) -> tuple[PropertyResult, ...]:
    """Mark the results that hold because of the constants alone, unless a doubt names another cause.

    Args:
        system: The system of the check.
        results: Those of its properties.
        warnings: The doubts so far.
        never_true: The premises that the search never found true, by property and text.
    """
    held = {result.name for result in results if result.outcome in PASSES}
    held -= {name for warning in warnings for name in warning.concerns}
    suspects = {name for name, _ in never_true}
    switches = Switches(system)
    off = {
        prop.name
        for prop in system.properties
        if prop.name in held
        and (
            is_plainly_off(system, prop) or (prop.name in suspects and _has_only_false_premises(system, switches, prop))
        )
    }
    return tuple(replace(result, switched_off=True) if result.name in off else result for result in results)


def is_plainly_off(system: System, prop: Property) -> bool:
    """Return whether a property asserts nothing, whatever its variables are. A lemma about constants is not off."""
    if prop.claim is Claim.WITNESS or prop.method is Method.PROBABILITIES or prop.kind == "assumption":
        return False
    if prop.kind == "final" and not prop.text:
        return False
    if prop.limit is not None:
        return value_given(system, prop.condition, {}) is False
    if prop.claim is Claim.LIVENESS or isinstance(prop.origin, TimeLimit):
        instances = instances_of(prop)
        if not instances:
            return 0 in system.processes.values()
        return all(_is_instance_off(one, partial(_is_plainly_false, system)) for one in instances)
    formula = prop.declared or prop.condition
    return prop.origin is None and _is_plainly_false(system, negation(formula)) and bool(read_by(system, formula))


def instances_of(prop: Property) -> tuple[Instance, ...]:
    """Return the instances of a liveness property, or of a `~>` with `within`."""
    return prop.origin.instances if isinstance(prop.origin, TimeLimit) else prop.instances


def variables_of(system: System, prop: Property) -> frozenset[str]:
    """Return the variables that the text of a property reads."""
    instances = prop.declared_instances or instances_of(prop)
    mapping = prop.origin.mapping if isinstance(prop.origin, Refinement) else None
    atoms = tuple(atom for instance in instances for atom in instance.atoms)
    return read_by(system, (prop.declared or prop.condition, prop.limit, mapping, atoms))


def _is_instance_off(instance: Instance, is_false: Callable[[Expression], bool]) -> bool:
    if instance.formula is not None:
        return truth_of(instance.formula, is_false) is True
    return is_false(instance.left) or is_false(negation(instance.right))


def _is_plainly_false(system: System, formula: Expression) -> bool:
    """A negation counts only if its operand asserts nothing. So `a implies up(p)` is not off where nothing crashes."""
    if isinstance(formula, Apply) and formula.operator == "not":
        formula = _is_asserted(system, formula.arguments[0])
    return constant_truth(formula) is False or value_given(system, formula, {}) is False


def _has_only_false_premises(system: System, switches: Switches, prop: Property) -> bool:
    """Return whether all that a property asserts follows a left side that is switched off."""
    if instances := instances_of(prop):
        return all(_is_instance_off(one, switches.falsify) for one in instances)
    if prop.limit is not None:
        return switches.falsify(prop.condition)
    return prop.origin is None and switches.falsify(_is_asserted(system, prop.declared or prop.condition))


def _is_asserted(system: System, formula: Expression) -> Expression:
    """Return the condition under which some part of a formula is evaluated that is no left side."""
    match formula:
        case Quantified("forall", name, over, body):
            return Quantified("exists", name, over, _is_asserted(system, body), BOOL)
        case Let(name, value, body):
            return Let(name, value, _is_asserted(system, body), BOOL)
        case Connective("and", left, right):
            return Connective("or", _is_asserted(system, left), _is_asserted(system, right), BOOL)
        case Connective("implies", left, right):
            return Connective("and", left, _is_asserted(system, right), BOOL)
        case Connective("or", left, right):
            return Connective("and", _is_asserted(system, left), _is_asserted(system, right), BOOL)
        case _:
            return FALSE if constant_truth(formula) and _names_constant(system, formula) else TRUE


def _names_constant(system: System, formula: Expression) -> bool:
    words = re.findall(r"\w+", system.source.words(formula.span)) if formula.span else []
    return any(word in system.settings for word in words)


def all_switched_off(
    checked: CheckedSpec, plan: Plan, system: System, results: Sequence[PropertyResult]
) -> Iterator[Caution]:
    """Doubt a check whose constants switch off every property that it selects, or every step."""
    remedy = SpecDoubt.ALL_SWITCHED_OFF.statement
    off = [result.name for result in results if result.switched_off]
    if off and all(prop.name in off for prop in system.properties if _is_stated(prop)):
        asks_for_assertions = plan.configuration.only is None and _has_assertions(checked)
        if not asks_for_assertions:
            text = f"the constants of this check switch off every property: {', '.join(off)}"
            yield doubt(SpecDoubt.ALL_SWITCHED_OFF, text, plan.line, remedy, off)
            return
    if checked.scenarios and not (plan.line or checked.properties or checked.final):
        return  # The file asks only about its scenarios, which have their own constants.
    if has_only_rules(checked, system) and not any(map(is_step, switched_on(system))):
        yield doubt(SpecDoubt.ALL_SWITCHED_OFF, "the constants of this check switch off every step", plan.line, remedy)


def is_step(rule: Rule) -> bool:
    """Return whether a rule is an action or a handler of the spec."""
    return rule.kind in _STEP_KINDS and rule.span is not None


def has_only_rules(checked: CheckedSpec, system: System) -> bool:
    """Return whether the spec has actions or handlers, and neither a hook nor a scenario does anything beside them."""
    has_hooks = any(info.hooks for info in checked.processes.values())
    return any(map(is_step, system.rules)) and not has_hooks and not system.starts_midway


def _is_stated(prop: Property) -> bool:
    """Return false for assumptions, for the default `final`, and for `final: true`."""
    if prop.kind == "final":
        return bool(prop.text) and constant_truth(prop.declared or prop.condition) is not True
    return prop.kind not in {"assumption", "release"}


def _has_assertions(checked: CheckedSpec) -> bool:
    return any(isinstance(node, syntax.Assert) for node in walk(checked.spec))
