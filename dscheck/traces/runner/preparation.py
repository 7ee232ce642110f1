"""Prepares a trace for the checks: applies the clock options, and finds locks and roles among the variables."""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from dataclasses import replace
from itertools import islice
from typing import Any

from dscheck.traces.causality.columns import columns_of, once_per_trace
from dscheck.traces.causality.happens_before import NoOrder
from dscheck.traces.causality.known_order import KnownOrder, known_order
from dscheck.traces.causality.time_intervals import truncated_clocks
from dscheck.traces.checks.elections import group_of, has_falling_term, is_leader, meaning_of
from dscheck.traces.durations import NANOSECONDS, has_unit, in_unit
from dscheck.traces.errors import TraceError
from dscheck.traces.events.arrays import Marks
from dscheck.traces.events.event import EVERYWHERE, GROUP_SYNONYMS, NETWORK, REPORTED_LEADER, Event, Trace
from dscheck.traces.events.packed_events import CHECKED_VARIABLES, marks_of, nodes_in, of_other_nodes, packed
from dscheck.traces.events.recorded_values import plain
from dscheck.traces.formats.header_fields import header_value, header_with_field
from dscheck.traces.formats.readers import itf
from dscheck.traces.options import VerifyOptions
from dscheck.traces.time_formatting import EPOCH_SECONDS

_Variable = tuple[str, str, Any]  # its owner, name and value
_GROUPS = ("group", *GROUP_SYNONYMS)


def with_clock_options(trace: Trace, options: VerifyOptions) -> Trace:
    """Override the clock, delay and lease bounds of the header. The time unit is refined if a duration needs it.

    Raises:
        TraceError: a timestamp is too large for the finer unit.
    """
    durations = options.durations()
    with_units = [duration for duration in durations.values() if has_unit(duration)]
    if _unit_may_be_wrong(trace, has_options=bool(with_units)):
        note = "Timestamps are read as nanoseconds. For another unit, pass --time-unit, or set `clock.unit`."
        trace = replace(trace, notes=(*trace.notes, note))
    if trace.has_header and (given := options.reading.times.unit) not in (None, trace.header.unit):
        note = f"The unit {given} is not used, because the header declares {trace.header.unit}."
        trace = replace(trace, notes=(*trace.notes, note))
    exact_units = [
        unit
        for unit, size in NANOSECONDS.items()
        if size <= NANOSECONDS[trace.header.unit]
        and all(in_unit(duration, unit).denominator == 1 for duration in with_units)
    ]
    unit = exact_units[-1]
    factor = NANOSECONDS[trace.header.unit] // NANOSECONDS[unit]
    header = trace.header
    bases = truncated_clocks(trace)
    declared = {
        "skew": header.skew,
        "delay_min": header.delay_min,
        "delay_max": header.delay_max,
        "lease": header_value(header, "lease"),
    }
    bounds = {name: value for name, value in declared.items() if value is not None} | durations
    changes: dict[str, Any] = {name: int(in_unit(value, header.unit) * factor) for name, value in bounds.items()}
    changes["unit"] = unit
    if "lease" in changes:
        header = header_with_field(header, "lease", changes.pop("lease"))
    if options.drift_ppm is not None:
        changes["drift_ppm"] = options.drift_ppm
    trace = replace(trace, header=replace(header, **changes))
    if factor == 1:
        return trace
    bases = {node: replace(base, resolution=base.resolution * factor) for node, base in bases.items()}
    return _map_events(replace(trace, time_bases=bases), lambda event: _rescale(event, factor))


