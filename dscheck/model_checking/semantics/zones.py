"""The reference semantics of zones, which are difference-bound matrices (D. L. Dill, CAV 1989).

A zone is a pair of the keys of its deadlines and a matrix. Variable 0 is the time of the latest step, and
variable i is the deadline of key i - 1. The entry in row i and column j is the greatest value of x[i] - x[j], or None
if there is none. Every bound is as tight as the others allow, so equal sets of times have equal matrices.

A matrix holds remaining times and not ages. Its entries are therefore sums of durations that lie between plus and
minus the greatest one, and there are finitely many for finitely many deadlines, without any extrapolation.
"""

from collections import defaultdict
from collections.abc import Callable, Collection, Sequence
from functools import lru_cache
from itertools import count
from math import inf

from dscheck.model_checking.model.domains import Domain, Value, element_of, inner_domains, order_key
from dscheck.model_checking.model.real_time import Operation, ZoneChange

_Bound = int | None
Rows = list[list[float]]  # a canonical matrix of integers, with `inf` where there is no bound


def limited(rows: Rows, left: int, right: int, bound: float) -> Rows | None:
    """Return the canonical matrix with x[left] - x[right] <= bound, or None if that leaves no values.

    Only the paths through the new edge can be shorter, so this takes quadratic time. Unchanged rows are shared.
    """
    if rows[left][right] <= bound:
        return rows
    onward = rows[right]
    if onward[left] + bound < 0:
        return None
    result = rows.copy()
    for at, row in enumerate(rows):
        first = row[left] + bound
        if first < row[right]:
            tightened = result[at] = row.copy()
            for column, second in enumerate(onward):
                if first + second < row[column]:
                    tightened[column] = first + second
    return result


def is_due(zone: Value, key: Value, ignored: Collection[Value]) -> bool:
    """Return whether the first deadline with this key can come no later than all others that are not `ignored`.

    The constraints x[key] <= x[j] all end in one variable, so a cycle of negative weight contains at most one of
    them. They are therefore satisfiable together if each is satisfiable alone.
    """
    keys, bounds = zone
    if key not in keys:
        return False
    column = bounds[keys.index(key) + 1 :: len(keys) + 1]
    return all(bound is None or bound >= 0 or other in ignored for other, bound in zip(keys, column[1:], strict=True))


@lru_cache(maxsize=4096)
def advanced(zone: Value, changes: tuple[Value, ...]) -> tuple[Value, Value]:
    """Apply `ZoneChange`s in order. New keys come last, and the result is left to be `reordered`."""
    keys, bounds = zone
    # Only the equality of keys matters. With numbers in their place, symmetric states share one computation.
    numbers: defaultdict[Value, int] = defaultdict(count().__next__)
    numbered_keys = tuple([numbers[key] for key in keys])
    numbered_changes = tuple(
        (operation, numbers[key], number, low, high, tuple([numbers[other] for other in after]))
        for operation, key, number, low, high, after in changes
    )
    remaining, matrix = _changed((numbered_keys, bounds), numbered_changes)
    originals = list(numbers)
    return tuple([originals[number] for number in remaining]), matrix


@lru_cache(maxsize=4096)
def _changed(zone: Value, changes: tuple[Value, ...]) -> tuple[Value, Value]:
    matrix = _Matrix(zone)
    for change in map(ZoneChange._make, changes):
        matrix.apply(change)
    return tuple(matrix.keys), tuple([None if bound == inf else bound for row in matrix.rows for bound in row])


def reordered(domain: Domain, keys: Sequence[Value], bounds: tuple[_Bound, ...]) -> Value:
    """Return the zone with its deadlines in the canonical order.

    One that is sure to precede more others comes first, and ties are sorted by key. Zones that differ only in who has
    which deadline then tend to share one matrix. Equal keys keep their order, since each precedes the next.
    """
    sort_key = _order_of_keys(domain)
    followers = _followers(bounds, len(keys) + 1)
    order = tuple(sorted(range(len(keys)), key=lambda index: (-followers[index], sort_key(keys[index]))))
    return tuple([keys[index] for index in order]), _permuted(bounds, order)


