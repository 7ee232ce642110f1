"""Recognizes sequence numbers that count otherwise than the native format, in which each node counts from 1.

Many programs count from 0, or use one counter for all nodes. A header states the native style, so it ends the doubt.
"""

from dataclasses import replace

from dscheck.traces.account import EVERY_SUBJECT, Assumption, AssumptionKind
from dscheck.traces.causality.columns import Columns, columns_of
from dscheck.traces.causality.history_order import is_numbered_consecutively
from dscheck.traces.events.arrays import Numbers, np
from dscheck.traces.events.event import Trace
from dscheck.traces.events.packed_events import ZERO_SEQ

_FROM_ZERO = "`seq` counts the events of each node from 0."
_SHARED = "`seq` counts the events of all nodes together."


def with_native_numbers(trace: Trace) -> Trace:
    """Number the events of each node from 1, if no number is missing or repeated in another style."""
    if trace.has_header or is_numbered_consecutively(trace):
        return trace
    columns = columns_of(trace)
    logged = _logged_numbers(columns)
    ranks = np.arange(len(logged)) - columns.starts[columns.node]
    is_gapless = bool((np.diff(np.sort(logged)) == 1).all())
    if (logged == ranks).all():
        style = _FROM_ZERO
    elif is_gapless and may_share_a_counter(trace) and (logged.min() <= 1 or _skips_within_a_node(columns, logged)):
        style = _SHARED
    else:
        return trace
    events = columns.events.changed(seq=(ranks[columns.row] + 1).tolist())
    events.drop_field("seq")
    return replace(trace, events=events, notes=(*trace.notes, Assumption(AssumptionKind.READING, style, EVERY_SUBJECT)))


def may_share_a_counter(trace: Trace) -> bool:
    """Return whether one counter for several nodes could explain the numbers that each of them skips."""
    columns = columns_of(trace)
    logged = _logged_numbers(columns)
    has_several_nodes = columns.node[0] != columns.node[-1]
    # The readers supply the numbers of the other nodes.
    are_recorded = np.array([node in trace.edges.numbered for node in columns.nodes])[columns.node] | (logged == 0)
    return bool(not trace.has_header and has_several_nodes and are_recorded.all() and np.diff(np.sort(logged)).all())


def _logged_numbers(columns: Columns) -> Numbers:
    """Return `seq` by row."""
    is_zero = np.array([value in ZERO_SEQ for value in columns.events.field_values("seq")], bool)
    return np.where(is_zero, 0, columns.events.numbers("seq"))[columns.index]


def _skips_within_a_node(columns: Columns, logged: Numbers) -> bool:
    return bool(((np.diff(logged) > 1) & (np.diff(columns.node) == 0)).any())
