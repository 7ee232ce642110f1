"""The doubt about a table whose times may be a spreadsheet's days since 1900, such as 45730.41668."""

from dataclasses import replace

from dscheck.traces.account import Cause, DurationDoubt, Subject
from dscheck.traces.events.event import Place, Trace
from dscheck.traces.events.packed_events import marks_of, times_of
from dscheck.traces.logs.syntax.times.timestamps import SECOND, SECONDS

_DAYS = range(32_874, 54_789)  # 1990 to 2049


def with_serial_date_doubt(trace: Trace, *, has_unit: bool) -> Trace:
    """Add a doubt if the times were read as seconds by default, and all lie in the range of serial dates."""
    if has_unit or all(base.scale != SECONDS for base in trace.time_bases.values()):
        return trace
    numbers = times_of(trace.events)[marks_of(trace.events, "time")] // SECOND
    may_be_days = len(numbers) and int(numbers.min()) in _DAYS and int(numbers.max()) in _DAYS
    if not may_be_days:
        return trace
    problem = f"The times in {trace.name}, from {numbers.min()} on, may be the days of a spreadsheet."
    remedy = "Export that column in the format yyyy-mm-dd hh:mm:ss.000, or pass --time-unit s if they are seconds."
    doubt = DurationDoubt(Cause.AMBIGUOUS, problem, remedy, Place(trace.name, 0), [Subject.TIMES])
    return replace(trace, unparsed=(*trace.unparsed, doubt))
