"""Checking a system, and the plan by which `--reduce auto` chooses reductions.

1. Search up to `SMALL` states without reductions. Most checks end here.
2. Restart with the reductions that need no long analysis: dead variables and symmetry.
3. While its levels grow, the search earns the `ANALYSES` about as much time as it has taken itself.
4. Restart whenever an analysis succeeds.
5. When the memory is full, finish the analyses. Only then restart in the compact store.

Steps 1 to 4 depend on counts and never on time, so a check reports the same numbers on every machine.
"""

import sys
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from functools import cached_property
from typing import TYPE_CHECKING

from dscheck.engines.effort import listening
from dscheck.engines.guide import Guide
from dscheck.engines.merging import FINISHED, merge, with_notes
from dscheck.engines.registry import engine_named, run_search
from dscheck.engines.request import MIN_PACED_LEVEL, GraphRecorder, Level, Request
from dscheck.limits import OutOfMemory, SearchEnd, end_of
from dscheck.model.system import System
from dscheck.options import Limits, NativeOptions, SearchMode, reductions_in
from dscheck.progress import Observer
from dscheck.search.exploration import Exploration

if TYPE_CHECKING:
    from dscheck.engines.reduced_search import ReducedSearch

SMALL = 300_000  # states
SMALL_IF_RECORDED = 5_000_000  # states; probabilities need the graph without reductions anyway
MIN_PERMUTATIONS = 6  # with fewer, symmetry reduction costs more than it saves
MIN_BYZANTINE_PERMUTATIONS = 24  # from here on, step 1 uses symmetry too: Byzantine processes make every state costly
# The reductions that need an analysis, each with the tries (see `effort`) after which that is given up.
# With a budget, the dead-message analysis begins only if random walks meet a delivery without effect.
ANALYSES = (("dead", 2_000_000), ("order", None), ("dead", None))
SETUP_TRIES = 10_000  # the cost of beginning an analysis
TRANSITIONS_PER_TRY = 200  # that take about as long as one try
SYMMETRIC_TRANSITIONS_PER_TRY = 80


