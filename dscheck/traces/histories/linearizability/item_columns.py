"""The calls and intervals of one object's operations, stored as columns."""

from collections.abc import Callable, Iterator, Sequence
from functools import cached_property
from typing import overload

from dscheck.traces.events.arrays import Marks, Numbers, dense_codes, np
from dscheck.traces.events.operation_list import NEVER
from dscheck.traces.histories.models.object_type import Call, Item


class ItemColumns(Sequence[Item]):
    """Items in invocation order, none of them repeatable. An `Item` is built only when it is accessed.

    Attributes:
        calls: a table of different calls, which several objects may share.
        kinds: the index of each item's call in that table.
        called: the position of each invocation.
        ends: the position of each return, or `NEVER`.
    """

    def __init__(self, calls: Sequence[Call], kinds: Numbers, called: Numbers, ends: Numbers) -> None:
        self.calls = calls
        self.kinds = kinds
        self.called = called
        self.ends = ends
        self._accessed: dict[int, Item] = {}

    @staticmethod
    def of(items: Sequence[Item]) -> "ItemColumns":
        """Return any sequence of items as columns."""
        if isinstance(items, ItemColumns):
            return items
        numbers: dict[Call, int] = {}
        kinds = np.array([numbers.setdefault(item.call, len(numbers)) for item in items], np.int32)
        called = np.array([item.called for item in items], np.int32)
        ends = np.array([NEVER if item.returned is None else item.returned for item in items], np.int32)
        return ItemColumns(list(numbers), kinds, called, ends)

    def __len__(self) -> int:
        return len(self.kinds)

    @overload
    def __getitem__(self, index: int) -> Item: ...
    @overload
    def __getitem__(self, index: slice) -> "ItemColumns": ...
    def __getitem__(self, index: int | slice) -> "Item | ItemColumns":
        if isinstance(index, slice):
            return self.select(index)
        item = self._accessed.get(index)
        if item is None:
            item = self._item(self.kinds.item(index), self.called.item(index), self.ends.item(index))
            self._accessed[index] = item
        return item

    def __iter__(self) -> Iterator[Item]:
        return map(self._item, self.kinds.data, self.called.data, self.ends.data)

    def _item(self, kind: int, called: int, end: int) -> Item:
        return Item(self.calls[kind], called, None if end == NEVER else end)

    def select(self, selection: Numbers | slice) -> "ItemColumns":
        """Return the items at some ascending indices."""
        return ItemColumns(self.calls, self.kinds[selection], self.called[selection], self.ends[selection])

    def with_call(self, index: int, call: Call) -> "ItemColumns":
        """Return the items with another call for one of them."""
        used, codes = self.distinct_calls
        calls = used if call in used else [*used, call]
        kinds = codes.copy()
        kinds[index] = calls.index(call)
        return ItemColumns(calls, kinds, self.called, self.ends)

    @cached_property
    def distinct_calls(self) -> tuple[list[Call], Numbers]:
        """The calls that these items use, in order of appearance, and each item's index into them."""
        codes, firsts = dense_codes([self.kinds])
        return [self.calls[kind] for kind in self.kinds[firsts].tolist()], codes

    def where(self, predicate: Callable[[Call], bool]) -> Marks:
        """Return a mask of the items whose call satisfies a predicate."""
        calls, codes = self.distinct_calls
        return np.fromiter(map(predicate, calls), bool, len(calls))[codes]

    def by_return(self) -> Numbers:
        """Return the indices of the items that returned, in the order of their returns."""
        returned = np.flatnonzero(self.ends != NEVER)
        return returned[np.argsort(self.ends[returned], kind="stable")]
