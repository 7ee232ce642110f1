"""A brute-force oracle for trace validation. It uses the reference semantics, and nothing of `dscheck.traces`.

It compares all pairs of events to find their order, and enumerates every interleaving of the steps that extends it.
Each message of a run is a separate object, which a send event names and a delivery with that id must consume. Events
are compared with steps field by field, as JSON values. Nodes, actions and messages must have the names of the spec.

A quorum needs an unordered network, honest senders and a process that receives nothing else. Its links must not
fail, and an event cannot record both an ordinary handler and a quorum step. `step_of` is not supported.
"""

from dataclasses import replace
from itertools import combinations, pairwise, product
from typing import Any, NamedTuple

from dscheck.model_checking.model.domains import List
from dscheck.model_checking.model.layout import layout_of
from dscheck.model_checking.model.values import as_json
from dscheck.model_checking.semantics.evaluate import StepFailed, evaluate, scope_of
from dscheck.model_checking.semantics.step import initial_states, transitions

UNSEEN = {"loss", "duplicate", "discard"}


class Message(NamedTuple):
    """A message in flight. `origins` has the recorded step and the position in it of each send that it stands for."""

    sender: str
    receiver: str
    content: tuple
    origins: frozenset = frozenset()


class Sent(NamedTuple):
    """A message of a recorded step. `fields` are pairs of a name and a JSON value as text."""

    origin: tuple[int, int]
    rule: str
    kind: str
    fields: tuple
    receiver: str


class Run(NamedTuple):
    """The end of a run that matches the steps in `done`.

    `ids` has pairs of an origin and the id that a send event gave it. `unmatched` has pairs of a node and a message of
    its last step that no event has recorded. `delivered` has the ends and content of each recorded delivery.
    `unsent` has pairs of an id that no send has and the ends and content of the message that was delivered with it.
    """

    done: frozenset
    state: tuple
    flight: tuple[Message, ...]
    ids: frozenset = frozenset()
    unmatched: frozenset = frozenset()
    delivered: frozenset = frozenset()
    unsent: frozenset = frozenset()


def is_behaviour(trace, system, hidden=(), keeps=lambda before, after: True, *, skew=None, finished=False):
    """Return whether some run of the system produces the events in some order that the trace allows.

    Args:
        keeps: whether a run may take a step from the one state to the other, or begin in it.
        skew: the error of each clock; None to ignore the timestamps.
        finished: the run must end where `final` is true. After the last event it takes no fault, and after the last
            event of a node, that node does not crash.
    """
    return _Oracle(trace, replace(system, rules=(*system.rules, *system.receipts)), hidden, keeps, skew).search(
        finished
    )


def is_final(system, state):
    """Return whether `final` is true in a state."""
    (final,) = (one for one in system.properties if one.kind == "final")
    try:
        return bool(evaluate(final.condition, scope_of(system, state)))
    except StepFailed:
        return False


def _predecessors(trace, skew):
    """Return the events that are known to precede each event."""
    events = list(trace.events)
    if trace.header.order == "total":
        return [set(range(at)) for at in range(len(events))]

    def directly(first, second):
        if first.node == second.node and first.seq != second.seq:
            return first.seq < second.seq
        by_message = (first.kind, second.kind) == ("send", "recv") and first.msg is not None and first.msg == second.msg
        by_clock = first.vector and second.vector and second.vector.get(first.node, 0) >= first.vector[first.node]
        by_time = None not in (skew, first.time, second.time) and first.time + skew < second.time - skew
        return first is not second and (by_message or by_clock or by_time)

    before = [{at for at, first in enumerate(events) if directly(first, second)} for second in events]
    for middle, last in product(range(len(events)), repeat=2):
        if middle in before[last]:
            before[last] |= before[middle]
    return before


