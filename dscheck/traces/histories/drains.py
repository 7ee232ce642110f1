"""Replaces each `drain` of a queue by the dequeues that it consists of.

A client drains a queue by dequeuing until it finds nothing, so other operations may take effect in between. A drain
that no other event interrupts becomes a sequence of dequeues. Otherwise it is not known when each of them ended, so
they become concurrent, and `drain_steps` gives their order.
"""

from collections import Counter
from collections.abc import Hashable, Mapping, Sequence
from dataclasses import replace
from itertools import pairwise

from dscheck.traces.events.arrays import np
from dscheck.traces.events.event import Event
from dscheck.traces.events.history import OK, Operation, OperationTable, history_of
from dscheck.traces.histories.models.containers import DRAIN, ENQUEUE, drained_values

_STEP = ", step "  # in an operation id, between the drain and the number of the step


def with_expanded_drains(
    history: OperationTable, words: Mapping[str, str], stored: int, *, in_real_time: bool
) -> OperationTable:
    """Return the history with an operation `drain` per dequeue.

    Args:
        history: the operations on some queues.
        words: the renamings with which it was paired.
        stored: the number of values that each queue holds initially.
        in_real_time: whether the check uses real time. Otherwise every successful drain becomes a sequence.

    Raises:
        ValueError: the result of a drain is not a list.
    """
    drains = history.effective.select(history.effective.distinct.where(lambda first: first.function.lower() in DRAIN))
    missing = _missing_values(history.effective, stored)
    replacements: dict[int, list[Event]] = {}
    for drain in drains:
        invocation = history.events[drain.call]
        if drain.returned is None:
            # The first indeterminate drain may have taken every missing value, so the later ones need take none.
            steps = [_step(replace(invocation, key=drain.key), drain, at) for at in range(missing.pop(drain.key, 0))]
            # A step that stayed open would hinder the pairing of the client's later events.
            ended = (event for step in steps for event in (step, replace(step, kind="info")))
            replacements[drain.call] = [invocation, *ended]
            continue
        completion = history.events[drain.returned]
        values = drained_values(drain)
        calls = [_step(invocation, drain, at) for at in range(len(values) + 1)]
        returns = [_step(completion, drain, at, value) for at, value in enumerate((*values, None))]
        if drain.returned == drain.call + 1 or not in_real_time:
            replacements[drain.call] = [event for pair in zip(calls, returns, strict=True) for event in pair]
            replacements[drain.returned] = []
        else:
            replacements[drain.call], replacements[drain.returned] = calls, returns
    events = [new for at, event in enumerate(history.events) for new in replacements.get(at, (event,))]
    return history_of(events, words)


def drain_steps(operations: OperationTable) -> list[list[int]]:
    """Return for each successful drain of an expanded history the indices of its steps, in their order."""
    events = operations.events
    is_step = events.map_rows(lambda row: row.function in DRAIN, bool)[operations.calls] & (operations.outcomes == OK)
    steps: dict[str, list[int]] = {}
    for index in np.flatnonzero(is_step).tolist():
        drain, separator, _ = str(events[operations.calls.item(index)].op).partition(_STEP)
        if separator:  # Otherwise it is a recorded `drain` that was renamed.
            steps.setdefault(drain, []).append(index)
    return list(steps.values())


def keeps_drains_in_order(operations: OperationTable, order: Sequence[int]) -> bool:
    """Whether a linearization of some of the operations has the steps of each drain in their order."""
    drains = drain_steps(operations)
    rank = {index: position for position, index in enumerate(order)} if drains else {}
    return all(rank[one] < rank[other] for steps in drains for one, other in pairwise(steps))


def _step(event: Event, drain: Operation, number: int, value: Hashable = None) -> Event:
    return replace(event, function="drain", op=f"drain {drain.call}{_STEP}{number}", value=value)


def _missing_values(operations: OperationTable, stored: int) -> dict[Hashable, int]:
    """Return for each queue how many more values may have entered it than are known to have left."""
    balance: Counter[Hashable] = Counter()
    for operation in operations:
        function = operation.function.lower()
        left = len(drained_values(operation)) if function in DRAIN else operation.result is not None
        balance[operation.key] += 1 if function in ENQUEUE else -left
    return {key: count + stored for key, count in balance.items()}
