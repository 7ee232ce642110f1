"""Orders the events of nodes that write to one file, such as the hosts of a syslog, by its lines where times tie."""

from collections.abc import Mapping
from dataclasses import replace

from dscheck.traces.account import Assumption, AssumptionKind
from dscheck.traces.causality.whole_seconds import times_along_lines
from dscheck.traces.events.arrays import np
from dscheck.traces.events.event import Event, TimeBase, Trace
from dscheck.traces.events.packed_events import ABSENT, marks_of, packed

BY_LINES = Assumption(
    AssumptionKind.ORDER, "Where timestamps do not order two nodes of one file, the order of its lines is assumed."
)
OWN_NODE = "@node"  # in `Event.other`, the node of an event that is ordered as one of its file


def in_order_of_lines(trace: Trace, logs: Mapping[tuple[str, str], str]) -> Trace | None:
    """Return a trace in which the nodes of each log are one, or None if that adds no order or would lose some.

    Args:
        logs: as `RuleReader.shared_outputs`.
    """
    has_clocks = trace.header.skew or trace.edges.numbered or marks_of(trace.events, "vector").any()
    if has_clocks or len({(log, node) for (_, node), log in logs.items()}) == len(set(logs.values())):
        return None
    if len({base.scale for base in trace.time_bases.values()}) > 1:
        return None

    def in_its_log(event: Event) -> Event:
        log = logs.get((event.place.file, event.node), event.node)
        return replace(event, node=log, other={**event.other, "node": event.node, OWN_NODE: event.node})

    _, own_node = packed(trace.events).nodes()
    events = packed(trace.events).mapped(in_its_log)
    names, node = events.nodes()
    for code in (code for code, name in enumerate(names) if name in logs.values()):
        members = np.flatnonzero(node == code)
        times = events.numbers("time")[members]
        times = times[np.maximum.accumulate(np.where(times == ABSENT, 0, np.arange(len(times))))]
        times = times_along_lines(trace, members, times)
        latest: dict[int, int] = {}  # A node keeps the order of its lines, even if its clock steps back.
        for at, (writer, time) in enumerate(zip(own_node[members].tolist(), times.tolist(), strict=True)):
            times[at] = latest[writer] = max(time, latest.get(writer, time))
        events.numbers("seq")[members[np.argsort(times, kind="stable")]] = np.arange(1, len(members) + 1)
    bases = dict(trace.time_bases)
    for (_, name), log in logs.items():
        if name in trace.time_bases and bases[name].resolution >= bases.get(log, TimeBase()).resolution:
            bases[log] = bases[name]
    bases = {name: bases[name] for name in names if name in bases}
    return replace(trace, events=events, header=replace(trace.header, nodes=names), time_bases=bases)
