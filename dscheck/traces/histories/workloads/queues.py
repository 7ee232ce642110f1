"""The queue workload: every value that goes in must come out, in any order and at least once.

The rules are those of `jepsen.checker/total-queue`, with two differences. A missing value is lost only if a drain
should have returned it and no indeterminate operation can have taken it. A value whose enqueue failed, or began only
after it was dequeued, is unexpected.
"""

from collections.abc import Hashable, Iterator, Sequence
from math import inf
from typing import Any

from dscheck.traces.events.history import Operation
from dscheck.traces.histories.models.containers import DEQUEUE, DRAIN, ENQUEUE, drained_values
from dscheck.traces.histories.workloads.workload import Category, Observation, Severity, Workload, initial_elements

LOST = Category("lost", Severity.VIOLATION, "enqueued before a drain, but never dequeued")
UNEXPECTED = Category("unexpected", Severity.VIOLATION, "dequeued, although no enqueue can have supplied it")
MAYBE_LOST = Category(
    "possibly lost",
    Severity.UNDECIDED,
    "never dequeued, unless by an indeterminate operation",
    "Record `fail` for a dequeue that certainly took nothing.",
)
NOT_DRAINED = Category(
    "not drained", Severity.UNDECIDED, "never dequeued, but no drain followed", "End the test with a `drain`."
)
NO_VALUE = Category(
    "no value",
    Severity.UNDECIDED,
    "no enqueue was acknowledged and nothing was dequeued, so nothing was tested",
    "Check that enqueues succeed, and are recorded as `ok`.",
)
DUPLICATED = Category("duplicated", Severity.REMARK, "dequeued more often than enqueued")
RECOVERED = Category("recovered", Severity.REMARK, "dequeued after an indeterminate enqueue")


class TotalQueue(Workload):
    """A queue that is drained at the end. Values may repeat."""

    name = "queue"
    updates = ENQUEUE
    queries = DEQUEUE | DRAIN
    tested = "every acknowledged value was dequeued, and every dequeued value was enqueued"
    untested = (
        "the order of the values, the values of an indeterminate drain, and whether an empty queue was really empty; "
        "duplicates are allowed, and equal values are only counted, so a duplicate can hide the loss of an equal value"
    )
    categories = (LOST, UNEXPECTED, MAYBE_LOST, NOT_DRAINED, NO_VALUE, DUPLICATED, RECOVERED)

    def examine(self, operations: Sequence[Operation], initial: Any) -> Iterator[Observation]:
        sources: dict[Hashable, list[Operation | None]] = {}  # None stands for the initial value.
        for value in initial_elements(initial):
            sources.setdefault(value, []).append(None)
        for enqueue in self.attempts(operations):
            if enqueue.argument is None:
                raise ValueError(f"{enqueue.invoked}: {enqueue.function} needs the enqueued value in `value`")
            sources.setdefault(enqueue.argument, []).append(enqueue)
        takes: dict[Hashable, list[Operation]] = {}
        drain = None  # the last one
        answers = self.answers(operations)
        for take in answers:
            drain = take if take.function.lower() in DRAIN else drain
            for value in drained_values(take) if take is drain else {take.result} - {None}:
                takes.setdefault(value, []).append(take)
        if answers and not takes and all(_end(source) == inf for supplied in sources.values() for source in supplied):
            yield Observation(NO_VALUE, answers[-1].result, (answers[-1],))
        for value, taken in takes.items():
            yield from _deliveries(value, sources.get(value, []), taken)
        due = -1 if drain is None else drain.call
        missing: list[tuple[Hashable, Operation | None]] = []
        for value, supplied in sources.items():
            acknowledged = sorted((source for source in supplied if _end(source) < inf), key=_end)
            for source in acknowledged[len(takes.get(value, ())) :]:
                if _end(source) < due:
                    missing.append((value, source))
                else:
                    yield Observation(NOT_DRAINED, value, tuple(filter(None, [source])))
        category = LOST if len(missing) > self._capacity(operations) else MAYBE_LOST
        yield from (Observation(category, value, tuple(filter(None, [drain, source]))) for value, source in missing)

    def _capacity(self, operations: Sequence[Operation]) -> float:
        """Return how many values the indeterminate operations can have taken."""
        functions = [operation.function.lower() for operation in operations if operation.outcome == "info"]
        return sum(inf if function in DRAIN else function in DEQUEUE for function in functions)


def _deliveries(value: Hashable, sources: list[Operation | None], takes: list[Operation]) -> Iterator[Observation]:
    first = min(takes, key=_end)
    if not sources or (sources[0] is not None and sources[0].call > _end(first)):
        yield Observation(UNEXPECTED, value, (first,))
    elif len(takes) > len(sources):
        yield Observation(DUPLICATED, value, (takes[-1], takes[0]))
    elif len(takes) > sum(_end(source) < inf for source in sources):
        yield Observation(RECOVERED, value, (first,))


def _end(operation: Operation | None) -> float:
    if operation is None:
        return -1
    return inf if operation.returned is None else operation.returned
