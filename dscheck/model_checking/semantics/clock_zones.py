"""The reference semantics of the zones of a system with physical clocks; see `model/physical_time.py`.

They differ from those of `zones.py` in three ways. Bounds may be strict. A change can make a zone empty. And stored
times grow old, so that only widening keeps the number of zones finite. That is the extrapolation of C. Daws and
S. Tripakis (TACAS 1998). It only adds valuations, so a run through widened zones needs confirmation.
"""

from functools import lru_cache
from math import inf
from typing import Any

from dscheck.model_checking.model.domains import Value
from dscheck.model_checking.model.physical_time import PRESENT
from dscheck.model_checking.model.real_time import Operation, ZoneChange

_Bound = Any  # An integer, or `inf`.


def at_most(ticks: int | None) -> _Bound:
    """Return the bound that allows this difference and any smaller one. None allows all."""
    return inf if ticks is None else 2 * ticks + 1


def _sum(left: _Bound, right: _Bound) -> _Bound:
    return inf if inf in (left, right) else left + right - ((left | right) & 1)


class _Empty(Exception):
    """No times satisfy the constraints."""


@lru_cache(maxsize=4096)
def advanced(zone: Value, changes: tuple[Value, ...]) -> tuple[Value, Value] | None:
    """Like `zones.advanced`. Return None if the changes are impossible."""
    matrix = _Matrix(zone)
    try:
        for change in map(ZoneChange._make, changes):
            matrix.apply(change)
    except _Empty:
        return None
    return tuple(matrix.keys[1:]), tuple(None if bound == inf else bound for row in matrix.rows for bound in row)


class _Matrix:
    """A zone that is being changed. It is canonical after each change.

    Attributes:
        keys: The key of each variable, beginning with the present. It is None for one that `RENAME` has added.
        renamed: The key that each variable gets at `SETTLE`, or None if it keeps its own.
    """

    def __init__(self, zone: Value) -> None:
        self.keys: list[Value] = [PRESENT, *zone[0]]
        self.renamed: list[Value] = [None] * len(self.keys)
        bounds, size = [inf if bound is None else bound for bound in zone[1]], len(self.keys)
        self.rows: list[list[_Bound]] = [bounds[row * size : (row + 1) * size] for row in range(size)]

    def apply(self, change: ZoneChange) -> None:
        queue = self._variables(change.key)
        match change.operation:
            case Operation.WAIT:
                self._pass_time()
            case Operation.REACH if not queue:
                raise _Empty
            case Operation.REACH:
                self._pass_time()
                self._limit(queue[0], 0, at_most(0))
            case Operation.START:
                earlier = self._variables(change.key, *change.after)
                new = self._add(change.key, len(self.rows))
                self._limit(new, 0, at_most(change.high))
                self._limit(0, new, at_most(-change.low))
                for other in earlier:
                    self._limit(other, new, at_most(0))
            case Operation.STOP if change.number < len(queue):
                self._remove(queue[change.number])
            case Operation.COPY:
                self._duplicate(queue[change.number], change.high)
            case Operation.READ:
                clock = queue[0] if queue else self._add(change.key, len(self.rows))
                self._release(clock)
                self._limit(clock, 0, at_most(change.low))
                self._limit(0, clock, at_most(change.low))
            case Operation.LIMIT if queue and (others := self._variables(*change.after)):
                self._limit(queue[0], others[0], change.high)
            case Operation.ASSIGN:
                self._add_sum(change.key, self._variables(*change.after)[0], change.high, change.low)
            case Operation.RENAME:
                for variable in [self._add_sum(None, queue[0], change.high)] if _is_time(change.key) else queue:
                    self.renamed[variable] = change.after[0]
            case Operation.SETTLE:
                self._settle(change.high)

    def _variables(self, *keys: Value) -> list[int]:
        return [variable for variable, key in enumerate(self.keys) if key in keys]

    def _pass_time(self) -> None:
        self._release(0)
        for variable, key in enumerate(self.keys):
            if not _is_time(key):
                self._limit(0, variable, at_most(0))

    def _release(self, variable: int) -> None:
        """Let a variable grow by any amount."""
        self.rows[variable] = [at_most(0) if other == variable else inf for other in range(len(self.rows))]

    def _duplicate(self, original: int, spread: int | None) -> None:
        """See `_copy` in `zones.py`."""
        twin = self._add(self.keys[original], original + 1)
        for other in set(range(len(self.rows))) - {original, twin}:
            self._limit(twin, other, self.rows[original][other])
            self._limit(other, twin, self.rows[other][original])
        self._limit(original, twin, at_most(0))
        self._limit(twin, original, at_most(spread))

    def _settle(self, horizon: int | None) -> None:
        for variable, key in reversed(list(enumerate(self.keys))):
            if self.renamed[variable] is not None:
                self.keys[variable] = self.renamed[variable]
            elif _is_time(key) and key[1] > 0:
                self._remove(variable)
        if horizon is None:
            return
        self.rows = [[inf if one > at_most(horizon) else max(one, -2 * horizon) for one in row] for row in self.rows]
        for middle in range(len(self.rows)):  # The algorithm of Floyd and Warshall.
            for row in self.rows:
                self._tighten(row, row[middle], middle)

    def _add(self, key: Value, variable: int) -> int:
        """Insert an unconstrained variable with this number, and return it."""
        self.keys.insert(variable, key)
        self.renamed.insert(variable, None)
        for row in self.rows:
            row.insert(variable, inf)
        self.rows.insert(variable, [])
        self._release(variable)
        return variable

    def _add_sum(self, key: Value, source: int, ticks: int | None, spread: int = 0) -> int:
        """Append a variable that exceeds another by this many ticks, or by up to `spread` fewer, and return it."""
        assert ticks is not None
        new = self._add(key, len(self.rows))
        self._limit(new, source, at_most(ticks))
        self._limit(source, new, at_most(spread - ticks))
        return new

    def _remove(self, variable: int) -> None:
        del self.keys[variable], self.renamed[variable], self.rows[variable]
        for row in self.rows:
            del row[variable]

    def _limit(self, left: int, right: int, bound: _Bound) -> None:
        """Bound x[left] - x[right], and tighten the bounds whose shortest path now takes that edge."""
        if _sum(bound, self.rows[right][left]) < at_most(0):
            raise _Empty
        for row in self.rows:
            if (first := _sum(row[left], bound)) < row[right]:
                self._tighten(row, first, right)

    def _tighten(self, row: list[_Bound], first: _Bound, middle: int) -> None:
        """Tighten a row by the paths through `middle`, which it reaches with the bound `first`."""
        if first != inf:
            row[:] = [min(known, _sum(first, second)) for known, second in zip(row, self.rows[middle], strict=True)]


def _is_time(key: Value) -> bool:
    return bool(key[0] == PRESENT[0])
