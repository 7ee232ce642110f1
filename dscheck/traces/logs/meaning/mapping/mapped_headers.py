"""Applies a mapping file to a trace whose events were not read through it, such as a native trace or a recording."""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from os.path import realpath
from pathlib import Path

from dscheck.traces.errors import TraceError
from dscheck.traces.events.event import Trace, TraceHeader
from dscheck.traces.events.header_fields import header_value, resolve_spec_path
from dscheck.traces.logs.meaning.mapping.expressions import ABSENT
from dscheck.traces.logs.meaning.mapping.mapping_parser import mapping_of
from dscheck.traces.logs.syntax.read_options import ReadOptions

_FOR_READING = ("unit", "nodes", "sort")  # These header fields say how to read the events, so they come too late.


def with_located_mapping(options: ReadOptions, files: Sequence[str]) -> ReadOptions:
    """Make the path of a mapping file absolute if a file beside a trace would be taken for the spec that it names."""
    with suppress(TraceError, OSError, ValueError):  # Reading reports them.
        if options.mapping is not None and Path(options.mapping_file).is_file():
            mapping = mapping_of(options)
            rules = tuple(rule for rule in mapping.header_rules if rule.name in ("spec", "model"))
            header = replace(mapping, header_rules=rules).header(TraceHeader())
            specs = [spec for spec in (header.spec, header_value(header, "model")) if spec]
            if any(realpath(spec) != realpath(resolve_spec_path(file, spec)) for spec in specs for file in files):
                return replace(options, mapping_file=str(Path(options.mapping_file).absolute()))
    return options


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
    order = trace.header.order if trace.edges.is_merged else options.order
    header = replace(mapping, header_rules=rules).header(trace.header, order=order)
    is_sorted = header_value(trace.header, "sort") == "time"
    unused = [rule for rule in mapping.header_rules if rule.name in _FOR_READING or rule.value({}, "") is ABSENT]
    unused += () if fields_are_mapped else (*mapping.rules, *mapping.keep)
    named = [(rule.name, rule.line) for rule in unused]
    named += () if settings_are_used or trace.format == "records" else mapping.settings
    lines = ", ".join(str(line) for line in sorted(line for name, line in named if name != "sort" or not is_sorted))
    notes = [f"These lines of {mapping.file} have no effect on a trace in this format: {lines}."] if lines else []
    return replace(trace, header=header, notes=(*trace.notes, *notes))
