"""Lowers a check to its transition system, as it is written or at drift 0."""

from dscheck.base.diagnostics import SpecError
from dscheck.language import syntax
from dscheck.language.checked import CheckedSpec
from dscheck.model_checking.model.lower import lower
from dscheck.model_checking.model.plans import Plan
from dscheck.model_checking.model.system import System
from dscheck.model_checking.semantics.constant_tables import with_evaluated_tables
from dscheck.model_checking.verdicts.running_check import RunningCheck
from dscheck.model_checking.verdicts.vacuity.implicit_premises import with_implicit_premises


def lower_plan(checked: CheckedSpec, plan: Plan) -> System:
    """Lower a check to its transition system, which starts after the steps of its `from` scenario if it has one."""
    system = with_evaluated_tables(lower(checked, plan.configuration))
    if plan.scenario is not None or plan.prefix:
        from dscheck.model_checking.verdicts.scenarios.replay import prepare

        system = prepare(checked, plan, system)
    may_warn = isinstance(plan.expectation, syntax.ExpectHolds) and plan.scenario is None and not plan.every
    return with_implicit_premises(system) if may_warn else system


def lower_without_drift(check: RunningCheck) -> System | None:
    """Lower a check at drift 0. Return None if it has no drift, or starts from a scenario that needs one."""
    if not check.plan.configuration.durations.drift:
        return None
    try:
        return lower_plan(check.checked, check.plan.without_drift())
    except SpecError:
        return None
