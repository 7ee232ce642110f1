"""Captures with a unit, such as `{time}ms`. Go and many libraries print a larger value in a larger unit: `1.2s`."""

import re
from collections.abc import Callable, Iterable, Iterator
from itertools import chain
from typing import NamedTuple

from dscheck.language.rules.template_patterns import DISCARD, PHRASE, SKIP, VALUE_HOLE, Translator, has_end_mark

# The spellings of each unit, smallest unit first.
_SCALES = (
    (
        "ns",
        "us|µs|μs",
        "ms|msec|milliseconds",
        "s|sec|secs|second|seconds",
        "m|min|mins|minute|minutes",
        "h|hour|hours",
    ),
    ("B|bytes", "kB|KB|KiB", "MB|MiB", "GB|GiB", "TB|TiB"),
)
_SCALE_OF = {name: (scale, rank) for scale in _SCALES for rank, names in enumerate(scale) for name in names.split("|")}
QUANTITY = re.compile(rf"\{{(?!_\}})\w+\}} ?({'|'.join(_SCALE_OF)})\b")
_PLACEHOLDER = "\0"


class LargerUnit(NamedTuple):
    """Matches `took 1.2s` and `took 1m3s` for `took {time}ms`, but not zero, which Go prints as `0s`.

    Attributes:
        value: finds a quantity in a larger unit than that of one capture.
        context: matches the template, with a placeholder for that capture and its unit.
        constants: such quantities in the text of the template, which also become placeholders.
    """

    value: re.Pattern[str]
    context: re.Pattern[str]
    constants: tuple[str, ...]

    def matches(self, message: str) -> bool:
        """Return whether a message has such a quantity in place of the capture."""
        if any(constant not in message for constant in self.constants):
            return False
        marked, count = self.value.subn(_PLACEHOLDER, message)
        return count > 0 and self.context.match(marked) is not None


def larger_units(template: str) -> Iterator[LargerUnit]:
    """Yield the matchers for each capture whose unit is not the largest of its scale."""
    if has_end_mark(template):
        template = template.rstrip()[:-1]
    for quantity in QUANTITY.finditer(template):
        scale, rank = _SCALE_OF[quantity[1]]
        if larger := "|".join(scale[rank + 1 :]):
            marked = template[: quantity.start()] + _PLACEHOLDER + template[quantity.end() :]
            # Go switches the unit of each value on its own, as in `read 1.2s, wrote 3.4s`.
            bare = VALUE_HOLE.sub(DISCARD, PHRASE.sub(SKIP, QUANTITY.sub(SKIP, marked)))
            for gap in ("", " ?"):  # `1m 3s` may be two quantities or one.
                further_parts = rf"(?:{gap}[\d.]++{gap}(?:{'|'.join(scale)})){{0,3}}"
                value = re.compile(rf"(?<![\w.])(?=[0.]*+[1-9])[\d.]++ ?(?:{larger}){further_parts}\b")
                context = Translator().for_match(value.sub(_PLACEHOLDER, bare))
                yield LargerUnit(value, re.compile(context, re.DOTALL), tuple(value.findall(bare)))


def unit_filter(units: Iterable[str]) -> Callable[[str], object]:
    """Return a quick test that every line passes which has one of some units, or a number with a larger one."""
    alternatives = []
    for unit in units:
        scale, rank = _SCALE_OF[unit]
        alternatives.append(unit)
        larger = chain.from_iterable(names.split("|") for names in scale[rank + 1 :])
        # Lines have many digits, so the search is faster if it begins with the unit.
        alternatives += (rf"{name}(?![A-Za-z])(?:(?<=[\d.]{name})|(?<=[\d.] {name}))" for name in larger)
    if not all(map(str.isascii, alternatives)):  # JSON may escape the `µ`.
        alternatives.append(r"\\u")
    return re.compile("|".join(alternatives)).search


def unit_remedy(template: str) -> str:
    """Return how to read a larger unit. A second wording of the event would take `1.2s` for 1.2 milliseconds."""
    if re.search(r"\}[nuµm]?s\b", template):
        return "Remove the unit from the template, and compare the value with a duration such as `500ms`."
    return "Declare another event for that unit, with a rule of its own."
