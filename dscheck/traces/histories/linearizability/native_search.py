"""Runs the linearizability search in the C runtime, on all cores, for models whose calls are guarded assignments."""

import time
from collections.abc import Hashable, Sequence
from contextlib import closing
from math import inf
from typing import TYPE_CHECKING

from dscheck.base.limits import WorkBudget
from dscheck.host.cores import usable_cores
from dscheck.traces.events.arrays import Numbers, dense_codes, np
from dscheck.traces.events.history import NEVER
from dscheck.traces.events.progress import report_progress
from dscheck.traces.histories.linearizability.partitioning import Partition
from dscheck.traces.histories.linearizability.result import PartitionResult
from dscheck.traces.histories.models.object_type import Call, State, Transition
from dscheck.traces.native import linearizer
from dscheck.traces.native.library import native_library
from dscheck.traces.native.linearizer import Decision, Linearizer, ObjectHistories, Result

if TYPE_CHECKING:
    import ctypes

METHOD = "native search"
NATIVE_FROM = 32  # operations. For fewer, the Python search is usually done before the runtime is loaded.
_NODES_PER_OPERATION = 8  # in the first turn
_GROWTH_PER_TURN = 8
_QUANTUM = 5_000_000  # steps between checks of the clock and of Ctrl-C; some tens of milliseconds
_STEPS_PER_WORK_UNIT = 200
_THREADS_FROM = 10_000  # operations
_MAX_AMOUNT = 1 << 31  # With fewer operations than this, no sum of a count and amounts overflows.
_MAX_COUNT = 1 << 61
_VERDICTS: dict[int, bool | None] = {
    Decision.UNDECIDED: None,
    Decision.LINEARIZABLE: True,
    Decision.NOT_LINEARIZABLE: False,
}
_EFFECTS = {"none": linearizer.NO_EFFECT, "set": linearizer.SET, "add": linearizer.ADD}


def search_natively(
    parts: Sequence[Partition],
    max_nodes: int,
    *,
    deadline: float = inf,
    budget: WorkBudget | None = None,
    first_turn_only: bool = False,
) -> list[PartitionResult] | None:
    """Search the partitions in turns with growing limits, until all are decided or a turn refutes one.

    Args:
        parts: independent objects of one model.
        max_nodes: the maximum number of nodes per partition.
        deadline: the `time.monotonic` at which to stop.
        budget: is charged for the work.
        first_turn_only: stop after a turn whose cost is linear in the size of each partition.

    Returns:
        None if the runtime is missing, or cannot express a call.

    Raises:
        BudgetExhausted: the work budget ran out.
        MemoryError: the system refused memory.
    """
    if (histories := _encode(parts)) is None or (library := native_library()) is None:
        return None
    is_large = len(parts) > 1 and (not first_turn_only or len(histories.kinds) >= _THREADS_FROM)
    with closing(Linearizer(library, histories, usable_cores() if is_large else 1)) as search:
        sizes = np.diff(histories.starts)
        nodes_per_operation = _NODES_PER_OPERATION
        while _run_turn(search, nodes_per_operation, max_nodes, sizes, deadline, budget) and not first_turn_only:
            nodes_per_operation = min(nodes_per_operation * _GROWTH_PER_TURN, max_nodes)
        return _results(parts, search, histories.starts)


