"""The common back end of the readers for service logs, text logs and tables.

Records pass through three stages: translation to native fields, assignment of a node, and conversion to events.
"""

from collections import Counter
from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from copy import copy
from dataclasses import replace
from itertools import chain, islice
from pathlib import Path
from typing import Any

from dscheck.traces.account import EVERY_SUBJECT, Assumption, AssumptionKind, Cause, Subject
from dscheck.traces.errors import NothingRecognized, TraceError, no_event, shortened
from dscheck.traces.events.event import (
    ENTRY,
    REPORTED_LEADER,
    Event,
    Fact,
    FileOrigins,
    Place,
    QuietSource,
    Trace,
    TraceHeader,
)
from dscheck.traces.events.history import OPERATION_KINDS
from dscheck.traces.events.packed_events import EventList, kinds_of, nodes_in
from dscheck.traces.events.role_names import is_member_role
from dscheck.traces.facts import with_facts
from dscheck.traces.formats.clock_parsing import with_names
from dscheck.traces.formats.fields import EventBuilder, typed
from dscheck.traces.formats.file_names import node_of_file, service_of_file
from dscheck.traces.formats.header_fields import header_of, header_with_field, omitted_node_notes
from dscheck.traces.formats.reading import ReadOptions
from dscheck.traces.formats.service_logs.log_envelopes import STREAM
from dscheck.traces.formats.service_logs.log_lines import FILE, PID, LogRecord, TextRecord
from dscheck.traces.formats.signals import may_change_lock, resembles_event
from dscheck.traces.formats.skipped_lines import OUTCOME, Outcome, SkippedLines
from dscheck.traces.formats.time_bases import Timing, timing_of
from dscheck.traces.formats.timestamp_parser import TimestampParser
from dscheck.traces.formats.timestamps import parse_time
from dscheck.traces.formats.writer_labels import normalized, table_key
from dscheck.traces.input_files import has_several_logs
from dscheck.traces.readers.exports.cloudwatch import NAME as CLOUDWATCH
from dscheck.traces.readers.exports.journald import IS_OMITTED, JOURNAL_MARKS, omitted_fields
from dscheck.traces.readers.exports.journald import NAME as JOURNAL
from dscheck.traces.readers.line_order import (
    MISSING_TIMESTAMP,
    has_reversed_ties,
    in_order_of_time,
    newest_first,
)
from dscheck.traces.reading.advice import SAMPLE_LINES, RecordSample, SampleLine, mapping_advice, with_samples
from dscheck.traces.reading.carried_nodes import ONLY_NAMES, with_carried_nodes
from dscheck.traces.reading.custom_fields import is_checked_event
from dscheck.traces.reading.detection.log_fields import (
    EVENT_FIELDS,
    Entry,
    add_mapped_context,
    is_role,
    message_text,
    uninterpreted_text,
)
from dscheck.traces.reading.detection.node_keys import HOST_KEYS, NODE_KEYS, SHARED_KEYS, DistinctNames, node_key
from dscheck.traces.reading.detection.single_nodes import SingleNodeSources
from dscheck.traces.reading.detection.system_logs import LINE, is_overlooked, joins_two_events, plan_of_line, whole_id
from dscheck.traces.reading.guards import Guards, Spellings
from dscheck.traces.reading.layout_advice import node_remedy
from dscheck.traces.reading.line_times import LineTimes
from dscheck.traces.reading.mapping.counted_messages import with_recounted_messages
from dscheck.traces.reading.mapping.expressions import as_text
from dscheck.traces.reading.mapping.mapping_notes import mapping_doubts, mapping_notes
from dscheck.traces.reading.mapping.mapping_parser import mapping_of
from dscheck.traces.reading.mapping.whole_operations import (
    Endpoint,
    in_real_time,
    is_operation,
    split_operation,
    value_of_completion,
)
from dscheck.traces.reading.mixed_layouts import with_comparable_times
from dscheck.traces.reading.node_logs import NodeLogs, add_process_id
from dscheck.traces.reading.plans import Plan
from dscheck.traces.reading.quiet_sources import (
    OF_KNOWN_SYSTEM,
    have_structure,
    logger_layout,
    settle_prose,
    unrelated_containers,
)
from dscheck.traces.reading.stated_layout import add_stated_parts
from dscheck.traces.reading.summary import ReadingSummary, source_name
from dscheck.traces.services import service_of

