"""The layout of a state: a flat tuple with the variables in order and arrays in row-major order."""

from itertools import product
from operator import mul

from dscheck.base.record import record
from dscheck.model_checking.model.domains import Value, holds_stamps
from dscheck.model_checking.model.system import System, Variable

State = tuple[Value, ...]


@record
class Layout:
    """Maps the entries of variables to the slots of a state.

    Attributes:
        base: The slot of each variable's first entry.
        strides: For each variable, the distance between adjacent entries along each index.
        slots: The variable and indices of each slot.
        clocked: The slots that can contain timestamps.
    """

    base: dict[str, int]
    strides: dict[str, tuple[int, ...]]
    slots: tuple[tuple[Variable, tuple[int, ...]], ...]
    clocked: tuple[int, ...]

    def slot(self, variable: str, indices: tuple[int, ...]) -> int:
        """Return the slot of an entry."""
        return self.base[variable] + sum(map(mul, self.strides[variable], indices))


def layout_of(system: System) -> Layout:
    """Return the state layout of a system."""
    global _last  # noqa: PLW0603  (a pair that is replaced as a whole)
    last = _last  # Another thread may replace it.
    if last is None or last[0] is not system:
        last = _last = system, _laid_out(system)
    return last[1]


_last: tuple[System, Layout] | None = None  # Callers request the same layout thousands of times in a row.


def _laid_out(system: System) -> Layout:
    base: dict[str, int] = {}
    strides: dict[str, tuple[int, ...]] = {}
    slots: list[tuple[Variable, tuple[int, ...]]] = []
    clocked: list[int] = []
    for variable in system.variables:
        base[variable.name] = len(slots)
        sizes = [index.size for index in variable.indices]
        steps = []
        step = 1
        for size in reversed(sizes):
            steps.append(step)
            step *= size
        strides[variable.name] = tuple(reversed(steps))
        slots.extend((variable, indices) for indices in product(*map(range, sizes)))
        if holds_stamps(variable.domain):
            clocked.extend(range(base[variable.name], len(slots)))
    return Layout(base, strides, tuple(slots), tuple(clocked))
