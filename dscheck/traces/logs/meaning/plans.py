"""Plans, which repeat for the lines of one shape what the general reader has decided for the first of them.

Two lines have the same shape if they differ only in their *data*: numbers, hexadecimal ids and UUIDs. A plan verifies
that with a regular expression, whose groups are the values that contain data. It replaces the tokenizer, the search for
aliases and the search for signals. Mapping rules, and the guards that compare values, still see every record.
"""

import json
import re
from collections import Counter
from collections.abc import Callable, Hashable, Iterator, Mapping
from itertools import permutations
from typing import Any, NamedTuple

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.traces.logs.meaning.detection.log_fields import (
    Mapped,
    aliases_in,
    conversion_of,
    has_fixed_aliases,
    native_record,
)
from dscheck.traces.logs.meaning.thresholds import THRESHOLDS
from dscheck.traces.logs.syntax.json_text import object_or_none
from dscheck.traces.logs.syntax.service_logs.log_lines import (
    HOST,
    LOGGER,
    TEXT,
    TIME,
    LogRecord,
    TextRecord,
    parse_line,
)
from dscheck.traces.logs.syntax.signals import mentions_leader

_DATA = lazy_pattern(
    r"(?<![A-Za-z\d])(?:(?P<uuid>[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12})|(?P<hex>(?=\d*[a-f])(?=[a-f]*\d)[\da-f]{6,}))"
    r"(?![A-Za-z\d])|\d+",
    re.ASCII,
)
_DIGIT = lazy_pattern(r"\d")
_WORD_BEFORE = lazy_pattern(r"([A-Za-z]+)\W*\Z")
_FRACTION_START = lazy_pattern(r"\d[.,]\Z")
_AFTER_TIME = lazy_pattern(r":\d\d(?:[.,]\d+)? ?[A-Z]*(?:[+-][\d:]*| )\Z")  # Only some numbers are an offset or a year.
_IN_TIME = lazy_pattern(r"\d:\d")
_IN_ESCAPE = lazy_pattern(r"(?:#|\\(?:[xuU][\da-fA-F]{0,7})?)\Z")
_REST_OF_KEY = lazy_pattern(r"""[\w.@/\[\]-]*+(?: ?=|\\*["']\s*:)""")
_NOT_IN_OUTLINE = b"0123456789abcdef"
_MAX_SHORT_NUMBER = 8  # digits; the length of a longer number may decide whether it is a term or a time
_MAX_LINE = 2000  # characters; some expressions of the tokenizer give up after that many
_MAX_PER_OUTLINE = 16
_MAX_OUTLINES = 20_000

_Span = tuple[int, int]


class Plans:
    """The plans of one log, by the outline of their lines: the text without digits and the letters `a` to `f`."""

    def __init__(self) -> None:
        self._repetitions = THRESHOLDS.get().repetitions
        self._plans: dict[Hashable, list[Plan]] = {}
        self._misses: Counter[Hashable] = Counter()

    def parse(self, text: str, envelope: Mapping[str, Any]) -> LogRecord:
        """Like `parse_line`, but give the record the plan of its shape, once that is frequent.

        Raises:
            DamagedLine: the line is incomplete.
        """
        outline = (text.encode(errors="surrogatepass").translate(None, _NOT_IN_OUTLINE), *envelope)
        plans = self._plans.get(outline, ())
        for plan in plans:
            if match := plan.fullmatch(text):
                return plan.record(match)
        record = parse_line(text)
        if len(self._misses) >= _MAX_OUTLINES:  # Names and other random words make outlines that never repeat.
            self._misses.clear()
        self._misses[outline] += 1
        has_room = len(plans) < _MAX_PER_OUTLINE and len(self._plans) < _MAX_OUTLINES
        if self._misses[outline] > self._repetitions and has_room and len(text) <= _MAX_LINE and not record.unparsed:
            del self._misses[outline]
            record.plan = plan = Plan(text, parse_line(text))
            self._plans[outline] = [*plans, plan]
        return record


class Plan:
    """What is known about the lines of one shape.

    Attributes:
        fullmatch: matches the lines.
        is_complete: the reader needs to do nothing to a record before it interprets it.
        has_one_reading: the sets of native fields with which no data can make such a line ambiguous.
        is_event: the reader's answer for each set of native fields with which it has found no signal in such a line.
    """

    def __init__(self, text: str, record: LogRecord) -> None:
        found = _value_spans(text, record)
        self._template = None if found is None else record
        spans = found or {}
        self._keys = sorted(spans, key=lambda key: (spans[key][0], -spans[key][1]))  # in the order of their groups
        self.fullmatch = re.compile(_expression(text, record, list(spans.values())), re.ASCII).fullmatch
        self._is_flat_object = _is_flat_object(text, record)
        self.is_complete = False
        self.has_one_reading: set[Hashable] = set()
        self.is_event: dict[Hashable, bool] = {}
        self._defaults: _Defaults | None = None

    def record(self, match: re.Match[str]) -> LogRecord:
        """Return the record of a line. JSON needs no template, since its decoder is faster.

        Raises:
            DamagedLine: a number is not valid in JSON.
        """
        if self._is_flat_object and (members := object_or_none(match.string)):
            record = LogRecord(members)
        elif (template := self._template) is None:
            record = parse_line(match.string)
            if record.unparsed:  # `{"n": 07}` has the shape of an object, but is read as text.
                return record
        else:
            record = TextRecord(template)
            record.update(zip(self._keys, match.groups(), strict=True))
            record.following, record.written = template.following.copy(), template.written
        record.plan = self
        return record

    def native_record(self, record: Any) -> dict[str, Any]:
        """Return the same as `native_record`, converting only the values that have data."""
        if (known := self._defaults) is None:
            known = self._defaults = _defaults_of(record)
        keys, aliases, template, steps = known
        if steps is None or keys != tuple(record) or (aliases is not None and aliases != aliases_in(record)):
            return native_record(record)
        native = template.copy()
        other = native["other"] = template["other"].copy()
        for key, field, is_native, convert in steps:
            value = record[key]
            (native if is_native else other)[field] = convert(value) if value.__class__ is str else value
        return native


