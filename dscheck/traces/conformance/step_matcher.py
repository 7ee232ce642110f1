"""Comparison of transitions with recorded steps: process, action, message, arguments and variables.

Events of one node with the same `step` field record one step: an action and the messages that it sent. A send
without that field is either a step of its own or a message of the node's previous step; the search tries both.
"""

from collections.abc import Collection, Hashable, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cache, partial
from typing import Any

from dscheck.model.domains import Domain, Optional, Value
from dscheck.model.layout import State, layout_of
from dscheck.model.system import TALLY, System
from dscheck.model.values import show
from dscheck.options import setting_text
from dscheck.semantics.step import Binding, EvaluatedNote, Transition
from dscheck.spelling import hint
from dscheck.traces.causality.messages import BROADCAST_PEERS
from dscheck.traces.conformance.constraints import (
    START,
    TORN_START,
    EventConstraint,
    MessagePattern,
    Mismatch,
    ObservedValue,
    RecordedStep,
    SentMessage,
    ends_of,
)
from dscheck.traces.conformance.event_classes import fingerprint, flat_value
from dscheck.traces.conformance.name_matching import (
    Naming,
    UnknownName,
    aliases,
    argument_names,
    messages_named,
    namesakes,
    rules_named,
    without_module,
)
from dscheck.traces.conformance.steps import Actor, Process, channels_of, messages_between
from dscheck.traces.events.event import EVERYWHERE, Event
from dscheck.traces.events.recorded_values import SCALAR_TYPES, text_of
from dscheck.traces.events.typed_values import TypedValues, first_unpaired

SENT_KINDS = {"sent", "dropped"}
RECEIVED_KINDS = {"received", "discarded", "heard"}


