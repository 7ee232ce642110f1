"""The checking pipeline, from source text to results, and access to its intermediate stages for `dscheck show`.

source -> read_spec -> plans_of -> lower -> search -> replay -> compare with expectation -> CheckResult
                    -> schedules and timing blocks -> BlockResult
"""

import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, nullcontext
from dataclasses import replace
from functools import partial
from pathlib import Path
from threading import Event
from typing import TYPE_CHECKING

from dscheck.diagnostics import Diagnostic, Severity, SpecError
from dscheck.engines.errors import CheckpointError, PlaceError, usable_disk
from dscheck.engines.merging import with_notes
from dscheck.engines.registry import UnknownEngine, engine_named, generated_text, local_stepper
from dscheck.engines.strategy import explore_system
from dscheck.host.parallel import run_in_parallel
from dscheck.inputs import find_specs, overrides_of, sources
from dscheck.internal_errors import InternalErrorCollector
from dscheck.language import syntax
from dscheck.language.analysis import analyse, read_spec
from dscheck.language.checked import CheckedSpec
from dscheck.limits import SearchEnd, end_of, guarded, with_headroom
from dscheck.model.constants import numeric
from dscheck.model.constraints import constrained
from dscheck.model.lower import lower
from dscheck.model.plans import Plan, plans_of, unused_override_warnings
from dscheck.model.system import System
from dscheck.options import CheckOptions, Limits, RandomRuns
from dscheck.progress import Observer, Progress, quiet
from dscheck.property_kinds import Method
from dscheck.record import record
from dscheck.results.graph import GraphTooLarge, StateGraph
from dscheck.results.verdict import BlockResult, CheckResult, FileResult, Report, strictly
from dscheck.search.exploration import Exploration, Violation
from dscheck.source import SourceFile
from dscheck.spelling import hint
from dscheck.verdicts.block_results import chosen_blocks, configure_blocks, evaluate_blocks, proofs_of
from dscheck.verdicts.check_results import (
    refuted_result,
    replay_command,
    result_of,
    skipped_result,
    with_proofs,
    with_resume_command,
)
from dscheck.verdicts.expectations import (
    after_pruning,
    awaited,
    depth_bound,
    end_text,
    evaluate_expectation,
    expected_steps,
    without_cut_off_liveness,
    without_longer_runs,
    without_releases,
)
from dscheck.verdicts.follow_up_searches import (
    with_closest_counts,
    with_hidden_branches,
    with_initial_tightness,
    with_restart_assumptions,
    with_vacuous_premises,
    with_vacuous_step_properties,
)
from dscheck.verdicts.unused_faults import with_unseen_faults
from dscheck.verdicts.vacuity import ambiguous_settings
from dscheck.version import version

if TYPE_CHECKING:
    from dscheck.engines.checkpoints import CheckpointFolder, SpecOrError
    from dscheck.engines.probabilistic.native_recording import ChoiceRecorder

MAX_WARNINGS = 20
_SUSPICIOUS_STATES = 1_000_000  # A search that gets this large, or takes this long, is examined for growth.
_SUSPICIOUS_SECONDS = 5
SKIPPED = "skipped: interrupted before it started"
_REPORTED_BY_CALLER = (CheckpointError, GraphTooLarge, PlaceError, UnknownEngine)


def check_paths(
    paths: Sequence[Path | str], options: CheckOptions, *, observer: Observer = quiet, forked_workers: int = 0
) -> Report:
    """Check the specs in files, in directories and on standard input (`-`).

    Args:
        paths: The inputs.
        options: The selected checks, overrides and limits.
        observer: Receives progress reports.
        forked_workers: The number of forked workers for small files. It must be 0 if this process has other threads.
    """
    found, skipped = find_specs(paths)
    inputs = list(sources(found))
    with _checkpoints(inputs, options, skipped) as folder:
        is_alone = folder is not None or options.native.cluster is not None
        report = _check_sources(inputs, options, observer, folder, forked_workers=0 if is_alone else forked_workers)
    return replace(report, skipped=skipped)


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
        checkpoint_of = None if folder is None else partial(folder.of_check, number + 1)
        internal_errors = InternalErrorCollector(_REPORTED_BY_CALLER)
        result = FileResult(source.path, "", source)
        with internal_errors.catching():
            result = _check_file(
                source,
                options.for_file(source.path),
                observer,
                checkpoint_of,
                internal_errors,
                stopped=stopped.is_set(),
                blocks_only=blocks_only,
            )
        if any(item.interrupted for item in result.questions):
            stopped.set()
        return replace(result, diagnostics=(*internal_errors.errors, *result.diagnostics))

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
    internal_errors = InternalErrorCollector((Exception,))
    return Report(
        version(), (_check_file(source, options, observer, None, internal_errors, stopped=False, blocks_only=False),)
    )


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


