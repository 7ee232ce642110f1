"""The `dscheck convert` command."""

from contextlib import suppress
from dataclasses import replace
from functools import partial
from pathlib import Path
from time import perf_counter
from typing import Any

import click

from dscheck.base.diagnostics import UserError
from dscheck.base.options import names_in
from dscheck.base.progress import quiet
from dscheck.cli.check_runner import single_option, with_options
from dscheck.cli.console import write_stderr
from dscheck.cli.output_file import open_output, write_output
from dscheck.cli.output_options import output_option
from dscheck.cli.trace_options import READING_OPTIONS, STATING_OPTIONS, reading_from, reject_specs
from dscheck.host.files import path_relative_to
from dscheck.results.verdict import EXIT_MET
from dscheck.traces.causality.happens_before import with_vector_clocks
from dscheck.traces.causality.history_order import why_files_overlap
from dscheck.traces.causality.numbering_styles import with_native_numbers
from dscheck.traces.checks import mutual_exclusion, replicated_log, single_leader
from dscheck.traces.checks.histories import guesses_types, may_start_with_data
from dscheck.traces.checks.replayed_times import logged_times_suffice
from dscheck.traces.errors import TraceError
from dscheck.traces.events.event import Fact, Trace
from dscheck.traces.events.header_fields import (
    ANY_INITIAL,
    GUESSED,
    GUESSED_TYPES,
    MERGED,
    header_value,
    header_with_field,
    is_exact,
    is_plain,
    resolve_spec_path,
    with_exactness,
    with_specs,
)
from dscheck.traces.events.packed_events import kinds_of
from dscheck.traces.events.stated_meanings import OFFSET
from dscheck.traces.finding import TraceOutcome
from dscheck.traces.finding_kinds import FindingKind
from dscheck.traces.lifetimes.crashes import has_claims_as_fields, may_depend_on_other_lines
from dscheck.traces.logs.go_tests.cache import GoCache
from dscheck.traces.logs.go_tests.saved_replays import with_saved_replays
from dscheck.traces.logs.meaning.node_logs import header_with_node_logs
from dscheck.traces.logs.meaning.summary import node_notes
from dscheck.traces.logs.plain.declarations import mapping_text
from dscheck.traces.logs.readers import read_traces
from dscheck.traces.logs.readers.writers import WRITERS, itf, json_lines, shiviz
from dscheck.traces.logs.runs import Part
from dscheck.traces.logs.runs.grouping import Runs, raised, with_repeat_doubts
from dscheck.traces.logs.sentences.words import has_hole
from dscheck.traces.logs.syntax.files.input_files import skipped_files_notes, trace_files
from dscheck.traces.logs.syntax.files.sources import MatchedFile, keeping_pipes
from dscheck.traces.logs.syntax.read_options import ReadOptions
from dscheck.traces.logs.syntax.times.time_bases import header_with_time_bases
from dscheck.traces.options import VerifyOptions
from dscheck.traces.verdict import TraceReport
from dscheck.verification.binding.own_meanings import with_own_meanings
from dscheck.verification.binding.plain.binding import RECOGNIZED, Binding, containers_of, stated_words
from dscheck.verification.binding.stated_actions import with_stated_actions
from dscheck.verification.inputs.supervision import unreadable
from dscheck.verification.inputs.validation import allows_recognition
from dscheck.verification.runner.passes import Call
from dscheck.verification.runner.plain_advice import require_usable
from dscheck.verification.runner.plain_traces import binder_unless_ordinary
from dscheck.verification.runner.stated_words import with_applied_words
from dscheck.verification.runner.verification import verify

_MAPPING = "mapping"
_SUFFIXES = {".map": _MAPPING, ".jsonl": json_lines.NAME, ".itf.json": itf.NAME}


