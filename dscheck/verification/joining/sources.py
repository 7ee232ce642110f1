"""Reads the sources for the first time, groups them into runs, and remembers what later steps need of each run."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from dscheck.traces.checks import CONFORMANCE, replicated_log, selects_conformance
from dscheck.traces.checks.definition import words_of
from dscheck.traces.errors import TraceError, UnreadableTime
from dscheck.traces.events.event import Place, Trace
from dscheck.traces.events.node_names import NameScope
from dscheck.traces.events.packed_events import packed
from dscheck.traces.events.suites import Suite
from dscheck.traces.logs.go_tests.cache import noticed_cache
from dscheck.traces.logs.meaning.mapping.mapped_headers import with_mapped_header
from dscheck.traces.logs.readers import read_traces
from dscheck.traces.logs.runs import Part
from dscheck.traces.logs.runs.grouping import Runs, files_of, name_of, with_repeat_doubts
from dscheck.traces.logs.syntax.files.input_files import is_directory
from dscheck.traces.logs.syntax.files.sources import is_on_disk
from dscheck.traces.logs.syntax.read_options import ReadOptions
from dscheck.traces.options import VerifyOptions
from dscheck.traces.verdict import TraceResult
from dscheck.verification.inputs.mixed_encodings import with_encoding_doubts
from dscheck.verification.inputs.supervision import Supervisor
from dscheck.verification.joining.outlines import Log, SeparateRun, outline_of
from dscheck.verification.joining.preparation import with_promoted_variables

if TYPE_CHECKING:
    from dscheck.verification.binding.rule_runs import RuleRun

_CONFORMANCE_FIELDS = frozenset({"variables", "before", "other"})


class Inputs:
    """The sources of one pass.

    Attributes:
        files: the sources that can be read again, by name. One may be a `NamedText`.
        grouping: divides them into runs, and knows why.
        read_without_spec: the files whose reading a spec would affect.
        parts: the names of the runs so far that a delimiter has separated.
        suites: for each file that has the output of several tests, how these are nested.
    """

    def __init__(
        self, sources: Sequence[str | Trace], options: VerifyOptions, rules: RuleRun | None, supervisor: Supervisor
    ) -> None:
        self.sources = sources
        self.files = {source: source for source in sources if isinstance(source, str)}
        self.read_without_spec: set[str] = set()
        self.parts: set[str] = set()
        self.suites: dict[str, Suite] = {}
        self._options = options
        self._rules = rules
        self._supervisor = supervisor
        self.grouping = Runs(_reading_for(options), len(sources), supervisor.report_unreadable)
        self._file_count = len(files_of(*sources))
        self._in_memory = {name for one in sources if isinstance(one, Trace) for name in (one.name, *files_of(one))}
        self._separate_logs: dict[str | int, list[SeparateRun]] = {}

    @property
    def reading(self) -> ReadOptions:
        """The options for reading, with what grouping has learned so far, such as the names of the writers."""
        return self.grouping.reading

    def runs(self) -> Iterator[Part]:
        """Yield each run as soon as its files are read."""
        limited = self._supervisor.limits.enforced
        for run in self.grouping.of(self.sources, lambda source: self.read(source, self.reading), limited):
            if cache := noticed_cache():  # The original logs of two converted traces may have one name.
                cache.adopt(run.trace)
            yield run

    def read(self, source: str | Trace, reading: ReadOptions) -> Sequence[Trace]:
        """Return the executions in a source. If it cannot be read, report that and return none."""
        supervisor = self._supervisor
        supervisor.announce(name_of(source), "reading")
        try:
            if isinstance(source, Trace):
                trace = to_join(source) if reading.run.among_others else replace(source, events=packed(source.events))
                return (with_mapped_header(trace, reading),)
            if is_directory(source):
                help_text = "check the path and its permissions, or name the files"
                raise TraceError(Place(source, 0), "no trace file was found in this directory", help_text)
            with supervisor.limits.enforced(), supervisor.reporting_progress(source, "reading"):
                traces = self.parse(source, reading)
            if reading.needs.unread and any(trace.format != "native" and trace.header.spec is None for trace in traces):
                self.read_without_spec.add(source)
            return traces
        except TraceError as error:
            supervisor.report_unreadable(error)
        except MemoryError:
            raise
        except Exception as error:  # noqa: BLE001 - the other files can still be read
            supervisor.report_internal_error(error, name_of(source))
        return ()

    def parse(self, file: str, reading: ReadOptions) -> Sequence[Trace]:
        """Return the executions in a file, whose events a rule file defines if there is one.

        Raises:
            TraceError: the file cannot be read.
        """
        if self._rules is not None:
            return self._rules.read(file, reading)
        try:
            return read_traces([file], self._options.format, reading)
        except UnreadableTime as error:
            from dscheck.verification.joining.unneeded_times import read_without_times

            return read_without_times(file, reading, self._options, error)

    def with_file_doubts(self, trace: Trace, *, is_trial: bool = False) -> Trace:
        """Allow for the files of a run that are repeated, differ in their encoding or cannot be read.

        Args:
            is_trial: the run joins logs that were taken for separate runs, which may well repeat a file.
        """
        if is_trial:
            return with_repeat_doubts(trace) if self.reading.run.presumes_one_run else trace
        trace = with_encoding_doubts(with_repeat_doubts(trace))
        errors = self._supervisor.errors
        if not (trace.files and errors):
            return trace
        note = f"{errors[0].file} cannot be read, so events may be missing."
        return replace(trace, header=replace(trace.header, gaps=True), notes=(*trace.notes, note))

    def is_read_here(self, file: str) -> bool:
        """Return whether a name is that of a file, as opposed to a trace that the caller has in memory."""
        return file not in self._in_memory

    def remember(self, trace: Trace, file: str, *, position: int, scope: NameScope) -> None:
        """Keep what is needed to compare a run with the others.

        Args:
            position: the index of its result.
            scope: where the names of its nodes are unique.
        """
        has_all_files = len(trace.files or (file,)) >= self._file_count
        if self.reading.merge is None and not has_all_files:
            self._remember_separate_run(self.with_file_doubts(trace), file, position, scope)
        if self.is_read_here(file) and trace.execution_of:
            self.parts.add(trace.name)
            if trace.edges.suite is not None:
                self.suites[trace.execution_of] = trace.edges.suite

    def _remember_separate_run(self, trace: Trace, file: str, position: int, scope: NameScope) -> None:
        words = words_of(trace, self._options)
        outline = outline_of(with_promoted_variables(trace, words), words, scope)
        files = trace.files or (file,)
        is_named = self._in_memory.isdisjoint((file, *files))
        log = file if is_named or trace.execution_of else position  # Traces in memory may share a name.
        are_files = is_named and all(map(is_on_disk, files))
        sources = files if are_files else (replace(trace, execution_of=file if log == file else ""),)
        self._separate_logs.setdefault(log, []).append(SeparateRun(position, sources, outline))

    def separate_logs(self) -> list[Log]:
        """Return the logs that grouping has kept apart, each with the outlines of its runs."""
        return list(self._separate_logs.values())

    def parts_without(self, results: Sequence[TraceResult]) -> tuple[str, ...]:
        """Return the names of the parts of delimited logs that have none of these results."""
        reported = {result.name for result in results}
        without_events = [name for suite in self.suites.values() for name in suite.skipped]
        return tuple(name for name in (*without_events, *sorted(self.parts)) if name not in reported)


def to_join(trace: Trace) -> Trace:
    """Return a trace with packed events of its own, because joining changes or empties them."""
    events = packed(trace.events)
    companions = tuple(map(to_join, trace.companions))
    return replace(trace, events=events.copied() if events is trace.events else events, companions=companions)


def _reading_for(options: VerifyOptions) -> ReadOptions:
    """Return the options for reading, with what the selected checks need."""
    # Only conformance and rules read these fields. A reader keeps them anyway if the header names a spec.
    reads_all_fields = CONFORMANCE in options.checks or options.spec is not None or options.rules is not None
    return options.reading.with_needs(
        unread=frozenset() if reads_all_fields else _CONFORMANCE_FIELDS,
        checks_named_spec=selects_conformance(options),
        reads_entries=replicated_log.CHECK in options.checks,
        separates_systems=options.rules is None,
        needs_last_lines=options.check_durations,
    )
