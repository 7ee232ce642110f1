"""Follows individual messages through the states of a spec, so that a delivery consumes the message with its id.

A state holds only the contents of messages, so equal messages look alike. If a log has `send Ping id=a`,
`send Ping id=b` and `recv id=b`, the state alone would accept that delivery from a FIFO channel, although `b` has
overtaken `a`. The search therefore keeps *tags* beside each state, which say which message is which:

    the search matches         channel in the state    tags of its messages
    a step that sends Ping     Ping                    {Mark(0)}
    the event `send id=a`      Ping                    {ticket of a}
    a step that sends Ping     Ping, Ping              {ticket of a}, {Mark(0)}
    the event `send id=b`      Ping, Ping              {ticket of a}, {ticket of b}
    the event `recv id=b`      no match, since the first Ping lacks the ticket of b

A step of the spec comes before the events that record its sends, so a new message first gets a `Mark`. The send event
replaces that with a *ticket*, which stands for its id. An event's `Link` has its tickets; see `message_links`.
There is one for each receiver, so a broadcast has several, and a delivery has at most one.

A log may lack a send, so that a delivery has an *orphan* id, and no ticket. Such a delivery can consume any message
whose send has no id. All deliveries of one orphan id must get the same content. If there are several, `Link.repeats`
is their common name, which serves as the tag of that content.

Tags follow their messages through deliveries, losses, duplications and crashes. If a step may have affected any of
several equal messages, it has one result for each choice.
"""

from collections.abc import Collection, Iterator, Sequence
from enum import Enum, IntEnum, auto
from functools import cache
from operator import attrgetter
from typing import NamedTuple

from dscheck.conformance.constraints import Ends, Link, SentMessage, Ticket, ends_of
from dscheck.model_checking.engines.recordable_steps import Actor, Channel, Process, channels_of, persistent_kinds
from dscheck.model_checking.model.domains import Value
from dscheck.model_checking.model.expressions import Apply, Read
from dscheck.model_checking.model.layout import State
from dscheck.model_checking.model.system import Rule, System
from dscheck.model_checking.semantics.fault_targets import queue_position
from dscheck.model_checking.semantics.step import EvaluatedNote, Transition


class Mark(NamedTuple):
    """The tag of a message whose send event may still come: its number among the sends of its sender's last step."""

    number: int


class _HasId(Enum):
    """The tag of a message whose send has an id, even if no delivery names it. An orphan cannot consume it."""

    HAS_ID = auto()


_Tag = Mark | Ticket | _HasId


class _Entry(NamedTuple):
    """A message and its tags.

    A message is a tuple of its kind, its declared fields, and any *ghost fields*, in which the lowering keeps its
    causal past. Those change in flight, so the `content` is only the part before them.
    """

    content: Value
    tags: frozenset[_Tag]


class _Store(IntEnum):
    """Where messages are, which decides what entries they have."""

    # These two are not in the state. They remember what orphans have consumed.
    ORPHAN_CONTENTS = auto()  # the content of each orphan id that is delivered again later, tagged with that id
    TAKEN_BY_ORPHAN = auto()  # marked messages, whose send events must now turn out to have no id
    # These messages can be delivered any number of times, and are identified by their content.
    PERSISTENT = auto()  # one entry for each content, with the tags of all its sends
    # These are channels.
    BAG = auto()  # unordered: one entry for each tagged message
    CAUSAL_BAG = auto()  # unordered, but ghost fields hold each message's causal past: all, in the order of sending
    FIFO = auto()  # one entry for each position


class _Place(NamedTuple):
    """One store of the messages from one process to another."""

    sender: Process
    receiver: Process
    store: _Store


_Entries = tuple[_Entry, ...]
_Table = dict[_Place, _Entries]  # the tags while they are being updated
Tags = tuple[tuple[_Place, _Entries], ...]  # a table in canonical form: sorted, and without the places that have no tag

_ORDERED = frozenset({_Store.CAUSAL_BAG, _Store.FIFO})  # Order identifies messages, so untagged ones have entries too.
_UNTAGGED: frozenset[_Tag] = frozenset()
_tags_of = attrgetter("tags")


