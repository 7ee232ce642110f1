"""The messages of a step that one send event records together, as `1 asks everyone` does with `peer=*`."""

from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import NamedTuple

from dscheck.conformance.constraints import START, TORN_START, SentMessage
from dscheck.model_checking.model.domains import Record
from dscheck.model_checking.model.system import System


class Multicasts(NamedTuple):
    """The rules and kinds of message for which `peer=*` means all receivers of the step, however few.

    Attributes:
        of_one_message: as in `send Reply to deferred`.
        of_one_kind: those, and loops such as `for q in live: send Update(q) to q`.
    """

    of_one_message: Collection[tuple[int, str]] = ()
    of_one_kind: Collection[tuple[int, str]] = ()


NO_MULTICASTS = Multicasts()


class Broadcasts:
    """Groups the messages that the steps of one system send.

    Attributes:
        logged_kinds: the messages that some event sends with `peer=*`.
    """

    def __init__(self, system: System, kinds: Mapping[str, Record], multicasts: Multicasts) -> None:
        self._system = system
        self._kinds = kinds
        self._multicasts = multicasts
        self.logged_kinds: set[str] = set()

    def may_reach_nobody(self, rule: int, kind: str) -> bool:
        """Return whether an event may record a multicast of a rule although its set of receivers is empty."""
        return kind in self.logged_kinds and (rule, kind) in self._multicasts.of_one_kind

    def role_of(self, rule: int, kind: str) -> tuple[bool, bool]:
        """Return all that the grouping of a message depends on in its rule, unless that is torn."""
        return (rule, kind) in self._multicasts.of_one_message, (rule, kind) in self._multicasts.of_one_kind

    def copies(self, sent: SentMessage, others: Iterable[SentMessage]) -> list[SentMessage]:
        """Return a message, and for each other receiver one of the `others` that has the same declared fields."""
        width = 1 + len(self._kinds[sent.message[0]].declared_fields)  # The kind comes first.
        copies = {sent.receiver: sent}
        for other in sorted(others, key=lambda one: one.message != sent.message):  # Prefer the same causal past.
            if other.message[:width] == sent.message[:width]:
                copies.setdefault(other.receiver, other)
        return list(copies.values())

    def containing(self, sent: SentMessage, others: Sequence[SentMessage]) -> list[list[SentMessage]]:
        """Return the broadcasts that a message forms with `others`, which match the same event.

        These are its `copies`, and the messages of its step that differ only in fields which the event omits.
        """
        if sent.reaches_nobody:
            return [[sent]]
        others = [one for one in others if not one.reaches_nobody]
        kind = sent.message[0]
        copies = self.copies(sent, others)
        of_kind = {one.receiver: one for one in copies}
        for other in others:
            if (other.rule, other.step, other.message[0]) == (sent.rule, sent.step, kind):
                of_kind.setdefault(other.receiver, other)
        widest = list(of_kind.values())
        found = [widest] if self._is_broadcast(widest, self._multicasts.of_one_kind) else []
        if len(copies) < len(widest) and self._is_broadcast(copies, self._multicasts.of_one_message):
            found.append(copies)
        return found

    def _is_broadcast(self, copies: Sequence[SentMessage], multicasts: Collection[tuple[int, str]]) -> bool:
        """Return whether some messages of one step form a broadcast.

        A broadcast reaches every other process of the sets that it is sent to, or of the whole spec if it is sent
        only to singletons. A crash may cut it short.
        """
        sent = copies[0]
        reached = {sent.sender, *(one.receiver for one in copies)}
        sizes = self._system.processes
        sets = {one.receiver[0] for one in copies} - self._system.singletons or sizes.keys()
        is_complete = all((name, index) in reached for name in sets for index in range(sizes[name]))
        is_complete |= (sent.rule, sent.message[0]) in multicasts
        return is_complete or is_torn(self._system, sent)


def is_torn(system: System, sent: SentMessage) -> bool:
    """Return whether the sender of a message crashed in the step that sent it."""
    return sent.rule == TORN_START or (sent.rule != START and system.rules[sent.rule].torn)
