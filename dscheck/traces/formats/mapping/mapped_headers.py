"""Applies a mapping file to a trace whose events were not read through it, such as a native trace or a recording.

A line of the file that cannot take effect is refused, or named in a note.
"""

from dataclasses import replace

from dscheck.traces.errors import TraceError
from dscheck.traces.events.event import Place, Trace
from dscheck.traces.formats.header_fields import header_value
from dscheck.traces.formats.mapping.field_mapping import ABSENT, mapping_of
from dscheck.traces.formats.reading import ReadOptions

_FOR_READING = ("unit", "nodes", "sort")  # These header fields say how to read the events, so they come too late.
_SELECTING = ("keep", "sort")
_EXPORTS = ("journald", "cloudwatch")
_LOGS = ("log", "ndjson", "text", "csv", *_EXPORTS)
# The formats that use each setting. The others choose the reader, or apply wherever the input leaves room for them.
_USERS = {
    "pattern": ("text", "shiviz", *_EXPORTS),
    "delimiter": ("shiviz",),
    "sort": (*_LOGS, "native", "records"),
    "messages": _LOGS,
    "mentions": _LOGS,
    "carry": _LOGS,
}


def refuse_unused_settings(file: str, options: ReadOptions, format_name: str) -> None:
    """Check that the reader of a format uses every setting of the mapping file, and the options of the same names.

    Raises:
        TraceError: it does not.
    """
    mapping = mapping_of(options)
    unused = [(name, line) for name, line in mapping.settings if format_name not in _USERS.get(name, (format_name,))]
    if format_name == "shiviz":  # its clocks count and order all events
        unused += [(rule.name, rule.line) for rule in (*mapping.keep, *mapping.header_rules) if rule.name in _SELECTING]
    given = {"pattern": options.pattern, "delimiter": options.delimiter}
    unused += [(name, 0) for name, value in given.items() if value and format_name not in _USERS[name]]
    for name, line in unused[:1]:
        place = Place(mapping.file, line) if line else Place(file, 0)
        remedy = f"remove it, or pass --from with one of {', '.join(_USERS.get(name, _LOGS)[:4])}"
        raise TraceError(place, f"`{name}` has no effect on the format `{format_name}`", remedy)
    if mapping.carry and "node" not in mapping.fields:
        place = Place(mapping.file, dict(mapping.settings)["carry"])
        raise TraceError(place, "`carry` has no effect without a rule for `node`", "add one, such as `node = node`")


def with_mapped_header(
    trace: Trace, options: ReadOptions, *, fields_are_mapped: bool = False, settings_are_used: bool = False
) -> Trace:
    """Apply the `header.` rules that say how to check the trace, and name the other rules in a note.

    Args:
        fields_are_mapped: the reader has already applied the rules for the fields of events.
        settings_are_used: the trace was read with these options.

    Raises:
        TraceError: the mapping file is invalid.
    """
    if options.mapping is None:
        return trace
    mapping = mapping_of(options)
    rules = tuple(rule for rule in mapping.header_rules if rule.name not in _FOR_READING)
    header = replace(mapping, header_rules=rules).header(trace.header)
    is_sorted = header_value(trace.header, "sort") == "time"
    unused = [rule for rule in mapping.header_rules if rule.name in _FOR_READING or rule.value({}, "") is ABSENT]
    unused += () if fields_are_mapped else (*mapping.rules, *mapping.keep)
    named = [(rule.name, rule.line) for rule in unused]
    named += () if settings_are_used or trace.format == "records" else mapping.settings
    lines = ", ".join(str(line) for line in sorted(line for name, line in named if name != "sort" or not is_sorted))
    notes = [f"These lines of {mapping.file} have no effect on a trace in this format: {lines}."] if lines else []
    return replace(trace, header=replace(header, order=options.order or header.order), notes=(*trace.notes, *notes))
