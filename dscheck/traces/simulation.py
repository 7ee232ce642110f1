"""Random simulation of a spec, and conversion of runs to traces.

A step becomes one `recv` event if it delivers a message, or else one `internal` event, followed by a `send` event
for each message that it sends. These events share the field `step` and have the rule's name as their action. Only
the first carries variables.

A process fault is an event of that process, and a message or link fault is an event of the node `network`. A
crash in mid-step has the field `torn`. Each message that a quorum handler counts is delivered in a separate,
earlier step.
"""

import json
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from random import Random
from typing import Any

from dscheck.clocks.vector import VectorClock
from dscheck.model.analysis.traversal import has_probabilistic_choice
from dscheck.model.domains import Domain, Message, Value
from dscheck.model.layout import State, layout_of
from dscheck.model.system import TALLY, UNOBSERVED_KINDS, System
from dscheck.model.values import as_json
from dscheck.semantics.step import EvaluatedNote, Transition, initial_states, message_events, rule_transitions
from dscheck.traces.conformance.steps import Actor, Steps, messages_of, persistent_kinds, process_set
from dscheck.traces.events.event import NETWORK, Event, Place, Trace, TraceHeader
from dscheck.traces.formats.writers.json_lines import event_record, header_record

_OBSERVABLE = {"variable", "timer", "clock", "up", "honest"}
_FIRST_LINE = 2  # Line 1 is the header.


def simulate(
    system: System,
    runs: int,
    steps: int,
    seed: int,
    *,
    of: Steps | None = None,
    everything: bool = False,
) -> Iterator[Trace]:
    """Generate traces by random walks.

    Args:
        system: the transition system of a spec.
        runs: the number of traces.
        steps: the maximum number of steps per trace.
        seed: the random seed. Equal seeds give equal traces.
        of: the compiled steps of the system, if they are already available.
        everything: record all variables of the acting process, instead of only those that changed.
    """
    compiled = of or Steps(system)
    initial = initial_states(system)[0]
    for run in range(runs):
        random = Random(f"{seed} {run}")  # noqa: S311  (nothing secret)
        name = f"{system.protocol} seed {seed} run {run + 1}"
        recorder = _Recorder(system, name, everything=everything)
        state = random.choice(initial) if initial else None
        if state is not None:
            recorder.begin(state)
            for _ in range(steps):
                step = _chosen(compiled, state, random)
                if step is None:
                    break
                actor, transition = step
                recorder.record(actor, state, transition)
                assert transition.successor is not None
                state = transition.successor
        yield recorder.trace(seed)


def recorded(system: System, name: str, initial: State, steps: Iterable[tuple[Actor, Transition]]) -> Trace:
    """Convert a run of a spec to a trace.

    Args:
        system: the transition system of a spec.
        name: the name of the trace.
        initial: the initial state.
        steps: consecutive transitions, none of which fails.
    """
    recorder = _Recorder(system, name, everything=False)
    recorder.begin(initial)
    state = initial
    for actor, step in steps:
        recorder.record(actor, state, step)
        assert step.successor is not None
        state = step.successor
    return recorder.trace()


def with_origin(system: System, trace: Trace, spec: str, check: str | None, constants: Mapping[str, str]) -> Trace:
    """Return a run with a header that names the spec, check and constants to validate it against."""
    settings: dict[str, Any] = {**({} if check is None else {"check": check}), "set": dict(constants)}
    if any(rule.kind == "duplicate" or rule.fault_variant or rule.handles_persistent for rule in system.rules):
        settings["delivery"] = ["duplicates"]
    return replace(trace, header=replace(trace.header, spec=spec, other={**trace.header.other, **settings}))


def as_json_lines(system: System, trace: Trace, spec: str, check: str, constants: Mapping[str, str]) -> str:
    """Serialize a run, with the header of `with_origin`."""
    header = with_origin(system, trace, spec, check, constants).header
    records = [header_record(header), *map(event_record, trace.events)]
    for record in records:
        record.pop("src", None)  # The output file is the original source of its events.
    return "".join(json.dumps(record, separators=(",", ":")) + "\n" for record in records)


