"""Numbers fairness obligations, and sets of them, in the order in which an engine finds them."""

from collections.abc import Iterable, Sequence

from dscheck.model_checking.search.queries import Fairness
from dscheck.model_checking.semantics.fairness import Identity, KeyedObligation, clocks_of_key


class ObligationSets:
    """Interns sets of obligations. `listed` has the sorted sets by number."""

    def __init__(self) -> None:
        self.listed: list[tuple[int, ...]] = []
        self._numbers: dict[tuple[int, ...], int] = {}

    def of(self, members: Iterable[int]) -> int:
        """Return the number of a set, adding the set if it is new."""
        key = tuple(sorted(set(members)))
        number = self._numbers.setdefault(key, len(self.listed))
        if number == len(self.listed):
            self.listed.append(key)
        return number


class ObligationNumbers:
    """Interns obligations.

    Attributes:
        identities: The obligation with each number.
        strong: Whether each obligation is strongly fair.
        clocks: For each obligation, a mask with bit i set if its key contains a timestamp of clock i.
    """

    def __init__(self, fairness: Fairness) -> None:
        self.identities: list[Identity] = []
        self.strong: list[bool] = []
        self.clocks: list[int] = []
        self._obligations = fairness.obligations
        self._bits = {clock: 1 << place for place, clock in enumerate(fairness.clocks)}
        self._numbers: dict[Identity, int] = {}

    def of(self, keyed: KeyedObligation) -> int:
        """Return the number of an obligation, adding the obligation if it is new."""
        obligation = self._obligations[keyed[0]]
        one = obligation.group, keyed[1:]
        number = self._numbers.get(one)
        if number is None:
            number = self._numbers[one] = len(self.identities)
            self.identities.append(one)
            self.strong.append(obligation.strength == "strong")
            self.clocks.append(sum(self._bits[clock] for clock in clocks_of_key(obligation, keyed)))
        return number

    def skip(self) -> None:
        """Leave the next number to a weak obligation that is not one of the system."""
        self.identities.append(("", ()))
        self.strong.append(False)
        self.clocks.append(0)


def with_exit(
    sets: Sequence[tuple[int, ...]], enabled: Sequence[int], inside: Sequence[int], obligation: int
) -> tuple[list[tuple[int, ...]], list[int]]:
    """Make an execution fair only if it is outside a set of states infinitely often.

    This adds a weak obligation that is enabled exactly in those states and is never taken.

    Args:
        sets: The sets of obligations.
        enabled: The index of the set that is enabled in each state.
        inside: Whether each state belongs to the set of states.
        obligation: The number of the new obligation, which must exceed all others.

    Returns:
        The new values of `sets` and `enabled`.
    """
    grown = {number: len(sets) + place for place, number in enumerate(sorted(set(enabled)))}
    more = [(*sets[number], obligation) for number in grown]
    return [*sets, *more], [grown[number] if within else number for number, within in zip(enabled, inside, strict=True)]
