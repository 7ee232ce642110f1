"""When each recorded step may have happened, and until when each process has deadlines."""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterator, Mapping
from functools import cache
from math import inf
from typing import NamedTuple

from dscheck.base.time_units import UNITS
from dscheck.semantics.zones import Rows, limited
from dscheck.traces.account import Cause, Doubt
from dscheck.traces.causality.columns import columns_of
from dscheck.traces.causality.time_intervals import has_known_unit, truncations
from dscheck.traces.conformance.absences import fault_of
from dscheck.traces.conformance.grouping import GroupedSteps
from dscheck.traces.conformance.moves import Moves
from dscheck.traces.conformance.name_matching import match_silent_nodes
from dscheck.traces.conformance.step_order import Cut, StepOrder
from dscheck.traces.conformance.steps import Actor
from dscheck.traces.conformance.timed.intervals import NOW
from dscheck.traces.conformance.timed.settings import TimeSettings
from dscheck.traces.events.arrays import np
from dscheck.traces.events.event import LastLines, Trace
from dscheck.traces.events.packed_events import column_of, marks_of, times_of
from dscheck.traces.finding import Witness

ORIGIN = 0  # the zone variable of the first timestamp, in real time


class Window(NamedTuple):
    """The times at which a line may have been written, counted from the zone variable `origin` of its node's clock."""

    origin: int
    logged: int
    earliest: float
    latest: float

    def reached(self, zone: Rows) -> Rows | None:
        """Restrict a zone to the times from the start of the window on."""
        return limited(zone, self.origin, NOW, -self.earliest)


class LastLine(NamedTuple):
    """A line that shows its node alive after its last recorded step, or after the last before a crash."""

    actor: Actor
    witness: Witness
    window: Window


def doubt_about_timestamps(trace: Trace, grouped: GroupedSteps, settings: TimeSettings) -> Doubt | None:
    """Return why the timestamps of a trace cannot be compared with durations, if so."""
    is_dated = marks_of(trace.events, "time").tolist()
    if undated := [index for group in grouped.groups.values() for index in group if not is_dated[index]]:
        place = trace.events[min(undated)].place
        problem = f"--durations needs a timestamp on every event, but {place} has none."
        return Doubt(Cause.INCOMPLETE, problem, "Log the time of each line, or record `ts`.", place)
    # A header means nanoseconds by default. If it only forgot `ms`, the whole run seems shorter than the slack.
    is_by_header = trace.has_header and int(np.ptp(times_of(trace.events)[list(grouped.steps)])) > settings.slack
    if not (has_known_unit(trace) or settings.has_stated_unit or is_by_header):
        problem = "--durations needs the unit of the timestamps, which are plain numbers."
        return Doubt(Cause.ORDER, problem, "Pass --time-unit, or set `clock.unit` in the header.")
    if trace.header.drift_ppm:
        problem = "--durations does not support a drift of the timestamps (--drift-ppm)."
        return Doubt(Cause.SETUP, problem, "Omit it, and let --skew and --slack cover the errors of the clocks.")
    return None