def _unit_may_be_wrong(trace: Trace, *, has_options: bool) -> bool:
    """Whether durations depend on the default unit, and the timestamps do not confirm it by being dates.

    A header may mean nanoseconds, so its durations count only if the timestamps are dates in another unit.
    """
    header = trace.header
    timed = marks_of(trace.events, "time")
    if header.unit != "ns" or not timed.any():
        return False
    time = trace.events[int(timed.argmax())].time or 0
    if has_options:
        return time // NANOSECONDS["s"] not in EPOCH_SECONDS
    has_durations = any((header.skew, header.delay_min, header.delay_max, header_value(header, "lease")))
    return has_durations and any(time // per_second in EPOCH_SECONDS for per_second in (1, 10**3, 10**6))


def _rescale(event: Event, factor: int) -> Event:
    if abs(event.time or 0) * factor >= 1 << 63:
        message = f"the timestamp {event.time} is too large for the precision of the given durations"
        raise TraceError(event.place, message, "check the time unit of the trace, or give coarser durations")
    return replace(
        event,
        time=None if event.time is None else event.time * factor,
        time_error=None if event.time_error is None else event.time_error * factor,
        hybrid=None if event.hybrid is None else (event.hybrid[0] * factor, event.hybrid[1]),
    )


def with_promoted_variables(trace: Trace, words: Mapping[str, str]) -> Trace:
    """Read variables named `lock`, `hold`, `role`, `term` and `reported_leader` as the event fields of those names.

    This is where `TraceRecorder.event` puts them. The caller leaves a trace with a spec alone, because its variables
    mean what the spec says. A variable that cannot be read like the others prevents an acceptance if it may show a
    leader or a holder, and otherwise gets a note.

    Args:
        words: replacement names for roles, by their recorded names in lower case.
    """
    nodes = {*trace.header.nodes, *nodes_in(trace.events)}
    if trace.format == itf.NAME and nodes == {EVERYWHERE}:  # Only conformance can check such states.
        return trace
    unread: dict[str, str] = {}  # the first example of each variable

    def add_unread(variables: Iterable[_Variable], where: str) -> None:
        for owner, name, value in variables:
            if name not in unread and _may_conflict(name, value, words):
                unread[name] = f"The variable `{name}` of {owner} {where} is not checked."

    names: set[str] = set()
    unreadable: dict[str, Event] = {}  # the first event for each variable
    for index in (marks_of(trace.events, "variables") | marks_of(trace.events, "before")).nonzero()[0].tolist():
        event = trace.events[index]
        add_unread(_unread_variables(event, nodes, words), f"at {event.place}")
        for name in ("term", REPORTED_LEADER):
            if name not in unread and event.before.get(name) is not None:
                unread[name] = f"The variable `{name}` in `vars_before` at {event.place} is not checked."
        for name, value in _checked_variables(event).items():
            if value is None:
                unreadable.setdefault(name, event)
            elif _is_promoted(event, name):
                names.add(name)
        if _has_reported_leader(event):
            names.add(REPORTED_LEADER)
        names.update(_group_variables(event))
    if names:
        promoted = _map_events(trace, _promoted)
        # Terms without roles would make the result unknown, so they are read only if they show a violation.
        if names - {"term", *_GROUPS} or marks_of(trace.events, "role").any() or has_falling_term(promoted):
            listed = ", ".join(f"`{name}`" for name in (*CHECKED_VARIABLES, REPORTED_LEADER, *_GROUPS) if name in names)
            trace = replace(promoted, notes=(*trace.notes, f"These variables are read as event fields: {listed}."))
    recorded = {name for name, field in CHECKED_VARIABLES.items() if marks_of(trace.events, field).any()}
    add_unread(_of_anyone(trace.header.initial, recorded - {"lock"}), "in the header's `init`")
    invalid = {
        name: f"The variable `{name}` at {event.place} is not a valid `{name}`, so it is not checked."
        for name, event in unreadable.items()
    }
    notes = [text for name, text in invalid.items() if name not in recorded]
    notes += [unread[name] for name in ("term", "lock") if name in unread and name in recorded]
    notes += [unread[REPORTED_LEADER]] if REPORTED_LEADER in unread and "role" in recorded else []
    doubts = [f"{text} Correct it." for name, text in invalid.items() if name in recorded]
    claims = [text for name, text in unread.items() if name in ("role", "hold")]
    doubts += [f"{claim} Record it in the fields of an event of that node." for claim in claims[:1]]
    doubts += (
        *islice(_unexplained_holders(trace, reads_variables=True), 1),
        *islice(_unexplained_leaders(trace, words), 1),
    )
    if not notes and not doubts:
        return trace
    return replace(trace, notes=(*trace.notes, *notes), unparsed=(*trace.unparsed, *doubts))


def with_observed_holders(trace: Trace) -> Trace:
    """Keep a trace with a spec from being accepted if only the fields of an observation show a holder."""
    doubts = tuple(islice(_unexplained_holders(trace, reads_variables=False), 1))
    return replace(trace, unparsed=(*trace.unparsed, *doubts)) if doubts else trace


def _of_anyone(variables: Mapping[str, Any], names: Iterable[str]) -> Iterator[_Variable]:
    """Yield the qualified variables of a global state, and those with some names, which stand for all nodes."""
    yield from of_other_nodes(variables)
    yield from (("the nodes", name, variables.get(name)) for name in sorted(names))


def _unread_variables(event: Event, nodes: Collection[str], words: Mapping[str, str]) -> Iterator[_Variable]:
    """Yield the variables that are qualified, or that a field of the event denies."""
    for variables in (event.variables, event.before):
        if event.node == EVERYWHERE:
            yield from _of_anyone(variables, ("role", "hold", "term"))
        else:  # Other owners may be part of the node's own state, such as the sender of a request.
            yield from (found for found in of_other_nodes(variables) if found[0] in nodes or event.node == NETWORK)
    for name, field in CHECKED_VARIABLES.items():
        value, own = event.variables.get(name), getattr(event, field)
        is_shown = own is None or (name == "role" and _may_conflict(name, own, words))
        if not is_shown and _field_value(name, plain(value)) != own:
            yield event.node, name, value
    if event.other.get(REPORTED_LEADER) not in (None, reported := event.variables.get(REPORTED_LEADER)):
        yield event.node, REPORTED_LEADER, reported


def _may_conflict(name: str, recorded: Any, words: Mapping[str, str]) -> bool:
    """Whether the value of a variable can be part of a violation. That of a follower or a free lock cannot."""
    value = _field_value(name, plain(recorded))
    if name == "role" and value:
        return is_leader(meaning_of(str(value), words)) is not False
    return value is not None if name == "term" else bool(value)


def _checked_variables(event: Event) -> dict[str, str | int | None]:
    """Return the variables that stand for a field which the event lacks. The value is None if it is not valid there."""
    if event.node == EVERYWHERE:
        return {}
    return {
        name: _field_value(name, plain(event.variables[name]))
        for name, field in CHECKED_VARIABLES.items()
        if event.variables.get(name) is not None and getattr(event, field) is None
    }


def _is_promoted(event: Event, name: str) -> bool:
    """Whether a variable becomes a field. An observation shows a role, but neither acquires nor releases a lock."""
    return name in ("role", "term") or not event.other.get("observes")


def _has_reported_leader(event: Event) -> bool:
    return event.variables.get(REPORTED_LEADER) is not None and event.other.get(REPORTED_LEADER) is None


def _group_variables(event: Event) -> dict[str, Any]:
    """Return the variables that name the group of a role or term which is a variable too."""
    found = {name: plain(event.variables[name]) for name in _GROUPS if event.variables.get(name) is not None}
    is_needed = found and group_of(event)[0] is None and _checked_variables(event).keys() & {"role", "term"}
    return found if is_needed else {}


def _promoted(event: Event) -> Event:
    values = _checked_variables(event)
    changes: dict[str, Any] = {CHECKED_VARIABLES[name]: values[name] for name in values if _is_promoted(event, name)}
    other = _group_variables(event)
    if _has_reported_leader(event):
        other[REPORTED_LEADER] = plain(event.variables[REPORTED_LEADER])
    if other:
        changes |= {"other": {**event.other, **other}, "group": other.get("group", event.group)}
    return replace(event, **changes)


def _in_program_order(trace: Trace, chosen: Marks) -> list[int]:
    index = columns_of(trace).index
    indices: list[int] = index[chosen[index]].tolist()
    return indices


def _unexplained_holders(trace: Trace, *, reads_variables: bool) -> Iterator[str]:
    """Yield a sentence for each observation of a lock that its node has not acquired, or whose lease has expired."""
    holds = marks_of(trace.events, "holds")
    observations = packed(trace.events).with_other_fields(("observes",))
    shows = observations & holds
    if reads_variables:
        shows |= ((observations | holds) & marks_of(trace.events, "variables")) | marks_of(trace.events, "before")
    if not shows.any():
        return
    lease = header_value(trace.header, "lease")
    held: dict[str, dict[str | int | None, int]] = {}  # the last acquire, by node and lock

    def doubts(at: int, event: Event, values: Mapping[str, Any], released: str | None = None) -> Iterator[str]:
        lock = _field_value("lock", plain(values.get("lock"))) or event.lock
        if not _field_value("hold", plain(values.get("hold"))) or (released is not None and lock == released):
            return
        since = [start for name, start in held[event.node].items() if lock in (None, name)]
        subject = f"{event.node} is observed with a lock"
        if not since:
            yield f"{subject} without an acquire ({event.place}). Record the acquire."
        elif lease is not None and all(_elapsed(trace, start, at) > lease for start in since):
            yield f"{subject} beyond its lease ({event.place}). Record each renewal."

    for at in _in_program_order(trace, holds | shows):
        event = trace.events[at]
        locks = held.setdefault(event.node, {})
        observes = event.other.get("observes")
        if reads_variables:  # A release itself shows that its lock was held before it.
            yield from doubts(at, event, event.before, event.lock if event.holds is False and not observes else None)
        if observes:
            yield from doubts(at, event, {"hold": event.holds})
        elif event.holds:
            locks[event.lock] = at
        elif event.holds is not None:
            locks.pop(event.lock, None)
        if reads_variables:
            yield from doubts(at, event, event.variables)


def _unexplained_leaders(trace: Trace, words: Mapping[str, str]) -> Iterator[str]:
    """Yield a sentence for each leader in `vars_before` that no role of its node accounts for."""
    has_before = marks_of(trace.events, "before")
    if not has_before.any():
        return
    roles: dict[tuple[str, str | None], str] = {}  # by node and group
    for at in _in_program_order(trace, marks_of(trace.events, "role") | has_before):
        event = trace.events[at]
        member = event.node, group_of(event)[0]
        keeps_term = event.term is not None and event.before.get("term", event.term) == event.term
        known = (roles.get(member), event.role if keeps_term else None)
        if _may_conflict("role", event.before.get("role"), words) and not any(
            _may_conflict("role", role, words) for role in known
        ):
            yield f"{event.node} leads only by `vars_before` ({event.place}). Record when it became the leader."
        if event.role is not None:
            roles[member] = event.role


@once_per_trace
def _order_by_timestamps(trace: Trace) -> KnownOrder | NoOrder:
    return known_order(replace(trace, header=replace(trace.header, order="per-node")))


def _elapsed(trace: Trace, start: int, end: int) -> int:
    """Return the time between two events of a node. One without a timestamp lies between its causes and effects."""
    begins, ends = trace.events[start].time, trace.events[end].time
    if begins is not None and ends is not None:
        return ends - begins
    order = _order_by_timestamps(trace)
    if not isinstance(order, KnownOrder) or order.times is None:
        return 0
    row = order.columns.row
    return int(order.times.earliest[row[end]]) - int(order.times.latest[row[start]])


def _field_value(name: str, value: Any) -> str | int | None:
    if isinstance(value, float) and value.is_integer():
        value = int(value)
    if not isinstance(value, str | int):
        return None
    text = str(value).strip()
    if name == "hold":
        return {"true": True, "1": True, "false": False, "0": False}.get(text.lower())
    if name == "term":
        return int(text) if text.removeprefix("-").isdecimal() else None
    return str(value) if name == "lock" else text


def _map_events(trace: Trace, change: Callable[[Event], Event]) -> Trace:
    return replace(trace, events=packed(trace.events).mapped(change))