class MessageTags:
    """Updates the tags of messages as the spec takes steps and events are matched.

    Attributes:
        is_fifo: the network keeps messages in order.
        is_ordered: in some channel, the order of sending tells equal messages apart.
    """

    def __init__(self, system: System, *, has_orphans: bool) -> None:
        self._rules = system.rules
        self._has_orphans = has_orphans
        self._has_id: frozenset[_Tag] = frozenset(_HasId) if has_orphans else _UNTAGGED
        self._channels = channels_of(system)
        self._places = {ends: _Place(*ends, _store_of(channel)) for ends, channel in self._channels.items()}
        self._slots = {self._places[ends]: channel.slot for ends, channel in self._channels.items()}
        self._reads_channel = tuple(map(_reads_channel, system.rules))
        self._persistent_kinds = persistent_kinds(system)
        self.is_fifo = any(place.store is _Store.FIFO for place in self._slots)
        self.is_ordered = any(place.store in _ORDERED for place in self._slots)

    # --- Steps of the spec ---

    def after_step(
        self, tags: Tags, before: State | None, step: Transition, delivery: Link | None, *, marks: bool, number: int = 0
    ) -> list[Tags]:
        """Return the tags after a transition, once for each choice among equal messages.

        The list is empty if the transition does not consume the message of the delivery.

        Args:
            before: the state before the transition; None for the start handlers.
            step: its `notes` say what happened to each message.
            delivery: the link of the recorded delivery, if it has an id.
            marks: mark the messages that it sends, so that `after_send_event` can find them.
            number: that of the first mark.
        """
        if not tags and not marks and delivery is None:
            return [tags]
        tables = [dict(tags)]
        if delivery is not None and self._rules[step.rule].kind == "quorum":  # It may be any of the counted votes.
            votes = (note for note in step.notes if note.note.kind == "heard")
            tables = [table for vote in votes for table in self._deliver_in_place(dict(tags), vote, delivery)]
        for note in step.notes:
            kind = note.note.kind
            if kind == "sent":
                for table in tables:
                    self._send(table, note, _only_mark(number) if marks else _UNTAGGED, before)
                number += 1
            elif kind == "dropped":  # It was sent, but never entered the network.
                number += 1
            elif kind != "heard":
                assert before is not None
                tables = [after for table in tables for after in self._take(table, note, step, delivery, before)]
        assert step.successor is not None
        for table in tables:
            self._forget_removed(table, step.successor)
            if delivery is not None and delivery.is_last and delivery.tickets:
                _release(table, *delivery.tickets[0])
        results = list(map(_canonical, tables))
        return results if len(results) == 1 else list(dict.fromkeys(results))

    def _send(self, table: _Table, note: EvaluatedNote, tags: frozenset[_Tag], before: State | None) -> None:
        """Add a message to a table."""
        place, content = self._place_of(ends_of(note), note.message)
        if not tags and place not in table:
            return
        entries = self._entries(table, place, before)
        merged_at = None  # A persistent message is stored only once, or in a FIFO channel not twice in a row.
        if place.store is _Store.PERSISTENT:
            merged_at = _position(entries, content)
        elif content[0] in self._persistent_kinds and place.store is _Store.FIFO:
            merged_at = len(entries) - 1 if entries and entries[-1].content == content else None
        if merged_at is None:
            table[place] = (*entries, _Entry(content, tags))
        else:
            merged = _Entry(content, entries[merged_at].tags | tags)
            table[place] = (*entries[:merged_at], merged, *entries[merged_at + 1 :])

    def _take(
        self, table: _Table, note: EvaluatedNote, step: Transition, delivery: Link | None, before: State
    ) -> Iterator[_Table]:
        """Yield the table after a delivery, discard, loss or duplication, for each message that it may affect."""
        kind = note.note.kind
        if kind in ("received", "discarded") and not self._reads_channel[step.rule]:
            yield from [table] if delivery is None else self._deliver_in_place(table, note, delivery)
            return
        place, content = self._place_of(ends_of(note), note.message)
        if delivery is not None and delivery.repeats:
            if (consistent := _with_orphan_content(table, place, content, delivery)) is None:
                return
            table = consistent
        entries = self._entries(table, place, before)
        positions = self._positions(entries, place, content, note, step, before)
        is_redelivered = self._rules[step.rule].fault_variant == "repeat"
        copies_left = 2 if kind == "duplicated" else int(is_redelivered)  # The others remove the message.

        for at in {entries[at].tags: at for at in positions}.values():  # Equal tags are the same choice.
            entry = entries[at]
            if delivery is not None and not self._may_consume(delivery, content, entry.tags):
                continue
            after = {**table, place: entries[:at] + (entry,) * copies_left + entries[at + 1 :]}
            is_orphan = delivery is not None and not delivery.tickets
            if is_orphan and content[0] not in self._persistent_kinds:  # Its send event may come, but without an id.
                taken = _Place(place.sender, place.receiver, _Store.TAKEN_BY_ORPHAN)
                after[taken] = (*table.get(taken, ()), entry)
            yield after

        # A bag has no entries for its untagged messages, so the loop above has not tried those.
        needs_ticket = delivery is not None and delivery.tickets
        if not needs_ticket and place.store is _Store.BAG:
            equal_messages = sum(one[: len(content)] == content for one in before[self._slots[place]])
            if equal_messages > len(positions):  # The step may have affected one without an entry.
                yield table

    def _positions(
        self, entries: _Entries, place: _Place, content: Value, note: EvaluatedNote, step: Transition, before: State
    ) -> list[int]:
        """Return the positions of the entries of a channel that may be the message of a note."""
        if place.store is _Store.FIFO:
            if note.note.kind in ("received", "discarded"):
                return [0]
            chosen = queue_position(step)
            assert chosen is not None
            return [chosen]
        positions = [at for at, entry in enumerate(entries) if entry.content == content]
        if place.store is _Store.BAG:
            return positions
        # The causal past of a sender only grows, so the size of the ghost fields gives the order of sending.
        equal = (one for one in before[self._slots[place]] if one[: len(content)] == content)
        in_order = sorted(equal, key=lambda one: sum(map(len, one[len(content) :])))
        return [at for at, one in zip(positions, in_order, strict=False) if one == note.message]

    def _deliver_in_place(self, table: _Table, note: EvaluatedNote, delivery: Link) -> list[_Table]:
        """Match a delivery with a persistent or Byzantine message, which is not removed. Return one table, or none."""
        place, content = self._place_of(ends_of(note), note.message)
        if not delivery.tickets:
            after = _with_orphan_content(table, place, content, delivery) if delivery.repeats else table
            return [] if after is None else [after]
        entries = table.get(place, ()) if place.store is _Store.PERSISTENT else ()
        at = _position(entries, content)
        return [table] if at is not None and self._may_consume(delivery, content, entries[at].tags) else []

    def _may_consume(self, delivery: Link, content: Value, tags: frozenset[_Tag]) -> bool:
        if delivery.tickets:
            _, ticket = delivery.tickets[0]
            return ticket in tags
        # An entry of a persistent message may also stand for another send, which has no id.
        return _HasId.HAS_ID not in tags or content[0] in self._persistent_kinds

    def _forget_removed(self, table: _Table, successor: State) -> None:
        """Drop the entries of the messages that a crash or a link failure removed."""
        for place, entries in table.items():
            # Such a fault empties a channel, so whatever is in it was sent later in the same step.
            slot = self._slots.get(place)
            if slot is not None and (removed := len(entries) - len(successor[slot])) > 0:
                table[place] = entries[removed:]

    def _place_of(self, ends: Ends, message: Value) -> tuple[_Place, Value]:
        """Return where a message is kept, and its content."""
        channel = self._channels.get(ends)
        if channel is None or message[0] not in channel.widths:
            return _Place(*ends, _Store.PERSISTENT), message
        return self._places[ends], channel.content(message)

    def _entries(self, table: _Table, place: _Place, before: State | None) -> _Entries:
        """Return the entries of a place. Those of an ordered channel without tags are rebuilt from the state."""
        if place in table or before is None or place.store not in _ORDERED:
            return table.get(place, ())
        channel = self._channels[place.sender, place.receiver]
        return tuple([_Entry(channel.content(message), _UNTAGGED) for message in before[channel.slot]])

    # --- Send events ---

    def after_send_event(self, tags: Tags, messages: Sequence[SentMessage], link: Link | None) -> Tags | None:
        """Replace the marks of the messages that a send event records with the tickets of the event.

        Args:
            link: None if the event has no id that matters. The marks are then just removed.

        Returns:
            None if the event has an id, but an orphan has already consumed one of the messages.
        """
        table = dict(tags)
        for sent in messages:
            mark = _only_mark(sent.number)
            if self._has_orphans and (taken := _Place(*sent.ends, _Store.TAKEN_BY_ORPHAN)) in table:
                if link is not None and any(mark <= entry.tags for entry in table[taken]):
                    return None
                table[taken] = tuple(entry for entry in table[taken] if not mark <= entry.tags)
            replacement = _UNTAGGED
            if link is not None:
                replacement = self._has_id.union([ticket for to, ticket in link.tickets if to == sent.receiver])
            place, _ = self._place_of(sent.ends, sent.message)
            table[place] = _retagged(table.get(place, ()), mark, replacement)
        return _canonical(table)

    def ahead_of(self, recorded: Sequence[SentMessage], sent: Sequence[SentMessage]) -> list[SentMessage]:
        """Return the messages of a step that no event can record after the `recorded` ones.

        Events follow the order of sending in a FIFO channel, and among messages that differ only in their causal past.
        """
        if not self.is_ordered:
            return []

        def sequence_of(one: SentMessage) -> object:
            return one.receiver if self.is_fifo else self._place_of(one.ends, one.message)

        last_recorded = {sequence_of(one): one.number for one in recorded}
        return [one for one in sent if one.number < last_recorded.get(sequence_of(one), 0)]

    def unmarked(self, tags: Tags, sender: Actor, kept: Collection[int] = ()) -> Tags:
        """Remove the marks of a process, except the `kept` numbers, because no event can record those messages now."""
        table = dict(tags)
        for place, entries in tags:
            if place.sender != sender:
                continue
            marks = {tag for entry in entries for tag in entry.tags if isinstance(tag, Mark) and tag.number not in kept}
            if marks:
                table[place] = _retagged(entries, frozenset(marks), _UNTAGGED)
        return _canonical(table)

    # --- Queries ---

    def tagged_slots(self, tags: Tags) -> set[int]:
        """Return the slots of the channels that hold a tagged message."""
        return {self._slots[place] for place, _ in tags if place in self._slots}

    def locate(self, tags: Tags, link: Link) -> tuple[Process, Value, int] | None:
        """Return the sender and content of a delivery's message, and how many are ahead of it; None if it is gone."""
        for receiver, ticket in link.tickets:
            for place, entries in tags:
                if not _may_have_tickets_of(place, receiver):
                    continue
                for at, entry in enumerate(entries):
                    if ticket in entry.tags:
                        return place.sender, entry.content, at if place.store is _Store.FIFO else 0
        return None


