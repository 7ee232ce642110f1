"""What the reductions that merge zones ask of the native engine."""

from enum import IntEnum
from math import inf

from dscheck.base.record import record
from dscheck.model_checking.search.exploration import Coverage


class ZoneMerging(IntEnum):
    """Which zones of a timed system become one state, numbered as in `search.h`."""

    EQUAL = 0
    INCLUDED = 1
    HULL = 2


@record
class Confirmation:
    """Ends a search after the first level at which it has covered `wanted`, or has `budget` states.

    With `awaits_goals`, the budget counts only once the goals are covered, or the search has `goal_budget` states.
    """

    wanted: Coverage
    budget: int
    awaits_goals: bool = False
    goal_budget: float = inf

    def is_over(self, covered: Coverage, states: int) -> bool:
        """Return whether a search with this coverage and this many states may end."""
        missing = self.wanted.without(covered)
        if self.awaits_goals and missing.goals and states < self.goal_budget:
            return False
        return not missing or states >= self.budget
