"""Finds the runs of a system whose nodes each append to a log of their own, once a delimiter has split those logs.

    n1.log            n2.log
    n1 starts         n2 starts          the first run
    n1 leads term 1
    n1 starts         n2 starts          the second run
                      n2 leads term 1

If the nodes have restarted at different moments, this would separate events that conflict. So all logs must have
equally many parts, parts of one name must have one position, and no line of a run may be out of order with an event
of another.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from itertools import pairwise
from typing import NamedTuple

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.traces.events.event import Trace
from dscheck.traces.events.packed_events import nodes_in
from dscheck.traces.events.reported_faults import writers_by_fields
from dscheck.traces.events.suites import Suite
from dscheck.traces.logs.runs import Part
from dscheck.traces.logs.syntax.service_logs.log_lines import FILE
from dscheck.traces.logs.syntax.times.time_bases import time_range

_REPEATED = lazy_pattern(r", line \d+\)\Z")  # ends a title that its file has had before


def own_nodes(trace: Trace) -> Sequence[str]:
    """Return the nodes that write to a file. A script's `node=n1 action=crash` is no line of n1."""
    nodes = nodes_in(trace.events)
    if not trace.node_logs:
        return nodes
    writers = writers_by_fields(trace)
    return [node for node in nodes if node in writers]


def nodes_of(parts: Iterable[Part]) -> set[str]:
    """Return the nodes that write some parts."""
    return {node for part in parts for node in own_nodes(part.trace)}


def has_node_or_time(part: Part) -> bool:
    """Return whether more than the name of its file shows that a part may belong to a run of several files."""
    trace = part.trace
    is_named_by_file = FILE in trace.edges.guessed_nodes.values()
    return not (trace.events and is_named_by_file) or time_range(trace) is not None


def side_by_side(parts: Sequence[Part]) -> dict[int, list[Part]]:
    """Return the parts of each run by its number; none unless the logs are of different nodes, and are split alike.

    The lines before the first delimiter are run 0. A log without events joins every run, with its doubts.
    """
    by_file: defaultdict[str, list[Part]] = defaultdict(list)
    runs: defaultdict[int, list[Part]] = defaultdict(list)
    quiet = []
    suites: dict[str, Suite] = {}
    for part in parts:
        suite = part.trace.edges.suite
        if suite is None and not part.trace.events:
            quiet.append(part)
        elif suite is None or part.trace.files or any(one.members for one in suite.possible_runs):
            return {}
        else:
            suites[part.file] = suite
            by_file[part.file].append(part)
            runs[suite.parts.index(part.trace.name) + 1 if part.trace.name in suite.parts else 0].append(part)
    nodes = [node for own in by_file.values() for node in nodes_of(own)]
    ordered = dict(sorted(runs.items()))
    if not _are_split_alike(suites) or len(nodes) > len(set(nodes)) or not follow_each_other(ordered.values()):
        return {}
    return {number: [*own, *quiet] for number, own in ordered.items()}


def _are_split_alike(suites: Mapping[str, Suite]) -> bool:
    """Return whether the files have equally many parts, and a title such as `seed 2` has one position in all."""
    titles = [[name.removeprefix(file) for name in suite.parts] for file, suite in suites.items()]
    positions = {(title, at) for own in titles for at, title in enumerate(own) if not _REPEATED.search(title)}
    return len(set(map(len, titles))) == 1 and len(positions) == len(dict(positions))


def follow_each_other(runs: Iterable[Sequence[Part]]) -> bool:
    """Return whether each run ends before the next begins. Times that start again in each log say nothing."""
    spans = [{part.file: span for part in run if (span := _span_of(part.trace))} for run in runs]
    pairs = list(pairwise(filter(None, spans)))
    goes_back = [
        later[file].first_event < earlier[file].last_event
        for earlier, later in pairs
        for file in earlier.keys() & later
    ]
    if goes_back and all(goes_back):
        return True
    return all(_precedes(earlier.values(), later.values()) for earlier, later in pairs)


class _Span(NamedTuple):
    """The times of a part, in nanoseconds."""

    first_line: int
    first_event: int
    last_event: int
    last_line: int


def _span_of(trace: Trace) -> _Span | None:
    events = time_range(trace)
    before, after = trace.edges.margins
    return _Span(events[0] - before, *events, events[1] + after) if events else None


def _precedes(earlier: Collection[_Span], later: Collection[_Span]) -> bool:
    """Lines without events may overlap, since a delimiter need not be the very first line of a start."""
    ends_before_starts = max(one.last_event for one in earlier) <= min(one.first_line for one in later)
    return ends_before_starts and max(one.last_line for one in earlier) <= min(one.first_event for one in later)
