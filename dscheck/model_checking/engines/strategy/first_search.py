"""The first search of `--reduce auto`, which uses no reductions, and the number of states after which it stops.

Analysing a spec for reductions takes longer than searching a small one. So a check first searches without them, and
restarts with reductions only if it has more states than a limit. The limit is lower where a reduction saves more:

    a timed spec, whose zones can be merged       `SMALL_IF_TIMED`
    logical clocks that ranks can replace         `SMALL_IF_RANKED`
    liveness with many symmetric processes        `SMALL_IF_SYMMETRIC`
    a follow-up of a search that has restarted    `SMALL_IF_FOLLOW_UP`
    any other check                               `SMALL`

If a restart could gain nothing, there is no limit, and the first search is the only one.
"""

from dataclasses import replace
from math import factorial, inf, prod
from typing import NamedTuple

from dscheck.base.limits import SearchEnd
from dscheck.base.options import NativeOptions
from dscheck.base.property_kinds import Method
from dscheck.model_checking.engines.reductions.applicability import (
    unpreserved_properties,
)
from dscheck.model_checking.engines.registry import run_search
from dscheck.model_checking.engines.request import GraphRecorder, Request, slowdown_by_symmetry
from dscheck.model_checking.engines.strategy.pacing import AutoReductions
from dscheck.model_checking.engines.strategy.reduced import (
    ReducedSearch,
    context_of,
    refusals_of,
)
from dscheck.model_checking.engines.thresholds import (
    MANY_PERMUTATIONS,
    MIN_BYZANTINE_PERMUTATIONS,
    MIN_PERMUTATIONS,
    SMALL,
    SMALL_IF_FOLLOW_UP,
    SMALL_IF_RANKED,
    SMALL_IF_RECORDED,
    SMALL_IF_SYMMETRIC,
    SMALL_IF_TIMED,
)
from dscheck.model_checking.model.system import System
from dscheck.model_checking.search.exploration import Exploration


class FirstSearch(NamedTuple):
    """What the first search has found. Unless that is final, the check restarts with reductions."""

    result: Exploration
    is_final: bool


def search_first(
    request: Request, auto: AutoReductions, recorder: GraphRecorder | None, *, has_safety_part: bool
) -> FirstSearch:
    """Run the first search of a check.

    Args:
        recorder: receives the state graph if this search can record it, which saves probabilities a second search.
        has_safety_part: the safety properties can be searched alone, with reductions that liveness rules out.
    """
    if recorder is not None and _can_record(request):
        request = replace(request, options=NativeOptions(workers=1), recorder=recorder)
    usual_limit = _usual_limit(request)

    if auto.is_follow_up and not _has_low_state_limit(request):
        return _search_up_to(SMALL_IF_FOLLOW_UP, request, auto)
    if "inclusion" in auto.chosen:
        return _search_up_to(SMALL_IF_TIMED, request, auto)
    if _may_restart_with_ranks(request, auto):
        return _search_up_to(min(usual_limit, SMALL_IF_RANKED), request, auto)
    if _has_low_state_limit(request) or _continues_large_search(request):
        return FirstSearch(_search(request, auto), is_final=True)
    if _has_symmetric_liveness(request, auto):
        return _search_up_to(min(usual_limit, SMALL_IF_SYMMETRIC), request, auto)
    if not has_safety_part and _is_irreducible(request, auto):
        return _search_irreducible(request, auto)
    return _search_up_to(usual_limit, request, auto)


def _search_up_to(limit: int, request: Request, auto: AutoReductions) -> FirstSearch:
    """Search at most so many states. The result is final unless the search has run out of states or memory."""
    result = _search(request.limited_to(limit), auto)
    is_too_large = result.end in {SearchEnd.MAX_STATES, SearchEnd.MAX_MEMORY} and result.statistics.states > 0
    return FirstSearch(result, is_final=not is_too_large)


