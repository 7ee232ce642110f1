"""Execution of a scenario under one schedule."""

from collections import Counter
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from hashlib import sha256
from inspect import iscoroutine
from traceback import walk_tb

from dscheck.asyncio_simulation.cluster import Choice, Choose, Cluster, ConditionFailed, SimulatedWorld
from dscheck.asyncio_simulation.event_log import EventLog, Record
from dscheck.asyncio_simulation.isolation import Escape, activated, is_user_code
from dscheck.asyncio_simulation.journal import Entry, Journal
from dscheck.asyncio_simulation.limits import RunLimits
from dscheck.asyncio_simulation.output import Output, release
from dscheck.asyncio_simulation.scheduler import Scheduler
from dscheck.asyncio_simulation.trace_checks import TraceChecks
from dscheck.asyncio_simulation.watchdog import Watchdog
from dscheck.host.failed_assertions import AssertionWatch
from dscheck.record import record

Point = tuple[Choice, int]  # a default choice, and how often it has been the default so far

_CAUSES_OF_DIVERGENCE = (
    "look for state that outlives a run (globals, files), "
    "an import during the run, an unseeded random.Random(), or a set of objects that are hashed by address"
)


@record
class Schedule:
    """Everything that determines a run: the seed of its random numbers and its deviations from the default.

    Attributes:
        shared_origin: whether the monotonic clocks of all hosts start at zero.
        early_timers: whether a timer may fire a rounding error early, sets of tasks have the same order for every seed,
            the scheduler and the executors offer fewer options, `localhost` is the same address as `node.ip`, host
            names are real, the wall clock is not rounded, and no descriptor is reused. Only saved schedules that lack
            the field need it.
    """

    seed: int
    deviations: tuple[tuple[Point, Choice], ...] = ()
    shared_origin: bool = False
    early_timers: bool = False


@record
class Run:
    """A finished run.

    Attributes:
        schedule: the deviations that were actually taken.
        open_points: the points after the last deviation, with their options.
        digest: a hash of its options, events and payloads.
        quiescent: whether it ended because nothing was left to do.
        traffic: the kinds of socket operation that happened, as in `EventLog`.
        caveats: what it relied on that is not simulated.
        doubt: as in `EventLog`.
        logged: identifies the exceptions that nodes have caught and logged.
        unfinished: the nodes whose `main` has not returned, each with the line at which it waits.
        nodes: the names of all nodes, including those that were added during the run.
        servers: the nodes that were declared as servers.
        can_crash: whether any node was added with `restart=True`.
        may_have_lost_exception: whether a node may have crashed with an exception that could still have failed the run.
        mixes_origins: whether several hosts have read monotonic clocks that have different origins.
        interleaving: a hash of its options and choices, which does not depend on its random numbers.
        journal: its actions, for the comparison with a repetition.
        divergence: where it first differed from the run that it was compared with.
        output: what it wrote to the console.
        failure: identifies the failure independently of the values involved.
        error: the exception that failed the run, if any.
        unknown: why the run has no verdict.
    """

    schedule: Schedule
    open_points: list[tuple[Point, list[Choice]]]
    records: list[Record]
    digest: str
    quiescent: bool
    traffic: frozenset[str]
    caveats: frozenset[str]
    doubt: str | None
    logged: frozenset[str]
    unfinished: dict[str, str]
    nodes: frozenset[str]
    servers: frozenset[str]
    can_crash: bool
    may_have_lost_exception: bool
    mixes_origins: bool
    interleaving: int
    journal: list[Entry]
    divergence: str | None
    output: Output
    failure: str | None = None
    error: BaseException | None = None
    unknown: str | None = None

    @property
    def passed(self) -> bool:
        """Whether the run has a verdict and did not fail."""
        return self.failure is None and self.unknown is None


class _Chooser:
    """Follows a schedule or a policy, and records the deviations."""

    def __init__(self, schedule: Schedule, policy: Choose | None) -> None:
        self.deviations: list[tuple[Point, Choice]] = []
        self.open_points: list[tuple[Point, list[Choice]]] = []
        self.history: list[list[Choice]] = []
        self._planned = dict(schedule.deviations)
        self._policy = policy
        self._visits: Counter[Choice] = Counter()

    def choose(self, options: list[Choice]) -> Choice:
        default = options[0]
        self._visits[default] += 1
        self.history.append(options)
        if len(options) == 1:
            return default
        point = (default, self._visits[default])
        choice = self._planned.get(point, default) if self._policy is None else self._policy(options)
        if choice not in options[1:]:
            self.open_points.append((point, options))
            return default
        self.deviations.append((point, choice))
        self.open_points.clear()
        return choice


