"""The description of one search, as the strategy passes it to an engine."""

import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Any, NamedTuple, Protocol

from dscheck.base.options import Limits, NativeOptions, SearchMode
from dscheck.base.progress import Observer
from dscheck.base.record import record
from dscheck.engines.precedence import Precedence
from dscheck.engines.ranking import is_ranked
from dscheck.engines.thresholds import SHORTEST_SECONDS, SHORTEST_STATES, TIMED_STATE_COST
from dscheck.engines.turns import Turn
from dscheck.engines.zone_merging import Confirmation, ZoneMerging
from dscheck.model.layout import State
from dscheck.model.system import System
from dscheck.search.exploration import Exploration
from dscheck.search.queries import Queries, queries_of

if TYPE_CHECKING:
    from dscheck.engines.native.bytecode.compiler import Compiled
    from dscheck.engines.native.library import NativeSearch
    from dscheck.engines.reductions.permutations import Symmetry


class Level(NamedTuple):
    """The next level of a search: its states, and an estimate of all transitions up to its end. It may have begun."""

    size: int
    transitions: int


class Pacer(Protocol):
    """Does other work beside the levels of a search. Both methods return whether to abandon the search.

    Attributes:
        needs_restart: whether one of them has returned True, so that no further pass should begin.
    """

    needs_restart: bool

    def between_levels(self, levels: Iterator[Level], poll: Callable[[], None], *, is_symmetric: bool) -> bool:
        """Take control of a search, which continues by itself afterwards.

        Args:
            levels: each `next` lets the search run until its next pause. The iterator ends with the search.
            poll: reports progress, and raises if a limit is reached. It should be called often.
            is_symmetric: whether the search permutes states, which makes its transitions slower.
        """

    def at_full_memory(self) -> bool:
        """Do the remaining work, before the search restarts in the compact store."""


class Guide:
    """The state of guided search across the restarts of one check.

    Attributes:
        is_alone: whether guided search currently runs instead of breadth-first search.
        is_exhausted: whether it has run alone and reached every state.
        has_found: whether it has decided the check.
        has_unread_run: whether it has a counterexample that the current breadth-first search will take when it ends.
        cutoff: the states of all breadth-first searches together at which they stop after that, if any.
        earlier_states: the states of those that have ended or are suspended, including attempted proofs.
        notes: sentences for the report.
    """

    def __init__(self, mode: SearchMode, system: System, limits: Limits, stop_at: Callable[[str], bool]) -> None:
        self.mode = mode
        self.is_alone = False
        self.is_exhausted = False
        self.has_found = False
        self.has_unread_run = False
        is_limited = limits.max_depth is not None or limits.max_states is not None
        states = SHORTEST_STATES if system.timing is None else SHORTEST_STATES // TIMED_STATE_COST
        self.cutoff = None if mode.needs_shortest or is_limited else states
        self.earlier_states = 0
        self.notes: list[str] = []
        self._system = system
        self._stop_at = stop_at
        self._searches = 0
        self._start_time = time.monotonic()
        self._cpu_start = time.process_time()

    @property
    def is_over(self) -> bool:
        """Whether the check has its counterexample, and no further search should look for a shorter one."""
        return self.has_found and self.is_past_cutoff(self.earlier_states)

    def is_past_cutoff(self, states: int) -> bool:
        """Return whether a check with so many states in all its searches has looked long enough for a shorter run."""
        if self.cutoff is None or states < self.cutoff:
            return False
        # Many threads use up CPU time quickly, and a busy machine uses up real time.
        return min(time.monotonic() - self._start_time, time.process_time() - self._cpu_start) >= SHORTEST_SECONDS

    def decisive_properties(self) -> set[str]:
        """Return the properties whose violation decides the check. Those that reductions add never do."""
        return set(filter(self._stop_at, queries_of(self._system).kinds))

    def refutes_reduction(self, result: Exploration) -> bool:
        """Return whether a property that a reduction has added fails, so that the reduction may discard the result."""
        added = result.kinds.keys() - queries_of(self._system).kinds.keys()
        return not added.isdisjoint({*result.violations, *result.unevaluated})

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


class GraphRecorder(Protocol):
    """Takes the state graph of a native search that has no reductions or bounds, one worker and the plain store."""

    def compile(self, system: System, queries: Queries, initial: Sequence[State]) -> "Compiled":
        """Compile the system so that the search records what is needed."""

    def keep(self, model: Any, search: "NativeSearch") -> None:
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
        merging: likewise. Other engines merge only equal zones, which is exact.
        confirmation: likewise.
        turn: likewise; None unless the search takes turns with another.
        is_abstract: whether the search is an attempt at a proof, which only the native engine makes.
        is_strict: whether a warning of vacuity would make the check unknown.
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
    merging: ZoneMerging = ZoneMerging.EQUAL
    confirmation: Confirmation | None = None
    turn: Turn | None = None
    is_abstract: bool = False
    is_strict: bool = False

    @property
    def has_plain_store(self) -> bool:
        """Whether the options select the native engine and let it begin in its plain store."""
        return self.engine in {"auto", "native"} and self.options.has_plain_store

    @property
    def only_proves(self) -> bool:
        """Whether the search has states that no run need reach, so that it reports no runs."""
        return self.is_abstract or self.merging is ZoneMerging.HULL or is_ranked(self.system)

    def saved_states(self) -> int:
        """Return about how many states the checkpoint of this search holds, or 0 if it has none."""
        if self.options.checkpoint is None:
            return 0
        from dscheck.engines.checkpoints import saved_states

        return saved_states(self.options.checkpoint)

    def limited_to(self, states: int | None) -> "Request":
        """Return the request with a further limit on states, if one is given. A checkpoint may already exceed it."""
        if states is None:
            return self
        states = max(states, self.saved_states())
        return replace(self, limits=replace(self.limits, max_states=min(states, self.limits.max_states or states)))

    def elapsed(self) -> float:
        """Return the seconds since the check began."""
        return time.monotonic() - self.start_time

    def remaining_limits(self) -> Limits:
        """Return the limits with the time that is left."""
        return self.limits.after(self.elapsed())
