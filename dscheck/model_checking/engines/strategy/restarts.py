"""Breadth-first search, and the loop by which `--reduce auto` adds reductions.

1. Search up to `SMALL` states without reductions. Most checks end here. Liveness is costly for each state, so
   with many symmetric processes it gets fewer.
2. Restart with the reductions that need no long analysis: dead variables, symmetry, ranks and merged zones.
3. While its levels grow, the search earns time for the other analyses (`pacing`): for `order` about as much as it has
   taken itself, and for `dead` four times as much. Both earn twice as fast once it is long, and a search that is
   about to end gets neither.
4. Restart whenever an analysis succeeds.
5. When the memory is full, finish the analyses. Only then restart in the compact store.

Liveness allows fewer reductions than safety, unless all runs end (`progress_proofs`). So a large check with both also
searches for its safety properties alone, after a first part of step 2.

Steps 1 to 4 depend on counts and never on time, so a check reports the same numbers on every machine.
"""

from contextlib import suppress
from dataclasses import replace
from math import factorial, inf, prod

from dscheck.base.diagnostics import Refused
from dscheck.base.limits import LimitReached, SearchEnd, end_of
from dscheck.base.options import PROVING_REDUCTIONS, NativeOptions, reductions_in
from dscheck.base.property_kinds import KINDS, Claim, Method
from dscheck.model_checking.engines.merging import FINISHED, merge, with_notices_of
from dscheck.model_checking.engines.reductions.applicability import (
    require_local_analysis,
    require_preserved,
    unpreserved_properties,
)
from dscheck.model_checking.engines.registry import run_search
from dscheck.model_checking.engines.request import GraphRecorder, Request, slowdown_by_symmetry
from dscheck.model_checking.engines.strategy.pacing import ANALYSES, AutoReductions
from dscheck.model_checking.engines.strategy.reduced import (
    ReducedSearch,
    context_of,
    refusals_of,
    search_with_requested,
)
from dscheck.model_checking.engines.thresholds import (
    MANY_PERMUTATIONS,
    MAX_SAFETY_STATES,
    MIN_BYZANTINE_PERMUTATIONS,
    MIN_PERMUTATIONS,
    SMALL,
    SMALL_IF_RANKED,
    SMALL_IF_RECORDED,
    SMALL_IF_SYMMETRIC,
    SMALL_IF_TIMED,
    STATES_BEFORE_SAFETY,
)
from dscheck.model_checking.model.system import System
from dscheck.model_checking.search.exploration import Exploration
from dscheck.results.verdict import Outcome


def search_breadth_first(
    request: Request, reduce: str, auto: AutoReductions, recorder: GraphRecorder | None
) -> Exploration:
    """Search breadth-first with the reductions that `--reduce` selects."""
    if reduce != "auto":
        return search_with_requested(request, reductions_in(reduce), auto.cache)
    result = None  # What all searches so far have decided. They explore one system, so they cannot disagree.
    safety = _reducible_safety_part(request)
    if not auto.load():  # A check that is resumed after a restart skips step 1.
        result, is_final = _search_small(request, auto, recorder, may_restart=safety is not None)
        if is_final:
            return result
        auto.decisions.append(f"restarting after {result.statistics.states:,} states to try reductions")
    if safety is None or _may_prove_liveness(request, auto):
        return _search_with_restarts(request, auto, result)
    return _search_safety_early(request, safety, auto, result)


def _may_prove_liveness(request: Request, auto: AutoReductions) -> bool:
    """Return whether the liveness properties seem to follow from safety properties, and so rule out no reduction."""
    from dscheck.model_checking.engines.reductions.progress_proofs import attempt_for

    with suppress(Refused, LimitReached):  # The next search notices the limit.
        attempt_for(request.system, context_of(request, (), auto.cache))
        return True
    return False


