"""Formatting of the variables, values and messages of a spec, and of their differences from a trace."""

from typing import Any

from dscheck.model.domains import Domain, Value
from dscheck.model.layout import State, layout_of
from dscheck.model.system import System
from dscheck.model.values import show
from dscheck.traces.conformance.constraints import EventConstraint, Mismatch, SentMessage
from dscheck.traces.conformance.steps import Actor, Process, messages_between
from dscheck.traces.events.recorded_values import text_of


class SpecText:
    """Formats the parts of one system for reports."""

    def __init__(self, system: System) -> None:
        self._system = system
        self._layout = layout_of(system)
        self._messages = messages_between(system)

    def value(self, value: Value, domain: Domain) -> str:
        """Format a value in the syntax of specs."""
        return show(value, domain, self._system.singletons)

    def at(self, slot: int, state: State) -> str:
        """Format the value of a slot."""
        return self.value(state[slot], self._layout.slots[slot][0].domain)

    def slot(self, slot: int) -> str:
        """Return the display name of a slot, such as `Node[1].mode`."""
        variable, indices = self._layout.slots[slot]
        if not variable.indices:
            return variable.name
        owner = self._system.process_name(variable.indices[0].process, indices[0])
        return f"{owner}.{variable.name.partition('.')[2] or variable.name.partition(' ')[0]}"

    def message(self, sender: Actor, sent: SentMessage) -> str:
        """Format a sent message: `Request(3) to Node[1]`."""
        assert sender is not None
        text = self.value(sent.message, self._messages[sender[0], sent.receiver[0]])
        return f"{text} to {self._system.process_name(*sent.receiver)}"

    def content(self, content: Value, sender: Process, receiver: Process) -> str:
        """Format the declared fields of a message, which may lack the others: `Request(3)`."""
        fields = zip(self._messages[sender[0], receiver[0]].kind(content[0]).fields, content[1:], strict=False)
        values = ", ".join(self.value(value, of) for (name, of), value in fields if not name.startswith(("@", "·")))
        return f"{content[0]}({values})" if values else str(content[0])

    def pattern(self, constraint: EventConstraint) -> str:
        """Format the recorded parts of a message: `Request(ts: 3) from Node[1]`."""
        message = constraint.message
        if message is None:
            return "a message"
        kind = " or ".join(sorted(message.kinds)) if message.kinds else "a message"
        fields = ", ".join(f"{name}: {recorded_text(value)}" for name, value in message.fields.items())
        text = f"{kind}({fields})" if fields else kind
        if message.peer is None:
            return f"{text} to every node" if constraint.is_broadcast else text
        return (
            f"{text} {'from' if constraint.event.kind == 'recv' else 'to'} {self._system.process_name(*message.peer)}"
        )

    def difference(self, mismatch: Mismatch) -> str:
        """Format a difference: `Vote.reject is true, where false is recorded`."""
        recorded = mismatch.recorded
        value = mismatch.spec
        if mismatch.domain is not None:
            by_length = recorded.__class__ is int and isinstance(value, tuple | frozenset)
            value = f"{len(value)} long" if by_length else self.value(value, mismatch.domain)
            recorded = recorded_text(recorded)
        elif isinstance(recorded, frozenset):
            recorded = " or ".join(sorted(recorded)) or "one name in `action` and another in `message`"
        return f"{mismatch.what} is {value}, where {recorded} is recorded"


def recorded_text(recorded: Any) -> str:
    """Format a recorded value in at most 60 characters."""
    text = text_of(recorded)
    return text if len(text) <= 60 else text[:59] + "…"
