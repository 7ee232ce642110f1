"""Reduces a lock with readers and writers to exclusive locks: the writers alone, and the writers with each reader."""

from collections.abc import Iterator

from dscheck.traces.causality.columns import once_per_trace
from dscheck.traces.events.arrays import Marks, distinct_numbers, np
from dscheck.traces.events.event import Trace
from dscheck.traces.events.packed_events import SHARED, packed
from dscheck.traces.exclusion.logged_holds import without_holds


@once_per_trace
def shared_marks(trace: Trace) -> Marks:
    """Return a mask of the acquires and releases that are marked as shared."""
    events = packed(trace.events)
    marks: Marks = events.with_other_fields([SHARED]) & events.marks("holds")
    if marks.any():
        marks[marks] = [str(value).lower() in ("true", "1") for value in events.field_values(SHARED)[marks]]
    return marks


@once_per_trace
def exclusive_holds(trace: Trace) -> Trace:
    """Return the trace without its shared holds. A release that does not repeat the mode is left, as a lone one."""
    return without_holds(trace, shared_marks(trace)) if shared_marks(trace).any() else trace


def selections_of_holds(trace: Trace) -> Iterator[Trace]:
    """Yield the exclusive holds, and then the shared holds of each node with the exclusive ones of the others."""
    events = packed(trace.events)
    is_shared = shared_marks(trace)
    is_release = events.map_rows(lambda row: row.holds is False, bool)
    _, nodes = events.nodes()
    yield exclusive_holds(trace)
    for reader in distinct_numbers(nodes[is_shared]).tolist():
        is_own = nodes == reader
        names_mode = (is_own & is_shared & is_release).any()
        is_kept = np.where(is_own, is_shared if names_mode else is_shared | is_release, ~is_shared)
        yield without_holds(trace, events.marks("holds") & ~is_kept)
