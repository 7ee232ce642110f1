"""Progress reports that engines send to an observer during a search."""

from collections.abc import Callable
from dataclasses import KW_ONLY

from dscheck.base.record import record


@record
class Progress:
    """A snapshot of a running search.

    Attributes:
        states: Distinct states stored so far.
        transitions: Transitions explored so far.
        queue: States waiting to be expanded.
        depth: The breadth-first level being expanded.
        seconds: Wall-clock time since the check started.
        memory_bytes: Resident memory of the process.
        is_compact: Whether the compact state store is in use.
        is_analysing: Whether the search is waiting for the static analysis of a reduction.
        has_counterexample: Whether guided search has found one, so that only a shorter one is still sought.
        warning: Something that the user should be told now. It is sent only once.
        file: The path of the spec, filled in by the caller of the search.
        check: The name of the check, filled in likewise.
    """

    _: KW_ONLY
    states: int
    transitions: int
    queue: int
    depth: int
    seconds: float
    memory_bytes: int
    is_compact: bool = False
    is_analysing: bool = False
    has_counterexample: bool = False
    warning: str = ""
    file: str = ""
    check: str = ""


Observer = Callable[[Progress], None]


def quiet(progress: Progress) -> None:
    """Ignore a progress report. This is the default observer."""
