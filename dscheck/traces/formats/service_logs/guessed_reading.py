"""Describes how a service log was interpreted, so that the user can see a wrong guess."""

from collections import Counter
from collections.abc import Callable, Container, Hashable, Iterable, Iterator, Mapping
from contextlib import suppress
from functools import lru_cache, partial
from itertools import compress
from typing import Any, NamedTuple

from dscheck.traces.events.event import GROUP_SYNONYMS, REPORTED_LEADER, Place, Trace
from dscheck.traces.events.packed_events import column_of, marks_of, nodes_in
from dscheck.traces.events.unread_text import UnreadText
from dscheck.traces.formats.fields import FIELDS
from dscheck.traces.formats.header_fields import header_value
from dscheck.traces.formats.mapping.expressions import ABSENT, NullText, entered
from dscheck.traces.formats.mapping.field_mapping import FieldMapping, kinds_of_record
from dscheck.traces.formats.mapping.rules import Rule
from dscheck.traces.formats.mapping.whole_operations import FIELDS_OF_OPERATIONS, is_operation
from dscheck.traces.formats.numbering import OPERATION_KINDS
from dscheck.traces.formats.service_logs.assumed_readings import (
    IRREGULAR_VALUES,
    MISSING_FIELDS,
    RIVAL_FIELDS,
    field_named_like,
    foreign_values,
    irregular_values,
    is_open,
    rival_fields,
    similar_name_notes,
)
from dscheck.traces.formats.service_logs.key_values import SPEC_VALUES, pair_text
from dscheck.traces.formats.service_logs.leadership_ends import ending_notes
from dscheck.traces.formats.service_logs.log_envelopes import Origin
from dscheck.traces.formats.service_logs.log_fields import (
    EVENT_FIELDS,
    LEVEL_KEYS,
    NESTED_FIELDS,
    Mapped,
    aliases_in,
    field_of_alias,
    other_spellings,
    read_zones,
)
from dscheck.traces.formats.service_logs.log_lines import (
    CONTAINER,
    FILE,
    INVOCATION,
    LEVEL,
    LOGGER,
    NESTED_TIME,
    PID,
    TEXT,
    TIME,
    LogRecord,
    nested_object,
)
from dscheck.wording import counted, listed

_MAIN_FIELDS = ("node", "role", "term", "group", "lock", "hold", "kind", "f", "key", "value", "msg", "action", "ts")
_SHOWN_FIELDS = tuple(dict.fromkeys((*_MAIN_FIELDS, *FIELDS, *FIELDS_OF_OPERATIONS)))
_PARTS_OF_LINE = {
    FILE: "the file name",
    CONTAINER: "the container prefix",
    LOGGER: "the logger name",
    TIME: "the start of the line",
    NESTED_TIME: "`instant` or `t.$date`",
}
_NOT_CONTENT = frozenset({*_PARTS_OF_LINE, PID, INVOCATION, TEXT, *LEVEL_KEYS})
_PUNCTUATION = " \t,;:()[]{}"  # between pairs
_REST_IS_HARMLESS = "It is assumed that skipped lines, unchecked fields and message text hide no violation."
_NO_TERM = "The mapping finds no term, so successive leaders are assumed to have different ones."
_MAX_SHAPES = 1000
_MAX_LISTED = 10


class _Shape(NamedTuple):
    """How all records with the same keys, aliases and nulls are read.

    Attributes:
        logged: the first such record.
        ruled: the key of the rule that decides each mapped field.
        open_keys: the keys from which any text is accepted, and their fields.
    """

    logged: Mapping[str, Any]
    native: Mapping[str, Any]
    ruled: Mapping[str, str]
    unread_keys: list[str]
    open_keys: list[tuple[str, str]]


