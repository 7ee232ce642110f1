"""Matching of deliveries with sends by message id."""

from collections.abc import Hashable, Iterator, Mapping, Sequence
from functools import cached_property

from dscheck.record import record
from dscheck.traces.arrays import Numbers, np
from dscheck.traces.event import Event
from dscheck.traces.packed_events import PackedEvents, kinds_of, packed


class SendOf(Mapping[int, int]):
    """Maps the indices of deliveries to those of sends. Vectorized checks use the two parallel arrays instead."""

    def __init__(self, deliveries: Numbers, sends: Numbers) -> None:
        self.deliveries = deliveries
        self.sends = sends

    @staticmethod
    def of(pairs: Mapping[int, int]) -> "SendOf":
        """Convert a mapping."""
        return SendOf(np.fromiter(pairs, np.int64, len(pairs)), np.fromiter(pairs.values(), np.int64, len(pairs)))

    def followed_by(self, other: "SendOf") -> "SendOf":
        """Return the concatenation with the pairs of other deliveries."""
        if not other:
            return self
        return SendOf(np.concatenate([self.deliveries, other.deliveries]), np.concatenate([self.sends, other.sends]))

    def selected(self, positions: Numbers) -> "SendOf":
        """Return the pairs at some positions."""
        return SendOf(self.deliveries[positions], self.sends[positions])

    @cached_property
    def _pairs(self) -> dict[int, int]:
        return dict(zip(self.deliveries.tolist(), self.sends.tolist(), strict=True))

    def __getitem__(self, delivery: int) -> int:
        return self._pairs[delivery]

    def __contains__(self, delivery: object) -> bool:
        return delivery in self._pairs

    def __iter__(self) -> Iterator[int]:
        return iter(self._pairs)

    def __len__(self) -> int:
        return len(self.deliveries)


@record
class Matching:
    """The messages of a trace. Events are identified by index.

    Attributes:
        send_of: the send of each delivery that has exactly one candidate.
        unsent: deliveries without a send.
        ambiguous: deliveries with several candidates. The value is the earliest if all are at one node, else
            None.
        unreceived: sends without a delivery.
        repeated: pairs of sends with the same id and destination.
        again: pairs of deliveries of one message at one node.
    """

    send_of: SendOf
    unsent: tuple[int, ...]
    ambiguous: dict[int, int | None]
    unreceived: tuple[int, ...]
    repeated: tuple[tuple[int, int], ...]
    again: tuple[tuple[int, int], ...]

    def edges(self) -> SendOf:
        """Return, for each delivery, a send that certainly happened before it."""
        earliest = {receipt: send for receipt, send in self.ambiguous.items() if send is not None}
        return self.send_of.followed_by(SendOf.of(earliest))


_Values = Sequence[Hashable] | Mapping[int, Hashable]


@record
class _Endpoints:
    """The sends and deliveries of a trace, and their fields by event index, as strings or interned codes."""

    sends: list[int]
    receipts: list[int]
    msg: _Values
    node: _Values
    peer: _Values  # None where it is not recorded
    seq: Sequence[int] | Mapping[int, int]


def matched_messages(events: Sequence[Event]) -> Matching:
    """Match deliveries with sends.

    One send may have several receivers (multicast). Sends that share an id are distinguished by their peers.
    """
    return _matched_by_number(packed(events))