@click.command()
@click.argument("traces", nargs=-1, metavar="TRACE...", type=click.Path())
@click.option(
    "--to",
    "form",
    type=click.Choice([*WRITERS, _MAPPING]),
    help="The format to write; `mapping` is that of a plain trace, to edit.  [default: by the extension of -o]",
)
@single_option("--checks", metavar="NAME,…", help="The checks that a plain trace is for, whose weak names then count.")
@with_options(
    *READING_OPTIONS,
    *STATING_OPTIONS,
    output_option("Write to FILE. The extension .jsonl implies --to native, and .itf.json --to itf."),
)
def convert(traces: tuple[str, ...], form: str | None, output: str | None, **given: Any) -> int:
    """Convert traces to another format.

    \b
    Examples:
      echo "server start" > server.log
      dscheck convert server.log --pattern '(?<node>\\w+) (?<action>.*)' -o server.jsonl
      dscheck convert server.jsonl --to shiviz

    The native and ShiViz formats can hold several executions in one file.
    """
    if not traces:
        raise click.UsageError("no trace given; name a file, or - for standard input")
    reject_specs(traces)
    form = form or next((name for suffix, name in _SUFFIXES.items() if (output or "").lower().endswith(suffix)), None)
    if form is None:
        raise click.UsageError(f"no format was given; pass --to with one of {', '.join(WRITERS)}")
    with open_output(output, (*traces, given["mapping"]), is_conversion=True) as target, keeping_pipes():
        try:
            folder = Path(output).parent if output is not None else Path()
            skipped: list[str] = []
            files = trace_files(traces, skipped)
            if target is not None:
                target.protect(files)
            stated = _stated_options(given)
            original = verify(files, _with_any_skew(stated)) if stated.words or stated.fields else None
            logs = files
            if stated.words:
                files, stated = with_applied_words(files, stated, Call(stated, quiet, perf_counter()))
            has_templates = any(isinstance(file, MatchedFile) for file in files)
            if form == _MAPPING:
                if has_templates:
                    raise UserError(f"{logs[0]}: a mapping file cannot hold templates", "convert it to a trace instead")
                write_output(_mapping_of(files, stated), target)
                return EXIT_MET
            if original is not None and has_templates:
                _refuse_unclear_reading(original)
            # The converted trace may be verified with --durations.
            reading = _with_recognized_mapping(files, stated).with_needs(separates_systems=True, needs_last_lines=True)
            reading = reading.with_needs(reads_entries=replicated_log.CHECK in stated.checks)
            parts, apart = _read_with_true_times(files, stated.format, reading)
            traces_of_runs = [_with_words(run, stated, reading) for run in parts]
            read = [_moved(trace, run.file, folder) for trace, run in zip(traces_of_runs, parts, strict=True)]
            _refuse_stacks(read)
            options = VerifyOptions(format=stated.format, reading=stated.reading, exact=stated.exact)
            if any(Fact.BY_COUNTER in trace.edges.facts for trace in read):
                _refuse_guesses(files, stated)
            elif any(has_claims_as_fields(trace) and not is_plain(trace.header) for trace in read):
                _refuse_guesses(files, replace(stated, checks=(single_leader.CHECK, mutual_exclusion.CHECK)))
            if any(map(may_depend_on_other_lines, read)):
                _refuse_other_verdict(files, read, options)
            doubts = (text for trace in read for text in (*trace.unparsed, trace.unit_doubt, why_files_overlap(trace)))
            if problems := list(filter(None, doubts)):
                raise UserError(problems[0])  # the converted trace would look complete
            if times := [trace.unread_time for trace in read if trace.unread_time and trace.header.order != "total"]:
                remedy = "read it with a mapping file that sets `ts`, or pass --order total"
                raise UserError(f"{times[0]} looks like a time, and contradicts the order of the lines", remedy)
            if original is not None:
                _refuse_new_pass(original, traces_of_runs, stated)
            write = partial(shiviz.write, clocks=with_vector_clocks) if form == shiviz.NAME else WRITERS[form]
            text = "".join(write(read))
            notes = (note for trace in read for note in (*trace.notes, *node_notes(trace)))
            for note in dict.fromkeys(notes):
                write_stderr(f"note: {note}")
            for note in skipped_files_notes(skipped):
                write_stderr(f"note: {note}")
            if apart:
                write_stderr(f"note: each file is a separate run, since {apart}; --merge writes them as one")
        except TraceError as error:
            problem = unreadable(error)
            where = f"{problem.file}:{problem.line}" if problem.line else problem.file
            chosen = f" (read as {problem.chosen})" if problem.chosen else ""
            raise UserError(f"{where}: {problem.message}{chosen}", problem.help) from error
        write_output(text, target)
    return EXIT_MET


