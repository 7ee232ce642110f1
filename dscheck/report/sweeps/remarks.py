"""The sentences below a table: what its marks mean, why cells are unknown, and what its passes rest on."""

from collections.abc import Callable, Iterable, Iterator, Sequence

from dscheck.base.fault_kinds import NETWORK_FAULTS
from dscheck.base.wording import listed
from dscheck.report.sweeps.grids import (
    CRASHED_MARK,
    RESTART_MARK,
    WARNING_MARK,
    Column,
    has_warning,
    is_crossed,
    row_name,
    why_not_run,
)
from dscheck.report.text.assumptions import Qualifier
from dscheck.results.sweep import SweepCell, SweepRow, SweepTable, suggested_violation
from dscheck.results.verdict import Outcome

_MAX_ROWS = 3  # That a remark names.
_MAX_VARIABLES = 8
_MAX_EQUAL_KEYS = 8  # Remarks with one key. The JSON report has all.
_STOPPING_FAULTS = ("faults.", *(f"network.{name}" for name, kind in NETWORK_FAULTS.items() if kind.withholds_messages))


def remarks_of(table: SweepTable, columns: Sequence[Column]) -> Iterator[Qualifier]:
    """Yield the remarks on a table that has rows, given the columns that it shows."""
    yield from (Qualifier("scope", text) for text in table.scope)
    if is_crossed(table):  # A crossed grid has no room for the reasons.
        yield from _by_text("not run", table, lambda row: filter(None, [why_not_run(row)]))
    yield from _by_text("error", table, _run_time_errors)
    yield from _by_text("violated", table, _violations_without_runs)
    yield from _by_text("unknown", table, _reasons_for_unknown)
    yield from _by_text("n/a", table, _not_applicable)
    yield from _by_text("assumes", table, lambda row: _beyond_scope(table, row), _has_pass)
    yield from _by_text(f"warning{WARNING_MARK}", table, lambda row: _warnings(row, is_remark=False), _has_pass)
    yield from _by_text("remark", table, lambda row: _warnings(row, is_remark=True), _has_pass)
    yield from _by_text("note", table, lambda row: row.notes, _has_pass)
    if table.not_tried:
        yield Qualifier("not tried", ", ".join(table.not_tried))
    if any(row.properties for row in table.rows):
        yield from (Qualifier("", text) for text in _footnotes(table, columns))


def _has_pass(row: SweepRow) -> bool:
    return any(cell.outcome in {Outcome.HOLDS, Outcome.HOLDS_WITHIN} and not cell.is_goal for cell in row.properties)


def _beyond_scope(table: SweepTable, row: SweepRow) -> Iterator[str]:
    return (assumption for assumption in row.assumptions if assumption not in table.scope)


def _by_text(
    key: str,
    table: SweepTable,
    texts_of: Callable[[SweepRow], Iterable[str]],
    concerns: Callable[[SweepRow], bool] = lambda row: bool(row.properties),
) -> Iterator[Qualifier]:
    """Yield each text once. It names its rows, unless all rows have it that such a remark `concerns`."""
    rows_by_text: dict[str, list[SweepRow]] = {}
    for row in table.rows:
        for text in texts_of(row):
            rows_by_text.setdefault(text, []).append(row)
    general = [row for row in table.rows if concerns(row)]
    for text, rows in list(rows_by_text.items())[:_MAX_EQUAL_KEYS]:
        names = listed((row_name(table, row) for row in rows), _MAX_ROWS)
        yield Qualifier(key, text if rows == general and len(rows) > 1 else f"{text} [{names}]")
    if len(rows_by_text) > _MAX_EQUAL_KEYS:
        yield Qualifier(key, f"and {len(rows_by_text) - _MAX_EQUAL_KEYS:,} more, which --format json lists")


def _run_time_errors(row: SweepRow) -> Iterator[str]:
    yield from (cell.note for cell in row.properties if cell.kind == "failure" and cell.outcome is Outcome.VIOLATED)


