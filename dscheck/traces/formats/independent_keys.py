"""Recognises and splits the `[key value]` pairs that `jepsen.independent` writes.

Only the shapes of the values reveal them. The evidence is a read invoked with `[key nil]` instead of `nil`, or a `cas`
with `[key [old new]]` instead of `[old new]`.
"""

from collections.abc import Sequence
from typing import Any

from dscheck.traces.events.arrays import np
from dscheck.traces.events.event import Event
from dscheck.traces.events.packed_events import CodedColumn, PackedEvents, SharedFields, kinds_of, packed

_SPLIT = "Each value is read as [key, value], as jepsen.independent writes it: each key is an object."
_NOT_SPLIT = "Values are pairs of one object: if they are [key, value], the invocations of reads lack the key."


def with_independent_keys(events: Sequence[Event]) -> tuple[Sequence[Event], tuple[str, ...]]:
    """Split the values if they are all pairs of a key and a value. Return the events and notes.

    Args:
        events: a history with generated operation ids. Columns are changed in place.
    """
    events = packed(events)
    first = next((event for event in events if event.kind == "invoke"), None)
    if first is not None and _is_pair(first.value) and _split(events):
        return events, (_SPLIT,)
    return events, (_NOT_SPLIT,) if _all_are_pairs(events) else ()


def _split(events: PackedEvents) -> bool:
    invokes = kinds_of(events, ("invoke",))
    operations = ~kinds_of(events, ("internal",))
    valued = invokes | (operations & events.marks("value"))
    if (valued & events.marks("key")).any():
        return False
    distinct, inverse = np.unique(events.codes("value")[valued], return_inverse=True)
    pairs = []
    for code in distinct.tolist():
        pairs.append(events.decoded(code))
        if not _is_pair(pairs[-1]):
            return False
    pair = np.full(len(events), len(pairs))  # One past the table stands for [nil nil].
    pair[valued] = inverse
    compares = events.map_rows(lambda row: row.function == "cas", bool)
    reads_nil = np.array([value is None for _, value in pairs])[pair[invokes]]
    swaps = np.array(list(map(_is_swap, pairs)))[pair[invokes & compares]]
    if not reads_nil.any() and not swaps.any():
        return False
    _, operation = np.unique(events.codes("op"), return_inverse=True)
    pair_invoked = np.full(len(events), len(pairs))
    pair_invoked[operation[invokes]] = pair[invokes]
    invoked = pair_invoked[operation]
    differing = valued & (invoked != pair) & (invoked < len(pairs))
    compared = set(zip(invoked[differing].tolist(), pair[differing].tolist(), strict=True))
    if any(pairs[one][0] != pairs[other][0] for one, other in compared):
        return False
    keys, values = zip(*pairs, (None, None), strict=True)
    key_codes = np.where(operations, np.where(valued, pair, invoked), -1)
    events.set_keys_and_values(CodedColumn(key_codes, keys), CodedColumn(np.where(operations, pair, -1), values))
    return True


def _all_are_pairs(events: PackedEvents) -> bool:
    """Whether there are values outside comparisons and transactions, and all of them are pairs without a key."""
    positions = np.flatnonzero(events.map_rows(_has_plain_value, bool) & events.marks("value"))
    valued = (events[position] for position in positions.data)
    verdicts = (_is_pair(event.value) and event.key is None and not _has_steps(event.value) for event in valued)
    return next(verdicts, False) and all(verdicts)


def _has_plain_value(event: SharedFields) -> bool:
    return event.kind != "internal" and event.function not in ("cas", "txn")


def _is_pair(value: Any) -> bool:
    return isinstance(value, list) and len(value) == len(("key", "value"))


def _has_steps(pair: list[Any]) -> bool:
    return all(isinstance(step, list) and len(step) == 3 and isinstance(step[0], str) for step in pair)


def _is_swap(pair: list[Any]) -> bool:
    return _is_pair(pair[1]) and not isinstance(pair[0], list)
