"""Lists of operations that can be examined in bulk.

A long history has few *distinct* operations: those that differ in function, argument, result or outcome. A model needs
to interpret only one of each, and no other `Operation` is built unless it is shown.
"""

from collections.abc import Callable, Hashable, Iterator, Mapping, Sequence
from typing import Literal, Protocol, overload

from dscheck.record import record
from dscheck.traces.events.arrays import Marks, Numbers, dense_codes, np
from dscheck.traces.events.event import Trace
from dscheck.traces.events.history import FAILED, OK, OPEN, History, Operation, OperationTable

NEVER = (1 << 31) - 1  # the position of the return of an operation that did not succeed

Aspect = Literal["contents", "key", "process"]  # The contents are the function, argument, result and outcome.


class _Store(Protocol):
    """The operations that lists select from."""

    @property
    def calls(self) -> Numbers:
        """The position of each invocation."""

    @property
    def returns(self) -> Numbers:
        """The position of each successful completion, or `NEVER`."""

    def operation(self, number: int) -> Operation:
        """Return an operation."""

    def codes(self, aspect: Aspect, numbers: Numbers) -> list[Numbers]:
        """Return columns of non-negative codes for some operations. Those that agree in all, agree in the aspect."""


class _ObjectStore:
    """Operations that exist as objects. Each counts as distinct."""

    def __init__(self, operations: Sequence[Operation]) -> None:
        self._operations = operations
        self.calls = np.array([operation.call for operation in operations], np.int32)
        returns = [NEVER if operation.returned is None else operation.returned for operation in operations]
        self.returns = np.array(returns, np.int32)

    def operation(self, number: int) -> Operation:
        return self._operations[number]

    def codes(self, aspect: Aspect, numbers: Numbers) -> list[Numbers]:
        if aspect != "key":
            return [numbers]
        codes: dict[Hashable, int] = {}
        keys = [self._operations[number].key for number in numbers.tolist()]
        return [np.array([codes.setdefault(key, len(codes)) for key in keys], np.int32)]


class _ColumnStore:
    """Operations that are built from columns on demand."""

    def __init__(self, table: OperationTable) -> None:
        self._table = table
        self.calls = table.calls
        self.returns = np.where(table.outcomes == OK, table.ends, NEVER)

    def operation(self, number: int) -> Operation:
        return self._table[number]

    def codes(self, aspect: Aspect, numbers: Numbers) -> list[Numbers]:
        events = self._table.events
        calls = self.calls[numbers]
        if aspect == "process":
            return [events.row_codes(lambda row: row.node)[calls]]
        ends = self._table.ends[numbers]
        column = events.codes("key" if aspect == "key" else "value")
        invoked = column[calls]
        completed = np.where(ends == OPEN, 0, column[ends])
        if aspect == "key":
            return [np.where(invoked == 0, completed, invoked)]
        return [self._table.function_codes()[numbers], self._table.outcomes[numbers], invoked, completed]


@record
class Groups:
    """A partition of a list of operations.

    Attributes:
        representatives: the first operation of each group, in invocation order.
        codes: the group of each operation.
    """

    representatives: Sequence[Operation]
    codes: Numbers

    def where(self, predicate: Callable[[Operation], bool]) -> Marks:
        """Return a mask of the operations whose representative satisfies a predicate."""
        return np.fromiter(map(predicate, self.representatives), bool, len(self.representatives))[self.codes]

    def sizes(self) -> list[int]:
        """Return the number of operations in each group."""
        sizes: list[int] = np.bincount(self.codes).tolist()
        return sizes


class OperationList(Sequence[Operation]):
    """Some operations of a history, in invocation order."""

    def __init__(self, store: _Store, numbers: Numbers, change: Callable[[Operation], Operation] | None = None) -> None:
        self._store = store
        self._numbers = numbers
        self._change = change
        self._groups: dict[tuple[Aspect, ...], Groups] = {}

    @staticmethod
    def of(operations: Sequence[Operation]) -> "OperationList":
        """Return any sequence of operations as such a list."""
        if isinstance(operations, OperationList):
            return operations
        return OperationList(_ObjectStore(operations), np.arange(len(operations)))

    def __len__(self) -> int:
        return len(self._numbers)

    @overload
    def __getitem__(self, index: int) -> Operation: ...
    @overload
    def __getitem__(self, index: slice) -> "OperationList": ...
    def __getitem__(self, index: int | slice) -> "Operation | OperationList":
        return self.select(index) if isinstance(index, slice) else self._operation(self._numbers.item(index))

    def __iter__(self) -> Iterator[Operation]:
        return map(self._operation, self._numbers.data)

    def _operation(self, number: int) -> Operation:
        operation = self._store.operation(number)
        return operation if self._change is None else self._change(operation)

    @property
    def calls(self) -> Numbers:
        """The position of each invocation."""
        return self._store.calls[self._numbers]

    @property
    def returns(self) -> Numbers:
        """The position of each successful completion, or `NEVER`."""
        return self._store.returns[self._numbers]

    def select(self, selection: Numbers | Marks | slice) -> "OperationList":
        """Return the operations at some indices, or under a mask."""
        return OperationList(self._store, self._numbers[selection], self._change)

    def changed(self, change: Callable[[Operation], Operation]) -> "OperationList":
        """Return the list with a change to each operation's contents that depends on nothing but these contents."""
        earlier = self._change
        combined = change if earlier is None else lambda operation: change(earlier(operation))
        return OperationList(self._store, self._numbers, combined)

    @property
    def distinct(self) -> Groups:
        """Groups of operations that have the same contents."""
        return self.grouped_by("contents")

    def grouped_by(self, *aspects: Aspect) -> Groups:
        """Return groups of operations that agree in some aspects. Operations that agree may still be in two groups."""
        if aspects not in self._groups:
            columns = [codes for aspect in aspects for codes in self._store.codes(aspect, self._numbers)]
            codes, firsts = dense_codes(columns)
            self._groups[aspects] = Groups(list(self.select(firsts)), codes)
        return self._groups[aspects]


def bulk_history_of(trace: Trace, words: Mapping[str, str]) -> History:
    """Pair the events of a trace into operations. Those that failed, and the others, are each an `OperationList`.

    Raises:
        HistoryError: as for `OperationTable`.
    """
    table = OperationTable(trace.events, words)
    everything = OperationList(_ColumnStore(table), np.arange(len(table), dtype=np.int32))
    failed = table.outcomes == FAILED
    return History(everything.select(~failed), everything.select(failed), table.irregularities(), table.event_count)
