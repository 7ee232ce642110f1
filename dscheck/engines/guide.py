"""How guided and breadth-first search cooperate on one check.

Guided search contributes only counterexamples and witnesses. Every proof, and every claim that a counterexample is the
shortest, comes from breadth-first search.
"""

from collections.abc import Callable
from dataclasses import replace

from dscheck.engines.merging import FINISHED, merge, with_notes
from dscheck.limits import SearchEnd, end_of
from dscheck.model.system import System
from dscheck.options import Limits, SearchMode
from dscheck.search.exploration import Exploration
from dscheck.search.queries import queries_of

SHORTEST_STATES = 5_000_000  # how far breadth-first search looks for a shorter counterexample


class Guide:
    """The state of guided search across the restarts of one check.

    Attributes:
        is_alone: whether guided search currently runs instead of breadth-first search.
        is_exhausted: whether it has run alone and reached every state.
        has_found: whether it has decided the check.
        cutoff: the number of states at which breadth-first search stops after that, if any.
        notes: sentences for the report.
    """

    def __init__(self, mode: SearchMode, system: System, limits: Limits, stop_at: Callable[[str], bool]) -> None:
        self.mode = mode
        self.is_alone = False
        self.is_exhausted = False
        self.has_found = False
        is_limited = limits.max_depth is not None or limits.max_states is not None
        self.cutoff = None if mode.needs_shortest or is_limited else SHORTEST_STATES
        self.notes: list[str] = []
        self._system = system
        self._stop_at = stop_at
        self._searches = 0

    def decisive_properties(self) -> set[str]:
        """Return the properties whose violation decides the check. Those that reductions add never do."""
        return set(filter(self._stop_at, queries_of(self._system).kinds))

    def next_seed(self) -> int:
        """Return the seed of the next guided search, so that a restart does not repeat the previous one."""
        self._searches += 1
        return (self.mode.seed + (self._searches - 1) * 2**32) % 2**64

    def record_guided(self, result: Exploration) -> None:
        """Take note of a guided search whose findings are reported."""
        if names := sorted(self.decisive_properties() & result.violations.keys()):
            self.has_found = True
            effort = f"{result.statistics.states:,} states, with seed {self.mode.seed}"
            self.notes = [f"guided search found a counterexample to {', '.join(names)} after {effort}"]

    def run(self, guided: Callable[[], Exploration], breadth_first: Callable[[], Exploration]) -> Exploration:
        """Run the searches that the mode needs. Each function runs one kind of search with its reductions."""
        result = self._guided_first(guided, breadth_first) if self.mode.kind == "guided" else breadth_first()
        if self.has_found and self.cutoff and result.end is SearchEnd.MAX_STATES:
            if self.decisive_properties() & result.violations.keys():
                result = replace(result, end=SearchEnd.FOUND)
            else:  # The counterexample was discarded together with a reduction that turned out not to apply.
                self.cutoff = None
                self.notes = []
                result = breadth_first()
        if result.end in FINISHED and self.mode.kind == "auto" and not result.has_unproven_lengths:
            return result
        return with_notes(result, *self.notes)

    def _guided_first(self, guided: Callable[[], Exploration], breadth_first: Callable[[], Exploration]) -> Exploration:
        self.is_alone = True
        result = guided()
        self.is_alone = False
        if result.end in {SearchEnd.INTERRUPTED, SearchEnd.TIMEOUT} or not (self.has_found or self.is_exhausted):
            return result
        if self.is_exhausted:
            self.notes.append("guided search ran out of states, so breadth-first search decided the result")
        try:
            later = breadth_first()
        except KeyboardInterrupt as interrupt:
            return replace(result, end=end_of(interrupt))
        return later if later.end in FINISHED else with_findings(later, result)


def with_findings(breadth_first: Exploration, guided: Exploration) -> Exploration:
    """Add the counterexamples and witnesses of a guided search to an unfinished breadth-first search."""
    return replace(merge(guided, breadth_first), statistics=breadth_first.statistics, notes=breadth_first.notes)
