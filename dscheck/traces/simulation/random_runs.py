"""Random simulation of a spec, and conversion of runs to traces.

A step becomes one `recv` event if it delivers a message, or else one `internal` event, followed by a `send` event
for each message that it sends. These events share the field `step` and have the rule's name as their action. Only
the first carries variables.

A process fault is an event of that process, and a message or link fault is an event of the node `network`. A
crash in mid-step has the field `torn`. Each message that a quorum handler counts is delivered in a separate,
earlier step. If the durations of the spec have units, every simulated event has a timestamp.
"""

import json
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from itertools import islice, repeat
from random import Random
from typing import Any

from dscheck.clocks.vector import VectorClock
from dscheck.model.analysis.traversal import has_probabilistic_choice
from dscheck.model.domains import Domain, Message, Value
from dscheck.model.layout import State, layout_of
from dscheck.model.system import TALLY, UNOBSERVED_KINDS, System
from dscheck.model.values import as_json
from dscheck.semantics.step import EvaluatedNote, Transition, initial_states, message_events, rule_transitions
from dscheck.traces.conformance.constraints import Ends, ends_of
from dscheck.traces.conformance.spec_text import SpecText, short_name
from dscheck.traces.conformance.steps import Actor, Steps, channels_of, persistent_kinds
from dscheck.traces.events.event import NETWORK, Event, EventKind, Place, Trace, TraceHeader
from dscheck.traces.logs.readers.writers.json_lines import event_record, header_record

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
        start = random.choice(initial) if initial else None
        recorder = _Recorder(system, f"{system.protocol} seed {seed} run {run + 1}", start, everything=everything)
        yield recorder.trace(islice(_walk(compiled, start, random), steps), is_dated=has_timestamps(system), seed=seed)


def recorded(system: System, name: str, initial: State, steps: Iterable[tuple[Actor, Transition]]) -> Trace:
    """Convert a run of a spec, which consists of consecutive transitions that do not fail, to a trace."""
    return _Recorder(system, name, initial, everything=False).trace(steps)


def has_timestamps(system: System) -> bool:
    """Return whether the runs of a system are written with timestamps."""
    return bool(system.timing and system.timing.durations.unit and not system.timing.durations.offsets)


def with_origin(system: System, trace: Trace, spec: str, check: str | None, constants: Mapping[str, str]) -> Trace:
    """Return a run with a header that names the spec, check and constants to validate it against."""
    settings: dict[str, Any] = {**({} if check is None else {"check": check}), "set": dict(constants)}
    may_redeliver = any(one.kind == "duplicate" or one.fault_variant or one.handles_persistent for one in system.rules)
    if may_redeliver:
        settings["delivery"] = ["duplicates"]
    return replace(trace, header=replace(trace.header, spec=spec, other={**trace.header.other, **settings}))


def as_json_lines(system: System, trace: Trace, spec: str, check: str, constants: Mapping[str, str]) -> str:
    """Serialize a run, with the header of `with_origin`."""
    header = with_origin(system, trace, spec, check, constants).header
    records = [header_record(header), *map(event_record, trace.events)]
    for record in records:
        record.pop("src", None)  # The output file is the original source of its events.
    return "".join(json.dumps(record, separators=(",", ":")) + "\n" for record in records)


def _walk(compiled: Steps, state: State | None, random: Random) -> Iterator[tuple[Actor, Transition]]:
    """Choose uniformly among the steps that do not fail, for as long as there are any."""
    while state is not None:
        edges = ((actor, rule, edge) for actor in compiled.actors for rule, edge in compiled.edges(actor, state))
        if not (possible := [(actor, rule, edge) for actor, rule, edge in edges if edge[1] is not None]):
            return
        actor, rule, edge = random.choice(possible)
        step = compiled.decoded(rule, edge)
        if has_probabilistic_choice(compiled.system.rules[rule].body):
            step = _by_weight(compiled.system, step, state, random)
        yield actor, step
        state = step.successor


def _by_weight(system: System, step: Transition, state: State, random: Random) -> Transition:
    """Make the probabilistic choices of a step again, by their weights."""
    depth = len(system.rules[step.rule].parameters)
    choices = rule_transitions(system, step.rule, state)
    branches = [one for one in choices if one.bindings[:depth] == step.bindings[:depth] and not one.failed]
    while len(branches) > 1:
        outcomes = list(dict.fromkeys(choice.bindings[depth] for choice in branches))
        (taken,) = random.choices(outcomes, [choice.odds[0] if choice.odds else 1 for choice in outcomes])
        branches = [choice for choice in branches if choice.bindings[depth] == taken]
        depth = depth + 1
    return branches[0]