def _stated_options(given: dict[str, Any]) -> VerifyOptions:
    return VerifyOptions(
        checks=names_in(given["checks"]),
        format=given["source_format"],
        reading=reading_from(given),
        fields=given["fields"],
        words=given["words"],
        exact=given["exact"],
    )


def _binding_of(files: list[str], options: VerifyOptions) -> Binding | None:
    """Return the binding of some files, or None if one has no keys.

    Raises:
        TraceError: they cannot be read, or do not fit the options.
        UserError: `--field` cannot be applied.
    """
    containers = containers_of(files, options)
    other = next((file for file in files if file not in containers), None)
    if other is not None and options.fields:
        raise UserError(f"{other}: --field applies only to logs and tables", "convert this file without it")
    if other is not None or not allows_recognition(options):
        return None
    binding = Binding(containers, options)
    require_usable(binding)
    return binding


def _mapping_of(files: list[str], options: VerifyOptions) -> str:
    """Return the mapping that is recognized for some files, or raise `UserError` if there is none."""
    binding = _binding_of(files, options)
    if binding is None or not binding.recognition.topics:
        remedy = "run `dscheck verify` on it, which says what it can read and what to add; then pass the same options"
        raise UserError(f"{files[0]}: no lock, leader or logical clock was recognized", remedy)
    return mapping_text(binding.recognition)


def _with_recognized_mapping(files: list[str], options: VerifyOptions) -> ReadOptions:
    """Return the options for reading, with the mapping of a plain trace or of `--field`.

    Raises:
        UserError: the converted trace would lose a doubt about its reading, and so get another verdict.
    """
    may_be_plain = allows_recognition(options) and binder_unless_ordinary(files, options)
    if not may_be_plain or (binding := _binding_of(files, options)) is None:
        return options.reading
    if not binding.reads_names:
        return replace(binding.applied.reading, mapping_file="--field")
    _refuse_unclear_reading(verify(files, options))
    return binding.applied.reading


def _with_any_skew(options: VerifyOptions) -> VerifyOptions:
    """Let the meaning `offset` be tried, although its bound is given only when the converted trace is verified."""
    has_offsets = OFFSET.name in map(str.lower, options.words.values())
    return replace(options, skew="0ns") if has_offsets else options


def _refuse_unclear_reading(report: TraceReport) -> None:
    """Raise `UserError` if a verdict depends on a statement that is missing, or on a template without a match."""
    for result in report.traces:
        if result.command:
            remedy = f"{result.suggestion}\n{result.command}\nThen convert it with the same options."
            raise UserError(f"{result.name}: its reading is unclear", remedy)
        for finding in result.findings:
            if finding.kind == FindingKind.MISTYPED_TEMPLATE:
                raise UserError(f"{result.name}: {finding.reason}")


def _with_words(run: Part, options: VerifyOptions, reading: ReadOptions) -> Trace:
    """Return the trace of a run with the meanings that no reader has applied, and with the renamings in its header."""
    trace = with_native_numbers(with_repeat_doubts(run.trace))
    if options.exact or not is_exact(trace):  # A header without `loose` would make it exact.
        trace = with_exactness(trace, exact=options.exact)
    if not options.words:
        return with_own_meanings(trace, options)
    is_recognized = reading.mapping_file == RECOGNIZED
    if trace.header.spec is None and not is_recognized:
        trace = with_stated_actions(trace, options)
    trace = with_own_meanings(trace, options)
    applied = stated_words(options) if is_recognized else {}
    renamed = {text: name for text, name in options.words.items() if text not in applied and not has_hole(text)}
    words = {**(header_value(trace.header, "words") or {}), **renamed}
    return replace(trace, header=header_with_field(trace.header, "words", words)) if words else trace


def _refuse_new_pass(original: TraceReport, traces: list[Trace], options: VerifyOptions) -> None:
    """Raise `UserError` if the traces are accepted although their logs are not, since they lack something stated."""
    if not original.ok and all(verify([trace], VerifyOptions(checks=options.checks)).ok for trace in traces):
        problem = f"{traces[0].name} is not accepted with these options, but the converted trace would be"
        raise UserError(problem, "verify the log as it is")


