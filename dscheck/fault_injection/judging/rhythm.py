"""Estimates how much time a program itself leaves between its events, to tell whether the faults were long enough.

A program that beats every ten seconds does not notice a pause of one, and passes untested. Its timeouts are unknown,
but two things in the log hint at them: how often a process repeats an event, and how long the first event took.
"""

from collections.abc import Iterable, Sequence
from itertools import pairwise
from statistics import median

from dscheck.fault_injection.output.run_log import MICROSECONDS

_MIN_GAPS = 3
_TOLERANCE = 0.2  # A gap is regular if it is within this share of the median.
_REGULAR_SHARE = 2 / 3


def own_interval(series: Iterable[Sequence[int]], first_wait: float | None, *, works_steadily: bool) -> float | None:
    """Return the seconds between the program's most frequent events, or None if the log does not show them.

    Args:
        series: for each process and event, the times of its lines in microseconds.
        first_wait: the seconds from the last `ready` to the first event, if no fault came in between.
        works_steadily: the program has clients. Otherwise only regular gaps count, since events that come when a fault
            causes them show the rhythm of the faults.
    """
    all_gaps = [[(later - earlier) / MICROSECONDS for earlier, later in pairwise(times)] for times in series]
    gaps = min((gaps for gaps in all_gaps if len(gaps) >= _MIN_GAPS), key=median, default=None)
    if gaps is None:
        return first_wait
    typical = median(gaps)
    regular_count = sum(abs(gap - typical) <= _TOLERANCE * typical for gap in gaps)
    if works_steadily or regular_count >= _REGULAR_SHARE * len(gaps):
        return typical
    return None if first_wait is None else min(first_wait, typical)
