"""Formatting of the variables, values and messages of a spec, and of their differences from a trace."""

from collections.abc import Mapping, Sequence
from typing import Any

from dscheck.model.domains import Domain, Record, Value
from dscheck.model.layout import layout_of
from dscheck.model.system import System, Variable
from dscheck.model.values import show
from dscheck.traces.conformance.constraints import EventConstraint, Mismatch, SentMessage
from dscheck.traces.event_descriptions import shortened
from dscheck.traces.events.recorded_values import text_of

MAX_VALUES = 4  # in one explanation


class SpecText:
    """Formats the parts of one system, whose messages have some kinds, for reports."""

    def __init__(self, system: System, kinds: Mapping[str, Record]) -> None:
        self._system = system
        self._layout = layout_of(system)
        self._kinds = kinds

    def value(self, value: Value, domain: Domain) -> str:
        """Format a value in the syntax of specs."""
        return show(value, domain, self._system.singletons)

    def slot(self, slot: int) -> str:
        """Return the display name of a slot, such as `Node[1].mode`."""
        variable, indices = self._layout.slots[slot]
        if not variable.indices:
            return variable.name
        return f"{self._system.process_name(variable.indices[0].process, indices[0])}.{short_name(variable)}"

    def message(self, sent: SentMessage) -> str:
        """Format a sent message: `Request(3) to Node[1]`."""
        return f"{self.content(sent.message)} to {self._system.process_name(*sent.receiver)}"

    def content(self, content: Value) -> str:
        """Format the declared fields of a message, which may lack the others: `Request(3)`."""
        fields = zip(self._kinds[content[0]].declared_fields, content[1:], strict=False)
        values = ", ".join(self.value(value, of) for (_, of), value in fields)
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
        direction = "from" if constraint.event.kind == "recv" else "to"
        return f"{text} {direction} {self._system.process_name(*message.peer)}"

    def differences(self, mismatches: Sequence[Mismatch]) -> str:
        """Format the first few of some differences."""
        return "; ".join(map(self.difference, mismatches[:MAX_VALUES])) + "; …" * (len(mismatches) > MAX_VALUES)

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


def short_name(variable: Variable) -> str:
    """Return the unqualified name of a variable: `mode` for `Node.mode`, and `up` for `up Node`."""
    return variable.name.partition(".")[2] or variable.name.partition(" ")[0]


def recorded_text(recorded: Any) -> str:
    """Format a recorded value in at most 60 characters."""
    return shortened(text_of(recorded))
