"""Puts the signs of life in a log on the time scale of its roles.

The libraries of one Go program write their times differently: klog without a year or a zone, zap as Unix time or with
an offset. A line without a role only shows that the process was running, so it should not make the roles incomparable.
"""

from collections.abc import Iterator
from contextlib import suppress
from datetime import UTC, datetime
from itertools import chain

from dscheck.traces.formats import timestamps
from dscheck.traces.formats.service_logs.carried_nodes import Entry
from dscheck.traces.formats.timestamps import SECOND, TimeDefaults, Timestamp, parse_date, parse_unix_time
from dscheck.traces.lazy_pattern import lazy_pattern

_KLOG = lazy_pattern(r"[IWEF](\d\d)(\d\d) (\d\d:[\d:.,]+)(Z?)")
_OFFSET = lazy_pattern(r"(?<=\d) ?[+-]\d\d:?\d\d\Z")
_FRACTION = lazy_pattern(r"\d[.,]\d")
_NOTE = (
    "A log has times in two layouts. Those without a year are assumed to be in that of the others, and those without a "
    "zone in {}."
)


def with_one_scale(entries: Iterator[Entry], given: TimeDefaults, notes: list[str]) -> Iterator[Entry]:
    """Rewrite the time of each entry without a role, if only one of it and the latest role's is in klog's form."""
    first = []
    for entry in entries:
        first.append(entry)
        if "role" in entry.native:
            break
    else:
        yield from first
        return
    model, previous = str(entry.native.get("ts", "")), ""
    note = _NOTE.format(given.zone or "the zone that the others name, or else in UTC")
    for entry in chain(first, entries):
        text = str(entry.native.get("ts", ""))
        if "role" in entry.native:
            model = text
        elif text:
            with suppress(ValueError):  # An invalid date is reported when it is parsed.
                if not (given.zone and given.year) and (converted := _like(model, text, given.zone)):
                    entry.native["ts"] = text = converted
                    notes += [] if note in notes else [note]
                if _is_in_second_of(previous, text, given):
                    entry.native["ts"] = text = previous
        previous = text
        yield entry


def _like(model: str, text: str, zone: str | None) -> str | None:
    """Return a time in the layout of `model`, or None if it has that layout or cannot be converted."""
    klog = _KLOG.fullmatch(text)
    if bool(klog) == bool(_KLOG.fullmatch(model)):
        return None
    complete = model if klog else text
    found = _parsed(complete, TimeDefaults())
    if found is None or found.scale != timestamps.UTC:
        return None
    offset = None if zone else _OFFSET.search(complete)
    if offset:
        found = parse_date(complete[: offset.start()]) or found
    date = datetime.fromtimestamp(found.time // SECOND, UTC)
    if klog is None:
        digits = f"{found.time % SECOND + SECOND}"[1 : 11 - len(str(found.resolution))]
        return f"I{date:%m%d %H:%M:%S}{digits and '.'}{digits}Z"
    month, day, time, is_utc = klog.groups()
    year = date.year + round((date.month - int(month)) / 12)  # the closest
    return f"{year}-{month}-{day}T{time}{is_utc or (offset[0] if offset else '' if zone else 'Z')}"


def _is_in_second_of(previous: str, text: str, given: TimeDefaults) -> bool:
    """Whether a time without a fraction would seem to precede the one before it only for that reason."""
    if _FRACTION.search(text) or not _FRACTION.search(previous):
        return False
    before, own = _parsed(previous, given), _parsed(text, given)
    return bool(before and own and before.scale == own.scale and own.time < before.time < own.time + SECOND)


def _parsed(text: str, given: TimeDefaults) -> Timestamp | None:
    return parse_unix_time(text) or parse_date(text, given.zone, given.year)
