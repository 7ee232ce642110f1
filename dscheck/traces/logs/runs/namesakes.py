"""Finds writers that were named inconsistently because each file of a run was read alone.

For example, two exports each have a pod `db-0`, but in different namespaces. Both pods then got the name `db-0`.
"""

from collections.abc import Iterator, Sequence

from dscheck.traces.events.event import Place, Trace
from dscheck.traces.logs.syntax.origins import WRITER, Namesakes, ScopedName, continues_process


def writers_in(traces: Sequence[Trace]) -> frozenset[ScopedName]:
    """Return the writers that labels name in some traces."""
    return frozenset(writer for writer, given, _ in _namings(traces) if given)


def misnamed_writers(traces: Sequence[Trace]) -> Iterator[tuple[Place, str]]:
    """Yield the location and the problem wherever two writers have one name, or one writer has two."""
    named = writers_in(traces)
    together = Namesakes(named)
    # A writer has its `given` name from one file, and would have its `proper` name if all files were read together.
    by_given: dict[str, tuple[str, Place]] = {}
    by_proper: dict[str, tuple[str, Place]] = {}
    for writer, given, place in _namings(traces):
        if not given:
            if continues_process(writer, named):
                yield place, f"was read apart from the other records of process {writer.process}"
            continue
        proper = together.distinct(writer)
        other, where = by_given.setdefault(given, (proper, place))
        if other != proper:
            yield place, f"was read apart from {where}, so {proper} and {other} are both named {given}"
        other, where = by_proper.setdefault(proper, (given, place))
        if other != given:
            yield place, f"was read apart from {where}, so one writer is named both {given} and {other}"


def _namings(traces: Sequence[Trace]) -> Iterator[tuple[ScopedName, str, Place]]:
    for trace in traces:
        for (noun, naming), (given, place) in trace.spellings.items():
            if noun == WRITER:
                yield naming[0], given, place
        yield from _namings(trace.companions)
