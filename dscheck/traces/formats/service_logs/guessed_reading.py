"""Describes how a service log was interpreted, so that the user can see a wrong guess."""

from collections.abc import Collection, Iterable, Iterator, Mapping
from itertools import compress
from typing import Any

from dscheck.traces.events.event import GROUP_SYNONYMS, REPORTED_LEADER, Trace
from dscheck.traces.events.packed_events import column_of, marks_of, nodes_in
from dscheck.traces.formats.fields import FIELDS
from dscheck.traces.formats.header_fields import constant, header_value
from dscheck.traces.formats.mapping.field_mapping import FieldMapping
from dscheck.traces.formats.mapping.whole_operations import FIELDS_OF_OPERATIONS, is_operation
from dscheck.traces.formats.service_logs.key_values import has_prose
from dscheck.traces.formats.service_logs.leadership_ends import ending_notes
from dscheck.traces.formats.service_logs.log_fields import LEVEL_KEYS, NESTED_FIELDS, aliases_in
from dscheck.traces.formats.service_logs.log_lines import (
    CONTAINER,
    FILE,
    INVOCATION,
    LOGGER,
    NESTED_TIME,
    PID,
    TEXT,
    TIME,
)
from dscheck.wording import counted, listed

_MAIN_FIELDS = ("node", "role", "term", "group", "lock", "hold", "kind", "f", "key", "value", "msg", "action", "ts")
_SHOWN_FIELDS = tuple(dict.fromkeys((*_MAIN_FIELDS, *FIELDS, *FIELDS_OF_OPERATIONS)))
PARTS_OF_LINE = {
    FILE: "the file name",
    CONTAINER: "the container prefix",
    LOGGER: "the logger name",
    TIME: "the start of the line",
    NESTED_TIME: "`instant` or `t.$date`",
}
_NOT_CONTENT = frozenset({*PARTS_OF_LINE, PID, INVOCATION, TEXT, *LEVEL_KEYS})
# No list of phrases finds every event, so this is said whether or not anything looks suspicious.
_REST_IS_HARMLESS = "It is assumed that skipped lines, unchecked fields and message text hide no violation."
_MAX_SHAPES = 1000
_MAX_LISTED = 10


