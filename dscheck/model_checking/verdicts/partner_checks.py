"""Compares a counterexample with a partner: a check with other constants that expects the same property to hold."""

import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import islice

from dscheck.base.diagnostics import SpecError
from dscheck.base.explanation_errors import explaining
from dscheck.base.limits import LimitReached, guarded
from dscheck.base.options import CheckOptions, Limits
from dscheck.base.record import record
from dscheck.language import syntax
from dscheck.language.checked import CheckedSpec
from dscheck.language.inputs import overrides_of
from dscheck.model_checking.explanations.contrast import Comparison, compare
from dscheck.model_checking.model.constants import EnumValue, NotConstantError, evaluate_constant
from dscheck.model_checking.model.plans import Plan, plans_of
from dscheck.model_checking.model.settings import configure
from dscheck.model_checking.model.system import System
from dscheck.model_checking.search.exploration import Violation
from dscheck.model_checking.verdicts.counterexamples import violating_run
from dscheck.model_checking.verdicts.expectations import depth_bound
from dscheck.model_checking.verdicts.finite_refutations import finite_part
from dscheck.results.counterexample import Contrast
from dscheck.results.verdict import CheckResult

_MAX_DIFFERENCES = 3
_MAX_PARTNERS = 8  # A sweep may have thousands of members.
_TIME_BUDGET = Limits(timeout=3)  # CPU time. A partner's constants may give far more initial states or arguments.


@record
class ViolatedCheck:
    """A check that has counterexamples. `lower` is the function that made its system from its plan."""

    checked: CheckedSpec
    plan: Plan
    system: System
    options: CheckOptions
    lower: Callable[[CheckedSpec, Plan], System]


def with_contrasts(check: ViolatedCheck, result: CheckResult, violations: Sequence[Violation]) -> CheckResult:
    """Add a contrast to each counterexample that has one. `violations` are in the order of the counterexamples."""
    runs = list(result.counterexamples)
    with explaining(), suppress(LimitReached), guarded(_TIME_BUDGET, time.process_time):
        for number, violation in enumerate(violations):
            runs[number] = replace(runs[number], contrast=_contrast(check, violation))
    return replace(result, counterexamples=tuple(runs))


def _contrast(check: ViolatedCheck, violation: Violation) -> Contrast | None:
    """Compare a violation with the first partner under whose constants some step differs."""
    system = violation.drift_free or check.system
    for partner in islice(_partners(check, violation), _MAX_PARTNERS):
        variant = _variant(check, partner, is_drift_free=violation.drift_free is not None)
        if variant is None:
            continue
        run = violating_run(system, violation if violation.refuted_after is None else finite_part(violation))
        comparison = compare(system, run, violation.property, variant)
        if comparison.differences and _is_relevant(check.plan, partner, comparison):
            constants = {name: variant.settings[name] for name in _adopted_constants(check.plan, partner)}
            shown = comparison.most_telling(_MAX_DIFFERENCES)
            return Contrast(partner.name, constants, shown, len(comparison.differences) - len(shown))
    return None


def _partners(check: ViolatedCheck, violation: Violation) -> Iterator[Plan]:
    """Yield one partner for each set of constants: switches before numbers, and then the fewest differences."""

    def distance(partner: Plan) -> tuple[bool, int, int]:
        names = _adopted_constants(check.plan, partner)
        settings = partner.configuration.shown().items() ^ check.plan.configuration.shown().items()
        return not _is_switch(partner, names[0]), len(names), len(settings)

    holding = [
        plan
        for plan in _declared_plans(check)
        if _expects_to_hold(check.checked, plan, violation) and _has_same_sizes(check, plan)
    ]
    # Where the check's own constants are expected to hold too, the network or the faults make the difference.
    harmless = {_environment(plan) for plan in holding if not _adopted_constants(check.plan, plan)}
    harmless.discard(_environment(check.plan))
    partners = (plan for plan in holding if _adopted_constants(check.plan, plan) and _environment(plan) not in harmless)
    seen = set()
    for partner in sorted(partners, key=distance):
        values = partner.configuration.constants
        constants = tuple((name, values[name]) for name in _adopted_constants(check.plan, partner))
        if constants not in seen:
            seen.add(constants)
            yield partner