class StepMatcher:
    """Translates events to constraints, and checks the transitions of one system against them."""

    def __init__(self, system: System, names: Naming, words: Mapping[str, str], flat_names: Sequence[str] = ()) -> None:
        """Index the names of a system.

        Args:
            words: maps names in the trace to actions and messages of the spec.
            flat_names: fields outside `vars` and `args` to compare as the variables or arguments of these names.
        """
        self._flat_names = flat_names
        self.flat_fields: dict[str, None] = {}  # those that were compared, as `vars.x` or `args.x`
        self.system = system
        self.names = names
        self._actors = {**{system.process_name(*process): process for process in names.ids}, **names.actors}
        self.ignored: dict[str, None] = {}
        self.recorded = TypedValues(names, system.singletons, self._ignore)
        self.agrees = self.recorded.agrees
        self._words = words
        self.layout = layout_of(system)
        self.channels = channels_of(system)
        self._messages = messages_between(system)
        self.kinds = {kind.name: kind for message in self._messages.values() for kind in message.kinds}
        self._slots = {(variable.name, indices): slot for slot, (variable, indices) in enumerate(self.layout.slots)}
        self._owners: dict[str, list[str]] = {}  # the process sets that have a variable of each name
        for process, _, name in (variable.name.partition(".") for variable in system.variables):
            if name and process in system.processes:
                self._owners.setdefault(name, []).append(process)
        self.up_slots = {
            (variable.indices[0].process, indices[0]): slot
            for slot, (variable, indices) in enumerate(self.layout.slots)
            if variable.role == "up"
        }
        self.fields = {name for kind in self.kinds.values() for name, _ in kind.fields}
        self._field_layouts = {
            (*pair, kind.name): {name: (at, domain) for at, (name, domain) in enumerate(kind.fields, 1)}
            for pair, messages in self._messages.items()
            for kind in messages.kinds
        }
        self._arguments = tuple(map(argument_names, system.rules))
        self._aliases = tuple(map(aliases, system.rules))
        rules = tuple(enumerate(system.rules))
        self._unhandled = frozenset(at for at, rule in rules if rule.kind == "discard" or rule.name.startswith(TALLY))
        self._handlers = frozenset(at for at, rule in rules if rule.kind in ("arrival", "quorum")) - self._unhandled
        self._rule_names = {rule.name for rule in system.rules}
        self._rules_named = cache(partial(rules_named, system))
        self._namesakes = cache(partial(namesakes, system))
        self._messages_named = cache(partial(messages_named, kinds=self.kinds))
        self._observed: dict[tuple[Actor, str, Hashable], ObservedValue] = {}
        self._choices_of_sends: set[str] = set()  # the arguments of sends that may be choices of their steps

    # Constraints of events

    def constraint(self, event: Event, known: Event | None = None) -> EventConstraint:
        """Return the constraints of an event.

        Args:
            known: the event at the other end of its message, which supplies fields that this one omits.

        Raises:
            UnknownName: the spec has no message of the recorded name, or `torn` has an invalid value.
        """
        actor = self.names.actors[event.node]
        name = self._word(event.action)
        rules: frozenset[int] | None = None
        message: MessagePattern | None = None
        kinds: frozenset[str] | None = None
        involves: frozenset[str] | None = None
        if name:
            rules = self._rules_named(name)
            if event.kind in ("send", "recv") and (kinds := self._kinds_of_action(event)):
                rules = None
            elif event.kind != "recv" and (steps := self._namesakes(rules, actor and actor[0])):
                self.names.assumed[f"`{event.action}` may be {steps}"] = None
        if event.kind in ("send", "recv"):
            kinds = self._kinds(event, kinds, known)
        elif event.other.get("message") != event.action:
            involves = self._kinds(event, None, None)
        elif rules and not rules <= self._handlers and self._messages_named(name):
            self._ignore("`message` where it repeats `action`")
        if event.kind == "internal" and event.peer is not None:
            self._ignore("`peer` of an event whose `kind` is neither send nor recv")
        if self._flat_names:
            event = self._with_flat_fields(event, rules, kinds)
        arguments = event.arguments
        if event.kind in ("send", "recv"):
            message = self._message(event, kinds, known)
            arguments = {}
        if event.kind == "recv":
            # A delivery bypasses the handlers only if the event says so. A crashed process records nothing.
            rules = self._handlers if rules is None else rules & (self._handlers | self._unhandled)
        return EventConstraint(
            event,
            rules,
            message,
            arguments,
            tuple(self._values(actor, event.variables)),
            tuple(self._values(actor, event.before)),
            None if event.other.get("torn") in (None, "") else bool(switch_of(event, "torn")),
            event.kind == "send" and bool(event.peer) and event.peer in BROADCAST_PEERS - self.names.actors.keys(),
            involves,
        )

    def _word(self, name: str | None) -> str:
        return "" if name is None else self._words.get(name, without_module(name))

    def _kinds_of_action(self, event: Event) -> frozenset[str] | None:
        """Return the message kinds that the action of a send or delivery names, or None if it may name a step."""
        name = self._word(event.action)
        if not name or name in self._rule_names or (event.kind == "send" and name.startswith("on ")):
            return None
        return self._messages_named(name) or None

    def _kinds(self, event: Event, of_action: frozenset[str] | None, known: Event | None) -> frozenset[str] | None:
        """Return the message kinds that both `action` and `message` allow, or else those that the send names."""
        kinds = of_action
        name = event.other.get("message")
        if name not in (None, ""):
            named = self._messages_named(self._word(str(name)))
            if named:
                kinds = named if kinds is None else kinds & named
            elif not isinstance(name, str | int) or " " in str(name).strip():
                self._ignore("`message` where it is text and not a name")
            else:
                advice = hint(str(name), self.kinds, f"it has {', '.join(self.kinds) or 'none'}")
                problem = f"the spec has no message called `{name}`; {advice}"
                raise UnknownName(f"{event.place}: {problem}\nTranslate the name with --word {name}=MESSAGE.")
        if known is None or kinds is not None:
            return kinds
        name = known.other.get("message")
        return (isinstance(name, str) and self._messages_named(self._word(name))) or self._kinds_of_action(known)

    def _with_flat_fields(self, event: Event, rules: frozenset[int] | None, kinds: frozenset[str] | None) -> Event:
        """Move the fields that are named like a variable or an argument of the event into `vars` and `args`."""
        declared = {name for at in rules or () for name in self._arguments[at]}
        if event.kind == "internal":
            kinds = frozenset(self.system.rules[at].about for at in self._handlers.intersection(rules or ()))
        elif not kinds:
            kinds = frozenset(self.kinds)
        declared |= {name for kind in kinds if kind in self.kinds for name, _ in self.kinds[kind].fields}
        arguments = dict(event.arguments)
        variables = dict(event.variables)
        for name in self._flat_names:
            value = flat_value(event, name)
            if value is None and name not in event.other:
                continue
            slot = self._slot(self.names.actors[event.node], name)
            is_state = slot is not None and name in ("role", "term")  # These describe the node, not its message.
            is_argument = name in declared and not is_state
            if name in variables or (is_argument and name in arguments):
                if value not in [known[name] for known in (variables, arguments) if name in known]:
                    self._ignore(f"the plain field `{name}` of some events")
                elif slot is not None and name in declared and (name in variables) != (name in arguments):
                    self._assume_place(name, *(("vars", "args") if name in variables else ("args", "vars")))
            elif value is None and (is_argument or slot is None or not self._may_be_none(slot)):
                self._ignore(f"the plain field `{name}` where it is null")
            elif is_argument:
                arguments[name] = value
                self._read_flat(name, "args", "vars" if slot is not None and name not in event.before else "")
            elif slot is None or name in event.before:
                self._ignore(f"the plain field `{name}` of some events")
            else:
                is_word = name == "role" and not self.recorded.values(value, self.layout.slots[slot][0].domain)
                variables[name] = str(value).lower() if is_word else value  # Roles are not case-sensitive.
                self._read_flat(name, "vars", "args" if name in declared and name not in arguments else "")
        if len(arguments) + len(variables) == len(event.arguments) + len(event.variables):
            return event
        return replace(event, arguments=arguments, variables=variables)

    def _read_flat(self, name: str, place: str, other: str) -> None:
        """Record that a plain field is read as an entry of `place`, and report an `other` place that it may mean."""
        self.flat_fields[f"{place}.{name}"] = None
        if other:
            self._assume_place(name, place, other)

    def _assume_place(self, name: str, place: str, other: str) -> None:
        self.names.assumed[f"the plain field `{name}` is `{place}.{name}`, not `{other}.{name}`"] = None

    def _may_be_none(self, slot: int) -> bool:
        return isinstance(self.layout.slots[slot][0].domain, Optional)

    def ignore_all_but_variables(self, event: Event) -> None:
        """Report the fields of an observation that describe a step."""
        if event.action is not None:
            self._ignore(f"the action `{event.action}` of an observation")
        if event.kind != "internal" or event.other.get("message"):
            self._ignore("the message of an observation")
        if event.other.get("torn"):
            self._ignore("`torn` of an observation")
        for name in event.arguments:
            self._ignore(f"the argument `{name}` of an observation")

    def _message(self, event: Event, kinds: frozenset[str] | None, known: Event | None) -> MessagePattern:
        # The other arguments of a send are choices of the sender, which say nothing about the delivery.
        declared = {name for kind in kinds or () for name, _ in self.kinds[kind].fields}
        of_send = {} if known is None else known.arguments
        fields = {name: value for name, value in of_send.items() if name in declared or name.isdecimal()}
        fields.update(event.arguments)
        for field in list(fields):
            is_known = field.isdecimal() or field in self.fields or self._is_argument(field)
            if not is_known and not (event.kind == "recv" and self._is_sender(field, event, kinds)):
                self._ignore(f"`{field}`, which is not a message field of the spec")
                del fields[field]
            elif event.kind == "send" and field not in declared:
                self._choices_of_sends.add(field)
        peer = known.node if known and event.peer not in self.names.actors else event.peer
        return MessagePattern(kinds, fields, self.names.actors.get(peer) if peer is not None else None)

    def _is_argument(self, name: str) -> bool:
        return any(name in names for names in self._arguments)

    def _is_sender(self, name: str, delivery: Event, kinds: frozenset[str] | None) -> bool:
        """Return whether every handler that may take a delivery calls its sender by this name."""
        actor = self.names.actors[delivery.node]
        own = (rule for at in self._handlers if actor and (rule := self.system.rules[at]).process == actor[0])
        return {rule.sender_name for rule in own if not kinds or rule.about in kinds} == {name}

    def _aliased(self, step: Transition) -> list[Binding]:
        """Return the bindings that a label omits or renames, under their names in the spec if those are free."""
        if not (names := self._aliases[step.rule]):
            return []
        taken = {one.name for one in step.bindings if one.shown}
        renamed = (replace(one, name=names[one.name], shown=True) for one in step.bindings if one.name in names)
        return [one for one in renamed if one.name not in taken]

    def _choices(self, step: Transition, names: Collection[str]) -> Iterator[Binding]:
        """Yield the parameters, choices and senders of a transition that have some names."""
        return (one for one in (*step.bindings, *self._aliased(step)) if one.shown and one.name in names)

    def _values(self, actor: Actor, recorded: Mapping[str, Any]) -> Iterator[ObservedValue]:
        for name, value in recorded.items():
            key = (actor, name, value if value.__class__ in SCALAR_TYPES else fingerprint(value))
            if key not in self._observed and (slot := self._slot(actor, name)) is not None:
                self._observed[key] = self._observation(slot, value)
            if key in self._observed:
                yield self._observed[key]
                continue
            slot = None
            short = without_module(name)
            if list(map(without_module, recorded)).count(short) == 1:
                slot = self._slot(actor, short)
            if slot is None and name in self._actors and isinstance(value, Mapping):
                yield from self._values(self._actors[name], value)
            elif slot is None and (observations := self._by_process(short, value)):
                yield from observations
            elif slot is None and short in self._owners:
                self._ignore(f"`{name}`, which is recorded without its process")
            elif slot is None:
                self._ignore(f"`{name}`, which is not a variable of the spec")
            else:
                yield self._observation(slot, value)

    def _observation(self, slot: int, recorded: Any) -> ObservedValue:
        return ObservedValue(slot, self.slot_text(slot), recorded, self.layout.slots[slot][0].domain)

    def _slot(self, actor: Actor, name: str) -> int | None:
        """Return the slot of a variable. The name may be qualified with a node or a process."""
        if (name, ()) in self._slots:
            return self._slots[name, ()]
        owner, dot, rest = name.replace(" honest", ".honest").rpartition(".")
        if dot:
            actor, name = self._actors.get(owner), rest
        if actor is None:  # without a process, the name must be unique
            alone = [slot for key, slot in self._slots.items() if key[0].partition(".")[2] == name and not dot]
            return alone[0] if len(alone) == 1 else None
        own = (f"{actor[0]}.{name}", f"{name} {actor[0]}")
        return next((self._slots[key, (actor[1],)] for key in own if (key, (actor[1],)) in self._slots), None)

    def _by_process(self, name: str, value: Any) -> tuple[ObservedValue, ...]:
        """Expand a map such as `{n1: 0, n2: 3}` to one observation per process."""
        if not isinstance(value, Mapping):
            return ()
        for process, size in self.system.processes.items():
            slots = [self._slot((process, index), name) for index in range(size)]
            observations = [
                self._observation(slot, part)
                for key, part in value.items()
                for index, slot in enumerate(slots)
                if slot is not None and self.names.is_process(key, process, index)
            ]
            if observations and len(observations) == len(value) == len({observed.slot for observed in observations}):
                others = [other for other in self._owners.get(name, ()) if other != process]
                if others and all(str(key).isdecimal() for key in value):
                    self.names.assumed[f"`{name}` by index is that of {process}, not {' or '.join(others)}"] = None
                return tuple(observations)
        return ()

    def slot_text(self, slot: int) -> str:
        """Return the display name of a slot, such as `Node[1].mode`."""
        variable, indices = self.layout.slots[slot]
        if not variable.indices:
            return variable.name
        owner = self.system.process_name(variable.indices[0].process, indices[0])
        return f"{owner}.{variable.name.partition('.')[2] or variable.name.partition(' ')[0]}"

    def _ignore(self, what: str) -> None:
        self.ignored[what] = None

    # Comparison with transitions

    def mismatches(self, item: RecordedStep, before: State, step: Transition) -> Iterator[Mismatch]:
        """Yield the differences between a recorded step and a transition of the same process."""
        if step.successor is None:
            yield Mismatch("the outcome", "success", "a failure" if step.failed is None else _failure(step))
            return
        yield from self.values(item.first.before, before)
        constraint = item.first
        differences: list[Mismatch] = []
        if constraint.message is not None:
            kinds = RECEIVED_KINDS if constraint.event.kind == "recv" else SENT_KINDS
            differences += self._message_mismatches(constraint, step, kinds)
            yield from differences
        if constraint.involves and constraint.involves.isdisjoint(note.message[0] for note in step.notes):
            yield Mismatch("the message", " or ".join(sorted(constraint.involves)), "neither sent nor handled")
        yield from self._argument_mismatches(constraint, step)
        yield from self.values(constraint.after, step.successor)
        for send in item.sends:
            yield from self.earlier_values(send, before, step.successor)
            yield from self.values(send.after, step.successor)
            if send.event.kind != "send":
                yield Mismatch("the step", f"{send.recorded_name()} after another event of it", "recorded by one event")
                return
        if item.sends:
            sent = self.sent(step)
            recorded = [send for send in (constraint, *item.sends) if send.event.kind == "send"]
            left = first_unpaired(recorded, sent, lambda send, one: self.is_sent(send, item.actor, one))
            if left is not None and not (differences and recorded[left] is constraint):
                text = ", ".join(self.message_text(item.actor, one) for one in sent) or "nothing"
                yield Mismatch("what is sent", self.pattern_text(recorded[left]), text)
        for send in (constraint, *item.sends):
            if send.is_broadcast and item.actor is not None:
                matching = [one for one in self.sent(step) if self.is_sent(send, item.actor, one)]
                if matching and not any(self.broadcasts(item.actor, one, matching) for one in matching):
                    text = ", ".join(self.message_text(item.actor, one) for one in matching)
                    yield Mismatch("what is sent", self.pattern_text(send), text)

    def accepts(self, item: RecordedStep, before: State, step: Transition) -> bool:
        """Return whether a transition matches the recorded step."""
        return next(self.mismatches(item, before, step), None) is None

    def sent(self, step: Transition, origin: State | None = None) -> tuple[SentMessage, ...]:
        """Return the messages that a transition from the state `origin` sent, with their receivers."""
        transfers = [transfer for transfer in step.notes if transfer.note.kind in SENT_KINDS]
        names = self._choices_of_sends
        choices = tuple(self._choices(step, names)) if names else ()
        sent = []
        for number, one in enumerate(transfers):
            sent.append(SentMessage(step.rule, one.message, ends_of(one)[1], number, origin, choices))
        return tuple(sent)

    def sent_at_start(self, state: State, notes: tuple[EvaluatedNote, ...]) -> list[tuple[Process, SentMessage]]:
        """Return the messages that `on start` sent on the way to an initial state, with their senders."""
        senders = [ends_of(note)[0] for note in notes if note.note.kind in SENT_KINDS]
        crashed = {process for process, slot in self.up_slots.items() if not state[slot]}
        sent = zip(senders, self.sent(Transition(START, (), state, notes=notes)), strict=True)
        return [(sender, replace(one, rule=TORN_START) if sender in crashed else one) for sender, one in sent]

    def copies(self, sent: SentMessage, others: Iterable[SentMessage]) -> list[SentMessage]:
        """Return a message, and for each other receiver one of the `others` that has the same declared fields."""
        width = 1 + sum(not name.startswith(("@", "·")) for name, _ in self.kinds[sent.message[0]].fields)
        copies = {sent.receiver: sent}
        for other in sorted(others, key=lambda one: one.message != sent.message):  # Prefer the same causal past.
            if other.message[:width] == sent.message[:width]:
                copies.setdefault(other.receiver, other)
        return list(copies.values())

    def broadcasts(self, sender: Process, sent: SentMessage, others: Iterable[SentMessage]) -> list[list[SentMessage]]:
        """Return a list of the `copies` of a message if they form a broadcast, and otherwise an empty one.

        A broadcast reaches every other process of the sets that it is sent to, or of the whole spec if it is sent
        only to singletons. A crash may cut it short.
        """
        copies = self.copies(sent, others)
        reached = {sender, *(one.receiver for one in copies)}
        sizes = self.system.processes
        sets = {one.receiver[0] for one in copies} - self.system.singletons or sizes.keys()
        is_complete = all((name, index) in reached for name in sets for index in range(sizes[name]))
        return [copies] if is_complete or self.is_torn(sent) else []

    def earlier_values(self, send: EventConstraint, origin: State | None, state: State) -> list[Mismatch]:
        """Compare `vars_before` of a send that does not begin its step.

        They may have been read before the step, in the state `origin`, or just before the event, in `state`.
        """
        if not send.before or not any(self.values(send.before, state)):
            return []
        return list(self.values(send.before, state if origin is None else origin))

    def is_sent(self, constraint: EventConstraint, sender: Actor, sent: SentMessage) -> bool:
        """Return whether a send event matches a sent message, and the choices of the step that sent it."""
        pattern = constraint.message
        if pattern is None or sender is None:
            return False
        if constraint.rules is not None and sent.rule not in constraint.rules:
            return False
        if constraint.torn is not None and constraint.torn != self.is_torn(sent):
            return False
        if sent.choices:
            declared = self._field_layouts[sender[0], sent.receiver[0], sent.message[0]]
            chosen = _by_name(one for one in sent.choices if one.name in pattern.fields and one.name not in declared)
            if any(self._argument_mismatch(name, pattern.fields[name], chosen[name]) for name in chosen):
                return False
            fields = {name: value for name, value in pattern.fields.items() if name not in chosen}
            pattern = MessagePattern(pattern.kinds, fields, pattern.peer)
        return self.is_message(pattern, sent.message, sender, sent.receiver, sent.receiver)

    def is_torn(self, sent: SentMessage) -> bool:
        """Return whether the sender of a message crashed in the step that sent it."""
        return sent.rule == TORN_START or (sent.rule != START and self.system.rules[sent.rule].torn)

    def values(self, recorded: Sequence[ObservedValue], state: State) -> Iterator[Mismatch]:
        """Yield the recorded variables that differ from a state."""
        for observed in recorded:
            value = state[observed.slot]
            if value == observed.last_match or self.agrees(observed.recorded, value, observed.domain):
                observed.last_match = value
            else:
                yield Mismatch(observed.name, observed.recorded, value, observed.domain, observed.slot)

    def is_message(
        self, pattern: MessagePattern, message: Value, sender: Process, receiver: Process, peer: Actor = None
    ) -> bool:
        """Return whether a message matches a pattern. `peer` defaults to the sender."""
        if pattern.kinds is not None and message[0] not in pattern.kinds:
            return False
        if pattern.peer is not None and pattern.peer != (peer or sender):
            return False
        layout = self._field_layouts[sender[0], receiver[0], message[0]]
        for name, recorded in pattern.fields.items():
            if name not in layout:  # a position or an unknown name
                return next(self.differences(pattern, message, sender, receiver, peer), None) is None
            at, domain = layout[name]
            if not self.agrees(recorded, message[at], domain):
                return False
        return True

    def receives(self, item: RecordedStep, step: Transition) -> bool:
        """Return whether a transition consumes the message of a delivery, whose event may record another one too."""
        constraint, pattern = item.first, item.first.message
        assert pattern is not None
        kinds = (self.kinds[note.message[0]] for note in step.notes if note.note.kind in RECEIVED_KINDS)
        own = self._arguments[step.rule].union(name for kind in kinds for name, _ in kind.fields)
        fields = {name: value for name, value in pattern.fields.items() if name in own or name.isdecimal()}
        if len(fields) < len(pattern.fields):
            constraint = replace(constraint, message=replace(pattern, fields=fields))
        return not any(self._message_mismatches(constraint, step, RECEIVED_KINDS))

    def initial(self, recorded: Mapping[str, Any]) -> tuple[ObservedValue, ...]:
        """Resolve the header's initial values, which are keyed by variable (`n1.x`, `x`) or nested by node."""
        constants = self.system.settings
        for name in filter(constants.__contains__, recorded):
            if setting_text(recorded[name]) != constants[name]:
                self._ignore(f"`{name}` of the header's `init` (the spec has {name} = {constants[name]})")
        return tuple(self._values(None, {name: recorded[name] for name in recorded if name not in constants}))

    def message_text(self, sender: Actor, sent: SentMessage) -> str:
        """Format a sent message: `Request(3) to Node[1]`."""
        assert sender is not None
        text = self.shown(sent.message, self._messages[sender[0], sent.receiver[0]])
        return f"{text} to {self.system.process_name(*sent.receiver)}"

    def content_text(self, content: Value, sender: Process, receiver: Process) -> str:
        """Format the declared fields of a message, which may lack the others: `Request(3)`."""
        fields = zip(self._messages[sender[0], receiver[0]].kind(content[0]).fields, content[1:], strict=False)
        values = ", ".join(self.shown(value, of) for (name, of), value in fields if not name.startswith(("@", "·")))
        return f"{content[0]}({values})" if values else str(content[0])

    def shown(self, value: Value, domain: Domain) -> str:
        """Format a value in the syntax of specs."""
        return show(value, domain, self.system.singletons)

    def _message_mismatches(self, constraint: EventConstraint, step: Transition, kinds: set[str]) -> Iterator[Mismatch]:
        pattern = constraint.message
        assert pattern is not None
        choices = _by_name(self._choices(step, pattern.fields))
        extra = {name: value for name, value in pattern.fields.items() if name in choices}
        transfers = []
        for transfer in step.notes:
            if transfer.note.kind in kinds:
                sender, receiver = ends_of(transfer)
                peer = sender if constraint.event.kind == "recv" else receiver
                if not extra and self.is_message(pattern, transfer.message, sender, receiver, peer):
                    return
                transfers.append((transfer.message, sender, receiver, peer))
        best: list[Mismatch] | None = None
        for message, sender, receiver, peer in transfers:
            fields = {name for name, _ in self.kinds[message[0]].fields}
            known = {name: value for name, value in pattern.fields.items() if name not in extra or name in fields}
            of_message = MessagePattern(pattern.kinds, known, pattern.peer)
            differences = list(self.differences(of_message, message, sender, receiver, peer))
            for name, value in extra.items():
                if name not in fields and (mismatch := self._argument_mismatch(name, value, choices[name])):
                    differences.append(mismatch)
            if not differences:
                return
            if best is None or len(differences) < len(best):
                best = differences
        if best is None:
            pattern_text = self.pattern_text(constraint)
            done = (
                "absent (the step receives nothing)"
                if constraint.event.kind == "recv"
                else "absent (the step sends nothing)"
            )
            yield Mismatch("the message", pattern_text, done)
        else:
            yield from best

    def differences(
        self, pattern: MessagePattern, message: Value, sender: Process, receiver: Process, peer: Actor = None
    ) -> Iterator[Mismatch]:
        """Yield the differences between a message and a pattern. `peer` defaults to the sender."""
        if pattern.kinds is not None and message[0] not in pattern.kinds:
            yield Mismatch("the message", pattern.kinds, message[0])
            return
        peer = peer or sender
        if pattern.peer is not None and pattern.peer != peer:
            yield Mismatch("the other end", self.system.process_name(*pattern.peer), self.system.process_name(*peer))
        fields = self._messages[sender[0], receiver[0]].kind(message[0]).fields
        places = {name: at for at, (name, _) in enumerate(fields)}
        for name, recorded in pattern.fields.items():
            at = int(name) if name.isdecimal() and int(name) < len(fields) else places.get(name)
            if at is None:
                yield Mismatch(name, _text(recorded), f"not a field of {message[0]}")
            elif not self.agrees(recorded, message[at + 1], fields[at][1]):
                yield Mismatch(f"{message[0]}.{fields[at][0]}", recorded, message[at + 1], fields[at][1])

    def difference(self, mismatch: Mismatch) -> str:
        """Format a difference: `Vote.reject is true, where false is recorded`."""
        recorded = mismatch.recorded
        value = mismatch.spec
        if mismatch.domain is not None:
            by_length = recorded.__class__ is int and isinstance(value, tuple | frozenset)
            value = f"{len(value)} long" if by_length else self.shown(value, mismatch.domain)
            recorded = _text(recorded)
        elif isinstance(recorded, frozenset):
            recorded = " or ".join(sorted(recorded)) or "one name in `action` and another in `message`"
        return f"{mismatch.what} is {value}, where {recorded} is recorded"

    def _argument_mismatches(self, constraint: EventConstraint, step: Transition) -> Iterator[Mismatch]:
        if not constraint.arguments:
            return
        rule = self.system.rules[step.rule]
        bound = _by_name(binding for binding in step.bindings if binding.shown)
        in_order = list(bound)
        bound |= {binding.name: [binding] for binding in step.bindings if binding.name == "self"}
        handled = [note for note in step.notes if note.note.kind in ("received", "heard")]
        for note in handled[:1]:
            sender, receiver = ends_of(note)
            for name, (at, domain) in self._field_layouts[sender[0], receiver[0], note.message[0]].items():
                if name in bound and name in constraint.arguments and bound[name][0].value != note.message[at]:
                    self.names.assumed[f"`{name}` is an argument of `{rule.name}`, not a field of the message"] = None
                elif all(other.message[at] == note.message[at] for other in handled):
                    bound.setdefault(name, [Binding(name, note.message[at], domain)])
        bound = _by_name(self._aliased(step)) | bound
        for name, recorded in constraint.arguments.items():
            if name == rule.sender_name and name not in bound:
                self._ignore(f"`{name}`, which `{rule.name}` does not read")
                continue
            key = in_order[int(name)] if name.isdecimal() and int(name) < len(in_order) else name
            # in ITF, the acting process may be one of the picks
            if key not in bound and constraint.event.node == EVERYWHERE:
                key = "self"
                form = "the index of " if str(recorded).isdecimal() else ""
                self.names.assumed[f"the argument `{name}` is {form}the process that acts"] = None
            if key not in bound:
                yield Mismatch(f"argument {name}", _text(recorded), "not declared")
            elif mismatch := self._argument_mismatch(name, recorded, bound[key]):
                yield mismatch

    def _argument_mismatch(self, name: str, recorded: Any, bindings: Sequence[Binding]) -> Mismatch | None:
        """Compare an argument. A choice that a step makes several times is recorded as a list."""
        parts = recorded if len(bindings) > 1 and isinstance(recorded, list) else [recorded]
        if len(parts) == len(bindings) and all(
            self.agrees(part, one.value, one.domain) for part, one in zip(parts, bindings, strict=True)
        ):
            return None
        text = ", ".join(self.shown(one.value, one.domain) for one in bindings)
        return Mismatch(f"argument {name}", _text(recorded), text)

    def pattern_text(self, constraint: EventConstraint) -> str:
        """Format the recorded parts of a message: `Request(ts: 3) from Node[1]`."""
        message = constraint.message
        if message is None:
            return "a message"
        kind = " or ".join(sorted(message.kinds)) if message.kinds else "a message"
        fields = ", ".join(f"{name}: {_text(value)}" for name, value in message.fields.items())
        text = f"{kind}({fields})" if fields else kind
        if message.peer is None:
            return f"{text} to every node" if constraint.is_broadcast else text
        return f"{text} {'from' if constraint.event.kind == 'recv' else 'to'} {self.system.process_name(*message.peer)}"


def switch_of(event: Event, name: str, *words: str) -> bool | str:
    """Return a field that is Boolean or one of some words. A text log has `true` and `false` as strings.

    Raises:
        UnknownName: it has another value.
    """
    value = event.other.get(name)
    if not value:
        return False
    text = str(value).lower()
    if text in words:
        return text
    if text not in ("true", "1", "false", "0"):
        allowed = ("true", "false", *words)
        advice = hint(text, allowed, f"its values are {', '.join(allowed)}")
        raise UnknownName(f"{event.place}: `{name}` cannot be `{_text(value)}`; {advice}")
    return text in ("true", "1")


def _by_name(bindings: Iterable[Binding]) -> dict[str, list[Binding]]:
    found: dict[str, list[Binding]] = {}
    for binding in bindings:
        found.setdefault(binding.name, []).append(binding)
    return found


def _failure(step: Transition) -> str:
    assert step.failed is not None
    return f"a failure ({step.failed.failure.message.replace('{value}', step.failed.value)})"


def _text(recorded: Any) -> str:
    text = text_of(recorded)
    return text if len(text) <= 60 else text[:59] + "…"