class GuessedReading:
    """Divides each record into the fields that were read and the rest.

    Attributes:
        origins: those of the events of an export, which the caller adds.
    """

    def __init__(self, mapping: FieldMapping, account: UnreadText, *, has_spec: bool) -> None:
        self.origins: dict[Origin, None] = {}
        self._account = account
        self._keeps_rest = has_spec and mapping.is_partial
        self._mapping = mapping
        self._mapped_keys = mapping.source_keys
        self._mapped_paths = mapping.source_paths
        self._examples: dict[Hashable, _Shape] = {}
        self._mapped_open_keys = [(key, field) for key, field in dict.fromkeys(mapping.sources) if is_open(field)]
        self._mapped_open_keys_among = lru_cache(_MAX_SHAPES)(partial(self._in_any_case, self._mapped_open_keys))
        counts = Counter(rule.name for rule in mapping.rules)
        self._rival_rules = [rule for rule in mapping.rules if rule.kind or counts[rule.name] > 1]
        self._sole_keys = {rule.name: _key_of(rule) for rule in mapping.rules if rule not in self._rival_rules}
        self._has_state = False  # a role, lock or operation; a mapping for a spec is expected to select its fields
        self._read_paths = mapping.source_paths | _NOT_CONTENT
        self._entered_paths = {path[:at] for path in self._read_paths for at, sign in enumerate(path) if sign == "."}
        self._entered_keys = self._entered_paths & self._mapped_keys
        self._unread_paths: dict[str, None] = {}

    def add(self, logged: Mapping[str, Any], native: Mapping[str, Any], node_key: str, place: Place) -> str:
        """Take note of an event, as it was logged and in native fields. Return its text that was not read."""
        for text, reading in foreign_values(native):
            self._account.about(IRREGULAR_VALUES).add(place.file, place.line, text, reading)
        if not self._mapping.is_partial:
            self._add_irregular_values(logged, self._mapped_open_keys_among(tuple(logged)), place)
            self._has_state |= not native.keys().isdisjoint(("role", "term", "hold", "f"))
            unread = dict(self._unread_members(logged.items(), ""))
            for key in logged.stand_ins.values() if isinstance(logged, LogRecord) else ():
                unread.pop(key, None)
            self._unread_paths |= dict.fromkeys(unread)
            return _rest(logged, unread, self._mapped_paths) if self._has_state else ""
        aliases = aliases_in(logged)
        lifted = [_is_lifted(logged, key) for key in NESTED_FIELDS if key in logged]
        nulls = tuple(key for key in logged if logged[key] is None) if None in logged.values() else ()
        keys = tuple(logged)
        levels = [_is_level(key, str(logged[key])) for key in _capitalized_levels(keys)]
        supplied = tuple(key for key in keys if logged[key].__class__ is Mapped) if self._mapped_keys else ()
        decided = self._deciding_keys(logged, native) if self._rival_rules else {}
        by_value = (*aliases.values(), *lifted, *levels, nulls, supplied, read_zones(native), *decided.items())
        shape = (keys, *native, *native.get("other", ()), by_value)
        if (example := self._examples.get(shape)) is None:
            # The reader goes on to add the time to an event, but takes a whole operation apart.
            example = _Shape(
                logged,
                {**native} if is_operation(native) else native,
                ruled := self._sole_keys | decided,
                self._unread_keys(logged, native, node_key, ruled),
                self._open_keys(logged, native, _sources(logged, native, node_key, ruled)),
            )
            if len(self._examples) < _MAX_SHAPES:
                self._examples[shape] = example
        unread = {key: logged[key] for key in example.unread_keys}
        if self._entered_keys:
            unread.update(self._unread_members([item for item in logged.items() if item[0] in self._entered_keys], ""))
        if len(self._unread_paths) < _MAX_SHAPES:
            self._unread_paths |= dict.fromkeys(unread)
        self._add_irregular_values(logged, example.open_keys, place)
        for _, pair in rival_fields(unread.items(), native):
            self._account.about(RIVAL_FIELDS).add(place.file, place.line, pair)
        for key in nulls if self._keeps_rest and native.get("kind") not in OPERATION_KINDS else ():
            if key in FIELDS and key not in native:  # The spec may have a variable of that name.
                self._account.about(MISSING_FIELDS).add(place.file, place.line, pair_text(key, None))
        time_key = aliases.get("timestamp") if "timestamp" in native and "ts" not in native else None
        return _rest(logged, unread, (node_key, time_key, *self._mapped_paths))

    def add_skipped(self, fields: Mapping[str, Any], place: Place) -> None:
        """Take note of the fields of a skipped record that are named like those which make an event."""
        for field, pair in rival_fields(fields.items(), {}):
            if field in EVENT_FIELDS:
                self._account.about(RIVAL_FIELDS).add(place.file, place.line, pair)

    def _add_irregular_values(self, logged: Mapping[str, Any], fields: list[tuple[str, str]], place: Place) -> None:
        for text, reading in irregular_values(logged, fields):
            self._account.about(IRREGULAR_VALUES).add(place.file, place.line, text, reading)

    def _open_keys(
        self, logged: Mapping[str, Any], native: Mapping[str, Any], sources: Mapping[str, str]
    ) -> list[tuple[str, str]]:
        nulls = (key for key, value in logged.items() if value is None and key not in sources.values())
        fields = {key: field_named_like(key) for key in nulls}
        fields |= {key: key for key in logged if key.startswith(SPEC_VALUES)}
        if "role" in native or "term" in native:
            fields |= dict.fromkeys(GROUP_SYNONYMS, "group") | {REPORTED_LEADER: "node"}
        pairs = [*((key, field) for field, key in sources.items()), *fields.items(), *self._mapped_open_keys]
        return self._in_any_case([(key, field) for key, field in dict.fromkeys(pairs) if is_open(field)], tuple(logged))

    def _in_any_case(self, fields: list[tuple[str, str]], keys: tuple[str, ...]) -> list[tuple[str, str]]:
        """Return the fields of the keys that a record has, also under a key such as `Lock`."""
        respelled = other_spellings(keys, self._mapped_keys)
        others = [(key, field) for key, known in respelled for source, field in fields if source == known]
        return [pair for pair in fields if pair[0] in keys] + others

    def _unread_members(self, members: Iterable[tuple[Any, Any]], prefix: str) -> Iterator[tuple[str, Any]]:
        for key, value in members:
            if (path := f"{prefix}{key}") in self._read_paths:
                continue
            if path in self._entered_paths:
                inner = entered(value)
                if isinstance(inner, dict | list):
                    parts = inner.items() if isinstance(inner, dict) else enumerate(inner)
                    yield from self._unread_members(parts, f"{path}.")
                    continue
            yield path, value

    def _deciding_keys(self, logged: Mapping[str, Any], native: Mapping[str, Any]) -> dict[str, str]:
        """Return the key of the last rule that gave a value, for the fields with several rules or one for a kind."""
        is_whole = is_operation(native)
        kinds = (None, *kinds_of_record(native, is_whole))
        keys: dict[str, str] = {}
        for rule in (rule for rule in self._rival_rules if rule.kind in kinds):
            name = "result" if is_whole and rule.gives_result else rule.name
            with suppress(ValueError):  # A rule that fails has given no value.
                value = rule.value(logged, str(native.get("node", "")))
                if value is not ABSENT and value is not None and not (name in keys and isinstance(value, NullText)):
                    keys[name] = _key_of(rule)
        if is_whole and "result" in keys and "value" not in logged:  # The result may also be the argument.
            keys.setdefault("value", self._sole_keys.get("value", keys["result"]))
        return keys

    def _unread_keys(
        self, logged: Mapping[str, Any], native: Mapping[str, Any], node_key: str, ruled: Mapping[str, str]
    ) -> list[str]:
        # A time that turns out to be invalid gets its own note.
        fields = {*native, "ts"} if "timestamp" in native and not is_operation(native) else native
        read = {*_sources(logged, fields, node_key, ruled).values(), *self._mapped_keys, *self._read_paths}
        read.update(key for key, value in logged.items() if isinstance(value, Mapped))
        read.update(key for key in NESTED_FIELDS if _is_lifted(logged, key))
        if "role" in native or "term" in native:
            read.update(GROUP_SYNONYMS)  # the single-leader check says whether it used one
            read.add(REPORTED_LEADER)
        read.update(key for key, known in other_spellings(tuple(logged), self._mapped_keys) if known in read)
        replaceable = {*self._mapping.fields, *ruled, *aliases_in(logged), "node", "timestamp", "other"}
        if "ts" not in self._mapping.fields:  # A rule reads its date without the zone in another key.
            read.update(read_zones(native))
        suspects = replaceable.union(native.get("other", ()))
        suspects.update(key for key, value in logged.items() if value is None and not _is_null_read(key, native))
        unused = (key for key in logged if key in suspects or key.startswith("@"))
        return [key for key in unused if key not in read and not _is_level(key, str(logged[key]))]

    def name_of(self, key: str) -> str:
        """Return the words for the part of the input from which the records have a key."""
        usual = _PARTS_OF_LINE.get(key, f"`{key}`")
        names = ({CONTAINER: origin.writer, TIME: origin.time}.get(key) for origin in self.origins)
        return " or ".join(dict.fromkeys(name or usual for name in names if name is not None)) or usual

    def notes(self, node_key: str) -> tuple[str, ...]:
        """Return a note on the source of each field, unless a mapping file gives all, and one on the unread keys."""
        sources: dict[str, dict[str, None]] = {field: {} for field in _SHOWN_FIELDS}
        for logged, native, ruled, *_ in self._examples.values():
            for field, key in _sources(logged, native, node_key, ruled).items():
                sources[field][key] = None
        notes = [_describe_sources(sources, self.name_of)] if self._examples else []
        if self._unread_paths and (self._examples or self._has_state):
            text = ", except by conformance if the spec has such a variable or argument" if self._keeps_rest else ""
            notes.append(f"Fields not read: {listed((f'`{key}`' for key in self._unread_paths), _MAX_LISTED)}{text}.")
        return tuple(notes)


