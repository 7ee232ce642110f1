"""Writer for ShiViz logs: two lines with regular expressions, then each event with its vector clock.

Fields that ShiViz lacks are stored as a native record in the group `dscheck`. The first event also holds the
header.
"""

import json
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from typing import Any

from dscheck.traces.errors import TraceError
from dscheck.traces.events.event import Event, Place, Trace, TraceHeader
from dscheck.traces.logs.readers.json_lines import RECORD
from dscheck.traces.logs.readers.writers.json_lines import event_record, header_record

NAME = "shiviz"
_PATTERN = r"(?<host>[^\t\n]*)\t(?<clock>\{.*\})\n(?<event>.*)"
_WITH_RECORD = rf"(?<host>[^\t\n]*)\t(?<clock>\{{[^\t\n]*\}})\t(?<{RECORD}>\{{.*\}})\n(?<event>.*)"
_SHOWN = {"node", "seq", "vc", "action", "src"}
_DELIMITER = r"^=== (?<trace>.*) ===$"


def write(
    traces: Sequence[Trace], clocks: Callable[[Trace], Trace] = lambda trace: trace, *, allows_empty: bool = False
) -> Iterator[str]:
    """Yield the lines of a ShiViz log.

    Args:
        clocks: adds vector clocks to a trace that lacks them.
        allows_empty: an execution without events may be written as only a title, since it has no verdict to keep.

    Raises:
        TraceError: an event still has no vector clock, or one of several executions has no event.
    """
    whole = all(_is_shown(trace) for trace in traces)
    yield (_PATTERN if whole else _WITH_RECORD) + "\n"
    yield (_DELIMITER if len(traces) > 1 else "") + "\n"
    for number, trace in enumerate(traces, 1):
        if len(traces) > 1:
            if not (trace.events or allows_empty):  # A reader would not see it.
                raise TraceError(Place(trace.name, 0), "ShiViz cannot hold an execution without events", "remove it")
            yield f"=== {_one_line(trace.name) or number} ===\n"
        for position, (event, drawn) in enumerate(zip(trace.events, clocks(trace).events, strict=True)):
            rest = "" if whole else "\t" + json.dumps(_rest(event, drawn, None if position else trace.header))
            yield _event(drawn, rest)


def _is_shown(trace: Trace) -> bool:
    """Return whether host, clock and event text alone can represent the trace."""
    return header_record(replace(trace.header, nodes=())) == header_record(TraceHeader()) and all(
        event_record(event).keys() == _SHOWN
        and (event.node + (event.action or "")).isprintable()
        and event.vector
        and event.vector.get(event.node) == event.seq
        for event in trace.events
    )


def _rest(event: Event, drawn: Event, header: TraceHeader | None) -> dict[str, Any]:
    """Return the fields of an event that its host, clock and text do not represent."""
    shown = {"node": _one_line(event.node), "vc": drawn.vector, "action": _one_line(described(event))}
    record = dict.fromkeys(shown) | event_record(event)
    rest = {name: value for name, value in record.items() if name not in shown or shown[name] != value}
    return rest if header is None else {"format": header_record(header), **rest}


def _event(event: Event, rest: str) -> str:
    if event.vector is None:
        raise TraceError(
            event.place,
            f"event {event.seq} of {event.node} has no vector clock, which ShiViz requires",
            "clocks can be computed from message ids; the native format and ITF need neither",
        )
    return f"{_one_line(event.node)}\t{json.dumps(dict(event.vector))}{rest}\n{_one_line(described(event))}\n"


def described(event: Event) -> str:
    """Summarize an event in a few words."""
    if event.action is not None:
        return event.action
    words: list[str] = [event.kind]
    details = (event.function, event.key, event.value, event.msg, event.peer)
    words.extend(text if isinstance(text, str) else repr(text) for text in details if text is not None)
    if event.lock is not None and event.holds is not None:
        words.append(f"{'acquires' if event.holds else 'releases'} {event.lock}")
    if event.role is not None:
        words.append(f"becomes {event.role}" + (f" of term {event.term}" if event.term is not None else ""))
    return " ".join(words)


def _one_line(text: str) -> str:
    """Escape line breaks and unprintable characters as in JSON."""
    return text if text.isprintable() else json.dumps(text)[1:-1]
