"""The search strategy: which searches one check runs, with which reductions, and in which order.

This module runs guided search before or beside breadth-first search. Each of the others calls only those after it:

    restarts     the loop of `--reduce auto`: search, add a reduction, search again
    pacing       runs the slow analyses beside the levels of a search
    reduced      applies a list of reductions, runs an engine, and lifts the result

Engines and reductions do not import this package. An engine gets a `Request`, and calls back only its `Pacer`.
"""

import time
from collections.abc import Callable
from dataclasses import replace

from dscheck.base.limits import SearchEnd, end_of
from dscheck.base.options import ZONE_REDUCTIONS, Limits, NativeOptions, SearchMode, reductions_in
from dscheck.base.progress import Observer
from dscheck.engines.merging import FINISHED, with_findings, with_notes
from dscheck.engines.registry import engine_named
from dscheck.engines.request import GraphRecorder, Guide, Request
from dscheck.engines.strategy.pacing import AutoReductions
from dscheck.engines.strategy.reduced import ReducedSearch, search_with_requested
from dscheck.engines.strategy.restarts import search_breadth_first
from dscheck.engines.thresholds import MIN_PERMUTATIONS
from dscheck.model.system import System
from dscheck.search.exploration import Exploration
from dscheck.search.queries import max_channel_length


def explore_system(
    system: System,
    engine: str = "auto",
    limits: Limits | None = None,
    stop_at: Callable[[str], bool] = lambda _: False,
    observer: Observer | None = None,
    native: NativeOptions | None = None,
    reduce: str = "auto",
    *,
    explain: bool = False,
    search: SearchMode | None = None,
    recorder: GraphRecorder | None = None,
    is_strict: bool = False,
) -> Exploration:
    """Explore `system` and check all of its properties.

    Args:
        system: the transition system.
        engine: the name of an engine, or `auto`.
        limits: for all searches and analyses together.
        stop_at: whether a violation of the named property ends the search after its level.
        observer: receives progress reports.
        native: the options of the native engine.
        reduce: the value of `--reduce`.
        explain: whether the decisions of `--reduce auto` are added to the notes.
        search: the use of guided search; None for breadth-first search only.
        recorder: receives the state graph if the first search can record it, which saves a second search.
        is_strict: whether a warning of vacuity would make the check unknown.

    Raises:
        UnknownEngine: no engine is called `engine`.
        CheckpointError: the search cannot be saved or resumed.
        KeyboardInterrupt: the user or a limit ended the check before any search began.
    """
    engine_named(engine)
    limits = limits or Limits()
    guide = None if search is None or search.kind == "bfs" else Guide(search, system, limits, stop_at)
    request = Request(
        system,
        engine,
        limits,
        stop_at,
        observer,
        native or NativeOptions(),
        time.monotonic(),
        guide=guide,
        is_strict=is_strict,
    )
    auto = AutoReductions(request)
    if guide is None:
        result = search_breadth_first(request, reduce, auto, recorder)
    else:
        result = search_with_guide(request, guide, reduce, auto, recorder)
    if explain:
        result = with_notes(result, *(f"plan: {decision}" for decision in dict.fromkeys(auto.decisions)))
    seconds = max(result.statistics.seconds, request.elapsed())  # a resumed search includes earlier processes
    statistics = replace(result.statistics, seconds=seconds)
    return replace(result, statistics=statistics, max_channel_length=max_channel_length(system))


def search_with_guide(
    request: Request, guide: Guide, reduce: str, auto: AutoReductions, recorder: GraphRecorder | None
) -> Exploration:
    """Run the searches that the mode of `guide`, which is that of the request, needs.

    Guided search contributes only counterexamples and witnesses. Every proof, and every claim that a counterexample is
    the shortest, comes from breadth-first search. `--search guided` runs guided search first. With `--search auto`, the
    native engine starts it beside a large breadth-first search.
    """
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

    Only breadth-first search merges zones and ranks timestamps.
    """
    guide.is_alone = True
    wanted = auto.chosen if reduce == "auto" else reductions_in(reduce)
    names = [name for name in wanted if name not in {"ranks", *ZONE_REDUCTIONS}]
    if any(prop.instances for prop in request.system.properties):
        names = [name for name in names if name != "dead"]  # It would attempt a proof, which finds no lasso.
    if reduce == "auto":
        result = ReducedSearch(request, names, auto.cache, MIN_PERMUTATIONS).run()
    else:
        result = search_with_requested(request, [name for name in names if name != "order"], auto.cache)
    guide.is_alone = False
    return result
