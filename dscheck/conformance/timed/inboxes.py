"""Forgets the messages that a stopped process will never handle.

Otherwise each heartbeat to a stopped follower lengthens its channel, so no state recurs and no cycle is accelerated.
"""

from collections.abc import Collection
from dataclasses import replace
from functools import cached_property

from dscheck.conformance.constraints import RecordedStep
from dscheck.conformance.independence import shared_variables
from dscheck.conformance.moves import Configuration
from dscheck.conformance.search import ConformanceSearch
from dscheck.conformance.step_order import Cut
from dscheck.model_checking.engines.recordable_steps import Actor, Process
from dscheck.model_checking.model.analysis.read_sets import read_by
from dscheck.model_checking.model.layout import State


class Inboxes:
    """The channels to stopped processes.

    Args:
        within: the names of the properties with a deadline.
    """

    def __init__(self, search: ConformanceSearch, steps: Collection[RecordedStep], within: Collection[str]) -> None:
        self._search = search
        self._steps = steps
        self._within = within
        self._moves = search.moves
        self._system = search.moves.steps.system
        self._recovering = {rule.process for rule in self._system.rules if rule.kind == "recover"}

    def emptied(self, source: Configuration, stopped: Collection[Actor], cut: Cut) -> Configuration:
        """Return a configuration without those messages to stopped processes that nothing can observe."""
        state = list(source.state)
        tagged = self._moves.tags.tagged_slots(source.tags)
        for (_, receiver), channel in self._moves.matcher.channels.items():
            slot = channel.slot
            is_waiting = receiver in stopped and state[slot] and slot not in tagged
            if is_waiting and self._are_private and not self._may_handle(receiver, slot, source.state, cut):
                state[slot] = ()
        return self._moves.configuration(tuple(state), source.unrecorded, source.tags, source.votes, source.ledger)

    def _may_handle(self, receiver: Process, slot: int, state: State, cut: Cut) -> bool:
        """Return whether a stopped process may find the messages of a channel after its logged crash."""
        if receiver[0] not in self._recovering or receiver not in self._search.step_order.upcoming(cut):
            return False
        crashes = list(self._moves.steps.of(receiver, state, self._moves.silent_crashes))
        return not crashes or any(step.successor is None or step.successor[slot] for step in crashes)

    @cached_property
    def _are_private(self) -> bool:
        """Whether only its receiver sees a message. A `capacity`, `quiet` and a logged loss see it too."""
        system = self._system
        logged = {system.rules[at].kind for step in self._steps if not step.observes for at in step.rules}
        if logged & {"loss", "duplicate", "discard"} or any(step.quiet for step in self._steps):
            return False
        limited = (one for one in system.properties if one.name in self._within)
        sides = tuple((instance.left, instance.right) for one in limited for instance in one.instances)
        channels = {variable.name for variable in system.variables if variable.role == "channel"}
        # A crash or a recovery may clear the channels of others, but does not read them.
        readers = tuple(
            one for one in system.rules if channels & read_by(system, (one.parameters, one.guard, one.body))
        )
        shared = shared_variables(replace(system, rules=readers))
        return channels.isdisjoint({*self._search.properties.read, *read_by(system, sides), *shared})
