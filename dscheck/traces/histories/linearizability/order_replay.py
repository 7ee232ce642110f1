"""Finds and replays the linearization that a history diagram shows."""

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import islice

from dscheck.base.limits import BudgetExhausted, WorkBudget
from dscheck.traces.events.arrays import np
from dscheck.traces.events.history import NEVER
from dscheck.traces.histories.linearizability.checker import decide
from dscheck.traces.histories.linearizability.expectations import call_of
from dscheck.traces.histories.linearizability.first_violation import valid_prefix
from dscheck.traces.histories.linearizability.partitioning import Partition
from dscheck.traces.histories.linearizability.result import PartitionResult
from dscheck.traces.histories.models.object_type import Call, ObjectType, State, format_value

_MAX_STATES_SHOWN = 3
_MAX_RESULTS = 4
_MAX_ELEMENTS_SHOWN = 50
_STATE_SUBJECT = re.compile(r"^the \w+ is ")

_States = tuple[State, ...]  # An indeterminate operation can leave the object in one of several states.


def prefix_order(refuted: PartitionResult, budget: WorkBudget) -> list[int] | None:
    """Linearize the history up to, but excluding, the impossible return. Return None if no order is found."""
    prefix, indices = valid_prefix(refuted)
    if not len(indices):
        return []
    with suppress(BudgetExhausted):
        [result] = decide([prefix], budget=budget)
        if result.linearizable:
            order: list[int] = indices[np.asarray(result.order, int)].tolist()
            return order
    return None


def without_needless_updates(part: Partition, order: Sequence[int]) -> list[int]:
    """Drop each indeterminate operation after whose successor the state is the same without it."""
    is_optional = part.ends[np.asarray(order, int)] == NEVER
    if not is_optional.any():
        return list(order)
    calls = part.calls_at(order)
    states: _States = (part.initial,)
    needed = []
    for rank, optional in enumerate(is_optional.tolist()):
        after = _after(part, states, calls[rank])
        if optional:
            is_last = rank + 1 == len(order)
            if is_last or _after(part, states, calls[rank + 1]) == _after(part, after, calls[rank + 1]):
                continue
        needed.append(order[rank])
        states = after
    return needed


def state_texts(part: Partition, order: Sequence[int], skipped: int) -> list[str]:
    """Describe the state after the first `skipped` operations, and after each later one if it changes the state."""
    calls = part.calls_at(order)
    texts = []
    previous: _States | None = None
    for rank, states in islice(enumerate(_replay(part, calls)), skipped, None):
        call: Call | None = None if previous is None else calls[rank - 1]
        shown = [_state_text(part.object, state, call) for state in states[:_MAX_STATES_SHOWN] if states != previous]
        texts.append(" or ".join(shown) + (" or …" if shown and len(states) > len(shown) else ""))
        previous = states
    return texts


def readable_results(refuted: PartitionResult, order: Sequence[int]) -> tuple[str, ...]:
    """Return the states that an impossible read could have returned in one order of the valid prefix, latest first."""
    part = refuted.part
    read = part.operations[refuted.culprit]
    # Only a plain read returns the state itself.
    if part.object.is_opaque or part.item(refuted.culprit).call.function != "read":
        return ()
    returned_before = np.flatnonzero(part.ends[np.asarray(order, int)] < read.call)
    preceding = returned_before.item(-1) + 1 if len(returned_before) else 0
    results = []
    for states in islice(_replay(part, part.calls_at(order)), preceding, None):
        call = call_of(part, replace(read, result=states[0])) if len(states) == 1 else None
        if call is not None and part.object.keeps_state(call) and part.object.step(states[0], call):
            results.append(format_value(states[0]))
    return tuple(dict.fromkeys(reversed(results)))[:_MAX_RESULTS]


def _replay(part: Partition, calls: Sequence[Call]) -> Iterator[_States]:
    """Yield the initial state, and then the states after each call."""
    states: _States = (part.initial,)
    yield states
    for call in calls:
        states = _after(part, states, call)
        yield states


def _after(part: Partition, states: _States, call: Call) -> _States:
    if len(states) == 1:
        return tuple(part.object.step(states[0], call))
    return tuple(dict.fromkeys(after for state in states for after in part.object.step(state, call)))


def _state_text(model: ObjectType, state: State, call: Call | None) -> str:
    if model.name == "multi-register":
        keys = dict.fromkeys(key for verb, key, _ in model.accesses(call) if verb != "read") if call else {}
        return ", ".join(f"{key} = {format_value(model.contents(state, key))}" for key in keys)
    if not model.is_opaque and isinstance(state, tuple | frozenset) and len(state) > _MAX_ELEMENTS_SHOWN:
        last = f", ending in {format_value(state[-1])}" if isinstance(state, tuple) else ""
        return f"{len(state):,} elements{last}"
    return _STATE_SUBJECT.sub("", model.describe(state, call or Call("", None, None)))
