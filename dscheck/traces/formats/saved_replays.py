"""Saves in a converted trace which lines of the original logs Go has replayed. `go_replays` defines a replay."""

from array import array
from collections.abc import Mapping
from dataclasses import replace
from itertools import groupby

from dscheck.traces.errors import TraceError
from dscheck.traces.events.event import Place, Trace
from dscheck.traces.events.suites import Replays
from dscheck.traces.formats.header_fields import header_with_field
from dscheck.traces.formats.sources import FILE_WATCHER

GO_REPLAYS = "go_replays"  # the header field with `Replays.by_line` of each file, as pairs of a value and its count


def with_saved_replays(trace: Trace, by_file: Mapping[str, Replays]) -> Trace:
    """Write the replays into the header."""
    saved = {
        file: [[replay, len(list(lines))] for replay, lines in groupby(replays.by_line)]
        for file, replays in by_file.items()
    }
    return replace(trace, header=header_with_field(trace.header, GO_REPLAYS, saved)) if saved else trace


def with_restored_replays(trace: Trace, file: str) -> Trace:
    """Move the replays from the header to the trace, and tell the watcher of files.

    Raises:
        TraceError: they are malformed.
    """
    if GO_REPLAYS not in trace.header.other:
        return trace
    other = dict(trace.header.other)
    replays = []
    try:
        for log, pairs in other.pop(GO_REPLAYS).items():
            by_line = array("i")
            for replay, count in pairs:
                by_line += array("i", [replay]) * count
            replays.append((log, Replays(by_line, {}, keeps_times=True)))
    except (AttributeError, OverflowError, TypeError, ValueError):
        message = f"`{GO_REPLAYS}` of the header is not what `dscheck convert` writes"
        raise TraceError(Place(file, 1), message, "convert the log again") from None
    edges = replace(trace.edges, replays=tuple(replays))
    trace = replace(trace, header=replace(trace.header, other=other), edges=edges)
    if watcher := FILE_WATCHER.get():
        watcher.adopt(trace)
    return trace
