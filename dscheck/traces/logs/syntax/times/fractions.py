"""Records which lines of a file write their time without a fraction of a second, and in which layout.

The parsed time cannot show that: `10:00:02` and `10:00:02.000` are equal. `causality.whole_seconds` uses the record.
"""

import re
from array import array
from collections import defaultdict

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.traces.events.arrays import Numbers, np
from dscheck.traces.events.durations import NANOSECONDS
from dscheck.traces.events.event import Fractions, TimeLayout

_SECOND = NANOSECONDS["s"]
_FRACTION = lazy_pattern(r"([.,])(\d++)(?!.*[.,]\d)")  # the last, since a day may be `25.3.2024`
_NUMBER = lazy_pattern(r"\d+")
_TO_ZERO = bytes.maketrans(b"123456789", b"0" * 9)


class FractionRecorder:
    """Collects the `Fractions` of one file."""

    def __init__(self) -> None:
        self._file = ""
        self._whole: dict[TimeLayout, array[int]] = defaultdict(lambda: array("I"))
        self._by_shape: dict[tuple[str, bytes], array[int]] = {}  # the same arrays, faster to look up
        self._lengths: dict[tuple[TimeLayout, str], set[int]] = defaultdict(set)  # by layout and decimal separator
        self._seen: set[tuple[str, int, int]] = set()

    def add(self, key: str, text: str, resolution: int, file: str, line: int) -> None:
        """Record a timestamp, given the key that it is logged under, if known, and its resolution in nanoseconds."""
        if resolution == _SECOND:
            shape = (key, text.encode(errors="replace").translate(_TO_ZERO))
            if shape not in self._by_shape:
                self._file = file
                self._by_shape[shape] = self._whole[_layout(key, text)]
            self._by_shape[shape].append(line)
        elif resolution < _SECOND and (key, len(text), resolution) not in self._seen:
            self._seen.add((key, len(text), resolution))
            if fraction := _FRACTION.search(text):
                layout = _layout(key, text[: fraction.start()] + text[fraction.end() :])
                self._lengths[layout, fraction[1]].add(len(fraction[2]))

    def add_alike(self, lines: Numbers, models: Numbers) -> None:
        """Record that each of some lines is written like its model, which is among the latest that were added."""
        for whole in self._whole.values():
            is_added = np.isin(models, whole[-len(lines) :]) & (lines != models)
            whole.frombytes(lines[is_added].astype(np.uintc).tobytes())

    def add_other_lines(self, text: str) -> None:
        """Search unparsed lines for fractions in the layouts that have whole seconds."""
        if not self._seen:
            return
        for layout in self._whole:
            key, shape = layout
            before, seconds, after = shape.partition("0:0:0" if ":" in shape else "0")
            date, zone = (re.escape(part).replace("0", r"\d++") for part in (before + seconds, after))
            # A key such as `@time` stands for the preamble of a line of text, which is not the value of a field.
            start = rf'{re.escape(key)}"?[:=] ?"?' if key[:1].isalpha() else r'(?<![\d"=])'
            for separator, digits in re.findall(rf"{start}{date}([.,])(\d++){zone}(?![\w+])", text):
                self._lengths[layout, separator].add(len(digits))

    def result(self) -> Fractions:
        """Return what was recorded."""
        varying = frozenset(layout for (layout, _), lengths in self._lengths.items() if len(lengths) > 1)
        is_uniform = len(self._whole) == 1 and not self._seen
        return Fractions(self._file, dict.fromkeys(self._whole) if is_uniform else dict(self._whole), varying)


def _layout(key: str, text: str) -> TimeLayout:
    return key, _NUMBER.sub("0", text.strip())
