"""The set workload: reads may be stale, but the last one must have every element that was known to be there.

Lost, stale and unread elements are defined as in `jepsen.checker/set-full`, and unexpected ones as in
`jepsen.checker/set`. An element whose add failed, or began only after it was read, is unexpected too.
"""

from collections import Counter
from collections.abc import Hashable, Iterator, Sequence
from math import inf
from typing import Any

from dscheck.traces.events.history import Operation
from dscheck.traces.histories.models.containers import READ, SET_ADD
from dscheck.traces.histories.models.object_type import invalid_result
from dscheck.traces.histories.workloads.workload import (
    NOT_CONVERGED,
    Category,
    Observation,
    Severity,
    Workload,
    initial_elements,
)

LOST = Category("lost", Severity.VIOLATION, "acknowledged or read before a final read began, but missing from it")
UNEXPECTED = Category("unexpected", Severity.VIOLATION, "read, although no add can have supplied it")
DUPLICATED = Category("duplicated", Severity.VIOLATION, "more than once in one read")
NOTHING_READ = Category(
    "no element", Severity.UNDECIDED, "the last read is empty", "End the test with a read, after some adds succeeded."
)
NEVER_READ = Category("never read", Severity.REMARK, "not tested, because no read began after it was acknowledged")
STALE = Category("stale", Severity.REMARK, "missing from a read that began after it was acknowledged or read")
RECOVERED = Category("recovered", Severity.REMARK, "read after an indeterminate add")


class EventualSet(Workload):
    """A set to which elements are added, and which is read as a whole."""

    name = "set"
    updates = SET_ADD | {"append"}  # The entries of a log form a set too.
    queries = READ
    tested = "the last read has every element that was acknowledged or read before it, and no read has an invented one"
    untested = "whether earlier reads are up to date, which linearizability requires"
    categories = (LOST, UNEXPECTED, DUPLICATED, NOT_CONVERGED, NOTHING_READ, NEVER_READ, STALE, RECOVERED)

    def examine(self, operations: Sequence[Operation], initial: Any) -> Iterator[Observation]:
        reads = self.answers(operations)
        possible_from = dict.fromkeys(initial_elements(initial), -1)
        known: dict[Hashable, tuple[int, tuple[Operation, ...]]] = dict.fromkeys(possible_from, (-1, ()))
        for add in self.attempts(operations):
            possible_from.setdefault(add.argument, add.call)
            if add.returned is not None and add.returned < known.get(add.argument, (inf,))[0]:
                known[add.argument] = add.returned, (add,)
        acknowledged = set(known)
        seen: set[Hashable] = set()
        for end, read in sorted((read.returned or 0, read) for read in reads):
            listed = _elements(read)
            if len(set(listed)) < len(listed):
                yield from (Observation(DUPLICATED, one, (read,)) for one, uses in Counter(listed).items() if uses > 1)
            for element in [element for element in listed if element not in seen]:
                seen.add(element)
                if possible_from.get(element, inf) > end:
                    yield Observation(UNEXPECTED, element, (read,))
                    continue
                if element not in acknowledged:
                    yield Observation(RECOVERED, element, (read,))
                if end < known.get(element, (inf,))[0]:
                    known[element] = end, (read,)
        if reads:
            yield from _absences(reads, known)


def _absences(
    reads: Sequence[Operation], known: dict[Hashable, tuple[int, tuple[Operation, ...]]]
) -> Iterator[Observation]:
    """Report the elements that reads lack, given the position and the operation from which each is known."""
    last = reads[-1]
    final = set(_elements(last))
    if not final:
        yield Observation(NOTHING_READ, last.result, (last,))
    overlapping = [read for read in reads[:-1] if (read.returned or 0) > last.call]
    disputed = {element for read in overlapping for element in _elements(read)}
    waiting = []
    for element, (position, proof) in known.items():
        if element in final:
            waiting.append(element)
        elif position < last.call:
            yield Observation(LOST, element, (last, *proof), needs_last_read=element in disputed and not last.is_final)
        else:
            yield Observation(NEVER_READ, element, (last, *proof))
    for read in (read for read in reads[:-1] if read.is_final or (read.returned or 0) > last.call):
        for element in set(waiting).difference(_elements(read)):
            if known[element][0] < read.call:
                yield Observation(LOST if read.is_final else NOT_CONVERGED, element, (read, *known[element][1]))
    waiting.sort(key=lambda element: known[element][0], reverse=True)
    due: set[Hashable] = set()  # Each of these was in the previous read, so the work is linear in the input.
    for read in reads:
        while waiting and known[waiting[-1]][0] < read.call:
            due.add(waiting.pop())
        stale = due.difference(_elements(read))
        due -= stale
        yield from (Observation(STALE, element, (read, *known[element][1])) for element in stale)


def _elements(read: Operation) -> tuple[Hashable, ...]:
    if not isinstance(read.result, tuple | frozenset | None):
        raise invalid_result(read, "a set is read as a list of its elements")
    return tuple(read.result or ())
