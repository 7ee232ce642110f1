"""An O(n log n) linearizability test for sets to which distinct elements are added, and which are read as a whole.

The reads must be ordered by inclusion, and each add belongs between the last read that lacks its element and the first
that has it. All such orders are equivalent, so testing one decides. An indeterminate add takes part only if its element
was read.
"""

from collections.abc import Hashable
from typing import Any

from dscheck.traces.histories.linearizability.partitioning import Partition
from dscheck.traces.histories.linearizability.result import PartitionResult, is_linearization, real_time_violation

METHOD = "a growing set with distinct elements"


def growing_set(part: Partition) -> PartitionResult | None:
    """Decide a set history of distinct adds and whole reads. Return None for any other history."""
    if part.object.name != "set":
        return None
    adders: dict[Hashable, int] = {}
    reads: dict[int, Any] = {}  # the elements that each one saw
    for index, item in enumerate(part.items):
        call = item.call
        is_new = call.argument not in adders and call.argument not in part.initial
        if call.function == "read":
            reads[index] = call.result
        elif call.function == "add" and call.result is not False and is_new:
            adders[call.argument] = index
        else:
            return None
    order: list[int] = []
    present: frozenset[Hashable] = part.initial
    before: int | None = None
    for read, seen in sorted(reads.items(), key=lambda entry: len(entry[1])):
        if not present <= seen:
            conflicting = (read,) if before is None else (before, read)
            return PartitionResult(part, False, METHOD, conflicting=conflicting)
        if any(element not in adders for element in seen - present):
            return PartitionResult(part, False, METHOD, conflicting=(read,))
        order += sorted(adders[element] for element in seen - present)
        order.append(read)
        present = seen
        before = read
    order += [
        index for element, index in adders.items() if element not in present and part.items[index].returned is not None
    ]
    if (wrong := real_time_violation(part, order)) is not None:
        between = (index for index in order[wrong[0] : wrong[1] + 1] if part.items[index].returned is not None)
        return PartitionResult(part, False, METHOD, conflicting=tuple(between))
    return PartitionResult(part, True, METHOD, order=tuple(order)) if is_linearization(part, order) else None
