"""The automaton that accepts the runs which violate a temporal formula. Its states are built on demand.

The negated formula is put in negation normal form, with `until` and its dual `release`. Both unfold by one step:

    a until b    =  b or (a and, from the next state on, a until b)
    a release b  =  b and (a or, from the next state on, a release b)

A state of the automaton is the set of formulas that have been postponed in this way. A run is accepted unless some
`until` stays postponed forever. This is the tableau of Couvreur, On-the-fly verification of linear temporal logic,
FM 1999. Of the ways to satisfy a formula, only those that postpone a minimal set are kept: a superset demands more.

Formulas are numbered, and a set of them is a bit mask. A label is the bit mask of the atoms that are true in a state.
"""

from collections.abc import Iterable, Sequence
from functools import reduce
from operator import or_
from typing import Literal, NamedTuple

from dscheck.model_checking.model.temporal import Atom, Formula, atoms_of
from dscheck.model_checking.search.fair_cycles import Poll

START = 0  # The state before the first label is read.

_Kind = Literal["true atom", "false atom", "and", "or", "until", "release"]
_Options = tuple[int, ...]  # Alternative sets of postponed formulas.
_NOTHING_POSTPONED: _Options = (0,)
_POLL_INTERVAL = 256  # Options between checks of the limits.


class _Node(NamedTuple):
    """A formula in negation normal form. The operand of an atom is its bit in a label."""

    kind: _Kind
    operands: tuple[int, ...]


class Automaton:
    """The automaton of a formula's negation. `poll` is called periodically and may raise to stop the search."""

    def __init__(self, formula: Formula, poll: Poll) -> None:
        self._poll = poll
        self._bits = {atom: 1 << place for place, atom in enumerate(atoms_of(formula))}
        self._numbers: dict[_Node, int] = {}
        self._normal_forms: dict[tuple[int, bool], int] = {}
        self._states = [1 << self._normal_form(formula, truth=False)]
        self._state_numbers = {self._states[START]: START}
        self._nodes = list(self._numbers)
        self._untils = [number for number, node in enumerate(self._nodes) if node.kind == "until"]
        self._unfoldings: dict[tuple[int, int], _Options] = {}
        self._successors: dict[tuple[int, int], tuple[int, ...]] = {}

    @property
    def obligations(self) -> int:
        """The number of weak fairness obligations that `with_acceptance` adds."""
        return len(self._untils)

    def successors(self, state: int, label: int) -> tuple[int, ...]:
        """Return the states that follow `state` when the run enters a state with this label."""
        if (state, label) not in self._successors:
            self._poll()
            postponed = self._states[state]
            due = [number for number in range(postponed.bit_length()) if postponed >> number & 1]
            options = reduce(self._both, [self._unfold(number, label) for number in due], _NOTHING_POSTPONED)
            self._successors[state, label] = tuple(map(self._state_number, options))
        return self._successors[state, label]

    def with_acceptance(self, enabled: Sequence[int], state: int, first: int) -> tuple[int, ...]:
        """Extend the obligations that are enabled in a state of the system, so that only accepted runs are fair.

        Each `until` is a weak obligation, numbered from `first` on. It is enabled while postponed and is never taken.
        """
        postponed = self._states[state]
        return (*enabled, *(first + place for place, number in enumerate(self._untils) if postponed >> number & 1))

    def _state_number(self, postponed: int) -> int:
        if postponed not in self._state_numbers:
            self._state_numbers[postponed] = len(self._states)
            self._states.append(postponed)
        return self._state_numbers[postponed]

    # Negation normal form

    def _node(self, kind: _Kind, *operands: int) -> int:
        return self._numbers.setdefault(_Node(kind, operands), len(self._numbers))

    def _normal_form(self, formula: Formula, *, truth: bool) -> int:
        """Return the number of the formula if `truth` is set, or else of its negation."""
        key = id(formula), truth  # Without this cache, nested `iff` would take exponential time.
        if key not in self._normal_forms:
            self._normal_forms[key] = self._translate(formula, truth=truth)
        return self._normal_forms[key]

    def _translate(self, formula: Formula, *, truth: bool) -> int:
        if isinstance(formula, Atom):
            return self._node("true atom" if truth else "false atom", self._bits[formula.condition])
        node = self._node
        # A negation replaces each operator and constant by its dual.
        kinds: tuple[_Kind, ...] = ("and", "or", "until", "release") if truth else ("or", "and", "release", "until")
        both, either, until, release = kinds
        true, false = node(both), node(either)

        def operand(place: int, *, is_negated: bool = False) -> int:
            return self._normal_form(formula.operands[place], truth=truth != is_negated)

        match formula.operator:
            case "not":
                return operand(0, is_negated=True)
            case "and" | "or":
                return node(both if formula.operator == "and" else either, *map(operand, range(len(formula.operands))))
            case "implies":
                return node(either, operand(0, is_negated=True), operand(1))
            case "iff":
                neither = node(both, operand(0, is_negated=True), operand(1, is_negated=True))
                return node(either, node(both, operand(0), operand(1)), neither)
            case "always":
                return node(release, false, operand(0))
            case "eventually":
                return node(until, true, operand(0))
            case "until":
                return node(until, operand(0), operand(1))
            case "~>":
                return node(release, false, node(either, operand(0, is_negated=True), node(until, true, operand(1))))

    # Unfolding

    def _unfold(self, number: int, label: int) -> _Options:
        """Return the minimal sets of formulas whose postponement makes a formula true in a state with this label."""
        if (number, label) in self._unfoldings:
            return self._unfoldings[number, label]
        kind, operands = self._nodes[number]
        if kind in {"true atom", "false atom"}:
            return _NOTHING_POSTPONED if bool(label & operands[0]) == (kind == "true atom") else ()
        parts = [self._unfold(operand, label) for operand in operands]
        later = (1 << number,)
        match kind:
            case "and":
                options = reduce(self._both, parts, _NOTHING_POSTPONED)
            case "or":
                options = self._minimal(option for part in parts for option in part)
            case "until":
                options = self._minimal((*parts[1], *self._both(parts[0], later)))
            case _:
                options = self._both(parts[1], self._minimal((*parts[0], *later)))
        self._unfoldings[number, label] = options
        return options

    def _both(self, left: _Options, right: _Options) -> _Options:
        unions: list[int] = []
        for count, one in enumerate(left, start=1):
            if count % _POLL_INTERVAL == 0:
                self._poll()
            unions += [one | other for other in right]
        # Unions of minimal sets over disjoint formulas are minimal.
        return self._minimal(unions) if reduce(or_, left, 0) & reduce(or_, right, 0) else tuple(unions)

    def _minimal(self, options: Iterable[int]) -> _Options:
        kept: list[int] = []
        for count, option in enumerate(sorted(set(options)), start=1):  # A subset is the smaller number.
            if count % _POLL_INTERVAL == 0:
                self._poll()
            if all(smaller & ~option for smaller in kept):
                kept.append(option)
        return tuple(kept)
