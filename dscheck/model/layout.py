"""Where in a state does each variable stand? A state is one flat tuple: variables in order, arrays row by row."""

from itertools import product
from operator import mul

from dscheck.model.domains import Value, holds_stamps
from dscheck.model.system import System, Variable
from dscheck.record import record

State = tuple[Value, ...]


@record
class Layout:
    """The slots of a system's states.

    Attributes:
        base: slot of a variable's first entry.
        strides: per variable, how far apart neighbouring entries stand in each of its indices.
        slots: per slot, its variable and its indices.
        clocked: the slots whose values may hold stamps or vectors.
    """

    base: dict[str, int]
    strides: dict[str, tuple[int, ...]]
    slots: tuple[tuple[Variable, tuple[int, ...]], ...]
    clocked: tuple[int, ...]

    def slot(self, variable: str, indices: tuple[int, ...]) -> int:
        """The slot of `variable` at `indices`."""
        return self.base[variable] + sum(map(mul, self.strides[variable], indices))


def layout_of(system: System) -> Layout:
    """Lay out the variables of `system` in their order."""
    global _last  # noqa: PLW0603  (a pair that is replaced as a whole)
    if _last is None or _last[0] is not system:
        _last = system, _laid_out(system)
    return _last[1]


_last: tuple[System, Layout] | None = None  # thousands of questions in a row are asked of one system


def _laid_out(system: System) -> Layout:
    base: dict[str, int] = {}
    strides: dict[str, tuple[int, ...]] = {}
    slots: list[tuple[Variable, tuple[int, ...]]] = []
    clocked: list[int] = []
    for variable in system.variables:
        base[variable.name] = len(slots)
        sizes = [index.size for index in variable.indices]
        steps, step = [], 1
        for size in reversed(sizes):
            steps.append(step)
            step *= size
        strides[variable.name] = tuple(reversed(steps))
        slots.extend((variable, indices) for indices in product(*map(range, sizes)))
        if holds_stamps(variable.domain):
            clocked.extend(range(base[variable.name], len(slots)))
    return Layout(base, strides, tuple(slots), tuple(clocked))
