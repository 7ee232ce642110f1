"""Finds the node that a peer stands for. A program that calls itself `0` may well write `to P0`."""

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.traces.causality.messages import BROADCAST_PEERS
from dscheck.traces.events.event import Trace
from dscheck.traces.events.packed_events import nodes_in, packed

_NUMBERED = lazy_pattern(r"\D*(\d+)")


def resolved_peers(trace: Trace) -> list[str | None]:
    """Return the peer of each event as the name of a node.

    A send to an unknown peer gets None, as a broadcast does. A delivery keeps an unknown sender, whose log may be
    missing, unless no sender is known: the trace then names its peers in another way, as by their ports.
    """
    events = packed(trace.events)
    peers = events.column("peer")
    kinds = events.column("kind")
    known = _nodes_by_peer(trace, set(peers) - {None, *BROADCAST_PEERS})
    knows_senders = any(kind == "recv" and peer in known for kind, peer in set(zip(kinds, peers, strict=True)))
    return [
        known.get(peer, peer if knows_senders and kind == "recv" else None)
        for kind, peer in zip(kinds, peers, strict=True)
    ]


def _nodes_by_peer(trace: Trace, peers: set[str]) -> dict[str, str]:
    nodes = nodes_in(trace.events)
    by_name = {node.lower(): node for node in nodes} | {node: node for node in nodes}
    known = {peer: by_name[name] for peer in peers for name in (peer.lower(), peer) if name in by_name}
    by_number = {int(found[1]): node for node in nodes if (found := _NUMBERED.fullmatch(node))}
    numbers = {peer: int(found[1]) for peer in peers - known.keys() if (found := _NUMBERED.fullmatch(peer))}
    if known or len(by_number) < len(nodes) or not by_number.keys() >= set(numbers.values()):
        return known
    guessed = {peer: by_number[number] for peer, number in numbers.items()}
    # A node that seems to write to itself shows that the numbers are shifted, as indices from 0 are for P1, P2, ….
    is_shifted = any(guessed.get(row.peer or "") == row.node for row in packed(trace.events).rows())
    return {} if is_shifted else guessed
