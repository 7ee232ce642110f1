"""Splits a history into the histories of independent objects.

A history is linearizable if and only if the history of each object is (locality; Herlihy & Wing 1990).
"""

from collections.abc import Callable, Hashable, Iterable, Sequence
from dataclasses import replace
from functools import cached_property
from math import inf
from typing import Any

from dscheck.base.record import record
from dscheck.traces.events.arrays import Marks, Numbers, dense_codes, grouped_order, np
from dscheck.traces.events.history import NEVER, OperationTable
from dscheck.traces.histories.linearizability.data_independence import Shapes, shapes_of
from dscheck.traces.histories.models.object_type import Assumptions, Call, Item, ObjectType, State


@record
class Partition:
    """The history of one object: a view of the operation table, with each operation as a call of the model.

    Attributes:
        name: the partition key; None if the history has only one object.
        object: its sequential specification.
        initial: its initial state.
        assumed: the assumptions under which the operations were converted to calls.
        operations: the operations that constrain a linearization, in invocation order.
        calls: a table of calls, which several objects may share.
        kinds: the index of each operation's call in that table.
        ends: the position by which each operation must take effect, or `NEVER`. In a prefix, this is not its return.
    """

    name: Hashable
    object: ObjectType
    initial: State
    assumed: Assumptions
    operations: OperationTable
    calls: Sequence[Call]
    kinds: Numbers
    ends: Numbers

    def __len__(self) -> int:
        return len(self.kinds)

    @property
    def called(self) -> Numbers:
        """The position of each invocation."""
        return self.operations.calls

    def item(self, index: int) -> Item:
        """Return the call and the interval of one operation."""
        return self._item(self.kinds.item(index), self.called.item(index), self.ends.item(index))

    @cached_property
    def items(self) -> tuple[Item, ...]:
        """Those of all operations, for algorithms in Python that visit each one anyway."""
        return tuple(map(self._item, self.kinds.data, self.called.data, self.ends.data))

    @cached_property
    def intervals(self) -> tuple[list[int], list[float]]:
        """The positions of all invocations, and of all returns. A missing return is at infinity."""
        return self.called.tolist(), [inf if end == NEVER else end for end in self.ends.tolist()]

    def _item(self, kind: int, called: int, end: int) -> Item:
        return Item(self.calls[kind], called, None if end == NEVER else end)

    def calls_at(self, indices: Sequence[int]) -> list[Call]:
        """Return the calls of some operations."""
        return list(map(self.calls.__getitem__, self.kinds[np.asarray(indices, int)].tolist()))

    @cached_property
    def distinct_calls(self) -> tuple[list[Call], Numbers]:
        """The different calls of this object, in order of appearance, and each operation's index into them."""
        codes, firsts = dense_codes([self.kinds])
        calls, numbers = _numbered(map(self.calls.__getitem__, self.kinds[firsts].data))
        return calls, numbers[codes]

    def after(self, states: Sequence[State], call: Call) -> tuple[State, ...]:
        """Return the states that a call leads to from any of the given ones."""
        if len(states) == 1:
            return self.object.step(states[0], call)
        return tuple(dict.fromkeys(after for state in states for after in self.object.step(state, call)))

    def where(self, predicate: Callable[[Call], bool]) -> Marks:
        """Return a mask of the operations whose call satisfies a predicate."""
        calls, codes = self.distinct_calls
        return np.fromiter(map(predicate, calls), bool, len(calls))[codes]

    def by_return(self) -> Numbers:
        """Return the indices of the operations that returned, in the order of their returns."""
        returned = np.flatnonzero(self.ends != NEVER)
        return returned[np.argsort(self.ends[returned], kind="stable")]

    def select(self, indices: Numbers) -> Partition:
        """Return the history of the operations at some ascending indices."""
        return replace(
            self, operations=self.operations.select(indices), kinds=self.kinds[indices], ends=self.ends[indices]
        )

    def prefix(self, end: float) -> tuple[Partition, Numbers]:
        """Return the history up to a position, and the indices that its operations have here.

        An operation that is still open keeps the result that it returned later, but need not have taken effect. If it
        is read-only, it is irrelevant.
        """
        is_open = (self.called < end) & (self.ends > end)
        indices = np.flatnonzero((self.ends <= end) | (is_open & ~self.where(self.object.keeps_state)))
        return replace(self, ends=np.where(is_open, NEVER, self.ends)).select(indices), indices

    def with_call(self, index: int, call: Call) -> Partition:
        """Return the history with another call for one operation."""
        used, codes = self.distinct_calls
        calls = used if call in used else [*used, call]
        kinds = codes.copy()
        kinds[index] = calls.index(call)
        return replace(self, calls=calls, kinds=kinds)


def objects_of(operations: OperationTable, model: ObjectType) -> tuple[list[Hashable], Numbers]:
    """Return the names of the objects in order of appearance, and each operation's index into them."""
    groups = operations.grouped_by(*model.part_aspects)
    names, codes = _numbered(map(model.part, groups.representatives))
    return names, codes[groups.codes]


def partition(
    operations: OperationTable, model: ObjectType, assumed: Assumptions, shapes: Shapes | None = None
) -> list[Partition]:
    """Infer the recording conventions of a history and split it by object, keeping the invocation order.

    `shapes` saves grouping the operations again.

    Raises:
        ValueError: the model cannot interpret the initial value or an operation. The message gives the location.
    """
    shapes = shapes or shapes_of(operations, model)
    assumed = model.infer(shapes.groups.representatives, assumed)
    calls = shapes.calls([model.call(operation, assumed) for operation in shapes.groups.representatives])
    initial = model.initial(assumed)
    is_call = np.fromiter(map(bool, calls), bool, len(calls))
    table = list(filter(None, calls))
    kinds = np.where(is_call, is_call.cumsum(dtype=np.int32) - 1, -1)[shapes.variants]
    names, objects = objects_of(operations, model)
    kept = np.flatnonzero(kinds >= 0)
    kept = kept[grouped_order(objects[kept], len(names))]
    ends = np.bincount(objects[kept], minlength=len(names)).cumsum().tolist()
    operations = operations.select(kept)
    kinds, returns = kinds[kept], operations.returns
    return [
        Partition(name, model, initial, assumed, operations[start:end], table, kinds[start:end], returns[start:end])
        for name, start, end in zip(names, [0, *ends], ends, strict=False)
    ]


def _numbered(values: Iterable[Hashable]) -> tuple[list[Any], Numbers]:
    """Return the different values in order of appearance, and the index of each value into them."""
    numbers: dict[Hashable, int] = {}
    codes = np.array([numbers.setdefault(value, len(numbers)) for value in values], np.int32)
    return list(numbers), codes