# Returns the checkpoint folder of a check, given its number and name.
_CheckpointPath = Callable[[int, str], Path]


def _check_file(
    source: SourceFile,
    options: CheckOptions,
    observer: Observer,
    checkpoint_of: _CheckpointPath | None,
    internal_errors: InternalErrorCollector,
    *,
    stopped: bool,
    blocks_only: bool,
) -> FileResult:
    try:
        # A limit that ends the reading makes the file invalid. Memory that was in use before is not the file's fault.
        with guarded(with_headroom(options.limits)):
            checked = read_spec(source)
            overrides = overrides_of(options.constants)
            chosen = () if blocks_only else plans_of(checked, overrides, options.asks_for, scenarios=True)
            _require_declared(options.file_checks.get(source.path, ()), checked, chosen, blocks_only=blocks_only)
            checked, constants = configure_blocks(checked, overrides) if checked.blocks else (checked, {})
        remarks = () if blocks_only else unused_override_warnings(checked, overrides, chosen)
        # Lower all checks first, so that an invalid setting is reported before any search starts.
        ready = tuple(_lower_all(checked, chosen, options, internal_errors, stopped=stopped))
    except SpecError as error:
        return FileResult(source.path, "", error.source, diagnostics=error.diagnostics)
    except KeyboardInterrupt as interrupt:  # The results of earlier files are still reported.
        end = end_of(interrupt)
        wrong = Diagnostic("", f"{end_text(end, options.limits)} while the file was read")
        return FileResult(source.path, "", source, diagnostics=(wrong,), interrupted=end is SearchEnd.INTERRUPTED)
    # Blocks come first, because a timer assumption depends on the block that proves it.
    selected = chosen_blocks(checked, options, with_proofs=bool(chosen))
    if options.checks and not (chosen or selected):
        names = " or ".join(f"`{name}`" for name in options.checks)
        unchecked = f"this file has no {'block' if blocks_only else 'check'} {names}, so nothing in it was checked"
        remarks += (Diagnostic("", unchecked, severity=Severity.WARNING),)
    blocks = tuple(evaluate_blocks(checked, selected, constants, options, observer, stopped=stopped))
    stopped = stopped or any(block.interrupted for block in blocks)
    if len(ready) + len(blocks) == 1:  # The only result of a report is printed in full.
        options = replace(options, is_brief=False)
    blocks_by_name = {block.name: block for block in blocks}
    results = tuple(
        _check_all(checked, ready, blocks_by_name, options, observer, checkpoint_of, internal_errors, stopped=stopped)
    )
    if options.strict:
        results, blocks = tuple(map(strictly, results)), tuple(map(strictly, blocks))
    warnings = _at_most(MAX_WARNINGS, checked.warnings)
    source = replace(source, referenced=())  # A report holds only the text that its locations refer to.
    return FileResult(source.path, checked.protocol, source, results, (*remarks, *warnings), blocks)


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


def _lower_all(
    checked: CheckedSpec,
    plans: Iterable[Plan],
    options: CheckOptions,
    internal_errors: InternalErrorCollector,
    *,
    stopped: bool,
) -> Iterator[_LoweredCheck]:
    """Lower every check, or raise a `SpecError` if one is invalid."""
    for plan in plans:
        start_time = time.monotonic()
        with internal_errors.catching(checked.source, plan.line, propagate=(SpecError,)):
            system: System | CheckResult
            try:
                if stopped:
                    raise KeyboardInterrupt
                with guarded(options.limits):
                    system = _lower_plan(checked, plan)
            except KeyboardInterrupt as interrupt:
                when = SKIPPED if stopped else f"{end_text(end_of(interrupt), options.limits)} before the search began"
                system = skipped_result(checked, plan, options, when, interrupt)
                stopped = system.interrupted
            yield _LoweredCheck(plan, system, time.monotonic() - start_time)


