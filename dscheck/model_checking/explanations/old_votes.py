"""Finds the steps of a run in which a quorum needs the votes of an earlier round.

Votes are not consumed. If a client sends `Renew` a second time, one new `Ok` and an old one run `on 2 Ok` again.

A *poll* is one quorum handler, one receiver and one choice of the common fields. Its *round* ends when the handler runs
or its guard becomes false. The next round begins when the receiver asks again: it sends a request (see
`vote_requests`), or makes the guard true while sending to the voters. A vote is *new* if it has joined the tally since
then. A crash of the receiver erases this history.
"""

from collections.abc import Iterable, Iterator
from functools import cached_property
from typing import NamedTuple

from dscheck.base.record import mutable
from dscheck.base.wording import listed
from dscheck.model_checking.model.analysis.read_sets import writes_in
from dscheck.model_checking.model.analysis.vote_requests import VoteRequests, incremented_by
from dscheck.model_checking.model.domains import Value
from dscheck.model_checking.model.effects import Choose, Effects, ForEach, If, LetIn, Write
from dscheck.model_checking.model.expressions import Expression
from dscheck.model_checking.model.layout import layout_of
from dscheck.model_checking.model.system import QuorumGuard, Rule, System
from dscheck.model_checking.model.timer_entries import is_start
from dscheck.model_checking.semantics.evaluate import StepFailed, evaluate, scope_of
from dscheck.model_checking.semantics.replay import Run
from dscheck.model_checking.semantics.step import EvaluatedNote, Transition, initial_notes, rule_transitions
from dscheck.results.counterexample import Reason


class Reuse(NamedTuple):
    """A step whose quorum has too few new votes.

    Attributes:
        step: Its index in the run.
        asked: The index of the step that began its round.
        formed_quorum: Whether the handler ran in an earlier round. Otherwise those rounds were abandoned.
    """

    rule: Rule
    step: int
    asked: int
    new_votes: int
    old_voters: tuple[str, ...]
    formed_quorum: bool


def old_vote_reasons(system: System, run: Run) -> tuple[Reason, ...]:
    """Describe the last quorum of a counterexample that needs old votes, if there is one."""
    reuses: list[Reuse] = []
    quorums = quorums_in(system, run)
    if not quorums:
        return ()
    analysis = VoteRequests(system)
    for quorum in quorums:
        reuses += reuses_in(system, run, quorum, analysis.requests_for(quorum), with_retransmissions=True)
    if not reuses:
        return ()
    last = max(reuses, key=lambda reuse: reuse.step)
    text = (
        f"the quorum in step {last.step + 1} counts the earlier `{last.rule.about}` of {listed(last.old_voters, 3)}, "
        f"from before step {last.asked + 1} asked again; votes are not consumed"
    )
    return (Reason(text, ""),)


def quorums_in(system: System, run: Run) -> list[QuorumGuard]:
    """Return the heads of the quorum handlers that a run executes."""
    heads = (system.rules[step.rule].quorum for step in run.steps)
    executed = {head.span for head in heads if head}
    return [quorum for quorum in system.quorums if quorum.span in executed]


def reuses_in(
    system: System, run: Run, quorum: QuorumGuard, requests: frozenset[str], *, with_retransmissions: bool = False
) -> Iterator[Reuse]:
    """Yield the steps in which one handler reuses votes. `with_retransmissions` lets those begin a round too."""
    polls: dict[_Poll, set[int]] = {}
    for at, step in enumerate(run.steps):
        rule = system.rules[step.rule]
        # A step can fail before it has bound its parameters.
        if rule.quorum == quorum and len(step.bindings) >= len(rule.parameters):
            polls.setdefault(_poll_of(rule, step), set()).add(at)
    for poll, handler_steps in polls.items():
        history = _PollHistory(system, run, quorum, requests, poll)
        yield from history.reuses(handler_steps, with_retransmissions=with_retransmissions)


class _Poll(NamedTuple):
    """The receiver, and the name, position and value of each common field."""

    receiver: Value
    fields: tuple[tuple[str, int, Value], ...]


def _poll_of(rule: Rule, step: Transition) -> _Poll:
    values = {binding.name: binding.value for binding in step.bindings}
    if rule.completes_quorum:
        values |= {name: values["message"][1 + position] for name, position in rule.common_fields}
    return _Poll(values["self"], tuple((name, position, values[name]) for name, position in rule.common_fields))


