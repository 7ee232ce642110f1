"""Finds the id of a message where it is neither a string nor an integer of its own."""

import sys
from typing import Any

from dscheck.base.lazy_pattern import lazy_pattern

_NODE = r"(?:node|process|peer|machine)"
# `to P2`, `from process id 2` and `Node id=1` name nodes.
_NAME_OF_NODE = lazy_pattern(rf"""(?i)\b(?:to|from|{_NODE})(?: {_NODE})?(?: id)?[ =:#]++['"]?[\w.:-]++['"]?""")
_ID = r"([a-z_-]*+\d(?>[\w-]|[.:](?=\w))*+)"  # `7`, `m7`, `1.2` or `P1:2`
# The forms of an id, likeliest first.
_IN_SENTENCE = (
    lazy_pattern(rf"(?i)\b(?:message|msg|packet|request)(?:[ _]?id)?[ :=#(\[]*+{_ID}"),
    lazy_pattern(rf"""(?i)\b(?:id|seq)\b[ :=#'"]*+{_ID}"""),
    lazy_pattern(rf"(?i)\b(?:sen[dt]|sends|sending|receiv\w++|recv|got)\b.{{,80}}?\b{_ID}"),
    lazy_pattern(r"""(?<!\w)['"]([^'"]++)['"]"""),
)


def message_id_in(sentence: str) -> str | None:
    """Return the words by which a sentence identifies a message, if it has any.

    >>> [message_id_in(text) for text in ("Sent message 7 to P2", "got m7", "Sent 'hello'", "Sent to 'P2'")]
    ['7', 'm7', 'hello', None]
    """
    rest = _NAME_OF_NODE.sub("", sentence)
    return next((found[1] for pattern in _IN_SENTENCE if (found := pattern.search(rest))), None)


def is_float_id(value: Any) -> bool:
    """Return whether a value is a float that can identify a message. A larger one may stand for several rounded ids."""
    return isinstance(value, float) and abs(value) < 2**sys.float_info.mant_dig
