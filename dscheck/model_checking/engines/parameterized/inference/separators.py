"""Search for small conjunctions of literals that are true in a given state and false in every sampled state.

A *row* is the bit vector of all atoms for one state and one assignment of the quantified variables. A separator
is a set of atoms in which the given row differs from every sample row, that is, a hitting set of the differences.
Only rows that have refuted a candidate are materialized (E. Moreno-Centeno, R. M. Karp: The implicit hitting set
approach, Operations Research 61(2), 2013).

For example, let the given row be 111 over the atoms a, b and c, and the sample rows 011 and 100. The differences are
{a} and {b, c}, so the separators are {a, b} and {a, c}: no sample has `a and b`, and `not a or not b` is a candidate
invariant. Every set of atoms here is a bit mask, in which bit i stands for `ClauseSpace.atoms[i]`.

A *wire* is the number of a gate in the circuit of an instance, and its negative is the negated gate. `States` gives for
a wire the mask of the sampled states in which it is true.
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
        """Return the wire of an atom, given the values of the variables that it uses."""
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
        """Estimate how often an atom is true in the largest sample, with Laplace smoothing."""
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
                # Narrow the states down to one that keeps agreeing with the row, since few differences prune most.
                differences = 0
                remaining = mask
                for at, wire in enumerate(self._wires(states.instance, values)):
                    if agreeing := remaining & states[wire if row >> at & 1 else -wire]:
                        remaining = agreeing
                    else:
                        differences |= 1 << at
                self._rows.append(row ^ differences)
                return differences
        return None

    def separating(self, row: int, like: Assignment, instance: Instance, size: int) -> Iterator[int]:
        """Yield the separators of at most `size` atoms, as masks."""
        differences = sorted((row ^ known_row for known_row in self._rows), key=int.bit_count)[:_NEAREST]

        def extensions(chosen: int, allowed: int, room: int, start: int) -> Iterator[int]:
            """Yield the separators that add at most `room` of the `allowed` atoms to the `chosen` ones.

            The chosen atoms already hit all differences before the index `start`.
            """
            if chosen & self.of_quorums:  # A clause has at most one atom that counts processes.
                allowed &= ~self.of_quorums
            missed_index, candidates = _first_missed(differences, start, chosen, allowed, is_last_atom=room == 1)
            if missed_index is None:
                difference = self._refuting(row, chosen, like, instance)
                if difference is None:
                    yield chosen
                    return
                missed_index = len(differences)
                differences.append(difference)
                candidates = allowed & difference
            if not room:
                return
            for atom in _bits(candidates):
                allowed ^= 1 << atom  # The later branches omit this atom, so no set is tried twice.
                yield from extensions(chosen | 1 << atom, allowed, room - 1, missed_index + 1)

        all_atoms = (1 << len(self.atoms)) - 1
        false_abbreviations = self._abbreviations & ~row
        return extensions(0, all_atoms & ~false_abbreviations, size, 0)


def _first_missed(
    differences: Sequence[int], start: int, chosen: int, allowed: int, *, is_last_atom: bool
) -> tuple[int | None, int]:
    """Return the index of the first difference without a chosen atom, and the allowed atoms that may be added for it.

    The index is None if the chosen atoms hit every difference from `start` on. The last atom of a separator must hit
    all the missed differences, not only the first.
    """
    missed_index = None
    candidates = allowed
    for index in range(start, len(differences)):
        if differences[index] & chosen:
            continue
        if missed_index is None:
            missed_index = index
        candidates &= differences[index]
        if not is_last_atom or not candidates:
            break
    return missed_index, candidates


def _bits(mask: int) -> Iterator[int]:
    while mask:
        lowest = mask & -mask
        yield lowest.bit_length() - 1
        mask ^= lowest