def _store_of(channel: Channel) -> _Store:
    if channel.is_fifo:
        return _Store.FIFO
    return _Store.CAUSAL_BAG if channel.has_ghosts else _Store.BAG


def _reads_channel(rule: Rule) -> bool:
    """Return whether a rule delivers or discards a message of a channel, and not a persistent or Byzantine one."""
    if rule.kind not in ("arrival", "discard") or rule.handles_persistent or rule.fault_variant == "lie":
        return False
    messages = rule.parameters[2].over  # The first two parameters are the ends of the message.
    # The message is any of a bag, or the front of a queue.
    return isinstance(messages, Read) or (isinstance(messages, Apply) and messages.operator == "front")


def _with_orphan_content(table: _Table, place: _Place, content: Value, delivery: Link) -> _Table | None:
    """Note a delivery of an orphan id that has several. Return None if an earlier one consumed a different message."""
    contents = _Place(place.sender, place.receiver, _Store.ORPHAN_CONTENTS)
    entry = _Entry(content, frozenset((delivery.repeats,)))
    entries = table.get(contents, ())
    if entry in entries:  # This agrees with the earlier deliveries.
        if delivery.is_last:
            return {**table, contents: tuple(other for other in entries if other != entry)}
        return table
    for other_place, others in table.items():
        if other_place.store is _Store.ORPHAN_CONTENTS and entry.tags in map(_tags_of, others):
            return None
    return {**table, contents: (*entries, entry)}