def _key_of(rule: Rule) -> str:
    """Return the first key that a rule reads, or else its constant."""
    return next((names[0] for names, _ in rule.lines[0].paths), rule.lines[0].path)


def _sources(
    logged: Mapping[str, Any], fields: Container[str], node_key: str, ruled: Mapping[str, str]
) -> dict[str, str]:
    """Return the key from which each of the fields was read."""
    keys = {"node": node_key, **aliases_in(logged)}
    keys["ts"] = keys.pop("timestamp", "ts")
    keys.update(ruled)
    return {field: keys.get(field, field) for field in _SHOWN_FIELDS if field in fields}


def skipped_text(logged: Mapping[str, Any], native: Mapping[str, Any]) -> str:
    """Return the text of a record that is not an event, without its time and its level."""
    time = native.get("ts") or native.get("timestamp")
    fields = {key: value for key, value in logged.items() if key not in _NOT_CONTENT and (not time or value != time)}
    return _rest(logged, fields, (TIME,))


def _is_null_read(key: str, native: Mapping[str, Any]) -> bool:
    """Return whether a null is a value of the spec, or says that the event lacks a field."""
    if key.startswith(SPEC_VALUES) or (key in FIELDS_OF_OPERATIONS and is_operation(native)):
        return True
    field = key if key in FIELDS else field_of_alias(key)
    return field in FIELDS and field not in native


