"""Time zones as logs and users write them: abbreviations, offsets from UTC, and names of the IANA database."""

import re
from datetime import datetime, timedelta, timezone, tzinfo
from functools import lru_cache

_HOURS_EAST = {
    name: hours
    for hours, names in {
        -10: "HST", -9: "AKST", -8: "PST AKDT", -7: "MST PDT", -6: "MDT", -5: "EST CDT", -4: "EDT", -3.5: "NST",
        -3: "ADT BRT", -2.5: "NDT", 0: "Z z UT UTC GMT WET", 1: "CET MET WEST BST WAT", 2: "CEST MEST EET SAST CAT",
        3: "EEST MSK EAT IDT", 5: "PKT", 7: "WIB ICT", 8: "HKT SGT AWST", 9: "JST KST", 9.5: "ACST", 10: "AEST",
        10.5: "ACDT", 11: "AEDT", 12: "NZST", 13: "NZDT",
    }.items()
    for name in names.split()
}  # fmt: skip
# These name several zones, as CST does in Chicago and Shanghai, or their offset has changed. The user's zone may select
# one of their offsets, in hours.
_AMBIGUOUS = {
    "CST": (-6, -5, 8), "IST": (1, 2, 5.5), "AST": (-4, 3), "GST": (-2, 4), "SST": (-11, 8), "AMT": (-4, 4),
    "ART": (-3,), "AZT": (4,), "BDT": (6,), "BRST": (-2,), "CLT": (-4, -3), "CLST": (-3,), "COT": (-5,), "HDT": (-9,),
    "IRST": (3.5,), "MMT": (6.5,), "MYT": (8,), "NPT": (5.75,), "PET": (-5,), "PHT": (8,), "TRT": (3,), "UZT": (5,),
    "VET": (-4.5, -4), "WIT": (7, 9), "WITA": (8,),
}  # fmt: skip
_NAME = "|".join(sorted([*_HOURS_EAST, *_AMBIGUOUS], key=len, reverse=True))
_REGION = r"(?:Africa|America|Asia|Atlantic|Australia|Etc|Europe|Indian|Pacific|US)/[\w/+-]+"
_OFFSET = re.compile(r"(?:UTC|GMT|[A-Z]+ )?([+-])(\d\d?)(?::?([0-5]\d))?", re.ASCII)

ZONE_PATTERN = (  # An offset after a name decides, as in `GMT +0200` and `CST +08:00`.
    r"(?:UTC|GMT)(?:[+-]\d\d?(?::?\d\d)?| [+-]\d\d?(?::\d\d)?)|[+-]\d\d(?::?\d\d)?"
    rf"|(?:{_NAME})(?:(?<![Zz]) [+-]\d\d:?\d\d)?|\((?:{_NAME})\)|{_REGION}"
)
# What may repeat an offset: Go writes `+0200 CEST m=+0.5`, Java `+02:00[Europe/Berlin]`, and JavaScript `(CEST)`.
ZONE_COMMENT_PATTERN = (
    rf"(?P<comment> (?:{_NAME}|[+-]\d{{2,4}}|\((?:{_NAME})\))|\[(?:{_REGION}|UTC)\])?(?: m=[+-][\d.]+)?"
)


def may_abbreviate(written: str, name: str, local: datetime) -> bool:
    """Return whether an ambiguous abbreviation such as `CST` can stand for the zone `name` at a local time."""
    zone = zone_named(name)
    if zone is None:
        return False
    written = written.strip("()")
    hours = (zone.utcoffset(local) or timedelta()) / timedelta(hours=1)
    own = name if name in _HOURS_EAST else zone.tzname(local) or ""
    if own.isalpha():  # New York has the offset of Cuba's CST, but another abbreviation.
        return own == written and _HOURS_EAST.get(written) != hours  # Manila's PST is not the usual one.
    return hours in _AMBIGUOUS.get(written, ())


@lru_cache(maxsize=256)
def zone_named(name: str) -> tzinfo | None:
    """Return the zone for a text such as `CEST`, `+02:00` or `Europe/Berlin`; None if it is unknown or ambiguous."""
    name = name.strip("()")
    if name in _HOURS_EAST:
        return timezone(timedelta(hours=_HOURS_EAST[name]))
    try:
        if offset := _OFFSET.fullmatch(name):
            east = timedelta(hours=int(offset[2]), minutes=int(offset[3] or 0))
            return timezone(east if offset[1] == "+" else -east)
        if "/" in name:
            from zoneinfo import ZoneInfo

            return ZoneInfo(name)
    except ValueError, KeyError, OSError:
        return None
    return None
