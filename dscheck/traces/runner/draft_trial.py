"""Tries a draft mapping file on the logs that it was made for, before a report offers it."""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from dscheck.traces.checks.evidence import UNPARSED
from dscheck.traces.errors import TraceError
from dscheck.traces.events.event import Trace
from dscheck.traces.events.packed_events import nodes_in
from dscheck.traces.finding import TraceOutcome
from dscheck.traces.formats.readers import read_traces
from dscheck.traces.formats.reading import ReadOptions
from dscheck.traces.formats.service_logs.draft_mapping import ADVICE, rule_length, with_node_from_file
from dscheck.traces.input_files import group_rotations
from dscheck.traces.verdict import TraceReport, TraceResult


def with_tried_drafts(report: TraceReport, form: str | None, options: ReadOptions) -> TraceReport:
    """Repair or withdraw each draft of a report that fails on its files, finds only one node, or is futile.

    The user will pass one mapping for all files, so a draft that fits them all replaces the others.
    """
    results = (replace(result, advice="") if _is_futile(result, form, options) else result for result in report.traces)
    report = replace(report, traces=tuple(results))
    drafts = [(result.advice, result.files or (result.file,)) for result in report.traces if result.advice]
    drafts += [(error.help, (error.file,)) for error in report.errors if error.help.startswith(ADVICE)]
    drafts = [draft for draft in drafts if _can_be_read_again(draft[1], options)]
    if not drafts:
        return report
    files = list(dict.fromkeys(file for _, own_files in drafts for file in own_files))
    common = _tried(max((advice for advice, _ in drafts), key=rule_length), files, form, options)
    is_final = common.startswith(ADVICE) or len({advice for advice, _ in drafts}) == 1
    tried = {advice: common if is_final else _tried(advice, own_files, form, options) for advice, own_files in drafts}
    return replace(
        report,
        traces=tuple(replace(result, advice=tried.get(result.advice, result.advice)) for result in report.traces),
        errors=tuple(replace(error, help=tried.get(error.help, error.help)) for error in report.errors),
    )


def _can_be_read_again(files: Sequence[str], options: ReadOptions) -> bool:
    """Standard input cannot, so its draft is offered as it is."""
    return all(file in options.files and Path(file).is_file() for file in files)


def _read(advice: str, files: Sequence[str], form: str | None, options: ReadOptions) -> tuple[Trace, ...]:
    return read_traces(files, form, replace(options, mapping=advice.partition("\n")[2], mapping_file="the draft"))


def _is_futile(result: TraceResult, form: str | None, options: ReadOptions) -> bool:
    """Return whether only doubtful lines keep a trace from being accepted, and its draft doubts the same lines."""
    files = result.files or (result.file,)
    others = [finding for finding in result.answered if finding.outcome is not TraceOutcome.ACCEPTED]
    if result.advice and len(result.answered) > len(others) == 1 and others[0].kind == UNPARSED:
        with suppress(TraceError):
            traces = _read(result.advice, files, form, options) if _can_be_read_again(files, options) else ()
            return {doubt for trace in traces for doubt in trace.unparsed} >= set(others[0].reason.split("\n"))
    return False


def _tried(advice: str, files: Sequence[str], form: str | None, options: ReadOptions) -> str:
    problem = _problem(advice, files, form, options)
    if not problem:
        return advice
    if len(files) > 1 and not _problem(repaired := with_node_from_file(advice), files, form, options):
        return repaired
    return f"write a mapping file, and pass it with --mapping; a draft was tried, but {problem}"


def _problem(advice: str, files: Sequence[str], form: str | None, options: ReadOptions) -> str:
    """Read the files with a draft, and return what is wrong with the result, or an empty string."""
    try:
        nodes = {node for trace in _read(advice, files, form, options) for node in nodes_in(trace.events)}
    except TraceError as error:
        return f"it fails at {error.place}: {error.message}"
    if not nodes:
        return "it finds no event"
    if len(nodes) == 1 and len(group_rotations(files)) > 1:
        return f"it finds only one node, {nodes.pop()}, in {len(files)} files"
    return ""
