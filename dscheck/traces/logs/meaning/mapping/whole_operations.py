"""Expansion of records that hold a whole operation into an invocation and a completion.

`call` and `return` are the timestamps, `value` the argument and `result` the result. An operation without
`return` is indeterminate.
"""

from collections.abc import Container, Iterable, Mapping
from itertools import groupby
from typing import Any

from dscheck.base.record import record
from dscheck.traces.errors import TraceError, shortened
from dscheck.traces.events.event import Place
from dscheck.traces.logs.syntax.fields import is_valid

FIELDS_OF_OPERATIONS = ("call", "return", "result")
_OUTCOMES = ("ok", "fail", "info")
_IDENTITY = ("f", "key", "op")  # One end takes these from the other if it lacks them.
SHARED_FIELDS = frozenset({*FIELDS_OF_OPERATIONS, "node", "kind", "ts"})  # These belong to neither end alone.


@record
class Endpoint:
    """An invocation or a completion, as a native record with its timestamp and location."""

    time: int
    record: dict[str, Any]
    place: Place


class WithEnds(dict[str, Any]):
    """The record of a whole operation, with the `ends` that the rules for its invocation and its completion give."""

    __slots__ = ("ends",)
    ends: list[dict[str, Any]]


def outcome_of(native: Mapping[str, Any]) -> Any:
    """Return the kind of the completion of a whole operation. Without `return`, it cannot be `ok`."""
    kind = native.get("kind", "ok")
    return "info" if kind == "ok" and native.get("return") in (None, "") else kind


def value_of_completion(native: Mapping[str, Any]) -> Any:
    """Return the `value` of a whole operation, leaving out what a rule gives only to its invocation."""
    return (native.ends[1] if isinstance(native, WithEnds) else native).get("value")


def compared_parts(native: Mapping[str, Any]) -> tuple[Mapping[str, Any], ...]:
    """Return records that together hold every key and value of a record, which may differ between its ends."""
    if not isinstance(native, WithEnds):
        return (native,)
    begin, end = native.ends
    return native | end, {name: begin.get(name) for name in ("key", "value")}


def is_operation(native: Container[str]) -> bool:
    """Return whether a record holds a whole operation."""
    return ("call" in native or "return" in native) and "f" in native


def split_operation(native: dict[str, Any], place: Place) -> tuple[Endpoint, Endpoint]:
    """Split a record whose timestamps have been parsed into its invocation and completion.

    Raises:
        TraceError: the start is missing or after the end, or the outcome is invalid.
    """
    outcome = outcome_of(native)
    call, returned_at, result = (native.pop(name, None) for name in FIELDS_OF_OPERATIONS)
    if call is None:
        raise TraceError(place, "the operation has an end and no beginning", "its `call` is the time when it began")
    if returned_at is not None and returned_at < call:
        raise TraceError(place, f"the operation ends at {returned_at}, before it begins at {call}")
    if outcome not in _OUTCOMES:
        raise TraceError(
            place, f"the operation ended as {outcome!r}", "expected ok, fail (no effect) or info (indeterminate)"
        )
    native.setdefault("op", str(place.line))
    given = native.pop("value", None)
    returned_at = call if returned_at is None else returned_at
    if not is_valid("node", node := native.get("node")):
        raise TraceError(place, f"`node` holds {shortened(str(node))}, not a string or an integer")
    native["node"] = str(node)  # as in an event, so that 1 and "1" are one process
    begin = end = native
    if isinstance(native, WithEnds):
        identity = {name: native[name] for name in _IDENTITY if name in native}
        begin, end = (identity | own | {"node": native["node"]} for own in native.ends)
    return (
        Endpoint(call, {**begin, "kind": "invoke", "value": given, "ts": call}, place),
        Endpoint(returned_at, {**end, "kind": outcome, "value": result, "ts": returned_at}, place),
    )


def in_real_time(operations: Iterable[tuple[Endpoint, Endpoint]]) -> tuple[list[Endpoint], tuple[str, ...]]:
    """Sort invocations and completions by time, and return them with notes.

    At equal timestamps, invocations precede the completions of other processes, so the operations count as
    concurrent. Overlapping operations of one process are assigned to separately named threads.
    """
    threads: dict[Any, list[list[Endpoint]]] = {}
    for begin, end in sorted(operations, key=lambda pair: (pair[0].time, pair[1].time)):
        of_node = threads.setdefault(begin.record.get("node"), [])
        thread = next((sequence for sequence in of_node if sequence[-1].time <= begin.time), None)
        if thread is None:
            of_node.append(thread := [])
        if thread is not of_node[0]:
            begin.record["node"] = end.record["node"] = f"{begin.record.get('node')} ({of_node.index(thread) + 1})"
        thread += (begin, end)
    notes = []
    several = next((of_node[1][0] for of_node in threads.values() if len(of_node) > 1), None)
    if several is not None:
        notes.append(f"{several.place}: its process has another operation open, so they are treated as two threads.")
    ordered: list[Endpoint] = []
    unclear: Place | None = None
    every = sorted(
        (end for sequence in threads.values() for thread in sequence for end in thread), key=lambda end: end.time
    )
    if unended := next(
        (end for end in every if end.record["kind"] == "info" and end.record["value"] is not None), None
    ):
        notes.append(f"{unended.place}: the operation is indeterminate or has no end, so its result is not read.")
    for _, simultaneous in groupby(every, key=lambda end: end.time):
        later: dict[Any, list[Endpoint]] = {}
        for end in simultaneous:
            of_process = later.setdefault(end.record.get("node"), [])
            (of_process if of_process or end.record["kind"] != "invoke" else ordered).append(end)
        turns = [sequence for sequence in later.values() if len(sequence) > 1]
        if len(turns) > 1 and unclear is None:
            unclear = turns[1][0].place
        ordered += (end for sequence in later.values() for end in sequence)
    if unclear is not None:
        notes.append(
            f"{unclear}: two processes end an operation and begin another at the same time; the file's order decides."
        )
    return ordered, tuple(notes)
