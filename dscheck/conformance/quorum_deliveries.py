"""Check that a node had received a quorum of messages when it acted on them.

It is not enough that they were sent. The search therefore remembers which message each recorded delivery stood for.
The check applies only to message kinds whose deliveries the trace records. A node may count its own message without
a delivery.

A trace may have a `recv` for each message, with the handler's step recorded at the last of them or as an `on Vote`
event. A `recv` needs an intact link and runs any ordinary handler that accepts it, unless its action is `tally Vote`.
In a FIFO network, `on Vote` of the node `system` may also be a single delivery.
"""

from collections.abc import Iterable, Iterator
from dataclasses import replace
from itertools import combinations

from dscheck.conformance.constraints import RecordedStep, ends_of
from dscheck.conformance.grouping import GroupedSteps
from dscheck.model_checking.engines.recordable_steps import Process, Steps, process_set
from dscheck.model_checking.model.domains import Value
from dscheck.model_checking.model.layout import State, layout_of
from dscheck.model_checking.model.system import TALLY
from dscheck.model_checking.semantics.evaluate import evaluate, scope_of
from dscheck.model_checking.semantics.step import EvaluatedNote, Transition
from dscheck.traces.events.event import Trace
from dscheck.traces.events.header_fields import has_settings

# The delivered messages that quorum handlers may count: sender, receiver and content.
Votes = frozenset[tuple[Process, Process, Value]]
NO_VOTES: Votes = frozenset()
_Inbox = tuple[str | None, str]  # a receiving process set and a message kind


def is_bypassed(steps: Steps, rule: int, note: EvaluatedNote, state: State) -> bool:
    """Return whether a rule only counts a vote that an ordinary handler accepts, or that cannot arrive."""
    rules = steps.system.rules
    counting = rules[rule]
    if counting.about not in steps.contested_votes or counting.bypasses_handlers:
        return False
    if counting.kind != "quorum" and not (counting.only_counts and counting.handles_persistent):
        return False
    sender, receiver = ends_of(note)
    known = {0: frozenset((receiver[1],)), 1: frozenset((sender[1],)), 2: frozenset((note.message,))}
    only_counts = {
        other.only_counts
        for at, other in enumerate(rules)
        if (other.kind, other.name, other.process) == ("arrival", f"on {counting.about}", receiver[0])
        and other.handles_persistent
        and not (other.torn or other.forges)
        and process_set(other.parameters[1].domain) == sender[0]
        and any(steps.of_rule(at, state, known))
    }
    return only_counts != {True}


def unmarked_tallies(trace: Trace, steps: Steps) -> dict[int, frozenset[int]]:
    """Return the deliveries that may only join a tally although their action does not say so, with the rules for that.

    A generated run has `settings` in its header. If it has no `TALLY` action, it names such deliveries after their
    quorum handler, and lists them directly before its step and without variables.
    """
    if not steps.contested_votes or not has_settings(trace.header):
        return {}
    rules = steps.system.rules
    tallies = {
        f"on {kind}": frozenset(at for at, rule in enumerate(rules) if rule.name == TALLY + kind)
        for kind in steps.contested_votes
    }
    found = {}
    handler: tuple[str, str] | None = None
    for index in reversed(range(len(trace.events))):
        event = trace.events[index]
        action = event.action or ""
        if action.startswith(TALLY):
            return {}
        if event.kind == "recv" and not event.variables and (event.node, action) == handler:
            found[index] = tallies[action]
        else:
            handler = (event.node, action) if event.kind == "internal" and action in tallies else None
    return found


def readings(steps: Steps, grouped: GroupedSteps, hidden: frozenset[int]) -> Iterator[GroupedSteps]:
    """Yield the recorded steps, and then narrower ones for each choice of votes that none of them delivers.

    A trace records either all deliveries that a quorum needs, or none. Steps that do not name their message leave open
    which is the case.
    """
    yield grouped
    rules = steps.system.rules
    items = _distinct(steps, grouped.steps.values())
    delivered = [_delivered(steps, item) for item in items]
    certain = (own for item, own in zip(items, delivered, strict=True) if len(own) == 1 and not item.of_anyone)
    doubtful = sorted(_awaited(steps, items, hidden).intersection(set().union(*delivered)).difference(*certain))
    for size in range(len(doubtful), 0, -1):
        for omitted in combinations(doubtful, size):
            about = frozenset(at for at, rule in enumerate(rules) if (rule.process, rule.about) in omitted)
            narrowed = {
                item.index: replace(item, rules=item.rules - (about & _delivering(steps, item))) for item in items
            }
            yield replace(grouped, steps={at: narrowed.get(item.index, item) for at, item in grouped.steps.items()})


