"""The assumptions of `tie_breaks` and `eager_deliveries`, as the failures by which a search refutes them.

A proof has no runs, so it reports only the kinds of its failures. The runtime has a fixed number of kinds, which is
part of the layout of checkpoints. Each assumption therefore borrows a different kind from the implicit properties.
Mistaking a failure of the spec for a refutation only wastes an attempt, because any failure prevents a proof.
"""

from collections.abc import Iterable

from dscheck.model_checking.model.expressions import Failure
from dscheck.model_checking.search.exploration import Exploration

UNBROKEN_TIE = Failure("division", "a tie between timestamps is not broken by the IDs of their issuers")
OWN_MESSAGE = Failure("capacity", "the guess that no process sends to itself is wrong")
KNOWN_SENDER = Failure("choice", "the guess that a sender is added to a set only once is wrong")
OVERSHOOT = Failure("range", "the guess that a counter never passes its awaited value is wrong")
GUESSES: tuple[Failure, ...] = (OWN_MESSAGE, KNOWN_SENDER, OVERSHOOT)  # of `eager_deliveries`


def refuted_by(result: Exploration, asserted: Iterable[Failure]) -> list[Failure]:
    """Return those of the asserted assumptions that the search of an abstraction may have violated."""
    return [failure for failure in asserted if failure.property in result.failed_in_abstraction]
