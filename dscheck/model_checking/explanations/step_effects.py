"""What a step does, in a form that can be compared between two configurations of a spec."""

from collections.abc import Iterator, Mapping
from dataclasses import field, replace
from typing import NamedTuple

from dscheck.base.record import record
from dscheck.base.time_units import time_text
from dscheck.model_checking.explanations.descriptions import Describer, failure_text, started_timers, timer_of
from dscheck.model_checking.model.analysis.folding import constant_truth
from dscheck.model_checking.model.analysis.traversal import parts_of
from dscheck.model_checking.model.domains import Id, Message, Value
from dscheck.model_checking.model.expressions import Apply, Conditional, Expression, Literal, Narrow
from dscheck.model_checking.model.layout import State
from dscheck.model_checking.model.physical_time import holds_times
from dscheck.model_checking.model.real_time import Timing, ZoneChange
from dscheck.model_checking.model.system import Monitor, System
from dscheck.model_checking.model.values import message_fields
from dscheck.model_checking.semantics.explaining.data_flow import Flow, Output, flow_of, initial_flow
from dscheck.model_checking.semantics.explaining.explain import source_of
from dscheck.model_checking.semantics.step import EvaluatedNote, Transition, initial_notes, initial_timing
from dscheck.results.changed_parts import changed_parts
from dscheck.results.counterexample import MessageEvent

COMPUTE = "compute"  # The verb of the effects that say where a time comes from.
_SENDS = frozenset({"sent", "dropped"})


@record
class StepEffect:
    """One effect of a step, such as `set` with the text `Node[0].term = 2`.

    Attributes:
        subject: the variable, timer or kind of message.
        sender: for `send`, where the message comes from.
        receiver: for `send`, where the message goes.
        line: the 1-based line of the statement, or 0 if it is unknown.
        stored: for a time that is computed and assigned, its symbolic value within the step.
    """

    verb: str
    subject: str
    text: str
    sender: str = ""
    receiver: str = ""
    line: int = field(default=0, compare=False)
    stored: Value = field(default=None, compare=False)


class Assignment(NamedTuple):
    """One execution of an assignment: its 1-based line, and the value that the variable then has."""

    line: int
    stored: Value


def effects_of(describer: Describer, before: State, transition: Transition) -> list[StepEffect]:
    """Return the failure of a step, or else its changes, timer starts and messages."""
    system = describer.system
    if (failed := transition.failed) is not None:
        return [
            StepEffect("fail", "", f"with “{failure_text(failed)}”", line=system.source.line_of(failed.failure.span))
        ]
    assert transition.successor is not None
    step = describer.step(before, transition)
    flow = flow_of(system, before, transition)
    lines = _assignment_lines(describer, flow)
    timed = _timed_variables(describer)
    effects = []
    for change in step.changes:
        name = change.variable
        if name in step.expiries or name in timed:
            continue
        if name in step.timers:
            effects.append(StepEffect("start" if change.after == "true" else "stop", name, f"timer {name}"))
        else:
            effects += (StepEffect("set", name, part, line=lines.get(name, 0)) for part in changed_parts(change))
    effects += _time_assignments(describer, flow)
    effects += _timer_starts(system, transition.timing)
    effects += _sends(describer, transition.notes, flow)
    for prop in system.properties:  # What an operation returns is stored only in the monitor.
        if isinstance(prop.origin, Monitor):
            slot = describer.layout.base[prop.origin.candidates.variable]
            if before[slot] and not transition.successor[slot]:
                effects.append(StepEffect("return", prop.name, f"a result that violates {prop.name}"))
    return effects


def initial_effects(describer: Describer, state: State) -> list[StepEffect]:
    """Return the values, running timers and messages of an initial state."""
    system = describer.system
    flow = initial_flow(system, state)
    lines = _assignment_lines(describer, flow)
    starts = list(_timer_starts(system, initial_timing(system, state)))
    omitted = {*_timed_variables(describer), *(start.subject for start in starts)}
    effects = [
        StepEffect("set", name, f"{name} = {value}", line=lines.get(name, 0))
        for name, value in describer.values(state)
        if name not in omitted
    ]
    notes = next(notes for initial, notes in initial_notes(system) if initial == state)
    return [*effects, *_time_assignments(describer, flow), *starts, *_sends(describer, notes, flow)]


def assignments_in(describer: Describer, flow: Flow) -> dict[str, list[Assignment]]:
    """Return the statements of the spec that have assigned each displayed variable, in order."""
    names = {slot: name for slot, name, _ in describer.shown_slots()}
    assignments: dict[str, list[Assignment]] = {}
    for slot, output in flow.assignments:
        if slot in names and output.statement is not None:
            assignments.setdefault(names[slot], []).append(Assignment(_line(describer.system, output), output.stored))
    return assignments


def inputs_of(describer: Describer, transition: Transition) -> set[StepEffect]:
    """Return the sends of the messages that a step handles, loses or duplicates."""
    return {_send(describer, note) for note in transition.notes if note.note.kind not in _SENDS}


def _line(system: System, output: Output | None) -> int:
    return 0 if output is None else system.source.line_of(output.statement)


def _assignment_lines(describer: Describer, flow: Flow) -> Mapping[str, int]:
    return {name: _line(describer.system, flow.writes.get(slot)) for slot, name, _ in describer.shown_slots()}


