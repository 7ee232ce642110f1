"""Decodes the fairness data that a native search recorded, into the tables of the runtime's fair-cycle search.

A graph of millions of states has few distinct labels, so the runtime numbers the labels, and the tables have one
entry for each number:

- An *obligation* is one step that is subject to fairness, such as `enter` of `Node[1]`.
- A *mark* is the label of a state: the liveness formulas that are true in it, and the obligations that it enables.
  All states in which only `Node[1]` waits and can enter share one mark.
- A *weight* is the label of an edge: what it adds to the counters of `bound` properties, the obligations that it
  takes, and the clocks that it shifts or, under symmetry, the permutation that it applies.

This is the native counterpart of `search.graph_recording`.
"""

import ctypes
from array import array
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import cached_property
from typing import TYPE_CHECKING, Any, Literal

from dscheck.base.property_kinds import Method
from dscheck.model_checking.engines.native.ffi import (
    FAIR_COLUMNS,
    FAIR_PERMUTATION,
    IMAGE,
    FairnessStruct,
    ListTableStruct,
    LivenessQueryStruct,
)
from dscheck.model_checking.engines.native.library import NativeSearch
from dscheck.model_checking.engines.native.model import NativeModel
from dscheck.model_checking.engines.native.queries import progress_formulas
from dscheck.model_checking.model.values import show
from dscheck.model_checking.search.obligation_numbers import ObligationNumbers, ObligationSets, with_exit
from dscheck.model_checking.search.queries import LivenessQuery
from dscheck.model_checking.semantics.fairness import KeyedObligation

if TYPE_CHECKING:
    from dscheck.model_checking.engines.native.product import MarkedGraph
    from dscheck.model_checking.engines.native.symmetric_liveness import EdgePermutations

_CHECK_INTERVAL = 4096  # Lists decoded between checks of the limits.
_BITS = [(b"\0" * 2**bit + b"\1" * 2**bit) * 2 ** (7 - bit) for bit in range(8)]  # Translate a byte to one of its bits.
_NOT = bytes.maketrans(b"\0\1", b"\1\0")


