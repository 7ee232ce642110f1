"""Checks spec files: their inputs, checkpoints and workers, and the order of their blocks and checks."""

import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, nullcontext
from dataclasses import replace
from functools import partial
from pathlib import Path
from threading import Event
from typing import TYPE_CHECKING, TypeGuard

from dscheck.base.diagnostics import Diagnostic, Severity, SpecError
from dscheck.base.explanation_errors import noting_explanation_errors
from dscheck.base.internal_errors import InternalErrorCollector
from dscheck.base.interruption import is_interrupted
from dscheck.base.limits import SearchEnd, end_of, guarded, with_headroom
from dscheck.base.options import CheckOptions
from dscheck.base.progress import Observer, quiet
from dscheck.base.record import mutable, record
from dscheck.base.source import SourceFile
from dscheck.base.wording import hint
from dscheck.engines.errors import CheckpointError, PlaceError, usable_disk
from dscheck.engines.registry import UnknownEngine
from dscheck.host.parallel import run_in_parallel
from dscheck.language import syntax
from dscheck.language.analysis import read_spec
from dscheck.language.checked import CheckedSpec
from dscheck.language.grammar.layout import is_rule_file
from dscheck.language.inputs import find_specs, overrides_of, sources
from dscheck.model.plans import Plan, plans_of, unused_override_warnings
from dscheck.model.selected_properties import for_one_property
from dscheck.model.system import System
from dscheck.pipeline.check import run_check
from dscheck.pipeline.lowering import lower_plan
from dscheck.results.graph import GraphTooLarge
from dscheck.results.verdict import CheckResult, FileResult, Report, strictly
from dscheck.verdicts.block_results import (
    ProofCache,
    chosen_blocks,
    configure_blocks,
    evaluate_blocks,
    unused_parameter_warnings,
)
from dscheck.verdicts.check_results import skipped_result, with_resume_command
from dscheck.verdicts.expectations import end_text
from dscheck.verdicts.one_property import decided_by
from dscheck.verdicts.vacuity.detection import ambiguous_settings
from dscheck.verdicts.vacuity.implicit_premises import without_implicit_premises
from dscheck.verdicts.vacuity.initial_goals import InitialGoals
from dscheck.verdicts.vacuity.unordered_values import unordered_iterations
from dscheck.version import version

if TYPE_CHECKING:
    from dscheck.engines.checkpoints import CheckpointFolder, SpecOrError

MAX_WARNINGS = 20
_UNTRACKED_PREMISES = "not checked: that each `final:` and `forall` is evaluated, as this checkpoint does not record it"
SKIPPED = "skipped: interrupted before it started"
_REPORTED_BY_CALLER = (CheckpointError, GraphTooLarge, PlaceError, UnknownEngine)


def check_paths(
    paths: Sequence[Path | str],
    options: CheckOptions,
    *,
    observer: Observer = quiet,
    forked_workers: int = 0,
    needs_spec: bool = True,
) -> Report:
    """Check the specs in files, in directories and on standard input (`-`).

    Args:
        paths: The inputs.
        options: The selected checks, overrides and limits.
        observer: Receives progress reports.
        forked_workers: The number of forked workers for small files. It must be 0 if this process has other threads.
        needs_spec: Whether it is an error if all inputs are rule files. Otherwise valid ones are always skipped.
    """
    found, skipped = find_specs(paths)
    inputs = list(sources(found))
    rule_files = [source for source in inputs if _is_valid_rule_file(source) and source.path not in options.file_checks]
    if len(rule_files) < len(inputs) or not needs_spec:
        inputs = [source for source in inputs if source not in rule_files]
        skipped += tuple(source.path for source in rule_files)
    with _checkpoints(inputs, options, skipped) as folder:
        is_alone = folder is not None or options.native.cluster is not None
        report = _check_sources(inputs, options, observer, folder, forked_workers=0 if is_alone else forked_workers)
    return replace(report, skipped=skipped)


def _is_valid_rule_file(source: "SpecOrError") -> TypeGuard[SourceFile]:
    return isinstance(source, SourceFile) and is_rule_file(source.text) and not _rule_errors(source)


def _rule_errors(source: SourceFile) -> tuple[Diagnostic, ...]:
    from dscheck.language.rules.lowering import read_rules

    try:
        read_rules(source)
    except SpecError as error:
        return error.diagnostics
    return ()


def evaluate_blocks_in(paths: Sequence[Path | str], options: CheckOptions, *, observer: Observer = quiet) -> Report:
    """Evaluate only the schedules and timing blocks of the specs. `options.checks` selects blocks by name."""
    found, skipped = find_specs(paths)
    return replace(_check_sources(sources(found), options, observer, None, blocks_only=True), skipped=skipped)


