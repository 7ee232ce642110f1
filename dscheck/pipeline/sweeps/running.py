"""Runs the rows of a sweep on the free cores, and keeps the finished ones after Ctrl-C."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from threading import Event
from typing import NamedTuple, TypeVar

from dscheck.base.diagnostics import Diagnostic, Severity, SpecError
from dscheck.base.internal_errors import InternalErrorCollector
from dscheck.base.limits import LimitReached, guarded
from dscheck.base.options import CheckOptions
from dscheck.base.progress import Observer, quiet
from dscheck.base.record import mutable
from dscheck.engines.errors import PlaceError, usable_disk
from dscheck.engines.registry import UnknownEngine
from dscheck.host.parallel import run_in_parallel
from dscheck.language.inputs import sources
from dscheck.pipeline.sweeps.bisection import Bisection, Place, find_boundaries
from dscheck.pipeline.sweeps.cells import RowCheck, decide_row, unsearched_row
from dscheck.pipeline.sweeps.empty_variations import idle_constant_warnings
from dscheck.pipeline.sweeps.rows import Origin, PlannedRow, derived_budget_warnings, refused, with_derived_values
from dscheck.pipeline.sweeps.tables import PlannedTable, finished_table, plan_table, table_with_rows
from dscheck.pipeline.sweeps.timing_rows import evaluate_row, unevaluated_row
from dscheck.results.sweep import SweepReport, SweepRow, SweepTable
from dscheck.results.verdict import Caution
from dscheck.verdicts.block_results import ProofCache
from dscheck.verdicts.vacuity.unused_faults import why_never_used
from dscheck.version import version

DEFAULT_TIMEOUT = 10.0  # Seconds for all searches of one row.

RowObserver = Callable[[SweepTable, SweepRow], None]
"""Receives the heading of a table with each of its rows, in the order in which they finish."""


_Result = TypeVar("_Result")


class _FinishedRow(NamedTuple):
    row: SweepRow
    errors: tuple[Diagnostic, ...] = ()


def sweep_paths(
    paths: Sequence[Path | str],
    varied: Mapping[str, str],
    options: CheckOptions,
    *,
    bisected: Mapping[str, str] | None = None,
    observer: Observer = quiet,
    row_observer: RowObserver = lambda _table, _row: None,
    forked_workers: int = 0,
) -> SweepReport:
    """Sweep the specs in files, in directories and on standard input (`-`). If any input is invalid, none is searched.

    Args:
        paths: The inputs.
        varied: The values of each varied key, as for `--vary`. Without any, each row adds one fault.
        options: The checks to start from, the fixed settings and the limits of each row. With `is_brief`, the cells
            do not keep their counterexamples.
        bisected: One key with its range, as for `--bisect`. The rows then add no faults.
        observer: Receives the progress of searches.
        row_observer: Receives each finished row.
        forked_workers: The number of forked workers for small rows. It must be 0 if this process has other threads.

    Raises:
        PlaceError: The disk or the cluster cannot be used.
        UnknownEngine: No engine has the name in `options`.
    """
    planned = list(_plan_tables(paths, varied, bisected or {}, options))
    if any(one.severity is Severity.ERROR for table in planned for one in table.heading.diagnostics):
        return SweepReport(version(), tuple(table.heading for table in planned if table.heading.diagnostics))
    if options.native.cluster is not None:
        forked_workers = 0
    elif options.native.disk is not None:
        usable_disk(options.native.disk)
    options = replace(options, verdicts_only=True)
    stopped = Event()
    tables = []
    for table in planned:
        if table.origin is None:
            tables.append(table.heading)
            continue
        proofs = ProofCache(table.origin.checked, (), {})
        runner = _Runner(table.origin, table.heading, options, observer, row_observer, forked_workers, stopped, proofs)
        tables.append(_run_table(table, runner))
    return SweepReport(version(), tuple(tables))


def _plan_tables(
    paths: Sequence[Path | str], varied: Mapping[str, str], bisected: Mapping[str, str], options: CheckOptions
) -> Iterator[PlannedTable]:
    for source in sources(paths):
        if isinstance(source, tuple):
            path, diagnostic = source
            yield PlannedTable(SweepTable(path, None, diagnostics=(diagnostic,)))
            continue
        for check in dict.fromkeys(options.for_file(source.path).checks or (None,)):
            yield plan_table(source, check, options.constants, varied, bisected)


@mutable
class _Runner:
    """Runs the rows of one table. `stopped` is shared by all tables, and is set by Ctrl-C."""

    origin: Origin
    heading: SweepTable
    options: CheckOptions
    observer: Observer
    row_observer: RowObserver
    forked_workers: int
    stopped: Event
    proofs: ProofCache

    def run(self, rows: Sequence[PlannedRow]) -> list[_FinishedRow]:
        """Return the result of each row. After Ctrl-C, the remaining ones are unknown."""

        def work(number: int, observer: Observer = self.observer) -> _FinishedRow:
            finished = self._run_row(rows[number], observer)
            if finished.row.interrupted:
                self.stopped.set()
            return finished

        def speculate(number: int) -> _FinishedRow | None:
            """Run a row in a worker. One that takes long or has an internal error is left to the parent process."""
            self.stopped.clear()  # In a worker, only its own alarm on an earlier row can have set this.
            finished = work(number, quiet)
            if finished.row.interrupted or any(error.is_fault for error in finished.errors):
                self.proofs = ProofCache(self.origin.checked, (), {})  # The alarm may have interrupted a proof.
                return None
            return finished

        def announce(finished: _FinishedRow) -> None:
            if not finished.row.interrupted:
                self.row_observer(self.heading, finished.row)

        workers = 0 if self.stopped.is_set() else self.forked_workers
        return run_in_parallel(len(rows), work, speculate, workers, self.stopped, announce)

    def completing(self, task: Callable[[], _Result]) -> _Result:
        """Return the result of a short task between searches. Ctrl-C stops the sweep, but loses no finished row."""
        try:
            return task()
        except KeyboardInterrupt:
            self.stopped.set()
            return task()

    def _run_row(self, row: PlannedRow, observer: Observer) -> _FinishedRow:
        origin, heading = self.origin, row.heading
        if heading.refused or heading.no_effect:
            return _FinishedRow(heading, row.errors)
        options = replace(self.options, constants=origin.command_line(row.varied))
        check = RowCheck(origin.checked, origin.plan(row.varied), options, self.proofs, observer)

        def unknown(reason: str) -> SweepRow:
            if origin.block is None:
                return unsearched_row(check, heading, reason)
            return unevaluated_row(origin.checked, origin.block, options, heading, reason)

        if self.stopped.is_set():
            return _FinishedRow(replace(unknown("interrupted"), interrupted=True))
        internal_errors = InternalErrorCollector((SpecError, PlaceError, UnknownEngine))
        try:
            with internal_errors.catching(origin.checked.source, check.plan.line):
                if origin.block is not None:
                    return _FinishedRow(evaluate_row(origin.checked, origin.block, options, observer, heading))
                return _FinishedRow(_unless_never_used(decide_row(check, heading), row))
        except SpecError as error:
            row = refused(row, error)
            return _FinishedRow(row.heading, row.errors)
        return _FinishedRow(unknown("an internal error occurred"), tuple(internal_errors.errors))


def _run_table(table: PlannedTable, runner: _Runner) -> SweepTable:
    if table.bisection is None:
        results = runner.run(table.rows)
    else:
        table, results = _bisected(table, table.bisection, runner)
    rows = runner.completing(lambda: _with_variation_warnings(runner, table.rows, [one.row for one in results]))
    if runner.stopped.is_set() and not any(row.interrupted for row in rows):  # The exit code depends on the rows.
        rows[-1] = replace(rows[-1], interrupted=True)
    return finished_table(table, rows, [error for one in results for error in one.errors])


def _bisected(table: PlannedTable, bisection: Bisection, runner: _Runner) -> tuple[PlannedTable, list[_FinishedRow]]:
    """Return the table with the rows that a bisection has checked and with its boundaries, and the results."""
    planned: dict[Place, PlannedRow] = {}
    finished: dict[Place, _FinishedRow] = {}

    def run(places: Sequence[Place]) -> list[SweepRow]:
        rows = runner.completing(lambda: [bisection.row_at(place) for place in places])
        planned.update(zip(places, rows, strict=True))
        finished.update(zip(places, runner.run(rows), strict=True))
        return [finished[place].row for place in places]

    boundaries = tuple(find_boundaries(bisection, run))
    order = sorted(planned)
    rows = with_derived_values(runner.origin, [planned[place] for place in order])
    results = [
        _FinishedRow(replace(finished[place].row, derived=row.heading.derived), finished[place].errors)
        for place, row in zip(order, rows, strict=True)
    ]
    table = replace(table, heading=replace(table.heading, boundaries=boundaries))
    return runner.completing(lambda: table_with_rows(table, rows)), results


def _with_variation_warnings(runner: _Runner, planned: Sequence[PlannedRow], rows: list[SweepRow]) -> list[SweepRow]:
    """Add the warnings that take several rows to see."""
    origin = runner.origin
    if origin.block is not None:
        return rows
    idle: list[Caution] = []
    if not runner.stopped.is_set():
        with suppress(LimitReached), guarded(runner.options.limits):
            ran = [plan for plan, row in zip(planned, rows, strict=True) if row.properties]
            idle += idle_constant_warnings(origin, ran)
    return [
        replace(row, warnings=(*row.warnings, *derived_budget_warnings(origin, plan), *idle)) if row.properties else row
        for plan, row in zip(planned, rows, strict=True)
    ]


def _unless_never_used(decided: SweepRow, row: PlannedRow) -> SweepRow:
    """Withdraw the cells of a row if a complete search has shown that its fault occurs in no run."""
    for key in row.tested:
        if reason := why_never_used(key, decided.warnings):
            return replace(row.heading, no_effect=reason)
    return decided