@lru_cache(maxsize=16)
def _order_of_keys(domain: Domain) -> Callable[[Value], Value]:
    return order_key(element_of(inner_domains(domain)[0])) or (lambda key: key)


@lru_cache(maxsize=4096)
def _followers(bounds: tuple[_Bound, ...], size: int) -> tuple[int, ...]:
    """Return for each deadline how many are sure not to precede it."""
    precedes = [bound is not None and bound <= 0 for bound in bounds]
    return tuple(sum(precedes[row * size + 1 : (row + 1) * size]) for row in range(1, size))


@lru_cache(maxsize=4096)
def _permuted(bounds: tuple[_Bound, ...], order: tuple[int, ...]) -> tuple[_Bound, ...]:
    variables = [0, *(index + 1 for index in order)]
    size = len(variables)
    return tuple([bounds[row * size + column] for row in variables for column in variables])


class _Matrix:
    """A zone that is being changed. It is canonical after each change."""

    def __init__(self, zone: Value) -> None:
        keys, bounds = zone
        size = len(keys) + 1
        self.keys: list[Value] = list(keys)
        entries = [inf if bound is None else bound for bound in bounds]
        self.rows: Rows = [entries[row * size : (row + 1) * size] for row in range(size)]

    def apply(self, change: ZoneChange) -> None:
        queue = [index + 1 for index, key in enumerate(self.keys) if key == change.key]
        match change.operation:
            case Operation.WAIT:
                instant = self._add(None, len(self.rows))
                self._limit(0, instant, 0)
                self._move_to(instant)
                self._remove(instant)
            case Operation.REACH:
                self._move_to(queue[0])
            case Operation.START:
                earlier = [index + 1 for index, key in enumerate(self.keys) if key in (change.key, *change.after)]
                new = self._add(change.key, len(self.rows))
                self._limit(new, 0, change.high)
                self._limit(0, new, -change.low)
                for other in earlier:
                    self._limit(other, new, 0)
            case Operation.STOP if change.number < len(queue):
                self._remove(queue[change.number])
            case Operation.COPY:
                self._copy(queue[change.number], change.high)

    def _move_to(self, instant: int) -> None:
        """Let time pass until a variable, which no deadline may precede, and count from there."""
        for other in range(1, len(self.rows)):
            self._limit(instant, other, 0)
        self.rows[0] = self.rows[instant].copy()
        for row in self.rows:
            row[0] = row[instant]

    def _copy(self, original: int, spread: _Bound) -> None:
        """Add the arrival of a duplicate, which has the same sending time as the original.

        Eliminating that time from the constraints on both arrivals leaves the constraints of the original on each,
        and a limit on their difference. The two are equal messages, so the earlier one may be called the original.
        """
        twin = self._add(self.keys[original - 1], original + 1)
        before = self.rows
        for other in set(range(len(before))) - {original, twin}:
            self._limit(twin, other, before[original][other])
            self._limit(other, twin, before[other][original])
        self._limit(original, twin, 0)
        self._limit(twin, original, spread)

    def _add(self, key: Value, variable: int) -> int:
        """Insert an unconstrained variable with this number, and return it."""
        self.keys.insert(variable - 1, key)
        for row in self.rows:
            row.insert(variable, inf)
        self.rows.insert(variable, [0 if other == variable else inf for other in range(len(self.rows) + 1)])
        return variable

    def _remove(self, variable: int) -> None:
        """Project a variable away. The closure has already recorded what it implies for the others."""
        del self.keys[variable - 1], self.rows[variable]
        for row in self.rows:
            del row[variable]

    def _limit(self, left: int, right: int, bound: float | None) -> None:
        """Require x[left] - x[right] <= bound."""
        rows = limited(self.rows, left, right, inf if bound is None else bound)
        assert rows is not None, "guards keep every zone non-empty"
        self.rows = rows
