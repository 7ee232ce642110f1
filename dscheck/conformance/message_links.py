"""The links between recorded sends and the deliveries that have their ids.

Both ends of a link get the same ticket, which `message_tags` attaches to a message of the spec. Like a register, a
ticket is reused after its last use, so that the steps of a long trace still repeat and share their cached successors.
"""

from collections import defaultdict, deque
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from heapq import heappop, heappush
from itertools import count

from dscheck.conformance.constraints import Link, Ticket
from dscheck.conformance.event_classes import EventClasses
from dscheck.model_checking.engines.recordable_steps import Actor
from dscheck.traces.causality.messages import SendOf

# The index of a send, or the id if it does not single out one; and the receiver.
_Key = tuple[int | str, Actor]
_Pair = tuple[str, Actor]  # a sending node and a receiver
Precedes = Callable[[int, int], bool]
_WITHOUT_TICKETS = Link(())


class MessageLinks:
    """The message ids of the validated events, which are identified by index.

    Attributes:
        linked: the deliveries whose id a validated send has.
        has_unsent: some delivery has an id that no validated send has.
    """

    def __init__(
        self, classes: EventClasses, chosen: Sequence[int], actors: Mapping[str, Actor], send_of: SendOf
    ) -> None:
        """Link the `chosen` events, which must be in program order."""
        kinds, ids, nodes = map(classes.column, ("kind", "msg", "node"))
        self._nodes = nodes
        self._sends = sends = {at: ids[at] for at in chosen if kinds[at] == "send" and ids[at] is not None}
        sent_ids = set(sends.values())
        only_send = dict(zip(send_of.deliveries.tolist(), send_of.sends.tolist(), strict=True))
        deliveries = [at for at in chosen if kinds[at] == "recv" and ids[at] is not None]
        self._keys: dict[int, _Key] = {
            at: (send if (send := only_send.get(at, -1)) in sends else ids[at], actors[nodes[at]])
            for at in deliveries
            if ids[at] in sent_ids
        }
        self._unsent = {at: _WITHOUT_TICKETS for at in deliveries if at not in self._keys}
        for copies in _copies(classes, self._unsent):
            self._unsent.update({at: Link((), at == copies[-1], str(copies[0])) for at in copies})
        last = dict(zip(self._keys.values(), self._keys, strict=True))
        self._last_deliveries = set(last.values())
        self._receivers: dict[int | str, tuple[_Key, ...]] = {}
        for key in last:
            self._receivers[key[0]] = (*self._receivers[key[0]], key) if key[0] in self._receivers else (key,)
        self.linked = self._keys.keys()
        self.has_unsent = bool(self._unsent)

    def is_certain(self, index: int) -> bool:
        """Return whether an event is a delivery of exactly one validated send, which the known order puts first."""
        return index in self._keys and isinstance(self._keys[index][0], int)

    @property
    def constrain(self) -> bool:
        """Whether the ids restrict which message some delivery may consume."""
        return bool(self._keys or (self._unsent and self._sends)) or any(link.repeats for link in self._unsent.values())

    def of_steps(
        self, steps: Iterable[int], groups: Mapping[int, Sequence[int]], precedes: Precedes
    ) -> dict[int, tuple[Link | None, ...]]:
        """Return the links of the events of each step that has any.

        Args:
            steps: the first event of each step, in an order that extends `precedes`.
            groups: the events of each step.
            precedes: whether the search always matches one step before another.
        """
        links: dict[int, tuple[Link | None, ...]] = {}
        if not self.constrain:
            return links
        tickets = _Tickets(precedes)
        sends, keys = self._sends, self._keys
        for step in steps:
            own: tuple[Link | None, ...] = ()
            for index in groups[step]:
                if index in sends:
                    own += (self._of_send(index, step, tickets),)
                elif index in keys:
                    is_last = index in self._last_deliveries
                    own += (
                        Link(((keys[index][1], tickets.of_delivery(keys[index], step, is_last=is_last)),), is_last),
                    )
                else:
                    own += (self._unsent.get(index),)
            if any(own):
                links[step] = own
        return links

    def _of_send(self, index: int, step: int, tickets: "_Tickets") -> Link | None:
        keys: Sequence[_Key] = self._receivers.get(index, ())
        if self._sends[index] in self._receivers:
            keys = [*keys, *(key for key in self._receivers[self._sends[index]] if not tickets.has_expired(key, step))]
        if keys:
            return Link(tuple([(key[1], tickets.of_send(key, self._nodes[index], step)) for key in keys]))
        return _WITHOUT_TICKETS if self.has_unsent else None


def _copies(classes: EventClasses, deliveries: Collection[int]) -> Iterator[list[int]]:
    """Yield the groups of several deliveries of one id at one node. Different senders may use the same id."""
    if len(deliveries) < 2:
        return
    ids, nodes, peers = map(classes.column, ("msg", "node", "peer"))
    senders: dict[tuple[str, str], set[str]] = {}
    for at in deliveries:
        if peers[at] is not None:
            senders.setdefault((ids[at], nodes[at]), set()).add(peers[at])
    groups: dict[tuple[str, str, str | None], list[int]] = {}
    for at in deliveries:
        is_shared = len(senders.get((ids[at], nodes[at]), ())) > 1
        if peers[at] is not None or not is_shared:
            groups.setdefault((ids[at], nodes[at], peers[at] if is_shared else None), []).append(at)
    yield from (group for group in groups.values() if len(group) > 1)


class _Tickets:
    """Allocates the lowest free ticket of each pair of sender and receiver. An id with several sends is its own."""

    def __init__(self, precedes: Precedes) -> None:
        self._precedes = precedes
        self._numbers = count()
        self._in_use: dict[_Key, tuple[int, _Pair]] = {}
        self._expired: dict[_Key, int] = {}
        self._free: defaultdict[_Pair, list[int]] = defaultdict(list)  # heaps
        # A released ticket is free only for the sends that follow the step which released it.
        self._released: defaultdict[_Pair, deque[tuple[int, int]]] = defaultdict(deque)

    def of_send(self, key: _Key, sender: str, step: int) -> Ticket:
        source, receiver = key
        if isinstance(source, str):
            return source
        free, released = self._free[sender, receiver], self._released[sender, receiver]
        while released and self._precedes(released[0][1], step):
            heappush(free, released.popleft()[0])
        ticket = heappop(free) if free else next(self._numbers)
        self._in_use[key] = ticket, (sender, receiver)
        return ticket

    def of_delivery(self, key: _Key, step: int, *, is_last: bool) -> Ticket:
        if isinstance(source := key[0], str):
            if is_last:
                self._expired[key] = step
            return source
        if key not in self._in_use:  # A delivery that comes before its send gets a ticket that no message has.
            return next(self._numbers)
        ticket, pair = self._in_use[key]
        if is_last:
            del self._in_use[key]
            self._released[pair].append((ticket, step))
        return ticket

    def has_expired(self, key: _Key, step: int) -> bool:
        return key in self._expired and self._precedes(self._expired[key], step)
