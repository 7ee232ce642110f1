"""An *attempt* is the search of an abstraction that can follow every run of a system, and so can only prove.

`proof_order.py` lists the attempts, `race.py` runs them in turns with the exact search, and `proofs.py` completes a
proof with exact runs.
"""

from collections.abc import Callable, Iterator, Sequence

from dscheck.base.limits import SearchEnd
from dscheck.base.record import mutable, record
from dscheck.model_checking.engines.reductions.interface import ReductionContext, SearchProblem
from dscheck.model_checking.engines.turns import Extent, TurnSizes
from dscheck.model_checking.search.exploration import Exploration


@mutable
class Attempt:
    """One abstraction, and how far its search has got.

    Attributes:
        reductions: the names of what it applies, for `--verbose`.
        problem: the abstraction. Any violation ends its search.
        note: says what one of its states stands for.
        budgets: the exact states that may be spent on witnesses and vacuity, before and after the random runs.
        is_basic: whether it is the hull or the ranks of the unchanged system. No attempt is more precise about what
            can run, so none follows its proof.
        restore: turns its proof into a result of the exact system, whose `only_abstract` has all that an exact run
            may exercise. None if both have the same rules, properties and coverage.
        omits_orders: whether it prioritises steps, so that it cannot show that anything never runs.
        tries_immediate_delivery: whether witnesses are also sought among the runs that delay no message.
        pause_after: the states after which the order continues. If that lists the attempt again, its search resumes.
        pauses_only_if_wide: whether that pause waits, at most for one turn, until the levels grow quickly.
        result: that of its last turn; None before the first, and if the engine has refused it.
        suggests_bug: whether its violation is worth a note although it is not basic, since it refutes no guess.
        has_begun: whether it has had a turn.
        is_paused: whether its search can resume.
        extent: its counts at the last pause between two levels.
    """

    reductions: Sequence[str]
    problem: SearchProblem
    note: str
    turns: TurnSizes
    budgets: Sequence[int]
    is_basic: bool = False
    restore: Callable[[Exploration], Exploration] | None = None
    omits_orders: bool = False
    tries_immediate_delivery: bool = False
    pause_after: int | None = None
    pauses_only_if_wide: bool = False
    result: Exploration | None = None
    suggests_bug: bool = False
    has_begun: bool = False
    is_paused: bool = False
    extent: Extent = Extent(0, 0, 0)

    @property
    def can_continue(self) -> bool:
        """Whether its search has not ended."""
        return self.is_paused or not self.has_begun

    @property
    def has_proved(self) -> bool:
        """Whether its search has ended without any violation."""
        result = self.result
        return result is not None and result.end is SearchEnd.EXHAUSTED and result.only_abstract is not None

    @property
    def has_violation(self) -> bool:
        """Whether its search has found a violation, which no exact run need have."""
        return self.result is not None and self.result.end is SearchEnd.FOUND


@record
class HeadStart:
    """Delays the next attempts until the exact search has this many states, or has reached a limit."""

    states: int


# The next item is requested when the previous attempt has ended or paused, so it may depend on its result.
Order = Iterator[Attempt | HeadStart]


@record
class Prover:
    """A reduction that only proves. `order` returns its attempts without running a long analysis, or is `Refused`."""

    name: str
    order: Callable[[SearchProblem, ReductionContext], Order]
