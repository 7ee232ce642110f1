"""Helpers that read a log from a string."""

import pytest

from dscheck.traces.errors import TraceError
from dscheck.traces.events.event import Trace
from dscheck.traces.formats.readers import read_source
from dscheck.traces.formats.reading import ReadOptions
from dscheck.traces.formats.sources import source_of


def read(text: str | bytes, name: str | None = None, **options: str | None) -> tuple[Trace, ...]:
    """The executions in a text."""
    return read_source(source_of(text, "log"), name, ReadOptions(**options))


def one(text: str | bytes, name: str | None = None, **options: str | None) -> Trace:
    """Return the only execution in a text."""
    (trace,) = read(text, name, **options)
    return trace


def refused(text: str | bytes, name: str | None = None, **options: str | None) -> TraceError:
    """Return the error that reading a text raises."""
    with pytest.raises(TraceError) as raised:
        read(text, name, **options)
    return raised.value