def _is_relevant(plan: Plan, partner: Plan, comparison: Comparison) -> bool:
    """Return false for a partner that seems to be just another configuration, such as one with two requests.

    If both checks are expected to hold, they probably share the bug. A partner that has other numbers, and lacks a
    fault or network setting of the check, probably holds because of that setting.
    """
    is_unexpected = isinstance(plan.expectation, syntax.ExpectHolds)
    if _is_switch(plan, _adopted_constants(plan, partner)[0]):
        return comparison.is_averted is not False or not is_unexpected
    lacking = {one.name for one in plan.overrides if "." in one.name} - {one.name for one in partner.overrides}
    return bool(comparison.is_averted) or not (is_unexpected or lacking)


def _environment(plan: Plan) -> frozenset[tuple[str, str]]:
    """Return the settings of the network, faults, timers and clocks."""
    return frozenset((key, value) for key, value in plan.configuration.shown().items() if "." in key)


def _declared_plans(check: ViolatedCheck) -> Iterator[Plan]:
    """Yield the checks of the spec, also without `--set`, which may be what breaks the property."""
    if not check.checked.checks:
        return
    with suppress(SpecError):  # The settings of a check that is not selected may be invalid.
        yield from plans_of(check.checked, overrides_of(check.options.constants))
    if check.options.constants:
        with suppress(SpecError):
            yield from plans_of(check.checked, {})


def _expects_to_hold(checked: CheckedSpec, plan: Plan, violation: Violation) -> bool:
    if not isinstance(plan.expectation, syntax.ExpectHolds):
        return False
    depth = depth_bound(plan.expectation)
    if depth is not None and depth < violation.length:
        return False
    if violation.kind == "deadlock":
        return plan.configuration.deadlock
    only = plan.configuration.only
    return only is None or violation.property in only or violation.property not in checked.properties


def _has_same_sizes(check: ViolatedCheck, plan: Plan) -> bool:
    sizes = {name: info.declaration.size for name, info in check.checked.processes.items()}
    constants = {
        **plan.configuration.constants,
        **{name: check.plan.configuration.constants[name] for name in plan.every},
    }
    try:
        return all(
            size is None or evaluate_constant(size, constants) == check.system.processes[name]
            for name, size in sizes.items()
        )
    except NotConstantError:
        return False


def _is_switch(plan: Plan, constant: str) -> bool:
    return isinstance(plan.configuration.constants[constant], bool | EnumValue)


def _adopted_constants(plan: Plan, partner: Plan) -> list[str]:
    """Return the constants that the checks set differently. Beside a switch, numbers are taken to be mere bounds."""
    overridden = {override.name for override in (*plan.overrides, *partner.overrides)} - {*partner.every}
    values = partner.configuration.constants
    names = [name for name, own in plan.configuration.constants.items() if name in overridden and own != values[name]]
    return [name for name in names if _is_switch(plan, name)] or names


def _variant(check: ViolatedCheck, partner: Plan, *, is_drift_free: bool) -> System | None:
    """Lower the check with a partner's constants, but its own network, faults and scenario. None if that fails."""
    plan = check.plan
    names = _adopted_constants(plan, partner)
    kept = (override for override in plan.overrides if override.name not in names)
    adopted = (override for override in partner.overrides if override.name in names)
    mixed, _ = configure(check.checked, (*kept, *adopted))
    if mixed is None or any(mixed.constants[name] != partner.configuration.constants[name] for name in names):
        return None
    configuration = replace(plan.configuration, constants=mixed.constants, durations=mixed.durations)
    plan = replace(plan, configuration=configuration)
    try:
        variant = check.lower(check.checked, plan.without_drift() if is_drift_free else plan)
    except SpecError:
        return None
    return variant if variant.processes == check.system.processes else None
