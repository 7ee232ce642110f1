"""The variables that end with the same value in every explanation of a finished run."""

from collections.abc import Collection, Iterator, Sequence

from dscheck.conformance.constraints import RecordedStep, is_whole
from dscheck.conformance.endings.recordable import Recordable
from dscheck.conformance.moves import Moves
from dscheck.model_checking.model.domains import Optional
from dscheck.model_checking.model.layout import State


def fixed_slots(
    moves: Moves, steps: Collection[RecordedStep], recordable: Recordable, initial: Sequence[State]
) -> frozenset[int]:
    """Return the slots that say who is up, and those of the observed variables that a node's last event records.

    No unrecorded step changes these afterwards. A node without events keeps their initial values.

    Args:
        steps: in program order.
    """
    if not has_one_node_per_process(steps):
        return frozenset()
    rules = moves.steps.system.rules
    unnamed = (step.rules for step in steps if step.first.rules is None and not step.first.message)
    possible_faults = moves.hidden.union(*unnamed)
    has_unnamed_faults = any(rules[at].kind in ("crash", "recover") or rules[at].torn for at in possible_faults)
    slots = enumerate(moves.matcher.layout.slots)
    fixed = {slot for slot, (variable, _) in slots if variable.role == "up" and not has_unnamed_faults}
    last_steps = {step.actor: step for step in steps}
    for process, observed in recordable.declared_slots.items():
        if process in last_steps:
            fixed |= observed.intersection(_recorded_slots(last_steps[process]))
        else:
            fixed |= {slot for slot in observed if len({state[slot] for state in initial}) == 1}
    return frozenset(slot for slot in fixed if not moves.matcher.layout.slots[slot][0].ghost)


def has_one_node_per_process(steps: Collection[RecordedStep]) -> bool:
    """Return whether every step has a process, and the steps of each process are those of one node, hence ordered."""
    nodes = {(step.first.event.node, step.actor) for step in steps}
    return len(nodes) == len({actor for _, actor in nodes if actor})


def _recorded_slots(step: RecordedStep) -> Iterator[int]:
    for value in step.first.after:
        domain = value.domain.inner if isinstance(value.domain, Optional) else value.domain
        if is_whole(value.recorded, domain):
            yield value.slot
