"""The order of all searches that only prove. Each attempt takes turns with the exact search until it ends."""

from collections.abc import Generator, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING

from dscheck.base.diagnostics import Refused
from dscheck.base.limits import OutOfMemory, guarded
from dscheck.base.options import PRUNING_REDUCTIONS
from dscheck.engines.effort import TooMuchEffort, limited_effort
from dscheck.engines.reductions.applicability import require_lamport_clocks, require_mergeable_zones
from dscheck.engines.reductions.attempts import Attempt, HeadStart, Order, TurnSizes
from dscheck.engines.reductions.interface import ReductionContext, SearchProblem
from dscheck.engines.zone_merging import ZoneMerging
from dscheck.search.exploration import Coverage

if TYPE_CHECKING:
    from dscheck.engines.reductions.timed_pruning import Pruning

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
# A hull mostly fails at a real bug, which a pruned search that is nearly as large as the exact one would only delay.
TURNS_WITHOUT_HULLS = TurnSizes(first=4_000, growth=4, min_gain=2)
TIMED_BUDGETS = (5_000, 100_000)
HULL_TRIAL = 20_000  # states of the hull, before `--reduce auto` first tries the analyses of pruning
EXACT_TRIAL = 15_000  # likewise, of the exact search after the hull has failed; most bugs lie within them
TRIES_PER_STATE = 2  # that those analyses may spend; if they need more, the trial grows
TRIAL_GROWTH = 4
_HULL = "convex hull: one state stands for all that differ only in their times"
_PRUNED = "the states are those of a proof without dead variables or messages"


def timed_order(problem: SearchProblem, context: ReductionContext) -> Order:
    """Return the attempts for a timed system, or raise `Refused` if none applies.

    1. The pruned system (see `timed_pruning`) with hulls.
    2. The hull of the whole system, since pruning merges states and so can enlarge hulls.
    3. The pruned system without hulls.

    Under `--reduce auto` the second begins first, and decides most checks before the others are built.
    """
    wanted = [name for name in PRUNING_REDUCTIONS if context.is_automatic or name in context.wanted]
    try:
        require_mergeable_zones(problem.system, "hull", has_plain_store=context.walks is not None)
        _require_unlimited_depth(context)
    except Refused as reason:
        if problem.system.timing is not None:
            context.log.refusals.update(dict.fromkeys(wanted, str(reason)))
        raise
    return _timed_attempts(problem, context, wanted)


def _timed_attempts(problem: SearchProblem, context: ReductionContext, wanted: Sequence[str]) -> Order:
    merged = replace(problem, merging=ZoneMerging.HULL)
    hull = Attempt(["hull"], merged, _HULL, TIMED_TURNS, TIMED_BUDGETS, is_basic=True)
    pruning = None
    if context.is_automatic:
        pruning = yield from _trial(hull, context, wanted)
    elif wanted:
        pruning = _pruning(hull, context, wanted)
    if "hull" in context.wanted and not hull.has_violation:
        yield from _pruned_attempts(pruning, merged, context)
        if hull.result is None or hull.is_paused:
            hull.pause_after = None
            yield hull
    yield from _pruned_attempts(pruning, problem, context)


def _trial(
    hull: Attempt, context: ReductionContext, wanted: Sequence[str]
) -> Generator[Attempt | HeadStart, None, "Pruning | None"]:
    """Let the hull or else the exact search run until it has paid for the analyses, and return their result."""
    hull.pauses_only_if_wide = True  # Dead messages widen the levels. A narrow search seldom repays its restart.
    factor = 1
    while True:
        if factor == 1 or hull.is_paused:
            hull.pause_after = factor * HULL_TRIAL
            yield hull
        if hull.result is None:  # The native engine cannot search this system.
            return None
        if hull.has_violation:
            yield HeadStart(factor * EXACT_TRIAL)
        with suppress(TooMuchEffort), limited_effort(factor * HULL_TRIAL * TRIES_PER_STATE):
            return _pruning(hull, context, wanted)
        factor *= TRIAL_GROWTH


def _pruning(hull: Attempt, context: ReductionContext, wanted: Sequence[str]) -> "Pruning | None":
    from dscheck.engines.reductions.timed_pruning import Pruning

    assert context.walks is not None
    seen = None if hull.result is None else hull.result.only_abstract
    try:
        with guarded(context.limits()):
            pruning = Pruning(hull.problem.system, wanted, context.walks, seen or Coverage())
    except (OutOfMemory, MemoryError):
        context.log.record(dict.fromkeys(wanted, "the analysis ran out of memory"))
        return None
    context.log.record(pruning.refusals)
    return pruning


def _pruned_attempts(pruning: "Pruning | None", problem: SearchProblem, context: ReductionContext) -> Order:
    """Yield the pruned form of a problem, and again after each refuted guess."""
    has_hulls = problem.merging is ZoneMerging.HULL
    note = _HULL if has_hulls else _PRUNED
    turns = TURNS_WITHOUT_HULLS if context.is_automatic and not has_hulls else TIMED_TURNS
    while pruning is not None and pruning.applied:
        names = [*pruning.applied, "hull"] if has_hulls else pruning.applied
        pruned = replace(problem, system=pruning.system)
        attempt = Attempt(names, pruned, note, turns, TIMED_BUDGETS, restore=pruning.restore)
        yield attempt
        is_refined = False
        with suppress(OutOfMemory), guarded(context.limits()):
            is_refined = attempt.result is not None and pruning.refine_from(attempt.result)
        if not is_refined:
            return
        context.log.record(pruning.refusals)
