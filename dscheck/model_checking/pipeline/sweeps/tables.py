"""Plans one table of a sweep, and assembles it from its finished rows."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from dscheck.base.diagnostics import Diagnostic, Severity, SpecError
from dscheck.base.property_kinds import KINDS, Claim
from dscheck.base.record import record
from dscheck.base.source import SourceFile
from dscheck.language import syntax
from dscheck.language.analysis import read_spec
from dscheck.language.checked import CheckedSpec
from dscheck.model_checking.model.added_faults import untried_faults
from dscheck.model_checking.model.plans import Plan, is_addressed_to, overlaps
from dscheck.model_checking.model.settings import full_key
from dscheck.model_checking.model.varied_values import with_sweep_advice
from dscheck.model_checking.pipeline.sweeps.bisection import Bisection, plan_bisection
from dscheck.model_checking.pipeline.sweeps.cells import accepts_any_end
from dscheck.model_checking.pipeline.sweeps.regression_check import regression_check
from dscheck.model_checking.pipeline.sweeps.rows import Origin, PlannedRow, origin_of, plan_rows
from dscheck.model_checking.verdicts.expectations import depth_bound
from dscheck.results.sweep import AS_WRITTEN, SweepRow, SweepTable, suggested_violation

_MAX_WARNINGS = 20


@record
class PlannedTable:
    """A table before its searches. `heading` has what does not depend on them. Without rows, `origin` is None.

    With a `bisection`, the rows are only the ends of its range.
    """

    heading: SweepTable
    origin: Origin | None = None
    rows: Sequence[PlannedRow] = ()
    bisection: Bisection | None = None


def plan_table(
    source: SourceFile,
    check: str | None,
    fixed: Mapping[str, str],
    varied: Mapping[str, str],
    bisected: Mapping[str, str],
) -> PlannedTable:
    """Read a spec and plan its rows. Errors become the diagnostics of a table without rows.

    `bisected` has at most one key, with its range.
    """
    heading = SweepTable(source.path, check, replace(source, referenced=()))
    try:
        checked = read_spec(source)
        timings = [name for name, block in checked.blocks.items() if isinstance(block, syntax.Timing)]
        if not checked.processes and not checked.properties and check not in timings:
            remedy = "evaluate its schedules with `dscheck check`"
            if timings:
                remedy = f"name a timing block, as in `{source.path}::{timings[0]}`; they are {', '.join(timings)}"
            empty = Diagnostic("", "this spec has no protocol to sweep", help=remedy, severity=Severity.WARNING)
            return PlannedTable(replace(heading, diagnostics=(empty,)))
        fixed = _without_check_name(checked, check, fixed)
        varied = _without_check_name(checked, check, varied)
        bisection = None
        if bisected:
            ((key, text),) = _without_check_name(checked, check, bisected).items()
            _require_unset(checked, key, (*fixed, *varied))
            origin = origin_of(checked, check, fixed, {**varied, key: text})
            bisection = plan_bisection(origin, varied, key, text)
            heading = replace(heading, bisected=full_key(checked, key))
            rows = [bisection.row_at(place) for place in bisection.ends()]
        else:
            origin = origin_of(checked, check, fixed, varied)
            rows = plan_rows(origin, varied)
    except SpecError as error:
        shown = error.source if error.source.text else source
        diagnostics = tuple(
            with_sweep_advice(one, source.path, fixed, check or "", varied) for one in error.diagnostics
        )
        return PlannedTable(replace(heading, source=shown, diagnostics=diagnostics))
    return table_with_rows(PlannedTable(heading, origin, bisection=bisection), rows)


def _require_unset(checked: CheckedSpec, key: str, others: Sequence[str]) -> None:
    for other in others:
        if overlaps(checked, key, other):
            remedy = "give each setting only one of `--set`, `--vary` and `--bisect`"
            error = Diagnostic("", f"--bisect {key}: the command line also sets `{other}`", help=remedy)
            raise SpecError(checked.source, (error,))


def table_with_rows(table: PlannedTable, rows: Sequence[PlannedRow]) -> PlannedTable:
    """Return the table with these rows instead of its own, and with the heading that describes them."""
    origin, heading = table.origin, table.heading
    assert origin is not None
    checked = origin.checked
    bases = [row for row in rows if row.heading.fault in {"", AS_WRITTEN}]
    keys = tuple(dict.fromkeys(key for row in bases for key in row.heading.settings))
    warnings = checked.warnings[:_MAX_WARNINGS]
    heading = replace(heading, keys=keys, diagnostics=warnings, accepts_any_end=accepts_any_end(checked))
    valid = [row for row in bases if not row.errors]
    if valid:
        heading = _described(heading, origin, valid, rows)
    return replace(table, heading=heading, rows=rows)


def _without_check_name(checked: CheckedSpec, check: str | None, settings: Mapping[str, str]) -> dict[str, str]:
    """Accept `safe.N` for `N`, as `dscheck check` needs it to override a setting of the check `safe`."""
    name = (check or "").partition("[")[0]
    return {
        key.removeprefix(f"{name}.") if name in checked.blocks or is_addressed_to(checked, name, key) else key: value
        for key, value in settings.items()
    }


def _described(
    heading: SweepTable, origin: Origin, valid: Sequence[PlannedRow], rows: Sequence[PlannedRow]
) -> SweepTable:
    """Add what the cells of a table mean, and what it leaves out."""
    checked = origin.checked
    plan = origin.plan(valid[0].varied)
    shared = {
        key: value
        for key, value in valid[0].shown.items()
        if key != "only"
        and all(row.shown.get(key) == value for row in valid)
        and not any(overlaps(checked, key, other) for other in heading.keys)
    }
    if origin.block is not None:
        return replace(heading, settings=shared)
    not_tried: list[str] = []
    if valid[0].heading.fault:
        added = {key for row in rows for key in row.heading.settings}
        not_tried += untried_faults(checked, plan.configuration, added)
    return replace(
        heading,
        settings=shared,
        scope=tuple(_scope(checked, plan)),
        not_tried=tuple(not_tried),
        diagnostics=(*_unused_parameters(checked, plan), *heading.diagnostics),
    )


def _scope(checked: CheckedSpec, plan: Plan) -> Iterator[str]:
    if plan.every:
        yield f"`holds` is a proof for every {' and '.join(plan.every)}, which covers only invariants"
    if (depth := depth_bound(plan.expectation)) is not None:
        yield f"the check is limited to runs of {depth} steps"
    if plan.prefix:
        yield f"runs start at the end of scenario {plan.prefix[-1].name.name}"
    for formula in plan.configuration.constraints:
        yield f"runs are limited by the constraint {checked.source.words(formula.span)}"


def _unused_parameters(checked: CheckedSpec, plan: Plan) -> Iterator[Diagnostic]:
    """Warn about each `param` of the command line that is in no block which proves an assumption."""
    cited = {assumption.because.name for assumption in checked.assumes if assumption.because}
    parameters = [key.split(".") for key in plan.configuration.parameters]
    used = {name for block, name in parameters if block in cited}
    for name in dict.fromkeys(name for _, name in parameters if name not in used):
        message = f"`{name}` has no effect on this table: no assumption cites its timing block"
        remedy = f"evaluate the block with `dscheck schedule --set {name}=…`"
        yield Diagnostic("", message, help=remedy, severity=Severity.WARNING)


def finished_table(table: PlannedTable, rows: Sequence[SweepRow], errors: Sequence[Diagnostic]) -> SweepTable:
    """Return the table with its rows, which are in the order of its plan.

    Args:
        table: The plan.
        rows: The results.
        errors: The internal errors and the reasons of refused rows. The latter are errors only if no row could run.
    """
    origin = table.origin
    if origin is None:
        return table.heading
    reported = [error for error in errors if error.is_fault]
    if all(row.refused or row.no_effect for row in rows):
        remedy = "vary values that the other settings allow"
        reason = rows[0].no_effect or rows[0].refused
        reported += errors[:1] or [Diagnostic("", f"no row could run: {reason}", help=remedy)]
    diagnostics = (*dict.fromkeys(reported), *table.heading.diagnostics)
    finished = replace(table.heading, rows=tuple(rows), diagnostics=diagnostics)
    if origin.block is not None:
        return finished
    cells = [cell for row in rows for cell in row.properties]
    checked_names = {cell.name for cell in cells} | {name for row in rows for name in row.not_applicable}
    omitted = [name for name in (*origin.checked.properties, "deadlock") if cells and name not in checked_names]
    has_final = origin.checked.final is not None and not table.heading.accepts_any_end
    return replace(
        finished,
        checks_progress=any(_notices_no_progress(cell.kind, has_final=has_final) for cell in cells),
        not_tried=(*omitted, *table.heading.not_tried),
        regression_check=_regression_check(origin, table.rows, finished),
    )


def _notices_no_progress(kind: str, *, has_final: bool) -> bool:
    return KINDS[kind].claim is Claim.LIVENESS or kind == "within" or (kind == "deadlock" and has_final)


def _regression_check(origin: Origin, planned: Sequence[PlannedRow], table: SweepTable) -> str:
    suggested = suggested_violation(table)
    if suggested is None:
        return ""
    number, cell = suggested
    return regression_check(origin, planned[number], cell)
