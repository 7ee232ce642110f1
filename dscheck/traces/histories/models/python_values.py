"""Converts recorded values to the arguments of a Python class, and compares its results with recorded ones."""

import json
import re
from collections.abc import Hashable, Sized, ValuesView
from decimal import Decimal
from typing import Any, NoReturn

from dscheck.traces.events.lossy_values import NOT_FINITE, equal_copy
from dscheck.traces.events.pairing import first_unpaired
from dscheck.traces.events.recorded_values import Map, Truth, Unserializable, frozen, plain, text_of
from dscheck.traces.histories.models.object_type import ModelError

_NUMERIC_TEXT = re.compile(r"Decimal\('(-?\d+(?:\.\d+)?(?:E[-+]\d+)?)'\)|datetime\.\w+\((\d+(?:, \d+)+)")


class _SavedText(str):
    """The `repr` that a file has in place of an object. It raises `ModelError` where it visibly acts otherwise."""

    __slots__ = ()

    def _refuse(self, _other: object) -> NoReturn:
        remedy = "Record a number or a string instead, or verify the trace in memory."
        raise ModelError(f"The model computes with {self}, which a file has only as text.", remedy)

    __add__ = __radd__ = __mul__ = __rmul__ = _refuse

    def _compared(self, other: Any) -> int:
        """Return the sign of the comparison of two texts, unless their numbers or dates have another order."""
        sign = _sign(str(self), str(other) if isinstance(other, str) else other)
        own, others = _numbers_in(self), _numbers_in(other)
        if own and others and _sign(own, others) != sign:
            self._refuse(other)
        return sign

    def __lt__(self, other: str) -> bool:
        return self._compared(other) < 0

    def __le__(self, other: str) -> bool:
        return self._compared(other) <= 0

    def __gt__(self, other: str) -> bool:
        return self._compared(other) > 0

    def __ge__(self, other: str) -> bool:
        return self._compared(other) >= 0


def _sign(one: Any, other: Any) -> int:
    return int(one > other) - int(one < other)


def _numbers_in(text: str) -> list[Decimal]:
    """Return the fields of the `repr` of a `Decimal`, a date or a time, and none for any other text."""
    match = _NUMERIC_TEXT.match(text)
    return [Decimal(number) for number in (match[1] or match[2]).split(", ")] if match else []


def thawed(value: Any, *, hashable: bool = False) -> Any:
    """Return a fresh value of the types that a JSON parser would produce, or of their hashable counterparts."""
    if isinstance(value, Unserializable):
        return _SavedText(value)
    if isinstance(value, Truth):
        return value.value
    if isinstance(value, float):
        return float(value)  # A model's own code compares NaN as Python does.
    if isinstance(value, tuple):
        return (tuple if hashable else list)(thawed(element, hashable=hashable) for element in value)
    if isinstance(value, Map):
        entries = ((thawed(key, hashable=True), thawed(entry, hashable=hashable)) for key, entry in value.items())
        return _unmerged(Map(entries) if hashable else dict(entries), value)
    if isinstance(value, frozenset):
        return _unmerged((frozenset if hashable else set)(thawed(element, hashable=True) for element in value), value)
    return value if isinstance(value, str | int | None) or (copy := equal_copy(value)) is None else copy


def _unmerged(copy: Sized, recorded: Sized) -> Sized:
    """Return the copy of a set or a map, or raise `ModelError` if it has lost an entry."""
    if len(copy) != len(recorded):
        reason = f"{text_of(recorded)} has entries that Python takes for equal, such as 1 and true."
        raise ModelError(reason, "Record it as a list.")
    return copy


def matches(returned: Any, recorded: Hashable) -> bool:
    """Compare a returned value with a recorded one. A set may be recorded as a list in any order."""
    value = frozen(returned)
    if value == recorded or (isinstance(recorded, Unserializable) and repr(returned) == recorded):
        return True
    if isinstance(value, float) and isinstance(recorded, str):
        return recorded in NOT_FINITE and json.dumps(value) == recorded
    if isinstance(value, frozenset) and isinstance(recorded, tuple):
        listed = frozenset(recorded)
        unlisted = [part for part in returned if frozen(part) not in listed]
        surplus = [entry for entry in recorded if entry not in value]
        return len(recorded) == len(value) and first_unpaired(unlisted, surplus, matches) is None
    parts: Any = list(returned) if isinstance(returned, ValuesView) else plain(returned)  # A file lists a `bytearray`.
    if isinstance(parts, list | tuple) and isinstance(recorded, tuple):
        return len(parts) == len(recorded) and all(map(matches, parts, recorded))
    if isinstance(value, Map) and isinstance(recorded, Map) and value.keys() == recorded.keys():
        return all(matches(entry, recorded[frozen(key)]) for key, entry in parts.items())
    return False
