"""Finds what looks like a time and was not read. No list of date formats is complete.

A history without timestamps is checked in the order of its lines. The logs of clients are often concatenated, which
only their times reveal. So any clock counts here, whatever its layout and key.
"""

import re
from collections.abc import Iterator, Mapping
from decimal import Decimal
from typing import Any

from dscheck.traces.errors import shortened
from dscheck.traces.events.event import Place
from dscheck.traces.formats.service_logs.log_lines import CONTAINER, FILE, LOGGER, TEXT
from dscheck.traces.lazy_pattern import lazy_pattern

_DATA_KEYS = frozenset({"key", "value", "result", "node", FILE, CONTAINER})
_TIME_OF_DAY = lazy_pattern(r"(?<![\d.])(\d\d?)[:.h](\d\d)[:.m](\d\d(?:[.,]\d{1,9})?)(?![\d.]*\.\d)")
_UNIX_TIME = re.compile(r"(?<![\w.])([12]\d{9,18}(?:\.\d{1,9})?)(?![\w.-])")
_NUMBER = lazy_pattern(r"(\d{1,30}(?:\.\d{1,30})?)")
_FIRST_WORD_NUMBER = lazy_pattern(rf"\A(?:[A-Za-z]*+ ?[\[(] *+)?\+?{_NUMBER.pattern}")  # [  12.345], INFO[0003]
_TIME_KEY = lazy_pattern(
    r"time(?!out)|clock|stamp|(?<!candi)date|tick(?!et)|elapsed|mono|nano|micro|milli|instant"
    r"|(?:\A|_)(?:t|ts|at|when|now|[num]?s)\Z",
    re.IGNORECASE,
)


class UnreadTimes:
    """Examines the operation events of one log that have no timestamp, in order."""

    def __init__(self) -> None:
        self._last: dict[tuple[str, str | None], Decimal] = {}  # by key and node; None for any node
        self._falls: dict[str, str] = {}
        self._clocks: dict[str, bool] = {}  # whether each key behaves like a clock, once that is known

    def add(self, logged: Mapping[str, Any], node: str, place: Place) -> None:
        """Compare the times in a record with those of earlier ones."""
        for key, match in _times_in(logged):
            time = Decimal(0)
            for digits in match.groups():
                time = 60 * time + Decimal(digits.replace(",", "."))
            own_last = self._last.get((key, node), time)
            if time < own_last and ":" not in match[0]:
                self._clocks[key] = False  # a duration or an id
            elif time > own_last or ":" in match[0] or match.re is _UNIX_TIME:
                self._clocks.setdefault(key, True)
            if time < self._last.get((key, None), time) and key not in self._falls:
                source = "" if key in (LOGGER, TEXT) else f" in `{key}`"
                self._falls[key] = f"{shortened(match[0])}{source} ({place})"
            self._last[key, node] = self._last[key, None] = time

    def first_fall(self) -> str:
        """Describe the first time that is earlier than the one before it; return an empty string if there is none."""
        return next((fall for key, fall in self._falls.items() if self._clocks.get(key)), "")


def _times_in(logged: Mapping[str, Any]) -> Iterator[tuple[str, re.Match[str]]]:
    for key, value in logged.items():
        if key in _DATA_KEYS or value is None:
            continue
        text = str(value)
        if key in (LOGGER, TEXT):
            text = text.partition("=")[0]  # the pairs have keys of their own
        match = _TIME_OF_DAY.search(text) or _UNIX_TIME.search(text)
        if match is None and key in (LOGGER, TEXT):
            match = _FIRST_WORD_NUMBER.match(text)
        elif match is None and _TIME_KEY.search(key):
            match = _NUMBER.search(text)
        if match is not None:
            yield key, match