class _Defaults(NamedTuple):
    """The native fields of one record, and how to obtain those of the next.

    Attributes:
        aliases: those of the record, if other data could change them.
        steps: the key, the field, whether that is native, and the conversion of each value with data. None if the
            fields depend on the values in another way.
    """

    keys: tuple[str, ...]
    aliases: dict[str, str] | None
    native: dict[str, Any]
    steps: list[tuple[str, str, bool, Callable[[str], Any]]] | None


def _defaults_of(record: LogRecord) -> _Defaults:
    native, aliases = native_record(record), aliases_in(record)
    steps: list[tuple[str, str, bool, Callable[[str], Any]]] = []
    for field, key in ({key: key for key in record} | aliases).items():
        value = record[key]
        has_data = key == TIME or isinstance(value, dict | list | Mapped) or _DIGIT.search(str(value))
        if has_data and not field.startswith("@"):
            if isinstance(value, Mapped) or not (
                conversion := conversion_of(field, value, native, is_untyped=record.is_untyped(key))
            ):
                return _Defaults((), None, native, None)
            is_native, convert = conversion
            if is_native or field in native["other"]:
                steps.append((key, field, is_native, convert))
    return _Defaults(tuple(record), None if has_fixed_aliases(record) else aliases, native, steps)


def _is_flat_object(text: str, record: LogRecord) -> bool:
    """Return whether a line is only a JSON object without inner objects, whose keys all differ."""
    if object_or_none(text) is None or any(isinstance(value, dict | list) for value in record.values()):
        return False
    return len(json.loads(text.strip("\0"), object_pairs_hook=list)) == len(record)


def _value_spans(text: str, record: LogRecord) -> dict[str, _Span] | None:
    """Return where a line of text has each value with data, or None if its record cannot be made by copying those."""
    remarks = (*record.following.values(), *record.written.values())
    if "{" in text or record.repeated or text != text.strip() or any(map(_DIGIT.search, remarks)):
        return None
    message_start = len(text) - len(record[TEXT])
    spans = {}
    for key, value in record.items():
        if value is None or not _DIGIT.search(value):
            continue
        if key == TEXT:
            starts = [message_start]
        elif key == TIME:
            starts = [found.start() for found in re.finditer(f"(?={re.escape(value)})", text)]
        elif key in (LOGGER, HOST):  # It is the first word that is no time and no level.
            untimed = text.replace(time := record.get(TIME, ""), " " * len(time), 1)
            starts = [untimed.find(value)] if value in untimed else []
        else:
            starts = [found.end() for found in re.finditer(rf"""(?<![\w.@/-]){re.escape(key)} ?=["']?""", text)]
        if len(starts) != 1 or not text.startswith(value, starts[0]):
            return None
        spans[key] = (starts[0], starts[0] + len(value))
    overlaps = any(one[0] < other[0] < one[1] < other[1] for one, other in permutations(spans.values(), 2))
    return None if overlaps else spans  # The groups of an expression can only nest.


def _expression(text: str, record: LogRecord, groups: list[_Span]) -> str:
    """Return the expression for the shape of a line, with a group for each span."""
    opened, closed = Counter(start for start, _ in groups), Counter(end for _, end in groups)
    data = {match.start(): (match.end(), part) for match, part in _data_in(text, record, {*opened, *closed})}
    parts = []
    at = 0
    while at < len(text):
        end, part = data.get(at, (at + 1, re.escape(text[at])))
        parts.append("(" * opened[at] + part + ")" * closed[end])
        at = end
    return "".join(parts)


def _data_in(text: str, record: LogRecord, edges: set[int]) -> Iterator[tuple[re.Match[str], str]]:
    """Yield the data of a line, each with the expression for all texts that would be read in the same way."""
    message_start = len(text) - len(record[TEXT]) if isinstance(record, TextRecord) else text.find("{")
    for match in _DATA.finditer(text):
        start, end = match.span()
        before, size = text[max(0, start - 30) : start], end - start
        word = _WORD_BEFORE.search(before)
        is_in_date = start < message_start or _IN_TIME.search(text, max(0, start - 6), end + 2)
        if (
            _REST_OF_KEY.match(text, end)
            or _IN_ESCAPE.search(before)
            or (word and mentions_leader(word[1]))  # `is_leader=1` is a signal, unlike `is_leader=0`.
            or _AFTER_TIME.search(before)
            or not edges.isdisjoint(range(start + 1, end))
        ):
            continue
        if match["uuid"]:
            yield match, r"[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}"
        elif match["hex"]:
            yield match, rf"(?=\d*[a-f])(?=[a-f]*\d)[\da-f]{{{size}}}"
        elif _FRACTION_START.search(before) and is_in_date:
            yield match, r"\d{1,9}" if size <= 9 else rf"\d{{{size}}}"
        elif _FRACTION_START.search(before):  # A name such as `1.0` is read as `1`.
            yield match, "0" if match[0] == "0" else rf"(?!0\b)\d{{1,{max(size, 9)}}}"
        elif size > _MAX_SHORT_NUMBER or is_in_date:
            yield match, rf"\d{{{size}}}"
        else:
            yield match, rf"\d{{1,{_MAX_SHORT_NUMBER}}}"
