"""Splits a history into the histories of independent objects.

A history is linearizable if and only if the history of each object is (locality; Herlihy & Wing 1990).
"""

from collections.abc import Hashable, Iterable, Sequence
from dataclasses import replace
from typing import Any

from dscheck.record import record
from dscheck.traces.events.arrays import Numbers, grouped_order, np
from dscheck.traces.events.history import Operation
from dscheck.traces.events.operation_list import NEVER, Groups, OperationList
from dscheck.traces.histories.linearizability.item_columns import ItemColumns
from dscheck.traces.histories.models.object_type import Assumptions, Call, Item, ObjectType, State


@record
class Partition:
    """The history of one object.

    Attributes:
        name: the partition key; None if the history has only one object.
        object: its sequential specification.
        initial: its initial state.
        operations: the operations that constrain a linearization, in invocation order.
        items: the same operations in the form that the search uses.
        assumed: the assumptions under which the operations were converted to items.
    """

    name: Hashable
    object: ObjectType
    initial: State
    operations: Sequence[Operation]
    items: Sequence[Item]
    assumed: Assumptions = Assumptions()

    @property
    def columns(self) -> ItemColumns:
        """The items as columns."""
        return ItemColumns.of(self.items)

    def prefix(self, end: float) -> "tuple[Partition, Numbers]":
        """Return the history up to a position, and the indices that its operations have here.

        An operation that is still open keeps the result that it returned later, but need not have taken effect. If it
        is read-only, it is irrelevant.
        """
        columns = self.columns
        is_open = (columns.called < end) & (columns.ends > end)
        indices = np.flatnonzero((columns.ends <= end) | (is_open & ~columns.where(self.object.keeps_state)))
        ends = np.where(is_open, NEVER, columns.ends)
        items = ItemColumns(columns.calls, columns.kinds, columns.called, ends)
        return replace(self, items=items).select(indices), indices

    def select(self, indices: Numbers) -> "Partition":
        """Return the history of the operations at some ascending indices."""
        operations = OperationList.of(self.operations).select(indices)
        return replace(self, operations=operations, items=self.columns.select(indices))


def distinct_operations(operations: OperationList, model: ObjectType) -> Groups:
    """Return groups of operations that a model cannot tell apart."""
    functions = {operation.function.lower() for operation in operations.distinct.representatives}
    return operations.grouped_by("contents", *model.context(functions))


def objects_of(operations: OperationList, model: ObjectType) -> tuple[list[Hashable], Numbers]:
    """Return the names of the objects in order of appearance, and each operation's index into them."""
    groups = operations.grouped_by(*model.part_aspects)
    names, codes = _numbered(map(model.part, groups.representatives))
    return names, codes[groups.codes]


def partition(operations: Sequence[Operation], model: ObjectType, assumed: Assumptions) -> list[Partition]:
    """Infer the recording conventions of a history and split it by object, keeping the invocation order.

    Raises:
        ValueError: the model cannot interpret the initial value or an operation. The message gives the location.
    """
    operations = OperationList.of(operations)
    groups = distinct_operations(operations, model)
    assumed = model.infer(groups.representatives, assumed)
    calls: list[Call | None] = [model.call(operation, assumed) for operation in groups.representatives]
    initial = model.initial(assumed)
    [_, *table], kind_of_group = _numbered([None, *calls])
    kinds = kind_of_group[1:][groups.codes] - 1
    names, objects = objects_of(operations, model)
    kept = np.flatnonzero(kinds >= 0)
    kept = kept[grouped_order(objects[kept], len(names))]
    ends = np.bincount(objects[kept], minlength=len(names)).cumsum().tolist()
    operations = operations.select(kept)
    items = ItemColumns(table, kinds[kept], operations.calls, operations.returns)
    return [
        Partition(name, model, initial, operations[start:end], items[start:end], assumed)
        for name, start, end in zip(names, [0, *ends], ends, strict=False)
    ]


def _numbered(values: Iterable[Hashable]) -> tuple[list[Any], Numbers]:
    """Return the different values in order of appearance, and the index of each value into them."""
    numbers: dict[Hashable, int] = {}
    codes = np.array([numbers.setdefault(value, len(numbers)) for value in values], np.int32)
    return list(numbers), codes