def _search_safety_early(
    request: Request, safety: System, auto: AutoReductions, result: Exploration | None
) -> Exploration:
    """Interrupt a large liveness check once, to search `safety` with the reductions that only it allows."""
    result = _search_with_restarts(request.limited_to(STATES_BEFORE_SAFETY), auto, result)
    if result.end is not SearchEnd.MAX_STATES:
        return result
    auto.decisions.append("checking the safety properties alone, which allows more reductions")
    alone = replace(request, system=safety).for_purpose("safety alone")
    alone = alone.limited_to(MAX_SAFETY_STATES, keeps_cut_level=True)  # With fewer reductions, none may get as deep.
    own = AutoReductions(alone)
    own.decisions = auto.decisions
    try:
        checked = _search_with_restarts(alone, own, None)
    except KeyboardInterrupt as interrupt:
        return replace(result, end=end_of(interrupt))
    checked = _without_claims_about_liveness(request.system, checked)
    result = merge(checked, result)
    if checked.end.forbids_restart:
        return replace(result, end=checked.end)
    if any(map(request.stop_at, checked.violations)):
        return replace(result, end=SearchEnd.FOUND)
    later = _search_with_restarts(request, auto, result)
    return later if later.end is SearchEnd.EXHAUSTED else merge(checked, later)


def _can_liveness_formula_fail(system: System) -> bool:
    from dscheck.model_checking.model.analysis.failures import FailureAnalysis

    formulas = [atom for prop in system.properties for instance in prop.instances for atom in instance.atoms]
    return any(map(FailureAnalysis(system.definitions).can_fail, formulas))


def _without_claims_about_liveness(system: System, checked: Exploration) -> Exploration:
    """Keep only the violations of the built-in properties whose outcome also depends on a liveness property.

    A runtime check covers the failures of liveness formulas, and a liveness property may have a built-in name.
    """
    shared = {prop.name for prop in system.properties if prop.claim is Claim.LIVENESS} & checked.kinds.keys()
    if _can_liveness_formula_fail(system):
        shared |= {name for name, kind in checked.kinds.items() if kind == "failure"}
    return replace(
        checked,
        outcomes={**checked.outcomes, **dict.fromkeys(shared - checked.violations.keys(), Outcome.UNKNOWN)},
        depths={name: depth for name, depth in checked.depths.items() if name not in shared},
    )


def _reducible_safety_part(request: Request) -> System | None:
    """Return the system without its liveness properties, if that may have reductions which they rule out."""
    system, limits = request.system, request.limits
    others = tuple(prop for prop in system.properties if prop.claim is not Claim.LIVENESS)
    is_decisive = any(prop.method is not Method.FINAL_STATES and request.stop_at(prop.name) for prop in others)
    is_small = limits.max_depth is not None or (limits.max_states or inf) <= STATES_BEFORE_SAFETY
    if len(others) == len(system.properties) or not is_decisive or is_small or request.options.checkpoint:
        return None
    safety = replace(system, properties=others)
    gained = set()
    for name in ("symmetry", "dead", "order"):
        with suppress(Refused):
            (require_preserved if name == "symmetry" else require_local_analysis)(safety, name)
            gained |= {name} if unpreserved_properties(system, name) else set()
    has_symmetry = any(system.processes[name] > 2 for name in system.symmetric | system.rings)
    has_messages = any(variable.role == "channel" for variable in system.variables)
    return safety if ("symmetry" in gained and has_symmetry) or (gained - {"symmetry"} and has_messages) else None


def _search_with_restarts(request: Request, auto: AutoReductions, result: Exploration | None) -> Exploration:
    """Run steps 2 to 5. `result` is what earlier searches have decided."""
    try:
        while True:  # It ends, because each further round adds a reduction.
            if result is not None:
                if _has_counterexample(result):
                    auto.rule_out("order")  # The shortest counterexample needs all interleavings anyway.
                    auto.chosen = [name for name in auto.chosen if name not in PROVING_REDUCTIONS]
                if result.engine != "native":
                    auto.analyse_next()  # A search in Python is slower than an analysis, and has no pacer.
                auto.save()
            auto.needs_restart = False
            search = ReducedSearch(replace(request, pacer=auto), tuple(auto.chosen), auto.cache, MIN_PERMUTATIONS)
            later = search.run()
            if result is not None:
                later = with_notices_of(later, result)
            result = later if later.end in FINISHED else merge(result, later)
            auto.decisions += search.decisions
            if later.engine != "native" and later.end is SearchEnd.MAX_MEMORY:
                auto.at_full_memory()  # The native engine calls this itself, before it changes the store.
            if not _restarts_after(later, auto):
                return result
    except KeyboardInterrupt as interrupt:
        if result is None:
            raise
        return replace(result, end=end_of(interrupt))


