"""Decides between the plain reading of the logs and their `Excuses`.

A trace is accepted if the plain reading fits, and rejected only if it fails with every excuse. In between, it is
accepted if the logs support the excuses that it needs, and is unknown otherwise.
"""

from bisect import bisect_right
from collections.abc import Iterator
from dataclasses import replace
from functools import cached_property, partial
from itertools import pairwise
from math import inf
from shlex import quote
from typing import Any, NamedTuple

from dscheck.base.wording import listed
from dscheck.traces.account import Cause, Doubt
from dscheck.traces.conformance.timed.blame import Culprit, culprits
from dscheck.traces.conformance.timed.execution import Execution
from dscheck.traces.conformance.timed.intervals import NOW, Interval, Subject
from dscheck.traces.conformance.timed.measured import is_measured
from dscheck.traces.conformance.timed.search import Excuses, TimedExplanation, TimedSearch
from dscheck.traces.conformance.timed.strategy import Outcome, prompt_search, run_searches

_MAX_LISTED = 6
_SLOW_BOOT = Doubt(
    Cause.INCOMPLETE,
    "The durations fit only if a timer of `on start` begins long after its node's first line, or never.",
    "Declare a line that each node prints once it runs, or omit the lines of its boot.",
)
_EARLY_STOP = Doubt(
    Cause.INCOMPLETE,
    "The durations fit only if a node stopped some time before the line that reports its crash.",
    "If it did not, this is a bug. Otherwise log the kill when it happens, or let --slack cover the lag.",
)
_CUT = Doubt(
    Cause.INCOMPLETE,
    "The durations fit only if a node took steps before its log begins.",
    "Cut all logs at the same time, or pass --complete if none was cut.",
)


class Reading:
    """The searches of a trace with some excuses. Each runs when its result is first needed."""

    def __init__(self, search: TimedSearch, limit: int, plain: "Reading | None" = None) -> None:
        self._plain = plain
        self.search = search
        self._limit = limit

    @cached_property
    def _prompt(self) -> Outcome | None:
        return prompt_search(self.search, self._limit) if self.search.has_hidden_traffic else None

    @cached_property
    def outcome(self) -> Outcome:
        """The result of all searches."""
        if self._prompt and self._prompt.fits:
            return self._prompt
        return run_searches(self.search, self._limit, self._prompt)

    @property
    def fits(self) -> bool:
        """Whether an acceptable execution was found."""
        return self.outcome.fits

    @property
    def first_outcome(self) -> Outcome:
        """The result without trying all orders of hidden deliveries."""
        return self._prompt or self.outcome

    @cached_property
    def blamed(self) -> list[Culprit]:
        """The culprits. They must get past the line that is proved not to fit, which a search may not have reached."""
        outcome = self.outcome
        if outcome.matches:
            return []
        proved = outcome.frontier[0].progress
        searches = [outcome]
        if self._plain and self._plain.search.timestamps is self.search.timestamps:
            # With excuses, a leader may stop an hour before its kill, and the election would seem an hour late.
            plain = self._plain.first_outcome
            if plain.found.steps == proved:
                searches.insert(0, plain)
        for failed in searches:
            found = culprits(failed.search, failed.visited.by_progress)
            if passing := [one for one in found if one.execution.path[-1].progress > proved]:
                return passing
        return []


class Decision(NamedTuple):
    """The reading to report.

    Attributes:
        doubt: if the reading fails, an unsupported excuse with which the trace may fit.
    """

    reading: Reading
    doubt: Doubt | None = None


class Readings:
    """The readings of one trace, given the search of the plain one."""

    def __init__(self, search: TimedSearch, limit: int) -> None:
        self._limit = limit
        self._plain = Reading(search, limit)
        self._readings = {search.excuses: self._plain}

    def decide(self) -> Decision:
        """Return a fitting reading whose excuses are supported, or else the one that explains the failure."""
        plain = self._plain
        if plain.first_outcome.fits:
            return Decision(plain)
        widest = self._read(self._possible_excuses())
        if widest.fits:
            return self._with_supported_excuses(widest)
        if not widest.outcome.is_decided:
            return Decision(plain if plain.fits else widest)
        if not _may_be_cut(widest):
            return Decision(widest)
        cut = self._changed(widest, is_cut=True)
        if cut.fits or not cut.outcome.is_decided:
            return Decision(widest, _CUT)
        return Decision(max(widest, cut, key=lambda one: one.outcome.found.steps))

    def _read(self, excuses: Excuses) -> Reading:
        if excuses not in self._readings:
            self._readings[excuses] = Reading(self._plain.search.excused(excuses), self._limit, self._plain)
        return self._readings[excuses]

    def _changed(self, reading: Reading, **excuses: Any) -> Reading:
        return self._read(replace(reading.search.excuses, **excuses))

    def _possible_excuses(self) -> Excuses:
        search = self._plain.search
        boot = search.timestamps.boot
        timers = search.intervals.timers_of_on_start()
        slow = frozenset(one for one in timers if boot(one.owner, is_slow=True) != boot(one.owner, is_slow=False))
        return Excuses(slow, frozenset(search.timestamps.crash_reports), search.timestamps.writers.has_guesses)

    def _with_supported_excuses(self, widest: Reading) -> Decision:
        reading = self._changed(widest, ignores_guesses=False)
        if not reading.fits:
            return Decision(reading, _wrong_guess(reading.search))
        prompt_boot = self._changed(reading, slow_timers=frozenset())
        if prompt_boot.fits:
            return self._with_supported_stops(prompt_boot)
        reading, doubt = self._with_supported_stops(reading)
        if not reading.fits:
            return Decision(reading, doubt)
        reading = self._changed(reading, slow_timers=frozenset(_timers_shown_to_run(reading)))
        return Decision(reading, None if reading.fits else _SLOW_BOOT)

    def _with_supported_stops(self, fitting: Reading) -> Decision:
        """Let a node stop before a crash line if the trace otherwise fails before that line.

        If the others react before the report, it is evidently late. If they react too soon after it, nothing shows
        that. Each crash needs its own evidence.
        """
        timestamps = fitting.search.timestamps
        late: frozenset[int] = frozenset()
        while not (reading := self._changed(fitting, late_reports=late)).fits:
            ahead = _unreached_reports(reading.outcome) - late
            if not ahead or not reading.outcome.is_decided:
                return Decision(reading, _EARLY_STOP)
            late |= {min(ahead, key=lambda at: timestamps.windows[at].logged)}
        return Decision(reading)


