"""Explanations of failed assertions that compare logical clocks: their order and the entries that differ."""

from collections.abc import Iterator, Mapping
from typing import Any

from dscheck.clocks import (
    DottedVersionVector,
    HybridClock,
    LamportClock,
    MatrixClock,
    NaiveHybridClock,
    Order,
    VectorClock,
    VersionVector,
)

_CAUSAL_ORDER = {
    Order.BEFORE: "the left one is before the right one",
    Order.AFTER: "the left one is after the right one",
    Order.EQUAL: "they are equal",
    Order.CONCURRENT: "they are concurrent: neither is before the other",
}
_SCALAR_ORDER = {  # A smaller scalar timestamp does not imply happens-before.
    Order.BEFORE: "the left one is smaller",
    Order.AFTER: "the left one is greater",
    Order.EQUAL: "they are equal",
}


def differences(operator: str, left: Any, right: object) -> list[str] | None:
    """Explain why `left operator right` failed. Returns None unless both are clocks of the same type."""
    if type(left) is not type(right) or not hasattr(left, "compare"):
        return None
    words = _SCALAR_ORDER if isinstance(left, LamportClock | HybridClock | NaiveHybridClock) else _CAUSAL_ORDER
    lines = [f"{left} {operator} {right}", words[left.compare(right)]]
    left_entries = _entries(left)
    right_entries = _entries(right)
    names = [
        name
        for name in sorted({*left_entries, *right_entries}, key=str)
        if left_entries.get(name, 0) != right_entries.get(name, 0)
    ]
    width = max((len(str(name)) for name in names), default=0)
    for name in names:
        left_count = left_entries.get(name, 0)
        right_count = right_entries.get(name, 0)
        lines.append(
            f"  {str(name).ljust(width)}  {left_count} {'<' if left_count < right_count else '>'} {right_count}"
        )
    return lines


def _entries(clock: Any) -> Mapping[Any, Any]:
    """Return a clock's components by name."""
    match clock:
        case VectorClock(counts) | VersionVector(counts):
            return dict(counts)
        case MatrixClock(_, counts):
            return {f"what {knower} knows of {of}": count for (knower, of), count in counts.items()}
        case DottedVersionVector(dot, context):
            return {**dict(context.counts), f"dot of {dot.replica}": dot.number}
        case _:
            return dict(_fields(clock))


def _fields(clock: Any) -> Iterator[tuple[str, Any]]:
    for name in type(clock).__dataclass_fields__:
        yield name, getattr(clock, name)
