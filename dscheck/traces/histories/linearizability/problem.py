"""Encodes the history of one object as integers and bit masks for the linearizability search.

The search linearizes just in time: it advances from return to return, and an operation must have taken effect
before it returns. Each pending operation occupies a slot from its invocation to its return. A mask with one bit
per slot records which pending operations have taken effect.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property
from math import inf

from dscheck.base.limits import WorkBudget
from dscheck.base.record import record
from dscheck.traces.events.packed_events import Numbering
from dscheck.traces.histories.linearizability.partitioning import Partition
from dscheck.traces.histories.models.object_type import Call

_LOOK_AHEAD = 3  # the number of upcoming reads that must stay reachable
_WORK_PER_ITEM = 8
_WORK_PER_STEP = 3


@record
class Window:
    """The operations that are pending when one operation returns.

    Attributes:
        item: the index of the returning operation.
        bit: its slot.
        kind: the number of its call.
        choices: each pending call with the slots of its operations, earliest return first. The most urgent call
            comes last, so that depth-first search tries it first.
        unobtrusive: the pending read-only calls, each with its slot.
        optional: the mask of pending operations that need not take effect.
    """

    item: int
    bit: int
    kind: int
    choices: tuple[tuple[int, tuple[int, ...]], ...]
    unobtrusive: tuple[tuple[int, int], ...]
    optional: int


class EncodedHistory:
    """The history of one object, with numbered calls and states and a memoized transition function."""

    def __init__(self, part: Partition, budget: WorkBudget | None) -> None:
        self.budget = budget or WorkBudget()
        self.budget.spend(_WORK_PER_ITEM * len(part))
        self.object = part.object
        self.items = part.items
        self.calls, kinds = part.distinct_calls
        self.windows: list[Window] = []
        self.slots: list[int] = [0] * len(part)
        self._state_numbers = Numbering()
        self._states = self._state_numbers.known
        self.initial = self._state_numbers[part.initial]
        self._next: list[dict[int, tuple[int, ...]]] = [{} for _ in self.calls]
        self._expiries = self.object.expiries(self.items, part.initial)
        self._kinds: list[int] = kinds.tolist()
        self._called: list[int] = part.called.tolist()
        self._holders: dict[int, list[int]] = {}  # the operations that occupy each slot, one after the other
        self._available: dict[tuple[int, int], list[Call]] = {}
        self._keeps = [self.object.keeps_state(call) for call in self.calls]
        self._make_windows(part.by_return().tolist())

    def next_states(self, kind: int, state: int) -> tuple[int, ...]:
        """Return the states after a call; none if the call is illegal."""
        known = self._next[kind]
        successors = known.get(state)
        if successors is None:
            before = self._states[state]
            self.budget.spend(_WORK_PER_STEP + (len(before) // 4 if isinstance(before, tuple | frozenset) else 0))
            after = self.object.step(before, self.calls[kind])
            successors = known[state] = tuple(map(self._state_numbers.__getitem__, after))
        return successors

    @cached_property
    def targets(self) -> list[list[tuple[int, int]]]:
        """For each window, the next read-only operations to return, as (window, slot). 0 is one not yet invoked."""
        reads = [(number, window) for number, window in enumerate(self.windows) if self._keeps[window.kind]]
        targets = []
        for number, window in enumerate(self.windows):
            first, now = bisect_left(reads, (number,)), self.items[window.item].end
            ahead = reads[first : first + _LOOK_AHEAD]
            targets.append([(target, read.bit if self._called[read.item] < now else 0) for target, read in ahead])
        return targets

    def in_reach(self, window: int, state: int, target: int) -> bool:
        """Whether the operation that returns in the target window may still become legal from this state."""
        available = self._available.get((window, target))
        if available is None:
            kinds = {kind for kind, _ in self.windows[window].choices}
            now = self.items[self.windows[window].item].end
            until = self.items[self.windows[target].item].end
            kinds.update(self._kinds[bisect_right(self._called, now) : bisect_left(self._called, until)])
            available = self._available[window, target] = [self.calls[kind] for kind in kinds if not self._keeps[kind]]
        self.budget.spend(_WORK_PER_STEP + len(available) // 4)
        return self.object.reachable(self._states[state], self.calls[self.windows[target].kind], available)

    def items_in(self, window: int, mask: int) -> Iterator[int]:
        """Yield the operations that occupy some slots in a window."""
        now = self.items[self.windows[window].item].end
        while bit := mask & -mask:
            holders = self._holders[bit]
            yield holders[bisect_left(holders, now, key=self._called.__getitem__) - 1]
            mask ^= bit

    def _make_windows(self, by_return: Sequence[int]) -> None:
        pending: dict[int, None] = {}
        free: list[int] = []
        invoked = optional = 0
        for index in by_return:
            position = self.items[index].end
            first, invoked = invoked, bisect_left(self._called, position)
            for entering in range(first, invoked):
                if self.items[entering].returned is None and self._keeps[self._kinds[entering]]:
                    continue  # An optional read-only operation constrains nothing.
                self.slots[entering] = free.pop() if free else 1 << len(self._holders)
                self._holders.setdefault(self.slots[entering], []).append(entering)
                pending[entering] = None
                optional |= self.slots[entering] if self.items[entering].returned is None else 0
            if self._expiries:  # An expired operation keeps its slot, because nodes record whether it took effect.
                pending = {operation: None for operation in pending if self._expiries.get(operation, inf) >= position}
            self.budget.spend(len(pending))
            self.windows.append(self._window(index, pending, optional))
            del pending[index]
            free.append(self.slots[index])

    def _window(self, index: int, pending: Iterable[int], optional: int) -> Window:
        groups: dict[int, list[int]] = {}
        unobtrusive: list[tuple[int, int]] = []
        for operation in sorted(pending, key=lambda operation: self.items[operation].end):
            kind = self._kinds[operation]
            if self._keeps[kind]:
                unobtrusive.append((kind, self.slots[operation]))
            else:
                groups.setdefault(kind, []).append(self.slots[operation])
        choices = tuple((kind, tuple(bits)) for kind, bits in reversed(groups.items()))
        return Window(index, self.slots[index], self._kinds[index], choices, tuple(unobtrusive), optional)
