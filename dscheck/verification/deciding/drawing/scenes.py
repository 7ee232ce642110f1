"""Selects the events that a diagram shows, and the messages between them.

A rejection that blames line 7 of a long trace gets that event, the send of the message that it receives, and the two
events of its node on either side.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import field, replace
from itertools import islice
from typing import TYPE_CHECKING, NamedTuple, cast

from dscheck.base.record import record
from dscheck.results.spacetime import Diagram
from dscheck.traces.causality.broadcasts import with_countable_vectors
from dscheck.traces.causality.columns import columns_of
from dscheck.traces.causality.logged_messages import Messages
from dscheck.traces.events.arrays import np
from dscheck.traces.events.event import Event, Trace
from dscheck.traces.events.packed_events import kinds_of, packed
from dscheck.traces.finding import TraceFinding, is_of_rule, working_data

if TYPE_CHECKING:
    from dscheck.conformance.explaining.matched_run import MatchedMessage, MatchedRun

MAX_EVENTS = 30
MAX_OVERVIEW_EVENTS = 200  # keeps the diagram of a long accepted trace small
_AROUND = 2  # events of the same node to show before and after each core event

type Events = Mapping[int, Event]  # by position, in ascending order; each is built from the columns only once


@record
class Scene:
    """What a diagram shows of a trace. Events are given by their positions in it.

    Attributes:
        events: those that are drawn.
        messages: the sends and deliveries among them that ids or clocks link.
        blamed: the note on each event that is highlighted, such as `line 7: earlier acquire`.
        run: an execution of a spec, which adds its variables and the `matched` messages.
        matched: the messages of that run whose sends are known.
    """

    trace: Trace
    events: Events
    messages: Sequence[tuple[int, int]]
    blamed: Mapping[int, str] = field(default_factory=dict)
    run: MatchedRun | None = None
    matched: Sequence[MatchedMessage] = ()

    @property
    def is_overview(self) -> bool:
        """Whether it shows a range of the run, and no violation."""
        return not self.blamed


class Drawing(NamedTuple):
    """A diagram without a title, and the words that say which part of the run it shows."""

    diagram: Diagram
    extent: str


def blamed_events(trace: Trace, finding: TraceFinding) -> dict[int, str]:
    """Return the positions of the events that a finding names, each with its note. Its first witness comes first."""
    witnesses = (*finding.events, *finding.core)
    roles = {witness.place: "" for witness in witnesses}
    roles |= {witness.place: witness.role for witness in witnesses if witness.role}
    is_at_line = np.isin(packed(trace.events).lines(), [place.line for place in roles])
    at_lines = _unpacked(trace, np.flatnonzero(is_at_line).tolist())
    places = {at: event.place for at, event in at_lines.items() if event.place in roles}
    notes = {}
    for at in sorted(places, key=lambda at: places[at] != witnesses[0].place)[:MAX_EVENTS]:
        place = places[at]
        if is_of_rule(finding) and trace.files:  # The witnesses of a rule may come from several files.
            notes[at] = f"{place}: {roles[place]}"
        else:
            notes[at] = f"line {place.line}: {roles[place]}".removesuffix(": ")
    return notes


def scene_of_finding(trace: Trace, finding: TraceFinding) -> Scene | None:
    """Select the events of a finding, the other ends of their messages, and their neighbours; None if it names none."""
    blamed = blamed_events(trace, finding)
    if not blamed:
        return None
    run = _run_of(finding, trace, blamed)
    matched = [one for one in run.messages() if one.start is not None] if run else []
    if run is not None and len(trace.events) <= MAX_EVENTS:
        events = _unpacked(trace, range(len(trace.events)))
    else:
        pairs = [(one.start, one.end) for one in matched if one.start is not None and one.end is not None]
        events = _with_context(trace, list(blamed), pairs)
    if is_of_rule(finding):  # Its witnesses quote the fields that it reads.
        labels = {witness.place: witness.text for witness in (*finding.events, *finding.core)}
        for at in blamed:
            event = events[at]
            events[at] = replace(event, action=labels[event.place].removeprefix(f"{event.node} "))
    return Scene(trace, events, list(_messages(events)), blamed, run, matched)


def overview_of(trace: Trace, line: int) -> Scene:
    """Select the first events from a line onwards."""
    later = (at for at, event in enumerate(trace.events) if event.place.line >= line)
    events = _unpacked(trace, islice(later, MAX_OVERVIEW_EVENTS))
    return Scene(trace, events, list(_messages(events)) or list(_inferred_messages(events)))


def _run_of(finding: TraceFinding, trace: Trace, core: Iterable[int]) -> MatchedRun | None:
    """Return the execution behind a rejection by a spec, if that has numbered the events as `trace` does."""
    run = cast("MatchedRun | None", working_data(finding).matched_run)
    if run is None or len(run.events) != len(trace.events):
        return None
    return run if all(run.events[at].place == trace.events[at].place for at in core) else None


def _unpacked(trace: Trace, positions: Iterable[int]) -> dict[int, Event]:
    return {at: trace.events[at] for at in sorted(positions)}


def _with_context(trace: Trace, core: list[int], matched: Sequence[tuple[int, int]]) -> dict[int, Event]:
    """Select the core, then the other ends of its messages, then its neighbours, up to the size limit.

    Args:
        matched: the sends and deliveries that a spec has paired. Those of the neighbours come last.
    """

    def other_ends(positions: Collection[int]) -> list[int]:
        return [at for pair in matched if pair[0] in positions or pair[1] in positions for at in pair]

    columns = columns_of(trace)
    ids = {trace.events[at].msg for at in core} - {None}
    ends = np.flatnonzero(columns.events.messages_among(ids))[: 2 * MAX_EVENTS].tolist()
    neighbours = [
        int(columns.index[other])
        for distance in range(1, _AROUND + 1)
        for row in columns.row[core].tolist()
        for other in (row - distance, row + distance)
        if 0 <= other < len(columns.index) and columns.node[other] == columns.node[row]
    ]
    wanted = (*core, *ends, *other_ends(set(core)), *neighbours, *other_ends(set(neighbours)))
    return _unpacked(trace, list(dict.fromkeys(wanted))[:MAX_EVENTS])


def with_certain_messages(trace: Trace) -> Trace:
    """Give an id to each message whose send is certain, and to no other, so that a diagram draws no false arrow.

    In a log, the names of messages need not be ids.
    """
    trace = with_countable_vectors(trace)
    events = packed(trace.events)
    if not kinds_of(events, ("recv",)).any():
        return trace
    channels = Messages(trace).channels
    receives = channels.only(channels.sent == 1).receives
    sends = channels.nth_sends(receives.channels).tolist()
    logged = events.column("msg")
    names = {send: logged[receive] for send, receive in zip(sends, receives.events.tolist(), strict=True)}
    counts = Counter(names.values())
    ids: list[str | None] = [None] * len(events)
    for number, (send, name) in enumerate(sorted(names.items()), 1):
        ids[send] = name if name and counts[name] == 1 else f"{name or 'message'} {number}"
    for send, receive in zip(sends, receives.events.tolist(), strict=True):
        ids[receive] = ids[send]
    return replace(trace, events=events.changed(msg=ids))


def _messages(chosen: Events) -> Iterator[tuple[int, int]]:
    sends = {chosen[at].msg: at for at in sorted(chosen, reverse=True) if chosen[at].kind == "send"}
    for at in chosen:
        event = chosen[at]
        if event.kind == "recv" and event.msg is not None and event.msg in sends:
            yield sends[event.msg], at


def _inferred_messages(chosen: Events) -> Iterator[tuple[int, int]]:
    """Infer messages from vector clocks: an event receives from the latest events that are new in its clock."""
    clocks = {at: clock for at in chosen if (clock := chosen[at].vector) is not None}
    stamped = {(chosen[at].node, clock.get(chosen[at].node, 0)): at for at, clock in clocks.items()}
    known: dict[str, Mapping[str, int]] = {}
    for (node, _), at in sorted(stamped.items()):
        before = known.get(node, {})
        known[node] = clocks[at]
        news = [
            (other, count)
            for other, count in clocks[at].items()
            if other != node and count > before.get(other, 0) and (other, count) in stamped
        ]
        for other, count in news:
            if not any(entry[0] != other and clocks[stamped[entry]].get(other, 0) >= count for entry in news):
                yield stamped[other, count], at
