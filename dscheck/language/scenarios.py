"""Validates scenarios, and the `constraint` and `from` clauses of checks."""

from dataclasses import replace

from dscheck.language import syntax
from dscheck.language.configuration import check_property_name
from dscheck.language.scopes import PROPERTY, Context
from dscheck.language.typechecking.expectations import check_condition


def check_scenarios(ctx: Context) -> None:
    """Check the formulas and names in all scenarios and clauses."""
    scenarios = ctx.declarations.scenarios
    for check in ctx.declarations.checks.values():
        _check_start(ctx, check.start, list(scenarios))
        for constraint in check.constraints:
            check_condition(ctx.at(PROPERTY), constraint.condition)
    for position, scenario in enumerate(scenarios.values()):
        _check_start(ctx, scenario.start, list(scenarios)[:position])
        for line in scenario.lines:
            match line:
                case syntax.Expect(condition):
                    check_condition(ctx.at(replace(PROPERTY, names_processes=True)), condition)
                case syntax.ScenarioViolates(name) if name.name != "deadlock":
                    check_property_name(ctx, name.name, name.span, implicit=True)


def _check_start(ctx: Context, start: syntax.Identifier | None, allowed: list[str]) -> None:
    if start is None or start.name in allowed:
        return
    if start.name in ctx.declarations.scenarios:
        message = "a scenario can only continue one that is declared before it"
        ctx.findings.error("DS0520", message, start.span, "not declared yet", advice="reorder the scenarios")
    else:
        advice = f"declare it with `scenario {start.name}:`"
        ctx.findings.unknown(
            "DS0520", f"unknown scenario `{start.name}`", start.name, start.span, allowed, advice=advice
        )
