"""Tries a draft mapping file on the logs that it was made for, before a report offers it."""

from dataclasses import replace
from functools import cache
from pathlib import Path
from typing import NamedTuple

from dscheck.traces.checks.evidence import UNPARSED
from dscheck.traces.errors import TraceError
from dscheck.traces.events.packed_events import nodes_in
from dscheck.traces.finding import TraceOutcome
from dscheck.traces.formats.readers import read_traces
from dscheck.traces.formats.reading import ReadOptions
from dscheck.traces.formats.service_logs.draft_mapping import ADVICE, rule_length, with_node_from_file
from dscheck.traces.input_files import group_rotations
from dscheck.traces.verdict import TraceReport, TraceResult

_Files = tuple[str, ...]


def with_tried_drafts(report: TraceReport, form: str | None, options: ReadOptions) -> TraceReport:
    """Repair or withdraw each draft of a report that fails on its files, finds only one node, or is futile.

    The user will pass one mapping for all files, so a draft that fits them all replaces the others.
    """
    trials = _Trials(form, options)
    results = (replace(result, advice="") if trials.is_futile(result) else result for result in report.traces)
    report = replace(report, traces=tuple(results))
    drafts = [(result.advice, result.files or (result.file,)) for result in report.traces if result.advice]
    drafts += [(error.help, (error.file,)) for error in report.errors if error.help.startswith(ADVICE)]
    drafts = [draft for draft in drafts if trials.can_read_again(draft[1])]
    if not drafts:
        return report
    files = tuple(dict.fromkeys(file for _, own_files in drafts for file in own_files))
    common = trials.tried(max((advice for advice, _ in drafts), key=rule_length), files)
    is_final = common.startswith(ADVICE) or len({advice for advice, _ in drafts}) == 1
    tried = {advice: common if is_final else trials.tried(advice, own_files) for advice, own_files in drafts}
    return replace(
        report,
        traces=tuple(replace(result, advice=tried.get(result.advice, result.advice)) for result in report.traces),
        errors=tuple(replace(error, help=tried.get(error.help, error.help)) for error in report.errors),
    )


class _Reading(NamedTuple):
    """What a draft makes of some files.

    Attributes:
        problem: what is wrong with the result, or an empty string.
        doubts: the sentences about doubtful lines.
    """

    problem: str
    doubts: frozenset[str] = frozenset()


class _Trials:
    """Reads files with drafts. That may take longer than checking them, so no reading is repeated."""

    def __init__(self, form: str | None, options: ReadOptions) -> None:
        self._form = form
        self._options = replace(options, mapping_file="the draft")
        self._reading = cache(self._read)

    def can_read_again(self, files: _Files) -> bool:
        """Standard input cannot be read again, so its draft is offered as it is."""
        return all(file in self._options.files and Path(file).is_file() for file in files)

    def is_futile(self, result: TraceResult) -> bool:
        """Return whether only doubtful lines keep a trace from being accepted, and its draft doubts the same lines."""
        files = result.files or (result.file,)
        others = [finding for finding in result.answered if finding.outcome is not TraceOutcome.ACCEPTED]
        has_only_doubts = len(result.answered) > len(others) == 1 and others[0].kind == UNPARSED
        if result.advice and has_only_doubts and self.can_read_again(files):
            return self._reading(result.advice, files).doubts >= set(others[0].reason.split("\n"))
        return False

    def tried(self, advice: str, files: _Files) -> str:
        """Return a draft if it works, or else a repaired one or the reason for offering none."""
        problem = self._reading(advice, files).problem
        if not problem:
            return advice
        if len(files) > 1 and not self._reading(repaired := with_node_from_file(advice), files).problem:
            return repaired
        return f"write a mapping file, and pass it with --mapping; a draft was tried, but {problem}"

    def _read(self, advice: str, files: _Files) -> _Reading:
        try:
            traces = read_traces(files, self._form, replace(self._options, mapping=advice.partition("\n")[2]))
        except TraceError as error:
            return _Reading(f"it fails at {error.place}: {error.message}")
        nodes = {node for trace in traces for node in nodes_in(trace.events)}
        doubts = frozenset(doubt for trace in traces for doubt in trace.unparsed)
        if len(nodes) == 1 and len(group_rotations(files)) > 1:
            return _Reading(f"it finds only one node, {nodes.pop()}, in {len(files)} files", doubts)
        return _Reading("" if nodes else "it finds no event", doubts)
