"""Decides whether a key in a mapping means a label of an export, or a field of its lines that has the same name."""

import re
from collections.abc import Callable, Iterable
from contextlib import suppress
from functools import partial

from dscheck.traces.logs.meaning.detection.log_fields import EVENT_FIELDS
from dscheck.traces.logs.meaning.mapping.expressions import ABSENT
from dscheck.traces.logs.meaning.mapping.field_mapping import FieldMapping
from dscheck.traces.logs.readers.exports.records import Record
from dscheck.traces.logs.syntax.service_logs.log_lines import parse_line
from dscheck.traces.logs.syntax.signals import may_hold_event

_DETAILS = ("term", "lock", "seq")  # These only qualify an event, whereas a `role` label can be an event on its own.


def mapped_labels(
    mapping: FieldMapping, records: Callable[[], Iterable[Record]], translated: Callable[[str], str]
) -> list[str]:
    """Return the labels that a mapping may read.

    If the events log `epoch=2` themselves, `term = epoch` must not give all other lines the `epoch` of a deployment.

    Args:
        translated: adds to a text the native fields that the mapping would find in it.
    """
    is_event = partial(_is_event, mapping, translated)
    keys = set(mapping.read_keys)
    of_events = {path for rule in mapping.rules if rule.name in EVENT_FIELDS for path in rule.paths}
    others = (rule for rule in (*mapping.rules, *mapping.keep, *mapping.parts) if rule.name not in EVENT_FIELDS)
    for key in of_events.difference(*(rule.paths for rule in others)):
        is_label = any(key in record.labels for record in records())
        is_detail = all(rule.name in _DETAILS for rule in mapping.rules if key in rule.paths)
        is_in_both = is_label and any(key in record.text for record in records())
        if is_in_both and _is_field_of_lines(key, records(), is_event, is_detail=is_detail):
            keys.remove(key)
    return sorted(keys)


def _is_event(mapping: FieldMapping, translated: Callable[[str], str], text: str) -> bool:
    """Return whether a line has the fields of an event, or prose such as `won` that the mapping translates to one."""
    if may_hold_event(translated(text)):
        return True
    rules = (rule for rule in mapping.rules if rule.table and rule.name in EVENT_FIELDS)
    with suppress(ValueError):  # The reader reports such a line.
        return any(rule.value(parse_line(text), "") not in (ABSENT, None) for rule in rules)
    return False


def _is_field_of_lines(
    key: str, records: Iterable[Record], is_event: Callable[[str], bool], *, is_detail: bool
) -> bool:
    """Return whether the lines log a key, so that they do not depend on the label of that name."""
    # `epoch=2` or `"epoch": "2"`. The group is the value.
    pair = re.compile(rf"""(?<![\w.-]){re.escape(key)}(?:=|["']\s*:\s*)["']?([^\s"',}}]*)""")
    events_with_key = events_without_key = 0
    is_contradicted = False  # A line says `epoch=2` under the label `epoch=1`.
    for record in records:
        text = record.text
        if found := pair.search(text):
            is_contradicted |= found[1] != str(record.labels.get(key, found[1]))
            events_with_key += is_event(text)
        elif key in record.labels:
            events_without_key += is_event(text)
    if events_with_key + events_without_key == 0:  # The events may be recognizable only by the user's pattern.
        return is_contradicted
    # One line such as `ignoring a vote of epoch=1` does not outweigh the events that need the label.
    if is_contradicted:
        return events_with_key > events_without_key
    return is_detail and not events_without_key
