"""Counts the events that keep the time at which they were collected.

A line may have a timestamp in a form or place that is not recognized. The count is therefore taken from the times that
the events end up with, whatever their lines look like.
"""

from collections.abc import Iterator
from contextlib import suppress

from dscheck.traces.errors import shortened
from dscheck.traces.formats.mapping.field_mapping import FieldMapping, kinds_of_record
from dscheck.traces.formats.mapping.whole_operations import is_operation
from dscheck.traces.formats.service_logs.carried_nodes import Entry
from dscheck.traces.formats.service_logs.log_envelopes import Uncompared
from dscheck.traces.formats.service_logs.log_fields import EVENT_FIELDS, uninterpreted_text
from dscheck.traces.formats.service_logs.log_lines import TEXT, TIME
from dscheck.traces.formats.service_logs.system_logs import LINE
from dscheck.wording import counted


def noting_collected_times(entries: Iterator[Entry], mapping: FieldMapping, notes: list[str]) -> Iterator[Entry]:
    """Yield the entries, and then add a note on those with an `Uncompared` time. A sign of life is the last example."""
    count = 0
    examples: dict[bool, Entry] = {}  # by whether it has a field of an event
    for entry in entries:
        if isinstance(entry.logged.get(TIME), Uncompared) and _keeps_time(entry, mapping):
            count += 1
            examples.setdefault(not EVENT_FIELDS.isdisjoint(entry.native), entry)
        yield entry
    if count:
        place, logged, _ = examples[max(examples)]
        fields = uninterpreted_text(logged, [key for key in logged if key.startswith("@")])
        text = str(logged.get(LINE) or logged.get(TEXT) or fields)
        notes.append(
            f"For {counted(count, 'event')}, the time is a collector's and was compared with no timestamp that the "
            f"service wrote, so no delay is assumed. An example is at {place}: {shortened(text)}"
        )


def _keeps_time(entry: Entry, mapping: FieldMapping) -> bool:
    """Return whether an event has the uncompared time of its record, or one that a rule has made from it."""
    _, logged, native = entry
    default = "ts" if "ts" in native or "ts" in mapping.fields else "timestamp"
    is_whole = is_operation(native)
    for field in ("call", "return") if is_whole else (default,):
        if isinstance(time := native.get(field), Uncompared):
            return True
        rules = (rule for rule in mapping.rules if rule.name == field and TIME in rule.paths)
        for rule in rules if mapping.detect is None else ():
            if rule.kind in (None, *kinds_of_record(native, is_whole)):
                with suppress(ValueError):  # A rule that fails has not made the time.
                    if rule.value(logged, str(native.get("node", ""))) == time:
                        return True
    return False