def _lower_plan(checked: CheckedSpec, plan: Plan) -> System:
    system = lower(checked, plan.configuration)
    if plan.scenario is None and not plan.prefix:
        return system
    from dscheck.verdicts.scenarios import prepare

    return prepare(checked, plan, system)


def _check_all(
    checked: CheckedSpec,
    ready: Iterable[_LoweredCheck],
    blocks: Mapping[str, BlockResult],
    options: CheckOptions,
    observer: Observer,
    checkpoint_of: _CheckpointPath | None,
    internal_errors: InternalErrorCollector,
    *,
    stopped: bool,
) -> Iterator[CheckResult]:
    for number, lowered in enumerate(ready, start=1):
        plan = lowered.plan
        system = lowered.system
        if stopped and not isinstance(system, CheckResult):
            system = skipped_result(checked, plan, options, SKIPPED, KeyboardInterrupt())
        if isinstance(system, CheckResult):
            yield with_resume_command(system, options)
            continue
        native = replace(options.native, checkpoint=None if checkpoint_of is None else checkpoint_of(number, plan.name))
        with internal_errors.catching(checked.source, plan.line):
            try:
                result = _check(
                    checked, plan, system, blocks, replace(options, native=native), observer, lowered.seconds
                )
            except KeyboardInterrupt as interrupt:  # The results of earlier checks are still reported.
                reason = end_text(end_of(interrupt), options.limits)
                result = skipped_result(checked, plan, options, reason, interrupt)
            stopped = result.interrupted
            result = replace(result, warnings=(*ambiguous_settings(checked, plan), *result.warnings))
            yield with_resume_command(result, options)


# Running one check

_MIN_SECONDS_FOR_TIMES = 3.0  # Lets a run that was found just before the timeout be confirmed.


@record
class _RunningCheck:
    """A check that is being run.

    Attributes:
        limits: The caller's limits, with the check's own depth.
        observer: Receives progress reports, and adds the names of the file and the check.
        proofs: The results of the timing blocks that prove its assumptions.
        start_time: By `time.monotonic`, moved back by `lowering_seconds`. The timeout counts from then.
    """

    checked: CheckedSpec
    plan: Plan
    system: System
    options: CheckOptions
    limits: Limits
    observer: Observer
    proofs: Mapping[str, BlockResult]
    lowering_seconds: float
    start_time: float

    def remaining_limits(self) -> Limits:
        return self.limits.after(time.monotonic() - self.start_time)

    def stops_at(self) -> Callable[[str], bool]:
        """Return whether a violation of the named property decides the check."""
        return awaited(self.plan.expectation, self.system.assumed)

    def finding_times(self) -> AbstractContextManager[None]:
        """Enforce the timeout while z3 finds the real times of runs, which is slow for long ones."""
        limits = self.remaining_limits()
        if self.system.timing is None or limits.timeout is None:
            return nullcontext()
        return guarded(with_headroom(replace(limits, timeout=max(limits.timeout, _MIN_SECONDS_FOR_TIMES))))

    def search_again(self, variant: System) -> Exploration:
        """Search a variant of the system, for the same properties. No reduction applies to the observers of drift."""
        has_clocks = variant.timing is not None and variant.timing.clocks
        return explore_system(
            constrained(variant),
            self.options.engine,
            self.remaining_limits(),
            self.stops_at(),
            self.observer,
            replace(self.options.native, checkpoint=None),
            self.options.reduce if has_clocks else "none",
            search=replace(self.options.search, needs_shortest=expected_steps(self.plan.expectation) is not None),
        )

    def follow_up(self, variant: System, goal: str) -> Exploration:
        """Search a variant of the system until the property `goal` is violated."""
        return explore_system(
            constrained(variant),
            self.options.engine,
            # It follows a complete search, so a limit on the depth has served its purpose.
            replace(self.remaining_limits(), max_depth=None),
            lambda name: name == goal,
            self.observer,
            replace(self.options.native, checkpoint=None),
            self.options.reduce,
        )

    def inquire(self, variant: System, goal: str) -> Exploration:
        """Like `follow_up`, for a search that only adds remarks. If it is interrupted, so is the whole check."""
        result = self.follow_up(variant, goal)
        if result.end is SearchEnd.INTERRUPTED:
            raise KeyboardInterrupt
        return result

    def probe(self, variant: System, goal: str, max_states: int) -> Exploration:
        """Like `inquire`, for at most this many states and without the reductions that omit messages or steps."""
        limits = replace(self.limits, max_states=min(max_states, self.limits.max_states or max_states))

        def search(reduce: str) -> Exploration:
            return replace(self, options=replace(self.options, reduce=reduce), limits=limits).inquire(variant, goal)

        result = search("none")  # Most probes end too early to repay the analyses.
        return search("values,inclusion,symmetry") if result.end is SearchEnd.MAX_STATES else result


