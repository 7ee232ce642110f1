"""The order of all searches that only prove. Each attempt takes turns with the exact search until it ends."""

from dataclasses import replace
from functools import partial

from dscheck.base.diagnostics import Refused
from dscheck.engines.reductions.applicability import require_lamport_clocks, require_mergeable_zones
from dscheck.engines.reductions.attempts import Attempt, Order, TurnSizes
from dscheck.engines.reductions.interface import ReductionContext, SearchProblem
from dscheck.engines.zone_merging import ZoneMerging

# --- Lamport clocks ---------------------------------------------------------------------------------------------------

RANK_TURNS = TurnSizes(trial=50_000, first=500_000, growth=16)  # Where processes seldom communicate, exact clocks win.
RANK_BUDGETS = (5_000, 5_000_000)


def ranked_order(problem: SearchProblem, context: ReductionContext) -> Order:
    """Return the attempts for a system with Lamport clocks, or raise `Refused` if ranks do not apply."""
    from dscheck.engines.reductions.lamport_ranks import ranked_system

    system = problem.system
    require_lamport_clocks(system, has_plain_store=context.walks is not None)
    ranked = context.cache.get(("ranks", system), partial(ranked_system, system), context.limits())
    _require_unlimited_depth(context)
    note = "timestamp ranks: one state stands for all whose Lamport timestamps are in the same order"
    return iter([Attempt(["ranks"], replace(problem, system=ranked), note, RANK_TURNS, RANK_BUDGETS, is_basic=True)])


def _require_unlimited_depth(context: ReductionContext) -> None:
    if context.limits().max_depth is not None:
        raise Refused("the depth is limited")


# --- real time --------------------------------------------------------------------------------------------------------

TIMED_TURNS = TurnSizes(first=125_000, growth=8)  # Merging shortens runs, so depths are not compared.
TIMED_BUDGETS = (5_000, 100_000)
_HULL = "convex hull: one state stands for all that differ only in their times"


def timed_order(problem: SearchProblem, context: ReductionContext) -> Order:
    """Return the attempts for a timed system, or raise `Refused` if hulls do not apply."""
    require_mergeable_zones(problem.system, "hull", has_plain_store=context.walks is not None)
    _require_unlimited_depth(context)
    merged = replace(problem, merging=ZoneMerging.HULL)
    return iter([Attempt(["hull"], merged, _HULL, TIMED_TURNS, TIMED_BUDGETS, is_basic=True)])
