"""Relates the faults of a run of `dscheck run` to the *history* of operations that its clients have recorded.

The faults are reported in the run's log, but a history is usually a file of its own, with its own timestamps. These
questions need both:

- `lines_before`: where in the history did each fault begin? The report lists faults and operations in one order.
- `is_unread`: did any read succeed after the last fault began? If none did, a store that has lost all its data would
  pass, so the run is unknown.

A timestamp within a day of a fault is taken to be Unix time. Any other cannot be compared with the time of a fault.
"""

from collections.abc import Sequence
from pathlib import Path

from dscheck.traces.checks.histories import renamings
from dscheck.traces.events.durations import NANOSECONDS
from dscheck.traces.events.event import Trace
from dscheck.traces.events.history import COMPARE, READ, TRANSACTION, HistoryError, history_of
from dscheck.traces.histories.models.containers import DEQUEUE, DRAIN, POP, SET_CONTAINS
from dscheck.traces.options import VerifyOptions

_READS = READ | DEQUEUE | DRAIN | POP | SET_CONTAINS | TRANSACTION
_DAY = 86_400 * NANOSECONDS["s"]


def lines_before(trace: Trace, path: Path, fault_times: Sequence[tuple[int, int]]) -> tuple[int, ...]:
    """Return for each fault the number of the last line of a history before it.

    Timestamps decide if they are Unix time, since a client that buffers its history writes a line long after its event.
    Otherwise the size that the file had when the fault began decides.

    Args:
        trace: the parsed history.
        path: its file.
        fault_times: for each fault, when it began in nanoseconds since 1970, and the size of the file in bytes by then.
    """
    unit = NANOSECONDS[trace.header.unit]
    dated = sorted((event.time * unit, event.place.line) for event in trace.events if event.time is not None)
    lines = []
    if dated and abs(dated[0][0] - fault_times[0][0]) < _DAY:
        position = line = 0
        for time, _ in fault_times:
            while position < len(dated) and dated[position][0] < time:
                line = max(line, dated[position][1])
                position += 1
            lines.append(line)
        return tuple(lines)
    with path.open("rb") as file:
        line = 0
        for _, size in fault_times:
            line += file.read(max(0, size - file.tell())).count(b"\n")
            lines.append(line)
    return tuple(lines)


def time_of_line(trace: Trace, line: int, near: int) -> int | None:
    """Return the time of a line in nanoseconds since 1970, unless it has none within a day of the time `near`."""
    unit = NANOSECONDS[trace.header.unit]
    times = (event.time * unit for event in trace.events if event.place.line == line and event.time is not None)
    return next((time for time in times if abs(time - near) < _DAY), None)


def is_unread(trace: Trace, options: VerifyOptions, time: int, line: int) -> bool:
    """Return whether a history has updates and reads, but no successful read that was invoked after a fault began.

    Args:
        time: when the fault began, in nanoseconds since 1970.
        line: the number of the last line before the fault, which decides if the timestamps are not Unix time.
    """
    try:
        operations = list(history_of(trace.events, renamings(trace, options)))
    except HistoryError:
        return False
    functions = {operation.function.lower() for operation in operations}
    if functions.isdisjoint(_READS) or functions <= READ:
        return False
    unit = NANOSECONDS[trace.header.unit]
    for operation in reversed(operations):
        if operation.returned is None or operation.function.lower() not in _READS | COMPARE:
            continue
        invoked = trace.events[operation.call].time
        if invoked is not None and abs(invoked * unit - time) < _DAY:
            is_after = invoked * unit >= time
        else:
            is_after = operation.invoked.line > line
        if is_after:
            return False
    return True
