"""Finds the events of a file one entry at a time. An *entry* is a parsed line of text, or a record.

    event done = "job {id} done"            the rule file
    10:00:01 INFO worker-1: job 7 done      an entry

This entry adds a row to the file's table: the event `done` with `id` 7, its time, and its writer `worker-1`.
Parsing costs far more than searching for words, so `read_lines` parses only the lines that may matter. `add` then finds
the events of an entry, and `_add_events` stores them. `extraction` says how long files are read faster.
"""

from collections.abc import Iterable, Mapping, Sequence
from functools import partial
from typing import Any

from dscheck.language.rules.matches import MATCH
from dscheck.language.rules.templates import Template
from dscheck.language.rules.terms import ALL_EVENTS, ALL_LINES
from dscheck.traces.account import EVERY_SUBJECT, Assumption, AssumptionKind
from dscheck.traces.events.event import Place
from dscheck.traces.logs.meaning.advice import SAMPLE_LINES, SampleLine
from dscheck.traces.logs.meaning.detection.writers import GIVEN
from dscheck.traces.logs.meaning.entries import LogEntry, Selection
from dscheck.traces.logs.meaning.stated_layout import stated_level
from dscheck.traces.logs.syntax.service_logs.log_envelopes import STREAM, WRAPPER
from dscheck.traces.logs.syntax.service_logs.log_lines import CONTAINER
from dscheck.traces.logs.syntax.service_logs.run_logs import RUNNER, is_meant_by
from dscheck.traces.logs.syntax.shapes import VARYING
from dscheck.traces.logs.syntax.signals import repeats_previous_line
from dscheck.traces.logs.templates.block_extraction import BlockExtractor
from dscheck.traces.logs.templates.extraction import (
    MAX_EXAMPLES,
    Extraction,
    may_order,
    states_node,
)
from dscheck.traces.logs.templates.field_paths import at_path
from dscheck.traces.logs.templates.needs import ENTRY, OTHER_LINE, REPEAT
from dscheck.traces.logs.templates.open_entries import OpenEntries
from dscheck.traces.logs.templates.reports import SUBJECT, mark_report

_MAX_WHOLE_RECORDS = 2000  # events that keep all their fields for diagrams, beside one for each set of keys
_MAX_REPEATS = 1_000_000  # entries that syslog's summaries may add to a file


