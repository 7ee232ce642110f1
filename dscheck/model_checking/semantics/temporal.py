"""The reference semantics of temporal formulas: their truth values along a lasso, or along the start of a run.

It follows the definitions of the operators, and shares nothing with the automaton that finds the lassos.
"""

from collections.abc import Iterable, Iterator, Sequence
from itertools import chain

from dscheck.model_checking.model.layout import State
from dscheck.model_checking.model.system import System
from dscheck.model_checking.model.temporal import Atom, Formula
from dscheck.model_checking.semantics.evaluate import evaluate, scope_of


class InfiniteRun:
    """The run that visits `states` in order, and then repeats those from the index `loop` on forever."""

    def __init__(self, system: System, states: Sequence[State], loop: int) -> None:
        self.system = system
        self.states = states
        self.loop = loop
        self._truths: dict[int, tuple[Formula, list[bool]]] = {}  # Holds each formula, so that its `id` stays valid.

    def future(self, position: int) -> Iterator[int]:
        """Yield the positions that are visited from `position` on, in the order of their first visits."""
        return chain(range(position, len(self.states)), range(self.loop, position))

    def truths(self, formula: Formula) -> list[bool]:
        """Return whether the formula is true of the rest of the run, at each position."""
        if id(formula) not in self._truths:
            self._truths[id(formula)] = formula, self._evaluate(formula)
        return self._truths[id(formula)][1]

    def _evaluate(self, formula: Formula) -> list[bool]:
        if isinstance(formula, Atom):
            return [bool(evaluate(formula.condition, scope_of(self.system, state))) for state in self.states]
        operands = list(map(self.truths, formula.operands))
        positions = range(len(self.states))
        match formula.operator:
            case "not":
                return [not truth for truth in operands[0]]
            case "and":
                return [all(truths[at] for truths in operands) for at in positions]
            case "or":
                return [any(truths[at] for truths in operands) for at in positions]
            case "implies":
                return [not left or right for left, right in zip(*operands, strict=True)]
            case "iff":
                return [left == right for left, right in zip(*operands, strict=True)]
            case "always":
                return self._always(operands[0])
            case "eventually":
                return self._eventually(operands[0])
            case "until":
                return self._until(*operands)
            case "~>":
                pairs = zip(operands[0], self._eventually(operands[1]), strict=True)
                return self._always([not left or later for left, later in pairs])

    def _always(self, truths: list[bool]) -> list[bool]:
        return [not fails for fails in self._eventually([not truth for truth in truths])]

    def _eventually(self, truths: list[bool]) -> list[bool]:
        return self._until([True] * len(truths), truths)

    def _until(self, left: list[bool], right: list[bool]) -> list[bool]:
        """Compute the least fixed point backwards. The first pass settles the loop's start, the second the rest."""
        result = [False] * len(right)
        for _ in range(2):
            later = result[self.loop]
            for at in reversed(range(len(right))):
                later = result[at] = right[at] or (left[at] and later)
        return result


class FinitePrefix:
    """The first states of a run. A formula that depends on how the run goes on has the value None (Kleene's logic)."""

    def __init__(self, system: System, states: Sequence[State]) -> None:
        self.system = system
        self.states = states
        self.loop = len(states)  # No position lies on a cycle.
        self._truths: dict[int, tuple[Formula, list[bool | None]]] = {}

    def future(self, position: int) -> Iterator[int]:
        """Yield the known positions from `position` on."""
        return iter(range(position, len(self.states)))

    def truths(self, formula: Formula) -> list[bool | None]:
        """Return the value that the formula has at each position, whatever follows the last state."""
        if id(formula) not in self._truths:
            self._truths[id(formula)] = formula, self._evaluate(formula)
        return self._truths[id(formula)][1]

    def _evaluate(self, formula: Formula) -> list[bool | None]:
        if isinstance(formula, Atom):
            return [bool(evaluate(formula.condition, scope_of(self.system, state))) for state in self.states]
        operands = list(map(self.truths, formula.operands))
        rows = [[truths[at] for truths in operands] for at in range(len(self.states))]
        match formula.operator:
            case "not":
                return list(map(_not, operands[0]))
            case "and":
                return list(map(_all, rows))
            case "or":
                return list(map(_any, rows))
            case "implies":
                return [_any((_not(left), right)) for left, right in rows]
            case "iff":
                return [None if None in row else row[0] == row[1] for row in rows]
            case "always":
                return list(map(_not, self._until([True] * len(rows), list(map(_not, operands[0])))))
            case "eventually":
                return self._until([True] * len(rows), operands[0])
            case "until":
                return self._until(*operands)
            case "~>":
                return [None] * len(rows)

    def _until(self, left: Sequence[bool | None], right: Sequence[bool | None]) -> list[bool | None]:
        result: list[bool | None] = [None] * len(right)
        later = None
        for at in reversed(range(len(right))):
            later = result[at] = _any((right[at], _all((left[at], later))))
        return result


def _not(truth: bool | None) -> bool | None:
    return None if truth is None else not truth


def _all(truths: Iterable[bool | None]) -> bool | None:
    values = set(truths)
    if False in values:
        return False
    return None if None in values else True


def _any(truths: Iterable[bool | None]) -> bool | None:
    return _not(_all(map(_not, truths)))
