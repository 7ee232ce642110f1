"""The search for unrecorded steps that lead from the last event of a trace to a valid end.

It is best first, by the distance of `final` from true. A false conjunct that no such step can change ends a path. If
the steps of different processes are independent, only those that can change one conjunct are tried: a stubborn set.

A. Valmari: Stubborn sets for reduced state space generation. Advances in Petri Nets 1990.
"""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from functools import cached_property, partial
from heapq import heappop, heappush

from dscheck.conformance.candidates import kinds_sent
from dscheck.conformance.constraints import SentMessage, ends_of
from dscheck.conformance.endings.conjuncts import Conjunct, false_conjuncts
from dscheck.conformance.endings.recordable import Recordable
from dscheck.conformance.independence import shared_variables
from dscheck.conformance.moves import Configuration, Move, Moves
from dscheck.conformance.properties import Properties
from dscheck.conformance.search import SearchLimitExceeded
from dscheck.conformance.step_matcher import RECEIVED_KINDS
from dscheck.model_checking.engines.recordable_steps import Actor, Process
from dscheck.model_checking.model.analysis.read_sets import read_by, written_by
from dscheck.model_checking.model.layout import State
from dscheck.model_checking.model.system import Property
from dscheck.model_checking.semantics.evaluate import EvaluationScope, scope_of
from dscheck.model_checking.semantics.explaining.distance import distance
from dscheck.model_checking.semantics.step import Transition


