"""Determines which events the state must track, and at which processes, for the checked happens-before comparisons."""

from collections.abc import Iterable, Mapping
from dataclasses import field
from typing import Literal

from dscheck.base.record import record
from dscheck.language.checked import EventMeaning


@record
class Comparison:
    """A comparison `left -> right` or `left || right` between the latest events with two labels."""

    operator: Literal["->", "||"]
    left: EventMeaning
    right: EventMeaning


@record
class Tracking:
    """The information that the state needs for a set of comparisons.

    Attributes:
        comparisons: The comparisons, in a fixed order.
        orders: The (earlier, later) pairs that are compared and that messages can actually connect.
        carriers: For each earlier event, the process sets through which knowledge of it can reach a later event.
    """

    comparisons: tuple[Comparison, ...] = ()
    orders: tuple[tuple[EventMeaning, EventMeaning], ...] = ()
    carriers: Mapping[EventMeaning, tuple[str, ...]] = field(default_factory=dict)

    def earlier_than(self, event: EventMeaning) -> list[EventMeaning]:
        """Return the events that are tested for happening before `event`."""
        return [earlier for earlier, later in self.orders if later == event]

    def later_than(self, event: EventMeaning) -> list[EventMeaning]:
        """Return the events that are tested for happening after `event`."""
        return [later for earlier, later in self.orders if earlier == event]

    def travelling(self, sender: str, receiver: str) -> list[EventMeaning]:
        """Return the events about which messages between two process sets carry knowledge."""
        return [event for event, carriers in self.carriers.items() if sender in carriers and receiver in carriers]


def tracking_of(comparisons: Iterable[Comparison], traffic: Iterable[tuple[str, str]]) -> Tracking:
    """Plan the tracking for the comparisons, given the (sender, receiver) process sets that exchange messages."""
    distinct = sorted(
        set(comparisons), key=lambda comparison: (comparison.operator, _name(comparison.left), _name(comparison.right))
    )
    forwards = set(traffic)
    backwards = {(receiver, sender) for sender, receiver in forwards}
    orders = {(comparison.left, comparison.right) for comparison in distinct}
    orders |= {(comparison.right, comparison.left) for comparison in distinct if comparison.operator == "||"}
    # Knowledge that no message can deliver needs no variable.
    possible = {pair for pair in orders if pair[1].process in _reached({pair[0].process}, forwards)}
    # A process knows its own events. `||` uses this to test that an event has occurred.
    carriers = {
        event: {event.process}
        for comparison in distinct
        if comparison.operator == "||"
        for event in (comparison.left, comparison.right)
    }
    for earlier, later in possible:
        ways = _reached({earlier.process}, forwards) & _reached({later.process}, backwards)
        carriers.setdefault(earlier, set()).update(ways)
    return Tracking(
        comparisons=tuple(distinct),
        orders=tuple(sorted(possible, key=lambda pair: tuple(map(_name, pair)))),
        carriers={event: tuple(sorted(carriers[event])) for event in sorted(carriers, key=_name)},
    )


def _name(event: EventMeaning) -> tuple[str, str]:
    return event.process, event.label


def _reached(start: set[str], edges: set[tuple[str, str]]) -> set[str]:
    result = set(start)
    waiting = list(start)
    while waiting:
        source = waiting.pop()
        new = {target for origin, target in edges if origin == source} - result
        result |= new
        waiting.extend(new)
    return result
