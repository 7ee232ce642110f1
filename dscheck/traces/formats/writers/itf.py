"""Writer for the Informal Trace Format (Apalache's ADR-015).

Each step yields a state with the last observed value of every variable. ITF cannot express messages and other
fields, so the original header and events are stored in `#meta`.
"""

import json
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import groupby
from typing import Any

from dscheck.traces.errors import TraceError
from dscheck.traces.events.event import EVERYWHERE, Event, Place, Trace, TraceHeader
from dscheck.traces.formats.readers.itf import ACTION, FIRST, META, OPTIONS, PICKS, with_options
from dscheck.traces.formats.readers.json_lines import RECORD
from dscheck.traces.formats.tagged_values import LARGEST_PLAIN, encode
from dscheck.traces.formats.writers.json_lines import event_record, header_record

NAME = "itf"
_FORMAT = {"format": "ITF", "format-description": "https://apalache-mc.org/docs/adr/015adr-trace.html"}

_OWN = ("vars", "states", META)
_STATE_FIELDS = {"node", "seq", "action", "args", "vars", "src"}


def write(traces: Sequence[Trace]) -> Iterator[str]:
    """Yield the lines of an ITF file.

    Raises:
        TraceError: there is not exactly one execution.
    """
    if len(traces) != 1:
        raise TraceError(Place(traces[0].name if traces else "-", 0), f"ITF holds one execution, not {len(traces)}")
    (trace,) = traces
    if not _is_run(trace):
        trace = _as_run(trace)
    other = trace.header.other
    meta = other.get(META)
    top: dict[str, Any] = {META: {**_FORMAT, **(meta if isinstance(meta, Mapping) else {})}}
    top.update({name: value for name, value in other.items() if not name.startswith("#") and name not in _OWN})
    top["vars"] = _names(trace)
    states = [{**other[FIRST], **_values(trace.header.initial)}]
    states += [_state(position, event) for position, event in enumerate(trace.events, 1)]
    encoded = with_options([{name: value for name, value in state.items() if name != META} for state in states])
    if any({**state, **encoding} != state for state, encoding in zip(states, encoded, strict=True)):
        top[META][OPTIONS] = True
    yield "{\n"
    for name, value in top.items():
        yield f"{json.dumps(name)}: {json.dumps(value)},\n"
    yield '"states": [\n'
    for position, (state, encoding) in enumerate(zip(states, encoded, strict=True)):
        yield (",\n" if position else "") + json.dumps({**state, **encoding})
    yield "\n]\n}\n"


def _is_run(trace: Trace) -> bool:
    """Return whether states and actions alone can represent the trace."""
    header = trace.header
    if not isinstance(header.other.get(FIRST), Mapping):
        return False
    if header_record(replace(header, nodes=(), initial={}, other={})) != header_record(TraceHeader("total")):
        return False
    count: Counter[str] = Counter()
    for event in trace.events:
        count[event.node] += 1
        if event.seq != count[event.node] or not event_record(event).keys() <= _STATE_FIELDS:
            return False
    return True


def _as_run(trace: Trace) -> Trace:
    """Convert a trace to one event per step, with the full state and with the original events in `#meta`."""
    known = dict(trace.header.initial)
    steps: list[Event] = []
    for position, (_, group) in enumerate(groupby(enumerate(trace.events), _step), 1):
        events = [event for _, event in group]
        for event in events:
            known.update({_variable(name, event.node, known): value for name, value in event.variables.items()})
        first = events[0]
        meta = {"index": position, "node": first.node, RECORD: [event_record(event) for event in events]}
        steps.append(replace(first, variables=dict(known), other={META: meta}))
    original = trace.header.other.get(META)
    meta = {**_FORMAT, **(original if isinstance(original, Mapping) else {}), RECORD: header_record(trace.header)}
    other = {META: meta, FIRST: first_state(steps)}
    return replace(trace, header=TraceHeader(initial=trace.header.initial, other=other), events=tuple(steps))


def first_state(steps: Sequence[Event]) -> Mapping[str, Any]:
    """Return the metadata of the initial state."""
    return {META: {"index": 0}, **({ACTION: "init"} if any(step.action is not None for step in steps) else {})}


def _step(numbered: tuple[int, Event]) -> tuple[str, str] | int:
    """Return a key that groups the events of one step."""
    position, event = numbered
    step = event.other.get("step")
    return position if step is None else (event.node, str(step))


def _variable(name: str, node: str, known: Mapping[str, Any]) -> str:
    """Qualify a variable with its node, unless it is global or already qualified."""
    return name if name in known or "." in name or node == EVERYWHERE else f"{node}.{name}"


def _names(trace: Trace) -> list[str]:
    """List the variables: those declared by the original file, then the others in order of appearance."""
    named = trace.header.other.get("vars")
    names = dict.fromkeys(named if isinstance(named, list) else [])
    for values in (trace.header.initial, *(event.variables for event in trace.events)):
        names.update(dict.fromkeys(values))
    return [name for name in names if isinstance(name, str) and name not in (ACTION, PICKS)]


def _state(position: int, event: Event) -> dict[str, Any]:
    node = {} if event.node == EVERYWHERE else {"node": event.node}
    state: dict[str, Any] = {META: {"index": position, **node, **event.other.get(META, {})}}
    if event.action is not None:
        state[ACTION] = event.action
    if event.arguments:
        state[PICKS] = {
            name: {"tag": "Some", "value": encode(value, big=LARGEST_PLAIN)} for name, value in event.arguments.items()
        }
    return {**state, **_values(event.variables)}


def _values(variables: Mapping[str, Any]) -> dict[str, Any]:
    return {
        name: encode(value, big=LARGEST_PLAIN) for name, value in variables.items() if name not in (META, ACTION, PICKS)
    }
