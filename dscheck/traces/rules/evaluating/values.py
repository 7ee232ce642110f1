"""The logged values of fields: which are equal, and which numbers and durations they spell."""

import json
import re
from collections import Counter
from collections.abc import Collection
from decimal import Decimal
from typing import Any

from dscheck.traces.events.arrays import Numbers, np
from dscheck.traces.events.printed_numbers import nanoseconds_in
from dscheck.traces.events.recorded_values import plain
from dscheck.traces.rules.evaluating.bounds import Column

MISSING = 0  # the code of `none`, and of a field that an event lacks

_NUMBER = re.compile(r"[-+]?\d{1,400}(?:\.(\d{1,400}))?(?:[eE]([-+]\d{1,2}))?", re.ASCII)  # `-1.5e+03`
# Values with another canonical spelling: `17.0` and `0x11` become `17`, and `True` becomes `true`.
_RESPELLED = re.compile(r"(?P<decimal>-?(?:0|[1-9]\d*)\.\d*0)|(?P<hex>0x[\da-fA-F]{1,400})|True|False", re.ASCII)
DOTTED_ID = re.compile(r"\d+\.[1-9]\d*", re.ASCII)  # `1.10` may be a version, but `1.05` is a decimal.
_MAX_DECIMALS = 30


def as_text(value: Any) -> str | None:
    """Return a value as a log would spell it."""
    if value is None or isinstance(value, str):
        return value
    if type(value) is int:
        return str(value)
    if isinstance(value, float | Decimal):
        return f"{Decimal(str(value)):f}"
    return json.dumps(plain(value), default=str, ensure_ascii=False, sort_keys=isinstance(value, dict))


class Values(dict[str | None, int]):
    """Numbers the values of fields. `17`, `"17"`, `17.0` and `0x11` are one value, but `"017"` is another.

    Args:
        ids: texts such as the version `1.10`, which keep their trailing zeros.
    """

    def __init__(self, ids: Collection[str] = ()) -> None:
        super().__init__({None: MISSING})
        self._ids = ids
        self.texts: list[str] = ["none"]

    def __missing__(self, text: str) -> int:
        may_be_respelled = "." in text or "0x" in text or text in {"True", "False"}  # This is faster than the pattern.
        spelling = _RESPELLED.fullmatch(text) if may_be_respelled else None
        if spelling is None or text in self._ids:
            code = len(self.texts)
            self.texts.append(text)
        elif spelling["decimal"]:
            code = self[text.rstrip("0").removesuffix(".")]
        elif spelling["hex"]:
            code = self[str(int(text, 16))]
        else:
            code = self[text.lower()]
        self[text] = code
        return code

    def numbers(self, codes: Numbers, *, are_durations: bool) -> tuple[Column, int]:
        """Return some values as floats, NaN for those that are no numbers, and the most decimal places among them."""
        used = used_codes(codes)
        texts = list(map(self.texts.__getitem__, used.tolist()))
        joined = "".join(texts)
        table = np.full(len(self.texts), np.nan)
        decimals = 0
        if are_durations:
            table[used] = list(map(_duration, texts))
        elif joined.isascii() and joined.isdecimal() and all(texts):
            table[used] = np.fromiter(map(float, texts), float, len(texts))
        elif texts:
            table[used], places = zip(*map(_number, texts), strict=True)
            decimals = max(places)
        table[np.isinf(table)] = np.nan
        return table[codes], decimals


class Ranks:
    """Numbers some values in their exact numeric order, which floats would blur beyond 15 digits."""

    def __init__(self, values: Values, codes: Numbers) -> None:
        numbers = {code: Decimal(text) for code in codes.tolist() if _NUMBER.fullmatch(text := values.texts[code])}
        rank = {number: at for at, number in enumerate(sorted(set(numbers.values())))}
        self.by_code = np.full(len(values.texts), np.nan)
        self.by_code[list(numbers)] = list(map(rank.__getitem__, numbers.values()))


def used_codes(codes: Numbers) -> Numbers:
    """Return the distinct codes of a column, except `MISSING`."""
    used = np.flatnonzero(np.bincount(codes))
    present: Numbers = used[used != MISSING]
    return present


def containing(part: str, logged: list[Any]) -> list[float]:
    """Return 1 for each value whose spelling has a substring, 0 for the others, and NaN for a list or an object."""

    def test(value: Any) -> float:
        if isinstance(value, Collection):
            return float("nan")
        return value is not None and part in str(as_text(value))

    in_text = {text: part in text for text in {value for value in logged if isinstance(value, str)}}
    return [in_text[value] if isinstance(value, str) else test(value) for value in logged]


def dotted_ids(texts: Collection[str]) -> set[str]:
    """Return the values of a field that differ only in trailing zeros, such as `1.1` and `1.10`.

    They must be different ids, because no number format prints one number in both ways.
    """
    spellings = Counter(text.rstrip("0") for text in texts)
    return {text for text in texts if spellings[text.rstrip("0")] > 1}


def misordered_versions(texts: Collection[str]) -> tuple[str, str] | None:
    """Return two values such as `1.9` and `1.10`, which look like versions and have the reverse order as decimals."""
    greatest = {(text.partition(".")[0], len(text)): text for text in sorted(texts)}
    for padded in sorted(text for text in texts if text.endswith("0")):
        for length in range(len(padded)):
            if (shorter := greatest.get((padded.partition(".")[0], length), "")) > padded:
                return shorter, padded
    return None


def _number(text: str) -> tuple[float, int]:
    """Return the number that a text spells, or NaN, and its decimal places."""
    if (number := _NUMBER.fullmatch(text)) is None:
        return np.nan, 0
    exponent = int(number[2] or 0)
    decimals = len(number[1] or "") - min(exponent, 0)  # `1.5e-03` has four.
    return float(text), min(decimals, _MAX_DECIMALS)


def _duration(text: str) -> float:
    """Return the nanoseconds in a text such as `120ms` or `1m30s`, or NaN."""
    nanoseconds = nanoseconds_in(text)
    return np.nan if nanoseconds is None else float(nanoseconds)
