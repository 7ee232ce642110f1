"""Recording neither merges values that differ nor hides that it has lost a part of one."""

from decimal import Decimal

import pytest

from dscheck.traces.events.lossy_values import is_lossy_for_class
from dscheck.traces.events.recorded_values import exact_number
from dscheck.traces.events.tagged_values import decode, decoded_if_valid


@pytest.mark.parametrize(
    ("one", "other", "is_decimal"),
    [
        ("0.1", "0.10000000000000000001", False),
        ("0.0", "1e-400", False),
        ("1e-400", "1e-40", False),
        ("1e-400", "1e-4000", False),
        ("0.1", "0.10000000000000001", True),
        ("9007199254740992.0", "9007199254740993.0", True),
    ],
)
def test_numbers_that_a_double_would_merge_stay_different(one, other, is_decimal):
    assert exact_number(one, is_decimal=is_decimal) != exact_number(other, is_decimal=is_decimal)


def test_number_beyond_a_double_is_refused():
    with pytest.raises(ValueError, match="too large"):
        exact_number("1e400")


@pytest.mark.parametrize(
    ("tagged", "problem"),
    [
        ({"#bigint": 1.5}, "digits in quotes"),
        ({"#set": [1, 1]}, "element twice"),
        ({"#map": ["ab"]}, "pairs"),
        ({"#map": [[1, "a"], [1, "b"]]}, "key twice"),
    ],
)
def test_tag_that_would_lose_a_part_is_refused(tagged, problem):
    with pytest.raises(ValueError, match=problem):
        decode(tagged)
    assert decoded_if_valid(tagged) == tagged


def test_tag_in_a_log_is_decoded():
    assert decoded_if_valid([{"#set": [1, 2]}]) == [{1, 2}]


@pytest.mark.parametrize(
    ("value", "is_lossy"),
    [("NaN", True), ("0.10000000000000000001", True), (Decimal("NaN"), True), (bytearray(b"a"), True), ("0.1", False)],
)
def test_value_that_a_class_may_receive_in_another_form(value, is_lossy):
    assert is_lossy_for_class(value) is is_lossy
