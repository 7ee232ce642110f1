"""Turns the template matches in one file into events with the declared fields."""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import lru_cache
from itertools import groupby
from typing import Any, NamedTuple

from dscheck.base.wording import hint
from dscheck.host.interpreter import gc_paused
from dscheck.language.rules.event_fields import INVALID_FIELD, REST
from dscheck.language.rules.matches import MATCH, Match
from dscheck.language.rules.templates import Template
from dscheck.language.rules.terms import RuleFile
from dscheck.traces.account import Cause, Doubt
from dscheck.traces.declared.fields import value_of
from dscheck.traces.errors import TraceError, shortened
from dscheck.traces.events.event import ENTRY, Event, Fact, NodeLog, Place, TimeBase, Trace
from dscheck.traces.events.packed_events import EventList, nodes_in
from dscheck.traces.facts import without_fact
from dscheck.traces.formats.fields import EventBuilder
from dscheck.traces.formats.reading import ReadOptions
from dscheck.traces.formats.time_bases import has_plain_times
from dscheck.traces.reading.node_logs import Processes
from dscheck.traces.rules import needs
from dscheck.traces.rules.reading import RuleReader

ORIGIN = "@origin"  # the entry of `Event.other` that holds an `Origin` until the views are made

_TIME_PAIR = re.compile(r"\b(?:ts|time|timestamp)=\{(\w+)\}", re.IGNORECASE)
_CAPTURE = re.compile(r"\{(?!_\})(\w+)\}")
_cached_value = lru_cache(maxsize=4096)(value_of)


class Origin(NamedTuple):
    """Where a translated event comes from.

    Attributes:
        declared: the text of each field after `as`. Empty if there is none, or if one could not be filled.
        logged: the captures, and the fields of the record.
        counts: a vector clock that is a list. Only the whole run shows whose entries these are.
    """

    match: Match
    declared: Mapping[str, str]
    logged: Mapping[str, Any]
    counts: Sequence[int] | None

    @property
    def names_node(self) -> bool:
        """Whether the template captures the node, or the declaration gives it."""
        return "node" in self.declared or "node" in self.match.values

    @property
    def after_entry(self) -> str:
        """The next words of the line, if the template ends with a capture that is part of `entry`."""
        template, values, *_ = self.match
        if REST not in values or ENTRY not in self.declared:
            return ""
        holes = (hole for field in template.fields if field.key == ENTRY for hole in field.holes)
        return values[REST] if any(template.text.endswith(f"{{{hole}}}") for hole in holes) else ""