@mutable
class _Round:
    """The latest round of a poll.

    Attributes:
        addressees: The processes that were sent a request in it, each with the kind of message.
        asked: The step that began it, if it is in progress and not the first.
        is_explicit: Whether that step made the guard true, or was a step of a handler that counts its rounds.
    """

    addressees: frozenset[Value] = frozenset()
    asked: int | None = None
    is_explicit: bool = False
    has_ended: bool = False


class _PollHistory:
    """Follows one poll along a run. Steps are given by index, and state `at` precedes step `at`."""

    def __init__(self, system: System, run: Run, quorum: QuorumGuard, requests: frozenset[str], poll: _Poll) -> None:
        self._system = system
        self._layout = layout_of(system)
        self._steps = run.steps
        self._states = run.states
        self._quorum = quorum
        self._requests = requests
        self._poll = poll
        self._voters, self._receivers = quorum.tally.indices

    def reuses(self, handler_steps: set[int], *, with_retransmissions: bool) -> Iterator[Reuse]:
        """Yield those of the handler's steps that reuse votes."""
        current = _Round()
        if with_retransmissions:
            on_start = next((notes for state, notes in initial_notes(self._system) if state == self._states[0]), ())
            current.addressees = self._addressees(on_start)
        has_run = False
        for at, rule, step in self._own_steps():
            if rule.kind == "crash" or rule.torn:
                current, has_run = _Round(), False
                continue
            if at in handler_steps:
                yield from self._reuse(at, current, formed_quorum=has_run)
                current, has_run = _Round(has_ended=True), True
            if at == max(handler_steps):
                return
            was_open, is_open = self._value(self._quorum.when, at), self._value(self._quorum.when, at + 1)
            if was_open and not is_open and (current.addressees or has_run):
                current = _Round(has_ended=True)
            reopens = bool(is_open and not was_open)
            addressees = self._addressees(step.notes)
            if current.has_ended and has_run:
                begins = bool(addressees) or (reopens and self._sends_to_voters(step))
            elif current.has_ended:
                begins = bool(addressees and is_open)
            elif reopens:  # A later round that began with a false guard really begins here.
                begins = bool(addressees) and current.asked is not None
            else:
                begins = with_retransmissions and bool(is_open and addressees & current.addressees)
            if begins:
                counts_rounds = at in handler_steps and any(map(incremented_by, writes_in(rule.body)))
                current = _Round(asked=at, is_explicit=reopens or counts_rounds)
            current.addressees |= addressees

    def _own_steps(self) -> Iterator[tuple[int, Rule, Transition]]:
        for at, step in enumerate(self._steps):
            rule = self._system.rules[step.rule]
            is_own = any(one.name == "self" and one.value == self._poll.receiver for one in step.bindings)
            if is_own and rule.process == self._quorum.receiver:
                yield at, rule, step

    def _reuse(self, at: int, current: _Round, *, formed_quorum: bool) -> Iterator[Reuse]:
        """Yield a step of the handler if it has an effect, and needs votes from before the current round."""
        rule = self._system.rules[self._steps[at].rule]
        if current.asked is None or rule.fault_variant == "lie":
            return
        new = self._new_voters(current.asked, at)
        threshold = self._value(self._quorum.threshold, at)
        if threshold is None or len(new) >= threshold or not self._has_effect(at, current):
            return
        old = []
        for voter in range(self._voters.size):
            votes = self._states[at][self._layout.slot(self._quorum.tally.name, (voter, self._poll.receiver))]
            if voter not in new and any(map(self._matches, votes)):
                old.append(self._system.process_name(self._voters.process, voter))
        if old:
            yield Reuse(rule, at, current.asked, len(new), tuple(old), formed_quorum)

    def _has_effect(self, at: int, current: _Round) -> bool:
        """Return whether a step changes a variable, starts a timer or fails. An idempotent handler may run again."""
        # A commit index rightly rises with one new acknowledgement, whatever its process sends meanwhile.
        may_be_cumulative = self._quorum.reads_votes and not current.is_explicit
        return (not may_be_cumulative and self._changes_variable(at)) or self._starts_timer(at)

    def _changes_variable(self, at: int) -> bool:
        after = self._steps[at].successor
        if after is None:
            return True
        slots = zip(self._layout.slots, self._states[at], after, strict=True)
        return any(variable.role in {"variable", "shared"} and old != new for (variable, _), old, new in slots)

    def _starts_timer(self, at: int) -> bool:
        """Follow the branches of the step, because the state does not show the restart of a running timer."""
        step = self._steps[at]
        rule = self._system.rules[step.rule]
        timers = [variable.name for variable in self._system.variables if variable.role == "timer"]

        def has_start(writes: Iterable[Write]) -> bool:
            return any(is_start(write, timer) for write in writes for timer in timers)

        if not has_start(writes_in(rule.body)):
            return False
        # Only the reference semantics records branches, and a random run does not come from there.
        given = tuple(binding.value for binding in step.bindings[: len(rule.parameters)])
        replayed = rule_transitions(self._system, step.rule, self._states[at], self._layout, given)
        same = (one for one in replayed if one.successor == step.successor)
        return any(has_start(_executed_writes(rule.body, one.branches)) for one in same)

    def _new_voters(self, asked: int, at: int) -> set[Value]:
        if self._quorum.tally.role == "kept":  # These votes have no deliveries, so they count once they are sent.
            event, steps = "sent", self._steps[asked:at]
        else:
            event, steps = "received", self._steps[asked + 1 : at + 1]
        return {one.sender for step in steps for one in step.notes if one.note.kind == event and self._is_vote(one)}

    def _addressees(self, notes: Iterable[EvaluatedNote]) -> frozenset[Value]:
        """Return the processes that these events ask for the votes of the poll, each with the kind of message."""
        sent = [one for one in notes if one.note.kind in {"sent", "dropped"} and self._is_request(one)]
        if self._poll.fields:
            sent = [one for one in sent if one.message in self._answered_requests]
        return frozenset((one.note.receiver.domain, one.receiver, one.message[0]) for one in sent)

    @cached_property
    def _answered_requests(self) -> set[Value]:
        """The requests that some voter answers with the poll's fields. `Put(2)` does not ask again for `Ack(1)`."""
        latest: dict[Value, Value] = {}  # by voter
        answered = set()
        for step in self._steps:
            for one in step.notes:
                is_delivery = one.note.kind in {"received", "heard"} and one.note.receiver.domain == self._voters
                if is_delivery and self._is_request(one):
                    latest[one.receiver] = one.message
                elif one.note.kind == "sent" and self._is_vote(one) and one.sender in latest:
                    answered.add(latest[one.sender])
        return answered

    def _sends_to_voters(self, step: Transition) -> bool:
        sent = (one for one in step.notes if one.note.kind in {"sent", "dropped"})
        return any(one.note.receiver.domain == self._voters or self._is_request(one) for one in sent)

    def _is_request(self, event: EvaluatedNote) -> bool:
        is_own = event.note.sender.domain == self._receivers and event.sender == self._poll.receiver
        return is_own and event.message[0] in self._requests

    def _is_vote(self, event: EvaluatedNote) -> bool:
        has_route = (event.note.sender.domain, event.note.receiver.domain) == self._quorum.tally.indices
        return has_route and event.receiver == self._poll.receiver and self._matches(event.message)

    def _matches(self, message: Value) -> bool:
        if message[0] != self._quorum.vote:
            return False
        return all(message[1 + position] == value for _, position, value in self._poll.fields)

    def _value(self, expression: Expression, at: int) -> Value:
        """Evaluate a part of the handler's head. Return None if it fails, as it may where no quorum exists."""
        scope = scope_of(self._system, self._states[at], layout=self._layout).bind("self", self._poll.receiver)
        for name, _, value in self._poll.fields:
            scope = scope.bind(name, value)
        try:
            return evaluate(expression, scope)
        except StepFailed:
            return None


def _executed_writes(effects: Effects, branches: tuple[int, ...]) -> Iterator[Write]:
    """Yield the writes of a body, except in the branches that a step is known not to have taken."""
    for effect in effects:
        match effect:
            case Write():
                yield effect
            case If(_, then, otherwise, number):
                for outcome, block in enumerate((then, otherwise)):
                    if number is None or 2 * number + outcome in branches:
                        yield from _executed_writes(block, branches)
            case ForEach() | Choose() | LetIn():
                yield from _executed_writes(effect.body, branches)
