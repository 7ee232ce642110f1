"""Finds the results that an impossible operation could legally have returned."""

from collections.abc import Hashable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import islice

from dscheck.base.limits import BudgetExhausted, WorkBudget
from dscheck.traces.events.arrays import np
from dscheck.traces.events.history import Operation
from dscheck.traces.events.recorded_values import Truth
from dscheck.traces.histories.linearizability.checker import decide
from dscheck.traces.histories.linearizability.partitioning import Partition
from dscheck.traces.histories.linearizability.shrinking import NODES_PER_TRIAL
from dscheck.traces.histories.models.containers import COUNTER, RETURNS_PREVIOUS, count_after
from dscheck.traces.histories.models.object_type import Call, State
from dscheck.traces.histories.models.transactions import MULTI_REGISTER, result_in

_MAX_TRIED = 8  # Each candidate result costs a search.
_MAX_RECENT = 300  # the number of operations whose values are candidates
_NODES_PER_OPERATION = 8


def expected_results(
    part: Partition, last: int, states: Sequence[State], budget: WorkBudget
) -> dict[Hashable, list[int]]:
    """Return some results that make the history linearizable up to the impossible return, while the budget lasts.

    Args:
        part: the history.
        last: the impossible operation.
        states: some states before its return.
        budget: limits the searches.

    Returns:
        For each result, the operations that precede it in a linearization.
    """
    tried: dict[Hashable, Call] = {}
    for result in dict.fromkeys(_candidates(part, last, states)):
        if len(tried) == _MAX_TRIED:
            break
        call = call_of(part, replace(part.operations[last], result=result))
        if call is not None and call != part.item(last).call and call not in tried.values():
            tried[result] = call
    orders: dict[Hashable, list[int]] = {}
    prefix, indices = part.prefix(part.item(last).end)
    position = int(np.searchsorted(indices, last))
    nodes = NODES_PER_TRIAL + _NODES_PER_OPERATION * len(prefix)
    with suppress(BudgetExhausted):
        for result, call in tried.items():
            budget.spend(len(prefix))
            [changed] = decide([prefix.with_call(position, call)], nodes=nodes, budget=budget)
            if changed.linearizable:
                order = indices[np.asarray(changed.order, int)].tolist()
                orders[result] = order[: order.index(last)]
    return orders


def call_of(part: Partition, operation: Operation) -> Call | None:
    """Convert a hypothetical or failed operation to a call. Return None if the model cannot interpret it."""
    try:
        if operation.outcome == "ok" and not part.object.checks_result(operation, part.assumed):
            return None
        return part.object.call(operation, replace(part.assumed, null_is_wildcard=False))
    except ValueError:
        return None


def _candidates(part: Partition, last: int, states: Sequence[State]) -> Iterator[Hashable]:
    """Yield candidate results: the latest value seen, then the possible states, then earlier values."""
    refused, call = part.operations[last], part.item(last).call
    if isinstance(refused.result, Truth) or isinstance(call.result, bool):
        yield from Truth
        return
    if part.object is MULTI_REGISTER:  # The result of another transaction would have other steps.
        yield from (result_in(state, refused) for state in states)
        return
    if part.object is COUNTER:
        amount = 0 if refused.function.lower() in RETURNS_PREVIOUS else call.argument or 0
        yield from (count_after(state or 0, amount) for state in states)
    recent = _recent_values(part, refused)
    yield from islice(recent, 1)
    if not part.object.is_opaque and part.object is not COUNTER and call.function in {"read", "take"}:
        for state in states:
            yield from ((*state[:1], *state[-1:]) or (None,)) if call.function == "take" else (state,)
    yield from recent


def _recent_values(part: Partition, refused: Operation) -> Iterator[Hashable]:
    invoked_before = int(np.searchsorted(part.called, refused.returned or 0))
    for index in range(invoked_before - 1, -1, -1)[:_MAX_RECENT]:
        other = part.operations[index]
        if other.call != refused.call:
            if other.function == refused.function and other.outcome == "ok":
                yield other.result
            elif part.item(index).call.function in {"write", "put"}:
                yield other.argument
