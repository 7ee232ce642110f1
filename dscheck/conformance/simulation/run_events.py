"""Converts a run of a spec to the trace that an implementation would have logged.

A step of a spec receives, assigns and sends at once, whereas a log has one event for each message. A step in which
`Lock` handles a `Request` and replies therefore becomes two events:

    node=Lock  step=7  action="on Request"  kind=recv  msg=m3  peer=Node[1]  with the variables that the step changed
    node=Lock  step=7  action="on Request"  kind=send  msg=m4  peer=Node[1]

A step that receives nothing begins with an `internal` event instead. A process fault is an event of that process, and a
message or link fault is one of the node `network`. A crash in mid-step has the field `torn`. A quorum step counts
persistent and Byzantine votes that no step has delivered, so a delivery of each is inserted before it.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from itertools import repeat
from typing import Any

from dscheck.clocks.vector import VectorClock
from dscheck.conformance.constraints import Ends, ends_of
from dscheck.conformance.explaining.spec_text import SpecText, short_name
from dscheck.conformance.simulation.message_ids import MessageIds
from dscheck.model_checking.engines.recordable_steps import Actor
from dscheck.model_checking.model.domains import Domain, Message, Value
from dscheck.model_checking.model.layout import State, layout_of
from dscheck.model_checking.model.system import UNOBSERVED_KINDS, System, VariableRole
from dscheck.model_checking.model.values import as_json
from dscheck.model_checking.semantics.step import EvaluatedNote, Transition, message_events
from dscheck.traces.events.event import NETWORK, Event, EventKind, Place, Trace, TraceHeader

_LOGGED_ROLES: frozenset[VariableRole] = frozenset({"variable", "timer", "clock", "up", "honest"})  # of one process
_FIRST_LINE = 2  # Line 1 is the header.
_UNNUMBERED = 0  # the `seq` of an event until `_add` sets it


def recorded(system: System, name: str, initial: State, steps: Iterable[tuple[Actor, Transition]]) -> Trace:
    """Convert a run of a spec, which consists of consecutive transitions that do not fail, to a trace."""
    return RunRecorder(system, name, initial, everything=False).trace(steps)


class RunRecorder:
    """Converts one run to events.

    Args:
        initial: the first state of the run, or None if the spec has none.
        everything: record all variables of the acting process, instead of only those that changed.
    """

    def __init__(self, system: System, name: str, initial: State | None, *, everything: bool) -> None:
        self._system = system
        self._layout = layout_of(system)
        self._name = name
        self._initial = initial or ()
        self._everything = everything
        self._ids = MessageIds(system, initial)
        self._tally_actions = _tally_actions(system)
        self._events: list[Event] = []
        self._node_clocks: dict[str, VectorClock[str]] = {}
        self._message_clocks: dict[str, VectorClock[str]] = {}
        self._delivered_votes: set[tuple[Ends, Value, str | None]] = set()
        self._step_number = 0
        self._time: int | None = None

    def trace(self, steps: Iterable[tuple[Actor, Transition]], *, is_dated: bool = False, **settings: Any) -> Trace:
        """Record the steps of the run, with timestamps if `is_dated`. `settings` are further fields of the header."""
        state = self._initial
        unit = TraceHeader().unit
        times: Iterable[int | None] = repeat(None)
        if state and is_dated:
            from dscheck.conformance.simulation.simulated_times import timestamps

            steps = list(steps)
            unit, times = timestamps(self._system, state, [step for _, step in steps])
        for (actor, step), time in zip(steps, times, strict=False):
            assert step.successor is not None
            self._time = time
            if self._system.rules[step.rule].kind not in UNOBSERVED_KINDS:
                self._add_step(actor, state, step, step.successor)
            state = step.successor
        header = replace(self._header(settings), unit=unit)
        return Trace(self._name, "simulation", "it was simulated", header, tuple(self._events), has_header=True)

    def _header(self, settings: Mapping[str, Any]) -> TraceHeader:
        system = self._system
        nodes = [system.process_name(name, at) for name, size in system.processes.items() for at in range(size)]
        if any(event.node == NETWORK for event in self._events):
            nodes.append(NETWORK)
        text = SpecText(system, {})
        initial = {
            text.slot(slot): self._json(value, self._layout.slots[slot][0].domain)
            for slot, value in enumerate(self._initial)
            if self._is_logged(slot)
        }
        other = {**settings, "settings": dict(system.settings)}
        return TraceHeader("total", nodes=tuple(nodes), spec=system.source.path, initial=initial, other=other)

    # The events of a step

    def _add_step(self, actor: Actor, before: State, step: Transition, after: State) -> None:
        rule = self._system.rules[step.rule]
        for vote in self._votes_without_delivery(before, step):
            self._add_delivery_of_vote(vote, rule.name)

        self._step_number += 1
        node = NETWORK if actor is None else self._system.process_name(*actor)
        shared_fields = {"step": self._step_number, **({"torn": True} if rule.torn else {})}
        of_step = Event(node, _UNNUMBERED, action=rule.name, other=shared_fields)
        variables = dict(self._variables(actor, before, after)) if actor else {}
        self._add_first_event(replace(of_step, arguments=self._arguments(step), variables=variables), step)
        for observed in step.notes:
            if observed.note.kind in {"sent", "dropped"}:
                self._add(self._with_message(of_step, "send", observed, self._ids.send(observed)))
        self._ids.forget_cleared(after)

    def _add_first_event(self, event: Event, step: Transition) -> None:
        """Add the delivery of a step, or else an internal event. That of a fault names its message in `of`."""
        message_id = None
        for observed in step.notes:
            if observed.note.kind in {"received", "discarded", "lost"}:
                message_id = self._ids.take(observed, step)
            elif observed.note.kind == "duplicated":
                message_id = self._ids.duplicate(observed, step)
        received = next((observed for observed in step.notes if observed.note.kind == "received"), None)
        if received is not None:
            event = self._with_message(event, "recv", received, message_id)
        elif message_id is not None:
            event = replace(event, other={**event.other, "of": message_id})
        self._add(event)

    def _votes_without_delivery(self, before: State, step: Transition) -> Iterator[EvaluatedNote]:
        """Yield the votes that a quorum step counts, and that are Byzantine or persistent."""
        for kind, observed in message_events(self._system, before, step):
            is_vote = observed.note.kind == "heard"
            is_byzantine = kind == "lie"
            if is_vote and (is_byzantine or self._ids.is_in_set(observed)):
                yield observed

    def _add_delivery_of_vote(self, vote: EvaluatedNote, quorum_action: str) -> None:
        """Add a step that delivers a vote, unless an earlier quorum has counted it."""
        ends = ends_of(vote)
        message_id = self._ids.of_latest_send(vote)
        if (ends, vote.message, message_id) in self._delivered_votes:
            return
        self._delivered_votes.add((ends, vote.message, message_id))
        self._step_number += 1
        route = (vote.message[0], vote.note.sender.domain, vote.note.receiver.domain)
        action = self._tally_actions.get(route, quorum_action)
        _, receiver = ends
        event = Event(
            self._system.process_name(*receiver), _UNNUMBERED, action=action, other={"step": self._step_number}
        )
        self._add(self._with_message(event, "recv", vote, message_id))

    def _with_message(self, event: Event, kind: EventKind, observed: EvaluatedNote, message_id: str | None) -> Event:
        """Make an event the send or the delivery of a message."""
        messages = observed.note.message.domain
        assert isinstance(messages, Message)
        name, *values = observed.message
        fields = {
            field: self._json(value, domain)
            for (field, domain), value in zip(messages.kind(name).declared_fields, values, strict=False)
        }
        sender, receiver = ends_of(observed)
        peer = self._system.process_name(*(receiver if kind == "send" else sender))
        arguments = {**event.arguments, **fields}
        other = {**event.other, "message": name}
        return replace(event, kind=kind, msg=message_id, peer=peer, arguments=arguments, other=other)

    def _add(self, event: Event) -> None:
        """Append an event, with its vector clock, its time and its place."""
        node = event.node
        clock = self._node_clocks.get(node, VectorClock.of({}))
        if event.msg in self._message_clocks:
            clock = clock.receive(self._message_clocks[event.msg], node)
        else:
            clock = clock.tick(node)
        self._node_clocks[node] = clock
        if event.kind == "send" and event.msg is not None:
            self._message_clocks[event.msg] = clock
        place = Place(self._name, len(self._events) + _FIRST_LINE)
        self._events.append(replace(event, seq=clock[node], vector=dict(clock.counts), time=self._time, place=place))

    # Variables and arguments

    def _is_logged(self, slot: int) -> bool:
        """Return whether a program would have a variable. It has no channels, budgets or ghosts."""
        variable, indices = self._layout.slots[slot]
        if variable.ghost:
            return False
        return variable.role == "shared" or (variable.role in _LOGGED_ROLES and len(indices) == 1)

    def _variables(self, actor: tuple[str, int], before: State, after: State) -> Iterator[tuple[str, Any]]:
        for slot, (variable, indices) in enumerate(self._layout.slots):
            is_shared_or_own = not indices or (variable.indices[0].process, indices[0]) == actor
            is_wanted = self._everything or before[slot] != after[slot]
            if is_shared_or_own and is_wanted and self._is_logged(slot):
                yield short_name(variable), self._json(after[slot], variable.domain)

    def _arguments(self, step: Transition) -> dict[str, Any]:
        by_name: dict[str, list[Any]] = {}
        for binding in step.bindings:
            if binding.shown:
                by_name.setdefault(binding.name, []).append(self._json(binding.value, binding.domain))
        return {name: values[0] if len(values) == 1 else values for name, values in by_name.items()}

    def _json(self, value: Value, domain: Domain) -> Any:
        return as_json(value, domain, self._system.singletons)


def _tally_actions(system: System) -> dict[tuple[str, Domain, Domain], str]:
    """Return the names of the deliveries that only add a vote to a tally, by its kind, sender and receiver."""
    actions = {}
    for rule in (*system.rules, *system.receipts):
        if rule.bypasses_handlers:
            receiver, sender, *_ = rule.parameters
            actions[rule.about, sender.domain, receiver.domain] = rule.name
    return actions
