"""Encodes the history of one object as integers and bit masks for the linearizability search.

The search linearizes just in time: it advances from return to return, and an operation must have taken effect
before it returns. Each pending operation occupies a slot from its invocation to its return. A mask with one bit
per slot records which pending operations have taken effect.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Sequence
from math import inf

from dscheck.base.limits import WorkBudget
from dscheck.base.record import record
from dscheck.traces.histories.models.object_type import Call, Item, ObjectType, State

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

    def __init__(
        self, kind: ObjectType, initial: State, items: Sequence[Item], budget: WorkBudget | None = None
    ) -> None:
        self.budget = budget or WorkBudget()
        self.budget.spend(_WORK_PER_ITEM * len(items))
        self.object = kind
        self.items = items = tuple(items)
        self.calls: list[Call] = []
        self.states: list[State] = [initial]
        self.windows: list[Window] = []
        self.slots: list[int] = [0] * len(items)
        self._state_number: dict[State, int] = {initial: 0}
        self._next: list[dict[int, tuple[int, ...]]] = []
        self._possible = kind.foresight(items, initial)
        self._expiries = kind.expiries(items, initial)
        self._kinds = self._number_calls()
        self._by_call = sorted(range(len(items)), key=lambda index: items[index].called)
        self._calls = [items[index].called for index in self._by_call]
        self._targets: list[tuple[tuple[int, int], ...]] | None = None
        self._holders: dict[int, list[int]] = {}
        self._available: dict[tuple[int, int], list[Call]] = {}
        self._keeps = [kind.keeps_state(call) for call in self.calls]
        self._make_windows()

    @property
    def foresees(self) -> bool:
        """Whether pruning may discard a state before the search reaches the return that it contradicts."""
        return self._possible is not None or self.object.looks_ahead

    def next_states(self, kind: int, state: int) -> tuple[int, ...]:
        """Return the states after a call; none if the call is illegal or its states are pruned."""
        known = self._next[kind]
        successors = known.get(state)
        if successors is None:
            before = self.states[state]
            self.budget.spend(_WORK_PER_STEP + (len(before) // 4 if isinstance(before, tuple | frozenset) else 0))
            after = self.object.step(before, self.calls[kind])
            possible = self._possible
            successors = known[state] = tuple(
                [self._number(successor) for successor in after if possible is None or possible(successor)]
            )
        return successors

    def targets(self, window: int) -> tuple[tuple[int, int], ...]:
        """Return the next read-only operations to return, as (window, slot). The slot is 0 if not yet invoked."""
        if self._targets is None:
            self._targets = self._find_targets()
        return self._targets[window]

    def in_reach(self, window: int, state: int, target: int) -> bool:
        """Whether the operation that returns in the target window may still become legal from this state."""
        available = self._available.get((window, target))
        if available is None:
            kinds = {kind for kind, _ in self.windows[window].choices}
            now = self.items[self.windows[window].item].end
            until = self.items[self.windows[target].item].end
            entering = slice(bisect_right(self._calls, now), bisect_left(self._calls, until))
            kinds |= {self._kinds[operation] for operation in self._by_call[entering]}
            available = self._available[window, target] = [self.calls[kind] for kind in kinds if not self._keeps[kind]]
        self.budget.spend(_WORK_PER_STEP + len(available) // 4)
        return self.object.reachable(self.states[state], self.calls[self.windows[target].kind], available)

    def _find_targets(self) -> list[tuple[tuple[int, int], ...]]:
        targets: list[tuple[tuple[int, int], ...]] = []
        ahead: list[int] = []  # the windows of upcoming read-only operations, nearest last
        for number in range(len(self.windows) - 1, -1, -1):
            here = self.windows[number]
            now = self.items[here.item].end
            if self._keeps[here.kind]:
                ahead.append(number)
            nearest = ahead[: -_LOOK_AHEAD - 1 : -1]
            ends = [self.windows[target] for target in nearest]
            bits = [target.bit if self.items[target.item].called < now else 0 for target in ends]
            targets.append(tuple(zip(nearest, bits, strict=True)))
        targets.reverse()
        return targets

    def item_in(self, window: int, bit: int) -> int:
        """Return the operation that occupies a slot in a window."""
        if not self._holders:
            for index in self._by_call:
                self._holders.setdefault(self.slots[index], []).append(index)
        now = self.items[self.windows[window].item].end
        holders = self._holders[bit]
        return holders[bisect_left(holders, now, key=lambda index: self.items[index].called) - 1]

    def _number(self, state: State) -> int:
        number = self._state_number.setdefault(state, len(self.states))
        if number == len(self.states):
            self.states.append(state)
        return number

    def _number_calls(self) -> list[int]:
        numbers: dict[Call, int] = {}
        kinds = [numbers.setdefault(item.call, len(numbers)) for item in self.items]
        self.calls = list(numbers)
        self._next = [{} for _ in self.calls]
        return kinds

    def _make_windows(self) -> None:
        returns = [(item.returned, index) for index, item in enumerate(self.items) if item.returned is not None]
        pending: dict[int, None] = {}
        free: list[int] = []
        following = taken = optional = 0
        for position, index in sorted(returns):
            while following < len(self._by_call) and self.items[self._by_call[following]].called < position:
                entering = self._by_call[following]
                following += 1
                if self.items[entering].returned is None and self._keeps[self._kinds[entering]]:
                    continue  # An optional read-only operation constrains nothing.
                if not free:
                    free.append(1 << taken)
                    taken += 1
                self.slots[entering] = free.pop()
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
