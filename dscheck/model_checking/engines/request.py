"""The description of one search, as the strategy passes it to an engine."""

import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import field, replace
from typing import TYPE_CHECKING, Any, NamedTuple, Protocol

from dscheck.base.limits import LimitReached, SearchEnd
from dscheck.base.options import Limits, NativeOptions
from dscheck.base.progress import Observer
from dscheck.base.record import mutable, record
from dscheck.model_checking.engines.precedence import Precedence
from dscheck.model_checking.engines.ranking import is_ranked
from dscheck.model_checking.engines.search_log import SearchLog
from dscheck.model_checking.engines.thresholds import MANY_SYMMETRIC_PROCESSES, SLOWDOWN_BY_SYMMETRY
from dscheck.model_checking.engines.turns import Turn
from dscheck.model_checking.engines.witness_source import WitnessSource
from dscheck.model_checking.engines.zone_merging import Confirmation, ZoneMerging
from dscheck.model_checking.model.layout import State
from dscheck.model_checking.model.system import System
from dscheck.model_checking.search.queries import Queries

if TYPE_CHECKING:
    from dscheck.model_checking.engines.native.bytecode.compiler import Compiled
    from dscheck.model_checking.engines.native.library import NativeSearch
    from dscheck.model_checking.engines.reductions.permutations import Symmetry

Watch = Callable[[], SearchEnd | None]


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


@mutable
class Guide:
    """Makes the native engine run guided search instead of breadth-first search, and receives what only that reports.

    Attributes:
        seed: that of the first search.
        max_bytes: the memory of a search beside another. None if it runs alone, and may take what is free.
        is_exhausted: whether the latest search has reached every state.
        reached: the `reachable` properties for which it has a witness so far.
        helper_seconds: the CPU time of the threads that have worked for the searching thread.
        halt: ends the step that the runtime is computing, however long that is. Any thread may call it.
    """

    seed: int
    max_bytes: int | None = None
    is_exhausted: bool = False
    reached: frozenset[str] = frozenset()
    helper_seconds: float = 0.0
    halt: Callable[[], None] | None = None
    _searches: int = 0

    def next_seed(self) -> int:
        """Return the seed of the next search, so that it does not repeat the previous one."""
        self._searches += 1
        return (self.seed + (self._searches - 1) * 2**32) % 2**64

    @contextmanager
    def waiting_for_helper(self) -> Iterator[None]:
        """Add the time of a thread that works during the block, and whose own clock cannot be read."""
        real_start = time.monotonic()
        others_start = time.process_time() - time.thread_time()
        try:
            yield
        finally:
            others = time.process_time() - time.thread_time() - others_start
            self.helper_seconds += max(0.0, min(others, time.monotonic() - real_start))  # Each is an upper bound.


@mutable
class Work:
    """What the searches of a check have done so far. All requests that derive from one another share it."""

    transitions: int = 0


class GraphRecorder(Protocol):
    """Takes the state graph of a native search that has no reductions or bounds, one worker and the plain store."""

    def compile(self, system: System, queries: Queries, initial: Sequence[State]) -> Compiled:
        """Compile the system so that the search records what is needed."""

    def keep(self, model: Any, search: NativeSearch) -> None:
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
        guide: likewise; None for breadth-first search.
        recorder: likewise; None if nobody needs the state graph afterwards.
        merging: likewise. Other engines merge only equal zones, which is exact.
        confirmation: likewise.
        turn: likewise; None unless the search takes turns with another.
        is_abstract: whether the search is an attempt at a proof, which only the native engine makes.
        has_guesses: whether the system rests on guesses, which are corrected from the step that refutes them.
        is_budget: whether the limit on states is the strategy's alone, which then decides how to continue.
        keeps_cut_level: whether the findings of the level that a budget cuts count, although they depend on timing.
        is_strict: whether a warning of vacuity would make the check unknown.
        needs_shortest: whether a counterexample is worth a search with fewer reductions, which may find a shorter one.
        watch: a further limit, which is polled often, also during analyses. It may wait, or return a reason to stop.
        log: lists the search when it has ended; None if nobody reads that.
        work: decides when further threads join.
        witnesses: None unless the search is part of the breadth-first lane of a check.
        may_lose_runs: whether a violation is only a guide, which the caller replays and may drop. Symmetry then
            applies even if a permuted run may not be found again, or a failure may depend on the order of processes.
    """

    system: System
    engine: str
    limits: Limits
    stop_at: Callable[[str], bool]
    observer: Observer | None
    options: NativeOptions
    start_time: float
    symmetry: Symmetry | None = None
    precedences: Sequence[Precedence] = ()
    pacer: Pacer | None = None
    guide: Guide | None = None
    recorder: GraphRecorder | None = None
    merging: ZoneMerging = ZoneMerging.EQUAL
    confirmation: Confirmation | None = None
    turn: Turn | None = None
    is_abstract: bool = False
    has_guesses: bool = False
    is_budget: bool = False
    keeps_cut_level: bool = False
    is_strict: bool = False
    needs_shortest: bool = True
    watch: Watch | None = None
    log: SearchLog | None = None
    work: Work = field(default_factory=Work)
    witnesses: WitnessSource | None = None
    may_lose_runs: bool = False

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
        from dscheck.model_checking.engines.checkpoints import saved_states

        return saved_states(self.options.checkpoint)

    def limited_to(self, states: int | None, *, keeps_cut_level: bool = False) -> Request:
        """Return the request with a further limit on states, if one is given. A checkpoint may already exceed it."""
        if states is None:
            return self
        states = max(states, self.saved_states())
        limits = replace(self.limits, max_states=min(states, self.limits.max_states or states))
        is_budget = self.is_budget or self.limits.max_states is None
        return replace(self, limits=limits, is_budget=is_budget, keeps_cut_level=keeps_cut_level)

    def for_purpose(self, purpose: str) -> Request:
        """Return the request whose searches are listed under this purpose."""
        return replace(self, log=self.log and self.log.about(purpose))

    def poll_watch(self) -> None:
        """Raise `LimitReached` if `watch` has a reason to stop."""
        if self.watch is not None and (end := self.watch()):
            raise LimitReached(end)

    def elapsed(self) -> float:
        """Return the seconds since the check began."""
        return time.monotonic() - self.start_time

    def remaining_limits(self) -> Limits:
        """Return the limits with the time that is left."""
        return self.limits.after(self.elapsed())


def slowdown_by_symmetry(system: System) -> int:
    """Return how many times longer than usual it takes to find the canonical representative of a state."""
    if any(system.processes[name] >= MANY_SYMMETRIC_PROCESSES for name in system.symmetric):
        return SLOWDOWN_BY_SYMMETRY
    return 1
