"""Formatting of the variables, values and messages of a spec, and of their differences from a trace."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Any

from dscheck.base.wording import listed
from dscheck.conformance.constraints import EventConstraint, Mismatch, RecordedStep, SentMessage
from dscheck.conformance.name_matching import Naming
from dscheck.model_checking.engines.recordable_steps import Process
from dscheck.model_checking.model.domains import Domain, Enum, Id, Optional, Record, Value
from dscheck.model_checking.model.expressions import Expression
from dscheck.model_checking.model.layout import layout_of
from dscheck.model_checking.model.system import System, Variable
from dscheck.model_checking.semantics.explaining.display_names import owned
from dscheck.traces.events.event import EVERYWHERE, Event
from dscheck.traces.events.recorded_values import text_of
from dscheck.traces.wording.event_descriptions import shortened

MAX_VALUES = 4  # in one explanation
_MAX_NODES = 8


def node_text(node: str) -> str:
    """Return the name of a node for a sentence, in which a number reads as `node 2`."""
    return f"node {node}" if node.isdecimal() else node


def logged_names(names: Naming, events: Sequence[Event]) -> dict[Process, str]:
    """Return what a log calls each process. The name of a node that has events is preferred to that of a peer."""
    found: dict[Process, str] = {}
    assigned = (node for node in names.actors if not node.isdecimal())  # A number may be a mere alias.
    for node in (*(event.node for event in events), *(event.peer for event in events), *assigned):
        if node is not None and node != EVERYWHERE and (actor := names.actors.get(node)):
            found.setdefault(actor, node_text(node))
    return found


class SpecText:
    """Formats the parts of one system, whose messages have some kinds, for reports.

    Attributes:
        system: the system for explanations, in which processes have the `names` of the log.
    """

    def __init__(self, system: System, kinds: Mapping[str, Record], names: Mapping[Process, str] | None = None) -> None:
        self._declared = system
        renamed = {process: name for process, name in (names or {}).items() if name != system.process_name(*process)}
        self.system = replace(system, node_names=renamed) if renamed else system
        self._layout = layout_of(system)
        self._kinds = kinds

    def process(self, process: Process) -> str:
        """Return the name of a process in the log, or else in the spec."""
        return self.system.process_name(*process)

    def renamed(self, value: str) -> str:
        """Return the name in the log for a value that the lowering has formatted, if that is a process."""
        names = {self._declared.process_name(*process): node for process, node in self.system.node_names.items()}
        return names.get(value, value)

    def assignment(self) -> str:
        """Say which process each node is, unless they have the names of the spec: `p1 is Node[0] of Lock`."""
        names = sorted(self.system.node_names.items())
        clauses = [f"{node} is {self._declared.process_name(*process)}" for process, node in names]
        return f"{listed(clauses, _MAX_NODES)} of {self.system.protocol}" if clauses else ""

    def source(self, expression: Expression) -> str:
        """Return an expression as the spec has it, or an empty string if the lowering has added it."""
        return "" if expression.span is None else self.system.source.words(expression.span)

    def value(self, value: Value, domain: Domain) -> str:
        """Format a value in the syntax of specs."""
        return self.system.value_text(value, domain)

    def deed(self, step: RecordedStep) -> str:
        """Say what the log records: `p1 sends Reply to p2`."""
        node = self.process(step.actor) if step.actor else f"the {step.first.event.node}"
        return f"{node} {self.verb_phrase(step)}"

    def verb_phrase(self, step: RecordedStep) -> str:
        """Return the `deed` of a step without its node."""
        first, event = step.first, step.first.event
        if first.message is not None:
            return f"{'receives' if event.kind == 'recv' else 'sends'} {self.pattern(first)}"
        if event.action:
            arguments = _recorded_fields(first.arguments)
            return f"takes the step `{shortened(event.action)}{arguments}`"
        if event.lock is not None and event.holds is not None:
            return f"{'acquires' if event.holds else 'releases'} {shortened(event.lock)}"
        return "reports its state" if step.observes else "takes a step"

    def slot(self, slot: int) -> str:
        """Return the display name of a slot, such as `Node[1].mode`."""
        variable, indices = self._layout.slots[slot]
        if not variable.indices:
            return variable.name
        return owned(self.process((variable.indices[0].process, indices[0])), short_name(variable))

    def message(self, sent: SentMessage) -> str:
        """Format a sent message: `Request(3) to Node[1]`."""
        return self.messages([sent])

    def messages(self, sent: Iterable[SentMessage]) -> str:
        """Format sent messages, equal ones together: `Reply to p2 and p3`."""
        receivers: dict[str, list[str]] = {}
        for one in sent:
            name = "nobody" if one.reaches_nobody else self.process(one.receiver)
            receivers.setdefault(self.content(one.message), []).append(name)
        return listed((f"{content} to {_enumerated(names)}" for content, names in receivers.items()), MAX_VALUES)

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
        text = kind + _recorded_fields(message.fields)
        if message.peer is None:
            return f"{text} to every node" if constraint.is_broadcast else text
        direction = "from" if constraint.event.kind == "recv" else "to"
        return f"{text} {direction} {self.process(message.peer)}"

    def differences(self, mismatches: Sequence[Mismatch]) -> str:
        """Format the first few of some differences."""
        return "; ".join(map(self.difference, mismatches[:MAX_VALUES])) + "; …" * (len(mismatches) > MAX_VALUES)

    def difference(self, mismatch: Mismatch) -> str:
        """Format a difference: `Vote.reject is false, but should be true`."""
        recorded = mismatch.recorded
        value = mismatch.spec
        if mismatch.domain is not None:
            by_length = recorded.__class__ is int and isinstance(value, tuple | frozenset)
            value = f"{len(value)} long" if by_length else self.value(value, mismatch.domain)
            recorded = f"{recorded} long" if by_length else self._recorded_value(recorded, mismatch.domain)
        elif isinstance(recorded, frozenset):
            recorded = " or ".join(sorted(recorded)) or "one name in `action` and another in `message`"
        return f"{mismatch.what} is {recorded}, but should be {value}"

    def _recorded_value(self, recorded: Any, domain: Domain) -> str:
        """Format a recorded value like those of the spec, if it names a node or an enum value."""
        if isinstance(domain, Optional):
            domain = domain.inner
        nodes = self.system.node_names.values()
        if isinstance(domain, Id) and f"node {recorded}" in nodes:
            return f"node {recorded}"
        is_literal = isinstance(domain, Enum) and recorded in domain.literals
        is_node = isinstance(domain, Id) and (recorded in nodes or str(recorded).startswith(f"{domain.process}["))
        return str(recorded) if is_literal or is_node else recorded_text(recorded)


def _recorded_fields(fields: Mapping[str, Any]) -> str:
    """Format recorded arguments in parentheses, if there are any. Those given by position have no name."""
    texts = [("" if name.isdecimal() else f"{name}: ") + recorded_text(value) for name, value in fields.items()]
    return f"({shortened(', '.join(texts))})" if texts else ""


def _enumerated(names: Sequence[str]) -> str:
    if len(names) == 1 or len(names) > _MAX_NODES:
        return listed(names, _MAX_NODES)
    return f"{', '.join(names[:-1])} and {names[-1]}"


def short_name(variable: Variable) -> str:
    """Return the unqualified name of a variable: `mode` for `Node.mode`, and `up` for `up Node`."""
    return variable.name.partition(".")[2] or variable.name.partition(" ")[0]


def recorded_text(recorded: Any) -> str:
    """Format a recorded value in at most 60 characters."""
    return shortened(text_of(recorded))
