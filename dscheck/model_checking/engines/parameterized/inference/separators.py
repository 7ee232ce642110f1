"""Search for small conjunctions of literals that are true in a given state and false in every sampled state.

A *row* is the bit vector of all atoms for one state and one assignment of the quantified variables. A separator
is a set of atoms in which the given row differs from every sample row, that is, a hitting set of the differences.
Only rows that have refuted a candidate are materialized (E. Moreno-Centeno, R. M. Karp: The implicit hitting set
approach, Operations Research 61(2), 2013).
"""

from collections.abc import Iterator, Sequence
from functools import cache
from itertools import combinations_with_replacement, groupby, product
from math import prod

from dscheck.model_checking.engines.parameterized.atoms import atoms_of
from dscheck.model_checking.engines.parameterized.inference.instance import Instance
from dscheck.model_checking.engines.parameterized.inference.samples import States
from dscheck.model_checking.engines.parameterized.logic import Term
from dscheck.model_checking.engines.parameterized.obligations import Clause, Obligations

Assignment = tuple[int, ...]  # one value per quantified variable
_NEAREST = 2_000  # a search starts with this many of the most similar known rows


class ClauseSpace:
    """The clauses over a fixed list of quantified variables."""

    def __init__(self, obligations: Obligations, names: Sequence[Term], samples: Sequence[States]) -> None:
        """Keep a reference to `samples`, which the caller may extend later."""
        self.names = names
        self.atoms = atoms_of(obligations.vocabulary, names, obligations.counted)
        self._samples = samples
        self._rows = list[int]()
        self._places = [[at for at, name in enumerate(names) if name in atom.names] for atom in self.atoms]
        self.of_quorums = sum(1 << at for at, atom in enumerate(self.atoms) if atom.is_count)
        self._abbreviations = sum(1 << at for at, atom in enumerate(self.atoms) if atom.is_abbreviation)
        self._share = cache(self._new_share)
        self._wire, self._wires = cache(self._new_wire), cache(self._new_wires)

    def _new_wire(self, instance: Instance, atom: int, values: Assignment) -> int:
        names = {self.names[at].text: value for at, value in zip(self._places[atom], values, strict=True)}
        return int(instance.of(self.atoms[atom].formula, names))

    def _new_wires(self, instance: Instance, values: Assignment) -> list[int]:
        return [
            self._wire(instance, atom, tuple(values[at] for at in places)) for atom, places in enumerate(self._places)
        ]

    def rows(self, state: States) -> dict[int, Assignment]:
        """Return the rows of one state, up to permutation of the variables."""
        sorts = groupby(name.sort for name in self.names)
        ways = product(
            *(combinations_with_replacement(range(state.instance.sizes[sort]), len(list(some))) for sort, some in sorts)
        )
        assignments = {}
        for way in ways:
            values = tuple(component for part in way for component in part)
            assignments[sum(state[wire] << at for at, wire in enumerate(self._wires(state.instance, values)))] = values
        return assignments

    def odds(self, row: int, atoms: int) -> float:
        """Estimate the fraction of samples that would agree with the row on these atoms if they were independent."""
        return prod(self._share(at) if row >> at & 1 else 1 - self._share(at) for at in _bits(atoms))

    def _new_share(self, atom: int) -> float:
        states = max(self._samples, key=lambda candidate: candidate.many)
        ways = list(product(*(range(states.instance.sizes[self.names[at].sort]) for at in self._places[atom])))
        true = sum(states[self._wire(states.instance, atom, combination)].bit_count() for combination in ways)
        return (true + 1) / (len(ways) * states.many + 2)

    def clause(self, row: int, atoms: int) -> Clause:
        """Return the clause that forbids the row's values for the atoms in the mask."""
        return tuple(self.atoms[at].text if row >> at & 1 else self.atoms[at].negated_text for at in _bits(atoms))

    def _occurrences(self, states: States, row: int, atoms: int, like: Assignment) -> Iterator[tuple[Assignment, int]]:
        """Yield each assignment, starting at `like`, with the mask of states that agree with the row on the atoms."""
        signs = [(at, 1 if row >> at & 1 else -1) for at in _bits(atoms)]
        used = {place for at, _ in signs for place in self._places[at]}
        instance = states.instance
        sizes = [instance.sizes[name.sort] for name in self.names]
        ranges = [
            [(min(like[at], size - 1) + more) % size for more in range(size if at in used else 1)]
            for at, size in enumerate(sizes)
        ]
        for values in product(*ranges):
            wires = self._wires(instance, values)
            mask = states.all
            for at, sign in signs:
                if not (mask := mask & states[sign * wires[at]]):
                    break
            else:
                yield values, mask

    def _refuting(self, row: int, atoms: int, like: Assignment, instance: Instance) -> int | None:
        """Find a similar sample row that agrees with `row` on the atoms, and return the mask of its differences."""
        for states in sorted(self._samples, key=lambda candidate: candidate.instance is not instance):
            for values, mask in self._occurrences(states, row, atoms, like):
                differences = 0
                left = mask
                for at, wire in enumerate(self._wires(states.instance, values)):
                    agreeing = left & states[wire if row >> at & 1 else -wire]
                    left, differences = (agreeing, differences) if agreeing else (left, differences | 1 << at)
                self._rows.append(row ^ differences)
                return differences
        return None

    def separating(self, row: int, like: Assignment, instance: Instance, size: int) -> Iterator[int]:
        """Yield the separators of at most `size` atoms, as masks."""
        differences = sorted((row ^ known_row for known_row in self._rows), key=int.bit_count)[:_NEAREST]

        def extended(taken: int, allowed: int, more: int, passed: int) -> Iterator[int]:
            first = None
            allowed &= ~self.of_quorums if taken & self.of_quorums else -1
            last = allowed
            for at in range(passed, len(differences)):
                if not differences[at] & taken:
                    first = at if first is None else first
                    last &= differences[at]
                    if more != 1 or not last:
                        break
            if first is None:
                if (new := self._refuting(row, taken, like, instance)) is None:
                    yield taken
                    return
                differences.append(new)
                first = len(differences) - 1
                last = allowed & new
            for atom in _bits(last if more else 0):
                allowed ^= 1 << atom
                yield from extended(taken | 1 << atom, allowed, more - 1, first + 1)

        return extended(0, (1 << len(self.atoms)) - 1 & ~(self._abbreviations & ~row), size, 0)


def _bits(mask: int) -> Iterator[int]:
    while mask:
        lowest = mask & -mask
        yield lowest.bit_length() - 1
        mask ^= lowest