@record
class Runner:
    """Runs a scenario and checks its trace. The replacements of `patches` must be installed.

    Attributes:
        ignored_modules: the modules whose discarded assertions do not fail a run.
        thread_calls: the nodes whose loops another thread has called. It may do so after their run has ended.
    """

    scenario: Callable[[SimulatedWorld], object]
    limits: RunLimits
    checks: TraceChecks
    ignored_modules: tuple[str, ...]
    watchdog: Watchdog
    thread_calls: set[str]

    def run(self, schedule: Schedule, policy: Choose | None = None, *, earlier: Run | None = None) -> Run:
        """Execute a schedule, skipping impossible deviations, or let `policy` make the choices.

        With `earlier`, the result says where it first differs from that run.
        """
        run = self._run_once(schedule, policy, earlier)
        if run.passed and run.mixes_origins:
            # Distant origins also hide bugs: intervals that a test measures on two hosts can then never overlap.
            shared = self.run_with_shared_origin(run)
            if not shared.passed:
                return shared
            caveats, logged = run.caveats | shared.caveats, run.logged | shared.logged
            doubt, lost = run.doubt or shared.doubt, run.may_have_lost_exception or shared.may_have_lost_exception
            return replace(run, doubt=doubt, caveats=caveats, logged=logged, may_have_lost_exception=lost)
        return run

    def run_with_shared_origin(self, run: Run) -> Run:
        """Repeat a run with one monotonic origin for all hosts, as containers on one machine have."""
        return self._run_once(replace(run.schedule, shared_origin=True), None, None)

    def _run_once(self, schedule: Schedule, policy: Choose | None, earlier: Run | None) -> Run:
        run, needs_shared_origin = self._checked_run(schedule, policy, earlier)
        if not needs_shared_origin:
            return run
        # Replay the recorded choices, because sampling again could miss the failure that this run found.
        same = schedule if policy is None else run.schedule
        shared, _ = self._checked_run(replace(same, shared_origin=True), None, earlier)
        if shared.passed and not run.passed:  # Blame the origins only if it fails whenever they differ.
            again, _ = self._checked_run(same, None, run)
            if again.passed:
                return _not_repeatable(run, replace(again, unknown=run.unknown))
        return shared

    def _checked_run(self, schedule: Schedule, policy: Choose | None, earlier: Run | None) -> tuple[Run, bool]:
        """Execute a schedule and check its trace. Also return whether it must be repeated with a shared origin."""
        chooser = _Chooser(schedule, policy)
        journal = Journal(None if earlier is None else earlier.journal)
        log = EventLog(journal, self.checks.snapshots, needs_messages=self.checks.has_spec)
        watch = AssertionWatch(self.ignored_modules)
        cluster = Cluster(
            self.limits,
            chooser.choose,
            schedule.seed,
            log,
            self.thread_calls,
            watch,
            early_timers=schedule.early_timers,
        )
        try:
            run = self._execute(cluster, chooser, schedule)
        except BaseException:  # Includes Ctrl-C, so that the captured output is not lost.
            release(cluster.output)
            raise
        if self.thread_calls and run.unknown is None:
            run = replace(run, unknown=f"another thread called into the event loop of {min(self.thread_calls)}")
        if run.unknown is not None:
            run = replace(run, failure=None, error=None)
        elif run.failure is None:
            has_conditions = bool(cluster.invariants or cluster.final_conditions)
            verdict = self.checks.check(run.records, has_conditions=has_conditions)
            run = replace(run, failure=verdict.failure, unknown=verdict.unknown)
        # A time that no host has read is comparable with the nodes' times only if they all have one origin.
        return run, cluster.reads_global_clock and len(cluster.running) > 1 and not schedule.shared_origin

    def _execute(self, cluster: Cluster, chooser: _Chooser, schedule: Schedule) -> Run:
        scheduler = Scheduler(cluster, self.watchdog)
        log = cluster.log
        with activated(cluster, schedule.seed):
            try:
                self._declare(cluster)
                if not schedule.shared_origin:
                    cluster.separate_origins()
                error = _error_of(scheduler.run)
                # Cleaning up is not part of the run, so everything is copied before it.
                outcome = (chooser.history, log.digested, cluster.network.now, log.payloads.digest())
                readers = sum(host.has_read_monotonic for host in cluster.network.hosts.values())
                return Run(
                    schedule=replace(schedule, deviations=tuple(chooser.deviations)),
                    open_points=chooser.open_points,
                    records=log.records.copy(),
                    digest=sha256(repr(outcome).encode()).hexdigest(),
                    quiescent=scheduler.is_quiescent(),
                    traffic=frozenset(log.traffic),
                    caveats=frozenset(log.caveats),
                    doubt=log.doubt,
                    logged=frozenset(map(_signature, cluster.assertions.logged)),
                    unfinished=cluster.unfinished(),
                    nodes=frozenset(cluster.running),
                    servers=frozenset(name for name, node in cluster.running.items() if node.program.server),
                    can_crash=any(node.program.restart for node in cluster.running.values()),
                    may_have_lost_exception=cluster.may_have_lost_exception(),
                    mixes_origins=not schedule.shared_origin and readers > 1,
                    interleaving=hash((*map(tuple, chooser.history), *chooser.deviations)),
                    journal=log.journal.close(),
                    divergence=log.journal.divergence,
                    output=cluster.output.copy(),
                    failure=None if error is None else _signature(error),
                    error=error,
                    unknown=cluster.unknown or self.watchdog.reason,
                )
            finally:
                with suppress(Escape):
                    self.watchdog.run_step(cluster.dispose)

    def run_extension(self, parent: Run, deviation: tuple[Point, Choice]) -> Run:
        """Execute the schedule of a run with one more deviation, which that run has shown to be possible."""
        schedule = replace(parent.schedule, deviations=(*parent.schedule.deviations, deviation))
        run = self.run(schedule, earlier=parent)
        if run.schedule.shared_origin != schedule.shared_origin:  # With other clocks it may have other choices.
            return run
        return run if run.schedule.deviations == schedule.deviations else _not_repeatable(parent, run)

    def confirm(self, run: Run) -> Run:
        """Repeat a run. The result is unknown if the repetition differs."""
        if run.unknown is not None:
            return run
        again = self.run(run.schedule, earlier=run)
        return again if (again.digest, again.failure) == (run.digest, run.failure) else _not_repeatable(run, again)

    def _declare(self, cluster: Cluster) -> None:
        world = SimulatedWorld(cluster)
        try:
            result = self.scenario(world)
        except Escape:
            return
        if iscoroutine(result):
            result.close()
            raise TypeError("a scenario must be a plain function; pass async functions to world.node()")
        if not cluster.running:
            raise ValueError("the scenario has no nodes; add one with world.node()")
        cluster.log.describe = world.describe
        cluster.log.frame = world.frame


def _not_repeatable(first: Run, second: Run) -> Run:
    lines = ["the same schedule gave two different runs", *filter(None, [second.divergence])]
    if first.failure != second.failure:
        lines.append(
            f"the first ended with {first.failure or 'no failure'}, the second with {second.failure or 'none'}"
        )
    reason = "\n".join((*lines, _CAUSES_OF_DIVERGENCE))
    return replace(second, failure=None, error=None, unknown=second.unknown or reason)


def _error_of(function: Callable[[], None]) -> BaseException | None:
    try:
        function()
    except (KeyboardInterrupt, MemoryError):
        raise
    except BaseException as error:  # noqa: BLE001 - includes `pytest.fail`, `sys.exit` and a cancelled main task
        return error
    return None


def _signature(error: BaseException) -> str:
    if isinstance(error, ConditionFailed):
        return str(error)
    frames = [(frame, line) for frame, line in walk_tb(error.__traceback__) if is_user_code(frame)]
    if not frames:
        return type(error).__name__
    frame, line = frames[-1]
    return f"{type(error).__name__} at {frame.f_code.co_filename}:{line}"