def resumed_options(path: Path, options: CheckOptions) -> CheckOptions:
    """Return the options that were saved in the checkpoint folder `path`, with the limits and output of `options`.

    Raises:
        CheckpointError: The folder has no usable checkpoint.
    """
    from dscheck.engines.checkpoints import known_folder, options_of

    with known_folder(path) as folder:
        return options_of(folder, options)


def resume(path: Path, options: CheckOptions, *, observer: Observer = quiet) -> Report:
    """Resume the checks that were saved in the checkpoint folder `path`.

    Settings that affect the search come from the folder. Limits, workers, `strict` and the contents of the
    report come from `options`.

    Raises:
        CheckpointError: The folder has no usable checkpoint.
    """
    from dscheck.engines.checkpoints import known_folder, options_of, skipped_files_of, sources_of

    with known_folder(path) as folder:
        resumed = replace(options_of(folder, options), strict=options.strict)
        skipped = skipped_files_of(folder)
        return replace(_check_sources(sources_of(folder), resumed, observer, folder), skipped=skipped)


def _checkpoints(
    inputs: "Sequence[SpecOrError]", options: CheckOptions, skipped: Sequence[str]
) -> "AbstractContextManager[CheckpointFolder | None]":
    if options.native.checkpoint is None:
        return nullcontext()
    from dscheck.engines.checkpoints import command_of, new_folder

    return new_folder(options.native.checkpoint, command_of(inputs, options, skipped))


def _check_sources(
    inputs: "Iterable[SpecOrError]",
    options: CheckOptions,
    observer: Observer,
    folder: "CheckpointFolder | None",
    *,
    blocks_only: bool = False,
    forked_workers: int = 0,
) -> Report:
    if options.native.disk is not None and options.native.cluster is None:
        usable_disk(options.native.disk)  # Fail now instead of when memory is full.
    files = list(inputs)
    stopped = Event()

    def check_source(number: int, observer: Observer = observer) -> FileResult:
        source = files[number]
        if isinstance(source, tuple):
            path, diagnostic = source
            return FileResult(path, "", None, diagnostics=(diagnostic,))
        run = _FileRun(
            options=options.for_file(source.path),
            observer=observer,
            internal_errors=InternalErrorCollector(_REPORTED_BY_CALLER),
            checkpoint_of=None if folder is None else partial(folder.of_check, number + 1),
            has_implicit_premises=folder is None or folder.has_implicit_premises,
            blocks_only=blocks_only,
            is_interrupted=stopped.is_set(),
        )
        result = FileResult(source.path, "", source)
        with run.internal_errors.catching():
            result = _check_file(source, run)
        if any(item.interrupted for item in result.questions):
            stopped.set()
        return replace(result, diagnostics=(*run.internal_errors.errors, *result.diagnostics))

    def speculate(number: int) -> FileResult | None:
        """Check a file in a worker. Errors and unknown results are left to the parent process."""
        stopped.clear()  # In a worker, only its own alarm on an earlier file can have set this.
        result = check_source(number, quiet)
        wrong = any(diagnostic.severity is Severity.ERROR for diagnostic in result.diagnostics)
        return None if wrong or any(item.met is None for item in result.questions) else result

    return Report(version(), tuple(run_in_parallel(len(files), check_source, speculate, forked_workers, stopped)))


def check_text(source_text: str, options: CheckOptions, *, path: str = "<text>", observer: Observer = quiet) -> Report:
    """Check a spec given as text. `path` is the name used in reports."""
    source = SourceFile.of_bytes(path, source_text.encode())
    return Report(version(), (_check_file(source, _FileRun(options, observer, InternalErrorCollector((Exception,)))),))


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


# Checking one file


@mutable
class _FileRun:
    """What the checks of one file share.

    Attributes:
        checkpoint_of: Returns the checkpoint folder of a check, given its number and name.
        has_implicit_premises: False if the checks resume searches that were saved without them.
        blocks_only: Whether only schedules and timing blocks are evaluated.
        is_interrupted: Whether the user has pressed Ctrl-C, so that whatever has not started is skipped.
    """

    options: CheckOptions
    observer: Observer
    internal_errors: InternalErrorCollector
    checkpoint_of: Callable[[int, str], Path] | None = None
    has_implicit_premises: bool = True
    blocks_only: bool = False
    is_interrupted: bool = False


