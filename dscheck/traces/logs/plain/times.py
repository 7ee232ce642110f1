"""Recognizes what orders the events of different nodes: a timestamp, or the order of the lines."""

from itertools import groupby, pairwise
from typing import Any

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.traces.logs.meaning.detection.log_fields import resembles_time
from dscheck.traces.logs.meaning.vocabulary import word_set, words_in
from dscheck.traces.logs.plain.survey import Column, Survey
from dscheck.traces.logs.syntax.service_logs.log_lines import FILE

_TIME_WORDS = word_set("time timestamp ts date epoch unix millis micros nanos now utc")
_DECIMAL_COMMA = lazy_pattern(r"\d+,\d+")  # as a German spreadsheet saves 1.5
_MAX_TICK = 10**9  # A larger integer is a Unix time, or counts nanoseconds.


def is_time(column: Column) -> bool:
    """Return whether all values of a column are numbers or dates."""
    return all(map(_may_be_time, column.values.values()))


def _may_be_time(value: Any) -> bool:
    if isinstance(value, str):
        return resembles_time(value) or _DECIMAL_COMMA.fullmatch(value) is not None
    return isinstance(value, int | float) and not isinstance(value, bool)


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
    usable = usable or _dates_of_each_file(survey, columns, rows)
    usable = usable or [column for column in survey.columns.values() if _dates_every_record(survey, column)][:1]
    return min(usable, key=lambda one: (counts_ticks(one), len(one.values) < len(survey.records)), default=None)


def has_dates(column: Column) -> bool:
    """Return whether all values of a column are dates or Unix times."""
    return all(map(resembles_time, column.values.values()))


def _dates_of_each_file(survey: Survey, columns: list[Column], rows: list[int]) -> list[Column]:
    """Return one column for the dates of files that each have a key of their own, as two services may."""
    files = survey.columns[FILE]
    dated: list[Column] = []
    values: dict[int, Any] = {}
    for column in filter(has_dates, columns):
        if files.names_at(column.values).isdisjoint(files.names_at(values)):
            dated.append(column)
            values |= column.values
    if len(dated) < 2 or not values.keys() >= set(rows):
        return []
    return [Column(dated[0].source, values, further_sources=tuple(column.source for column in dated[1:]))]


def _dates_every_record(survey: Survey, column: Column) -> bool:
    """Return whether a key outside the vocabulary, such as `epochMillis`, has a date or a Unix time in every record."""
    is_dated = len(column.values) == len(survey.records) and has_dates(column)
    return is_dated and bool(_TIME_WORDS.intersection(words_in(column.key))) and column not in survey.candidates("ttl")


def are_interleaved(nodes: list[str]) -> bool:
    """Return whether the records of some node are separated by another's, so that no sorting by node has made them."""
    return len([node for node, _ in groupby(nodes)]) > len(set(nodes))
