"""Formats the operations and keys of a history for messages."""

from collections.abc import Hashable, Sequence
from contextlib import suppress

from dscheck.traces.events.event import Place
from dscheck.traces.events.history import TRANSACTION, Operation
from dscheck.traces.finding import Witness
from dscheck.traces.histories.linearizability.partitioning import Partition
from dscheck.traces.histories.models.object_type import format_value
from dscheck.traces.histories.models.transactions import micro_operations

_MAX_MICRO_OPERATIONS = 6


def witness(operation: Operation, role: str = "") -> Witness:
    """Present an operation as part of an explanation."""
    described = describe_operation(operation)
    if operation.outcome == "ok":
        text = f"{described} (invoked at line {operation.invoked.line})"
    else:
        text = described = f"{described} (never returned)"
    return Witness(location(operation), f"{operation.process} {text}", role, operation=described)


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
        returns_value = operation.function.lower() in ("read", "get", "dequeue", "drain", "pop")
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