def _chosen(compiled: Steps, state: State, random: Random) -> tuple[Actor, Transition] | None:
    """Choose uniformly among the steps that do not fail, and resolve probabilistic choices by their weights."""
    possible = [
        (actor, rule, edge)
        for actor in compiled.actors
        for rule, edge in compiled.edges(actor, state)
        if edge[1] is not None
    ]
    if not possible:
        return None
    actor, rule, edge = random.choice(possible)
    if not has_probabilistic_choice(compiled.system.rules[rule].body):
        return actor, compiled.decoded(rule, edge)
    depth = len(compiled.system.rules[rule].parameters)
    label = compiled.decoded(rule, edge).bindings[:depth]
    branches = [
        choice
        for choice in rule_transitions(compiled.system, rule, state)
        if choice.bindings[:depth] == label and not choice.failed
    ]
    while len(branches) > 1:
        outcomes = list(dict.fromkeys(choice.bindings[depth] for choice in branches))
        (taken,) = random.choices(outcomes, [choice.odds[0] if choice.odds else 1 for choice in outcomes])
        branches = [choice for choice in branches if choice.bindings[depth] == taken]
        depth = depth + 1
    return actor, branches[0]


class _Recorder:
    """Converts steps to events."""

    def __init__(self, system: System, name: str, *, everything: bool) -> None:
        self._system = system
        self._layout = layout_of(system)
        self._name = name
        self._everything = everything
        self._events: list[Event] = []
        self._clocks: dict[str, VectorClock[str]] = {}
        self._stamps: dict[str, VectorClock[str]] = {}
        self._in_flight: dict[int, list[tuple[Value, str | None]]] = {}
        self._persistent_ids: dict[tuple[str, str, Value], str] = {}  # the latest id of each persistent message
        self._counted: set[tuple[str, str, Value, str | None]] = set()
        self._tallies = {
            (rule.name, rule.parameters[1].domain, rule.parameters[0].domain)
            for rule in (*system.rules, *system.receipts)
            if rule.name.startswith(TALLY)
        }
        self._repeatable = persistent_kinds(system)
        self._messages = 0
        self._steps = 0
        self._initial: dict[str, Any] = {}

    def begin(self, state: State) -> None:
        self._initial = {
            f"{self._system.process_name(variable.indices[0].process, indices[0])}.{_short(variable.name)}"
            if indices
            else variable.name: self._json(state[slot], variable.domain)
            for slot, (variable, indices) in enumerate(self._layout.slots)
            if self._is_shown(slot)
        }
        # Messages that are in flight initially have no send event, and therefore no id.
        for slot, (variable, _) in enumerate(self._layout.slots):
            if variable.role == "channel":
                messages = messages_of(variable)
                self._in_flight[slot] = [(self._without_ghosts(messages, message), None) for message in state[slot]]

    def record(self, actor: Actor, before: State, step: Transition) -> None:
        assert step.successor is not None
        rule = self._system.rules[step.rule]
        if rule.kind in UNOBSERVED_KINDS:
            return
        node = NETWORK if actor is None else self._system.process_name(*actor)
        for kind, observed in message_events(self._system, before, step):
            if observed.note.kind == "heard" and (kind == "lie" or self._is_persistent(observed)):
                self._count(observed, rule.name)
        self._steps += 1
        arrived = next((observed for observed in step.notes if observed.note.kind == "received"), None)
        arguments = self._arguments(step)
        other: dict[str, Any] = {"step": self._steps}
        if rule.torn:
            other["torn"] = True
        msg = peer = None
        for observed in step.notes:
            if observed.note.kind in {"received", "discarded", "lost"}:
                msg = self._taken(observed, step)
            elif observed.note.kind == "duplicated":
                msg = self._repeated(observed, step)
        if arrived is not None:
            peer = self._process(arrived.note.sender.domain, arrived.sender)
            other["message"] = arrived.message[0]
            arguments = {**arguments, **self._fields(arrived)}
        shown = {}
        if actor is not None:
            shown = dict(self._variables(actor, before, step.successor))
        self._event(node, "recv" if arrived else "internal", rule.name, arguments, other, msg, peer, shown)
        for observed in step.notes:
            if observed.note.kind in {"sent", "dropped"}:
                self._send(observed, node, rule.name, other)
        self._forget(step.successor)

    def _count(self, observed: EvaluatedNote, action: str) -> None:
        """Record the delivery of a message that a quorum counts, unless it was recorded before."""
        sender, node, message = key = self._key(observed)
        msg = self._persistent_ids.get(key)
        if (TALLY + message[0], observed.note.sender.domain, observed.note.receiver.domain) in self._tallies:
            action = TALLY + message[0]
        if (*key, msg) not in self._counted:
            self._counted.add((*key, msg))
            self._steps += 1
            other = {"step": self._steps, "message": message[0]}
            self._event(node, "recv", action, self._fields(observed), other, msg, sender, {})

    def _send(self, observed: EvaluatedNote, node: str, action: str, other: Mapping[str, Any]) -> None:
        self._messages += 1
        msg = f"m{self._messages}"
        if observed.note.kind == "sent" and self._is_persistent(observed):
            self._persistent_ids[self._key(observed)] = msg
        elif observed.note.kind == "sent":
            waiting = self._in_flight[self._slot(observed)]
            content = self._without_ghosts(observed.note.message.domain, observed.message)
            # A persistent message is not appended to a FIFO channel again if it is already last.
            if not (content[0] in self._repeatable and waiting and waiting[-1][0] == content):
                waiting.append((content, msg))
        peer = self._process(observed.note.receiver.domain, observed.receiver)
        other = {**other, "message": observed.message[0]}
        self._event(node, "send", action, self._fields(observed), other, msg, peer, {})

    def _event(
        self,
        node: str,
        kind: Any,
        action: str,
        arguments: Mapping[str, Any],
        other: Mapping[str, Any],
        msg: str | None,
        peer: str | None,
        variables: Mapping[str, Any],
    ) -> None:
        clock = self._clocks.get(node, VectorClock.of({}))
        clock = clock.receive(self._stamps[msg], node) if kind == "recv" and msg in self._stamps else clock.tick(node)
        self._clocks[node] = clock
        if kind == "send" and msg is not None:
            self._stamps[msg] = clock
        self._events.append(
            Event(
                node=node,
                seq=clock[node],
                kind=kind,
                msg=msg if kind in ("send", "recv") else None,
                peer=peer,
                action=action,
                arguments=arguments,
                variables=variables,
                vector=dict(clock.counts),
                place=Place(self._name, len(self._events) + _FIRST_LINE),
                other=other if kind in ("send", "recv") or msg is None else {**other, "of": msg},
            )
        )

    def trace(self, seed: int | None = None) -> Trace:
        nodes = tuple(
            self._system.process_name(process, index)
            for process, size in self._system.processes.items()
            for index in range(size)
        )
        if any(event.node == NETWORK for event in self._events):
            nodes = (*nodes, NETWORK)
        settings: dict[str, Any] = {} if seed is None else {"seed": seed}
        settings["settings"] = dict(self._system.settings)
        header = TraceHeader(
            order="total", nodes=nodes, spec=self._system.source.path, initial=self._initial, other=settings
        )
        return Trace(self._name, "simulation", "it was simulated", header, tuple(self._events))

    # Observable variables and arguments

    def _is_shown(self, slot: int) -> bool:
        variable, indices = self._layout.slots[slot]
        if variable.ghost:
            return False
        return variable.role == "shared" or (variable.role in _OBSERVABLE and len(indices) == 1)

    def _variables(self, actor: tuple[str, int], before: State, after: State) -> Iterator[tuple[str, Any]]:
        for slot, (variable, indices) in enumerate(self._layout.slots):
            mine = not indices or (variable.indices[0].process, indices[0]) == actor
            if mine and self._is_shown(slot) and (self._everything or before[slot] != after[slot]):
                yield _short(variable.name), self._json(after[slot], variable.domain)

    def _arguments(self, step: Transition) -> dict[str, Any]:
        by_name: dict[str, list[Any]] = {}
        for binding in step.bindings:
            if binding.shown:
                by_name.setdefault(binding.name, []).append(self._json(binding.value, binding.domain))
        return {name: values[0] if len(values) == 1 else values for name, values in by_name.items()}

    def _fields(self, observed: EvaluatedNote) -> dict[str, Any]:
        messages = observed.note.message.domain
        assert isinstance(messages, Message)
        fields = messages.kind(observed.message[0]).fields
        return {
            name: self._json(value, of)
            for (name, of), value in zip(fields, observed.message[1:], strict=True)
            if not name.startswith(("@", "·"))
        }

    def _json(self, value: Value, domain: Domain) -> Any:
        return as_json(value, domain, self._system.singletons)

    def _process(self, domain: Domain, index: Value) -> str:
        return self._system.process_name(process_set(domain), index)

    # Messages in flight and their ids

    def _key(self, observed: EvaluatedNote) -> tuple[str, str, Value]:
        sender = self._process(observed.note.sender.domain, observed.sender)
        return sender, self._process(observed.note.receiver.domain, observed.receiver), observed.message

    def _is_persistent(self, observed: EvaluatedNote) -> bool:
        sender = process_set(observed.note.sender.domain)
        receiver = process_set(observed.note.receiver.domain)
        return f"kept {observed.message[0]} {sender}->{receiver}" in self._layout.base

    def _slot(self, observed: EvaluatedNote) -> int:
        sender = process_set(observed.note.sender.domain)
        receiver = process_set(observed.note.receiver.domain)
        return self._layout.slot(f"network {sender}->{receiver}", (observed.sender, observed.receiver))

    def _taken(self, observed: EvaluatedNote, step: Transition) -> str | None:
        """Return the id of a message that leaves its channel, found by queue position or else by value."""
        rule = self._system.rules[step.rule]
        if rule.handles_persistent:
            return self._persistent_ids.get(self._key(observed))  # A Byzantine message has no send event and no id.
        waiting = self._in_flight[self._slot(observed)]
        return waiting[0][1] if rule.fault_variant else waiting.pop(self._position(observed, step, waiting))[1]

    def _repeated(self, observed: EvaluatedNote, step: Transition) -> str | None:
        waiting = self._in_flight[self._slot(observed)]
        at = self._position(observed, step, waiting)
        waiting.insert(at + 1, waiting[at])
        return waiting[at][1]

    def _position(self, observed: EvaluatedNote, step: Transition, waiting: list[tuple[Value, str | None]]) -> int:
        for binding in step.bindings:
            if binding.name == "place" and observed.note.kind in {"lost", "duplicated"}:
                return int(binding.value)
        seen = self._without_ghosts(observed.note.message.domain, observed.message)
        return next(at for at, (message, _) in enumerate(waiting) if message == seen)

    def _without_ghosts(self, domain: Domain, message: Value) -> Value:
        """Strip the ghost fields of a message, which may change while it is in flight."""
        assert isinstance(domain, Message)
        fields = domain.kind(message[0]).fields
        return (message[0], *(part for (name, _), part in zip(fields, message[1:], strict=True) if name[:1] != "·"))

    def _forget(self, state: State) -> None:
        """Drop the messages that a crash or a link failure removed from the channels."""
        for slot, waiting in self._in_flight.items():
            # A reset empties a channel, so whatever is in it was sent later in the same step.
            del waiting[: max(0, len(waiting) - len(state[slot]))]


def _short(name: str) -> str:
    """Return the unqualified name of a variable: `mode` for `Node.mode`, and `up` for `up Node`."""
    return name.partition(".")[2] or name.partition(" ")[0]
