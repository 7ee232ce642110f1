"""Captures with a unit, such as `{time}ms`. Go and many libraries print a larger value in a larger unit: `1.2s`."""

import re

from dscheck.language.rules.template_patterns import DISCARD, SKIP, VALUE_HOLE, Translator

# The spellings of each unit, smallest unit first.
_SCALES = (
    ("ns", "us|µs|μs", "ms|msec|milliseconds", "s|sec|secs|second|seconds", "m|min|minute|minutes", "h|hour|hours"),
    ("B|bytes", "kB|KB|KiB", "MB|MiB", "GB|GiB", "TB|TiB"),
)
_SCALE_OF = {name: (scale, rank) for scale in _SCALES for rank, names in enumerate(scale) for name in names.split("|")}
QUANTITY = re.compile(rf"\{{(?!_\}})\w+\}} ?({'|'.join(_SCALE_OF)})\b")
_PLACEHOLDER = "\0"


def with_larger_units(template: str) -> re.Pattern[str] | None:
    """Return an expression that matches `took 1.2s` and `took 1m3s` for `took {time}ms`, or None without a unit.

    It does not match zero, which Go prints as `0s`.
    """
    alternatives = []
    for quantity in QUANTITY.finditer(template):
        scale, rank = _SCALE_OF[quantity[1]]
        if larger := "|".join(scale[rank + 1 :]):
            value = rf"(?<![\w.])(?=[0.]*+[1-9])[\d.]++ ?(?:{larger})(?: ?[\d.]++ ?(?:{'|'.join(scale)})){{0,3}}\b"
            marked = template[: quantity.start()] + _PLACEHOLDER + template[quantity.end() :]
            # Go switches the unit of each value on its own, as in `read 1.2s, wrote 3.4s`.
            bare = VALUE_HOLE.sub(DISCARD, QUANTITY.sub(SKIP, marked))
            alternatives.append(Translator().for_match(bare).replace(_PLACEHOLDER, value))
    return re.compile("|".join(alternatives), re.DOTALL) if alternatives else None


def unit_remedy(template: str) -> str:
    """Return how to read a larger unit. A second wording of the event would take `1.2s` for 1.2 milliseconds."""
    if re.search(r"\}[nuµm]?s\b", template):
        return "Remove the unit from the template, and compare the value with a duration such as `500ms`."
    return "Declare another event for that unit, with a rule of its own."