def _matched_by_number(events: PackedEvents) -> Matching:
    """Match packed events, with a vectorized fast path for ids that have at most one send and one delivery."""
    msg, peers, peer = events.messages()
    names, node = events.nodes()
    seq = events.numbers("seq")
    sends = np.flatnonzero(kinds_of(events, ("send",)) & (msg >= 0))
    receipts = np.flatnonzero(kinds_of(events, ("recv",)) & (msg >= 0))
    ids = int(msg.max(initial=-1)) + 1
    sent = np.bincount(msg[sends], minlength=ids)
    got = np.bincount(msg[receipts], minlength=ids)
    simple = (sent <= 1) & (got <= 1)
    send_of_id = np.full(ids, -1)
    send_of_id[msg[sends]] = sends
    one = receipts[simple[msg[receipts]]]
    its_send = send_of_id[msg[one]]
    some_sends = sends[~simple[msg[sends]]].tolist()
    some_receipts = receipts[~simple[msg[receipts]]].tolist()
    number = {name: at for at, name in enumerate(names)}
    ends = (*some_sends, *some_receipts)
    other = _matched(
        _Endpoints(
            some_sends,
            some_receipts,
            {at: int(msg[at]) for at in ends},
            {at: int(node[at]) for at in ends},
            {at: None if (name := peers[int(peer[at])]) is None else number.get(name, name) for at in ends},
            {at: int(seq[at]) for at in ends},
        )
    )
    send_of = SendOf(one[its_send >= 0], its_send[its_send >= 0]).followed_by(other.send_of)
    alone = sends[simple[msg[sends]] & (got[msg[sends]] == 0)].tolist()
    return Matching(
        send_of=send_of.selected(np.argsort(send_of.deliveries)) if other.send_of else send_of,
        unsent=tuple(sorted([*one[its_send < 0].tolist(), *other.unsent])),
        ambiguous=other.ambiguous,
        unreceived=_by_message((*alone, *other.unreceived), msg, sends),
        repeated=other.repeated,
        again=other.again,
    )


def _by_message(indices: tuple[int, ...], msg: Numbers, sends: Numbers) -> tuple[int, ...]:
    """Sort sends by the first occurrence of their message id."""
    if not indices:
        return ()
    first = np.full(int(msg.max(initial=-1)) + 1, len(msg))
    np.minimum.at(first, msg[sends], sends)
    return tuple(sorted(indices, key=lambda index: (int(first[msg[index]]), index)))


def _matched(ends: _Endpoints) -> Matching:
    msg = ends.msg
    node = ends.node
    peer = ends.peer
    sends: dict[Hashable, int] = {}  # the first send of each id
    several: dict[Hashable, list[int]] = {}  # all sends of the ids that have several
    for index in ends.sends:
        sent = sends.setdefault(msg[index], index)
        if sent != index:
            several.setdefault(msg[index], [sent]).append(index)
    send_of: dict[int, int] = {}
    unsent: list[int] = []
    ambiguous: dict[int, int | None] = {}
    again: list[tuple[int, int]] = []
    received: set[int] = set()
    heard: dict[Hashable, int] = {}  # the first delivery of each id
    first: dict[tuple[Hashable, Hashable, Hashable], int] = {}  # only for ids with several deliveries
    for index in ends.receipts:
        earlier = heard.setdefault(msg[index], index)
        if earlier != index:
            first.setdefault((msg[earlier], node[earlier], peer[earlier]), earlier)
            before = first.setdefault((msg[index], node[index], peer[index]), index)
            if before != index:
                again.append((before, index))
        if msg[index] in several:
            candidates = _narrowed(ends, several[msg[index]], index)
            received.update(candidates)
            if len(candidates) > 1:
                one_node = len({node[send] for send in candidates}) == 1
                ambiguous[index] = min(candidates, key=lambda send: (ends.seq[send], send)) if one_node else None
        else:
            candidates = [sends[msg[index]]] if msg[index] in sends else []
            received.update(candidates)
        if not candidates:
            unsent.append(index)
        elif len(candidates) == 1:
            send_of[index] = candidates[0]
    everything = (send for message, sent in sends.items() for send in several.get(message, (sent,)))
    return Matching(
        send_of=SendOf.of(send_of),
        unsent=tuple(unsent),
        ambiguous=ambiguous,
        unreceived=tuple(index for index in everything if index not in received),
        repeated=tuple(_repeated(ends, sorted(several.values()))),
        again=tuple(again),
    )


def _narrowed(ends: _Endpoints, candidates: list[int], receipt: int) -> list[int]:
    """Return the candidate sends whose node and peer agree with a delivery."""
    to_it = [send for send in candidates if ends.peer[send] in {None, ends.node[receipt]}]
    if ends.peer[receipt] is not None:
        to_it = [send for send in to_it if ends.node[send] == ends.peer[receipt]]
    return to_it


def _repeated(ends: _Endpoints, several: list[list[int]]) -> list[tuple[int, int]]:
    pairs = []
    for same_id in several:
        first: dict[tuple[Hashable, Hashable], int] = {}
        for send in same_id:
            key = (ends.node[send], ends.peer[send])
            if key in first:
                pairs.append((first[key], send))
            first.setdefault(key, send)
    return pairs
