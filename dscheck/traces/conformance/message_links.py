"""The links between recorded sends and the deliveries that have their ids.

Both ends of a link get the same ticket, which `message_tags` attaches to a message of the spec. Like a register, a
ticket is reused after its last use, so that the steps of a long trace still repeat and share their cached successors.
"""

from collections import defaultdict, deque
from collections.abc import Callable, Iterable, Mapping, Sequence
from heapq import heappop, heappush
from itertools import count

from dscheck.traces.causality.messages import SendOf
from dscheck.traces.conformance.constraints import Link, Ticket
from dscheck.traces.conformance.steps import Actor
from dscheck.traces.event import Event
from dscheck.traces.packed_events import column_of

# The index of a send, or the id if it does not single out one; and the receiver.
_Key = tuple[int | str, Actor]
Precedes = Callable[[int, int], bool]


class MessageLinks:
    """The message ids of the validated events, which are identified by index.

    Attributes:
        linked: the deliveries whose id a validated send has.
        certain: those of them for which there is exactly one such send.
        has_unsent: some delivery has an id that no validated send has.
    """

    def __init__(
        self, events: Sequence[Event], chosen: Sequence[int], actors: Mapping[str, Actor], send_of: SendOf
    ) -> None:
        """Link the `chosen` events, which must be in program order."""
        kinds, ids, nodes = (column_of(events, name) for name in ("kind", "msg", "node"))
        self._nodes = nodes
        self._sends = {index: ids[index] for index in chosen if kinds[index] == "send" and ids[index] is not None}
        sent_ids = set(self._sends.values())
        only_send = dict(zip(send_of.deliveries.tolist(), send_of.sends.tolist(), strict=True))
        self._keys: dict[int, _Key] = {}
        self._last_delivery: dict[_Key, int] = {}
        self._unsent: set[int] = set()
        for index in chosen:
            if kinds[index] != "recv" or ids[index] is None:
                continue
            if ids[index] in sent_ids:
                send = only_send.get(index, -1)
                key = self._keys[index] = (send if send in self._sends else ids[index], actors[nodes[index]])
                self._last_delivery[key] = index
            else:
                self._unsent.add(index)
        self._receivers: dict[int | str, list[_Key]] = {}
        for key in self._last_delivery:
            self._receivers.setdefault(key[0], []).append(key)
        self.linked = self._keys.keys()
        self.certain = {index for index, (source, _) in self._keys.items() if isinstance(source, int)}
        self.has_unsent = bool(self._unsent)

    @property
    def constrain(self) -> bool:
        """Whether the ids restrict which message some delivery may consume."""
        return bool(self._keys or (self._unsent and self._sends))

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
            own = tuple([self._link(index, step, tickets) for index in groups[step]])
            if any(own):
                links[step] = own
        return links

    def _link(self, index: int, step: int, tickets: "_Tickets") -> Link | None:
        if index in self._sends:
            keys = self._receivers.get(index, [])
            if (shared := self._receivers.get(self._sends[index])) is not None:
                keys = [*keys, *(key for key in shared if not tickets.has_expired(key, step))]
            if not keys and not self.has_unsent:
                return None
            return Link(tuple([(key[1], tickets.of(key, self._nodes[index], step)) for key in keys]))
        key = self._keys.get(index)
        if key is None:
            return Link(()) if index in self._unsent else None
        ticket = tickets.of(key, None, step)
        is_last = self._last_delivery[key] == index
        if is_last:
            tickets.release(key, step)
        return Link(((key[1], ticket),), is_last)


class _Tickets:
    """Allocates the lowest free ticket of each pair of sender and receiver. An id with several sends is its own."""

    def __init__(self, precedes: Precedes) -> None:
        self._precedes = precedes
        self._numbers = count()
        self._in_use: dict[_Key, int] = {}
        self._expired: dict[_Key, int] = {}
        self._pools: defaultdict[tuple[str | None, Actor], tuple[list[int], deque[tuple[int, int]]]]
        self._pools = defaultdict(lambda: ([], deque()))  # a heap of free tickets, and released ones with their steps
        self._released: dict[int, deque[tuple[int, int]]] = {}

    def of(self, key: _Key, sender: str | None, step: int) -> Ticket:
        source, receiver = key
        if isinstance(source, str):
            return source
        ticket = self._in_use.get(key)
        if ticket is None:
            free, released = self._pools[sender, receiver]
            while released and self._precedes(released[0][1], step):
                heappush(free, released.popleft()[0])
            # A delivery that comes before its send gets a ticket that no message has.
            ticket = self._in_use[key] = heappop(free) if free and sender is not None else next(self._numbers)
            self._released[ticket] = released
        return ticket

    def release(self, key: _Key, step: int) -> None:
        if isinstance(key[0], str):
            self._expired[key] = step
        else:
            ticket = self._in_use.pop(key)
            self._released[ticket].append((ticket, step))

    def has_expired(self, key: _Key, step: int) -> bool:
        return key in self._expired and self._precedes(self._expired[key], step)
