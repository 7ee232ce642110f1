"""Linear-time refutations of linearizability, which run before any search.

Each one tests a necessary condition on the data that the operations read and write:

- A value or element that is read must be there initially, or come from an operation invoked before the read returned.
- An element that is never removed must appear in every read that is invoked after its addition returned.
- Within a transaction, a read must agree with the preceding read or write of the same key.
"""

from collections import defaultdict
from collections.abc import Hashable
from math import inf
from typing import Any

from dscheck.traces.histories.linearizability.formatting import key_label
from dscheck.traces.histories.linearizability.partitioning import Partition
from dscheck.traces.histories.linearizability.result import PartitionResult
from dscheck.traces.histories.models.object_type import Item, format_value
from dscheck.traces.histories.models.registers import EMPTY, Written, reads_as

METHOD = "values read and written"
_INITIALLY = -1  # a position before every event

_Refutation = tuple[str, tuple[int, ...]]  # a sentence, and the indices of the other operations that it relies on


class _Updates:
    """The updates of one key.

    Attributes:
        written: for each value, the position from which a read may return it.
        added: for each element, the position from which a read may contain it.
        permanent: for each element that is never removed, the add that returned first; in the order of those returns.
        verbs: the kinds of access that occur.
    """

    def __init__(self) -> None:
        self.written: dict[Hashable, int] = {}
        self.added: dict[Hashable, int] = {}
        self.permanent: dict[Hashable, int] = {}
        self.verbs: set[str] = set()

    def write(self, state: Hashable, position: int) -> None:
        """Note that the key may be in this state from the given position on."""
        values = EMPTY if state is None else (None if state is Written.NIL else state,)
        for value in values:
            self.written[value] = min(position, self.written.get(value, position))


def refute_by_values(part: Partition) -> PartitionResult | None:
    """Refute the history by the earliest operation that violates a condition, or return None."""
    by_return = sorted(range(len(part.items)), key=lambda index: part.items[index].end)
    updates = _collect_updates(part, by_return)
    for index in by_return:
        item = part.items[index]
        if item.returned is None:
            break
        refutation = _refute_operation(part, item, updates)
        if refutation is not None:
            reason, others = refutation
            return PartitionResult(part, False, METHOD, conflicting=(*others, index), failing=index, reason=reason)
    return None


def _collect_updates(part: Partition, by_return: list[int]) -> dict[Hashable, _Updates]:
    by_key: defaultdict[Hashable, _Updates] = defaultdict(_Updates)
    removals = []
    for index in by_return:
        item = part.items[index]
        for verb, key, value in part.object.accesses(item.call):
            updates = by_key[key]
            updates.verbs.add(verb)
            if verb == "write":
                updates.write(value, item.called)
            elif verb == "add":
                updates.added[value] = min(item.called, updates.added.get(value, item.called))
                updates.permanent.setdefault(value, index)
            elif verb == "remove":
                removals.append((key, value))
    for key, element in removals:
        by_key[key].permanent.pop(element, None)
    for key, updates in by_key.items():
        initial = part.object.contents(part.initial, key)
        updates.write(initial, _INITIALLY)
        updates.added.update(dict.fromkeys((initial, *_elements(initial)), _INITIALLY))
    return by_key


def _elements(value: Any) -> Any:
    if isinstance(value, tuple | frozenset):
        return value
    return () if value in EMPTY else (value,)


def _refute_operation(part: Partition, item: Item, by_key: dict[Hashable, _Updates]) -> _Refutation | None:
    known: dict[Hashable, Hashable] = {}  # the states that earlier accesses of this transaction establish
    for verb, key, value in part.object.accesses(item.call):
        refutation: _Refutation | None = None
        if verb == "read" and key in known and not reads_as(known[key], value):
            earlier = format_value(known[key])
            refutation = f"the transaction reads {format_value(value)} after it has read or written {earlier}", ()
        elif verb == "read":
            refutation = _refute_read(part, item, value, by_key[key])
            known.setdefault(key, None if value in EMPTY else value)
        elif verb == "find":
            refutation = _missing_source(item, value, by_key[key].added, "adds")
        elif verb == "write":
            known[key] = value
        else:
            known.pop(key, None)
        if refutation is not None:
            reason, others = refutation
            return (reason if key is None else f"{key_label(key)}: {reason}"), others
    return None


def _refute_read(part: Partition, item: Item, value: Hashable, updates: _Updates) -> _Refutation | None:
    if updates.verbs <= {"read", "write"}:
        return _missing_source(item, value, updates.written, "writes")
    if not updates.verbs.isdisjoint(("write", "change")):
        return None
    elements = frozenset(_elements(value))
    unexplained = [element for element in elements if updates.added.get(element, inf) > item.end]
    if unexplained:
        return _missing_source(item, min(unexplained, key=format_value), updates.added, "adds")
    lost = []
    for element, index in updates.permanent.items():
        if part.items[index].end > item.called:
            break
        if element not in elements:
            lost.append(element)
    if not lost:
        return None
    add = updates.permanent[lost[0]]
    reason = f"{format_value(lost[0])} is missing, although it was added ({part.operations[add].completed})"
    total = f"; {len(lost):,} acknowledged elements are missing in total" if len(lost) > 1 else ""
    return f"{reason} and never removed{total}", (add,)


def _missing_source(item: Item, value: Hashable, sources: dict[Hashable, int], verb: str) -> _Refutation | None:
    if sources.get(value, inf) < item.end:
        return None
    when = " before this one returns" if value in sources else ""
    return f"no operation {verb} {format_value(value)}{when}", ()
