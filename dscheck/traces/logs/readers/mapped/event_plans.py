"""Says how the events of one shape follow from that of one line, which the general reader has read.

The plan of a shape gives the values of each record. A value is *data* if a field only takes it over, as `lock` and `ts`
do. Any other value that matters, such as a node or what a mapping translates, is pinned: lines that differ in it need
an example each. So whatever the stages of the reader have noted about the example also holds for its copies.
"""

from collections.abc import Callable, Iterator, Mapping
from copy import copy
from typing import Any, NamedTuple

from dscheck.traces.events.event import GROUP_SYNONYMS, Event
from dscheck.traces.events.history import OPERATION_KINDS
from dscheck.traces.events.packed_events import ATTRIBUTE_DEFAULTS
from dscheck.traces.events.tagged_values import may_have_tags
from dscheck.traces.logs.meaning.detection.log_fields import (
    DAY_KEYS,
    DOTTED_FIELDS,
    ZONE_KEYS,
    Entry,
    aliases_in,
    is_interpreted,
    is_time_key,
)
from dscheck.traces.logs.meaning.detection.node_keys import SHARED_KEYS
from dscheck.traces.logs.meaning.detection.writers import naming_keys
from dscheck.traces.logs.meaning.entry_parts import corrected_times
from dscheck.traces.logs.meaning.inner_lines import HOST_OBJECTS
from dscheck.traces.logs.meaning.mapping.field_mapping import FieldMapping
from dscheck.traces.logs.meaning.mapping.rules import Rule
from dscheck.traces.logs.meaning.node_logs import process_id
from dscheck.traces.logs.meaning.shape_plans import FIELD, RECORD, ShapePlan
from dscheck.traces.logs.syntax.fields import FIELDS, checked_values, stay_texts, typed, typed_column
from dscheck.traces.logs.syntax.service_logs.log_lines import CONTAINER, FILE, PID, TIME, LogRecord
from dscheck.traces.logs.syntax.shapes import Shape
from dscheck.traces.logs.syntax.writer_labels import normalized

TIME_FIELDS = ("ts", "timestamp")
_DATA_FIELDS = frozenset(
    {"lock", "msg", "peer", "op", "key", "value", "term", "seq", "lc", "vc", "hlc", "vv", "ts_err", *TIME_FIELDS}
)
_MAX_DIGITS = 18  # A longer number may exceed 64 bits, and so not be valid in a field.

_Conversion = Callable[[list[Any]], list[Any]]


class _Data(NamedTuple):
    """A field such as `lock` or `other.took`, with the key that it comes from."""

    field: str
    key: str
    convert: _Conversion


class EventPlan:
    """The copies of one event.

    Attributes:
        event: the example.
        native: its native fields.
        time_field: the one that has its time, or an empty string.
        container: the container of its line, or an empty string.
        pinned: the columns in which a copy must equal the example.
    """

    def __init__(self, plan: ShapePlan, entry: Entry, event: Event, data: list[_Data], pinned: list[int]) -> None:
        self.event = event
        self.native = entry.native
        self.time_field = next((field for field in TIME_FIELDS if field in entry.native), "")
        self.container = entry.logged.get(CONTAINER, "")
        self.has_role = "role" in entry.native
        self.pinned = pinned
        self._plan = plan
        self._data = data

    def columns(self, shape: Shape) -> dict[str, list[Any]] | None:
        """Return the attributes of the events of some lines, or None if one is invalid.

        A column has one value if all share it. `time` is still as it was written, and `seq` and `op` are only
        those that the lines record.
        """
        attributes = {name: getattr(self.event, name) for name in ATTRIBUTE_DEFAULTS}
        attributes["time"] = self.native.get(self.time_field)
        for name in {"seq", "op"} - {name for name, value in self.native.items() if value is not None}:
            attributes[name] = None
        columns = {name: [value] for name, value in attributes.items() if value != ATTRIBUTE_DEFAULTS[name]}
        others = {}
        for field, key, convert in self._data:
            values = convert(_logged_values(self._plan, key, shape))
            if field == self.time_field:
                columns["time"] = values
            elif field not in FIELDS:
                others[field.removeprefix("other.")] = values
            elif (valid := checked_values(field, values)) is None:
                return None
            else:
                columns[FIELDS[field][0]] = valid
        if others:
            rows = zip(*others.values(), strict=True)
            columns["other"] = [{**self.event.other, **dict(zip(others, row, strict=True))} for row in rows]
        return columns