class _Oracle:
    def __init__(self, trace, system, hidden, keeps, skew):
        self.trace, self.system, self.keeps = trace, system, keeps
        self.slots = layout_of(system).slots
        events = list(trace.events)
        before = _predecessors(trace, skew)
        self.is_cyclic = any(at in earlier for at, earlier in enumerate(before))
        groups = {}
        for at in sorted(range(len(events)), key=lambda at: len(before[at])):
            groups.setdefault((events[at].node, events[at].other.get("step", -1 - at)), []).append(at)
        self.steps = {group[0]: [events[at] for at in group] for group in groups.values()}
        self.needs = {first: before[first] & self.steps.keys() for first in self.steps}
        sends = {event.msg: event for event in events if event.kind == "send" and event.msg is not None}
        deliveries = [event for event in events if event.kind == "recv"]
        self.receivers = {event.node for event in deliveries}
        self.sent_ids = set(sends)
        self.delivered_ids = {event.msg for event in deliveries} & self.sent_ids
        self.received = {
            event.other.get("message") or sends.get(event.msg, event).other.get("message") for event in deliveries
        }
        self.hidden = set(hidden) | (UNSEEN - {event.action for event in events})
        self.persistent = {rule.about for rule in system.rules if rule.fault_variant == "repeat"}
        self.persistent |= {of.domain.element.kinds[0].name for of in system.variables if of.role == "kept"}
        self.is_fifo = any(of.role == "channel" and isinstance(of.domain, List) for of in system.variables)
        self.transitions = {}

    def search(self, finished):
        self.finished = finished
        if self.is_cyclic or (self.is_fifo and _has_overtaking(self.trace)):
            return False
        todo = [
            Run(frozenset(), state, tuple(self.in_channels(state)))
            for state in initial_states(self.system)[0]
            if self.agrees(self.trace.header.initial, state, "") and self.keeps(None, state)
        ]
        seen = set(todo)
        while todo:
            run = todo.pop()
            if len(run.done) == len(self.steps) and (not finished or is_final(self.system, run.state)):
                return True
            for after in self.successors(run):
                if after not in seen:
                    seen.add(after)
                    todo.append(after)
        return False

    def successors(self, run):
        if run.state not in self.transitions:
            steps = [one for step in transitions(self.system, run.state) for one in _with_last_vote(step)]
            self.transitions[run.state] = [s for s in steps if s.successor and self.keeps(run.state, s.successor)]
        for step in self.transitions[run.state]:
            if self.system.rules[step.rule].name in self.hidden and self.may_hide(run, step):
                yield from (after for after, _ in self.after(run, step, None))
        for number, events in self.steps.items():
            if number not in run.done and self.needs[number] <= run.done:
                for after in self.matching(run, number, events):
                    yield after._replace(done=run.done | {number})

    def may_hide(self, run, step):
        rule = self.system.rules[step.rule]
        if not (self.finished and rule.is_fault):
            return True
        later = {events[0].node for number, events in self.steps.items() if number not in run.done}
        return self.node_of(step) in later if rule.kind == "crash" or rule.torn else bool(later)

    # Recorded steps

    def matching(self, run, number, events):
        first = events[0]
        if first.other.get("observes"):
            yield from [run] if self.agrees(first.variables, run.state, first.node) else ()
            return
        is_lone = first.kind == "send" and "step" not in first.other
        if is_lone and self.agrees(first.variables, run.state, first.node):
            yield from self.recording(run, first.node, events)
        sends = events if first.kind == "send" else events[1:]
        for step in self.transitions[run.state] if all(event.kind == "send" for event in sends) else ():
            rule = self.system.rules[step.rule]
            if is_lone and rule.kind == "arrival" and rule.about in self.received:
                continue  # Its delivery would be recorded.
            if rule in self.system.receipts and first.kind != "recv":
                continue
            is_unhandled = rule.kind == "discard" or rule.name.startswith("tally ")
            if first.kind == "recv" and (first.action is None if is_unhandled else self.skips_handler(run.state, step)):
                continue
            if self.describes(events, run.state, step):
                for after, taken in self.after(run, step, number):
                    if first.kind == "recv" and not self.may_deliver(run, first.msg, taken):
                        continue
                    delivered = run.delivered | ({taken[:3]} if first.kind == "recv" else set())
                    if self.has_quorum(run.state, step, delivered):
                        named = self.naming(after, first, taken)._replace(delivered=delivered)
                        yield from self.recording(named, first.node, sends)

    def skips_handler(self, state, step):
        """Return whether a step only counts a vote that an ordinary handler accepts."""

        def received(one):
            return [self.message_of(note) for note in one.notes if note.note.kind == "received"]

        def is_ordinary(one):
            rule = self.system.rules[one.rule]
            return rule.kind == "arrival" and rule not in self.system.receipts

        if is_ordinary(step) or not received(step):
            return False
        return any(is_ordinary(one) and received(one) == received(step) for one in transitions(self.system, state))

    def has_quorum(self, state, step, delivered):
        rule = self.system.rules[step.rule]
        if rule.kind != "quorum" or rule.name in self.hidden or self.node_of(step) not in self.receivers:
            return True
        votes = {self.message_of(note)[:3] for note in step.notes if note.note.kind == "heard"}
        needed = len(votes) if rule.threshold is None else evaluate(rule.threshold, scope_of(self.system, state))
        return len(votes & delivered) >= needed

    def describes(self, events, before, step):
        """Return whether the events have the node, action and values of a step, apart from those of its sends."""
        rule = self.system.rules[step.rule]
        node = self.node_of(step)
        for event in events:
            if event.node != node or event.action not in (None, rule.name):
                return False
            if bool(event.other.get("torn")) != rule.torn or not self.agrees(event.variables, step.successor, node):
                return False
        first = events[0]
        choices = {}
        for binding in step.bindings:
            if binding.shown:
                choices.setdefault(binding.name, []).append(self.json(binding.value, binding.domain))
        arguments = {name: found[0] if len(found) == 1 else found for name, found in choices.items()}
        if first.kind == "recv":
            note = next((note for note in step.notes if note.note.kind in ("received", "discarded")), None)
            if note is None or first.other.get("message", note.message[0]) != note.message[0]:
                return False
            if first.peer not in (None, self.message_of(note).sender):
                return False
            arguments |= self.fields(note)
        return self.agrees(first.before, before, node) and (first.kind == "send" or _within(first.arguments, arguments))

    def may_deliver(self, run, message_id, taken):
        ids = {name for origin, name in run.ids if origin in taken.origins} - {None}
        if message_id in self.sent_ids:
            return message_id in ids
        if any(name == message_id and other[:2] == taken[:2] and other != taken[:3] for name, other in run.unsent):
            return False
        return message_id is None or not ids or taken.content[0] in self.persistent

    def naming(self, run, event, taken):
        """Give a message the id of its delivery if no send has that id. No send event can then give it another."""
        if event.kind != "recv" or event.msg in (None, *self.sent_ids):
            return run
        run = run._replace(unsent=run.unsent | {(event.msg, taken[:3])})
        if taken.content[0] in self.persistent:
            return run
        return run._replace(ids=run.ids | {(origin, None) for origin in taken.origins})

    def recording(self, run, node, events):
        """Yield the run after send events, for each assignment of them to unmatched messages of their node."""
        if not events:
            yield from [run] if not self.is_fifo or self.is_in_order(run, node) else ()
            return
        event, *rest = events
        matching = [sent for owner, sent in run.unmatched if owner == node and _records(event, sent)]
        for size in range(1, len(matching) + 1 if event.peer is None and event.msg is not None else 2):
            for chosen in combinations(matching, size):
                is_multicast = (
                    len({sent.receiver for sent in chosen}) == size and len({sent[2:4] for sent in chosen}) == 1
                )
                ids = {(sent.origin, event.msg) for sent in chosen if event.msg is not None}
                if is_multicast and not any((origin, None) in run.ids for origin, _ in ids):
                    unmatched = (
                        run.unmatched - {(node, sent) for sent in chosen} - self.passed(run, node, event, chosen)
                    )
                    yield from self.recording(run._replace(ids=run.ids | ids, unmatched=unmatched), node, rest)

    def passed(self, run, node, event, chosen):
        """Return the messages ahead of the chosen ones in FIFO channels, unless another step interrupts the event's."""
        own = [other for other in self.trace.events if other.node == node]
        if self.trace.header.order != "total":
            own.sort(key=lambda other: other.seq)
        labels = [other.other.get("step", -1 - at) for at, other in enumerate(own)]
        label = event.other.get("step")
        last = max((at for at, other in enumerate(labels) if other == label), default=None)
        is_interrupted = last is not None and list(dict.fromkeys(labels[: last + 1]))[-1] != label
        return {
            (owner, sent)
            for (owner, sent), later in product(run.unmatched, chosen)
            if self.is_fifo and not is_interrupted and (owner, sent.receiver) == (node, later.receiver)
            if sent.origin < later.origin
        }

    def is_in_order(self, run, node):
        """Return whether a node's messages whose ids get delivered are queued in the order of their send events."""
        position = {event.msg: at for at, event in enumerate(self.in_program_order(node))}
        ids = {origin: name for origin, name in run.ids if name in self.delivered_ids}
        for receiver in {message.receiver for message in run.flight}:
            queue = [message for message in run.flight if message[:2] == (node, receiver)]
            sends = [
                min(known) for message in queue if (known := [position[ids[at]] for at in message.origins & ids.keys()])
            ]
            if any(first > second for first, second in pairwise(sends)):
                return False
        return True

    def in_program_order(self, node):
        return [
            event for events in self.steps.values() for event in events if (event.node, event.kind) == (node, "send")
        ]

    # The network

    def after(self, run, step, number):
        """Yield the run after a step, and the message that the step takes, for each message that it may take."""
        node = self.node_of(step)
        rule = self.system.rules[step.rule]
        sends = [note for note in step.notes if note.note.kind in ("sent", "dropped")]
        unmatched = {entry for entry in run.unmatched if entry[0] != node}
        for at, note in enumerate(sends if number is not None else ()):
            fields = tuple((name, repr(value)) for name, value in self.fields(note).items())
            receiver = self.message_of(note).receiver
            unmatched.add((node, Sent((number, at), rule.name, note.message[0], fields, receiver)))
        for flight, taken in self.taking(run.flight, step):
            for at, note in enumerate(sends):
                if note.note.kind == "sent":
                    origins = frozenset(() if number is None else [(number, at)])
                    self.add(flight, self.message_of(note)._replace(origins=origins))
            left = self.surviving(flight, step.successor)
            yield run._replace(state=step.successor, flight=left, unmatched=frozenset(unmatched)), taken

    def taking(self, flight, step):
        rule = self.system.rules[step.rule]
        note = next((note for note in step.notes if note.note.kind not in ("sent", "dropped", "heard")), None)
        if note is None or rule.fault_variant == "lie":
            yield list(flight), note and self.message_of(note)
            return
        wanted = self.message_of(note)
        positions = [at for at, message in enumerate(flight) if message[:2] == wanted[:2]]
        if self.is_fifo:
            positions = [positions[next((binding.value for binding in step.bindings if binding.name == "place"), 0)]]
        stays = rule.fault_variant == "repeat" or (not self.is_fifo and wanted.content[0] in self.persistent)
        copies = 2 if note.note.kind == "duplicated" else int(stays)
        for at in positions:
            if flight[at].content == wanted.content:
                yield [*flight[:at], *[flight[at]] * copies, *flight[at + 1 :]], flight[at]

    def add(self, flight, message):
        same_ends = [at for at, other in enumerate(flight) if other[:2] == message[:2]]
        for at in same_ends[-1:] if self.is_fifo else same_ends:
            if message.content[0] in self.persistent and flight[at].content == message.content:
                flight[at] = message._replace(origins=message.origins | flight[at].origins)
                return
        flight.append(message)

    def surviving(self, flight, state):
        """Drop the messages that a reset removed, which are the oldest, and group the others by their ends."""
        room = [message[:2] for message in self.in_channels(state)]
        kept = []
        for message in reversed(flight):
            if not self.is_fifo and message.content[0] in self.persistent:
                kept.append(message)
            elif message[:2] in room:
                room.remove(message[:2])
                kept.append(message)
        kept.reverse()
        return tuple(sorted(kept, key=lambda message: message[:2]))

    def in_channels(self, state):
        for slot, (variable, indices) in enumerate(self.slots):
            if variable.role in ("channel", "kept"):
                ends = [
                    self.system.process_name(of.process, at) for of, at in zip(variable.indices, indices, strict=True)
                ]
                yield from (Message(*ends, _content(message, variable.domain.element)) for message in state[slot])

    # Values

    def message_of(self, note):
        ends = (note.note.sender.domain.process, note.sender), (note.note.receiver.domain.process, note.receiver)
        return Message(
            *(self.system.process_name(*end) for end in ends), _content(note.message, note.note.message.domain)
        )

    def fields(self, note):
        declared = note.note.message.domain.kind(note.message[0]).fields
        pairs = zip(declared, note.message[1:], strict=True)
        return {name: self.json(value, of) for (name, of), value in pairs if name[0] not in "@·"}

    def node_of(self, step):
        process = self.system.rules[step.rule].process
        own = next((binding.value for binding in step.bindings if binding.name == "self"), None)
        return "network" if process is None else self.system.process_name(process, own)

    def json(self, value, domain):
        return as_json(value, domain, self.system.singletons)

    def agrees(self, recorded, state, node):
        """Return whether variables have their recorded values. Those of other nodes have qualified names."""
        values = {}
        for slot, (variable, indices) in enumerate(self.slots if recorded else ()):
            short = variable.name.partition(".")[2] or variable.name.partition(" ")[0]
            names = [] if indices else [variable.name]
            if len(indices) == 1:
                owner = self.system.process_name(variable.indices[0].process, indices[0])
                names = [f"{owner}.{short}", *([short] if owner == node else [])]
            values |= {name: self.json(state[slot], variable.domain) for name in names if name in recorded}
        return _within(recorded, values)