class EntryExtractor:
    """Adds the events of single entries to the `Extraction` of a file."""

    def __init__(self, file: Extraction) -> None:
        self._file = file
        file.matcher.phrases.take_open()
        self._open_entries = OpenEntries(file.matcher, is_export=file.reader.is_export)
        self._sampled: set[tuple[str | None, bool, bool]] = set()
        self._shapes: set[tuple[str | None, ...]] = set()  # the names and keys of the events that keep all fields
        self._last_line = 0
        self._repeats_left = _MAX_REPEATS

    def read_lines(self, select: Selection | None = None) -> None:
        """Read a log. `select` chooses the lines that a second reading needs."""
        needs = self._file.needs
        skipped = self._file.skipped
        matcher = self._file.matcher
        parses_all = needs.ends or self._file.declares_events or self._file.reads_all()
        previous: Sequence[str] = ()
        for line in self._file.reader.lines(partial(BlockExtractor(self._file).selected_lines, wanted=select)):
            number, envelope, text, _, _ = line
            if self._open_entries:
                self._open_entries.offer(line)
            if matcher.unmatched and len(self._file.examples) < MAX_EXAMPLES:
                self._file.examples.setdefault(text.translate(VARYING), text)
            templates = matcher.candidates(text)
            if self._file.reader.has_stated_text:
                templates = list(self._file.templates)
            elif WRAPPER in envelope and matcher.unmatched:  # A template may have words of a label.
                templates = matcher.candidates(f"{text} {envelope[WRAPPER]}")
            if templates and self._file.reader.is_run_log and envelope.get(CONTAINER) == RUNNER:
                templates = [template for template in templates if is_meant_by(template, text)]
            entry = None
            may_matter = templates or parses_all or (needs.order and may_order(text))
            if may_matter or _may_be_damaged(text):
                entry = self._file.reader.entry(line)
            else:
                skipped.add(number)
            names = self.add(entry, templates) if entry else ()
            if entry and names and matcher.phrases.templates:
                self._open_entries.begin(line, is_dated=entry.heading[1] is not None)
            may_delimit_log = self._file.declares_events and not names  # `loading config`, long before the first event
            if entry and may_delimit_log:
                self._file.node_logs.add_line(Place(self._file.name, number), entry.record, {"ts": entry.time})
            is_expanded_summary = entry and entry.repeats  # `message repeated 3 times: [ job done]`
            if not is_expanded_summary:
                skipped.watch_for_loss(number, text, envelope.get(CONTAINER, ""))
                if "message repeated" in text:
                    self._doubt_repeats(number, (*previous, *names) if repeats_previous_line(text) else names)
            previous = names

    def _doubt_repeats(self, line: int, names: Iterable[str]) -> None:
        for name in names:
            remedy = "Switch off syslog's reduction of repeated lines."
            self._file.matcher.doubt(name, Place(self._file.name, line), "stands for several lines", remedy)

    def add(self, entry: LogEntry, templates: Sequence[Template]) -> list[str]:
        """Add the events of an entry, given the templates that it may match. Return their names."""
        if not entry.is_kept:
            if any(template.exact.search(entry.text) for template in templates):
                place = Place(self._file.name, entry.line)
                note = f"The mapping's `keep` drops lines that match a template, first {place}."
                self._file.skipped.assume(Assumption(AssumptionKind.READING, note, EVERY_SUBJECT), "keep")
            self._file.skipped.add(entry.line)
            return []
        found = self._file.matcher.in_entry(entry, templates, self._file.name, permitted=self._file.skipped.permitted)
        if self._file.declares_events:
            for captures in found.values():
                mark_report(captures, self._file.reported_actions)
            self._file.printed.add(entry, [captures[MATCH] for captures in found.values()])
        events: list[tuple[str | None, dict[str, Any]]] = list(found.items())
        names = list(found)
        # With `as`, the user says which lines are messages, so keys such as `kind` and `vc` order nothing.
        order = self._file.order_fields(entry) if entry.native and not self._file.declares_events else {}
        may_have_keys = entry.layout.fields or entry.is_mapped or entry.wrapper
        if not self._file.templates and may_have_keys:
            names = _logged_names(entry)
            events = [(next(iter(names), None), {})] if entry.fields() else []
        if not events and "kind" in order:  # `kind=send msg=7` orders the events around it.
            events = [(None, {})]
        elif not events and self._file.needs.all_lines:
            events = [(OTHER_LINE, self._file.no_captures)]
        if not events:
            self._file.skipped.add(entry.line)
            if self._file.needs.ends:
                self._file.table.add_times([entry.line], [entry.time], entry.time_key, is_in_order=True)
            return names
        self._file.event_count += 1
        self._file.prose_count += not self._file.templates and entry.is_prose
        self._repeats_left -= entry.repeats
        can_be_copied = self._repeats_left >= 0 and not order  # Copies cannot share `seq=4`.
        if entry.repeats and not can_be_copied:
            self._doubt_repeats(entry.line, (*names, ALL_EVENTS, ALL_LINES))
            entry.repeats = 0
        # `action=a event=b` is one event with two names, and only its whole record shows the second.
        has_several_names = len(names) > len(events)
        for copy in range(entry.repeats or 1):
            self._add_events(entry, events, order, copy, is_whole=has_several_names)
        return names

    def _add_events(
        self,
        entry: LogEntry,
        events: Sequence[tuple[str | None, Mapping[str, Any]]],
        order: dict[str, Any],
        copy: int,
        *,
        is_whole: bool,
    ) -> None:
        """Add the events of one copy of an entry.

        Args:
            events: the name and the captures of each.
            order: the fields by which the entry orders events, such as `kind=send msg=7`.
            copy: its number, if the entry stands for several lines, as `message repeated 3 times` does.
            is_whole: the events keep all their fields. Otherwise most keep only those that the rules read.
        """
        wanted = self._file.needs.fields
        fields = entry.fields()
        has_mapped_level = entry.is_mapped and "level" in fields
        if "level" in wanted and not has_mapped_level:
            fields["level"] = entry.level(prefers_preamble=self._file.needs.names_level)
        if "message" in wanted and fields.get("message") is None:
            fields["message"] = entry.message()
        # The number of a line identifies its first entry. A further one, such as a copy, needs a mark of its own.
        marks: dict[str, Any] = {ENTRY: f"{self._file.event_count}.{copy}"} if entry.line == self._last_line else {}
        if entry.repeats:
            marks[REPEAT] = "true"
        self._last_line = entry.line
        writer = entry.writer
        time = entry.time
        time_key = entry.time_key
        for _, captures in reversed(events):
            if "node" in captures:
                writer = (*entry.writer, (GIVEN, captures["node"]))
            if "ts" in captures:
                time = captures["ts"]
                time_key = GIVEN
        self._file.time_keys[time_key] = None
        has_node_from_labels = entry.record.stream and self._file.needs.node and not states_node(writer, events)
        if has_node_from_labels:
            marks[STREAM] = entry.record.stream
        self._sample(entry, time, (events[0][0], time is None, fields.get("level") is None))
        # Of several events on one line, the last sends its message and the first receives it, so all are ordered.
        carrier = len(events) - 1 if order.get("kind") == "send" else 0
        for at, (name, captures) in enumerate(events):
            if entry.record.conflicts:
                self._doubt_repeated_keys(entry, name, captures)
            own = {**fields, **captures, **marks}
            if "level" in captures:
                own["level"] = stated_level({}, captures["level"], self._file.reader.mapping) or captures["level"]
            # To save memory, most events keep only the columns that the rules read, and no record of all fields.
            record = None
            columns = {}
            shape = (name, *own)
            is_example = self._file.event_count <= _MAX_WHOLE_RECORDS or shape not in self._shapes
            if self._file.keeps_all or self._file.declares_events or is_whole or is_example:
                self._shapes.add(shape)
                self._note_keys_of_parts(entry, own, captures)
                record = {key: value for key, value in own.items() if key not in ("node", "ts", SUBJECT)}
            else:
                columns = {key: own[key] if key in own else at_path(own, key) for key in wanted} | marks
            own_writer = (*entry.writer, (SUBJECT, captures[SUBJECT])) if SUBJECT in captures else writer
            self._file.table.add(entry.line, name, own_writer, time, time_key, columns)
            has_more_than_columns = record or order or entry.repeats
            if has_more_than_columns:
                self._file.table.amend(record, order if at == carrier else {}, is_repeat=entry.repeats > 0)

    def _note_keys_of_parts(self, entry: LogEntry, fields: Mapping[str, Any], captures: Mapping[str, Any]) -> None:
        """Note which keys gave the level and the message, for the report. One event of each shape is enough."""
        for part, keys in self._file.part_keys.items():
            if fields[part] is not None:
                keys[GIVEN if part in captures else entry.key_of(part, fields[part])] = None

    def _doubt_repeated_keys(self, entry: LogEntry, name: str | None, captures: Mapping[str, Any]) -> None:
        """Doubt an event if a rule reads a key that has two values and no capture, as in `moved id=7 to id=8`."""
        needs = self._file.needs
        place = Place(self._file.name, entry.line)
        remedy = "Capture the right one in a template."
        for key in entry.record.conflicts:
            is_read = key in needs.fields or (key == "node" and needs.node)
            if is_read and key not in captures:
                for over in (name or ALL_EVENTS, ALL_LINES):
                    self._file.matcher.doubt(over, place, f"gives `{key}` two values", remedy)

    def _sample(self, entry: LogEntry, time: Any, kind: tuple[str | None, bool, bool]) -> None:
        """Keep the first events, and the first of each kind: a name, and whether it lacks a time and a level."""
        is_new = kind not in self._sampled and len(self._file.samples) < MAX_EXAMPLES
        if is_new or len(self._file.samples) < SAMPLE_LINES:
            self._sampled.add(kind)
            fields = {**entry.wrapper, **entry.record}
            self._file.samples.append(
                SampleLine(Place(self._file.name, entry.line), fields, entry.text, time, entry.record.stream)
            )


def _logged_names(entry: LogEntry) -> list[str]:
    """Return the names that an entry gives to its own event, such as `charge` for `action=charge order=7`."""
    action = (entry.native or entry.record).get("action")
    candidates = (action, entry.record.get("event"), entry.wrapper.get("action"))
    return [name for name in candidates if isinstance(name, str)]


def _may_be_damaged(text: str) -> bool:
    """Return whether the braces or quotes of a line do not pair up."""
    return text.count('"') % 2 == 1 or text.count("{") != text.count("}")