def _check_file(source: SourceFile, run: _FileRun) -> FileResult:
    """Read a spec, lower its selected checks, evaluate its blocks, and then run the checks."""
    options, blocks_only = run.options, run.blocks_only
    if is_rule_file(source.text) and (errors := _rule_errors(source)):
        return FileResult(source.path, "", source, diagnostics=errors)
    try:
        # A limit that ends the reading makes the file invalid. Memory that was in use before is not the file's fault.
        with guarded(with_headroom(options.limits)):
            checked = read_spec(source)
            overrides = overrides_of(options.constants)
            if options.only_property is not None and not options.checks:
                checked = replace(checked, checks=())  # The spec's own settings are asked about.
            chosen = () if blocks_only else _chosen_plans(checked, overrides, options)
            _require_declared(options.file_checks.get(source.path, ()), checked, chosen, blocks_only=blocks_only)
            checked, constants = configure_blocks(checked, overrides) if checked.blocks else (checked, {})
        remarks = () if blocks_only else unused_override_warnings(checked, overrides, chosen)
        # Lower all checks first, so that an invalid setting is reported before any search starts.
        ready = tuple(_lower_all(checked, chosen, run))
        remarks += _unused_parameters(checked, ready)
    except SpecError as error:
        return FileResult(source.path, "", error.source, diagnostics=_with_sweep_advice(error, source, options))
    except KeyboardInterrupt as interrupt:  # The results of earlier files are still reported.
        end = end_of(interrupt)
        wrong = Diagnostic("", f"{end_text(end, options.limits)} while the file was read")
        return FileResult(source.path, "", source, diagnostics=(wrong,), interrupted=end is SearchEnd.INTERRUPTED)
    # Blocks come first, because a timer assumption depends on the block that proves it.
    selected = chosen_blocks(checked, options, with_proofs=bool(chosen)) if options.only_property is None else ()
    if options.checks and not (chosen or selected):
        names = " or ".join(f"`{name}`" for name in options.checks)
        unchecked = f"this file has no {'block' if blocks_only else 'check'} {names}, so nothing in it was checked"
        remarks += (Diagnostic("", unchecked, severity=Severity.WARNING),)
    blocks = tuple(evaluate_blocks(checked, selected, constants, options, run.observer, stopped=run.is_interrupted))
    run.is_interrupted |= any(block.interrupted for block in blocks)
    # The only result of a report is printed in full. A caller that names one check has allowed for that.
    if len(ready) + len(blocks) == 1 and len(options.checks) != 1:
        run.options = replace(options, is_brief=False)
    results = tuple(_check_all(checked, ready, ProofCache(checked, blocks, constants), run))
    if options.strict:
        results, blocks = tuple(map(strictly, results)), tuple(map(strictly, blocks))
    warnings = _at_most(MAX_WARNINGS, checked.warnings)
    source = replace(source, referenced=())  # A report holds only the text that its locations refer to.
    return FileResult(
        source.path,
        checked.protocol,
        source,
        results,
        (*remarks, *warnings),
        blocks,
        defaults=_defaults(chosen, results),
    )


def _chosen_plans(
    checked: CheckedSpec, overrides: Mapping[str, syntax.Expression], options: CheckOptions
) -> tuple[Plan, ...]:
    name = options.only_property
    if name is None:
        return plans_of(checked, overrides, options.asks_for, scenarios=True)
    if not (checked.processes or checked.properties) or any(
        one in {*checked.scenarios, *checked.blocks} for one in options.checks
    ):
        remedy = "name a check, or remove --property"
        raise SpecError(checked.source, (Diagnostic("", "a scenario or a block has no properties", help=remedy),))
    return tuple(for_one_property(checked, plan, name) for plan in plans_of(checked, overrides, options.asks_for))


def _with_sweep_advice(error: SpecError, source: SourceFile, options: CheckOptions) -> tuple[Diagnostic, ...]:
    from dscheck.model.varied_values import with_sweep_advice

    check = options.checks[0] if len(options.checks) == 1 else ""
    return tuple(with_sweep_advice(one, source.path, options.constants, check) for one in error.diagnostics)


def _defaults(plans: Iterable[Plan], results: Iterable[CheckResult]) -> dict[str, str]:
    """Return the settings that some checks override, with their values in the first check that does not."""
    overridden = {plan.name: {*plan.every, *(one.name for one in plan.overrides)} for plan in plans}
    varied = set().union(*overridden.values())
    defaults: dict[str, str] = {}
    for result in results:
        own = overridden.get(result.name, varied)
        for key, value in result.settings.items():
            if key in varied - own:
                defaults.setdefault(key, value)
    return defaults


