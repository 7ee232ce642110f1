"""The ample-set tables that partial-order reduction passes to the engines."""

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from dscheck.model_checking.model.domains import Value
from dscheck.model_checking.model.layout import layout_of
from dscheck.model_checking.model.system import System

Instance = tuple[int, tuple[Value, ...]]  # the number of a rule, and values of its first parameters


class Move(NamedTuple):
    """An action with all its parameters and choices, or the delivery of one message or of any from one sender.

    Attributes:
        rules: the indices of the rules that implement it.
        channel: the slot of the message's channel, or -1 if the move names no message.
        sender: the index of the sender, if the move delivers any of its messages.
    """

    rules: tuple[int, ...]
    channel: int = -1
    message: Value = None
    sender: int | None = None

    def instances(self, system: System, process: int) -> list[Instance]:
        """Return the rule instances of this move for the process with the given index."""
        if self.sender is not None:
            return [(rule, (process, self.sender)) for rule in self.rules]
        arriving = () if self.channel < 0 else (layout_of(system).slots[self.channel][1][0], self.message)
        return [(rule, (process, *arriving)) for rule in self.rules]


class Precedence(NamedTuple):
    """The ample moves of one process.

    Attributes:
        number: the index of the process in its set.
        slots: the state slots that determine which moves are ample.
        moves: the candidates for each valuation of `slots`. The search takes the first that is enabled.
    """

    number: int
    slots: Sequence[int]
    moves: Mapping[tuple[Value, ...], Sequence[Move]]


def immediate_delivery(system: System) -> Iterator[Precedence]:
    """Prioritise all deliveries. That loses runs, but those that remain reach the late phases in few states."""
    deliveries = [(at, rule) for at, rule in enumerate(system.rules) if rule.kind == "arrival" and not rule.is_fault]
    for name, size in system.processes.items():
        moves = [Move((at,)) for at, rule in deliveries if rule.process == name]
        if moves:
            yield from (Precedence(number, (), {(): moves}) for number in range(size))