Records = Iterable[tuple[int, dict[str, Any]]]
DefaultFields = Callable[[Mapping[str, Any]], dict[str, Any]]

_VALUE_IS_RESULT = Assumption(
    AssumptionKind.READING,
    "No operation has a `result`, so its `value` is also read as its result.",
    [Subject.OPERATIONS],
)
_NODE_SAMPLE = 1000  # events from which the key of the node is chosen
_DECISIVE_FIELDS = frozenset({"role", "hold", "kind", "action"})
_CONTEXT_FIELDS = ("call", "f", "kind", "role")  # The default meaning of other keys depends on these.


class MappedReader:
    """Builds the trace of one file from its records.

    Args:
        file: the name of the file.
        options: the mapping file and the other reading options.
        default_fields: interprets a record where there is no mapping file, or only a partial one.
        has_chatter: the file is a service log, most of whose records are not events.
        point: the decimal separator of timestamps, if it is known.
        groups: the named groups of a pattern.
        columns: the name and the native field of each column of a table.

    Attributes:
        mapping: the parsed mapping file.
        skipped: the lines that are not events. The caller adds those that do not even yield a record.
    """

    def __init__(
        self,
        file: str,
        options: ReadOptions,
        default_fields: DefaultFields,
        *,
        has_chatter: bool = False,
        point: str | None = None,
        groups: Iterable[str] = (),
        columns: Sequence[tuple[str, str]] = (),
    ) -> None:
        self.mapping = mapping_of(options).with_groups(groups)
        self.skipped = SkippedLines(file, permitted=options.unmatched == "skip")
        self._times = TimestampParser(point, options.times)
        self._spellings = Spellings((*self.mapping.sources, *columns))
        # A table or pattern without a `result` uses `value` both for the arguments of writes and the results of reads.
        named = {*groups, *(field for _, field in columns)} if self.mapping.is_partial else self.mapping.fields
        has_result = "result" in named or self.mapping.maps_result
        self._value_is_result = bool(named) and not has_result
        self._may_lack_results = not (named or has_result or options.run.among_others)  # decided after the last record
        self.skipped.has_spec = self.mapping.names_a_spec or "other" not in options.needs.unread
        self._guards = Guards(self.mapping, self.skipped, self._spellings, is_service_log=has_chatter)
        self._reading = ReadingSummary(self.mapping)
        self.needs_last_lines = options.needs.needs_last_lines
        self._node_logs = NodeLogs(self.mapping, options.times)
        if has_chatter or self.mapping.detect is not None:
            self.skipped.prose = {}
        self._detects_fields = has_chatter and self.mapping.is_partial
        self._chooses_time = self._detects_fields and "ts" not in self.mapping.fields
        self._line_times = LineTimes(has_unit=bool(options.times.unit or self.mapping.unit))
        self._file = file
        self._groups = tuple(groups)
        self._has_own_pattern = bool(self._groups) and self.mapping.detect is None
        if self._has_own_pattern:
            self.skipped.on_text = self._node_logs.add_unmatched
        self._options = options
        self._default_fields = default_fields
        self._has_chatter = has_chatter
        self._is_table = bool(columns)
        self._sample = RecordSample()
        self._sample_lines: list[SampleLine] = []
        self._builder = EventBuilder()
        self._notes: list[str] = []
        self._header_record: Mapping[str, Any] | None = None
        self._first_without_node: Place | None = None
        self._carried_among_several: list[Place] = []
        self._named: dict[str, Any] = {}
        self._is_sorted = False
        self._node_key = "node"
        self._file_node = ""
        self._constants: dict[str, Any] = {}  # the host and logger keys that have one value throughout the file
        self._role_count = 0
        self._has_operations = False
        self._maps_other = any(name.partition(".")[0] == "other" for name in self.mapping.names)
        self._event_count = 0  # of the records that hold an event or a whole operation
        self._read_keys = self.mapping.source_keys | {"result"}
        self._mentioned: set[str] = set()
        self._message_counts: Counter[tuple[str, str]] = Counter()
        self._skipped_times: list[Any] = []  # the first and the last

    def trace(self, records: Records, format_name: str, why: str) -> Trace:
        """Return the trace of the records, which are given with their line numbers.

        Raises:
            TraceError: a record is invalid, or none is an event.
        """
        options = self._options
        entries = self._translated(records)
        if self._detects_fields and "seq" not in self.mapping.fields:
            entries = self._without_foreign_numbers(entries)
        if self._chooses_time:
            entries = self._line_times.chosen(entries)
        entries = self._with_nodes(entries)
        if self.mapping.detect is not None:
            entries = with_comparable_times(entries, self.mapping, options.times)
        events = self._events(entries, keeps_direction=format_name == JOURNAL)
        self.skipped.settle()
        service = service_of_file(self._file, options.run.files)
        unrelated = unrelated_containers(self.skipped, self._node_logs, events)
        quiet = settle_prose(self.skipped, self._file, self._quiet_sources(events, service), unrelated)
        if not (events or options.part.may_lack_events):
            self._report_no_events()
        for problem in mapping_doubts(self.mapping):
            self.skipped.doubt(0, problem, Cause.SETUP)
        claims = self._guards.settle_claims(self._node_key, unrelated)
        order = "total" if self._is_sorted else options.order or "per-node"
        timing = self._timing(events)
        # The readers of journald and CloudWatch have already put the oldest line first.
        may_carry_backwards = self._carried_among_several and format_name not in (JOURNAL, CLOUDWATCH)
        if may_carry_backwards and newest_first(sorted(timing.events, key=lambda event: event.place.line)):
            for place in self._carried_among_several:
                problem = "has no node, and `carry` cannot choose one if the newest line is first"
                self.skipped.doubt(place.line, problem, Cause.ORDER)
        declared = self._header(TraceHeader(order, unit=timing.unit))
        events, order_facts = in_order_of_time(
            timing.events, self._builder, declared, keeps_direction=format_name == JOURNAL or timing.mixes_periods
        )
        events, clock_notes = with_names(events, declared.nodes, self._file, among_others=options.run.among_others)
        inferred = replace(header_of(events, declared.order, options), unit=timing.unit)
        header = self._header(inferred)
        header = replace(header, nodes=tuple(dict.fromkeys((*header.nodes, *inferred.nodes))))
        if self.mapping.sort or self._is_sorted:
            header = header_with_field(header, "sort", "time")
        for path in self.mapping.source_paths:
            self._builder.unknown.pop(path, None)
        notes = (
            *timing.notes,
            *self._notes,
            *self._guards.writers.notes,
            *clock_notes,
            *omitted_node_notes(declared.nodes, header.nodes),
            *self._builder.unread(() if kinds_of(events, ("send", "recv")).any() else ("message",)),
            *mapping_notes(self.mapping, (*self._keys(), *self._groups)),
        )
        advice = with_samples("" if self.mapping.rules else mapping_advice(self._sample), self._sample_lines)
        trace = Trace(self._file, format_name, why, header, events, notes, advice=advice, time_bases=timing.bases)
        logs_of = self._node_logs.of_matched if self._has_own_pattern else self._node_logs.of
        trace = replace(
            trace,
            is_guessed=self._detects_fields,
            spellings=self._spellings.first,
            claims=claims,
            node_logs=logs_of(trace, self._node_key, service),
            quiet_sources=quiet,
            system=options.part.system or "",
            unread_time=self._guards.unread_times.first_fall(),
            edges=self._edges(events),
            mentioned=frozenset(self._mentioned) if self.mapping.detect or self.mapping.mentions else None,
        )
        trace = with_facts(trace, *timing.facts, *order_facts, *self._line_times.facts())
        return self.skipped.attach_to(with_recounted_messages(trace))

    def _quiet_sources(self, events: Sequence[Event], service: str) -> Iterator[QuietSource]:
        if self.skipped.prose is None:
            return
        for name in self.skipped.containers():
            if name not in self._node_logs.containers:
                yield QuietSource(name, service_of(name))
        is_quiet_file = not events and not self.skipped.containers()
        needs_excuse = self._options.run.among_others and not self._options.part.may_lack_events
        if is_quiet_file and needs_excuse:
            yield QuietSource(self._file, service)

    def needs_next_line(self) -> bool:
        """Return whether the prefilter must pass on the next line, whatever it contains.

        That line may continue a split line, be the last of its node, or be read by `header.` rules.
        """
        awaits_header = self._header_record is None and bool(self.mapping.keep and self.mapping.header_rules)
        return self.needs_last_lines or awaits_header or self.skipped.awaits_part()

    def _header(self, known: TraceHeader) -> TraceHeader:
        return self.mapping.header(known, self._header_record, self._options.order)

    def _edges(self, events: Sequence[Event]) -> FileOrigins:
        """Return what is needed to join this file with the others of its run, and to report how it was read."""
        texts = map(str, self._skipped_times if self._options.run.among_others else ())
        times = [(found.time, found.scale) for text in texts if (found := parse_time(text, self._options.times))]
        is_mapped = bool(self.mapping.rules or self.mapping.pattern or self._options.pattern)
        edges = replace(self.skipped.edges(), node_key=self._node_key, constants=self._constants, named=self._named)
        if normalized(self._node_key) in SHARED_KEYS:
            guessed = dict.fromkeys(nodes_in(events), self._node_key)
            edges = replace(edges, guessed_nodes=guessed)
        edges = replace(edges, processes=self._guards.writers.processes())
        if FILE in (self._node_key, *self.mapping.source_paths) or self._file_node in self._named:
            name = (self._file, self._file_node, FILE in self.mapping.source_paths)
            edges = replace(edges, file_node=self._file_node, file_names=(name,))
        may_skip_lines = self._has_chatter or self.mapping.detect is not None or self.skipped.permitted
        if may_skip_lines:
            lines = self.skipped.line_counts(self._event_count, (event.place.line for event in events))
            layout = logger_layout(self._sample.records) if self.mapping.detect is None else OF_KNOWN_SYSTEM
            edges = replace(edges, lines=lines, layout=layout, time_key=self._line_times.key)
        edges = replace(edges, reading=self._reading.phrase(self._node_key), numbered=self._builder.numbered_nodes)
        return replace(edges, is_mapped=is_mapped, times=tuple(times), messages=self._message_counts)

    def _timing(self, events: Sequence[Event]) -> Timing:
        timing = timing_of(events, self._times, self.mapping.unit, errors_in_ns=self.mapping.has_errors_in_ns)
        if timing.is_mixed and self._is_sorted:
            message = "the events cannot be sorted, because their timestamps are in different units"
            raise TraceError(Place(self._file, 0), message, "use one format for all timestamps")
        return timing

    def _keys(self) -> list[str]:
        return list(dict.fromkeys(key for record in self._sample.records for key in record))

    def _report_no_events(self) -> None:
        if self._first_without_node is not None:
            keys = shortened(", ".join(self._keys()), 200)
            remedy = f"write `node = NAME` in the mapping file, with one of {keys}"
            raise TraceError(self._first_without_node, "the event has no `node`", remedy)
        # A quiet node, or one rotation of its log, may have no events. Unstructured text must be named `*.log`.
        is_log = have_structure(self._sample.records)
        is_log |= self._has_chatter and ".log" in Path(self._file).suffixes
        may_be_quiet = is_log or self.skipped.permitted
        if self._options.run.among_others and may_be_quiet:
            self.skipped.doubt(0, "contains no recognized event", Cause.VACUOUS)
        elif self._header_record is not None:
            raise no_event(self._file, "the mapping keeps no record")
        elif self._sample.records:
            raise NothingRecognized(
                Place(self._file, 0),
                "no line was recognized as an event",
                mapping_advice(self._sample),
            )
        else:
            raise self.skipped.cut_off() or no_event(self._file, self.skipped.first_problem or "no record was found")

    def _translated(self, records: Records) -> Iterator[Entry]:
        """Translate the records to native fields, and skip those that are not events."""
        mapping = self.mapping
        uses_defaults = mapping.is_partial
        maps_context = self._detects_fields and any(one.name in _CONTEXT_FIELDS for one in mapping.rules)
        file_node = self._file_node = node_of_file(self._file, self._options.run.files)
        prefers_line_times = self._chooses_time and (
            self._options.needs.prefers_line_times or ("ts", "lc") in mapping.sources
        )
        reads_process = PID in mapping.source_keys
        carries_nodes = mapping.carry and "node" in mapping.fields
        for line, logged in records:
            outcome = logged.pop(OUTCOME) if OUTCOME in logged and isinstance(logged[OUTCOME], Outcome) else None
            plan: Plan | None = getattr(logged, "plan", None)
            if not logged.keys().isdisjoint(JOURNAL_MARKS) and not self._read_keys.isdisjoint(omitted_fields(logged)):
                self.skipped.doubt(line, IS_OMITTED, Cause.INCOMPLETE)
            logged[FILE] = file_node
            if reads_process:
                add_process_id(logged)
            if maps_context:
                add_mapped_context(logged, mapping.context_of, mapping.source_keys)
            native = self._defaults(logged, plan) if uses_defaults else {}
            if not (plan and plan.is_event):  # A plan with cached results means that this shape was sampled already.
                self._sample.add(logged)
            if mapping.detect is not None:
                self._check_line_of_system(line, str(logged.get(LINE, "")))
            if mapping.mentions:
                self._mentioned.update(mapping.mentioned_in(str(logged.get(LINE) or message_text(logged))))
            place = Place(self._file, line)
            if mapping.keep and not self._keeps(logged, place, str(native.get("node", ""))):
                if self._has_chatter:
                    self._node_logs.add_line(place, logged, native)
                elif self._has_own_pattern:
                    self._node_logs.add_match(place, logged, {"ts": native.get("ts")})
                continue
            if mapping.rules:
                native = mapping.record(logged, place, native)
            if self._has_own_pattern:
                self._node_logs.add_match(place, logged, native)
            entry = Entry(place, logged, native)
            if prefers_line_times:
                entry = self._line_times.with_line_time(entry)
            whole = mapping.detect and whole_id(str(native.get("node")), str(logged.get(LINE, "")))
            if whole and (problem := self._spellings.problem("id", native["node"], whole, place)):
                self.skipped.doubt(line, problem, Cause.AMBIGUOUS)
            # The key under which a plan caches the decisions about this line.
            fields = (str(native.get("role")), str(native.get("kind")), self._has_operations, *native)
            if self._has_chatter and not self._is_event(entry, plan, fields):
                self._node_logs.add_line(place, logged, native)
                if time := native.get("ts") or native.get("timestamp"):
                    self._skipped_times[1:] = [time]
                if carries_nodes and "node" in native:
                    yield Entry(place, logged, {"node": native["node"], ONLY_NAMES: True})
                continue
            self._guards.check_readings(entry, plan, fields)
            if outcome and is_checked_event(native, has_spec=self.skipped.has_spec, is_mapped=bool(mapping.rules)):
                outcome.events.append(native)
            if mapping.parts and not mapping.is_partial:
                add_stated_parts(native, logged, mapping)
            if len(self._sample_lines) < SAMPLE_LINES and mapping.detect is None:
                time = native.get("ts", native.get("timestamp"))
                stream = getattr(logged, "stream", ())
                self._sample_lines.append(SampleLine(place, logged, message_text(logged), time, stream))
            yield entry

    def _check_line_of_system(self, line: int, text: str) -> None:
        plan = plan_of_line(text)
        if plan.may_have_signal and is_overlooked(self.mapping, text, is_chosen=self._options.part.system is None):
            problem = f"looks like an event that {self.mapping.file} does not know: {shortened(text)}"
            self.skipped.doubt_text(line, problem, text)
        if joins_two_events(self.mapping, text, plan):
            self.skipped.doubt(line, "holds two events, of which only one is read")

    def _keeps(self, logged: dict[str, Any], place: Place, node: str) -> bool:
        """Return whether the `keep` rules accept a record, and count it if they do not."""
        if self.mapping.keeps(logged, place, node):
            return True
        self._header_record = self._header_record or logged
        self.skipped.add(place.line)
        if self.mapping.drops_other_kind(logged):
            problem = "is dropped by a `keep` for another kind, which applies to all records"
            self.skipped.doubt(place.line, problem, Cause.SETUP)
        return False

    def _defaults(self, logged: dict[str, Any], plan: Plan | None) -> dict[str, Any]:
        """Interpret a record without the rules, but with its translated `kind`, on which `msg` and `result` depend."""
        if "kind" not in logged or "kind" not in self.mapping.replaced:
            return plan.native_record(logged) if plan else self._default_fields(logged)
        translated = copy(logged)
        translated["kind"] = self.mapping.kind_of(logged)
        return self._default_fields(translated)

    def _is_event(self, entry: Entry, plan: Plan | None, fields: Hashable) -> bool:
        """Like `_holds_event`, but cached for the lines of one plan. Also count a record that is no event."""
        place, _, native = entry
        self._role_count += "role" in native
        # `plan.is_event` is the cache. A line with a signal is never cached, so that each one is reported.
        known = {} if plan is None or self._maps_other else plan.is_event
        if (is_event := known.get(fields)) is None:
            is_event = self._holds_event(entry)
            if not self._guards.finds_signal(entry, self._role_count):
                known[fields] = is_event
        if not is_event:
            self.skipped.add(place.line)
        return is_event

    def _holds_event(self, entry: Entry) -> bool:
        """Return whether a record of a service log is an event."""
        _, logged, native = entry
        self._has_operations |= native.get("kind") == "invoke"
        if not EVENT_FIELDS.isdisjoint(native) and not self._is_passing_mention(logged, native):
            return True
        # A JSON record that only has a node is an event without details, as in the native format.
        is_mapped_json = "node" in self.mapping.fields and not isinstance(logged, TextRecord)
        is_observation = self.skipped.has_spec and native.get("other", {}).get("observes") in (True, "true", "quiet")
        is_report = "node" in self.mapping.fields and native.get("other", {}).get(REPORTED_LEADER) is not None
        has_node = "node" in native or bool(self.mapping.carry)
        is_sign_of_life = self.mapping.allows_crashes and not self.mapping.is_partial and has_node and "ts" in native
        is_checked = is_observation or is_report or is_sign_of_life or self._applies_entry(native)
        return is_mapped_json or is_checked or ("node" in native and not message_text(logged))

    def _applies_entry(self, native: Mapping[str, Any]) -> bool:
        return ENTRY in native and ENTRY in self.mapping.names

    def _is_passing_mention(self, logged: Mapping[str, Any], native: Mapping[str, Any]) -> bool:
        """Return whether the only event field is a `lock` or `kind=info` that no check can use: `waiting lock=a`."""
        field, *others = EVENT_FIELDS.intersection(native)
        may_be_checked = others or self.skipped.has_spec or field in self.mapping.names
        if may_be_checked or not message_text(logged):
            return False
        if field == "lock":
            rest = uninterpreted_text(logged, (FILE,)).lower()
            return not may_change_lock(rest.replace(f"lock={native['lock']}".lower(), ""))
        is_completion = self._has_operations or not native.keys().isdisjoint(("op", "key", "value"))
        return native.get("kind") == "info" and not is_completion

    def _is_checked(self, entry: Entry) -> bool:
        """Return whether a record is a step of a spec, or has a field other than `seq` that a check reads."""
        fields = {name: value for name, value in entry.native.items() if name != "seq"}
        is_step = self.skipped.has_spec and not fields.keys().isdisjoint(("action", "vars", "vars_before"))
        return is_step or is_checked_event(fields, has_spec=False, is_mapped="role" in self.mapping.fields)

    def _without_foreign_numbers(self, entries: Iterator[Entry]) -> Iterator[Entry]:
        """Skip records such as `sent packet seq=7`, unless the first checked event has a `seq` too."""
        first = []
        for entry in entries:
            first.append(entry)
            if self._is_checked(entry):
                break
        is_numbered = not first or "seq" in first[-1].native or not self._is_checked(first[-1])
        for entry in chain(first, entries):
            has_stray_number = not is_numbered and "seq" in entry.native
            if not has_stray_number or self._is_checked(entry):
                yield entry
            elif self.skipped.has_spec:  # Its other fields may be variables.
                del entry.native["seq"]
                yield entry
            else:
                self.skipped.add(entry.place.line)

    def _with_nodes(self, entries: Iterator[Entry]) -> Iterator[Entry]:
        """Give every entry a node, and skip those for which there is none."""
        if "node" not in self.mapping.fields:
            entries = self._with_detected_nodes(entries)
            if self._has_chatter and has_several_logs(self._options.run.files):  # A single log is that of all nodes.
                entries = self._with_nodes_of_sources(entries)
        elif self.mapping.carry:
            entries = with_carried_nodes(list(entries), self.skipped, self._carried_among_several, self._named)
        for entry in entries:
            if entry.native.get("node") is not None:
                if self._detects_fields:
                    self._reading.add(entry.logged, entry.native)
                if self._has_chatter or self._groups:
                    self._node_logs.add_event(entry)
                if self._has_chatter or self.mapping.detect is not None:
                    self._guards.check_node(entry, self._node_key)
                yield entry
                continue
            self._first_without_node = self._first_without_node or entry.place
            if not self._needs_node(entry):
                self.skipped.add(entry.place.line)
            else:
                self.skipped.add_possible_event(entry.place.line, "is an event that names no node")

    def _with_nodes_of_sources(self, entries: Iterator[Entry]) -> Iterator[Entry]:
        first = list(islice(entries, _NODE_SAMPLE))
        if normalized(self._node_key) not in NODE_KEYS or all(one.native.get("node") is not None for one in first):
            return chain(first, entries)
        sources = SingleNodeSources(first, self.skipped)
        return (sources.named(one) if self._needs_node(one) else one for one in chain(first, entries))

    def _needs_node(self, entry: Entry) -> bool:
        """Return whether a record without a node must be doubted, because a check may need it.

        A log line that only mentions a `term` is harmless. In a table, any cell may be a variable of the spec.
        """
        _, logged, native = entry
        if self._applies_entry(native):
            return True
        fields = native.keys() & EVENT_FIELDS
        if not self._is_table:
            # An audit line such as `action=login role=admin` needs no node, unless a spec may read its action.
            role = str(native.get("role"))
            is_of_user = not (
                "role" in self.mapping.fields or "term" in native or is_role(role) or is_member_role(role)
            )
            ignored = {"term"}
            if is_of_user:
                ignored.add("role")
            if not self.skipped.has_spec:
                ignored.add("action")
            return bool(fields - ignored)
        has_values = self.skipped.has_spec and native.keys() - {"node", "ts", "timestamp"}
        return bool(fields or has_values or "call" in native or resembles_event(uninterpreted_text(logged, (FILE,))))

    def _with_detected_nodes(self, entries: Iterator[Entry]) -> Iterator[Entry]:
        """Choose the key of the node from the first entries, and give every entry its node from that key."""
        first = list(islice(entries, _NODE_SAMPLE))
        if all(isinstance(entry.native.get("node"), str | int) for entry in first):
            yield from chain(first, entries)
            return
        decisive = [entry for entry in first if not _DECISIVE_FIELDS.isdisjoint(entry.native)] or first
        # An audit line or a user's role may name a node or a member that did not write the line.
        has_unrelated = self._has_chatter and not self.skipped.has_spec and any(map(self._is_checked, decisive))
        decisive = list(filter(self._is_checked, decisive)) if has_unrelated else decisive
        sample = [entry.native | dict(entry.logged) for entry in decisive]
        key = node_key(sample, among_others=self._options.run.among_others)
        is_meaningless = all(EVENT_FIELDS.isdisjoint(entry.native) for entry in first) and not self._has_chatter
        has_nothing_to_check = is_meaningless and ENTRY not in self.mapping.names
        is_object = key is not None and isinstance(sample[0].get(key), dict)
        if key is None or has_nothing_to_check or is_object:
            remedies = [mapping_advice(self._sample)]
            if self._has_chatter and self._sample_lines:
                remedies.append(node_remedy(self._sample_lines))
            raise TraceError(decisive[0].place, "the event has no `node`", "\n".join(remedies))
        self._node_key = key
        if key != "node" and not self._has_chatter:
            self.skipped.assume(
                Assumption(AssumptionKind.READING, f"The node is taken from {source_name(key)}.", EVERY_SUBJECT)
            )
        among_others = has_several_logs(self._options.run.files)
        distinct = DistinctNames(key, sample, self._options.run.known_writers, among_others=among_others)
        self.skipped.writer_names.append(distinct.given)
        keeps_streams = self._options.needs.keeps_streams and normalized(key) not in NODE_KEYS
        hosts = [name for name in sample[0] if table_key(name) in HOST_KEYS]
        # If the file name is the node, a later event with another `node` or `host` puts that choice in doubt.
        identity = {name: sample[0].get(name) for name in ("node", *HOST_KEYS, *hosts)} if key == FILE else {}
        for name, value in identity.items():  # Recorded, since the next rotation may name another host.
            if value is not None:
                self._spellings.problem(f"`{name}`", (FILE, sample[0][FILE]), str(value), decisive[0].place)
        if key == FILE:
            self._constants = {name: value for name, value in sample[0].items() if normalized(name) in SHARED_KEYS}
        for entry in chain(first, entries):
            if self._constants and not self._constants.items() <= entry.logged.items():
                self._constants = {name: one for name, one in self._constants.items() if entry.logged.get(name) == one}
            for name in sorted(identity.keys() & entry.logged.keys()):
                differs = entry.logged[name] != identity[name] and not _DECISIVE_FIELDS.isdisjoint(entry.native)
                may_be_other_node = differs and (not has_unrelated or self._is_checked(entry))
                if may_be_other_node:
                    self.skipped.doubt(
                        entry.place.line, f"has another `{name}`, so the file may hold several nodes", Cause.AMBIGUOUS
                    )
            if key != "node":
                logged = entry.logged
                node = logged.get(key)
                if distinct.is_needed and node is not None:
                    node = distinct.of(logged)
                elif isinstance(node, str) and isinstance(logged, LogRecord) and not key.startswith("@"):
                    node = typed("node", node, written_as_text=logged.is_untyped(key))
                entry.native["node"] = node
                if keeps_streams and isinstance(logged, LogRecord) and logged.stream:
                    entry.native["other"] = {**entry.native.get("other", {}), STREAM: logged.stream}
            yield entry

    def _events(self, entries: Iterable[Entry], *, keeps_direction: bool) -> Sequence[Event]:
        """Convert entries to events.

        Entries are sorted by time, if at all, before they are numbered and before operations are paired. Entries that
        hold whole operations are always sorted.
        """
        unread = frozenset[str]() if self.mapping.names_a_spec else self._options.needs.unread
        events = EventList(unread)
        to_sort: list[tuple[dict[str, Any], Place]] = []
        operations: list[tuple[Endpoint, Endpoint]] = []
        values = []  # These become the results if no operation has one.
        for place, logged, native in entries:
            self._event_count += 1
            is_whole = is_operation(native)
            self._parse_times(native, place, is_whole=is_whole)
            is_untimed_half = not is_whole and "ts" not in native and native.get("kind") in OPERATION_KINDS
            if is_untimed_half:
                self._guards.unread_times.add(logged, str(native["node"]), place)
            if is_whole:
                self._may_lack_results &= "result" not in logged
                if self._value_is_result:
                    native.setdefault("result", value_of_completion(native))
                elif self._may_lack_results:
                    values.append(value_of_completion(native))
                operations.append(split_operation(native, place))
            elif not self.mapping.sort:
                events.append(self._event(native, place))
            elif type(native.get("ts")) is int:
                to_sort.append((native, place))
            else:
                raise TraceError(place, MISSING_TIMESTAMP)
            mixes_forms = operations and (len(events) or to_sort)
            if mixes_forms:
                what = "a whole operation" if operations[-1][0].place is place else "an event"
                remedy = "an operation needs `f` and the time of its `call`; remove other rows, such as totals"
                raise TraceError(place, f"this is {what}, unlike the records before", remedy)
        if operations and self._may_lack_results:
            for (_, end), value in zip(operations, values, strict=True):
                end.record["value"] = value
            self.skipped.assume(_VALUE_IS_RESULT)
        starts = chain((begin.record for begin, _ in operations), (native for native, _ in to_sort))
        times = ((str(one["node"]), one["ts"]) for one in starts if "seq" not in one)
        is_newest_first = has_reversed_ties(times) and not keeps_direction
        if is_newest_first and self._header(TraceHeader()).order == "per-node":
            operations.reverse()
            to_sort.reverse()
            self.skipped.facts.append(Fact.NEWEST_FIRST)
        if operations:
            ordered, notes = in_real_time(operations)
            to_sort = [(end.record, end.place) for end in ordered]
            self._notes += notes
            self.skipped.facts.append(Fact.OPERATIONS_SORTED)
        elif to_sort:
            to_sort.sort(key=lambda pair: pair[0]["ts"])
            self.skipped.facts.append(Fact.SORTED)
        self._is_sorted = bool(to_sort)
        for native, place in to_sort:
            events.append(self._event(native, place))
        return events.events()

    def _parse_times(self, native: dict[str, Any], place: Place, *, is_whole: bool) -> None:
        has_stated_time = "ts" in native or "ts" in self.mapping.fields or is_whole
        if "timestamp" in native and not has_stated_time:
            if (time := self._times.optional(native["timestamp"], place, native["node"])) is not None:
                native["ts"] = time
                del native["timestamp"]
            return
        time_fields = ("call", "return") if is_whole else ("ts",)
        for name in time_fields:
            if (value := native.get(name)) == "":
                del native[name]
            elif value is not None:
                native[name] = self._times.read(name, value, place, native["node"])

    def _event(self, native: dict[str, Any], place: Place) -> Event:
        numbers_message = self.mapping.messages and "msg" in native  # The second `ping` gets the id `ping#2`.
        if numbers_message and native.get("kind") in ("send", "recv"):
            occurrence = (native["kind"], text := as_text(native["msg"]))
            self._message_counts[occurrence] += 1
            native["msg"] = f"{text}#{self._message_counts[occurrence]}"
        return self._builder.event(native, place)