class NativeTrials:
    """Tests many relaxations of one object's history, whose calls are translated only once."""

    def __init__(self, library: ctypes.CDLL, histories: ObjectHistories) -> None:
        self._library = library
        self._histories = histories

    @staticmethod
    def of(part: Partition) -> NativeTrials | None:
        """Return None if the history is very short, or if the native search does not apply."""
        if len(part) < NATIVE_FROM or (histories := _encode([part])) is None or (library := native_library()) is None:
            return None
        return NativeTrials(library, histories)

    def refute(
        self, required: Sequence[int], relaxed: Sequence[int], max_nodes: int, budget: WorkBudget, *, repeatable: bool
    ) -> bool:
        """Return whether some operations are shown to have no linearization, whichever relaxed ones take effect.

        Raises:
            BudgetExhausted: the work budget ran out.
        """
        whole = self._histories
        indices = np.array([*required, *relaxed])
        returned = whole.returned[indices]
        returned[len(required) :] = NEVER
        order = indices.argsort()
        indices = indices[order]
        histories = ObjectHistories(
            np.array([0, len(indices)]),
            whole.initial_states,
            whole.transitions,
            whole.kinds[indices],
            whole.called[indices],
            returned[order],
            repeatable,
        )
        with closing(Linearizer(self._library, histories, 1)) as search:
            search.begin_turn(max_nodes, max_nodes)
            while steps := search.run(_QUANTUM):
                budget.spend(steps // _STEPS_PER_WORK_UNIT)
            return bool(search.results.item(Result.DECISION) == Decision.NOT_LINEARIZABLE)


def _run_turn(
    search: Linearizer, per_operation: int, max_nodes: int, sizes: Numbers, deadline: float, budget: WorkBudget | None
) -> bool:
    """Run a turn, and return whether another one is needed."""
    decisions = search.results[:, Result.DECISION]
    search.begin_turn(per_operation, max_nodes)
    while time.monotonic() < deadline:
        steps = search.run(_QUANTUM)
        if not steps:
            may_continue = (decisions == Decision.UNDECIDED) & (search.results[:, Result.NODES] < max_nodes)
            return bool(may_continue.any() and (decisions <= Decision.LINEARIZABLE).all())
        if budget is not None:
            budget.spend(steps // _STEPS_PER_WORK_UNIT)
        if steps >= _QUANTUM:
            done = np.where(decisions == Decision.LINEARIZABLE, sizes, search.results[:, Result.EXPLAINED])
            report_progress("operations", int(done.sum()), int(sizes.sum()))
    return False


class _StateNumbering:
    """Represents states as 64-bit integers: counts by themselves, and other states by consecutive numbers."""

    def __init__(self, *, are_counts: bool) -> None:
        self._are_counts = are_counts
        self._numbers: dict[Hashable, int] = {}

    def number(self, state: State) -> int:
        """Return the number of a state. Raise OverflowError for a count that is not a moderate integer."""
        if self._are_counts:
            return linearizer.UNSET_COUNT if state is None else _bounded(state, _MAX_COUNT)
        return self._numbers.setdefault(state, len(self._numbers))

    def row(self, transition: Transition) -> tuple[int, ...]:
        """Return the fields of a `struct transition`."""
        states = [self.number(state) for state in transition.states]
        guard = linearizer.EITHER if transition.requires else linearizer.NEITHER if states else linearizer.NO_GUARD
        operand = 0
        if transition.effect != "none":
            operand = _bounded(transition.operand, _MAX_AMOUNT) if self._are_counts else self.number(transition.operand)
        first, last = (states[0], states[-1]) if states else (0, 0)
        return guard, first, last, _EFFECTS[transition.effect], operand


def _bounded(value: object, limit: int) -> int:
    if isinstance(value, int) and abs(value) < limit:
        return value
    raise OverflowError


def _encode(parts: Sequence[Partition]) -> ObjectHistories | None:
    if not parts or not parts[0].object.is_native:
        return None
    assert all(part.calls is parts[0].calls for part in parts)
    kinds = np.concatenate([part.kinds for part in parts])
    codes, firsts = dense_codes([kinds])
    numbers: dict[Call, int] = {}  # The search prunes more if equal calls have one number.
    transitions: list[Transition] = []
    renumbered = []
    for call in map(parts[0].calls.__getitem__, kinds[firsts].data):
        if call not in numbers:
            if (transition := parts[0].object.transition(call, parts[0].initial)) is None:
                return None
            numbers[call] = len(transitions)
            transitions.append(transition)
        renumbered.append(numbers[call])
    numbering = _StateNumbering(are_counts=any(transition.effect == "add" for transition in transitions))
    try:
        rows = np.array(list(map(numbering.row, transitions)), np.int64)
        initial_states = np.array([numbering.number(part.initial) for part in parts], np.int64)
    except OverflowError:
        return None
    starts = np.cumsum([0, *map(len, parts)])
    called = np.concatenate([part.called for part in parts])
    returned = np.concatenate([part.ends for part in parts])
    return ObjectHistories(starts, initial_states, rows, np.array(renumbered, np.int32)[codes], called, returned)


def _results(parts: Sequence[Partition], search: Linearizer, starts: Numbers) -> list[PartitionResult]:
    results = []
    for part, start, row in zip(parts, starts.tolist(), search.results.tolist(), strict=False):
        decision, nodes, _, explained, failing, order_length = row
        if decision == Decision.NO_MEMORY:
            raise MemoryError("no memory is left for the search")
        if decision == Decision.INTERNAL_ERROR:
            raise AssertionError("the native search found an order that is not a linearization")
        verdict = _VERDICTS[decision]
        result = PartitionResult(
            part,
            verdict,
            METHOD,
            order=search.order[start : start + order_length].data,
            failing=failing if verdict is False else None,
            nodes=nodes,
            explained=explained,
        )
        results.append(result)
    return results
