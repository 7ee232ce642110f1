"""Recognizes what orders the events of different nodes: a timestamp, or the order of the lines."""

from itertools import groupby, pairwise
from typing import Any

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.traces.logs.meaning.detection.log_fields import resembles_time
from dscheck.traces.logs.meaning.vocabulary import word_set, words_in
from dscheck.traces.logs.plain.survey import Column, Survey
from dscheck.traces.logs.syntax.service_logs.log_lines import FILE
from dscheck.traces.logs.syntax.times.timestamps import parse_time

_TIME_WORDS = word_set("time timestamp ts date epoch unix millis micros nanos now utc")
_DECIMAL_COMMA = lazy_pattern(r"\d+,\d+")  # as a German spreadsheet saves 1.5
# What `parse_time` does not read: a monotonic clock in nanoseconds, `1.7e+09`, `12:03.25`, and `03/04/2025 1:05 PM`.
_OTHER_TIME = lazy_pattern(
    r"\d{10,}(?:[.,]\d+)?|\d(?:\.\d+)?e\+?\d+|(?:\d+[./-]\w+[./-]\d+,?[ T_-])?\d\d?:\d\d(?:[:.,]\d+)*(?:[ Z+-].{0,9})?"
)
_MAX_TICK = 10**9  # A larger integer is a Unix time, or counts nanoseconds.


def is_time(column: Column) -> bool:
    """Return whether all values of a column are numbers or dates."""
    return all(map(_may_be_time, column.values.values()))


def _may_be_time(value: Any) -> bool:
    if isinstance(value, str):
        return resembles_time(value) or _DECIMAL_COMMA.fullmatch(value) is not None
    return isinstance(value, int | float) and not isinstance(value, bool)


def is_whole_time(value: Any) -> bool:
    """Return whether a value is nothing but a time. A UUID or an address may contain what looks like one."""
    text = str(value).strip()
    return resembles_time(value) and (_OTHER_TIME.fullmatch(text) is not None or parse_time(text) is not None)


def comparable_times(values: dict[int, Any]) -> dict[int, int] | None:
    """Return the nanoseconds of some dates or Unix times, or None unless all of them are on one scale."""
    parsed = {row: time for row, value in values.items() if (time := parse_time(str(value)))}
    if len(parsed) < len(values) or len({time.scale for time in parsed.values()}) > 1:
        return None
    return {row: time.time for row, time in parsed.items()}


def counts_ticks(column: Column) -> bool:
    """Return whether a column has only small integers, which may be a simulated time or a Lamport clock."""
    return all(type(value) is int and 0 <= value < _MAX_TICK for value in column.values.values())


def never_falls(column: Column) -> bool:
    """Return whether the numbers of a column follow the order of the records."""
    return all(first <= second for first, second in pairwise(column.values.values()))


def time_column(survey: Survey, rows: list[int], clocks: list[Column]) -> Column | None:
    """Return the column with the times of some records, in `rows`.

    Real times are better than ticks, and those of all records are better than those of some.
    """
    columns = [column for column in survey.candidates("ts") if column not in clocks]
    if "ts" in survey.stated.fields:
        return columns[0] if columns else None
    usable = [column for column in columns if is_time(column) and column.covers(rows)]
    usable = usable or _dates_under_several_keys(survey, columns, rows)
    usable = usable or [column for column in survey.columns.values() if _dates_every_record(survey, column)][:1]
    return min(usable, key=lambda one: (counts_ticks(one), len(one.values) < len(survey.records)), default=None)


def has_dates(column: Column) -> bool:
    """Return whether all values of a column are dates or Unix times."""
    return all(map(resembles_time, column.values.values()))


def _dates_under_several_keys(survey: Survey, columns: list[Column], rows: list[int]) -> list[Column]:
    """Return one column for the dates of loggers that each have a key of their own, as those of two services may.

    Within a file, the order of the lines is better than dates that cannot be compared with each other.
    """
    dated: list[Column] = []
    values: dict[int, Any] = {}
    for column in filter(has_dates, columns):
        if not values.keys() >= column.values.keys():
            dated.append(column)
            values = dict(sorted((column.values | values).items()))
    if len(dated) < 2 or not values.keys() >= set(rows):
        return []
    files = [file for column in dated for file in survey.columns[FILE].names_at(column.values)]
    if len(set(files)) < len(files) and comparable_times(values) is None:
        return []
    return [Column(dated[0].source, values, further_sources=tuple(column.source for column in dated[1:]))]


def _dates_every_record(survey: Survey, column: Column) -> bool:
    """Return whether a key outside the vocabulary, such as `epochMillis`, has a date or a Unix time in every record."""
    is_dated = len(column.values) == len(survey.records) and has_dates(column)
    return is_dated and bool(_TIME_WORDS.intersection(words_in(column.key))) and column not in survey.candidates("ttl")


def are_interleaved(nodes: list[str]) -> bool:
    """Return whether the records of some node are separated by another's, so that no sorting by node has made them."""
    return len([node for node, _ in groupby(nodes)]) > len(set(nodes))
