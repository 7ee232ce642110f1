"""How is z3 asked about open sorts? Each question by itself, with a counted effort: no answer depends on the clock.

Quorums that meet and variables that hold processes make new terms without end, and z3 gets lost in them. A weight on
such quantifiers bounds how deep it goes, and many short attempts find more than one long one.
"""

from collections.abc import Iterator
from itertools import product
from typing import NamedTuple

from dscheck.engines.every_size.logic import HEAVY

_LONGEST = 20_000  # milliseconds, should z3 not count some of its work


class Attempt(NamedTuple):
    """One way to ask; it makes no difference to what is true.

    Attributes:
        effort: in z3's units, about two million to a second.
        weight: z3 follows a chain of heavy quantifiers up to a sum of 20.
        ranked: whether orders are told as those of numbers, and not by their laws.
        seed: of z3's choices.
    """

    effort: int
    weight: int = 7
    ranked: bool = False
    seed: int = 0


def attempts(*efforts: int) -> Iterator[Attempt]:
    """Some for each effort."""
    ways = product(efforts, (7, 4, 10), (False, True))
    return (Attempt(*way, seed) for seed, way in enumerate(ways))


class Solving:
    """Questions of one thread."""

    def __init__(self) -> None:
        import z3

        self._context, self._known = z3.Context(), dict[tuple[str, Attempt], bool | None]()

    def is_impossible(self, text: str, attempt: Attempt) -> bool | None:
        """Does what `text` asserts contradict itself? None if z3 does not know."""
        import z3

        if (text, attempt) not in self._known:
            solver = z3.SimpleSolver(ctx=self._context)
            solver.set(rlimit=attempt.effort, timeout=_LONGEST, random_seed=attempt.seed, ctrl_c=False)
            solver.from_string(text.replace(HEAVY, f":weight {attempt.weight}"))
            self._known[text, attempt] = {"unsat": True, "sat": False}.get(str(solver.check()))
        return self._known[text, attempt]