def _rest(logged: Mapping[str, Any], unread: Mapping[str, Any], read: Container[str | None]) -> str:
    """Join the unread fields of a record, the parts of its line that are not `read`, and replaced values."""
    parts = []
    if isinstance(logged, LogRecord):
        if CONTAINER in logged and CONTAINER not in read:
            parts.append(f"{logged[CONTAINER]} |")
        if logged.own_time and TIME not in read:
            parts.append(logged.own_time)
        if LOGGER in logged and LOGGER not in read and str(logged[LOGGER]) not in "".join(logged.prose[:1]):
            parts.append(str(logged[LOGGER]))
        if TEXT not in read:
            parts += [part.strip() for part in logged.prose or [str(logged.get(TEXT, ""))] if part.strip(_PUNCTUATION)]
        for key, values in logged.conflicts.items():
            parts += [pair_text(key, value) for value in values if value != logged.get(key)]
    for key in LEVEL_KEYS:
        if key in logged and key not in read and not _is_level(key, str(logged[key])):
            parts.append(f"{key}={logged[key]}")
    return " ".join(parts + [pair_text(key, value) for key, value in unread.items()])


@lru_cache(maxsize=1024)
def _capitalized_levels(keys: tuple[str, ...]) -> list[str]:
    return [key for key in keys if key not in LEVEL_KEYS and key.lower() in LEVEL_KEYS]


@lru_cache(maxsize=64)
def _is_level(key: str, value: str) -> bool:
    return key.lower() in LEVEL_KEYS and (value.isdecimal() or LEVEL.fullmatch(value) is not None)


def _is_lifted(logged: Mapping[str, Any], key: str) -> bool:
    """Return whether a key holds an object whose members have become fields of the record."""
    return isinstance(logged, LogRecord) and (key in logged.lifted or nested_object(logged.get(key)) == {})


def node_notes(trace: Trace) -> Iterator[str]:
    """Yield notes on the nodes of a guessed reading or a known system, and on what may happen unseen."""
    unread = trace.unread_text.sentence()
    if trace.is_guessed or unread:
        yield f"{_REST_IS_HARMLESS} {unread}".rstrip()
    if trace.is_guessed or unread or trace.edges.is_mapped or trace.format in ("log", "ndjson", "text"):
        yield from similar_name_notes(trace)
    yield from trace.unread_text.notes()
    if trace.is_guessed and len(trace.events):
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
    if roles.any() and not marks_of(trace.events, "term").any():
        yield from ending_notes(trace) if header_value(trace.header, "crashes") else (_NO_TERM,)
    if missing := trace.mentioned.difference(nodes):
        yield f"Mentioned, but no log of that name was found: {listed(sorted(missing), _MAX_LISTED)}."
    with_role = set(compress(column_of(trace.events, "node"), roles))
    if without := [node for node in nodes if node not in with_role]:
        names = listed(without, _MAX_LISTED)
        yield f"No role is logged by {names}. It is assumed that none leads since before its log begins."


def _describe_sources(sources: Mapping[str, Mapping[str, None]], name_of: Callable[[str], str]) -> str:
    by_name = [f"`{field}`" for field, keys in sources.items() if list(keys) == [field]]
    parts = [
        f"the {'time' if field == 'ts' else field} from " + " or ".join(map(name_of, keys))
        for field, keys in sources.items()
        if keys and list(keys) != [field]
    ]
    return f"Read {'; '.join([*([', '.join(by_name)] if by_name else []), *parts])}."
