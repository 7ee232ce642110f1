"""Which step is the only one that a search takes in a state? What the reduction of order tells the engines."""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from dscheck.model.domains import Value
from dscheck.model.layout import layout_of
from dscheck.model.system import System

Instance = tuple[int, tuple[Value, ...]]  # the number of a rule, and values of its first parameters


class Move(NamedTuple):
    """An action with all of its parameters and choices, or the arrival of one message.

    Attributes:
        rules: numbers of those that may take it.
        channel: the slot from which the message comes; -1 for an action.
        message: that arrives.
    """

    rules: tuple[int, ...]
    channel: int = -1
    message: Value = None

    def instances(self, system: System, process: int) -> list[Instance]:
        """What takes it, for the process of that number in its set."""
        arriving = () if self.channel < 0 else (layout_of(system).slots[self.channel][1][0], self.message)
        return [(rule, (process, *arriving)) for rule in self.rules]


class Precedence(NamedTuple):
    """The moves of one process that go before all others.

    Attributes:
        number: of the process in its set.
        slots: on which it depends.
        moves: by the values of these slots; the first is taken that needs no message, or whose message can arrive.
    """

    number: int
    slots: Sequence[int]
    moves: Mapping[tuple[Value, ...], Sequence[Move]]
