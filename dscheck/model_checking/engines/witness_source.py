"""What a timed proof asks of the lanes of its check."""

from typing import Protocol

from dscheck.model_checking.model.system import Property, System
from dscheck.model_checking.semantics.replay import Schedule


class WitnessSource(Protocol):
    """Finds the witnesses that a timed proof lacks, by other means than breadth-first search."""

    def walk_to(self, system: System, goal: Property, depth: int, memory: int) -> Schedule | None:
        """Return a random run to a goal that is possible in real time, if a few runs of at most this depth have one."""

    def await_goals(self, goals: frozenset[str]) -> None:
        """Note that the check lacks only these witnesses, so that it can end once guided search has them."""