def event_plan(
    plan: ShapePlan, line: Shape, entry: Entry, event: Event, mapping: FieldMapping, node_key: str
) -> EventPlan | None:
    """Return the plan for the copies of an event, or None if each needs the general reader.

    Args:
        line: a shape with only the line of the event.
    """
    _, logged, native = entry
    assert isinstance(logged, LogRecord)  # as is every record of a service log
    keys = _varying_keys(plan, line, logged)
    text = plan.entry.text
    needs_decoding = may_have_tags(text) or "{'" in text
    has_node = "node" in mapping.fields or logged.get(node_key) is not None  # Otherwise other lines have named it.
    is_watched = event.kind in OPERATION_KINDS and (event.time is None or process_id(logged))
    has_unused_time = event.time is None and not native.keys().isdisjoint(TIME_FIELDS)
    has_own_place = event.place != entry.place  # from `src`
    if keys is None or needs_decoding or not has_node or is_watched or has_unused_time or has_own_place:
        return None
    deciding = {node_key, "pid", PID, *naming_keys(logged), *_keys_of_complex_rules(mapping)}
    deciding.update(key for key in keys if _affects_other_fields(key, logged[key]))
    if "role" in native:  # A role confirms the claims to lead its group.
        deciding.update(GROUP_SYNONYMS)
    data = []
    for field, key, convert, value in _sources(entry, mapping):
        if key not in keys:
            continue
        name = field.removeprefix("other.")
        is_stored = field in _DATA_FIELDS or (name in event.other and event.other[name] is value)
        is_converted_later = field == "term" and type(value) is not int  # Claims are compared with it as it is.
        if is_stored and not is_converted_later and repr(convert([logged[key]])) == repr([value]):
            data.append(_Data(field, key, convert))
        else:
            deciding.add(key)
    if mapping.is_partial:  # A mapped `kind` may have made `msg_id` the source of `msg`.
        copied = {one.key for one in data if one.field in _DATA_FIELDS}
        deciding.update(key for key in keys - copied if is_interpreted(key) and not is_time_key(key))
    pinned = sorted({column for key in deciding.intersection(keys) for column in plan.columns_of(_part(plan, key))})
    return EventPlan(plan, entry, event, data, pinned)


def _part(plan: ShapePlan, key: str) -> tuple[str, str]:
    """Return the part of an entry that has a key, which may be another spelling, as `lock` is of `Lock`."""
    parts = [(group, own) for group in (RECORD, FIELD) for own in plan.keys(group) if own.lower() == key.lower()]
    return parts[0] if parts else (RECORD, key)


def _logged_values(plan: ShapePlan, key: str, shape: Shape) -> list[Any]:
    part = _part(plan, key)
    return corrected_times(plan, part, shape) if key == TIME else plan.copied(part, shape)


def _varying_keys(plan: ShapePlan, line: Shape, logged: LogRecord) -> set[str] | None:
    """Return the keys whose values differ between the lines, or None if the plan cannot account for the record."""
    own = {*plan.keys(RECORD), *plan.keys(FIELD)}
    if logged.conflicts or len(set(map(str.lower, own))) < len(own):  # `lock` and `Lock` may contradict each other.
        return None
    keys = set()
    for key, value in logged.items():
        part = _part(plan, key)
        if part not in plan.parts:
            if key != FILE and any(map(str.isdigit, str(value))):
                return None
        elif plan.columns_of(part):
            if repr(_logged_values(plan, key, line)) != repr([value]):
                return None
            keys.add(key)
    return keys


