"""Formats the operations, values and states of a history for messages."""

from collections.abc import Hashable, Mapping, Sequence
from contextlib import suppress
from typing import Any

from dscheck.traces.events.event import Place
from dscheck.traces.events.history import TRANSACTION, Operation
from dscheck.traces.finding import Witness
from dscheck.traces.histories.linearizability.partitioning import Partition
from dscheck.traces.histories.models.object_type import Call, ObjectType, State, Unknown
from dscheck.traces.histories.models.transactions import micro_operations

CONTAINER_NOUNS = {"queue": "queue", "stack": "stack", "set": "set", "element-set": "set", "counter": "counter"}
_MAX_VALUE_LENGTH = 48
_MAX_MICRO_OPERATIONS = 6


def witness(operation: Operation, role: str = "") -> Witness:
    """Present an operation as part of an explanation."""
    text = f"{operation.process} {describe_operation(operation)}"
    when = f"invoked at line {operation.invoked.line}" if operation.outcome == "ok" else "never returned"
    return Witness(location(operation), f"{text} ({when})", role)


def describe_operation(operation: Operation) -> str:
    """Describe an operation briefly, as in `write 3` or `read → 1`."""
    name = operation.function if operation.key is None else f"{operation.function} {format_value(operation.key)}"
    if operation.function.lower() in TRANSACTION:
        with suppress(ValueError):  # A spec may define transactions of another shape.
            return f"{name} [{_describe_transaction(operation)}]"
    call = name if operation.argument is None else f"{name} {format_value(operation.argument)}"
    if operation.outcome != "ok":
        return call
    if operation.result is None:
        returns_value = operation.function.lower() in ("read", "get", "dequeue", "pop")
        return f"{call} → nil" if returns_value and operation.argument is None else call
    if operation.result == operation.argument:
        return call
    return f"{call} → {format_value(operation.result)}"


def _describe_transaction(operation: Operation) -> str:
    steps = micro_operations(operation)
    texts = [
        f"{function} {key} {'→ ' if function == 'read' else ''}{format_value(value)}"
        for function, key, value in steps[:_MAX_MICRO_OPERATIONS]
    ]
    return ", ".join(texts) + (", …" if len(steps) > len(texts) else "")


def describe_with_location(operation: Operation) -> str:
    """Describe an operation, followed by its file and line."""
    return f"{describe_operation(operation)} ({location(operation)})"


def location(operation: Operation) -> Place:
    """Return the location of the result, or of the invocation if there is no result."""
    return operation.completed if operation.outcome == "ok" and operation.completed is not None else operation.invoked


def format_value(value: Any) -> str:
    """Format a recorded value, abbreviated if it is long."""
    if value is None:
        return "nil"
    if value is Unknown.RESULT:
        return "?"
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, frozenset):
        return _abbreviate("{" + ", ".join(sorted(map(format_value, value))) + "}")
    if isinstance(value, Mapping):
        entries = (f"{format_value(key)}: {format_value(entry)}" for key, entry in value.items())
        return _abbreviate("{" + ", ".join(entries) + "}")
    if isinstance(value, tuple):
        return _abbreviate("[" + ", ".join(map(format_value, value)) + "]")
    return _abbreviate(repr(value) if isinstance(value, str) else str(value))


def format_order(part: Partition, order: Sequence[int]) -> tuple[str, ...]:
    """Format a linearization, one string per operation."""
    prefix = key_prefix(part.name)
    return tuple(f"{prefix}{describe_with_location(part.operations[index])}" for index in order)


def key_label(key: Hashable) -> str:
    """Return `key 'x'`, or an empty string if the history has no keys."""
    return "" if key is None else f"key {format_value(key)}"


def key_prefix(key: Hashable) -> str:
    """Return `key 'x': `, or an empty string if the history has no keys."""
    return "" if key is None else f"{key_label(key)}: "


def describe_state(model: ObjectType, state: State, call: Call) -> str:
    """Describe the part of a state that matters to a call."""
    if model.describe is not None:
        return model.describe(state)
    if model.name in ("lock", "owned-lock"):
        holder = "" if state in (None, "held") else f" by {state}"
        return "the lock is free" if state is None else f"the lock is held{holder}"
    if model.name == "multi-register":
        keys = dict.fromkeys(key for verb, key, _ in model.accesses(call) if verb == "read")
        return "the registers are " + ", ".join(f"{key} = {format_value(model.contents(state, key))}" for key in keys)
    if model.name == "counter":
        return f"the counter is {state or 0}"
    return f"the {CONTAINER_NOUNS.get(model.name, 'value')} is {format_value(state)}"


def _abbreviate(text: str) -> str:
    """Keep mostly the end, because that is where growing values differ."""
    return text if len(text) <= _MAX_VALUE_LENGTH else f"{text[:8]}…{text[-(_MAX_VALUE_LENGTH - 9) :]}"