def _restarts_after(result: Exploration, auto: AutoReductions) -> bool:
    return auto.needs_restart and result.end not in FINISHED and not result.end.forbids_restart


def _search_small(
    request: Request, auto: AutoReductions, recorder: GraphRecorder | None, *, may_restart: bool
) -> tuple[Exploration, bool]:
    """Run step 1. Return its result, and whether that is final. `may_restart` promises a use for a restart."""
    max_states = request.limits.max_states
    is_byzantine = any(variable.role == "honest" for variable in request.system.variables)
    has_bounds = any(prop.method is Method.COUNTERS for prop in request.system.properties)
    has_default_options = request.engine in {"auto", "native"} and request.options == NativeOptions()
    small = SMALL // slowdown_by_symmetry(request.system) if is_byzantine else SMALL
    if request.saved_states() > small:  # A search cannot resume with fewer states than its checkpoint has.
        small = SMALL
    if recorder is not None and has_default_options and not (is_byzantine or has_bounds):
        request = replace(request, options=NativeOptions(workers=1), recorder=recorder)
        small = SMALL_IF_RECORDED if max_states is None else min(SMALL_IF_RECORDED, max_states)
    if "inclusion" in auto.chosen:
        small, is_only_search = SMALL_IF_TIMED, False
    elif _may_restart_with_ranks(request, auto):
        small = min(small, SMALL_IF_RANKED)
        is_only_search = False
    else:
        is_only_search = (max_states is not None and max_states <= SMALL) or _continues_large_search(request)
        if not is_only_search and _has_symmetric_liveness(request, auto):
            small = min(small, SMALL_IF_SYMMETRIC)
        elif not (is_only_search or may_restart):
            is_only_search = _is_irreducible(request, auto)
            if is_only_search and not is_byzantine and request.recorder is None:
                result = run_search(replace(request, pacer=auto))
                return result, not _restarts_after(result, auto)
    if not is_only_search:
        request = request.limited_to(small)
    if is_byzantine:
        result = ReducedSearch(request, ["symmetry"], auto.cache, MIN_BYZANTINE_PERMUTATIONS).run()
    else:
        result = run_search(request)
    is_too_large = result.end in {SearchEnd.MAX_STATES, SearchEnd.MAX_MEMORY} and result.statistics.states > 0
    return result, is_only_search or not is_too_large


def _may_restart_with_ranks(request: Request, auto: AutoReductions) -> bool:
    """Return whether ranks apply, and neither a limit nor a checkpoint calls for a single search."""
    is_small = (request.limits.max_states or inf) <= SMALL_IF_RANKED
    if "ranks" not in auto.chosen or is_small or request.saved_states() > SMALL_IF_RANKED:
        return False
    return not refusals_of(request, context_of(request, ["ranks"], auto.cache))


def _continues_large_search(request: Request) -> bool:
    """Return whether the checkpoint holds an unreduced liveness search that has already outgrown step 1."""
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
    """Return whether a liveness check has no reduction to restart with, unless a paced analysis finds one."""
    if not all(unpreserved_properties(request.system, name) for name in ANALYSES):
        return False
    if {"kept", "honest"} <= {variable.role for variable in request.system.variables}:
        return False  # Votes may be dead, but step 1 of a Byzantine check has no pacer that would find them.
    wanted = [name for name in auto.chosen if name != "symmetry" or request.engine in {"auto", "native"}]
    for name in sorted(wanted, key=lambda name: name != "symmetry"):  # Its analysis is the shortest.
        context = replace(context_of(request, [name], auto.cache), min_permutations=MIN_PERMUTATIONS)
        if name not in refusals_of(request, context):
            return False
    return True


def _has_counterexample(result: Exploration) -> bool:
    return any(KINDS[violation.kind].claim is not Claim.EXPECTED_VIOLATION for violation in result.violations.values())