def _violations_without_runs(row: SweepRow) -> Iterator[str]:
    for cell in row.properties:
        if cell.outcome is Outcome.VIOLATED and cell.note and cell.kind != "failure" and not cell.is_goal:
            yield f"{cell.name}: {cell.note}"


def _reasons_for_unknown(row: SweepRow) -> Iterator[str]:
    unknown = [cell for cell in row.properties if cell.outcome is Outcome.UNKNOWN]
    shown = [cell for cell in unknown if cell.kind != "failure"]
    if shown:
        yield from dict.fromkeys(cell.note for cell in shown)
    elif unknown:
        yield f"whether there are further run-time errors: {unknown[0].note}"


def _not_applicable(row: SweepRow) -> Iterator[str]:
    names_by_reason: dict[str, list[str]] = {}
    for name, reason in row.not_applicable.items():
        names_by_reason.setdefault(reason, []).append(name)
    yield from (f"{', '.join(names)}: {reason}" for reason, names in names_by_reason.items())


def _warnings(row: SweepRow, *, is_remark: bool) -> Iterator[str]:
    for warning in row.warnings:
        if (warning.kind == "remark") == is_remark:
            yield warning.text + (f" (line {warning.line})" if warning.line else "")


def _footnotes(table: SweepTable, columns: Sequence[Column]) -> Iterator[str]:
    cells = [cell for column in columns for cell in column.cells if cell]
    if any(cell.reads_crashed for cell in cells):
        yield (
            f"{CRASHED_MARK} The violation reads a crashed process. If such a process does not count, "
            "the property lacks `up(p)`."
        )
    if any(map(has_warning, table.rows)):
        yield f"{WARNING_MARK} The row may have examined too little; see the warnings."
    if causes := " ".join(_restart_causes(cells)):
        yield f"{RESTART_MARK} A restart may hide a violation. {causes}"
    if any(cell.lower_bound is not None for cell in cells):
        yield "<= A shorter run may exist; `check --property NAME --search bfs` finds a shortest one."
    if _has_stopping_faults(table):
        yield from _unnoticed_standstill(table)
    if table.bisected:
        yield f"No other value of {table.bisected} was checked, and a property may change more than once."
    if table.rows[0].fault:
        yield "Each row adds one fault to these settings. A larger instance may tolerate less."


def _restart_causes(cells: Sequence[SweepCell]) -> Iterator[str]:
    if reset := dict.fromkeys(name for cell in cells for name in cell.reset_by_restart):
        yield (
            f"It resets {listed(reset, _MAX_VARIABLES)}: declare real state `durable`, "
            "and a record of what happened `ghost`."
        )
    if idle := dict.fromkeys(name for cell in cells for name in cell.idle_after_restart):
        yield f"Without `on recover`, it does not repeat the sends and timers in `on start` of {', '.join(idle)}."


def _unnoticed_standstill(table: SweepTable) -> Iterator[str]:
    if timers := dict.fromkeys(name for row in table.rows for name in row.endless_timers):
        subject = f"{', '.join(timers)} may restart {'itself' if len(timers) == 1 else 'themselves'}"
        yield (
            f"{subject}, so a fault that stops all progress may leave no deadlock. To notice it, add a liveness "
            "property such as `eventually done: …`."
        )
    elif not table.checks_progress:
        yield "No liveness property or `final:` is checked, so a fault that stops all progress counts as tolerated."


def _has_stopping_faults(table: SweepTable) -> bool:
    keys = (*table.settings, *(key for row in table.rows for key in (*row.settings, *row.derived)))
    return any(key.startswith(_STOPPING_FAULTS) for key in keys)


def next_steps(table: SweepTable) -> Iterator[Qualifier]:
    """Yield the command for a violated or else unknown cell, and the check that keeps that violation."""
    cells = [cell for row in table.rows for cell in row.properties]
    _, violation = suggested_violation(table) or (None, None)
    unknown = next((cell for cell in cells if cell.outcome is Outcome.UNKNOWN), None)
    if cell := violation or unknown:
        yield Qualifier("next", cell.replay)
    if table.regression_check:
        yield Qualifier("to keep", table.regression_check)
