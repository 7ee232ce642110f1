"""The forms in which the Python API accepts traces."""

from collections.abc import Iterable, Mapping
from dataclasses import replace
from os import PathLike, fspath
from typing import Any

from dscheck.traces.causality.traces_in_memory import located
from dscheck.traces.events.event import Trace
from dscheck.traces.formats.readers.json_lines import read_records
from dscheck.traces.formats.reading import ReadOptions
from dscheck.traces.recorder import TraceRecorder

Recorded = str | PathLike[str] | Trace | TraceRecorder
TraceLike = Recorded | Iterable[Recorded] | Iterable[Mapping[str, Any]]
_RECORDS = "records"


def trace_sources(given: TraceLike, options: ReadOptions) -> tuple[list[str | Trace], ReadOptions]:
    """Convert paths, traces, recorders or native records to file names and traces.

    Returns:
        The sources, and the options to read them with. Several recorders are one run unless `options` says otherwise.

    Raises:
        TraceError: a record is invalid.
        TypeError: the argument has another type, or mixes records with other inputs.
    """
    items: list[Any] = [given] if isinstance(given, str | PathLike | Trace | TraceRecorder | Mapping) else list(given)
    if items and all(isinstance(item, Mapping) for item in items):
        traces = read_records(items, _RECORDS, options)
        return [replace(trace, execution_of=_RECORDS if len(traces) > 1 else "") for trace in traces], options
    if any(isinstance(item, TraceRecorder) for item in items):
        options = replace(options, presumes_one_run=True)
    return [_source(item) for item in items], options


def _source(item: object) -> str | Trace:
    if isinstance(item, TraceRecorder):
        return item.trace
    if isinstance(item, Trace):
        return located(item)
    if isinstance(item, str | PathLike):
        return str(fspath(item))
    raise TypeError(f"expected paths, traces and recorders, or only records; found {type(item).__name__}")