def _release(table: _Table, receiver: Actor, ticket: Ticket) -> None:
    """Remove a ticket after its last delivery, so that it can stand for another id."""
    released: frozenset[_Tag] = frozenset((ticket,))
    for place, entries in table.items():
        if _may_have_tickets_of(place, receiver):
            table[place] = _retagged(entries, released, _UNTAGGED)


def _may_have_tickets_of(place: _Place, receiver: Actor) -> bool:
    return place.receiver == receiver and place.store is not _Store.ORPHAN_CONTENTS


def _retagged(entries: _Entries, old: frozenset[_Tag], new: frozenset[_Tag]) -> _Entries:
    """Replace some tags with others, in the entries that have any of them."""
    return tuple([one if old.isdisjoint(one.tags) else _Entry(one.content, one.tags - old | new) for one in entries])


def _canonical(table: _Table) -> Tags:
    """Return a form that is equal for tables that say the same, so that the search recognises a repeated state."""
    kept = []
    for place, entries in table.items():
        if any(map(_tags_of, entries)):
            kept.append((place, entries if place.store in _ORDERED else tuple(filter(_tags_of, entries))))
    kept.sort()  # Places differ, so entries are never compared.
    return tuple(kept)


def _position(entries: _Entries, content: Value) -> int | None:
    return next((at for at, entry in enumerate(entries) if entry.content == content), None)


@cache
def _only_mark(number: int) -> frozenset[_Tag]:
    return frozenset((Mark(number),))
