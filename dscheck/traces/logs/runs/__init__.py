"""Groups files into runs, and joins the files of one run."""

from dscheck.base.record import record
from dscheck.traces.events.event import Trace


@record
class Part:
    """A trace, and the file that it was read from."""

    file: str
    trace: Trace