class GuessedReading:
    """Keeps one event for each set of keys that a log uses and the paths that a mapping file omits."""

    def __init__(self, mapping: FieldMapping, *, has_spec: bool) -> None:
        self._keeps_rest = has_spec and mapping.is_partial
        self._mapping = mapping
        self._mapped_keys = mapping.source_keys
        self._examples: dict[tuple[str, ...], tuple[Mapping[str, Any], Mapping[str, Any]]] = {}
        self._has_prose = False
        self._has_state = False  # a role, lock or operation; a mapping for a spec is expected to select its fields
        self._read_paths = mapping.source_paths | _NOT_CONTENT
        self._entered_paths = {path[:at] for path in self._read_paths for at, sign in enumerate(path) if sign == "."}
        self._entered_keys = self._entered_paths & self._mapped_keys
        self._unread_paths: dict[str, None] = {}

    def add(self, logged: Mapping[str, Any], native: Mapping[str, Any]) -> None:
        """Take note of an event, as it was logged and in native fields."""
        if not self._mapping.is_partial:
            self._has_state |= not native.keys().isdisjoint(("role", "term", "hold", "f"))
            self._add_paths(logged.items(), "")
        else:
            if self._entered_keys:
                self._add_paths([(key, value) for key, value in logged.items() if key in self._entered_keys], "")
            if len(self._examples) < _MAX_SHAPES and (shape := (*logged, *native)) not in self._examples:
                # The reader goes on to add the node and the time to an event, but takes a whole operation apart.
                self._examples[shape] = (logged, {"node": None, **native} if is_operation(native) else native)
        if not self._has_prose and TEXT in logged and TEXT not in self._mapped_keys:
            self._has_prose = has_prose(str(logged[TEXT]))

    def _add_paths(self, members: Iterable[tuple[Any, Any]], prefix: str) -> None:
        for key, value in members:
            if (path := f"{prefix}{key}") in self._read_paths:
                continue
            if path in self._entered_paths:
                inner = constant(value) if isinstance(value, str) else value
                if isinstance(inner, dict | list):
                    self._add_paths(inner.items() if isinstance(inner, dict) else enumerate(inner), f"{path}.")
                    continue
            self._unread_paths[path] = None

    def notes(self, node_key: str) -> tuple[str, ...]:
        """Return a note on the source of each field, unless a mapping file gives all, and one on the unread keys."""
        if not self._mapping.is_partial:
            return self._unread_note(self._unread_paths) if self._has_state else ()
        sources: dict[str, dict[str, None]] = {field: {} for field in _SHOWN_FIELDS}
        unread = dict(self._unread_paths)
        for logged, native in self._examples.values():
            keys = {"node": node_key, **aliases_in(logged)}
            keys["ts"] = keys.pop("timestamp", "ts")
            keys |= {rule.name: rule.lines[0].path for rule in self._mapping.rules}
            keys = {field: keys.get(field, field) for field in _SHOWN_FIELDS if field in native}
            self._has_prose |= any(
                part in logged and part not in (*keys.values(), *self._mapping.source_paths) for part in (LOGGER, TIME)
            )
            for field, key in keys.items():
                sources[field][key] = None
            read = {*keys.values(), *self._mapped_keys, *self._read_paths}
            read.update(key for key in NESTED_FIELDS if _is_lifted(logged, key))
            if "role" in native or "term" in native:
                read.update(GROUP_SYNONYMS)  # the single-leader check says whether it used one
                read.add(REPORTED_LEADER)
            suspects = {*native.get("other", ()), *self._mapping.fields, "node"}  # the last two may be replaced
            unused = (key for key in logged if key in suspects or key.startswith("@"))
            unread |= {key: None for key in unused if read.isdisjoint((key, key.lower()))}
        return (_describe_sources(sources), *self._unread_note(unread)) if self._examples else ()

    def _unread_note(self, unread: Collection[str]) -> tuple[str, ...]:
        if unread:
            text = ", except by conformance if the spec has such a variable or argument" if self._keeps_rest else ""
            text += "; nor any words outside the fields" if self._has_prose else ""
            return (f"Fields not read: {listed((f'`{key}`' for key in unread), _MAX_LISTED)}{text}.",)
        return ("Words outside the fields are not read.",) if self._has_prose else ()


def _is_lifted(logged: Mapping[str, Any], key: str) -> bool:
    """Return whether a key holds an object whose members have become fields of the record."""
    return isinstance(nested := logged.get(key), dict) and nested.keys() <= logged.keys()


def node_notes(trace: Trace) -> Iterator[str]:
    """Yield notes on the nodes of a guessed reading or a known system, and on what may happen unseen."""
    if trace.is_guessed:
        yield _REST_IS_HARMLESS
        yield f"Nodes found: {listed(nodes_in(trace.events), _MAX_LISTED)}."
    if trace.mentioned is None:
        return
    nodes = nodes_in(trace.events)
    logged = listed(nodes, _MAX_LISTED)
    roles = marks_of(trace.events, "role")
    yield (
        f"Read the logs of {logged}; the mapping finds a role in {counted(int(roles.sum()), 'line')}, and assumes that "
        "no other line changes one. Any other node is checked only as far as these logs report it as a leader."
    )
    if header_value(trace.header, "crashes") and not marks_of(trace.events, "term").any():
        yield from ending_notes(trace)
    if missing := trace.mentioned.difference(nodes):
        yield f"Mentioned, but no log of that name was found: {listed(sorted(missing), _MAX_LISTED)}."
    with_role = set(compress(column_of(trace.events, "node"), roles))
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
