"""The links between recorded sends and the deliveries that have their ids.

Both ends of a link get the same ticket, which `message_tags` attaches to a message of the spec. Like a register, a
ticket is reused after its last use, so that the steps of a long trace still repeat and share their cached successors.

A delivery with an id is of one of three kinds:

- *Certain:* exactly one validated send can be its origin. Both get a numbered ticket.
- *Ambiguous:* the id does not single out one send, as when a retry repeats it. The id itself is the ticket, and each
  send with that id has it until the last such delivery.
- *Unsent:* no validated send has the id, so the delivery may only consume a message without a ticket.
"""

from collections import defaultdict, deque
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from heapq import heappop, heappush
from itertools import count
from typing import NamedTuple

from dscheck.conformance.constraints import Link, Ticket
from dscheck.conformance.event_classes import EventClasses
from dscheck.model_checking.engines.recordable_steps import Actor
from dscheck.traces.causality.messages import SendOf

_Pair = tuple[str, Actor]  # a sending node and a receiver
Precedes = Callable[[int, int], bool]
_WITHOUT_TICKETS = Link(())


class _Route(NamedTuple):
    """The way of a message to one receiver. It names either the send or, if that is ambiguous, the id.

    Attributes:
        send: the index of the only send that can be the origin.
        shared_id: the id, if it does not single out a send.
    """

    receiver: Actor
    send: int | None = None
    shared_id: str | None = None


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
        self._send_ids: dict[int, str] = {at: ids[at] for at in chosen if kinds[at] == "send" and ids[at] is not None}
        deliveries = [at for at in chosen if kinds[at] == "recv" and ids[at] is not None]
        self._routes = _routes_of(classes, deliveries, self._send_ids, actors, send_of)
        self._unsent = _unsent_links(classes, [at for at in deliveries if at not in self._routes])
        self._last_delivery = {route: at for at, route in self._routes.items()}
        self._routes_of_send: dict[int, list[_Route]] = {}
        self._routes_of_id: dict[str, list[_Route]] = {}
        for route in self._last_delivery:
            if route.send is not None:
                self._routes_of_send.setdefault(route.send, []).append(route)
            elif route.shared_id is not None:
                self._routes_of_id.setdefault(route.shared_id, []).append(route)
        self.linked = self._routes.keys()
        self.has_unsent = bool(self._unsent)

    def is_certain(self, index: int) -> bool:
        """Return whether an event is a delivery of exactly one validated send, which the known order puts first."""
        return index in self._routes and self._routes[index].send is not None

    @property
    def constrain(self) -> bool:
        """Whether the ids restrict which message some delivery may consume."""
        if self._routes or (self._unsent and self._send_ids):
            return True
        return any(link.repeats for link in self._unsent.values())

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
        for step in steps:
            own: list[Link | None] = []
            for index in groups[step]:
                if index in self._send_ids:
                    own.append(self._of_send(index, step, tickets))
                elif index in self._routes:
                    own.append(self._of_delivery(index, step, tickets))
                else:
                    own.append(self._unsent.get(index))
            if any(own):
                links[step] = tuple(own)
        return links

    def _of_send(self, index: int, step: int, tickets: _Tickets) -> Link | None:
        """Return a link with one ticket for each receiver of a delivery that may come from this send."""
        routes = self._routes_of_send.get(index, [])
        if ambiguous := self._routes_of_id.get(self._send_ids[index]):
            routes = routes + [route for route in ambiguous if not tickets.has_expired(route, step)]
        if not routes:
            return _WITHOUT_TICKETS if self.has_unsent else None
        sender = self._nodes[index]
        return Link(tuple([(route.receiver, tickets.of_send(route, sender, step)) for route in routes]))

    def _of_delivery(self, index: int, step: int, tickets: _Tickets) -> Link:
        route = self._routes[index]
        is_last = self._last_delivery[route] == index
        ticket = tickets.of_delivery(route, step, is_last=is_last)
        return Link(((route.receiver, ticket),), is_last)


def _routes_of(
    classes: EventClasses,
    deliveries: Iterable[int],
    send_ids: Mapping[int, str],
    actors: Mapping[str, Actor],
    send_of: SendOf,
) -> dict[int, _Route]:
    """Return the route of each certain or ambiguous delivery. `send_ids` has the id of each validated send."""
    ids, nodes = map(classes.column, ("msg", "node"))
    sent_ids = set(send_ids.values())
    only_send = dict(zip(send_of.deliveries.tolist(), send_of.sends.tolist(), strict=True))
    routes = {}
    for at in deliveries:
        if ids[at] not in sent_ids:
            continue
        receiver = actors[nodes[at]]
        send = only_send.get(at)
        routes[at] = _Route(receiver, send) if send in send_ids else _Route(receiver, shared_id=ids[at])
    return routes


def _unsent_links(classes: EventClasses, deliveries: Collection[int]) -> dict[int, Link]:
    """Return the links of deliveries without a validated send. The copies of one message refer to the first."""
    links = dict.fromkeys(deliveries, _WITHOUT_TICKETS)
    for copies in _copies(classes, deliveries):
        for at in copies:
            links[at] = Link((), at == copies[-1], str(copies[0]))
    return links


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
        self._in_use: dict[_Route, tuple[int, _Pair]] = {}
        self._expired: dict[_Route, int] = {}  # the step of the last delivery of an ambiguous route
        self._free: defaultdict[_Pair, list[int]] = defaultdict(list)  # heaps
        # A released ticket is free only for the sends that follow the step which released it.
        self._released: defaultdict[_Pair, deque[tuple[int, int]]] = defaultdict(deque)

    def of_send(self, route: _Route, sender: str, step: int) -> Ticket:
        if route.shared_id is not None:
            return route.shared_id
        pair = sender, route.receiver
        free, released = self._free[pair], self._released[pair]
        while released and self._precedes(released[0][1], step):
            heappush(free, released.popleft()[0])
        ticket = heappop(free) if free else next(self._numbers)
        self._in_use[route] = ticket, pair
        return ticket

    def of_delivery(self, route: _Route, step: int, *, is_last: bool) -> Ticket:
        if route.shared_id is not None:
            if is_last:
                self._expired[route] = step
            return route.shared_id
        if route not in self._in_use:  # A delivery that comes before its send gets a ticket that no message has.
            return next(self._numbers)
        ticket, pair = self._in_use[route]
        if is_last:
            del self._in_use[route]
            self._released[pair].append((ticket, step))
        return ticket

    def has_expired(self, route: _Route, step: int) -> bool:
        """Return whether the last delivery of an ambiguous route precedes a step."""
        return route in self._expired and self._precedes(self._expired[route], step)
