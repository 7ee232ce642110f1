"""Check that a node had received a quorum of messages when it acted on them.

It is not enough that they were sent. The check applies only to message kinds whose deliveries the trace records.
A node may count its own message without a delivery.
"""

from collections import Counter
from collections.abc import Callable, Collection, Iterable

from dscheck.model.domains import Value
from dscheck.model.layout import State, layout_of
from dscheck.model.system import System
from dscheck.semantics.evaluate import evaluate, scope_of
from dscheck.semantics.step import Transition
from dscheck.traces.conformance.constraints import MessagePattern, Mismatch, RecordedStep
from dscheck.traces.conformance.steps import Actor, Process, process_set
from dscheck.traces.events.typed_values import first_unpaired


class RecordedDeliveries:
    """The recorded deliveries of each node, for the message kinds that quorum handlers count.

    Attributes:
        assumed: the kinds for which `mismatch` let a handler fire because none of their deliveries is recorded.
        counts_by_fields: it let one fire on deliveries that are not linked to their messages.
    """

    def __init__(self, system: System, is_message: Callable[[MessagePattern, Value, Process, Process], bool]) -> None:
        """`is_message(pattern, message, sender, receiver)` matches a recorded delivery with a message."""
        self._system = system
        self._layout = layout_of(system)
        self._is_message = is_message
        self._counted: set[tuple[str | None, str]] = set()
        self._receipts: dict[Actor, list[tuple[int, MessagePattern]]] = {}
        self._places: dict[int, int] = {}
        self._perhaps_counted: set[tuple[str | None, str]] = set()  # if a delivery without a name is of this kind
        self._hidden: frozenset[int] = frozenset()
        self.assumed: set[str] = set()
        self.counts_by_fields = False

    def read(
        self,
        items: Iterable[tuple[int, RecordedStep]],
        hidden: frozenset[int],
        linked: Collection[int],
        redelivered: Collection[int],
    ) -> None:
        """Collect the deliveries among the steps. Hidden rules are exempt.

        Args:
            items: the steps in program order, each with its position in the trace.
            linked: the deliveries that `message_tags` keeps track of, because their id says which message they are.
            redelivered: the other deliveries that repeat an earlier one.
        """
        self._hidden = hidden
        rules = self._system.rules
        quorums = {at for at, rule in enumerate(rules) if rule.kind == "quorum"} - hidden
        copies: Counter[str] = Counter()
        for place, (index, item) in enumerate(items if quorums else ()):
            self._places[index] = place
            pattern = item.first.message
            if item.first.event.kind != "recv" or pattern is None:
                continue
            arrivals = (rules[at] for at in item.rules if rules[at].kind != "discard")
            kinds = pattern.kinds or frozenset(rule.about for rule in arrivals)
            pattern = MessagePattern(kinds, pattern.fields, pattern.peer)
            handlers = {(rules[at].process, rules[at].about) for at in quorums & item.rules if rules[at].about in kinds}
            if len(kinds) == 1:
                self._counted |= handlers
            elif index in linked:
                self._perhaps_counted |= handlers
            if index in linked or index in redelivered:
                continue
            copies[key := repr((item.actor, pattern))] += 1
            # further copies add no sender
            if copies[key] <= (1 if pattern.peer else max(self._system.processes.values())):
                self._receipts.setdefault(item.actor, []).append((place, pattern))

    def counted_rules(self) -> frozenset[int]:
        """Return the rules for which `mismatch` depends on the position of the step in the trace."""
        return frozenset(
            index
            for index, rule in enumerate(self._system.rules)
            if rule.kind == "quorum" and (rule.process, rule.about) in self._counted | self._perhaps_counted
        )

    def mismatch(
        self, item: RecordedStep, before: State, step: Transition, delivered: Collection[tuple[Process, Value]]
    ) -> Mismatch | None:
        """Return the mismatch if a quorum handler fires with too few recorded deliveries, and None otherwise.

        Args:
            delivered: the senders and contents of the linked deliveries so far.
        """
        rule = self._system.rules[step.rule]
        actor = item.actor
        if rule.kind != "quorum" or actor is None:
            return None
        handler = (rule.process, rule.about)
        is_delivered = handler in self._perhaps_counted and any(message[0] == rule.about for _, message in delivered)
        if handler not in self._counted and not is_delivered:
            if step.rule not in self._hidden:
                self.assumed.add(rule.about)
            return None
        receipts = [entry for place, entry in self._receipts.get(actor, ()) if place <= self._places[item.index]]
        notes = (note for note in step.notes if note.note.kind == "heard")
        heard = {(process_set(note.note.sender.domain), note.sender): note.message for note in notes}

        def fits(sender: Process, receipt: MessagePattern) -> bool:
            return self._is_message(receipt, heard[sender], sender, actor)

        certain = [sender for sender, message in heard.items() if sender == actor or (sender, message) in delivered]
        senders = [sender for sender in heard if sender not in certain]
        while (unpaired := first_unpaired(senders, receipts, fits)) is not None:
            del senders[unpaired]
        senders += certain
        scope = scope_of(self._system, before, layout=self._layout).bind("self", actor[1])
        needed = len(heard) if rule.threshold is None else evaluate(rule.threshold, scope)
        if len(senders) >= needed:
            self.counts_by_fields |= len(certain) < needed
            return None
        names = ", ".join(self._system.process_name(*entry) for entry in sorted(senders))
        recorded = f"a delivery from {names} alone" if senders else f"no delivery of such a {rule.about}"
        return Mismatch("its quorum", recorded, str(needed))