def unrecorded_counting(steps: Steps, recorded: Iterable[RecordedStep]) -> frozenset[int]:
    """Return the rules that fill a tally from FIFO channels, if a step may use it but none may fill it."""
    if not steps.queued_quorums:
        return frozenset()
    rules = steps.system.rules
    items = _distinct(steps, recorded)
    missing = _awaited(steps, items).difference(*(_delivered(steps, item) for item in items))
    counting = (at for at, rule in enumerate(rules) if rule.only_counts and not (rule.handles_persistent or rule.torn))
    return frozenset(at for at in counting if (rules[at].process, rules[at].about) in missing)


def _distinct(steps: Steps, items: Iterable[RecordedStep]) -> list[RecordedStep]:
    """Return the different steps that may matter to a quorum."""
    return list({item.index: item for item in items if not item.observes}.values()) if steps.quorums else []


def _awaited(steps: Steps, items: Iterable[RecordedStep], hidden: frozenset[int] = frozenset()) -> set[_Inbox]:
    """Return the votes that some step other than a delivery may count."""
    rules = steps.system.rules
    used = (at for item in items if item.first.event.kind != "recv" for at in item.rules & steps.quorums - hidden)
    return {(rules[at].process, rules[at].about) for at in used}


def _delivering(steps: Steps, item: RecordedStep) -> frozenset[int]:
    """Return the candidate rules by which a step is a delivery. A sequence of global states has no `recv` events."""
    if item.first.event.kind == "recv":
        return item.rules
    return frozenset(at for at in item.rules if item.of_anyone and steps.system.rules[at].only_counts)


def _delivered(steps: Steps, item: RecordedStep) -> set[_Inbox]:
    """Return the messages of which a step may record a delivery."""
    kinds = item.first.message and item.first.message.kinds
    rules = (steps.system.rules[at] for at in _delivering(steps, item))
    return {(rule.process, rule.about) for rule in rules if not kinds or rule.about in kinds}


class RecordedDeliveries:
    """Relates quorum handlers to the recorded deliveries. Hidden handlers are exempt.

    Attributes:
        assumed: the kinds for which `shortfall` let a handler fire because none of their deliveries is recorded.
    """

    def __init__(self, steps: Steps, items: Iterable[RecordedStep], hidden: frozenset[int]) -> None:
        """Find the handlers whose messages the recorded steps may deliver; see `readings`."""
        self._system = system = steps.system
        self._layout = layout_of(system)
        rules = system.rules
        self._quorums = {at for at, rule in enumerate(rules) if rule.kind == "quorum"} - hidden
        # Without a Byzantine vote, a quorum in a FIFO network counts only what earlier steps have delivered.
        self._exact = {at for at in steps.queued_quorums if rules[at].fault_variant != "lie"}
        self._handlers = {(rules[at].process, rules[at].about) for at in self._quorums}
        items = _distinct(steps, items)
        delivered = [_delivered(steps, item) for item in items if item.first.event.kind == "recv"]
        possible = set[_Inbox]().union(*delivered)
        certain = set[_Inbox]().union(*(own for own in delivered if len(own) == 1))
        self._checked = {
            at
            for at in self._quorums
            if (rules[at].process, rules[at].about) in (certain if at in self._exact else possible)
        }
        self.assumed: set[str] = set()

    def after_delivery(self, votes: Votes, note: EvaluatedNote) -> Votes:
        """Add the message of a recorded delivery to the votes, if a quorum handler counts it."""
        if not self._handlers or note.note.kind == "discarded":
            return votes
        sender, receiver = ends_of(note)
        vote = (sender, receiver, note.message)
        return votes | {vote} if (receiver[0], note.message[0]) in self._handlers and vote not in votes else votes

    def shortfall(self, before: State, step: Transition, votes: Votes) -> tuple[int, list[Process]] | None:
        """If a quorum handler fires with too few of the `votes`, return its threshold and the senders that it has."""
        if step.rule not in self._quorums:
            return None
        rule = self._system.rules[step.rule]
        actor = (process_set(rule.parameters[0].domain), step.bindings[0].value)
        if step.rule not in self._checked:
            if step.rule not in self._exact:
                self.assumed.add(rule.about)
            return None
        heard = {ends_of(note)[0]: note.message for note in step.notes if note.note.kind == "heard"}
        senders = [sender for sender, message in heard.items() if sender == actor or (sender, actor, message) in votes]
        scope = scope_of(self._system, before, layout=self._layout).bind("self", actor[1])
        needed = len(heard) if rule.threshold is None else evaluate(rule.threshold, scope)
        if len(senders) >= needed:
            return None
        return needed, sorted(senders)
