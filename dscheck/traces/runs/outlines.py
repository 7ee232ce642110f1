"""Finds separately checked files that could be one run, and the locks, keys and terms that they are seen to share.

Only headers and times exclude a run. What files share is a hint, since no list of fields covers all that checks read.
"""

import re
from collections.abc import Callable, Hashable, Iterator, Mapping, Sequence
from itertools import compress

from dscheck.record import record
from dscheck.traces.events.arrays import Marks, np
from dscheck.traces.events.event import Trace
from dscheck.traces.events.history import OPERATION_KINDS, operation_names
from dscheck.traces.events.packed_events import PackedEvents, column_of, kinds_of, marks_of, nodes_in, packed
from dscheck.traces.events.recorded_values import frozen
from dscheck.traces.exclusion.sections import acquires_and_releases
from dscheck.traces.formats.fields import typed
from dscheck.traces.formats.service_logs.key_values import pairs_in, unescaped
from dscheck.traces.formats.time_bases import MINUTE, may_be_a_zone_apart, time_bases_of, time_range
from dscheck.traces.formats.timestamps import DAY, LOCAL, NO_YEAR, SECONDS, may_include_leap_day
from dscheck.traces.histories.models.locks import ACQUIRE
from dscheck.traces.histories.models.transactions import has_micro_operations, steps_in

_Subject = tuple[str, Hashable]  # `lock`, `key` or `term`, and its name or number
_UNNAMED_OBJECT: _Subject = ("key", None)
_NO_TERM: _Subject = ("term", None)
_ANYTHING: _Subject = ("anything", None)
_VERSION_FIELDS = ("version", "dot", "context", "siblings")
_MAY_END_EARLY = re.compile(r"[,;)\]}]")
_MIN_PAUSE = MINUTE  # between two runs


@record
class RunOutline:
    """What is kept of a checked trace, in order to compare it with others after its events are freed.

    Attributes:
        subjects: its locks, keys and terms.
        held: the locks that are still held at its end.
        times: its first and last timestamp in nanoseconds; None unless all events have one, on one scale.
        period: the nanoseconds after which its timestamps repeat; 0 if they never do.
        is_dated: its timestamps are dates or Unix times, and not counted from the start of the run.
    """

    nodes: frozenset[str]
    subjects: frozenset[_Subject]
    held: frozenset[_Subject]
    times: tuple[int, int] | None
    scale: str
    period: int
    is_dated: bool
    has_header: bool


def outline_of(trace: Trace, words: Mapping[str, str]) -> RunOutline | None:
    """Return the outline of a trace, or None if no other file can continue it. Jepsen writes whole histories."""
    if trace.format.startswith("jepsen"):
        return None
    events = packed(trace.events)
    is_versioned = marks_of(events, "key") & np.any([marks_of(events, name) for name in _VERSION_FIELDS], axis=0)
    is_operation = kinds_of(events, OPERATION_KINDS)
    keys = set(_distinct(events, "key", is_operation | is_versioned))
    if has_micro_operations(events, by_results=True):
        keys.update(key for value in _distinct(events, "value", is_operation) for _, key, _ in steps_in(value))
    # A text log has the number 1 where JSON has "1".
    subjects: set[_Subject] = {
        ("key", frozen(typed("key", _bare(key))) if isinstance(key, str) else key) for key in keys
    }
    if not ACQUIRE.isdisjoint(map(str.lower, operation_names(events, words))):  # The keys may name locks.
        subjects.update(("lock", _bare(str(key))) for key in keys if key is not None)
    if (roles := marks_of(events, "role")).any():  # A role without a term belongs to that of an earlier event.
        subjects.update(
            ("term", term) for term in compress(column_of(events, "term"), roles | marks_of(events, "term"))
        )
    if trace.claims:
        subjects.add(_NO_TERM)
    holds: dict[tuple[str | None, str], bool | None] = {}
    if marks_of(events, "holds").any():
        uses = map(events.__getitem__, acquires_and_releases(trace))
        holds = {(event.lock, event.node): event.holds for event in uses}
        subjects.update(("lock", lock and _bare(lock)) for lock, _ in holds)
    bases = time_bases_of(trace).values()
    scales = {base.scale for base in bases}
    times = time_range(trace) if len(scales) == 1 and marks_of(events, "time").all() else None
    if times is not None:  # A service may run for long without an event.
        extent = [*times, *(time for time, scale in trace.edges.times if scale in scales)]
        times = (min(extent), max(extent))
    return RunOutline(
        frozenset(nodes_in(events)),
        frozenset(subjects),
        frozenset(("lock", lock and _bare(lock)) for (lock, _), is_held in holds.items() if is_held),
        times,
        min(scales, default=""),
        max((base.period for base in bases), default=0),
        is_dated=bool(scales - {"", SECONDS}),
        has_header=trace.has_header,
    )