class FairnessTables:
    """The decoded fairness data of a search.

    Attributes:
        lists: the distinct lists of obligations that transitions take.
        permutations: under symmetry, the permutations that they apply.
    """

    def __init__(
        self,
        model: NativeModel,
        search: NativeSearch,
        permutations: EdgePermutations | None,
        check_limits: Callable[[], None],
    ) -> None:
        fairness = model.queries.fairness
        assert fairness is not None, "there are liveness properties"
        self.permutations = permutations
        self.lists: list[list[KeyedObligation]] = []
        self._obligations = fairness.obligations
        self._check_limits = check_limits
        self._problem: Exception | None = None
        self._formulas = progress_formulas(model.queries)
        tables = search.fair_tables()

        permutation_numbers = {0: 0}  # The runtime stores permutations among the lists. This maps a list to its own.
        for items in self._lists(tables.obligation_lists):
            if permutations is not None and items[:1] == [FAIR_PERMUTATION]:
                permutation_numbers[len(self.lists)] = permutations.add(items[1:])
                self.lists.append([])
            else:
                self.lists.append(list(model.obligations(items)))
        self._numbers = ObligationNumbers(fairness)
        # Ties between lassos are broken by these numbers, so they must not depend on the timing of threads.
        for keyed in sorted({keyed for taken in self.lists for keyed in taken}, key=self._sort_key):
            self._numbers.of(keyed)
        self._keyed = {self._numbers.of(keyed): keyed for taken in self.lists for keyed in taken}
        self._count = len(self._keyed)  # This number itself is that of the obligation of `with_exit`.
        self._numbers.skip()

        sets = ObligationSets()
        self._taken = array("I")  # per weight: the set of obligations that the edge takes
        self._moved = array("I")  # per weight: a mask of the shifted clocks, or the number of a permutation
        increments = _view(tables.increments, tables.weights * tables.columns, "i")
        for weight in range(tables.weights):
            number, moved = increments[(weight + 1) * tables.columns - FAIR_COLUMNS :][:FAIR_COLUMNS]
            self._taken.append(sets.of(map(self._numbers.of, self.lists[number])))
            self._moved.append(moved if permutations is None else permutation_numbers[moved])
        self._words = -(-len(self._formulas) // 32)  # per mark, with one bit for each formula
        self._truths, self._is_truncated = search.mark_truths(self._words)
        enabling = _list_table(map(self._enabled_by, self.lists))
        self._set_table = search.with_enabled_sets(_list_table(sets.listed), enabling)
        self._enabled = array("I", range(len(sets.listed), self._set_table.count))  # per mark

    def _enabled_by(self, taken: Sequence[KeyedObligation]) -> tuple[int, ...]:
        return tuple(self._numbers.of(keyed) for keyed in taken if self._obligations[keyed[0]].enables)

    @cached_property
    def _distinct_sets(self) -> tuple[list[tuple[int, ...]], list[int]]:
        """The sets without repetitions, and the one that each mark enables, for queries that add obligations.

        The taken sets come first and are distinct, so they keep their numbers.
        """
        sets = ObligationSets()
        numbers = list(map(sets.of, self._lists(self._set_table)))
        return sets.listed, [numbers[number] for number in self._enabled]

    def _column(self, formulas: Sequence[int]) -> bytearray:
        """Return the truth of each formula in each mark as a byte, with those of one mark side by side."""
        column = bytearray(len(self._enabled) * len(formulas))
        for place, formula in enumerate(formulas):
            byte, bit = divmod(self._formulas.index(formula), 8)  # Like the runtime, this needs little-endian.
            column[place :: len(formulas)] = self._truths[byte :: 4 * self._words].translate(_BITS[bit])
        return column

    def _sort_key(self, keyed: KeyedObligation) -> tuple[int, list[str]]:
        key = zip(self._obligations[keyed[0]].key, keyed[1:], strict=False)
        return keyed[0], [show(value, part.domain, frozenset()) for part, value in key]

    def query(
        self, instances: Sequence[LivenessQuery], images: Sequence[int]
    ) -> tuple[FairnessStruct, LivenessQueryStruct]:
        """Return the fairness constraints and the cycle query for instances of a property.

        There are several only under symmetry. For `images`, see `EdgePermutations.orbits`.
        """
        query = instances[0]
        is_trap = query.property.method is Method.TRAPS
        at_goal = self._column([one.right for one in instances])
        if is_trap:  # The omitted steps of a state may lead to the goal.
            at_goal = bytearray(map(max, at_goal, _repeated(self._is_truncated, len(instances))))
        triggers = self._column([one.left for one in instances])
        if query.lasting:
            sets, enabled = self._distinct_sets
            sets, with_goal = with_exit(sets, _repeated(enabled, len(instances)), at_goal, self._count)
            fairness = self._struct(_list_table(sets), with_goal, more=1)
            allowed = bytearray([True]) * len(at_goal)
        else:
            fairness = self._struct(self._set_table, _repeated(self._enabled, len(instances)), more=0)
            allowed = at_goal.translate(_NOT)
        return fairness, LivenessQueryStruct(
            _pointer(allowed, ctypes.c_uint8),
            _pointer(triggers, ctypes.c_uint8),
            query.initially,
            is_trap,
            len(instances),
            _pointer(array("I", images), ctypes.c_uint32),
        )

    def marked_graph(self, query: LivenessQuery) -> MarkedGraph:
        """Return the graph for the product with the automaton of a general formula."""
        from dscheck.model_checking.engines.native.product import MarkedGraph

        assert self.permutations is None, "symmetry does not preserve general formulas"
        right, left, *atoms = (self._column([number]) for number in query.recorded)
        distinct_sets, set_of_mark = self._distinct_sets
        return MarkedGraph(
            [
                None if is_right else sum(truth << place for place, truth in enumerate(truths))
                for is_right, *truths in zip(right, *atoms, strict=True)
            ],
            list(map(bool, left)),
            set_of_mark,
            distinct_sets,
            self._count,
            lambda sets, enabled, more: self._struct(_list_table(sets), enabled, more),
        )

    def _image(self, permutation: int, obligation: int) -> int:
        """See `struct fairness`."""
        assert self.permutations is not None
        if obligation == self._count:
            return obligation
        keyed = self.permutations.renamed_obligation(self._keyed[obligation], self.permutations.listed[permutation])
        number = self._numbers.of(keyed)
        self._keyed[number] = keyed
        return number

    def _lists(self, table: ListTableStruct) -> Iterator[list[int]]:
        begins = _view(table.begins, table.count + 1, "Q")
        items = _view(table.items, begins[table.count], "I")
        for number in range(table.count):
            if number % _CHECK_INTERVAL == 0:
                self._check_limits()
            yield items[begins[number] : begins[number + 1]].tolist()

    def _struct(self, sets: ListTableStruct, enabled: Sequence[int], more: int) -> FairnessStruct:
        """Build the C structure, with `more` additional weak fairness obligations."""
        return FairnessStruct(
            self._count + more,
            sets,
            _pointer(bytearray([*self._numbers.strong[: self._count], *[False] * more]), ctypes.c_uint8),
            _pointer(array("I", [*self._numbers.clocks[: self._count], *[0] * more]), ctypes.c_uint32),
            *(_pointer(numbers, ctypes.c_uint32) for numbers in (array("I", enabled), self._taken, self._moved)),
            IMAGE() if self.permutations is None else IMAGE(self._checked_image),
        )

    def _checked_image(self, permutation: int, obligation: int) -> int:
        try:
            return self._image(permutation, obligation)
        except Exception as problem:  # noqa: BLE001  (it cannot pass through C, so `raise_problem` raises it again)
            self._problem = problem
            return obligation

    def raise_problem(self) -> None:
        """Raise the exception, if any, that occurred while the runtime called back. Its result is then invalid."""
        if self._problem is not None:
            raise self._problem


def _repeated(numbers: Sequence[int], times: int) -> Sequence[int]:
    """Return each number that many times in a row."""
    return numbers if times == 1 else [number for number in numbers for _ in range(times)]


def _list_table(lists: Iterable[tuple[int, ...]]) -> ListTableStruct:
    members = array("I")
    begins = array("Q", [0])
    for numbers in lists:
        members.extend(numbers)
        begins.append(len(members))
    return ListTableStruct(_pointer(members, ctypes.c_uint32), _pointer(begins, ctypes.c_uint64), len(begins) - 1)


def _view(pointer: Any, count: int, kind: Literal["i", "I", "Q"]) -> Any:
    """Return a memoryview of `count` integers that the runtime owns."""
    if not count:
        return memoryview(array(kind))
    size = array(kind).itemsize
    address = ctypes.cast(pointer, ctypes.c_void_p).value
    assert address is not None
    return memoryview((ctypes.c_char * (size * count)).from_address(address)).cast("B").cast(kind)


def _pointer(numbers: array[int] | bytearray, kind: Any) -> Any:
    """Return a non-empty C array that shares the memory of `numbers`."""
    if not numbers:
        numbers.append(0)
    return (kind * len(numbers)).from_buffer(numbers)
