"""Runs the rows of a sweep on the free cores, and keeps the finished ones after Ctrl-C."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from threading import Event
from typing import NamedTuple

from dscheck.base.diagnostics import Diagnostic, Severity, SpecError
from dscheck.base.internal_errors import InternalErrorCollector
from dscheck.base.limits import LimitReached, guarded
from dscheck.base.options import CheckOptions
from dscheck.base.progress import Observer, quiet
from dscheck.engines.errors import PlaceError, usable_disk
from dscheck.engines.registry import UnknownEngine
from dscheck.host.parallel import run_in_parallel
from dscheck.language.inputs import sources
from dscheck.pipeline.sweeps.cells import RowCheck, decide_row, unsearched_row
from dscheck.pipeline.sweeps.empty_variations import idle_constant_warnings
from dscheck.pipeline.sweeps.rows import Origin, PlannedRow, derived_budget_warnings, refused
from dscheck.pipeline.sweeps.tables import PlannedTable, finished_table, plan_table
from dscheck.results.sweep import SweepReport, SweepRow, SweepTable
from dscheck.results.verdict import Caution
from dscheck.verdicts.block_results import ProofCache
from dscheck.verdicts.vacuity.unused_faults import why_never_used
from dscheck.version import version

DEFAULT_TIMEOUT = 10.0  # Seconds for all searches of one row.

RowObserver = Callable[[SweepTable, SweepRow], None]
"""Receives the heading of a table with each of its rows, in the order in which they finish."""


class _FinishedRow(NamedTuple):
    row: SweepRow
    errors: tuple[Diagnostic, ...] = ()


def sweep_paths(
    paths: Sequence[Path | str],
    varied: Mapping[str, str],
    options: CheckOptions,
    *,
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
        observer: Receives the progress of searches.
        row_observer: Receives each finished row.
        forked_workers: The number of forked workers for small rows. It must be 0 if this process has other threads.

    Raises:
        PlaceError: The disk or the cluster cannot be used.
        UnknownEngine: No engine has the name in `options`.
    """
    planned = list(_plan_tables(paths, varied, options))
    if any(one.severity is Severity.ERROR for table in planned for one in table.heading.diagnostics):
        return SweepReport(version(), tuple(table.heading for table in planned if table.heading.diagnostics))
    if options.native.cluster is not None:
        forked_workers = 0
    elif options.native.disk is not None:
        usable_disk(options.native.disk)
    options = replace(options, verdicts_only=True)
    stopped = Event()
    tables = (_run_table(table, options, observer, row_observer, forked_workers, stopped) for table in planned)
    return SweepReport(version(), tuple(tables))


def _plan_tables(
    paths: Sequence[Path | str], varied: Mapping[str, str], options: CheckOptions
) -> Iterator[PlannedTable]:
    for source in sources(paths):
        if isinstance(source, tuple):
            path, diagnostic = source
            yield PlannedTable(SweepTable(path, None, diagnostics=(diagnostic,)))
            continue
        for check in dict.fromkeys(options.for_file(source.path).checks or (None,)):
            yield plan_table(source, check, options.constants, varied)


def _run_table(
    table: PlannedTable,
    options: CheckOptions,
    observer: Observer,
    row_observer: RowObserver,
    forked_workers: int,
    stopped: Event,
) -> SweepTable:
    origin = table.origin
    if origin is None:
        return table.heading
    proofs = ProofCache(origin.checked, (), {})

    def work(number: int, observer: Observer = observer) -> _FinishedRow:
        finished = _run_row(origin, table.rows[number], options, proofs, observer, is_skipped=stopped.is_set())
        if finished.row.interrupted:
            stopped.set()
        return finished

    def speculate(number: int) -> _FinishedRow | None:
        """Run a row in a worker. One that takes long or has an internal error is left to the parent process."""
        nonlocal proofs
        stopped.clear()  # In a worker, only its own alarm on an earlier row can have set this.
        finished = work(number, quiet)
        if finished.row.interrupted or any(error.is_fault for error in finished.errors):
            proofs = ProofCache(origin.checked, (), {})  # The alarm may have interrupted a proof.
            return None
        return finished

    def announce(finished: _FinishedRow) -> None:
        if not finished.row.interrupted:
            row_observer(table.heading, finished.row)

    workers = 0 if stopped.is_set() else forked_workers
    results = run_in_parallel(len(table.rows), work, speculate, workers, stopped, announce)
    rows = _with_variation_warnings(origin, table.rows, [one.row for one in results], options, stopped)
    return finished_table(table, rows, [error for one in results for error in one.errors])


def _with_variation_warnings(
    origin: Origin, planned: Sequence[PlannedRow], rows: Sequence[SweepRow], options: CheckOptions, stopped: Event
) -> Sequence[SweepRow]:
    """Add the warnings that take several rows to see. Ctrl-C during that marks the rows as interrupted."""
    if stopped.is_set():
        return rows
    ran = [number for number, row in enumerate(rows) if row.properties]
    warnings: dict[int, list[Caution]] = {number: [] for number in ran}
    try:
        for number in ran:
            warnings[number] += derived_budget_warnings(origin, planned[number])
        with suppress(LimitReached), guarded(options.limits):
            for warning in idle_constant_warnings(origin, [planned[number] for number in ran]):
                for number in ran:
                    warnings[number].append(warning)
    except KeyboardInterrupt:
        stopped.set()
    return [
        replace(row, warnings=(*row.warnings, *warnings.get(number, ())), interrupted=stopped.is_set())
        for number, row in enumerate(rows)
    ]


def _run_row(
    origin: Origin, row: PlannedRow, options: CheckOptions, proofs: ProofCache, observer: Observer, *, is_skipped: bool
) -> _FinishedRow:
    heading = row.heading
    if heading.refused or heading.no_effect:
        return _FinishedRow(heading, row.errors)
    options = replace(options, constants=origin.command_line(row.varied))
    check = RowCheck(origin.checked, origin.plan(row.varied), options, proofs, observer)
    if is_skipped:
        return _FinishedRow(replace(unsearched_row(check, heading, "interrupted"), interrupted=True))
    internal_errors = InternalErrorCollector((SpecError, PlaceError, UnknownEngine))
    try:
        with internal_errors.catching(origin.checked.source, check.plan.line):
            return _FinishedRow(_unless_never_used(decide_row(check, heading), row))
    except SpecError as error:
        row = refused(row, error)
        return _FinishedRow(row.heading, row.errors)
    return _FinishedRow(unsearched_row(check, heading, "an internal error occurred"), tuple(internal_errors.errors))


def _unless_never_used(decided: SweepRow, row: PlannedRow) -> SweepRow:
    """Withdraw the cells of a row if a complete search has shown that its fault occurs in no run."""
    for key in row.tested:
        if reason := why_never_used(key, decided.warnings):
            return replace(row.heading, no_effect=reason)
    return decided
