"""Shows how a vector clock should follow from the previous one at its node and the one that it received."""

from collections import Counter
from collections.abc import Mapping

from dscheck.traces.causality.columns import Columns
from dscheck.traces.causality.messages import Matching
from dscheck.traces.events.event import Event

_MAX_ENTRIES = 8

_Clock = Mapping[str, int]


def clock_sum(columns: Columns, matching: Matching, row: int, cause: int = -1) -> list[str]:
    """Return indented lines with the clocks from which that of a row derives, their merge, and the logged clock.

    The merge leaves the node's own entry open, since programs tick in several ways.

    Args:
        cause: a row that the clock counts, or -1. It is shown if no send is known.
    """
    event = columns.event(row)
    logged = event.vector or {}
    terms: list[tuple[_Clock, str]] = []
    if row == columns.starts[columns.node[row]]:
        terms.append(({}, "is the initial clock"))
    elif (previous := columns.event(row - 1)).vector is not None:
        terms.append((previous.vector, f"is its previous clock ({previous.place})"))
    merged = None
    send = _send_of(columns, matching, row)
    if send is not None and send.vector is not None:
        if terms:
            before = terms[0][0]
            merged = {node: max(before.get(node, 0), send.vector.get(node, 0)) for node in columns.nodes}
        terms.append((send.vector, f"is the clock of the message from {send.node} ({send.place})"))
    elif cause >= 0 and (other := columns.event(cause)).node != event.node and other.vector is not None:
        terms.append((other.vector, f"is the clock of {other.node} that it counts ({other.place})"))
    if not terms:
        return []
    nodes = _shown_entries(columns, event, merged or terms[-1][0])
    rest = ["…"] if len(nodes) < len(columns.nodes) else []

    def shown(clock: _Clock, open_entry: str | None = None) -> str:
        counts = ["_" if node == open_entry else str(clock.get(node, 0)) for node in nodes]
        return f"[{', '.join(counts + rest)}]"

    lines = [f"{shown(clock)} {meaning}" for clock, meaning in terms]
    if merged is not None:
        lines.append(f"{shown(merged, event.node)} should result: the maximum of each entry, apart from its own")
    lines.append(f"{shown(logged)} is logged; the entries are those of {', '.join(nodes)}")
    if merged is not None and _adds_clocks(event, terms[0][0], terms[1][0]):
        lines.append("that is what adding the two clocks gives, in place of their maximum")
    return [f"  {line}" for line in lines]


def _adds_clocks(event: Event, previous: _Clock, received: _Clock) -> bool:
    """Return whether the clock of an event is the sum of two others after one tick, and that is not their merge."""
    total = Counter(previous) + Counter(received) + Counter([event.node])
    share_an_entry = bool(Counter(previous) & Counter(received))
    return share_an_entry and Counter(event.vector or {}) == total


def _send_of(columns: Columns, matching: Matching, row: int) -> Event | None:
    sends = matching.send_of.sends[matching.send_of.deliveries == columns.index[row]]
    return columns.events[int(sends[0])] if len(sends) else None


def _shown_entries(columns: Columns, event: Event, expected: _Clock) -> list[str]:
    """Return the nodes in the order of the logged clock. Of many, keep its own and those whose entries differ."""
    logged = event.vector or {}
    nodes = list(logged if len(logged) == len(columns.nodes) else columns.nodes)
    ranked = sorted(nodes, key=lambda node: (node != event.node, logged.get(node, 0) == expected.get(node, 0)))
    return [node for node in nodes if node in ranked[:_MAX_ENTRIES]]
