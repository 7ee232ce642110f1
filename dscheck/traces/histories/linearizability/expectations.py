"""Finds the results that an impossible operation could legally have returned."""

from collections.abc import Hashable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import islice
from typing import Any

from dscheck.base.limits import BudgetExhausted, WorkBudget
from dscheck.traces.events.arrays import np
from dscheck.traces.events.history import Operation
from dscheck.traces.events.recorded_values import Truth
from dscheck.traces.histories.linearizability.native_search import NATIVE_FROM, search_natively
from dscheck.traces.histories.linearizability.partitioning import Partition
from dscheck.traces.histories.linearizability.problem import EncodedHistory, Prunings
from dscheck.traces.histories.linearizability.search import LinearizationSearch
from dscheck.traces.histories.linearizability.shrinking import NODES_PER_TRIAL, Attempt, Contradiction
from dscheck.traces.histories.models.containers import COUNTER, RETURNS_PREVIOUS, count_after
from dscheck.traces.histories.models.object_type import Call, State

_MAX_TRIED = 8  # Each candidate result costs a search.
_MAX_RECENT = 300  # the number of operations whose values are candidates
_SHORT = 300  # the number of operations up to which quadratic pruning rules are affordable


def expected_results(part: Partition, contradiction: Contradiction, budget: WorkBudget) -> dict[Hashable, Attempt]:
    """Return some results that make the history linearizable up to the impossible return, each with a witness order.

    A contradiction relaxes the other operations, so each candidate is confirmed on the real history, while the
    budget lasts.
    """
    last = contradiction.operations[-1]
    tried: dict[Hashable, Call] = {}
    for result in dict.fromkeys(_candidates(part, contradiction)):
        if len(tried) == _MAX_TRIED:
            break
        call = call_of(part, replace(part.operations[last], result=result))
        if call is not None and call != part.item(last).call and call not in tried.values():
            tried[result] = call
    orders: dict[Hashable, Attempt] = {}
    prefix, indices = part.prefix(part.item(last).end)
    position = int(np.searchsorted(indices, last))
    native = len(part) >= NATIVE_FROM
    with suppress(BudgetExhausted):
        for result, call in tried.items():
            changed = prefix.with_call(position, call)
            if (before := _order_before(changed, position, budget, native=native)) is not None:
                order, state = before
                orders[result] = Attempt(indices[np.asarray(order, np.int64)].data, state, last)
    return orders


def call_of(part: Partition, operation: Operation) -> Call | None:
    """Convert a hypothetical or failed operation to a call. Return None if the model cannot interpret it."""
    try:
        if operation.outcome == "ok" and not part.object.checks_result(operation, part.assumed):
            return None
        return part.object.call(operation, replace(part.assumed, null_is_wildcard=False))
    except ValueError:
        return None


def _candidates(part: Partition, contradiction: Contradiction) -> Iterator[Hashable]:
    """Yield candidate results: the latest value seen, then the possible states, then earlier values."""
    refused = part.operations[contradiction.operations[-1]]
    function = part.item(contradiction.operations[-1]).call.function
    if isinstance(refused.result, Truth) or isinstance(part.item(contradiction.operations[-1]).call.result, bool):
        yield from Truth
        return
    if part.object is COUNTER:
        yield from _counter_results(part, contradiction)
    recent = _recent_values(part, refused)
    yield from islice(recent, 1)
    if not part.object.is_opaque and part.object is not COUNTER and function in {"read", "take"}:
        for attempt in contradiction.attempts:
            takes_an_end = function == "take" and isinstance(attempt.state, tuple)
            yield from ((*attempt.state[:1], *attempt.state[-1:]) or (None,)) if takes_an_end else (attempt.state,)
    yield from recent


def _counter_results(part: Partition, contradiction: Contradiction) -> Iterator[Hashable]:
    last = contradiction.operations[-1]
    returns_previous = part.operations[last].function.lower() in RETURNS_PREVIOUS
    amount: Any = 0 if returns_previous else part.item(last).call.argument or 0
    return (count_after(attempt.state or 0, amount) for attempt in contradiction.attempts)


def _recent_values(part: Partition, refused: Operation) -> Iterator[Hashable]:
    invoked_before = int(np.searchsorted(part.called, refused.returned or 0))
    for index in range(invoked_before - 1, -1, -1)[:_MAX_RECENT]:
        other = part.operations[index]
        if other.call != refused.call:
            if other.function == refused.function and other.outcome == "ok":
                yield other.result
            elif part.item(index).call.function in {"write", "put"}:
                yield other.argument


def _order_before(
    part: Partition, last: int, budget: WorkBudget, *, native: bool
) -> tuple[Sequence[int], State] | None:
    """Return what precedes an operation in a linearization, and the state after that, if one is found quickly."""
    size = len(part)
    nodes = NODES_PER_TRIAL + 2 * size
    results = search_natively([part], 4 * nodes, budget=budget, with_states=True) if native else None
    order: Sequence[int]
    states: Sequence[State]
    if results is not None:
        order = results[0].order
        states = results[0].states
    else:
        prunings = Prunings() if size <= _SHORT else Prunings(look_ahead=1, foresight=False)
        search = LinearizationSearch(EncodedHistory(part.object, part.initial, part.items, prunings, budget))
        search.run(nodes)
        steps = search.witness()
        order = [step.item for step in steps]
        states = [search.problem.states[step.state] for step in steps]
    if not order:
        return None
    position = int(np.argmax(np.asarray(order) == last))
    return order[:position], states[position - 1] if position else part.initial
