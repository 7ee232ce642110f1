"""Finds the one process that could end a stuck run by its own steps, such as the node that should win an election."""

from collections.abc import Sequence
from heapq import heappop, heappush

from dscheck.conformance.endings.conjuncts import false_conjuncts
from dscheck.conformance.endings.settling import Settling
from dscheck.model_checking.engines.recordable_steps import Process, Steps
from dscheck.model_checking.model.layout import State

_MAX_STATES = 60  # that are expanded for each process
_MAX_STEPS = 3


def steps_to_final(
    steps: Steps, settling: Settling, start: State, live: Sequence[Process], process: Process, due: frozenset[int]
) -> tuple[int, ...]:
    """Return a few `due` rules of a process that make `final` true if the others only handle messages, or none.

    This is a greedy best-first search by the number of false conjuncts, and then by the number of deliveries.
    """
    rules = steps.system.rules
    handlers = frozenset(at for at, rule in enumerate(rules) if rule.kind == "arrival" and not rule.is_fault)
    queue: list[tuple[int, int, int, State, tuple[int, ...]]] = [(0, 0, 0, start, ())]
    seen = {start}
    for _ in range(_MAX_STATES):
        if not queue:
            break
        _, deliveries, _, state, taken = heappop(queue)
        following = [step for receiver in live for step in steps.of(receiver, state, handlers)]
        if len(taken) < _MAX_STEPS:
            following += steps.of(process, state, due)
        for step in following:
            if step.successor is None or step.successor in seen:
                continue
            seen.add(step.successor)
            is_delivery = step.rule in handlers
            path = taken if is_delivery else (*taken, step.rule)
            unmet = len(false_conjuncts(settling.final.condition, settling.scope(step.successor)))
            if not unmet:
                return path
            heappush(queue, (unmet, deliveries + is_delivery, len(seen), step.successor, path))
    return ()
