"""The date formats of common loggers."""

import pytest

from dscheck.traces.logs.syntax.times.timestamp_parser import TimestampParser
from dscheck.traces.logs.syntax.times.timestamps import required_date

MOMENT = 1_136_214_245_000_000_000  # 2006-01-02 15:04:05 UTC


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("written", "nanoseconds"),
    [
        ("2006-01-02T15:04:05Z", 0),
        ("2006-01-02 15:04:05,123", 123_000_000),  # Python, log4j
        ("20060102T150405.5Z", 500_000_000),
        ("I20060102 15:04:05.123456", 123_456_000),  # glog
        ("Mon Jan  2 15:04:05 2006", 0),  # ctime
        ("Mon Jan  2 15:04:05 UTC 2006", 0),  # date
        ("Mon, 02 Jan 2006 15:04:05 GMT", 0),  # HTTP
        ("[02/Jan/2006:16:04:05 +0100]", 0),  # Apache, nginx
        ("02 Jan 2006 15:04:05.123", 123_000_000),  # Redis, log4j
        ("02-Jan-2006 15:04:05.123", 123_000_000),  # Tomcat
        ("Jan 02, 2006 3:04:05 PM", 0),  # java.util.logging
        ("2.1.2006 15:04:05,5", 500_000_000),  # spreadsheets
    ],
)
def test_date_formats_parse_to_the_same_instant(written: str, nanoseconds: int) -> None:
    assert required_date(written).time - MOMENT == nanoseconds


@pytest.mark.parametrize(
    ("earlier", "later", "seconds"),
    [
        ("I0102 15:04:05.123456", "E0103 15:04:05.123456", 86_400),  # klog
        ("0228 23:59:59.5", "0229 00:00:00.5", 1),
        ("Feb 28 23:59:59", "Mar  1 00:00:00", 86_401),  # syslog
        ("15:04:05,123", "15:04:06,123", 1),  # log4j's ABSOLUTE
        ("Jan 2, 2006 12:00:00 AM", "Jan 2, 2006 12:00:00 PM", 43_200),
    ],
)
def test_dates_without_year_or_day_are_comparable(earlier: str, later: str, seconds: int) -> None:
    assert required_date(later).time - required_date(earlier).time == seconds * 10**9


@pytest.mark.parametrize(
    "written", ["soon", "I1302 15:04:05", "Jan 32 10:00:00", "Xyz 2 10:00:00", "01/02/2006 10:00:00"]
)
def test_invalid_date_is_rejected(written: str) -> None:
    with pytest.raises(ValueError, match=r"is not a date|out of range|must be in"):
        required_date(written)


@pytest.mark.parametrize(
    ("lines", "hours"),
    [
        ("23:00:00 01:00:00 00:00:00 02:00:00 13:00:00", [0, 2, 1, 3, 14]),
        ("12:00:00 00:30:00 00:00:01", [0, -11.5, -12 + 1 / 3600]),
        ("I1231_23:00:00 I0101_01:00:00 I1231_23:30:00 I0201_01:00:00", [0, 2, 0.5, 746]),
        ("2006-01-01T10:00:00 2005-01-01T10:00:00", [0, -8760]),
        ("1970-01-02T10:00:00 1970-01-01T10:00:00", [0, -24]),
    ],
)
def test_dates_roll_over_at_midnight_and_new_year(lines: str, hours: list[float]) -> None:
    times = TimestampParser()
    found = [times.parse(line.replace("_", " ")) for line in lines.split()]
    assert [(timestamp - found[0]) / 3.6e12 for timestamp in found] == pytest.approx(hours)