def answer(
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
        explain: whether the decisions of the plan are added to the notes.
        search: the use of guided search; None for breadth-first search only.
        recorder: receives the state graph if step 1 of the plan can record it, which saves a second search.

    Raises:
        UnknownEngine: no engine is called `engine`.
        CheckpointError: the search cannot be saved or resumed.
        KeyboardInterrupt: the user or a limit ended the check before any search began.
    """
    engine_named(engine)
    request = Request(
        system, engine, limits or Limits(), stop_at, observer, native or NativeOptions(), time.monotonic()
    )
    guide = None if search is None or search.kind == "bfs" else Guide(search, system, request.limits, stop_at)
    plan = Plan(replace(request, guide=guide), recorder)
    if guide is None:
        result = plan.breadth_first(reduce)
    else:
        result = guide.run(lambda: plan.guided(reduce), lambda: plan.breadth_first(reduce))
    if explain:
        result = with_notes(result, *(f"plan: {decision}" for decision in dict.fromkeys(plan.decisions)))
    seconds = max(result.statistics.seconds, request.elapsed())  # a resumed search includes earlier processes
    return replace(result, statistics=replace(result.statistics, seconds=seconds))


class Plan:
    """The plan for one check. It is the `Pacer` of its searches.

    Attributes:
        decisions: sentences for `--verbose`.
    """

    def __init__(self, request: Request, recorder: GraphRecorder | None = None) -> None:
        self.decisions: list[str] = []
        self._request = request
        self._recorder = recorder
        self._chosen = ["values", "symmetry"]
        self._pending = list(ANALYSES)

    @cached_property
    def reduced(self) -> "ReducedSearch":
        """The reductions, which a small check does not import."""
        from dscheck.engines.reduced_search import ReducedSearch

        return ReducedSearch(self._request)

    def breadth_first(self, reduce: str) -> Exploration:
        """Search breadth-first with the reductions that `--reduce` selects."""
        return self.run() if reduce == "auto" else self._search_with(reductions_in(reduce))

    def guided(self, reduce: str) -> Exploration:
        """Run guided search alone. Partial-order reduction is omitted, because it searches again after a violation."""
        if reduce == "auto":
            return self.reduced.run(self._request, self._chosen, MIN_PERMUTATIONS)[0]
        return self._search_with([name for name in reductions_in(reduce) if name != "order"])

    def _search_with(self, wanted: Sequence[str]) -> Exploration:
        if not wanted:
            return run_search(self._request)
        result, refusals = self.reduced.run(self._request, wanted)
        return with_notes(result, *(f"reduction `{name}` was not applied: {why}" for name, why in refusals.items()))

    def run(self) -> Exploration:
        """Carry out the plan."""
        request = self._request
        result = None
        if request.options.checkpoint is not None and (saved := self.reduced.saved_plan()):
            self._chosen = saved
            self._pending = [analysis for analysis in ANALYSES if analysis[0] not in saved]
        else:
            result, is_final = self._search_small()
            if is_final:
                return result
            self.decisions.append(f"restarting after {result.statistics.states:,} states to try reductions")
        try:
            while True:
                self._prepare(result)
                chosen = list(self._chosen)
                later, refusals = self.reduced.run(replace(request, pacer=self), chosen, MIN_PERMUTATIONS)
                result = later if later.end in FINISHED else merge(result, later)
                applied = ", ".join(name for name in chosen if name not in refusals) or "none"
                self.decisions.append(f"searched {later.statistics.states:,} states with reductions: {applied}")
                if later.engine != "native" and later.end is SearchEnd.MAX_MEMORY:  # the others have no pacer
                    self.at_full_memory()
                if chosen == self._chosen or later.end in {*FINISHED, SearchEnd.INTERRUPTED, SearchEnd.TIMEOUT}:
                    return result
        except KeyboardInterrupt as interrupt:
            if result is None:
                raise
            return replace(result, end=end_of(interrupt))

    def _search_small(self) -> tuple[Exploration, bool]:
        """Run step 1. Return its result, and whether that is final."""
        request = self._request
        max_states = request.limits.max_states
        has_liveness = any(checked.instances for checked in request.system.properties)  # no reduction preserves it
        is_byzantine = any(variable.role == "honest" for variable in request.system.variables)
        has_bounds = any(checked.limit is not None for checked in request.system.properties)
        has_default_options = request.engine in {"auto", "native"} and request.options == NativeOptions()
        small = SMALL
        if self._recorder is not None and has_default_options and not (is_byzantine or has_bounds):
            request = replace(request, options=NativeOptions(workers=1), recorder=self._recorder)
            small = SMALL_IF_RECORDED if max_states is None else min(SMALL_IF_RECORDED, max_states)
        is_only_search = has_liveness or (max_states is not None and max_states <= SMALL)
        if not is_only_search:
            request = replace(request, limits=replace(request.limits, max_states=small))
        if is_byzantine:
            result, _ = self.reduced.run(request, ["symmetry"], MIN_BYZANTINE_PERMUTATIONS)
        else:
            result = run_search(request)
        is_too_large = result.end in {SearchEnd.MAX_STATES, SearchEnd.MAX_MEMORY} and result.statistics.states > 0
        return result, is_only_search or not is_too_large

    def _prepare(self, result: Exploration | None) -> None:
        """Get ready for a restart after `result`."""
        if result is None:
            return
        guide = self._request.guide
        if (guide and guide.has_found) or any(violation.kind != "release" for violation in result.violations.values()):
            # The shortest counterexample needs all interleavings anyway.
            self._pending = [analysis for analysis in self._pending if analysis[0] != "order"]
        if result.engine != "native" and self._pending:  # a search in Python is slower than the first analysis
            with self.reduced.showing_progress():
                self._analyse_next(self._request.remaining_limits())
        self.reduced.save_plan(self._chosen)

    def between_levels(self, levels: Iterator[Level], poll: Callable[[], None]) -> bool:
        """See `Pacer`. These are steps 3 and 4."""
        credit = _Credit(
            levels, poll, SYMMETRIC_TRANSITIONS_PER_TRY if self.reduced.is_symmetric else TRANSITIONS_PER_TRY
        )
        try:
            while self._pending:
                credit.spend(SETUP_TRIES, 0)
                with listening(credit.spend):  # `poll` watches the memory
                    if self._analyse_next(replace(self._request.remaining_limits(), max_memory=sys.maxsize)):
                        return True
        except _SearchEnded:
            pass
        return False

    def at_full_memory(self) -> bool:
        """See `Pacer`. This is step 5."""
        self.decisions.append("the memory is full, so the remaining analyses run to their end")
        succeeded = False
        with self.reduced.showing_progress():
            while self._pending:
                succeeded |= self._analyse_next(self._request.remaining_limits())
        return succeeded

    def _analyse_next(self, limits: Limits) -> bool:
        name, tries = self._pending[0]
        try:
            refusal = self.reduced.analyse(self._chosen, name, tries, limits)
        except OutOfMemory:
            refusal = "the analysis ran out of memory"
        del self._pending[0]
        if refusal:
            self.decisions.append(f"reduction `{name}` does not apply: {refusal}")
            return False
        self.decisions.append(f"reduction `{name}` applies, so the search restarts")
        self._chosen.append(name)
        self._pending = [analysis for analysis in self._pending if analysis[0] != name]
        self.reduced.abandon()
        return True


class _SearchEnded(Exception):
    """The search ended before it had paid for the analysis."""


class _Credit:
    """The tries that a search has earned. When they are used up, the search runs until it has earned more."""

    def __init__(self, levels: Iterator[Level], poll: Callable[[], None], transitions_per_try: int) -> None:
        self._levels = (level for level in levels if level.size >= MIN_PACED_LEVEL)
        self._poll = poll
        self._transitions_per_try = transitions_per_try
        self._largest_level = 0
        self._earned = 0
        self._spent = 0

    def spend(self, tries: int, foreseen: int) -> None:
        """See `effort.report_effort`."""
        self._spent += tries
        while self._earned < self._spent + foreseen:
            level = next(self._levels, None)
            if level is None:
                raise _SearchEnded
            if level.size > self._largest_level:  # shrinking levels mean that the end is near
                self._largest_level = level.size
                self._earned = level.transitions // self._transitions_per_try
        self._poll()
