"""Says which lines a named mapping takes for the end of a leadership, where there are no terms.

No expression can tell every quotation from a program's own message, and a false end hides the overlap that follows it.
"""

from collections.abc import Iterator

from dscheck.traces.events.event import Trace
from dscheck.traces.events.packed_events import column_of
from dscheck.traces.events.role_names import is_leader
from dscheck.wording import listed

_MAX_LISTED = 10


def ending_notes(trace: Trace) -> Iterator[str]:
    """Yield notes on each role that follows a leader's, and on the signs of life that such a role cancels."""
    leading: dict[str, dict[object, int]] = {}  # by node and group, the position of the leader's last role
    last_alive: dict[str, int] = {}
    ends: list[int] = []
    cancelled: list[int] = []
    columns = (column_of(trace.events, name) for name in ("node", "role", "group"))
    for at, (node, role, group) in enumerate(zip(*columns, strict=True)):
        led = leading.setdefault(node, {})
        if role is None:
            last_alive[node] = at
        elif is_leader(role):
            led[group] = at
        elif ended := [led.pop(name) for name in list(led) if name == group or None in (name, group)]:
            ends.append(at)
            if role != "resigned" and last_alive.get(node, 0) > min(ended):
                cancelled.append(last_alive[node])
    if trace.skipped and any(leading.values()):
        yield "Skipped lines are assumed to be no signs of life of a leader."
    exception = "concern another election or only quote another program"
    for positions, assumption in (
        (ends, f"These lines are read as the end of a leadership, which is wrong if they {exception}"),
        (
            cancelled,
            "A leader is assumed to have stopped leading before these lines, although it logs its next role later",
        ),
    ):
        if positions:
            yield f"{assumption}: {listed((trace.events[at].place for at in positions), _MAX_LISTED)}."