def _has_overtaking(trace):
    """Return whether a node first receives two ids of one sender in another order than their only sends have."""
    events = list(trace.events) if trace.header.order == "total" else sorted(trace.events, key=lambda event: event.seq)
    sends, arrivals = {}, {}
    for at, event in enumerate(events):
        if event.kind == "send":
            sends.setdefault(event.msg, []).append((event.node, at))
    for event in events:
        if event.kind == "recv" and event.msg is not None and len(sends.get(event.msg, ())) == 1:
            sender, at = sends[event.msg][0]
            arrivals.setdefault((sender, event.node), {}).setdefault(at)
    return any(list(order) != sorted(order) for order in arrivals.values())


def _with_last_vote(step):
    """Yield a transition, and for a quorum the variants in which it also delivers one of its votes."""
    yield step
    for vote in step.notes:
        if vote.note.kind == "heard":
            yield replace(step, notes=(replace(vote, note=replace(vote.note, kind="received")), *step.notes))


def _content(message, domain):
    """Strip the ghost fields, which change in flight."""
    fields = zip(domain.kind(message[0]).fields, message[1:], strict=True)
    return (message[0], *(value for (name, _), value in fields if name[0] != "·"))


def _records(event, sent):
    if event.action not in (None, sent.rule) or event.other.get("message", sent.kind) != sent.kind:
        return False
    fields = {name: repr(value) for name, value in event.arguments.items()}
    return event.peer in (None, sent.receiver) and _within(fields, dict(sent.fields))


def _within(recorded: dict[str, Any], values: dict[str, Any]) -> bool:
    return all(name in values and values[name] == value for name, value in recorded.items())
