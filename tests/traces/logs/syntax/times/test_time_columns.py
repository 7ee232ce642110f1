"""A column of timestamps must get the times and resolutions that each has when it is parsed alone."""

import numpy as np
import pytest

from dscheck.traces.events.event import Place
from dscheck.traces.logs.syntax.times.time_columns import parsed_times
from dscheck.traces.logs.syntax.times.timestamp_parser import TimestampParser

pytestmark = pytest.mark.second_tier


@pytest.mark.parametrize(
    "values",
    [
        [1741946400.5, 1741946400.625, 1741946401, 1741946401.25],  # zap omits trailing zeros.
        [1741946400, 1741946400.25, 1741946402, 1741946402.75],
        [1741946400, 1741946401, 1741946403],
        ["1741946400.100000", "1741946400.000000", "1741946401.123456"],
        ["10:00:01,120", "10:00:01", "10:00:03,850", "10:00:04", "10:01:00", "10:01:00,500"],
        ["10:00:01.5", "10:00:02.25", "10:00:03", "10:00:04.5", "10:00:05.75", "10:00:06"],
        ["10:00:01", "18:00:00.5", "02:00:00.5", "10:00:05"],  # Midnight passes between two values of one length.
    ],
    ids=str,
)
def test_times_agree_with_the_parser(values):
    place = Place("app.log", 1)
    alone = TimestampParser(".")
    expected = [alone.optional(value, place, "n1") for value in values]
    parser = TimestampParser(".")
    clocks = np.zeros(len(values), np.int64)
    times, _ = parsed_times(values, clocks, lambda at: parser.optional(values[at], place, "n1"), in_seconds=True)
    assert (times.tolist(), parser.resolutions) == (expected, alone.resolutions)
