"""How guided and breadth-first search cooperate on one check.

Guided search contributes only counterexamples and witnesses. Every proof, and every claim that a counterexample is the
shortest, comes from breadth-first search. `--search guided` runs guided search first. With `--search auto`, the native
engine starts it beside a large breadth-first search.
"""

from dataclasses import replace

from dscheck.engines.merging import FINISHED, with_findings, with_notes
from dscheck.engines.request import GraphRecorder, Guide, Request
from dscheck.engines.strategy.pacing import AutoReductions
from dscheck.engines.strategy.reduced import ReducedSearch, search_with_requested
from dscheck.engines.strategy.restarts import MIN_PERMUTATIONS, search_breadth_first
from dscheck.limits import SearchEnd, end_of
from dscheck.options import ZONE_REDUCTIONS, reductions_in
from dscheck.search.exploration import Exploration


def search_with_guide(
    request: Request, guide: Guide, reduce: str, auto: AutoReductions, recorder: GraphRecorder | None
) -> Exploration:
    """Run the searches that the mode of `guide`, which is that of the request, needs."""
    if guide.mode.kind == "guided":
        result = search_guided(request, guide, reduce, auto)
        decisive = [one for name, one in result.violations.items() if name in guide.decisive_properties()]
        may_be_shortened = any(violation.loop is None for violation in decisive)  # No lasso is claimed to be shortest.
        if result.end not in {SearchEnd.INTERRUPTED, SearchEnd.TIMEOUT} and (may_be_shortened or guide.is_exhausted):
            if guide.is_exhausted:
                guide.notes.append("guided search ran out of states, so breadth-first search decided the result")
            try:
                later = search_breadth_first(request, reduce, auto, recorder)
                result = later if later.end in FINISHED else with_findings(later, result)
            except KeyboardInterrupt as interrupt:
                result = replace(result, end=end_of(interrupt))
    else:
        result = search_breadth_first(request, reduce, auto, recorder)
    # There is a cutoff only if the user has set no limit on states, so here the cutoff has ended the search.
    if guide.has_found and guide.cutoff and result.end is SearchEnd.MAX_STATES:
        if guide.decisive_properties() & result.violations.keys():
            result = replace(result, end=SearchEnd.FOUND)
        else:  # The counterexample was discarded together with a reduction that turned out not to apply.
            guide.cutoff = None
            guide.notes = []
            result = search_breadth_first(request, reduce, auto, recorder)
    if result.end in FINISHED and guide.mode.kind == "auto" and not result.has_unproven_lengths:
        return result  # Whether guided search was faster depends on timing, and has not affected this result.
    return with_notes(result, *guide.notes)


def search_guided(request: Request, guide: Guide, reduce: str, auto: AutoReductions) -> Exploration:
    """Run guided search alone. Partial-order reduction is omitted, because it searches again after a violation.

    Only breadth-first search merges zones.
    """
    guide.is_alone = True
    wanted = auto.chosen if reduce == "auto" else reductions_in(reduce)
    names = [name for name in wanted if name not in ZONE_REDUCTIONS]
    if reduce == "auto":
        result = ReducedSearch(request, names, auto.cache, MIN_PERMUTATIONS).run()
    else:
        result = search_with_requested(request, [name for name in names if name != "order"], auto.cache)
    guide.is_alone = False
    return result
