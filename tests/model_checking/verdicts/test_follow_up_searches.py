"""A bound that is not tight is reported with the count of the closest run."""

import re

import pytest

import dscheck

pytestmark = pytest.mark.second_tier

POLL = """protocol Poll
message Ask
process Chair:
    var asked: 0..5 = 0
    on start: send Ask to Member
    action ask when asked < 5:
        asked += 1
        send Ask to Member
process Member[2]:
    on Ask: pass
tight cost
final: true
"""


@pytest.mark.parametrize(
    ("bound", "numbers"),
    [
        ("sent(Ask) <= 13", [12, 1]),
        ("sent(Ask) <= 1000", [12, 988]),
        ("2 * fired(ask) <= 17", [10, 7]),
        ("sent(Ask) <= 12", []),
    ],
)
def test_the_closest_count_is_reported(bound, numbers):
    (check,) = dscheck.check_text(f"{POLL}bound cost: {bound}\n").checks
    assert [int(number) for note in check.notes for number in re.findall(r"\d+", note)] == numbers