def _check(
    checked: CheckedSpec,
    plan: Plan,
    system: System,
    blocks: Mapping[str, BlockResult],
    options: CheckOptions,
    observer: Observer,
    spent: float,
) -> CheckResult:
    """Run one check, which has already used `spent` seconds. `blocks` has the results that its assumptions need."""
    limits = limits_of(plan, options.limits)
    may_be_endless = observer is not quiet and limits.max_depth is None and not (system.constraint or options.at_random)

    def report_progress(progress: Progress) -> None:
        nonlocal may_be_endless
        if may_be_endless and (progress.states >= _SUSPICIOUS_STATES or progress.seconds >= _SUSPICIOUS_SECONDS):
            from dscheck.engines.growth import growth_of

            may_be_endless = False
            if growth := growth_of(system, is_quick=True):
                progress = replace(progress, warning=f"the search may never end, as {growth.text}; {growth.remedy}")
        observer(replace(progress, file=checked.source.path, check=plan.name))

    proofs = _proofs(checked, plan, system, blocks, options)
    check = _RunningCheck(
        checked, plan, system, options, limits, report_progress, proofs, spent, time.monotonic() - spent
    )
    if plan.scenario is not None:
        return with_proofs(_check_scenario(check), system, proofs, blocks)
    if plan.every and options.at_random is None:
        from dscheck.verdicts.parameterized import for_every_size

        return for_every_size(checked, plan, options, report_progress)
    if any(block.met is False for block in proofs.values()):
        return refuted_result(checked, plan, system, options, proofs)
    if options.at_random is None:
        result = _check_by_search(check)
    else:
        result = _check_by_random_runs(check, options.at_random)
    if options.graph:
        from dscheck.verdicts.reachable_states import state_graph_of

        result = replace(result, graph=state_graph_of(system, of=plan.name))
    return with_proofs(result, system, proofs, blocks)


def _check_scenario(check: _RunningCheck) -> CheckResult:
    """Execute the steps of a scenario."""
    from dscheck.verdicts.next_command import NextCommands
    from dscheck.verdicts.scenarios import check_scenario

    rerun = replay_command(check.checked, check.plan, check.options)
    opener = NextCommands(check.checked, check.plan, check.options, rerun)
    with guarded(check.limits):
        return check_scenario(check.checked, check.plan, check.system, rerun, opener.command)


def _check_by_random_runs(check: _RunningCheck, runs: RandomRuns) -> CheckResult:
    """Sample executions, which can show a violation or a witness but prove nothing."""
    from dscheck.verdicts.random_runs import at_random, without_unevaluated_length

    searched = constrained(check.system)
    runs = replace(runs, depth=min(runs.depth, check.limits.max_depth or runs.depth))

    def sample(system: System) -> Exploration:
        return at_random(constrained(system), runs, check.remaining_limits(), check.stops_at())

    exploration = _in_real_time(check, sample(check.system), sample)
    expectation, exploration = without_unevaluated_length(check.plan.expectation, exploration)
    check = replace(check, plan=replace(check.plan, expectation=expectation))
    return _with_chances(check, _compare_with_expectation(check, searched, exploration), None)