class Translator:
    """Reads the files of one verification with a rule file that has an `as`.

    Attributes:
        doubts: for each file and declaration, the first line whose fields could not be filled.
    """

    def __init__(self, rules: RuleFile, reader: RuleReader) -> None:
        self.doubts: dict[tuple[str, int], Doubt] = {}
        self._rules = rules
        self._reader = reader
        self._unfilled: dict[int, set[str]] = {}  # by the line of a declaration, the holes that no match has filled
        self._has_logical_times = any(map(_reads_time_key_as_data, rules.templates))

    def read(self, paths: Sequence[str], form: str | None, options: ReadOptions) -> tuple[Trace, ...]:
        """Read files, like `read_traces`. Every match becomes an event with an `Origin`."""
        with gc_paused():
            return tuple(map(self._translated, self._reader.read(paths, form, options)))

    def require_filled_holes(self) -> None:
        """Raise `TraceError` if a template has matched, and none of its lines has had a value for some hole."""
        for template in self._rules.templates:
            if holes := self._unfilled.get(template.line):
                hole = min(holes)
                captures = _CAPTURE.findall(template.text)
                message = f"{INVALID_FIELD} neither the template of `{template.event}` nor its lines fill `{{{hole}}}`"
                listing = ", ".join(f"`{{{name}}}`" for name in captures) or "nothing"
                remedy = f"{hint(hole, captures)} the template captures {listing}".lstrip()
                raise TraceError(Place(self._rules.path, template.line), message, remedy)

    def _translated(self, trace: Trace) -> Trace:
        keeps_times = not (self._has_logical_times and has_plain_times(trace))
        if not keeps_times and Fact.NEWEST_FIRST in trace.edges.facts:
            trace = replace(without_fact(trace, Fact.NEWEST_FIRST), events=list(trace.events)[::-1])
        builder = EventBuilder()
        events = EventList()
        bases: dict[str, TimeBase] = {}
        writers: dict[str, str] = {}  # by the declared node
        processes = Processes()
        for matched in _in_order_of_declaration(trace.events):
            record = self._record(matched)
            if not matched.other[MATCH].is_report:
                writers.setdefault(record["node"], matched.node)
            if "f" in record:
                processes.add(record["node"], matched.place, matched.other[MATCH].process)
            record["ts"] = matched.time if keeps_times else None
            record.setdefault("ts_err", matched.time_error)
            events.append(builder.event(record, matched.place))
            if keeps_times and (base := trace.time_bases.get(matched.node)):
                known = bases.setdefault(record["node"], base)
                if base.resolution > known.resolution:
                    bases[record["node"]] = base
        translated = events.events()
        logs = {
            node: replace(log, restarts=processes.restarts(node, log.restarts))
            for node, log in _renamed(trace.node_logs, writers).items()
        }
        return replace(
            trace,
            header=replace(trace.header, nodes=nodes_in(translated)),
            events=translated,
            time_bases=bases,
            node_logs=logs if keeps_times else {},
            edges=replace(trace.edges, numbered=builder.numbered_nodes),
        )

    def _record(self, matched: Event) -> dict[str, Any]:
        """Return the native record of a match. If a field cannot be filled, it has none, and a doubt remains."""
        match: Match = matched.other[MATCH]
        template = match.template
        values = {"node": matched.node, **match.values}
        if template.line not in self._unfilled:
            self._unfilled[template.line] = set(template.holes)
        self._unfilled[template.line].difference_update(values)
        record: dict[str, Any] = {"node": values["node"]}
        texts: dict[str, str] = {}
        for field in template.fields:
            try:
                texts[field.key] = field.filled(values)
                value = _cached_value(field.key, texts[field.key])
            except KeyError as hole:
                return self._unreadable(matched, f"has no value for `{{{hole.args[0]}}}`")
            except ValueError as expected:
                return self._unreadable(matched, f"gives `{field.key}` {shortened(texts[field.key])}, not {expected}")
            outer, _, inner = field.key.partition(".")
            if inner:
                record.setdefault(outer, {})[inner] = value
            else:
                record[outer] = value
        if "ts" in texts and matched.time is None:
            return self._unreadable(matched, f"gives `ts` {shortened(texts['ts'])}, not a time")
        counts = record.pop("vc") if isinstance(record.get("vc"), list) else None
        record[ORIGIN] = Origin(match, texts, matched.other, counts)
        return record

    def _unreadable(self, matched: Event, problem: str) -> dict[str, Any]:
        match: Match = matched.other[MATCH]
        template = match.template
        place = matched.place
        problem = f"{place} matches `{template.event}` ({self._rules.path}:{template.line}), but {problem}."
        remedy = "Correct the declaration, or add an earlier wording for such lines."
        self.doubts.setdefault((place.file, template.line), Doubt(Cause.UNREADABLE, problem, remedy, place, lines=1))
        return {"node": matched.node, ORIGIN: Origin(match, {}, matched.other, None)}


def _renamed(logs: Mapping[str, NodeLog], writers: Mapping[str, str]) -> dict[str, NodeLog]:
    """Give each declared node the log of its writer. The logs of quiet replicas keep their names."""
    quiet = {name: logs[name] for name in sorted(logs.keys() - writers.values())}
    return quiet | {node: logs[writer] for node, writer in writers.items() if writer in logs}


def _in_order_of_declaration(events: Iterable[Event]) -> Iterator[Event]:
    """Yield the matches. Those of one entry keep the order of the rule file, even if the log was read backwards."""
    matches = (event for event in events if MATCH in event.other)
    for _, of_entry in groupby(matches, lambda event: (event.place, event.other.get(needs.ENTRY))):
        yield from sorted(of_entry, key=lambda event: event.other[MATCH].template.line)


def _reads_time_key_as_data(template: Template) -> bool:
    """Return whether a pair such as `ts=7` fills another field, as the Lamport timestamp of a request does."""
    names = {"ts", "time", "timestamp", *_TIME_PAIR.findall(template.text)}
    keys = {field.key for field in template.fields if names.intersection(field.holes)}
    return bool(keys) and "ts" not in keys
