"""The events of a log with fields that may be about another node than their writer."""

from dscheck.traces.events.event import CRASH, Trace
from dscheck.traces.events.packed_events import packed

REPORTED_BY_FIELDS = (CRASH, "recover")  # A supervisor may log `node=a action=crash`.


def writers_by_fields(trace: Trace) -> set[str]:
    """Return the nodes of a log, except those that it only reports as crashed or recovered."""
    return {row.node for row in packed(trace.events).rows() if row.action not in REPORTED_BY_FIELDS}