def _search_irreducible(request: Request, auto: AutoReductions) -> FirstSearch:
    """Search without a limit. The slow analyses run beside the search if they can, and may still cause a restart."""
    if _is_byzantine(request.system) or request.recorder is not None:
        return FirstSearch(_search(request, auto), is_final=True)
    result = run_search(replace(request, pacer=auto))
    return FirstSearch(result, is_final=not auto.restarts_after(result))


def _search(request: Request, auto: AutoReductions) -> Exploration:
    """Search without reductions. Byzantine processes make each state so costly that symmetry pays from the start."""
    if _is_byzantine(request.system):
        return ReducedSearch(request, ["symmetry"], auto.cache, MIN_BYZANTINE_PERMUTATIONS).run()
    return run_search(request)


def _usual_limit(request: Request) -> int:
    """Return the limit on states, unless a reduction that saves many of them calls for a lower one."""
    if request.recorder is not None:
        return SMALL_IF_RECORDED
    if not _is_byzantine(request.system):
        return SMALL
    limit = SMALL // slowdown_by_symmetry(request.system)
    # A search cannot resume with fewer states than its checkpoint has.
    return SMALL if request.saved_states() > limit else limit


def _is_byzantine(system: System) -> bool:
    return any(variable.role == "honest" for variable in system.variables)


def _can_record(request: Request) -> bool:
    """Return whether this search would visit the plain state graph, on the native engine and without other options."""
    has_default_options = request.engine in {"auto", "native"} and request.options == NativeOptions()
    has_cost_bounds = any(prop.method is Method.COUNTERS for prop in request.system.properties)
    return has_default_options and not has_cost_bounds and not _is_byzantine(request.system)


def _has_low_state_limit(request: Request) -> bool:
    """Return whether the user's `--max-states` would end the check before a restart."""
    return request.limits.max_states is not None and request.limits.max_states <= SMALL


def _may_restart_with_ranks(request: Request, auto: AutoReductions) -> bool:
    """Return whether ranks apply, and neither a limit nor a checkpoint calls for a single search."""
    is_small = (request.limits.max_states or inf) <= SMALL_IF_RANKED
    if "ranks" not in auto.chosen or is_small or request.saved_states() > SMALL_IF_RANKED:
        return False
    return not refusals_of(request, context_of(request, ["ranks"], auto.cache))


def _continues_large_search(request: Request) -> bool:
    """Return whether the checkpoint holds an unreduced liveness search that has already outgrown the first search."""
    if any(prop.is_respelled for prop in request.system.properties):
        return False  # Unless the check is irreducible, that search had an automaton, and is discarded.
    return any(prop.instances for prop in request.system.properties) and request.saved_states() > SMALL


def _has_symmetric_liveness(request: Request, auto: AutoReductions) -> bool:
    """Return whether the check has a liveness property, and symmetry reduction applies with many permutations."""
    system = request.system
    permutations = prod(factorial(system.processes[name]) for name in system.symmetric)
    if permutations < MANY_PERMUTATIONS or request.recorder or not any(prop.instances for prop in system.properties):
        return False
    return request.engine in {"auto", "native"} and not refusals_of(
        request, context_of(request, ["symmetry"], auto.cache)
    )


def _is_irreducible(request: Request, auto: AutoReductions) -> bool:
    """Return whether a liveness check has no reduction to restart with, unless a slow analysis finds one."""
    if not unpreserved_properties(request.system, "dead"):
        return False
    if {"kept", "honest"} <= {variable.role for variable in request.system.variables}:
        return False  # No analysis runs beside a Byzantine search, so only a restart can remove dead votes.
    wanted = [name for name in auto.chosen if name != "symmetry" or request.engine in {"auto", "native"}]
    for name in sorted(wanted, key=lambda name: name != "symmetry"):  # Its analysis is the shortest.
        context = replace(context_of(request, [name], auto.cache), min_permutations=MIN_PERMUTATIONS)
        if name not in refusals_of(request, context):
            return False
    return True
