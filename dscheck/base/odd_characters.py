"""Advice for a syntax error whose cause is how the file was saved or pasted, which an editor does not show."""

import re

from dscheck.base.decoding import ESCAPED_BYTE

_ADVICE = {
    rf"(?<!\\){ESCAPED_BYTE}": "`{}` stands for a byte that is not UTF-8; save the file as UTF-8",
    "\0": "zero bytes suggest UTF-32, or UTF-16 without a byte-order mark; save the file as UTF-8",
    "\N{NO-BREAK SPACE}": "the line has a no-break space; type an ordinary one",
    "\x1b": "the line has the colour codes of a terminal; remove them",
}


def odd_character_advice(text: str) -> str:
    """Return the remedy for such a character in the text where parsing has failed, or nothing."""
    for pattern, advice in _ADVICE.items():
        if found := re.search(pattern, text):
            return advice.format(found[0])
    return ""
