"""Finds where one node behaves like two.

A node cannot conflict with itself, so two processes that were taken for one node can hide a violation:

    host=h1 pid=7 lock=L hold=true
    host=h1 pid=8 lock=L hold=true

With `host` as the node, `h1` merely acquires its lock again. Such a pair of events is a *contested claim*. It is the
evidence on which the run is checked again with finer nodes, here one for each `pid`.
"""

from collections import Counter, defaultdict
from collections.abc import Collection, Iterator

from dscheck.traces.causality.columns import columns_of
from dscheck.traces.events.event import Trace
from dscheck.traces.events.packed_events import at_nodes, packed
from dscheck.traces.events.role_names import is_leader


def contested_claims(trace: Trace, nodes: Collection[str]) -> Iterator[tuple[int, int]]:
    """Yield the positions of two events of one of some nodes that could be the claims of two rivals.

    The node acquires a lock that it holds, leads a term twice, or logs a role while it leads without a term.
    """
    events = packed(trace.events)
    order = columns_of(trace).index
    leading_roles = {role for role in events.distinct("role") if role is not None and is_leader(role) is not False}
    roles = events.map_rows(lambda row: row.role in leading_roles, bool)
    if (roles & ~events.marks("term")).any():  # Only then do the other roles matter.
        roles = events.marks("role")
    is_claim = at_nodes(events, frozenset(nodes)) & (roles | events.marks("holds"))
    claims = order[is_claim[order]]
    columns = (events.column_at(name, claims) for name in ("node", "role", "term", "lock", "holds"))
    led: dict[tuple[str, int | None], int] = {}  # for a node and a term, the latest event in which it leads
    held: defaultdict[str, dict[str | None, int]] = defaultdict(dict)  # for a node, the open acquire of each lock
    for at, node, role, term, lock, holds in zip(claims.tolist(), *columns, strict=True):
        if role is not None and (node, None) in led:
            yield led[node, None], at
        elif role in leading_roles and (node, term) in led:
            yield led[node, term], at
        if role in leading_roles:
            led[node, term] = at
        if holds is None:
            continue
        acquires = held[node]
        if holds:
            earlier = acquires.pop(lock, None)  # Reinserting it keeps the latest acquire last.
            acquires[lock] = at
            if earlier is not None:
                yield earlier, at
        elif lock:
            acquires.pop(lock, None)
        elif acquires:
            acquires.popitem()  # A release without a name ends the latest hold.


def contested_nodes(trace: Trace) -> list[str]:
    """Return the guessed nodes in which one process may hide the leadership or the lock of another.

    This test spares reading all lines of a log whose processes merely restart.
    """
    counts = Counter(node for node, _ in trace.edges.processes)
    shared = {node for node in trace.edges.guessed_nodes if counts[node] > 1}
    if not shared:
        return []
    return sorted({trace.events[later].node for _, later in contested_claims(trace, shared)})


def resumes_a_term(trace: Trace) -> bool:
    """Return whether some node leads a term again after it has followed in between, which no single process does."""
    events = packed(trace.events)
    order = columns_of(trace).index
    claims = order[(events.marks("role") & events.marks("term"))[order]]
    latest: dict[tuple[str, str | None], tuple[str, int]] = {}
    led: set[tuple[str, str | None, int]] = set()
    columns = (events.column_at(name, claims) for name in ("node", "group", "role", "term"))
    for node, group, role, term in zip(*columns, strict=True):
        if latest.get((node, group)) != (role, term) and is_leader(role):
            if (node, group, term) in led:
                return True
            led.add((node, group, term))
        latest[node, group] = role, term
    return False