def _read_with_true_times(files: list[str], form: str | None, reading: ReadOptions) -> tuple[list[Part], str]:
    """Return the runs, and why the files were not merged. Omit or mark the times of cached Go tests."""

    def read() -> tuple[list[Part], str]:
        runs = Runs(reading, len(files), raised)
        return list(runs.of(files, lambda file: read_traces([file], form, runs.reading))), runs.apart

    with GoCache(form, reading).watching() as cache:
        parts, apart = read()
        marked = []
        has_replays = False
        for part in parts if cache.files else ():
            cache.adopt(part.trace)  # The original logs of two converted traces may have one name.
            has_replays |= bool(cache.of_events(part.trace).any())
            marked.append(replace(part, trace=with_saved_replays(part.trace, cache.of_files(part.trace))))
        if not has_replays:
            return parts, apart
        if not any(cache.replays(file).keeps_times for file in cache.files):
            cache.omits_times = True
            with suppress(TraceError):  # A mapping may require the omitted times.
                by_logger, apart_by_logger = read()
                is_whole = [len(one.trace.events) for one in by_logger] == [len(one.trace.events) for one in parts]
                if is_whole and all(logged_times_suffice(part.trace, cache) for part in by_logger):
                    write_stderr("note: Go has replayed a cached test, so its events get the times that it has logged")
                    return by_logger, apart_by_logger
        write_stderr("note: Go has replayed a cached test, so its times show only an order; pass -count=1 to `go test`")
        return marked, apart


def _refuse_stacks(traces: list[Trace]) -> None:
    """Raise `UserError` for a run with a known system beside other services. It has a header and clocks of its own."""
    for trace in traces:
        if trace.companions:
            systems = " and ".join([part.system for part in (trace, *trace.companions) if part.system])
            problem = f"{trace.name} has the log of {systems} beside other services, and one trace cannot hold them all"
            raise UserError(problem, "verify the log as it is, or convert the lines of each service separately")


def _refuse_guesses(files: list[str], options: VerifyOptions) -> None:
    """Raise `UserError` if a verdict depends on which key is a node, a name or a time. A trace keeps one reading."""
    for result in verify(files, options).traces:
        for finding in result.findings:
            if finding.kind in (FindingKind.TWO_TIMES, FindingKind.GUESSED_NODE, FindingKind.UNCLEAR_READING):
                raise UserError(f"{result.name}: {finding.check} is unknown. {finding.reason}")


def _refuse_other_verdict(files: list[str], traces: list[Trace], options: VerifyOptions) -> None:
    """Raise `UserError` if a verdict depends on the lines that show how long a process ran, which a trace lacks."""
    options = replace(options, checks=(single_leader.CHECK, mutual_exclusion.CHECK))
    of_logs = {(one.name, own.check): own.outcome for one in verify(files, options).traces for own in one.findings}
    for trace in filter(may_depend_on_other_lines, traces):
        for result in verify([replace(trace, format="native")], VerifyOptions(checks=options.checks)).traces:
            for finding in result.findings:
                outcome = of_logs.get((result.name, finding.check), TraceOutcome.NOT_ASKED)
                if outcome not in (finding.outcome, TraceOutcome.NOT_ASKED):
                    problem = f"{trace.name}: {finding.check} is {outcome}, but would become {finding.outcome}"
                    raise UserError(problem, "verify the log as it is: only its lines show how long each process ran")


def _moved(trace: Trace, file: str, folder: Path) -> Trace:
    """Rewrite the spec paths in a header relative to the output directory, and add what the reader knows."""

    def named(spec: str) -> str:
        resolved = resolve_spec_path(file, spec)
        return path_relative_to(folder, resolved) if Path(resolved).is_file() else spec

    header = with_specs(header_with_time_bases(trace), named)
    header = header_with_node_logs(header, trace.node_logs)
    if trace.edges.merges_histories:
        header = header_with_field(header, MERGED, True)
    if may_start_with_data(trace) and kinds_of(trace.events, ("invoke",)).any():
        header = header_with_field(header, ANY_INITIAL, True)
    if trace.is_guessed:
        header = header_with_field(header, GUESSED, True)
    elif guesses_types(trace) and kinds_of(trace.events, ("invoke",)).any():
        header = header_with_field(header, GUESSED_TYPES, True)
    return replace(trace, header=header)