def _unreached_reports(failed: Outcome) -> set[int]:
    """Return the crashes that are the next steps of their nodes, wherever a search has ended."""
    order = failed.search.untimed.step_order
    cuts = {state.read for state in failed.frontier}
    return set(failed.search.timestamps.crash_reports).intersection(*map(order.heads, cuts))


def _timers_shown_to_run(fitting: Reading) -> Iterator[Subject]:
    """Yield the slow timers that are measured by the next logged crash, so that their boot hides no late failover.

    If the probe is undecided, a timer must at least run in the execution that was found.
    """
    slow = fitting.search
    path = Execution(slow, fitting.outcome.frontier[0]).path
    timestamps = slow.timestamps
    windows = (*timestamps.windows.values(), *(line.window for line in timestamps.last_lines))
    times = sorted(window.logged for window in windows)
    crashes = [timestamps.windows[at].logged for at in timestamps.crashes]
    for timer in sorted(slow.excuses.slow_timers, key=lambda one: one.number):
        first = timestamps.first_lines.get(timer.owner)
        crash = min((time for time in crashes if first is None or time > first.logged), default=inf)
        lines = bisect_right(times, crash)
        is_shown = is_measured(slow, partial(_has_subject, timer), lines)
        if is_shown is None:
            is_shown = any(_has_begun(timer, state) for state in path if state.progress <= lines)
        if is_shown:
            yield timer


def _has_begun(timer: Subject, state: TimedExplanation) -> bool:
    """Return whether a timer runs since a restart, or beyond the line that dates its first run."""
    return any(
        not interval.is_of_on_start or state.zone[start][NOW] < 0
        for interval, start in state.running
        if interval.subject is timer
    )


def _has_subject(subject: Subject, interval: Interval) -> bool:
    return interval.subject is subject


def _may_be_cut(failed: Reading) -> bool:
    """Return whether a blamed interval began before the first line of the node that ends it too late."""
    if failed.search.settings.is_complete:
        return False
    for execution, span, _ in failed.blamed:
        first = failed.search.timestamps.first_lines.get(span.interval.subject.owner)
        if first is None or span.interval.relaxed != "high":
            continue
        earliest_start = -execution.path[span.start].zone[first.origin][NOW]
        if earliest_start < first.earliest and execution.times()[span.start] < first.earliest:
            return True
    return False


def _wrong_guess(search: TimedSearch) -> Doubt:
    guessed = search.timestamps.writers.guessed
    if not guessed:
        problem = "The durations fit only if another process prints the lines that are no events."
        return Doubt(Cause.AMBIGUOUS, problem, "Name the file after its node, or omit the lines of other processes.")
    problem = f"The durations fit only if the logs of {listed(guessed, _MAX_LISTED)} belong to no process of the spec."
    options = " ".join(f"--node {quote(f'{node}={search.system.process_name(*one)}')}" for node, one in guessed.items())
    return Doubt(Cause.AMBIGUOUS, problem, f"Pass {options}, or omit those logs.")


def excuses_in(execution: Execution) -> Iterator[str]:
    """Describe, in sentences, how an execution departs from the plain reading, and which writers it has guessed."""
    search = execution.search
    if slow := sorted({f"`{timer.name}`" for timer in search.excuses.slow_timers}):
        yield f"A slow boot is assumed: {listed(slow, _MAX_LISTED)} may start some time after a node's first line."
    for before, state in pairwise(execution.path):
        actor = search.timestamps.crash_reports.get(state.line)
        if actor in before.stopped:
            place = search.trace.events[state.line].place
            yield f"It is assumed that {execution.name(actor)} stopped some time before {place} reports its crash."
    for node in sorted(map(execution.name, execution.path[-1].stopped)):
        yield f"It is assumed that {node} stopped at some time after its last line; `action=crash` would date that."
    writers = search.timestamps.writers
    if pairs := [f"{node} is {search.system.process_name(*one)}" for node, one in writers.guessed.items()]:
        yield f"It is assumed that {listed(pairs, _MAX_LISTED)}; --node assigns logs without events."
    if writers.unassigned:
        names = listed(writers.unassigned, _MAX_LISTED)
        yield f"These logs belong to no process, so they set no deadlines: {names}; --node assigns them."
