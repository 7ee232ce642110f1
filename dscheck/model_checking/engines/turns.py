"""Lets two native searches take turns between their levels, so that neither repeats any work."""

from collections.abc import Callable
from typing import NamedTuple, Protocol

from dscheck.base.record import mutable, record


class Extent(NamedTuple):
    """The counts of a search that is paused between two levels."""

    states: int
    queue: int
    depth: int

    @property
    def expected_states(self) -> int:
        """The states after the next level, if it multiplies them as the last one did."""
        return self.states**2 // (self.states - self.queue or self.states or 1)


@record
class TurnSizes:
    """The numbers of states at which an attempt waits for the exact search to catch up.

    Attributes:
        growth: the ratio of each later size to the one before.
        trial: a size before the `first`. If there is one, the depths of the searches are compared at both.
        min_gain: if given, the attempt gets only a small share while it divides the states at one depth by less.
    """

    first: int
    growth: int
    trial: int | None = None
    min_gain: float | None = None


class TurnOver(Exception):
    """Suspends a search that only proves. It reports `SearchEnd.MAX_STATES`, and stays in memory."""


class Suspended(Protocol):
    """A search that the engine has kept."""

    def close(self) -> None:
        """Free it."""


@mutable
class Turn:
    """The link between one search and what schedules it.

    Attributes:
        at_level: called between levels, whenever the states have grown by an eighth. It may raise `TurnOver`, or
            `LimitReached` to end the search.
        shares_memory: whether another search is alive, so that a full memory is no reason to change the store.
        suspended: the search after `TurnOver`. The next request with this turn resumes it.
    """

    at_level: Callable[[Extent], None]
    shares_memory: bool = False
    suspended: Suspended | None = None

    def close(self) -> None:
        """Free the suspended search, if there is one."""
        if self.suspended is not None:
            self.suspended.close()
        self.suspended = None
