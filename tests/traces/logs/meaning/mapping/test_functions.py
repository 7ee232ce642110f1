"""Functions, constants and `keep` have the meaning that the manual gives them, for every field and spelling."""

import json

import pytest

from tests.support.fixtures.log_files import verify
from tests.support.fixtures.log_reading import one
from tests.support.fixtures.mapped_rows import written

DATED_CLOCKS = "kind = r\nmsg = t\nlc = date(u)\n"


def message(sent, received):
    return written("json", [("a", "send", "m", sent), ("b", "recv", "m", received)])


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("sent", "received", "setting", "options"),
    [
        ("2025-01-01T10:30:00Z", "2025-01-01 11:00:00", "time_zone = CET", {}),
        ("2025-01-01T10:30:00Z", "2025-01-01 11:00:00", "time_zone = UTC", {"time_zone": "CET"}),
        ("Jan  1 10:30:00", "2024-01-01 11:00:00", "year = 2025", {}),
    ],
)
def test_every_date_gets_the_zone_and_the_year(tmp_path, sent, received, setting, options):
    log, start = message(sent, received)
    assert verify({"a.log": log}, tmp_path, mapping=start + DATED_CLOCKS + setting, **options).outcome == "rejected"


@pytest.mark.parametrize(("zone", "has_note"), [("", True), ("Z", False)])
def test_a_note_names_a_date_that_is_assumed_to_be_in_utc(zone, has_note):
    log, start = message("2025-01-01T10:30:00Z", f"2025-01-01T11:00:00{zone}")
    assert ("in UTC" in str(one(log, mapping=start + DATED_CLOCKS).notes)) == has_note


@pytest.mark.second_tier
@pytest.mark.parametrize("number", ["0XA", "0" * 31 + "a"])
def test_one_hexadecimal_number_is_one_group(tmp_path, number):
    log, start = written("json", [("a", "leader", 1, number), ("b", "leader", 1, "a"), ("c", "follower", 1, "a")])
    mapping = f"{start}role = r\nterm = t\ngroup = u\n  /(\\w+)/ -> hex(\\1)"
    assert verify({"a.log": log}, tmp_path, mapping=mapping).outcome == "rejected"


@pytest.mark.parametrize(("flag", "translation"), [(" false", ""), ("0.0", "  * -> ="), (" 0", "  * -> =")])
def test_keep_reads_the_value_of_a_group(flag, translation):
    mapping = f"pattern = (?<node>\\w) (?<action>\\w),(?<k>.*)\nkeep = k\n{translation}"
    assert [event.node for event in one(f"a x,1\nb x,{flag}\n", mapping=mapping).events] == ["a"]


@pytest.mark.parametrize("record", [{}, {"at": "never"}])
def test_no_other_time_stands_in_for_a_mapped_one(record):
    log = json.dumps({"node": "a", "role": "follower", "time": "2025-01-01T10:00:02Z", **record}) + "\n"
    assert one(log, mapping="ts = at\n  2025* -> =").events[0].time is None


def test_a_quoted_constant_may_hold_an_arrow_or_a_plus():
    log, start = written("json", [("a", "up", 1, 2)])
    rules = 'role = r\n  up -> "candidate->leader"\n  * -> follower\naction = t + " + " + u'
    (event,) = one(log, mapping=start + rules).events
    assert (event.role, event.action) == ("candidate->leader", "1 + 2")