def _affects_other_fields(key: str, value: Any) -> bool:
    """Return whether the default reading may do more with a value than to give it to one field."""
    is_part_of_time = key in DAY_KEYS or normalized(key) in ZONE_KEYS
    may_name_writer = normalized(key) in SHARED_KEYS or (key in HOST_OBJECTS and isinstance(value, dict))
    is_nested = key.startswith(DOTTED_FIELDS) or key == "other" or (not key.islower() and "{" in str(value))
    may_be_invalid = key in ("seq", "lc", "term") and len(str(value)) > _MAX_DIGITS
    return is_part_of_time or may_name_writer or is_nested or may_be_invalid


def _copies_key(rule: Rule) -> bool:
    """Return whether a rule is like `lock = resource`."""
    return rule.reads_one_path and not rule.table and len(rule.lines[0].paths[0][0]) == 1


def _keys_of_complex_rules(mapping: FieldMapping) -> Iterator[str]:
    """Yield the keys of the rules that do more than to copy data."""
    for rule in (*mapping.rules, *mapping.keep, *mapping.parts):
        copies_data = _copies_key(rule) and (rule.name in _DATA_FIELDS or rule.name.startswith("other."))
        if not copies_data:
            yield rule.lines[0].path
            yield from rule.paths
            yield from (names[0] for names, _ in rule.lines[0].paths)


def _sources(entry: Entry, mapping: FieldMapping) -> Iterator[tuple[str, str, _Conversion, Any]]:
    """Yield each field of an event that may be a copy of a key, with that key, its conversion and the value."""
    _, logged, native = entry
    assert isinstance(logged, LogRecord)
    aliases = aliases_in(logged)
    fields = {f"other.{name}": value for name, value in native.get("other", {}).items()}
    fields |= {name: value for name, value in native.items() if name != "other"}
    for field, value in fields.items():
        if rule := _deciding_rule(field, entry, mapping):
            if _copies_key(rule):
                key = rule.lines[0].paths[0][0][0]
                yield field, key, _by_rule(rule, key, logged), value
        elif mapping.is_partial:
            name = field.removeprefix("other.")
            key = aliases.get(name, name)
            yield field, key, _by_default(field, is_untyped=logged.is_untyped(key)), value


def _deciding_rule(field: str, entry: Entry, mapping: FieldMapping) -> Rule | None:
    """Return the last rule that has given a field a value."""
    kinds = (None, entry.native.get("kind", "internal"))
    rules = (rule for rule in reversed(mapping.rules) if rule.name == field and rule.kind in kinds)
    node = str(entry.native["node"])
    return next((rule for rule in rules if rule.has_value(entry.logged, node)), None)


def _by_rule(rule: Rule, key: str, logged: Mapping[str, Any]) -> _Conversion:
    record: Any = copy(logged)

    def converted(value: Any) -> Any:
        record[key] = value
        return rule.typed(rule.outcome(record, ""))

    def convert(values: list[Any]) -> list[Any]:
        if isinstance(values[0], dict | list):
            return list(map(converted, values))
        if isinstance(values[0], str) and stay_texts(rule.name, values[0], converted(values[0])):
            return values
        known = {value: converted(value) for value in dict.fromkeys(values)}
        return list(map(known.__getitem__, values))

    return convert


def _by_default(field: str, *, is_untyped: bool) -> _Conversion:
    def convert(values: list[Any]) -> list[Any]:
        if not isinstance(values[0], str) or field == "timestamp":
            return values
        if not field.startswith("other."):
            return typed_column(field, values, written_as_text=is_untyped)
        return [typed("value", text) for text in values] if is_untyped and values[0].isdecimal() else values

    return convert
