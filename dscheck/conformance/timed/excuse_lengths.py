"""How slow a boot, and how late the report of a crash, must be for a log to fit.

A longer excuse only adds executions, so bisection finds its least length. Each probe is a search with a small budget.
"""

from collections.abc import Callable
from functools import partial
from math import sqrt
from typing import NamedTuple

from dscheck.base.time_units import UNITS
from dscheck.conformance.timed.search import TimedSearch
from dscheck.conformance.timed.strategy import can_match, prompt_search, run_searches

MAX_ORDINARY = 60 * UNITS["s"]  # It does not scale with the timers: a JVM boots for seconds, whatever its heartbeat.
_PRECISION = 0.95  # the ratio of the bounds at which a bisection ends
_MAX_PROBES = 8
_MIN_PROBES = 2
_PROBED_LINES = 4_000  # by all probes that only refine a printed length

_Bounded = Callable[[int], TimedSearch]  # returns the search in which an excuse has at most some length


class Lengths(NamedTuple):
    """Lengths with which a log fits, in nanoseconds. That of an excuse which it does not use is 0."""

    boot: int
    lag: int


class Bracket(NamedTuple):
    """The least length of an excuse is in `low..high`. They are close, unless a probe was undecided."""

    low: int
    high: int
    is_decided: bool = True


def needed_lengths(fitting: TimedSearch, limit: int) -> Lengths:
    """Return about the least lengths of the excuses of a reading. They are both ordinary if that is possible."""
    excuses = fitting.excuses
    timestamps = fitting.timestamps
    lag = boot = 0
    if excuses.late_reports:
        bounded = partial(_with_lag, fitting, excuses.late_reports)
        lag = _needed(bounded, max(map(timestamps.silence_before, excuses.late_reports)), limit)
        fitting = bounded(max(lag, MAX_ORDINARY))
    lag = max([lag, *dict(excuses.moved_crashes).values()])  # A crash that is moved may need no earlier stop.
    if excuses.slow_timers:
        longest = max(timestamps.longest_boot(timer.owner) for timer in excuses.slow_timers)
        boot = _needed(partial(_with_boot, fitting), longest, limit)
    return Lengths(boot, lag)


def lag_of_report(fitting: TimedSearch, crash: int, proved: int) -> Bracket:
    """Return by how much one crash is reported late, given a lower bound."""
    bounded = partial(_with_lag, fitting, frozenset({crash}))
    return _narrowed(bounded, proved, fitting.timestamps.silence_before(crash), _MAX_PROBES)


def _with_lag(search: TimedSearch, crashes: frozenset[int], lag: int) -> TimedSearch:
    return search.variant(max_lags=dict.fromkeys(crashes, lag))


def _with_boot(search: TimedSearch, boot: int) -> TimedSearch:
    return search.variant(max_boot=boot)


def _needed(bounded: _Bounded, longest: int, limit: int) -> int:
    """Return a length that fits. Whether an ordinary one does decides the verdict, so that search is a full one."""
    ordinary = bounded(MAX_ORDINARY)
    probes = min(_MAX_PROBES, max(_MIN_PROBES, _PROBED_LINES // ordinary.length))
    if longest > MAX_ORDINARY and not _fits(ordinary, limit):
        return _narrowed(bounded, MAX_ORDINARY, longest, probes).high
    return _narrowed(bounded, ordinary.tolerance, min(longest, MAX_ORDINARY), probes).high


def _fits(search: TimedSearch, limit: int) -> bool:
    prompt = prompt_search(search, limit) if search.has_hidden_traffic else None
    return bool(prompt and prompt.fits) or run_searches(search, limit, prompt).fits


def _narrowed(bounded: _Bounded, low: int, high: int, probes: int) -> Bracket:
    """Bisect geometrically. The first probe is just below `high`, since a node often prints until it stops."""
    length = int(high * _PRECISION)
    for _ in range(probes):
        if low >= int(high * _PRECISION):
            break
        search = bounded(length)
        fits = can_match(search, search.length)
        if fits is None:
            return Bracket(low, high, is_decided=False)
        if fits:
            high = length
        else:
            low = length
        length = int(sqrt(max(low, 1) * high))
    return Bracket(low, high)
