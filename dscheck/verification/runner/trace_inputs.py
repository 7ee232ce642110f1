"""The forms in which the Python API accepts traces."""

from collections.abc import Iterable, Mapping
from dataclasses import replace
from logging import LogRecord
from os import PathLike, fspath
from pathlib import Path
from typing import Any, Protocol, runtime_checkable

from dscheck.base.record import record
from dscheck.traces.events.event import Trace
from dscheck.traces.events.header_fields import resolve_spec_path, with_specs
from dscheck.traces.logs.readers.json_lines import read_records
from dscheck.traces.logs.syntax.files.input_files import working_directory
from dscheck.traces.logs.syntax.files.sources import CAPTURED_LOG, NamedText
from dscheck.traces.logs.syntax.logging_records import as_json_lines
from dscheck.traces.logs.syntax.read_options import ReadOptions
from dscheck.traces.options import VerifyOptions
from dscheck.traces.recorder import TraceRecorder
from dscheck.verification.runner.plain_traces import as_plain_trace


@runtime_checkable
class CapturedLog(Protocol):
    """The part of pytest's `caplog` that is read."""

    @property
    def records(self) -> list[LogRecord]:
        """What has been logged."""


@record
class OneRun:
    """Inputs that are presumed to be one run, as those of an assertion are."""

    inputs: "TraceLike"


Recorded = str | PathLike[str] | Trace | TraceRecorder
TraceLike = Recorded | Iterable[Recorded] | Iterable[Mapping[str, Any]] | Iterable[LogRecord] | CapturedLog | OneRun
_RECORDS = "records"


def trace_sources(
    given: TraceLike, options: ReadOptions, question: VerifyOptions | None = None
) -> tuple[list[str | Trace], ReadOptions]:
    """Convert paths, traces, recorders, native records or those of `logging` to file names and traces.

    Args:
        question: the options of a verification, under which dicts may be a plain trace.

    Returns:
        The sources, and the options to read them with. Several recorders are one run unless `options` says otherwise.

    Raises:
        TraceError: a record is invalid.
        TypeError: the argument has another type, or mixes records with other inputs.
    """
    if isinstance(given, OneRun):
        sources, _ = trace_sources(given.inputs, options, question)
        return sources, options.with_run(presumes_one_run=len(sources) > 1)
    if isinstance(given, CapturedLog) and not isinstance(given, Iterable | TraceRecorder):
        return [_captured(given.records)], options
    items: list[Any] = [given] if isinstance(given, str | PathLike | Trace | TraceRecorder | Mapping) else list(given)
    if items and all(isinstance(item, Mapping) for item in items):
        if question is not None and (plain := as_plain_trace(items, _RECORDS, question)):
            return [plain], options
        traces = read_records(items, _RECORDS, options)
        return [replace(trace, execution_of=_RECORDS if len(traces) > 1 else "") for trace in traces], options
    if items and all(isinstance(item, LogRecord) for item in items):
        return [_captured(items)], options
    if any(isinstance(item, TraceRecorder) for item in items):
        options = options.with_run(presumes_one_run=True)
    return [_source(item) for item in items], options


def _captured(records: list[LogRecord]) -> str:
    name = NamedText(CAPTURED_LOG)
    name.text = as_json_lines(records)
    return name


def _source(item: object) -> str | Trace:
    if isinstance(item, TraceRecorder):
        return item.trace
    if isinstance(item, Trace):
        return _located(item)
    if isinstance(item, str | PathLike):
        return str(fspath(item))
    raise TypeError(f"expected paths, traces and recorders, or only records; found {type(item).__name__}")


def _located(trace: Trace) -> Trace:
    """Make the file names of a trace absolute if the working directory has changed since it was read."""
    directory = trace.edges.read_in
    if not directory or directory == working_directory():
        return trace

    def absolute(name: str) -> str:
        return name if not name or Path(name).is_absolute() else str(Path(directory, name))

    def as_found(spec: str) -> str:
        """Joining has already resolved the path, relative to the directory of that time."""
        path = absolute(resolve_spec_path(absolute(trace.name), spec))
        return path if Path(path).is_file() else spec

    file_names = tuple((absolute(file), node, by_rule) for file, node, by_rule in trace.edges.file_names)
    return replace(
        trace,
        name=absolute(trace.name),
        header=with_specs(trace.header, as_found) if trace.files else trace.header,
        files=tuple(map(absolute, trace.files)),
        execution_of=absolute(trace.execution_of),
        edges=replace(trace.edges, file_names=file_names),
    )