class Settling:
    """Decides whether a run may have come to rest in a configuration, or after further unrecorded steps.

    Args:
        max_states: the limit of all its searches together.

    Attributes:
        rules: those that may fire after the last event.
        closest: for each configuration that does not settle, the state after it in which `final` is nearest to true.
        valid_ends: for each configuration that settles, a state after it in which `final` is true.
    """

    def __init__(
        self, moves: Moves, final: Property, recordable: Recordable, properties: Properties, max_states: int
    ) -> None:
        self.final = final
        self.recordable = recordable
        self.closest: dict[Configuration, State] = {}
        self.valid_ends: dict[Configuration, State] = {}
        self._moves = moves
        self._system = moves.steps.system
        self._slots = moves.matcher.layout.slots
        self._properties = properties
        self._max_states = max_states
        self._unsettled: set[Configuration] = set()
        unrecorded = moves.hidden | recordable.unrecorded_rules()
        self.rules = frozenset(at for at in unrecorded if not self._system.rules[at].is_fault)

    def settles(self, end: Configuration, crashed: Collection[Process] = ()) -> bool:
        """Return whether `final` can become true, after some processes have `crashed`.

        Raises:
            SearchLimitExceeded: the searches have stored more than `max_states` states.
        """
        for process in crashed:
            end = next(self._moves.unrecorded_successors(end, process, self._crashes), end)
        return not self.owed(end) and self._reaches_final(end)

    def is_settled(self, end: Configuration) -> bool:
        """Return whether a run may end in a configuration."""
        return not false_conjuncts(self.final.condition, self.scope(end.state)) and not self.owed(end)

    def moves_from(self, source: Configuration, actors: Sequence[Actor] | None = None) -> Iterator[Move]:
        """Yield the unrecorded steps of some actors, or of all, that keep the properties."""
        steps = self._moves.steps
        if actors is None:
            actors = steps.actors
        for actor in actors:
            for step in filter(partial(self._is_unrecorded, source, actor), steps.of(actor, source.state, self.rules)):
                for move in self._moves.hidden_moves(source, actor, step):
                    if self._properties.violation(source.state, move[0].state) is None:
                        yield move

    def owed(self, end: Configuration) -> list[SentMessage]:
        """Return the messages that the spec has sent to a live process, and whose send events the trace lacks."""
        if end.ledger is not None:
            recorded = self.recordable.recorded.sends
            unsent = [one for one in end.ledger.pending if (one.sender[0], one.message[0]) in recorded]
        else:
            unsent = [one for one in end.unrecorded if one.is_required]
        down = self.down(end.state)
        return [one for one in unsent if one.sender != one.receiver and down.isdisjoint(one.ends)]

    def down(self, state: State) -> set[Process]:
        """Return the processes that have crashed."""
        slots = zip(self._slots, state, strict=True)
        return {(one.indices[0].process, at[0]) for (one, at), is_up in slots if one.role == "up" and not is_up}

    def scope(self, state: State) -> EvaluationScope:
        """Return the scope in which formulas are evaluated in a state."""
        return scope_of(self._system, state, state, layout=self._moves.matcher.layout)

    def distance(self, state: State) -> float:
        """Return how far `final` is from true."""
        return distance(self.final.condition, self.scope(state))

    def is_silent(self, actor: Actor, before: State, step: Transition) -> bool:
        """Return whether neither the cause nor an effect of a step would have left an event."""
        has_visible_effect = self.changes_observed(actor, before, step) or self.declared_sends(step)
        return not has_visible_effect and not self._takes_unsent_message(step)

    def changes_observed(self, actor: Actor, before: State, step: Transition) -> bool:
        """Return whether a step changes a variable of its process that a declaration observes."""
        after = step.successor or before
        return any(before[slot] != after[slot] for slot in self.recordable.declared_slots.get(actor, ()))

    def declared_sends(self, step: Transition) -> list[SentMessage]:
        """Return the messages of a step that would leave an event."""
        return list(filter(self.recordable.is_declared, self._moves.matcher.sent(step)))

    @cached_property
    def ghosts(self) -> frozenset[str]:
        """The ghost variables of `final`. Their last values may depend on the order of independent steps."""
        read = read_by(self._system, self.final.condition)
        return read.intersection(one.name for one in self._system.variables if one.ghost)

    def _reaches_final(self, end: Configuration) -> bool:
        if end in self._unsettled:
            return False
        seen = {end}
        nearest = (self.distance(end.state), end.state)
        queue = [(nearest[0], 0, end)]  # Among equals, the newest comes first: the end may be many deliveries away.
        while queue:
            gap, _, source = heappop(queue)
            conjuncts = false_conjuncts(self.final.condition, self.scope(source.state))
            if not conjuncts and not self.owed(source):
                self.valid_ends[end] = source.state
                return True
            if gap < nearest[0]:
                nearest = (gap, source.state)
            if len(seen) + len(self._unsettled) > self._max_states:
                raise SearchLimitExceeded(f"{self._max_states:,}")
            for successor in self._successors(source, conjuncts):
                if successor not in seen and successor not in self._unsettled:
                    seen.add(successor)
                    heappush(queue, (self.distance(successor.state), -len(seen), successor))
        self._unsettled |= seen
        self.closest[end] = nearest[1]
        return False

    def _successors(self, source: Configuration, conjuncts: Sequence[Conjunct]) -> Iterator[Configuration]:
        actors = min(map(self._able_to_change, conjuncts), key=len, default=())
        return (successor for successor, _ in self.moves_from(source, actors))

    def _is_unrecorded(self, source: Configuration, actor: Actor, step: Transition) -> bool:
        """Return whether a transition may have happened after the last event, and have left none."""
        if step.successor is None or not self.is_silent(actor, source.state, step):
            return False
        rule = self._system.rules[step.rule]
        has_recorded_votes = (rule.process, rule.about) in self.recordable.recorded.deliveries
        return not (has_recorded_votes and self._moves.deliveries.shortfall(source.state, step, source.votes))

    def _takes_unsent_message(self, step: Transition) -> bool:
        """Return whether a step handles a kind of message whose send is declared, but never occurs in the trace."""
        for note in step.notes:
            if note.note.kind in RECEIVED_KINDS - {"discarded"}:
                sender, receiver = ends_of(note)
                if sender != receiver and (sender[0], note.message[0]) in self._never_sent:
                    return True
        return False

    @cached_property
    def _never_sent(self) -> set[tuple[str | None, str]]:
        declared = self.recordable.declared.sends
        if not declared:
            return set()
        sent = kinds_sent(self._system)
        of_hidden_steps = {(self._system.rules[at].process, kind) for at in self._moves.hidden for kind in sent[at]}
        return declared - self.recordable.recorded.sends - of_hidden_steps

    def _able_to_change(self, conjunct: Conjunct) -> Sequence[Actor]:
        """Return the actors of which one must move before a conjunct can change."""
        owners: dict[Actor, None] = {}
        for slot in sorted(conjunct.slots):
            variable, indices = self._slots[slot]
            if variable.name not in self._written:
                continue
            has_owner = variable.role == "variable" and not variable.ghost and bool(indices)
            if not has_owner:
                return self._moves.steps.actors
            owner = (variable.indices[0].process, indices[0])
            if slot not in self.recordable.declared_slots.get(owner, ()):
                owners[owner] = None
        if owners and not self._are_independent:
            return self._moves.steps.actors
        return list(owners)

    @cached_property
    def _written(self) -> frozenset[str]:
        return frozenset(name for at in self.rules for name in written_by(self._system.rules[at].body))

    @cached_property
    def _are_independent(self) -> bool:
        """Whether no unrecorded step can affect one of another process, or a property."""
        rules = tuple(self._system.rules[at] for at in self.rules)
        unrecorded = replace(self._system, rules=rules)
        handled = {rule.about for rule in rules if rule.kind in ("arrival", "quorum")}
        sent = zip(rules, kinds_sent(unrecorded), strict=True)
        exchanged = {(rule.process, kind) for rule, kinds in sent for kind in kinds & handled}
        if exchanged - self.recordable.declared.sends:
            return False
        return self._written.isdisjoint((*shared_variables(unrecorded), *self._properties.watched))

    @cached_property
    def _crashes(self) -> frozenset[int]:
        return frozenset(at for at, rule in enumerate(self._system.rules) if rule.kind == "crash")