def _distinct(events: PackedEvents, field: str, chosen: Marks) -> Iterator[Hashable]:
    """Yield each `key` or `value` of the chosen events."""
    return (frozen(events.decoded(code)) for code in np.unique(events.codes(field)[chosen]).tolist())


def _bare(name: str) -> str:
    """Return a name as a text log without quotes would give it, however often it was escaped."""
    if "\\" in name:
        name = unescaped(re.sub(r"\\+", r"\\", name))
    if _MAY_END_EARLY.search(name) and " " not in name and not name.startswith(("'", '"')):
        name = next(pairs_in(f"lock={name}"))[1] or name
    name = name.rstrip(".,;:")
    return str(typed("lock", name.lower() if name in ("True", "False") else name))


def possible_runs(outlines: Sequence[RunOutline]) -> Iterator[tuple[list[int], str]]:
    """Yield the indices of each group of traces that could be one run, and one thing that they share."""
    for group in linked_groups(outlines, _shared_subjects):
        links = (_shared_subjects(outlines[group[0]], outlines[other]) for other in group[1:])
        yield group, _describe(min(next(filter(None, links)), key=str))


def linked_groups(
    outlines: Sequence[RunOutline], link: Callable[[RunOutline, RunOutline], object]
) -> Iterator[list[int]]:
    """Yield the sorted indices of each group of several traces that `link` connects."""
    remaining = list(range(len(outlines)))
    while remaining:
        group = [remaining.pop(0)]
        for member in group:  # the list grows
            links = {other: link(outlines[member], outlines[other]) for other in remaining}
            group += [other for other in remaining if links[other]]
            remaining = [other for other in remaining if not links[other]]
        if len(group) > 1:
            yield sorted(group)


def may_be_one_run(one: RunOutline, other: RunOutline) -> bool:
    """Return whether neither their headers nor a pause separates two traces, whatever their events record."""
    return bool(_unless_separated(one, other, frozenset({_ANYTHING})))


def have_unnamed_objects(outlines: Sequence[RunOutline]) -> bool:
    """Return whether several traces have operations without a key."""
    return sum(_UNNAMED_OBJECT in outline.subjects for outline in outlines) > 1


def _shared_subjects(one: RunOutline, other: RunOutline) -> frozenset[_Subject]:
    """Return what two traces share, unless they cannot be one run."""
    shared = one.subjects & other.subjects
    both = (one.subjects, other.subjects)
    if any(_NO_TERM in subjects for subjects in both) and all("term" in dict(subjects) for subjects in both):
        shared |= {_NO_TERM}  # roles without a term may belong to any term of the other
    are_whole = (one.has_header and other.has_header) or not one.nodes.isdisjoint(other.nodes)
    if are_whole and not (one.is_dated and other.is_dated):
        shared -= {_UNNAMED_OBJECT}  # nothing suggests that it is the same object
    return _unless_separated(one, other, shared)


def _unless_separated(one: RunOutline, other: RunOutline, shared: frozenset[_Subject]) -> frozenset[_Subject]:
    """Return those of the shared subjects that the headers and times allow to belong to one run."""
    has_same_node = not one.nodes.isdisjoint(other.nodes)
    if one.has_header and other.has_header and has_same_node:
        return frozenset()  # each header begins an execution of that node
    if one.times is None or other.times is None or one.scale != other.scale:
        return shared
    (first, (start, end)), (_, (next_start, next_end)) = sorted(
        ((one, one.times), (other, other.times)), key=lambda pair: pair[1]
    )
    pause = next_start - end - (DAY if NO_YEAR in one.scale and may_include_leap_day(end, next_start) else 0)
    if period := max(one.period, other.period):
        # Midnight may lie between them. A year without a number may be a day shorter than the period.
        pause = min(pause, period - (DAY if period > DAY else 0) - (next_end - start))
    # Hosts log at different moments, so only a pause that is long for these logs separates two runs.
    if pause <= max(_MIN_PAUSE, end - start, next_end - next_start):
        return shared
    if has_same_node:
        return frozenset()
    # The pause says nothing if the hosts may be in different zones, or count from their own start.
    is_shifted = one.scale.startswith(LOCAL) and may_be_a_zone_apart((start, end), (next_start, next_end))
    return shared if is_shifted or not one.is_dated else shared & first.held


def _describe(subject: _Subject) -> str:
    noun, name = subject
    if name is None:
        return "operations without a key" if noun == "key" else "roles without a term"
    return f"{noun} {name}"
