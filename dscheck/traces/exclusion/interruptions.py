"""The kills and restarts that may explain an overlap, as when a node forgets whom it has let in."""

from dscheck.base.wording import listed
from dscheck.traces.causality.columns import once_per_trace
from dscheck.traces.events.event import CRASH, Event, Fact, Trace
from dscheck.traces.events.packed_events import packed
from dscheck.traces.exclusion.sections import Section

_VERBS = {CRASH: "is killed", "recover": "restarts"}
_MAX_CITED = 4


def describe_interruptions(trace: Trace, first: Section, second: Section, lease: int | None = None) -> str:
    """Return a sentence that cites the kills and restarts of two nodes during either section, if there are any.

    It begins with the full stop of the previous sentence, and lacks its own.
    """
    if Fact.PRESUMED_CRASHES in trace.edges.facts:
        return ""
    sections = (first, second)
    nodes = {section.node for section in sections}
    cited = [
        f"{event.node} {_VERBS[str(event.action)]} ({event.place})"
        for event in _kills_and_restarts(trace)
        if event.node in nodes and any(_is_during(trace, event, section, lease) for section in sections)
    ]
    return f". In that time, {listed(cited, _MAX_CITED)}" if cited else ""


@once_per_trace
def _kills_and_restarts(trace: Trace) -> list[Event]:
    events = packed(trace.events)
    marks = events.map_rows(lambda row: row.action in _VERBS, bool)
    return list(events.events_at(marks.nonzero()[0].tolist()))


def _is_during(trace: Trace, event: Event, section: Section, lease: int | None) -> bool:
    start = None if section.start is None else trace.events[section.start].time
    has_expired = lease is not None and start is not None and event.time is not None and event.time > start + lease
    if has_expired:
        return False
    has_begun = section.start is None or _is_logged_by(trace.events[section.start], event)
    return has_begun and (section.end is None or _is_logged_by(event, trace.events[section.end]))


def _is_logged_by(first: Event, second: Event) -> bool:
    """Return whether the log shows the first event no later than the second."""
    if first.node == second.node:
        return first.seq <= second.seq
    if first.time is not None and second.time is not None:
        return first.time <= second.time
    return first.place.file == second.place.file and first.place.line <= second.place.line