class _Recorder:
    """Converts the steps from an initial state, if the spec has one, to events."""

    def __init__(self, system: System, name: str, initial: State | None, *, everything: bool) -> None:
        self._system = system
        self._layout = layout_of(system)
        self._channels = channels_of(system)
        self._name = name
        self._initial = initial or ()
        self._everything = everything
        self._events: list[Event] = []
        self._clocks: dict[str, VectorClock[str]] = {}
        self._stamps: dict[str, VectorClock[str]] = {}
        # Messages that are in flight initially have no send event, and therefore no id.
        self._in_flight: dict[Ends, list[tuple[Value, str | None]]] = {
            ends: [(channel.content(message), None) for message in initial[channel.slot]]
            for ends, channel in self._channels.items()
            if initial is not None
        }
        self._persistent_ids: dict[tuple[Ends, Value], str] = {}  # the latest id of each persistent message
        self._counted: set[tuple[Ends, Value, str | None]] = set()
        self._tallies = {
            (rule.name, rule.parameters[1].domain, rule.parameters[0].domain)
            for rule in (*system.rules, *system.receipts)
            if rule.name.startswith(TALLY)
        }
        self._repeatable = persistent_kinds(system)
        self._messages = 0
        self._steps = 0
        self._time: int | None = None

    def trace(self, steps: Iterable[tuple[Actor, Transition]], *, is_dated: bool = False, **settings: Any) -> Trace:
        """Record some steps, and return them with a header that has these further fields."""
        system, state, text = self._system, self._initial, SpecText(self._system, {})
        initial = {
            text.slot(slot): self._json(value, self._layout.slots[slot][0].domain)
            for slot, value in enumerate(state)
            if self._is_shown(slot)
        }
        unit = TraceHeader().unit
        times: Iterable[int | None] = repeat(None)
        if state and is_dated:
            from dscheck.traces.simulation.simulated_times import timestamps

            steps = list(steps)
            unit, times = timestamps(system, state, [step for _, step in steps])
        for (actor, step), time in zip(steps, times, strict=False):
            assert step.successor is not None
            self._time = time
            if system.rules[step.rule].kind not in UNOBSERVED_KINDS:
                self._record(actor, state, step, step.successor)
            state = step.successor
        nodes = [system.process_name(name, at) for name, size in system.processes.items() for at in range(size)]
        nodes += [NETWORK] if any(event.node == NETWORK for event in self._events) else []
        settings["settings"] = dict(system.settings)
        header = TraceHeader("total", nodes=tuple(nodes), spec=system.source.path, initial=initial, other=settings)
        return Trace(self._name, "simulation", "it was simulated", replace(header, unit=unit), tuple(self._events))

    def _record(self, actor: Actor, before: State, step: Transition, after: State) -> None:
        rule = self._system.rules[step.rule]
        for kind, observed in message_events(self._system, before, step):
            if observed.note.kind != "heard":  # Only a quorum handler hears messages.
                continue
            lacks_delivery_step = kind == "lie" or self._is_persistent(observed)
            if lacks_delivery_step:
                self._count(observed, rule.name)
        self._steps += 1
        other = {"step": self._steps, **({"torn": True} if rule.torn else {})}
        msg = None
        for observed in step.notes:
            if observed.note.kind in {"received", "discarded", "lost"}:
                msg = self._taken(observed, step)
            elif observed.note.kind == "duplicated":
                msg = self._repeated(observed, step)
        node = NETWORK if actor is None else self._system.process_name(*actor)
        variables = dict(self._variables(actor, before, after)) if actor else {}
        event = Event(node, 0, action=rule.name, arguments=self._arguments(step), variables=variables, other=other)
        if arrived := next((observed for observed in step.notes if observed.note.kind == "received"), None):
            self._add(self._with_message(event, "recv", arrived, msg))
        else:
            self._add(event if msg is None else replace(event, other={**other, "of": msg}))
        for observed in step.notes:
            if observed.note.kind in {"sent", "dropped"}:
                self._send(observed, Event(node, 0, action=rule.name, other=other))
        for ends, waiting in self._in_flight.items():
            # A crash or a link failure empties a channel, so whatever is in it was sent later in the same step.
            del waiting[: max(0, len(waiting) - len(after[self._channels[ends].slot]))]

    def _count(self, observed: EvaluatedNote, action: str) -> None:
        """Record the delivery of a message that a quorum counts, unless it was recorded before."""
        ends, message = ends_of(observed), observed.message
        msg = self._persistent_ids.get((ends, message))
        if (TALLY + message[0], observed.note.sender.domain, observed.note.receiver.domain) in self._tallies:
            action = TALLY + message[0]
        if (ends, message, msg) not in self._counted:
            self._counted.add((ends, message, msg))
            self._steps += 1
            event = Event(self._system.process_name(*ends[1]), 0, action=action, other={"step": self._steps})
            self._add(self._with_message(event, "recv", observed, msg))

    def _send(self, observed: EvaluatedNote, event: Event) -> None:
        self._messages += 1
        msg, ends = f"m{self._messages}", ends_of(observed)
        if observed.note.kind == "sent" and self._is_persistent(observed):
            self._persistent_ids[ends, observed.message] = msg
        elif observed.note.kind == "sent":
            waiting, content = self._in_flight[ends], self._channels[ends].content(observed.message)
            # A persistent message is not appended to a FIFO channel again if it is already last.
            repeats_last = content[0] in self._repeatable and waiting and waiting[-1][0] == content
            if not repeats_last:
                waiting.append((content, msg))
        self._add(self._with_message(event, "send", observed, msg))

    def _with_message(self, event: Event, kind: EventKind, observed: EvaluatedNote, msg: str | None) -> Event:
        """Make an event the send or the delivery of a message."""
        messages = observed.note.message.domain
        assert isinstance(messages, Message)
        name, *values = observed.message
        fields = {
            field: self._json(value, of)
            for (field, of), value in zip(messages.kind(name).declared_fields, values, strict=False)
        }
        sender, receiver = ends_of(observed)
        peer = self._system.process_name(*(receiver if kind == "send" else sender))
        arguments, other = {**event.arguments, **fields}, {**event.other, "message": name}
        return replace(event, kind=kind, msg=msg, peer=peer, arguments=arguments, other=other)

    def _add(self, event: Event) -> None:
        """Append an event, with its clock and its place."""
        node, msg = event.node, event.msg
        clock = self._clocks.get(node, VectorClock.of({}))
        clock = self._clocks[node] = clock.receive(self._stamps[msg], node) if msg in self._stamps else clock.tick(node)
        if event.kind == "send" and msg is not None:
            self._stamps[msg] = clock
        place = Place(self._name, len(self._events) + _FIRST_LINE)
        self._events.append(replace(event, seq=clock[node], vector=dict(clock.counts), time=self._time, place=place))

    # Observable variables and arguments

    def _is_shown(self, slot: int) -> bool:
        variable, indices = self._layout.slots[slot]
        if variable.ghost:
            return False
        return variable.role == "shared" or (variable.role in _OBSERVABLE and len(indices) == 1)

    def _variables(self, actor: tuple[str, int], before: State, after: State) -> Iterator[tuple[str, Any]]:
        for slot, (variable, indices) in enumerate(self._layout.slots):
            is_shared_or_own = not indices or (variable.indices[0].process, indices[0]) == actor
            is_wanted = self._everything or before[slot] != after[slot]
            if is_shared_or_own and is_wanted and self._is_shown(slot):
                yield short_name(variable), self._json(after[slot], variable.domain)

    def _arguments(self, step: Transition) -> dict[str, Any]:
        by_name: dict[str, list[Any]] = {}
        for binding in step.bindings:
            if binding.shown:
                by_name.setdefault(binding.name, []).append(self._json(binding.value, binding.domain))
        return {name: values[0] if len(values) == 1 else values for name, values in by_name.items()}

    def _json(self, value: Value, domain: Domain) -> Any:
        return as_json(value, domain, self._system.singletons)

    # Messages in flight and their ids

    def _is_persistent(self, observed: EvaluatedNote) -> bool:
        (sender, _), (receiver, _) = ends_of(observed)
        return f"kept {observed.message[0]} {sender}->{receiver}" in self._layout.base

    def _taken(self, observed: EvaluatedNote, step: Transition) -> str | None:
        """Return the id of a message that leaves its channel. A Byzantine message has no send event and no id."""
        rule = self._system.rules[step.rule]
        if rule.handles_persistent:
            return self._persistent_ids.get((ends_of(observed), observed.message))
        waiting = self._in_flight[ends_of(observed)]
        return waiting[0][1] if rule.fault_variant else waiting.pop(self._position(observed, step))[1]

    def _repeated(self, observed: EvaluatedNote, step: Transition) -> str | None:
        waiting, at = self._in_flight[ends_of(observed)], self._position(observed, step)
        waiting.insert(at + 1, waiting[at])
        return waiting[at][1]

    def _position(self, observed: EvaluatedNote, step: Transition) -> int:
        """Find a message in its channel, by its place in the queue or else by value."""
        for binding in step.bindings:
            if binding.name == "place" and observed.note.kind in {"lost", "duplicated"}:
                return int(binding.value)
        ends = ends_of(observed)
        wanted = self._channels[ends].content(observed.message)
        # With a delay, equal messages differ in their age, and a fault chooses one of them.
        copy = next((binding.value for binding in step.bindings if binding.name.startswith("copy ")), 0)
        return [at for at, (content, _) in enumerate(self._in_flight[ends]) if content == wanted][int(copy)]
