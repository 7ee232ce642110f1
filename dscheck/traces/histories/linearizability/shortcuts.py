"""The special cases of linearizability that need no search."""

from dataclasses import replace

from dscheck.traces.histories.linearizability.appends import unique_appends
from dscheck.traces.histories.linearizability.growing_sets import growing_set
from dscheck.traces.histories.linearizability.partitioning import Partition
from dscheck.traces.histories.linearizability.queues import distinct_queue
from dscheck.traces.histories.linearizability.refutations import refute_by_values
from dscheck.traces.histories.linearizability.result import PartitionResult
from dscheck.traces.histories.linearizability.revisions import by_revision
from dscheck.traces.histories.linearizability.stacks import distinct_stack
from dscheck.traces.histories.linearizability.zones import unique_writes

# Each returns a linearization, a set of conflicting operations, or None if it cannot decide. A linearization is
# replayed by `is_linearization`, so a fault in a special case cannot accept a history; a refutation is trusted.
_SHORTCUTS = (unique_appends, unique_writes, growing_set, distinct_queue, distinct_stack, by_revision)


def shortcut_for(part: Partition) -> PartitionResult | None:
    """Return the result of the first special case that applies, or None if a search is needed."""
    built = replace(part)  # The items of this copy are freed afterwards, which matters for a long history.
    result = next((result for shortcut in _SHORTCUTS if (result := shortcut(built)) is not None), None)
    if result is None or not result.linearizable:
        result = refute_by_values(built) or result  # Its refutations come with a reason.
    return None if result is None else replace(result, part=part)
