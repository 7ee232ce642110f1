"""Running the searches that a set of reductions needs, on any engine and in any store."""

import time
from collections.abc import Collection, Sequence
from contextlib import AbstractContextManager, suppress
from dataclasses import replace
from functools import partial
from typing import NoReturn

from dscheck.diagnostics import Refused
from dscheck.engines.effort import listening
from dscheck.engines.merging import FINISHED, not_searched
from dscheck.engines.precedence import Precedence
from dscheck.engines.reductions.partial_order_passes import StopAt
from dscheck.engines.reductions.permutations import Symmetry
from dscheck.engines.reductions.registry import Analyses, Reducing
from dscheck.engines.reductions.symmetry import with_canonical_byzantine
from dscheck.engines.registry import run_search
from dscheck.engines.request import Request
from dscheck.host.memory import resident_bytes
from dscheck.limits import SearchEnd, end_of, guarded
from dscheck.model.system import System
from dscheck.options import Limits
from dscheck.progress import Progress
from dscheck.search.exploration import Exploration

_REPORT_INTERVAL = 0.2  # seconds


class _Analysed(Exception):
    """All analyses are done, and the first search would begin."""


class ReducedSearch:
    """The reduced searches of one check. They share the results of the analyses.

    Attributes:
        is_symmetric: whether the current search uses symmetry reduction.
    """

    def __init__(self, request: Request) -> None:
        self.is_symmetric = False
        self._request = request
        self._analyses = Analyses()
        self._results: list[Exploration] = []  # of the current run
        self._end: SearchEnd | None = None  # why no further search of the current run may begin
        self._reported = time.monotonic()

    def run(
        self, request: Request, wanted: Collection[str], min_permutations: int | None = None
    ) -> tuple[Exploration, dict[str, Refused]]:
        """Explore with those `wanted` reductions that apply. Return the result, and why the others do not.

        Args:
            request: the search without reductions.
            wanted: names from `options.REDUCTIONS`.
            min_permutations: with fewer, symmetry only fixes which processes are Byzantine. None: no minimum.
        """
        self._results = []
        self._end = None
        search = partial(self._search, request, min_permutations is not None)
        reducing = Reducing(wanted, search, request.remaining_limits, self._analyses, orders=min_permutations or 2)
        with self.showing_progress():
            result = reducing.explore(request.system)
        if result.end not in FINISHED:
            largest = max((searched.statistics for searched in self._results), key=lambda counts: counts.states)
            result = replace(result, statistics=replace(largest, complete=False))
        return result, reducing.refusals

    def abandon(self) -> None:
        """Let the current run return what it has, without beginning another search."""
        self._end = SearchEnd.MAX_STATES

    def analyse(self, chosen: Collection[str], name: str, tries: int | None, limits: Limits) -> str:
        """Analyse whether a reduction applies on top of the `chosen` ones. Return why not, or an empty string."""

        def stop(*_: object, **__: object) -> NoReturn:
            raise _Analysed

        reducing = Reducing([*chosen, name], stop, lambda: limits, self._analyses, tries)
        with suppress(_Analysed):
            reducing.explore(self._request.system)
        return str(reducing.refusals.get(name, ""))

    def showing_progress(self) -> AbstractContextManager[None]:
        """Keep the progress line moving during the analyses inside the block."""
        return listening(lambda _tries, _foreseen: self._report_progress())

    def saved_plan(self) -> list[str]:
        """Return the reductions of the search in the checkpoint; none if it has not restarted."""
        from dscheck.engines.checkpoints import read_plan

        folder = self._request.options.checkpoint
        return [] if folder is None else read_plan(folder)

    def save_plan(self, chosen: Sequence[str]) -> None:
        """Record a restart in the checkpoint, if there is one."""
        if folder := self._request.options.checkpoint:
            from dscheck.engines.checkpoints import write_plan

            write_plan(folder, chosen)

    def _report_progress(self) -> None:
        observer = self._request.observer
        if observer is not None and time.monotonic() - self._reported >= _REPORT_INTERVAL:
            self._reported = time.monotonic()
            seconds = self._request.elapsed()
            observer(
                Progress(
                    states=0,
                    transitions=0,
                    queue=0,
                    depth=0,
                    seconds=seconds,
                    memory_bytes=resident_bytes(),
                    is_analysing=True,
                )
            )

    def _search(
        self,
        request: Request,
        fixes_byzantine: bool,
        system: System,
        alike: Sequence[str],
        first: Sequence[Precedence] = (),
        stop_at: StopAt | None = None,
    ) -> Exploration:
        request = replace(request, system=system, precedences=first, stop_at=stop_at or request.stop_at)
        if fixes_byzantine and not alike and not first:
            return with_canonical_byzantine(
                system, lambda fixed: self._search_unless_ended(replace(request, system=fixed), ())
            )
        return self._search_unless_ended(request, alike)

    def _search_unless_ended(self, request: Request, symmetric_sets: Sequence[str]) -> Exploration:
        """A search that cannot begin has a result too, so that the reductions still report what earlier ones found."""
        if self._end is None:
            try:
                return self._search_once(request, symmetric_sets)
            except KeyboardInterrupt as interrupt:
                if not self._results:
                    raise
                self._end = end_of(interrupt)
        return not_searched(request.system, self._results[-1], self._end)

    def _search_once(self, request: Request, symmetric_sets: Sequence[str]) -> Exploration:
        self.is_symmetric = bool(symmetric_sets)
        if symmetric_sets or request.precedences:
            with guarded(request.remaining_limits()):
                request = replace(request, symmetry=Symmetry(request.system, symmetric_sets))
        if request.options.checkpoint is not None and self._results:
            folder = request.options.checkpoint / f"search-{len(self._results) + 1}"
            request = replace(request, options=replace(request.options, checkpoint=folder))
        result = run_search(request)
        if request.precedences:  # The omitted interleavings may reach a violation in fewer steps.
            result = replace(result, depths={})
        self._results.append(result)
        if result.end in {SearchEnd.INTERRUPTED, SearchEnd.TIMEOUT}:
            self._end = result.end
        return result