def _check_by_search(check: _RunningCheck) -> CheckResult:
    """Explore the state space."""
    options, expectation = check.options, check.plan.expectation
    searched = constrained(check.system)
    recorder = None
    if any(prop.method is Method.PROBABILITIES for prop in check.system.properties):
        from dscheck.verdicts.probabilistic import recorder_for

        recorder = recorder_for(check.system, expectation)
    exploration = explore_system(
        searched,
        options.engine,
        check.remaining_limits(),
        check.stops_at(),
        check.observer,
        options.native,
        options.reduce,
        explain=options.explain,
        search=replace(options.search, needs_shortest=expected_steps(expectation) is not None),
        recorder=recorder,
    )
    if exploration.has_unproven_lengths:
        from dscheck.explanations.shortening import with_shortened_runs

        exploration = with_shortened_runs(searched, exploration, check.remaining_limits())
    routine = exploration.notes  # An engine qualifies its result by outcomes and assumptions, never by notes.
    exploration = _in_real_time(check, _with_follow_up_searches(check, exploration), check.search_again)
    result = _compare_with_expectation(check, searched, exploration, routine)
    return _with_chances(check, result, recorder)


def _in_real_time(
    check: _RunningCheck, exploration: Exploration, search: Callable[[System], Exploration]
) -> Exploration:
    """Keep only the runs that are possible in real time. `search` looks for others in a variant of the system."""
    if check.system.timing is None or not (exploration.violations or exploration.witnesses):
        return exploration
    from dscheck.verdicts.timed_runs import in_real_time

    with check.finding_times():
        return in_real_time(check.system, exploration, check.stops_at(), search)


def _with_follow_up_searches(check: _RunningCheck, exploration: Exploration) -> Exploration:
    """Add what only a search of a variant of the system shows, mostly about assumptions and vacuity."""
    system, plan, stops_at = check.system, check.plan, check.stops_at()
    exploration = with_initial_tightness(system, exploration, check.follow_up)
    exploration = with_restart_assumptions(system, exploration, check.inquire)
    if any(stops_at(assumption.name) for assumption in system.assumed):
        from dscheck.verdicts.suppressed_timeouts import with_late_releases, with_suppressed_timeouts

        exploration = with_late_releases(system, exploration, check.follow_up)
        exploration = with_suppressed_timeouts(system, exploration, check.follow_up, check.remaining_limits())
    if exploration.end is SearchEnd.EXHAUSTED and isinstance(plan.expectation, syntax.ExpectHolds):
        exploration = with_closest_counts(system, exploration, check.inquire)
        exploration = with_vacuous_step_properties(system, exploration, check.inquire)
        exploration = with_vacuous_premises(system, exploration, check.inquire)
        exploration = with_unseen_faults(system, plan.configuration, exploration, check.probe)
        if not plan.prefix:  # The probes would start from the initial states.
            lower_probe = partial(lower, check.checked, plan.configuration)
            exploration = with_hidden_branches(system, exploration, lower_probe, check.inquire)
    return exploration


def _compare_with_expectation(
    check: _RunningCheck, searched: System, exploration: Exploration, routine_notes: Sequence[str] = ()
) -> CheckResult:
    """Turn the exploration of `searched`, which is the system with its constraint, into the result of the check."""
    system, plan, options = check.system, check.plan, check.options
    asymmetries = tuple(map(system.asymmetry_note, system.asymmetric))
    exploration = with_notes(exploration, *asymmetries)
    exploration = without_cut_off_liveness(without_releases(after_pruning(system, exploration), system.assumed))
    exploration = without_longer_runs(exploration, depth_bound(plan.expectation))
    verdict = evaluate_expectation(plan.expectation, exploration, check.limits, system.assumed, check.proofs)
    alternatives: Sequence[Violation] = ()
    if options.counterexamples > 1:
        from dscheck.verdicts.alternative_counterexamples import find_alternatives

        exploration, alternatives = find_alternatives(
            searched, exploration, replace(options, limits=check.limits.after(check.lowering_seconds)), check.observer
        )
    with check.finding_times() if exploration.violations or exploration.witnesses else nullcontext():
        result = result_of(check.checked, plan, system, options, exploration, verdict, alternatives)
    return replace(result, routine_notes=(*routine_notes, *asymmetries))