class Timestamps:
    """The times of a trace, counted from its first timestamp.

    Attributes:
        windows: that of each recorded step, by its index.
        actors: the process of each node, including those that print no event.
        last_lines: in the order of their times.
        resolution: that of the coarsest timestamp.
    """

    def __init__(
        self, trace: Trace, grouped: GroupedSteps, order: StepOrder, moves: Moves, settings: TimeSettings
    ) -> None:
        unit = UNITS[trace.header.unit]
        self._trace = trace
        self._order = order
        self._moves = moves
        self._settings = settings
        self._skew = (trace.header.skew or 0) * unit
        self._nodes = column_of(trace.events, "node")
        self._times = [time * unit for time in times_of(trace.events).tolist()]
        self._errors = [(error or 0) * unit for error in column_of(trace.events, "time_error")]
        self._truncations = [step * unit for step in truncations(trace)[columns_of(trace).row].tolist()]
        self._first = min(self._times[index] for index in grouped.steps)
        self._origins: dict[str, int] = {}
        self.resolution: int = max(self._truncations)
        self.windows = {index: self._of_step(*group) for index, group in grouped.groups.items()}
        names = moves.matcher.names
        self.actors = {**names.actors, **match_silent_nodes(moves.steps.system, names, settings.last_lines)}
        self.last_lines = sorted(self._last_lines(grouped), key=lambda line: line.window.logged)
        self._logging = {*order.upcoming(order.start), *(line.actor for line in self.last_lines)}
        self._is_one_log = settings.is_finished or any(step.of_anyone for step in grouped.steps.values())
        self.horizon = cache(self._horizon)
        self.next_last_lines = cache(self._next_last_lines)
        self._alive = cache(self._with_lines_ahead)

    def initial_zone(self) -> Rows:
        """Return the zone of the origin, the unknown start of the run, and the origin of each clock that has a skew."""
        offsets: list[float] = [0, inf, *[self._skew] * len(self._origins)]
        return [
            [0 if row == column else one + other for column, other in enumerate(offsets)]
            for row, one in enumerate(offsets)
        ]

    def has_deadline(self, actor: Actor, cut: Cut, unread: frozenset[int], *, is_hidden: bool) -> bool:
        """Return whether a process must take a step in time, unless it has stopped.

        Args:
            unread: the positions in `last_lines` of the lines that are still ahead.
            is_hidden: the step needs no event.
        """
        alive = self._alive(cut, unread)
        return is_hidden or alive.get(actor, self._is_one_log and bool(alive))

    def may_have_stopped(self, actor: Actor, cut: Cut, unread: frozenset[int]) -> bool:
        """Return whether the lines of a process have ended. A server that logs nothing is taken to run on."""
        runs_on = self._is_one_log or actor not in self._logging
        return not self._alive(cut, unread).get(actor, runs_on)

    def _next_last_lines(self, cut: Cut, unread: frozenset[int]) -> Mapping[Actor, int]:
        """Return for some processes the position of a last line that precedes all their further steps."""
        steps = {self.actors[self._nodes[index]]: self.windows[index].logged for index in self._order.heads(cut)}
        lines = ((at, self.last_lines[at]) for at in sorted(unread, reverse=True))
        return {line.actor: at for at, line in lines if line.window.logged < steps.get(line.actor, inf)}

    def _with_lines_ahead(self, cut: Cut, unread: frozenset[int]) -> Mapping[Actor, bool]:
        """Return the processes that have further lines, and whether those show that they are still running."""
        alive = {}
        for actor, step in self._order.upcoming(cut).items():
            # `node 2 is down` is printed by whoever notices, some time after the crash.
            is_report = self._moves.habits.omits_crashes and fault_of(self._moves.steps.system, step) == "crash"
            alive[actor] = not is_report
        return alive | dict.fromkeys(self.next_last_lines(cut, unread), True)

    def _horizon(self, cut: Cut, unread: frozenset[int]) -> Mapping[int, float]:
        """Return for each origin the time by which another line must have been read."""
        windows = [self.windows[index] for index in self._order.heads(cut)]
        windows += [self.last_lines[at].window for at in unread]
        latest: dict[int, float] = {}
        for window in windows:
            latest[window.origin] = min(latest.get(window.origin, inf), window.latest)
        return latest

    def _window(self, node: str, time: int, truncation: int, error: int = 0) -> Window:
        origin = self._origins.setdefault(node, NOW + 1 + len(self._origins)) if self._skew else ORIGIN
        margin = error + (self._settings.slack + 1) // 2
        logged = time - self._first
        return Window(origin, logged, logged - margin, logged + truncation + margin)

    def _of_event(self, index: int) -> Window:
        return self._window(self._nodes[index], self._times[index], self._truncations[index], self._errors[index])

    def _of_step(self, first: int, *sends: int) -> Window:
        """A step has the time of its first event, but its messages cannot be sent after their delay has passed."""
        window = self._of_event(first)
        delay = self._settings.durations.delay
        if not sends or delay is None or delay.high is None:
            return window
        longest = delay.high * UNITS[self._settings.durations.unit] + self._settings.slack
        last_send = max(self._of_event(index).earliest for index in sends)
        return window._replace(earliest=max(window.earliest, last_send - longest))

    def _last_lines(self, grouped: GroupedSteps) -> Iterator[LastLine]:
        """Yield the lines that show a node alive for longer than its recorded steps do."""
        system = self._moves.steps.system
        printed = self._printed_last()
        steps: defaultdict[Actor, list[int]] = defaultdict(list)
        for index in sorted(grouped.steps, key=self._times.__getitem__):
            steps[grouped.steps[index].actor].append(index)
        error = max(self._errors)
        for node, actor in self.actors.items():
            own = steps[actor]
            lines: dict[int, LastLine] = {}  # the latest before each step
            for time, place in sorted(printed.get(node, ()), key=lambda line: line[0]):
                at = bisect_right(own, time, key=self._times.__getitem__)
                is_step = at > 0 and self._times[own[at - 1]] == time
                ends_life = at == len(own) or fault_of(system, grouped.steps[own[at]])
                if actor and ends_life and not is_step:
                    witness = Witness(place, f"{node} prints its last line")
                    lines[at] = LastLine(actor, witness, self._window(node, time, self.resolution, error))
            yield from lines.values()

    def _printed_last(self) -> LastLines:
        """Add the last event of each node, which need not be a step, to the last lines of the log."""
        is_dated = marks_of(self._trace.events, "time").tolist()
        by_time = sorted((at for at, dated in enumerate(is_dated) if dated), key=self._times.__getitem__)
        last_events = {self._nodes[index]: index for index in by_time}
        printed = dict(self._settings.last_lines)
        for node, index in last_events.items():
            printed[node] = [*printed.get(node, ()), (self._times[index], self._trace.events[index].place)]
        return printed
