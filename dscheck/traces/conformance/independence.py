"""Partial-order reduction for the interleavings of a trace.

A recorded step is *eager* if any matching execution can be reordered to take it as soon as the known order allows.
Where one is enabled, the search need not try the steps of other nodes first: it alone is a persistent set. If all
steps are eager, one interleaving stands for all.

A step is eager if neither it nor a hidden step that may have to precede it accesses a variable that another process
or its events access, and if any message that it consumes is known to have been sent. Sending earlier disables nothing.

P. Godefroid: Partial-order methods for the verification of concurrent systems. LNCS 1032, 1996.
"""

from collections.abc import Callable, Iterator, Mapping
from functools import cached_property

from dscheck.model.layout import layout_of
from dscheck.model.system import System
from dscheck.traces.conformance.constraints import RecordedStep
from dscheck.traces.conformance.footprint import shared_variables, variables_accessed

_CONSUMING_KINDS = {"arrival", "quorum", "discard"}


class Independence:
    """Finds the eager steps of a trace.

    Args:
        steps: the recorded steps by the index of their first event.
        hidden: the rules that may fire without an event.
        is_certain: whether a step is a delivery that the known order places after its send.
    """

    def __init__(
        self,
        system: System,
        steps: Mapping[int, RecordedStep],
        hidden: frozenset[int],
        is_certain: Callable[[int], bool],
    ) -> None:
        self._system = system
        self._steps = steps
        self._hidden = hidden
        self._is_certain = is_certain

    @cached_property
    def shared(self) -> tuple[str, ...]:
        """The variables of the spec that several processes access."""
        return shared_variables(self._system)

    def eager(self, watched: frozenset[str] = frozenset()) -> set[int]:
        """Return the eager steps. They also leave alone the `watched` variables, which properties read."""
        distinct = list({step.index: step for step in self._steps.values()}.values())
        processes = {step.first.event.node: step.actor for step in distinct if step.actor is not None}
        if len(set(processes.values())) < len(processes) or any(step.quiet or step.of_anyone for step in distinct):
            return set()
        rules = self._system.rules
        contested = {*self.shared, *watched, *(name for step in distinct for name, own in self._seen(step) if not own)}
        dependent = {at for at, rule in enumerate(rules) if contested & variables_accessed(self._system, rule)}
        consuming = {at for at, rule in enumerate(rules) if rule.kind in _CONSUMING_KINDS}
        waiting = {rules[at].process for at in self._hidden & (dependent | consuming)}
        local = [
            step
            for step in distinct
            if step.actor is not None
            and waiting.isdisjoint((step.actor[0], None))
            and dependent.isdisjoint(step.rules)
            and contested.isdisjoint(name for name, _ in self._seen(step))
        ]
        always = {step.index for step in local if consuming.isdisjoint(step.rules)}
        # A delivery may have to wait for a recorded loss or duplication.
        has_faults = any(step.actor is None and not step.observes for step in distinct)
        if_sent = set() if has_faults else {step.index for step in local}
        return {
            index
            for index, step in self._steps.items()
            if step.index in always or (step.index in if_sent and self._is_certain(index))
        }

    def _seen(self, step: RecordedStep) -> Iterator[tuple[str, bool]]:
        """Yield each variable that a step records, and whether only the acting process can change the value."""
        slots = layout_of(self._system).slots
        for constraint in (step.first, *step.sends):
            for observed in (*constraint.before, *constraint.after):
                variable, indices = slots[observed.slot]
                owner = (variable.indices[0].process, indices[0]) if len(indices) == 1 else None
                yield variable.name, owner is not None and owner == step.actor and not variable.ghost
