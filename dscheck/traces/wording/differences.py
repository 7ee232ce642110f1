"""Formats values that differ, so that each difference shows.

PUT /a/long/path holder=a       …path holder=a       SET x 1       SET x 1       1       1
PUT /a/long/path holder=b       …path holder=b       SET x  1      SET x␣␣1      "1"     '1'
"""

import re
from collections.abc import Sequence
from itertools import pairwise
from typing import Any

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.traces.wording.secrets import CUT, may_have_secret

_TAIL = 4  # characters that a cut text keeps of its end, as a shortened hash does
_MIN_REACH = 6  # characters on each side of a difference
_MAX_DIFFERENCES = 4
_UNUSUAL_SPACE = lazy_pattern(r"\s{2,}|[^\S ]|\A | \Z")
_SPACE_SIGNS = {" ": "␣", "\t": "⇥", "\n": "↵"}
_OTHER_SPACE = "⍽"


def contrasted(values: Sequence[Any], limit: int = 60) -> list[str]:
    """Format each value on one line of about `limit` characters. All are cut at the same places."""
    texts = [str(value) for value in values]
    if len(set(texts)) < len(set(map(repr, values))):
        texts = [repr(value) for value in values]
    lines = [" ".join(text.split()) for text in texts]
    # A secret is recognized by the words before it, which a sign would join to it.
    if len(set(lines)) < len(set(texts)) and not any(map(may_have_secret, texts)):
        lines = [_UNUSUAL_SPACE.sub(_signs, text) for text in texts]
    neighbours = pairwise(sorted(set(lines)))
    differences = sorted({_first_difference(*pair) for pair in neighbours})
    return [_cut(line, differences[:_MAX_DIFFERENCES], limit) or '""' for line in lines]


def _first_difference(one: str, other: str) -> int:
    """Return the length of the common beginning of two texts."""
    differing = (at for at, (a, b) in enumerate(zip(one, other, strict=False)) if a != b)
    return next(differing, min(len(one), len(other)))


def _signs(spaces: re.Match[str]) -> str:
    return "".join(_SPACE_SIGNS.get(space, _OTHER_SPACE) for space in spaces[0])


def _cut(text: str, differences: Sequence[int], limit: int) -> str:
    """Keep the start and the end of a long text if the differences are near its start, and else their surroundings."""
    if len(text) <= limit:
        return text
    head = limit - _TAIL - len(CUT)
    if all(at < head for at in differences):
        return f"{text[:head]}{CUT}{text[-_TAIL:]}"
    reach = max(_MIN_REACH, limit // (2 * len(differences)) - len(CUT))
    kept = ""
    end = 0
    for at in differences:
        start = max(end, at - reach)
        if end < min(start, len(text)):
            kept += CUT
        end = at + reach
        kept += text[start:end]
    return kept + CUT if end < len(text) else kept
