"""Attributes of `Trace` and keys of reports that programs may read, although dscheck itself has no use for them."""

from collections import Counter
from collections.abc import Iterable
from dataclasses import replace

from dscheck.traces.causality.versions.events import Unconfirmed
from dscheck.traces.events.event import Place, TimeBase, Trace, UnreadText
from dscheck.traces.wording.time_formatting import format_duration, format_timestamp

_UNORDERED = "The files of {nodes} cannot be ordered by timestamp."
_UNFORCED = "Neither `seq` nor a timestamp orders the files of {nodes} at {place}, so another order is possible."


def with_derived_attributes(trace: Trace) -> Trace:
    """Fill in `time_readings`, `unread_text` and `edges.remarks` for a caller of the API."""
    counts = trace.edges.lines
    unread = UnreadText(counts.irrelevant + counts.unreadable if counts else 0, trace.unparsed)
    edges = replace(trace.edges, remarks=_remarks(trace))
    return replace(trace, time_readings=_time_readings(trace), unread_text=unread, edges=edges)


def _time_readings(trace: Trace) -> dict[object, str]:
    """Describe the first timestamp of each scale and resolution, except plain integers."""
    unit = trace.header.unit
    pending = {node: base for node, base in trace.time_bases.items() if base != TimeBase()}
    readings: dict[object, str] = {}
    for event in trace.events:
        if not pending:
            break
        if event.time is not None and (base := pending.pop(event.node, None)):
            time = f"{format_timestamp(event.time, unit)} {base.scale}".rstrip()
            step = format_duration(base.resolution, unit)
            readings.setdefault(base, f"{event.place} is read as {time}, with a resolution of {step}.")
    return readings


def _remarks(trace: Trace) -> dict[str, dict[str, Place]]:
    """Give each node of several files the sentences on its order, each with the node's first event."""
    edges = trace.edges
    remarks: dict[str, dict[str, Place]] = {node: {} for node in edges.as_read}
    for sentence, nodes in ((_UNFORCED, edges.guessed_orders), (_UNORDERED, edges.unordered)):
        for node in nodes:
            first = next(event for event in trace.events if event.node == node)
            remarks.setdefault(node, {})[sentence] = first.place
    return remarks


def counts_by_reason(unconfirmed: Iterable[Unconfirmed]) -> dict[str, int]:
    """Count the unconfirmed versions for the `data` of `causality`. A missing write counts once, however often seen."""
    distinct = dict.fromkeys((one.reason, one.write or (one.event.node, one.event.seq)) for one in unconfirmed)
    return dict(Counter(reason for reason, _ in distinct))
