"""What is known about the end of a run, and what its spec requires there."""

from dscheck.base.record import record
from dscheck.model_checking.model.analysis.folding import constant_truth
from dscheck.model_checking.model.system import Property, System

FINAL = "final"  # in the data of an acceptance: true if the end was checked


@record
class Ending:
    """How to examine the end of a run.

    Attributes:
        is_finished: the run came to rest, so an invalid end rejects it. Otherwise that only adds a note.
        waived: the rules that the user has hidden, so that a wait after them raises no doubt.
    """

    is_finished: bool
    waived: frozenset[int] = frozenset()


def final_of(system: System) -> Property | None:
    """Return the declared `final` of a spec, unless it allows every end."""
    final = next((one for one in system.properties if one.kind == "final" and one.text), None)
    if final is None or constant_truth(final.condition):
        return None
    return final
