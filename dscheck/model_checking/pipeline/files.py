"""Checks spec files: finds the inputs, opens their checkpoints, and gives them to the pool."""

from collections.abc import Iterable, Iterator, Sequence
from contextlib import AbstractContextManager, nullcontext
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, TypeGuard

from dscheck.base.options import CheckOptions
from dscheck.base.progress import Observer, quiet
from dscheck.base.source import SourceFile
from dscheck.language import syntax
from dscheck.language.analysis import read_spec
from dscheck.language.checked import CheckedSpec
from dscheck.language.grammar.layout import is_rule_file
from dscheck.language.inputs import find_specs, sources
from dscheck.model_checking.engines.errors import usable_disk
from dscheck.model_checking.model.plans import plans_of
from dscheck.model_checking.pipeline.file_tasks import FileTask
from dscheck.model_checking.pipeline.pool.running import Pool
from dscheck.model_checking.pipeline.spec_file import FileJob, rule_errors
from dscheck.results.verdict import FileResult, Report
from dscheck.version import version

if TYPE_CHECKING:
    from dscheck.model_checking.engines.checkpoints import CheckpointFolder, SpecOrError


def check_paths(
    paths: Sequence[Path | str],
    options: CheckOptions,
    *,
    observer: Observer = quiet,
    may_fork: bool = False,
    needs_spec: bool = True,
) -> Report:
    """Check the specs in files, in directories and on standard input (`-`).

    Args:
        paths: The inputs.
        options: The selected checks, overrides and limits.
        observer: Receives progress reports.
        may_fork: Whether checks may run side by side in forked workers. This process must have no other threads.
        needs_spec: Whether it is an error if all inputs are rule files. Otherwise valid ones are always skipped.
    """
    found, skipped = find_specs(paths)
    inputs = list(sources(found))
    rule_files = [source for source in inputs if _is_valid_rule_file(source) and source.path not in options.file_checks]
    if len(rule_files) < len(inputs) or not needs_spec:
        inputs = [source for source in inputs if source not in rule_files]
        skipped += tuple(source.path for source in rule_files)
    with _checkpoints(inputs, options, skipped) as folder:
        report = _check_sources(inputs, options, observer, folder, may_fork=may_fork)
    return replace(report, skipped=skipped)


def _is_valid_rule_file(source: SpecOrError) -> TypeGuard[SourceFile]:
    return isinstance(source, SourceFile) and is_rule_file(source.text) and not rule_errors(source)


def evaluate_blocks_in(paths: Sequence[Path | str], options: CheckOptions, *, observer: Observer = quiet) -> Report:
    """Evaluate only the schedules and timing blocks of the specs. `options.checks` selects blocks by name."""
    found, skipped = find_specs(paths)
    return replace(_check_sources(sources(found), options, observer, None, blocks_only=True), skipped=skipped)


def resumed_options(path: Path, options: CheckOptions) -> CheckOptions:
    """Return the options that were saved in the checkpoint folder `path`, with the limits and output of `options`.

    Raises:
        CheckpointError: The folder has no usable checkpoint.
    """
    from dscheck.model_checking.engines.checkpoints import known_folder, options_of

    with known_folder(path) as folder:
        return options_of(folder, options)


def resume(path: Path, options: CheckOptions, *, observer: Observer = quiet) -> Report:
    """Resume the checks that were saved in the checkpoint folder `path`.

    Settings that affect the search come from the folder. Limits, workers, `strict` and the contents of the
    report come from `options`.

    Raises:
        CheckpointError: The folder has no usable checkpoint.
    """
    from dscheck.model_checking.engines.checkpoints import known_folder, options_of, skipped_files_of, sources_of

    with known_folder(path) as folder:
        resumed = replace(options_of(folder, options), strict=options.strict)
        skipped = skipped_files_of(folder)
        return replace(_check_sources(sources_of(folder), resumed, observer, folder), skipped=skipped)


def _checkpoints(
    inputs: Sequence[SpecOrError], options: CheckOptions, skipped: Sequence[str]
) -> AbstractContextManager[CheckpointFolder | None]:
    if options.native.checkpoint is None:
        return nullcontext()
    from dscheck.model_checking.engines.checkpoints import command_of, new_folder

    return new_folder(options.native.checkpoint, command_of(inputs, options, skipped))


def _check_sources(
    inputs: Iterable[SpecOrError],
    options: CheckOptions,
    observer: Observer,
    folder: CheckpointFolder | None,
    *,
    blocks_only: bool = False,
    may_fork: bool = False,
) -> Report:
    if options.native.disk is not None and options.native.cluster is None:
        usable_disk(options.native.disk)  # Fail now instead of when memory is full.
    files: list[FileTask | FileResult] = []
    for number, source in enumerate(inputs, start=1):
        if isinstance(source, tuple):
            path, diagnostic = source
            files.append(FileResult(path, "", None, diagnostics=(diagnostic,)))
            continue
        job = FileJob(
            source.with_references() if folder is None else source,
            options.for_file(source.path),
            checkpoint_of=None if folder is None else partial(folder.of_check, number),
            has_implicit_premises=folder is None or folder.has_implicit_premises,
            blocks_only=blocks_only,
        )
        files.append(FileTask(job))
    return _report_of(files, options, observer, may_fork=may_fork)


def _report_of(
    files: Sequence[FileTask | FileResult], options: CheckOptions, observer: Observer, *, may_fork: bool
) -> Report:
    with Pool(options, observer, may_fork=may_fork) as pool:
        pool.run(file for file in files if isinstance(file, FileTask))
    return Report(version(), tuple(file.result() if isinstance(file, FileTask) else file for file in files))


def check_text(source_text: str, options: CheckOptions, *, path: str = "<text>", observer: Observer = quiet) -> Report:
    """Check a spec given as text. `path` is the name used in reports."""
    source = SourceFile.of_bytes(path, source_text.encode()).with_references()
    task = FileTask(FileJob(source, options, propagated=(Exception,)))
    return _report_of([task], options, observer, may_fork=False)


def check_expectation(source: SourceFile, expectation: syntax.Expectation, options: CheckOptions) -> Report:
    """Check a spec against one expectation, in place of its own checks, scenarios and blocks."""
    task = FileTask(FileJob(source, options, propagated=(Exception,), expectation=expectation))
    return _report_of([task], options, quiet, may_fork=False)


def check_names(path: Path | str) -> tuple[tuple[str, int], ...]:
    """Return the names and lines of a file's checks and blocks, with sweeps expanded.

    Raises:
        SpecError: The spec is invalid.
        OSError: The file cannot be read.
    """
    checked = read_spec(SourceFile.read(Path(path)))
    plans = [(plan.name, plan.line) for plan in plans_of(checked, {}, scenarios=True)]
    return tuple(sorted((*plans, *_block_lines(checked)), key=lambda entry: entry[1]))


def block_names(path: Path | str) -> tuple[tuple[str, int], ...]:
    """Return the names and lines of a file's schedules and timing blocks. Errors are as for `check_names`."""
    return tuple(_block_lines(read_spec(SourceFile.read(Path(path)))))


def _block_lines(checked: CheckedSpec) -> Iterator[tuple[str, int]]:
    for name, block in checked.blocks.items():
        yield name, checked.source.line_of(block.span)
