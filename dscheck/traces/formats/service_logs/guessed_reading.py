"""Describes how a service log was interpreted, so that the user can see a wrong guess."""

from collections.abc import Iterator, Mapping
from itertools import compress
from typing import Any

from dscheck.traces.events.event import GROUP_SYNONYMS, Trace
from dscheck.traces.events.packed_events import column_of, marks_of, nodes_in
from dscheck.traces.formats.mapping.field_mapping import FieldMapping
from dscheck.traces.formats.service_logs.log_fields import LEVEL_KEYS, NESTED_FIELDS, TEXT_KEYS, aliases_in
from dscheck.traces.formats.service_logs.log_lines import CONTAINER, FILE, LOGGER, NESTED_TIME, TIME
from dscheck.wording import listed

_SHOWN_FIELDS = ("node", "role", "term", "group", "lock", "hold", "kind", "f", "key", "value", "msg", "action", "ts")
PARTS_OF_LINE = {
    FILE: "the file name",
    CONTAINER: "the container prefix",
    LOGGER: "the logger name",
    TIME: "the start of the line",
    NESTED_TIME: "`instant` or `t.$date`",
}
_MAX_SHAPES = 1000
_MAX_LISTED = 10


class GuessedReading:
    """Keeps one event for each set of keys that a log uses."""

    def __init__(self, mapping: FieldMapping) -> None:
        self._mapping = mapping
        self._examples: dict[tuple[str, ...], tuple[Mapping[str, Any], Mapping[str, Any]]] = {}

    def add(self, logged: Mapping[str, Any], native: Mapping[str, Any]) -> None:
        """Take note of an event, as it was logged and in native fields."""
        if len(self._examples) < _MAX_SHAPES:
            self._examples.setdefault((*logged, *native), (logged, native))

    def notes(self, node_key: str) -> tuple[str, ...]:
        """Return a note on the source of each field, and one on the keys that were not read."""
        sources: dict[str, dict[str, None]] = {field: {} for field in _SHOWN_FIELDS}
        unread: dict[str, None] = {}
        for logged, native in self._examples.values():
            keys = {"node": node_key, **aliases_in(logged)}
            keys["ts"] = keys.pop("timestamp", "ts")
            keys |= {rule.name: rule.lines[0].path for rule in self._mapping.rules}
            keys = {field: keys.get(field, field) for field in _SHOWN_FIELDS if field in native}
            for field, key in keys.items():
                sources[field][key] = None
            read = {*keys.values(), *self._mapping.source_keys, *LEVEL_KEYS, *TEXT_KEYS, *NESTED_FIELDS}
            if "role" in native or "term" in native:
                read.update(GROUP_SYNONYMS)  # the single-leader check says whether it used one
            other = native.get("other", ())
            unread |= {key: None for key in logged if key in other and read.isdisjoint((key, key.lower()))}
        notes = [_describe_sources(sources)] if self._examples else []
        if unread:
            notes.append(f"Fields not read: {listed((f'`{key}`' for key in unread), _MAX_LISTED)}.")
        return tuple(notes)


def node_notes(trace: Trace) -> Iterator[str]:
    """Yield notes on the nodes of a guessed reading or a known system, and on those that may lead unseen."""
    if trace.mentioned is None:
        if trace.is_guessed:
            yield f"Nodes found: {listed(nodes_in(trace.events), _MAX_LISTED)}."
        return
    nodes = nodes_in(trace.events)
    logged = listed(nodes, _MAX_LISTED)
    yield f"Read the logs of {logged}. Any other node is checked only as far as these report it as a leader."
    if missing := trace.mentioned.difference(nodes):
        yield f"Mentioned, but no log of that name was found: {listed(sorted(missing), _MAX_LISTED)}."
    with_role = set(compress(column_of(trace.events, "node"), marks_of(trace.events, "role")))
    if without := [node for node in nodes if node not in with_role]:
        names = listed(without, _MAX_LISTED)
        yield f"No role is logged by {names}. It is assumed that none leads since before its log begins."


def _describe_sources(sources: Mapping[str, Mapping[str, None]]) -> str:
    by_name = [f"`{field}`" for field, keys in sources.items() if list(keys) == [field]]
    parts = [
        f"the {'time' if field == 'ts' else field} from "
        + " or ".join(PARTS_OF_LINE.get(key, f"`{key}`") for key in keys)
        for field, keys in sources.items()
        if keys and list(keys) != [field]
    ]
    return f"Read {'; '.join([*([', '.join(by_name)] if by_name else []), *parts])}."
