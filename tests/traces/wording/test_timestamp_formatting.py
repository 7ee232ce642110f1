"""Timestamps are formatted readably, without losing digits."""

from fractions import Fraction

import pytest

from dscheck.traces.wording.time_formatting import format_timestamp


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("value", "unit", "expected"),
    [
        (0, "ns", "0 ns"),
        (Fraction(-1, 3), "us", "-0.333 us"),
        (2_500_000_001, "ns", "2.500000001 s"),
        (-250_000, "us", "-250 ms"),
        (200_000, "s", "200000 s"),
        (1_711_360_801, "s", "10:00:01"),
        (1_711_360_801_250_000_000, "ns", "10:00:01.250"),
        (1_711_360_801_000_000_007, "ns", "10:00:01.000000007"),
    ],
)
def test_timestamp_is_formatted(value, unit, expected):
    assert format_timestamp(value, unit) == expected
