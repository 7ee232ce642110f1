"""When each recorded step may have happened, and until when each process has deadlines."""

from collections.abc import Mapping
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
from dscheck.traces.conformance.step_order import Cut, StepOrder
from dscheck.traces.conformance.steps import Actor
from dscheck.traces.conformance.timed.intervals import NOW
from dscheck.traces.conformance.timed.settings import TimeSettings
from dscheck.traces.events.arrays import np
from dscheck.traces.events.event import Trace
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
    """A line that shows its node alive after its last recorded step."""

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
        self.last_lines = sorted(self._last_lines(), key=lambda line: line.window.logged)
        self._logging = {*order.upcoming(order.start), *(line.actor for line in self.last_lines)}
        self._is_one_log = settings.is_finished or any(step.of_anyone for step in grouped.steps.values())
        self.horizon = cache(self._horizon)
        self._alive = cache(self._with_lines_ahead)

    def initial_zone(self) -> Rows:
        """Return the zone of the origin, the unknown start of the run, and the origin of each clock that has a skew."""
        offsets: list[float] = [0, inf, *[self._skew] * len(self._origins)]
        return [
            [0 if row == column else one + other for column, other in enumerate(offsets)]
            for row, one in enumerate(offsets)
        ]

    def has_deadline(self, actor: Actor, cut: Cut, unread: frozenset[int], *, is_hidden: bool) -> bool:
        """Return whether a process must take a step in time.

        Args:
            unread: the positions in `last_lines` of the lines that are still ahead.
            is_hidden: the step needs no event.
        """
        alive = self._alive(cut, unread)
        if actor in alive:
            return alive[actor]
        if self._is_one_log:
            return is_hidden or bool(alive)
        return is_hidden and actor not in self._logging  # A server that logs nothing is never known to have stopped.

    def _with_lines_ahead(self, cut: Cut, unread: frozenset[int]) -> Mapping[Actor, bool]:
        """Return the processes that have further lines, and whether those show that they are still running."""
        alive = dict.fromkeys((self.last_lines[at].actor for at in unread), True)
        for actor, step in self._order.upcoming(cut).items():
            # `node 2 is down` is printed by whoever notices, some time after the crash.
            is_report = self._moves.habits.omits_crashes and fault_of(self._moves.steps.system, step) == "crash"
            alive[actor] = not is_report
        return alive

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

    def _last_lines(self) -> list[LastLine]:
        is_dated = marks_of(self._trace.events, "time").tolist()
        by_time = sorted((at for at, dated in enumerate(is_dated) if dated), key=self._times.__getitem__)
        last_events = {self._nodes[index]: index for index in by_time}
        last_steps = {self._nodes[index]: self._times[index] for index in by_time if index in self.windows}
        error = max(self._errors)
        lines = []
        for node, actor in self._moves.matcher.names.actors.items():
            candidates = [self._settings.last_lines[node]] if node in self._settings.last_lines else []
            if node in last_events:
                candidates.append((self._times[last_events[node]], self._trace.events[last_events[node]].place))
            if actor and candidates:
                time, place = max(candidates, key=lambda line: line[0])
                if time > last_steps.get(node, -inf):
                    witness = Witness(place, f"{node} prints its last line")
                    lines.append(LastLine(actor, witness, self._window(node, time, self.resolution, error)))
        return lines
