"""Breadth-first search, and the loop by which `--reduce auto` adds reductions.

1. Search a limited number of states without reductions (`first_search`). Most checks end here.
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
from math import inf

from dscheck.base.diagnostics import Refused
from dscheck.base.limits import LimitReached, SearchEnd, end_of
from dscheck.base.options import PROVING_REDUCTIONS, reductions_in
from dscheck.base.property_kinds import KINDS, Claim, Method
from dscheck.model_checking.engines.merging import FINISHED, merge, with_notices_of
from dscheck.model_checking.engines.reductions.applicability import (
    require_local_analysis,
    require_preserved,
    unpreserved_properties,
)
from dscheck.model_checking.engines.request import GraphRecorder, Request
from dscheck.model_checking.engines.strategy.first_search import search_first
from dscheck.model_checking.engines.strategy.pacing import AutoReductions
from dscheck.model_checking.engines.strategy.reduced import (
    ReducedSearch,
    context_of,
    search_with_requested,
)
from dscheck.model_checking.engines.thresholds import (
    MAX_SAFETY_STATES,
    MIN_PERMUTATIONS,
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
        result, is_final = search_first(request, auto, recorder, has_safety_part=safety is not None)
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
    if "order" in auto.chosen:  # The search is reduced already, and safety alone would repeat most of it.
        return _search_with_restarts(request, auto, result)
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
    for name in ("symmetry", "dead"):  # Wherever liveness rules out `order`, the test for `dead` is passed too.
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
                if request.needs_shortest and _has_counterexample(result):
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
            if not auto.restarts_after(later):
                return result
    except KeyboardInterrupt as interrupt:
        if result is None:
            raise
        return replace(result, end=end_of(interrupt))


def _has_counterexample(result: Exploration) -> bool:
    return any(KINDS[violation.kind].claim is not Claim.EXPECTED_VIOLATION for violation in result.violations.values())
