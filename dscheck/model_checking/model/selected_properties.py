"""Plans that ask about some properties of a check, whatever it expects."""

from collections.abc import Collection
from dataclasses import replace

from dscheck.base.diagnostics import Diagnostic, SpecError
from dscheck.base.wording import hint
from dscheck.language import syntax
from dscheck.language.assumptions import assumption_name
from dscheck.language.checked import CheckedSpec
from dscheck.language.configuration import IMPLICIT
from dscheck.model_checking.model.plans import Plan

DEADLOCK = "deadlock"


def selected_kinds(checked: CheckedSpec, plan: Plan) -> dict[str, str]:
    """Return the kind of each declared property that a plan checks, by its name in a result. `deadlock` comes last."""
    only = plan.configuration.only
    tight = {item.bound.name for item in checked.tights}
    kinds: dict[str, str] = {}
    for name, declaration in checked.properties.items():
        if only is None or name in only:
            kinds[name] = syntax.kind_of(declaration)
            if name in tight:
                kinds[f"tight {name}"] = "tight"
    if plan.configuration.deadlock:
        kinds.setdefault(DEADLOCK, DEADLOCK)
    return kinds


def built_in_names(checked: CheckedSpec) -> frozenset[str]:
    """Return the run-time errors and the assumptions. Every search checks these, as `only` cannot name them."""
    return frozenset((*IMPLICIT, *map(assumption_name, checked.assumes)))


def narrowed(checked: CheckedSpec, plan: Plan, names: Collection[str]) -> Plan:
    """Return a plan that checks only these properties, and stops at a violation of one. A limit on the depth stays."""
    only = frozenset(name.removeprefix("tight ") for name in names).intersection(checked.properties)
    configuration = replace(plan.configuration, only=only, deadlock=DEADLOCK in names)
    return _awaiting(replace(plan, configuration=configuration), names)


def _awaiting(plan: Plan, names: Collection[str]) -> Plan:
    within = plan.expectation.within if isinstance(plan.expectation, syntax.ExpectHolds) else None
    return replace(plan, expectation=syntax.ExpectHolds(within), awaited=frozenset(names))


def for_one_property(checked: CheckedSpec, plan: Plan, name: str) -> Plan:
    """Return the plan of `check --property`.

    Raises:
        SpecError: The spec has no such property.
    """
    if name in built_in_names(checked) and name not in checked.properties:
        return _awaiting(plan, [name])  # The formula of any selected property may be what fails.
    everything = replace(plan, configuration=replace(plan.configuration, only=None, deadlock=True))
    declared = list(selected_kinds(checked, everything))
    if name not in declared:
        remedy = hint(name, [*declared, *built_in_names(checked)], f"the properties are {', '.join(declared)}")
        raise SpecError(
            checked.source, (Diagnostic("DS0208", f"--property: there is no property `{name}`", help=remedy),)
        )
    return narrowed(checked, plan, [name])