def _require_declared(names: Iterable[str], checked: CheckedSpec, chosen: Iterable[Plan], *, blocks_only: bool) -> None:
    """Raise a `SpecError` unless each name is that of a block, or has selected one of the `chosen` checks."""
    matched = {*checked.blocks, *(name for plan in chosen for name in (plan.name, plan.name.partition("[")[0]))}
    for name in names:
        if name not in matched:
            plans = () if blocks_only else plans_of(checked, {}, scenarios=True)
            known = [*(plan.name for plan in plans), *checked.blocks]
            noun = "block" if blocks_only else "check"
            remedy = hint(name, known, f"the {noun}s are {', '.join(known)}" if known else f"the file has no {noun}s")
            raise SpecError(checked.source, (Diagnostic("", f"there is no {noun} `{name}`", help=remedy),))


def _at_most(number: int, warnings: tuple[Diagnostic, ...]) -> tuple[Diagnostic, ...]:
    """Truncate the warnings, and add one that says how many were omitted."""
    if len(warnings) <= number:
        return warnings
    more = Diagnostic("", f"and {len(warnings) - number} more warnings", severity=Severity.WARNING)
    return (*warnings[:number], more)


@record
class _LoweredCheck:
    """A lowered check with the time that lowering took. `system` is a result if lowering was interrupted."""

    plan: Plan
    system: System | CheckResult
    seconds: float


def _lower_all(checked: CheckedSpec, plans: Iterable[Plan], run: _FileRun) -> Iterator[_LoweredCheck]:
    """Lower every check, or raise a `SpecError` if one is invalid."""
    options, stopped = run.options, run.is_interrupted
    for plan in plans:
        start_time = time.monotonic()
        with run.internal_errors.catching(checked.source, plan.line, propagate=(SpecError,)):
            system: System | CheckResult
            try:
                if stopped:
                    raise KeyboardInterrupt
                with guarded(options.limits):
                    system = lower_plan(checked, plan)
            except KeyboardInterrupt as interrupt:
                when = SKIPPED if stopped else f"{end_text(end_of(interrupt), options.limits)} before the search began"
                system = skipped_result(checked, plan, options, when, interrupt)
                stopped = system.interrupted
            yield _LoweredCheck(plan, system, time.monotonic() - start_time)


def _unused_parameters(checked: CheckedSpec, ready: Iterable[_LoweredCheck]) -> tuple[Diagnostic, ...]:
    """Validate the timing parameters that are set for single checks, and warn of those without an effect."""
    warnings: list[Diagnostic] = []
    for lowered in ready:
        if isinstance(lowered.system, System):
            warnings += unused_parameter_warnings(checked, lowered.plan, lowered.system)
    return tuple(dict.fromkeys(warnings))


def _check_all(
    checked: CheckedSpec, ready: Iterable[_LoweredCheck], blocks: ProofCache, run: _FileRun
) -> Iterator[CheckResult]:
    options = run.options
    goals = InitialGoals(checked, options, lower_plan)
    for number, lowered in enumerate(ready, start=1):
        plan, system = lowered.plan, lowered.system
        if run.is_interrupted and not isinstance(system, CheckResult):
            system = skipped_result(checked, plan, options, SKIPPED, KeyboardInterrupt())
        if isinstance(system, CheckResult):
            yield with_resume_command(system, options)
            continue
        untracked: tuple[str, ...] = ()
        if not run.has_implicit_premises and (saved := without_implicit_premises(system)) != system:
            system, untracked = saved, (_UNTRACKED_PREMISES,)
        checkpoint = None if run.checkpoint_of is None else run.checkpoint_of(number, plan.name)
        own_options = replace(options, native=replace(options.native, checkpoint=checkpoint))
        with run.internal_errors.catching(checked.source, plan.line):
            try:
                with noting_explanation_errors() as notes:
                    result = run_check(checked, plan, system, blocks, own_options, run.observer, lowered.seconds)
                trivial_goals = goals.warnings(plan, system, result)
                all_notes = (*result.notes, *notes, *untracked)
                result = replace(result, notes=all_notes, warnings=(*trivial_goals, *result.warnings))
            except KeyboardInterrupt as interrupt:  # The results of earlier checks are still reported.
                reason = end_text(end_of(interrupt), options.limits)
                result = skipped_result(checked, plan, options, reason, interrupt)
            if options.only_property is not None:
                result = decided_by(result, options.only_property)
            result = replace(result, interrupted=result.interrupted or is_interrupted())
            run.is_interrupted = result.interrupted
            ambiguities = (*ambiguous_settings(checked, plan), *unordered_iterations(checked, plan.configuration))
            result = replace(result, warnings=(*ambiguities, *result.warnings))
            yield with_resume_command(result, options)
