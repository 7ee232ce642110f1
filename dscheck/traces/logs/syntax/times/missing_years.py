"""Gives a date without a year the year of its neighbours.

    May 04 14:02:10 db1 keeper[811]: 2026-05-04 14:02:10,250 took the leader key
    May 04 14:02:20 db1 systemd[1]: Stopped keeper service.

Only the service writes a year. With the placeholder for a missing one, systemd's line would be decades older. Such a
line may also be the first of its file, so this is done once all timestamps are parsed.
"""

from dscheck.traces.events.arrays import Numbers, np
from dscheck.traces.logs.syntax.times.timestamps import DAY, YEAR

_PLACEHOLDER_START = 2 * 365 * DAY  # 1 January 1972
_FIRST_REAL_TIME = 20 * YEAR  # A placeholder advances only by the New Years that its log spans.
_END_OF_LEAP_DAY = (31 + 29) * DAY


def with_years_of_neighbours(times: Numbers) -> Numbers | None:
    """Move each date that has the placeholder year as close as possible to the previous, or else the first, full date.

    Args:
        times: nanoseconds since 1970, in the order of the lines.

    Returns:
        None if no date has a year.
    """
    has_year = times >= _FIRST_REAL_TIME
    if not has_year.any():
        return None
    previous = np.maximum.accumulate(np.where(has_year, np.arange(len(times)), has_year.argmax()))
    neighbours = times[previous][~has_year]
    in_leap_year = (times[~has_year] - _PLACEHOLDER_START) % YEAR
    years = neighbours.astype("datetime64[ns]").astype("datetime64[Y]")
    candidates = np.array([_in_years(in_leap_year, years + np.timedelta64(step, "Y")) for step in (-1, 0, 1)])
    closest = np.abs(candidates - neighbours).argmin(axis=0)
    completed = times.copy()
    completed[~has_year] = candidates[closest, np.arange(len(neighbours))]
    return completed


def _in_years(in_leap_year: Numbers, years: Numbers) -> Numbers:
    """Return the moments of some years that have the same day and time as those since the start of a leap year."""
    starts = years.astype("datetime64[ns]").astype(np.int64)
    ends = (years + np.timedelta64(1, "Y")).astype("datetime64[ns]").astype(np.int64)
    skips_leap_day = (ends - starts < YEAR) & (in_leap_year >= _END_OF_LEAP_DAY)
    moments: Numbers = starts + in_leap_year - DAY * skips_leap_day
    return moments
