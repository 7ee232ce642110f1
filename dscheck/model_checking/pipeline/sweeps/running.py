"""Runs the rows of a sweep in the pool, and keeps the finished ones after Ctrl-C."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from pathlib import Path

from dscheck.base.diagnostics import Severity
from dscheck.base.limits import LimitReached, guarded
from dscheck.base.options import CheckOptions
from dscheck.base.progress import Observer, quiet
from dscheck.base.record import mutable
from dscheck.language.inputs import sources
from dscheck.model_checking.engines.errors import usable_disk
from dscheck.model_checking.pipeline.pool.running import Pool
from dscheck.model_checking.pipeline.sweeps.bisection import Bisection, Place, find_boundaries
from dscheck.model_checking.pipeline.sweeps.empty_variations import idle_constant_warnings
from dscheck.model_checking.pipeline.sweeps.row_tasks import FinishedRow, RowSearcher, RowTask
from dscheck.model_checking.pipeline.sweeps.rows import Origin, PlannedRow, derived_budget_warnings, with_derived_values
from dscheck.model_checking.pipeline.sweeps.tables import PlannedTable, finished_table, plan_table, table_with_rows
from dscheck.results.sweep import SweepReport, SweepRow, SweepTable, with_doubted_cells
from dscheck.results.verdict import Caution
from dscheck.version import version

DEFAULT_TIMEOUT = 10.0  # Seconds for all searches of one row.

RowObserver = Callable[[SweepTable, SweepRow], None]
"""Receives the heading of a table with each of its rows, in the order in which they finish."""


def sweep_paths(
    paths: Sequence[Path | str],
    varied: Mapping[str, str],
    options: CheckOptions,
    *,
    bisected: Mapping[str, str] | None = None,
    observer: Observer = quiet,
    row_observer: RowObserver = lambda _table, _row: None,
    may_fork: bool = False,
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
        may_fork: Whether rows may run side by side in forked workers. This process must have no other threads.

    Raises:
        PlaceError: The disk or the cluster cannot be used.
        UnknownEngine: No engine has the name in `options`.
    """
    planned = list(_plan_tables(paths, varied, bisected or {}, options))
    if any(one.severity is Severity.ERROR for table in planned for one in table.heading.diagnostics):
        return SweepReport(version(), tuple(table.heading for table in planned if table.heading.diagnostics))
    if options.native.disk is not None and options.native.cluster is None:
        usable_disk(options.native.disk)
    options = replace(options, verdicts_only=True)
    tables = []
    with Pool(options, observer, may_fork=may_fork) as pool:
        for table in planned:
            if table.origin is None:
                tables.append(table.heading)
                continue
            runner = _Runner(table.origin, table.heading, options, row_observer, pool, RowSearcher(table.origin))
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
    """Runs the rows of one table. The pool is shared by all tables."""

    origin: Origin
    heading: SweepTable
    options: CheckOptions
    row_observer: RowObserver
    pool: Pool
    searcher: RowSearcher

    def run(self, rows: Sequence[PlannedRow]) -> list[FinishedRow]:
        """Return the result of each row. After Ctrl-C, the remaining ones are unknown."""
        tasks = [RowTask(self.searcher, row, self.options, partial(self.row_observer, self.heading)) for row in rows]
        self.pool.run(tasks)
        return [task.result() for task in tasks]

    def completing[Result](self, task: Callable[[], Result]) -> Result:
        """Return the result of a short task between searches. Ctrl-C stops the sweep, but loses no finished row."""
        try:
            return task()
        except KeyboardInterrupt:
            self.pool.is_stopped = True
            return task()


def _run_table(table: PlannedTable, runner: _Runner) -> SweepTable:
    if table.bisection is None:
        results = runner.run(table.rows)
    else:
        table, results = _bisected(table, table.bisection, runner)
    rows = runner.completing(lambda: _with_variation_warnings(runner, table.rows, [one.row for one in results]))
    if runner.pool.is_stopped and not any(row.interrupted for row in rows):  # The exit code depends on the rows.
        rows[-1] = replace(rows[-1], interrupted=True)
    return finished_table(table, rows, [error for one in results for error in one.errors])


def _bisected(table: PlannedTable, bisection: Bisection, runner: _Runner) -> tuple[PlannedTable, list[FinishedRow]]:
    """Return the table with the rows that a bisection has checked and with its boundaries, and the results."""
    planned: dict[Place, PlannedRow] = {}
    finished: dict[Place, FinishedRow] = {}

    def run(places: Sequence[Place]) -> list[SweepRow]:
        rows = runner.completing(lambda: [bisection.row_at(place) for place in places])
        planned.update(zip(places, rows, strict=True))
        finished.update(zip(places, runner.run(rows), strict=True))
        return [finished[place].row for place in places]

    boundaries = tuple(find_boundaries(bisection, run))
    order = sorted(planned)
    rows = with_derived_values(runner.origin, [planned[place] for place in order])
    results = [
        FinishedRow(replace(finished[place].row, derived=row.heading.derived), finished[place].errors)
        for place, row in zip(order, rows, strict=True)
    ]
    table = replace(table, heading=replace(table.heading, boundaries=boundaries))
    return runner.completing(lambda: table_with_rows(table, rows)), results


def _with_variation_warnings(runner: _Runner, planned: Sequence[PlannedRow], rows: list[SweepRow]) -> list[SweepRow]:
    """Add the doubts that take several rows to see, and apply all. A bisection goes on past a pass in doubt."""
    origin = runner.origin
    if origin.block is not None:
        return rows
    idle: list[Caution] = []
    if not runner.pool.is_stopped:
        with suppress(LimitReached), guarded(runner.options.limits):
            ran = [plan for plan, row in zip(planned, rows, strict=True) if row.properties]
            idle += idle_constant_warnings(origin, ran)
    finished = []
    for plan, row in zip(planned, rows, strict=True):
        doubts = (*derived_budget_warnings(origin, plan), *idle) if row.properties else ()
        finished.append(with_doubted_cells(replace(row, warnings=(*row.warnings, *doubts))))
    return finished
