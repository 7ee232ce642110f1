"""The list of a check's searches, which `--verbose` prints. It includes those whose results were discarded."""

from collections.abc import Sequence
from dataclasses import field, replace

from dscheck.base.limits import SearchEnd
from dscheck.base.record import record
from dscheck.model_checking.search.exploration import Exploration

_ENDS = {
    SearchEnd.EXHAUSTED: "complete",
    SearchEnd.FOUND: "stopped at a finding",
    SearchEnd.GUIDED: "found no counterexample",
    SearchEnd.CUTOFF: "stopped for the result of the other search",
    SearchEnd.MAX_STATES: "stopped at its limit on states",
    SearchEnd.MAX_DEPTH: "stopped at the limit on depth",
    SearchEnd.LONG_CHANNEL: "stopped at a long channel",
    SearchEnd.TIMEOUT: "timed out",
    SearchEnd.MAX_MEMORY: "ran out of memory",
    SearchEnd.FULL_DISK: "filled the disk",
    SearchEnd.INTERRUPTED: "interrupted",
}


@record
class SearchLog:
    """Describes the next search. All logs that derive from one another add to the same list, from any thread.

    Attributes:
        purposes: why the search runs, from the general to the particular.
        reductions: those that it applies.
        entries: the text of each search that has ended, by a key that identifies the search.
    """

    purposes: Sequence[str] = ()
    reductions: Sequence[str] = ()
    entries: dict[object, str] = field(default_factory=dict)

    def about(self, purpose: str) -> SearchLog:
        """Return the log for the searches with this more particular purpose."""
        return replace(self, purposes=(*self.purposes, purpose))

    def add(self, result: Exploration, key: object = None) -> None:
        """List a search. One that resumes an earlier search has the same `key`, and replaces its entry."""
        purpose = ", ".join(self.purposes) or "all properties"
        reductions = ", ".join(dict.fromkeys(self.reductions)) or "none"
        states = f"{result.statistics.states:,} {'state' if result.statistics.states == 1 else 'states'}"
        self.entries[key or object()] = f"{purpose}; reductions: {reductions}; {states}; {_ENDS[result.end]}"

    def add_proof(self, end: str) -> None:
        """List the proof from histories, which ran or was refused beside the searches."""
        self.entries[object()] = f"proof from histories; {end}"

    def notes(self) -> list[str]:
        """Return a note for each search. A single one needs none, because the report describes it."""
        if len(self.entries) < 2:
            return []
        return [f"search {number}: {text}" for number, text in enumerate(self.entries.values(), 1)]