def _with_chances(check: _RunningCheck, result: CheckResult, recorder: "ChoiceRecorder | None") -> CheckResult:
    """Compute the probabilities and means of the spec, on the graph of `recorder` if the search has recorded one."""
    if not any(syntax.described(prop).method is Method.PROBABILITIES for prop in check.checked.properties.values()):
        return result
    from dscheck.verdicts.probabilistic import with_chances

    elapsed = check.lowering_seconds + result.statistics.seconds
    return with_chances(result, check.system, check.plan.expectation, check.limits, elapsed, check.observer, recorder)


def _proofs(
    checked: CheckedSpec, plan: Plan, system: System, blocks: Mapping[str, BlockResult], options: CheckOptions
) -> Mapping[str, BlockResult]:
    """Return the results of the timing blocks that prove the check's assumptions."""
    names = [assumption.block for assumption in system.assumed if assumption.block]
    if not names:
        return {}
    _, defaults = configure_blocks(checked, overrides_of(options.constants))
    return proofs_of(checked, names, numeric(plan.configuration.constants), blocks, defaults, options)


def limits_of(plan: Plan, limits: Limits) -> Limits:
    """Combine the caller's limits with the check's `within` depth."""
    within = depth_bound(plan.expectation)
    if within is None:
        return limits
    return replace(limits, max_depth=within if limits.max_depth is None else min(within, limits.max_depth))


def show_syntax(path: Path) -> str:
    """Format the syntax tree of a spec."""
    from dscheck.language.syntax.as_text import syntax_as_text

    return syntax_as_text(read_spec(SourceFile.read(path)).spec)


def show_ir(path: Path, options: CheckOptions) -> str:
    """Format the transition system of the first selected check."""
    from dscheck.model.printing import system_as_text

    return system_as_text(_first_system(path, options))


def show_generated(path: Path, options: CheckOptions, engine: str) -> str:
    """Return the code that an engine generates for the first selected check.

    Raises:
        SpecError: The spec is invalid.
        OSError: The file cannot be read.
        Refused: The engine does not support this system.
    """
    return generated_text(engine_named(engine), _first_system(path, options))


def show_reductions(path: Path, options: CheckOptions) -> str:
    """Describe which reductions apply to the first selected check, and why the others do not."""
    from dscheck.engines.reductions.description import describe_reductions

    system = _first_system(path, options)
    return "\n".join(describe_reductions(system, partial(_why_ordered, system.source), local_stepper))


def _why_ordered(source: SourceFile, process: str) -> str:
    """Name the first expression that requires a process set to be `ordered`."""
    spec = read_spec(source).spec
    declarations = tuple(
        replace(declaration, modifiers=tuple(word for word in declaration.modifiers if word != "ordered"))
        if isinstance(declaration, syntax.Process) and declaration.name.name == process
        else declaration
        for declaration in spec.declarations
    )
    try:
        analyse(source, replace(spec, declarations=declarations))
    except SpecError as error:
        span = next(
            diagnostic.span
            for diagnostic in error.diagnostics
            if diagnostic.span and diagnostic.severity is Severity.ERROR
        )
        return (
            f": `{source.words(span)}` in line {source.line_of(span)} needs the order. "
            f"`one p in {process}` and `choose` single out a process without an order"
        )
    return ", but nothing needs the order: remove `ordered`"


def graph_of(path: str, options: CheckOptions) -> StateGraph:
    """Return the state graph of the first selected check, or raise `GraphTooLarge`."""
    from dscheck.verdicts.reachable_states import MAX_GRAPH_STATES, state_graph_of

    return state_graph_of(_first_system(Path(path), options), options.limits.max_states or MAX_GRAPH_STATES)


def _first_system(path: Path, options: CheckOptions) -> System:
    checked = read_spec(SourceFile.read(path))
    plans = plans_of(checked, overrides_of(options.constants), options.asks_for)
    if not plans:
        wrong = f"there is no check named {', '.join(options.checks)}" if options.checks else "the file has no checks"
        raise SpecError(checked.source, (Diagnostic("", wrong),))
    return _lower_plan(checked, plans[0])
