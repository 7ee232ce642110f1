"""Saves in a converted trace which lines of the original logs Go has replayed. `replays` defines a replay."""

from array import array
from collections.abc import Mapping, Sequence
from dataclasses import replace
from itertools import groupby

from dscheck.traces.errors import TraceError
from dscheck.traces.events.event import Place, Trace
from dscheck.traces.events.header_fields import header_with_field
from dscheck.traces.events.packed_events import packed
from dscheck.traces.events.suites import Replays
from dscheck.traces.logs.syntax.files.sources import FILE_WATCHER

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
    except AttributeError, OverflowError, TypeError, ValueError:
        message = f"`{GO_REPLAYS}` of the header is not what `dscheck convert` writes"
        raise TraceError(Place(file, 1), message, "convert the log again") from None
    edges = replace(trace.edges, replays=tuple(replays))
    trace = replace(trace, header=replace(trace.header, other=other), edges=edges)
    if watcher := FILE_WATCHER.get():
        watcher.adopt(trace)
    return trace


def joined_replays(traces: Sequence[Trace]) -> tuple[tuple[str, Replays], ...]:
    """Return the replays of all traces of one run, by original log.

    Raises:
        TraceError: different logs had one name, so the place of an event does not tell whether it was replayed.
    """
    joined = dict(entry for trace in traces for entry in trace.edges.replays)
    if not joined:
        return ()
    for trace in traces:
        own = dict(trace.edges.replays)
        logs, _ = packed(trace.events).files()
        for log in sorted(joined.keys() & set(logs)):
            if log not in own or own[log].by_line != joined[log].by_line:
                message = f"comes from a different {log} than another trace of the run, which has a cached Go test"
                remedy = "give each log a name of its own before you convert it, or pass -count=1 to `go test`"
                raise TraceError(Place(trace.name, 0), message, remedy)
    return tuple(joined.items())