def _timed_variables(describer: Describer) -> Mapping[str, int]:
    return {name: slot for slot, name, domain in describer.shown_slots() if holds_times(domain)}


def _time_assignments(describer: Describer, flow: Flow) -> Iterator[StepEffect]:
    """Quote the statements that store times. Their values are symbolic, and any step may renumber them."""
    source = describer.system.source
    for name, slot in _timed_variables(describer).items():
        if slot in flow.writes and (statement := flow.writes[slot].statement) is not None:
            yield StepEffect("execute", name, source.words(statement), line=source.line_of(statement))
            yield from _stored_time(describer.system, name, flow.writes[slot])


def _stored_time(system: System, name: str, assignment: Output) -> Iterator[StepEffect]:
    """Describe an assigned time. If it comes from a local or a comparison, name the constants on which that depends."""
    line = system.source.line_of(assignment.statement)
    inputs = {id(one): one for one in assignment.inputs}
    pending = list(inputs.values())
    for output in pending:  # The list grows.
        new = {id(one): one for one in output.inputs if id(one) not in inputs}
        inputs |= new
        pending += new.values()
    earlier = [one.value for one in pending]
    if assignment.statement and _constants_in(system, *earlier):
        text = system.source.words(assignment.statement) + _constants_in(system, assignment.value, *earlier)
        yield StepEffect(COMPUTE, name, text, line=line, stored=assignment.stored)
    else:
        yield from (replace(one, stored=assignment.stored) for one in _computed_time(system, name, assignment.value))


def _constants_in(system: System, *values: Expression) -> str:
    """Return a clause such as `, where TTL is 5`, or an empty string if the values use no constant."""
    names = {system.source.words(one.span): one for one in parts_of(values) if isinstance(one, Literal) and one.span}
    constants = [f"{name} is {system.settings[name]}" for name in names if name in system.settings]
    return f", where {' and '.join(constants)}" if constants else ""


def _computed_time(system: System, subject: str, value: Expression) -> Iterator[StepEffect]:
    """Describe a time by the alternative that the constants select, and by the constants in it."""
    match value:
        case Narrow(inner):
            yield from _computed_time(system, subject, inner)
        case Conditional(test, then, otherwise) if (truth := constant_truth(test)) is not None:
            yield from _computed_time(system, subject, then if truth else otherwise)
        case _ if (span := source_of(value)) is not None:
            source = system.source
            where = _constants_in(system, value)
            yield StepEffect(COMPUTE, subject, f"{subject} = {source.words(span)}{where}", line=source.line_of(span))


def _times_sent(system: System, notes: tuple[EvaluatedNote, ...], flow: Flow) -> Iterator[StepEffect]:
    for message in dict.fromkeys(note.message for note in notes if note.note.kind in _SENDS):
        output = flow.sends.get(message)
        if output is not None and isinstance(built := output.value, Apply) and isinstance(built.domain, Message):
            for (name, domain), value in zip(built.domain.kind(message[0]).fields, built.arguments[1:], strict=False):
                if holds_times(domain):
                    yield from _computed_time(system, f"{message[0]}.{name}", value)


def _timer_starts(system: System, changes: tuple[Value, ...]) -> Iterator[StepEffect]:
    for start in started_timers(changes):
        assert system.timing is not None
        name = timer_of(system, start.key)
        written = system.timing.sources[start.number]
        line = 0 if written is None else system.source.line_of(written.span)
        yield StepEffect("start", name, f"timer {name}{_duration(system.timing, start)}", line=line)


def _duration(timing: Timing, start: ZoneChange) -> str:
    """Return the duration of a timer on its own clock, such as ` for 150..300`, or nothing if it has none."""
    if not start.low and start.high is None:
        return " until a clock reading" if start.key in timing.targets else ""
    process = start.key[0].removeprefix("timer ").partition(".")[0]
    drift = timing.durations.drift.get(process, 0)
    unit = timing.durations.unit
    low = time_text(start.low / timing.ticks * (1 + drift), unit)
    high = "inf" if start.high is None else time_text(start.high / timing.ticks * (1 - drift), unit)
    return f" for {low}" if low == high else f" for {low}..{high}"


def _sends(describer: Describer, notes: tuple[EvaluatedNote, ...], flow: Flow) -> Iterator[StepEffect]:
    for note in notes:
        if note.note.kind in _SENDS:
            yield replace(_send(describer, note), line=_line(describer.system, flow.sends.get(note.message)))
    yield from _times_sent(describer.system, notes, flow)


def _send(describer: Describer, event: EvaluatedNote) -> StepEffect:
    """Describe a message without its implicit timestamp and the values of its times."""
    note = event.note
    assert isinstance(note.message.domain, Message)
    assert isinstance(note.sender.domain, Id)
    assert isinstance(note.receiver.domain, Id)
    kind = note.message.domain.kind(event.message[0])
    values = message_fields(event.message, note.message.domain, describer.system.singletons)
    fields = {name: "…" if holds_times(of) else values[name] for name, of in kind.fields if name.isidentifier()}
    sender = describer.id_text(note.sender.domain, event.sender)
    receiver = describer.id_text(note.receiver.domain, event.receiver)
    text = MessageEvent(kind.name, sender, receiver, "sent", fields).with_field_names
    return StepEffect("send", kind.name, text, sender, receiver)
