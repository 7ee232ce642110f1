"""One guided search of a compiled system, in turns with the attempts to find a lasso."""

from contextlib import closing

from dscheck.base.limits import SearchEnd, end_of
from dscheck.host.memory import resident_bytes
from dscheck.model_checking.engines.merging import with_findings, with_notes
from dscheck.model_checking.engines.native.ffi import NO_LIMIT, ReportStruct
from dscheck.model_checking.engines.native.guided.binding import GuidedStatus
from dscheck.model_checking.engines.native.guided.search import GuidedSearch
from dscheck.model_checking.engines.native.job import SearchJob
from dscheck.model_checking.engines.native.supervisor import Supervisor
from dscheck.model_checking.engines.request import Guide
from dscheck.model_checking.engines.thresholds import (
    FIRST_GUIDED_ROUND,
    GUIDED_BYTES,
    GUIDED_STATES,
    MAX_DEEP_STATES,
    SMALL_TABLE_STATES,
)
from dscheck.model_checking.search.exploration import Exploration, PartialResults
from dscheck.model_checking.search.queries import decisive_cycles


def explore_guided(job: SearchJob, supervisor: Supervisor, guide: Guide) -> Exploration:
    """Run guided search until it finds a violation that `stop_at` accepts, runs out of states or reaches a limit."""
    limits = supervisor.limits
    guide.is_exhausted = False
    try:
        search = _new_search(job, supervisor, guide)
    except MemoryError:
        return job.exploration(SearchEnd.MAX_MEMORY, ReportStruct(), PartialResults(), supervisor)
    default_states = GUIDED_STATES if limits.timeout is None and guide.max_bytes is None else NO_LIMIT
    max_states = default_states if limits.max_states is None else limits.max_states
    lassos = PartialResults()
    with closing(search):
        if decisive_cycles(job.compiled.queries, job.request.stop_at):
            end = _advance_with_deep_runs(search, max_states, job, supervisor, guide, lassos)
        else:
            end = search.advance_within_limits(max_states, supervisor, guide)
        guide.halt = None  # It would keep the bytecode in memory.
        guide.is_exhausted = end is None and search.status is GuidedStatus.EXHAUSTED
        ends = {GuidedStatus.FOUND: SearchEnd.FOUND, GuidedStatus.NO_MEMORY: SearchEnd.MAX_MEMORY}
        if limits.max_states is not None:
            ends[GuidedStatus.RUNNING] = SearchEnd.MAX_STATES
        result = search.finish(end or ends.get(search.status, SearchEnd.GUIDED), supervisor)
    result = with_findings(result, job.exploration(SearchEnd.GUIDED, search.report(), lassos, supervisor))
    note = f"guided search with seed {guide.seed} stopped in round {search.totals.rounds}"
    return with_notes(result, f"{note}; a state is counted once in every round that reaches it")


def _new_search(job: SearchJob, supervisor: Supervisor, guide: Guide) -> GuidedSearch:
    stop_at = job.request.stop_at
    if guide.max_bytes is not None:
        return GuidedSearch(job, stop_at, guide.next_seed(), guide.max_bytes, small_table_states=SMALL_TABLE_STATES)
    available = max(0, supervisor.max_memory - resident_bytes())
    # A power of two keeps the rounds independent of small changes in the resident memory.
    return GuidedSearch(job, stop_at, guide.next_seed(), min(GUIDED_BYTES, 2 ** available.bit_length() // 2))


def _advance_with_deep_runs(
    search: GuidedSearch, states: int, job: SearchJob, supervisor: Supervisor, guide: Guide, lassos: PartialResults
) -> SearchEnd | None:
    """Advance a search in turns with attempts of growing size to find a lasso. Return what stopped it early."""
    from dscheck.model_checking.engines.native.guided.deep_runs import DeepRuns

    deep_runs = DeepRuns(job, supervisor, guide)
    size = FIRST_GUIDED_ROUND
    while search.is_running and search.totals.states < states:
        if end := search.advance_within_limits(min(states, search.totals.states + size), supervisor, guide):
            return end
        if search.is_running:
            try:
                deep_runs.attempt(min(size, states), lassos)
            except KeyboardInterrupt as interrupt:
                return end_of(interrupt)
        if lassos.violations:
            return SearchEnd.FOUND
        size = min(2 * size, MAX_DEEP_STATES)
    return None
