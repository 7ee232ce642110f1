"""The description of one search, as the strategy passes it to an engine."""

import time
from collections.abc import Callable, Iterator, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple, Protocol

from dscheck.engines.guide import Guide
from dscheck.engines.precedence import Precedence
from dscheck.model.layout import State
from dscheck.model.system import System
from dscheck.options import Limits, NativeOptions
from dscheck.progress import Observer
from dscheck.record import record
from dscheck.search.queries import Queries

if TYPE_CHECKING:
    from dscheck.engines.native.bytecode.compiler import Compiled
    from dscheck.engines.native.library import Search
    from dscheck.engines.reductions.permutations import Symmetry

MIN_PACED_LEVEL = 1_000  # states; a search need not pause for a `Pacer` before smaller levels


class Level(NamedTuple):
    """A search that is paused before a level of `size` states, after `transitions` in total."""

    size: int
    transitions: int


class Pacer(Protocol):
    """Does other work between the levels of a search. Both methods return whether to abandon the search."""

    def between_levels(self, levels: Iterator[Level], poll: Callable[[], None]) -> bool:
        """Take control of a search, which continues by itself afterwards.

        Args:
            levels: each `next` lets the search run until its next pause. The iterator ends with the search.
            poll: reports progress, and raises if a limit is reached. It should be called often.
        """

    def at_full_memory(self) -> bool:
        """Do the remaining work, before the search restarts in the compact store."""


class GraphRecorder(Protocol):
    """Takes the state graph of a native search that has no reductions or bounds, one worker and the plain store."""

    def compile(self, system: System, queries: Queries, initial: Sequence[State]) -> "Compiled":
        """Compile the system so that the search records what is needed."""

    def keep(self, model: Any, search: "Search") -> None:
        """Take over a search that has explored every state, and its `NativeModel`."""


@record
class Request:
    """One search.

    Attributes:
        engine: the name of an engine, or `auto`.
        stop_at: whether a violation of the named property ends the search after its level.
        start_time: when the check began, by `time.monotonic`. The timeout counts from then.
        symmetry: the permutations for symmetry reduction.
        precedences: the tables for partial-order reduction.
        pacer: used by the native engine only.
        guide: likewise; None if there is no guided search.
        recorder: likewise; None if nobody needs the state graph afterwards.
    """

    system: System
    engine: str
    limits: Limits
    stop_at: Callable[[str], bool]
    observer: Observer | None
    options: NativeOptions
    start_time: float
    symmetry: "Symmetry | None" = None
    precedences: Sequence[Precedence] = ()
    pacer: Pacer | None = None
    guide: Guide | None = None
    recorder: GraphRecorder | None = None

    def elapsed(self) -> float:
        """Return the seconds since the check began."""
        return time.monotonic() - self.start_time

    def remaining_limits(self) -> Limits:
        """Return the limits with the time that is left."""
        return self.limits.after(self.elapsed())
