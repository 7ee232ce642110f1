"""Prepares a trace for the checks: applies the clock options, and finds locks and roles among the variables."""

from collections.abc import Callable
from dataclasses import replace
from typing import Any

from dscheck.traces.causality.time_intervals import truncated_clocks
from dscheck.traces.durations import NANOSECONDS, has_unit, in_unit
from dscheck.traces.errors import TraceError
from dscheck.traces.events.event import EVERYWHERE, Event, Trace
from dscheck.traces.events.packed_events import CHECKED_VARIABLES, marks_of, packed
from dscheck.traces.events.recorded_values import plain
from dscheck.traces.formats.header_fields import header_value, header_with_field
from dscheck.traces.options import VerifyOptions
from dscheck.traces.time_formatting import EPOCH_SECONDS


def with_clock_options(trace: Trace, options: VerifyOptions) -> Trace:
    """Override the clock, delay and lease bounds of the header. The time unit is refined if a duration needs it.

    Raises:
        TraceError: a timestamp is too large for the finer unit.
    """
    durations = options.durations()
    with_units = [duration for duration in durations.values() if has_unit(duration)]
    if with_units and _unit_may_be_wrong(trace):
        note = "Timestamps are read as nanoseconds. For another unit, pass --time-unit, or set `clock.unit`."
        trace = replace(trace, notes=(*trace.notes, note))
    exact_units = [
        unit
        for unit, size in NANOSECONDS.items()
        if size <= NANOSECONDS[trace.header.unit]
        and all(in_unit(duration, unit).denominator == 1 for duration in with_units)
    ]
    unit = exact_units[-1]
    factor = NANOSECONDS[trace.header.unit] // NANOSECONDS[unit]
    header = trace.header
    bases = truncated_clocks(trace)
    declared = {
        "skew": header.skew,
        "delay_min": header.delay_min,
        "delay_max": header.delay_max,
        "lease": header_value(header, "lease"),
    }
    bounds = {name: value for name, value in declared.items() if value is not None} | durations
    changes: dict[str, Any] = {name: int(in_unit(value, header.unit) * factor) for name, value in bounds.items()}
    changes["unit"] = unit
    if "lease" in changes:
        header = header_with_field(header, "lease", changes.pop("lease"))
    if options.drift_ppm is not None:
        changes["drift_ppm"] = options.drift_ppm
    trace = replace(trace, header=replace(header, **changes))
    if factor == 1:
        return trace
    bases = {node: replace(base, resolution=base.resolution * factor) for node, base in bases.items()}
    return _map_events(replace(trace, time_bases=bases), lambda event: _rescale(event, factor))


def _unit_may_be_wrong(trace: Trace) -> bool:
    """Whether the unit is the default, and the timestamps do not confirm it by being dates."""
    timed = marks_of(trace.events, "time")
    if trace.header.unit != "ns" or not timed.any():
        return False
    return (trace.events[int(timed.argmax())].time or 0) // NANOSECONDS["s"] not in EPOCH_SECONDS


def _rescale(event: Event, factor: int) -> Event:
    if abs(event.time or 0) * factor >= 1 << 63:
        message = f"the timestamp {event.time} is too large for the precision of the given durations"
        raise TraceError(event.place, message, "check the time unit of the trace, or give coarser durations")
    return replace(
        event,
        time=None if event.time is None else event.time * factor,
        time_error=None if event.time_error is None else event.time_error * factor,
        hybrid=None if event.hybrid is None else (event.hybrid[0] * factor, event.hybrid[1]),
    )


def with_promoted_variables(trace: Trace) -> Trace:
    """Read variables named `lock`, `hold`, `role` and `term` as the event fields of those names.

    This is where `TraceRecorder.event` puts them. The caller leaves a trace with a spec alone, because its variables
    mean what the spec says.
    """
    names: set[str] = set()
    for index in marks_of(trace.events, "variables").nonzero()[0].tolist():
        event = trace.events[index]
        if event.variables:
            names.update(_promotions(event))
    if not names or (names == {"term"} and not marks_of(trace.events, "role").any()):
        return trace
    listed = ", ".join(f"`{name}`" for name, field in CHECKED_VARIABLES.items() if field in names)
    trace = replace(trace, notes=(*trace.notes, f"These variables are read as event fields: {listed}."))
    return _map_events(trace, lambda event: replace(event, **_promotions(event)))


def _promotions(event: Event) -> dict[str, Any]:
    if event.node == EVERYWHERE or event.other.get("observes"):
        return {}
    fields = {}
    for name, field in CHECKED_VARIABLES.items():
        value = _field_value(name, plain(event.variables.get(name)))
        if value is not None and getattr(event, field) is None:
            fields[field] = value
    return fields


def _field_value(name: str, value: Any) -> str | int | None:
    if not isinstance(value, str | int):
        return None
    text = str(value).strip()
    if name == "hold":
        return {"true": True, "1": True, "false": False, "0": False}.get(text.lower())
    if name == "term":
        return int(text) if text.isdecimal() else None
    return text


def _map_events(trace: Trace, change: Callable[[Event], Event]) -> Trace:
    return replace(trace, events=packed(trace.events).mapped(change))
