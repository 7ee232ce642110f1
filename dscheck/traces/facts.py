"""Records the facts of a trace, and renders each as a note. Code tests `trace.edges.facts`, never the note."""

from dataclasses import replace

from dscheck.traces.account import EVERY_SUBJECT, Assumption, AssumptionKind, Subject
from dscheck.traces.events.event import Fact, Trace

# The kind, the text and the subjects of the note on each fact. `{unit}` is the unit of the trace.
_NOTES: dict[Fact, tuple[AssumptionKind, str, frozenset[Subject]]] = {
    Fact.NEWEST_FIRST: (
        AssumptionKind.ORDER,
        "the newest line is first, since the timestamps never increase",
        EVERY_SUBJECT,
    ),
    Fact.SORTED: (AssumptionKind.ORDER, "The events are sorted by timestamp.", frozenset()),
    Fact.SEQ_AGAINST_TIMES: (
        AssumptionKind.ORDER,
        "`seq` gives the order of a node where its timestamps disagree",
        EVERY_SUBJECT,
    ),
    Fact.OPERATIONS_SORTED: (
        AssumptionKind.CLOCKS,
        "all operations are timed by one clock, since they are sorted by timestamp",
        frozenset({Subject.OPERATIONS}),
    ),
    Fact.CLOCKS_RESTART: (
        AssumptionKind.CLOCKS,
        "vector clocks restart in another file, so only messages determine the order",
        frozenset({Subject.MESSAGES}),
    ),
    Fact.AS_NANOSECONDS: (
        AssumptionKind.READING,
        "timestamps are nanoseconds (for another unit, pass --time-unit)",
        frozenset({Subject.TIMES}),
    ),
    Fact.UNIT_GUESSED: (AssumptionKind.READING, "Timestamps are read as Unix time in {unit}.", frozenset()),
}


def with_facts(trace: Trace, *facts: Fact) -> Trace:
    """Add the facts that a trace lacks, and their notes."""
    added = [fact for fact in dict.fromkeys(facts) if fact not in trace.edges.facts]
    if not added:
        return trace
    edges = replace(trace.edges, facts=trace.edges.facts.union(added))
    return replace(trace, edges=edges, notes=(*trace.notes, *(_note(trace, fact) for fact in added)))


def without_fact(trace: Trace, fact: Fact) -> Trace:
    """Withdraw a fact and its note."""
    notes = tuple(filter(_note(trace, fact).__ne__, trace.notes))
    return replace(trace, edges=replace(trace.edges, facts=trace.edges.facts - {fact}), notes=notes)


def _note(trace: Trace, fact: Fact) -> Assumption:
    kind, text, subjects = _NOTES[fact]
    return Assumption(kind, text.format(unit=trace.header.unit), subjects)
