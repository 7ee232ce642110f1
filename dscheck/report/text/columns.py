"""Measuring, sanitizing and wrapping terminal text.

Control characters in source text are replaced with visible ones, so they cannot move the cursor or change the
text direction.
"""

from collections.abc import Iterable
from functools import cache
from unicodedata import category, combining, east_asian_width

WIDTH = 100
"""Line width in cells. The CLI lowers it for a narrow terminal before it imports any renderer."""
MIN_WIDTH = 60
_TAB = "    "
# ASCII fallbacks for drawing characters, chosen to preserve the width of a diagram.
IN_ASCII = str.maketrans("╵╷│╴┘┐┤╶└┌├─┴┬┼●▶◀✗≈…◉○┊═╌", "|||-+++-+++-+++*><x~.@o:=-") | {ord("→"): "->"}


def display_width(text: str) -> int:
    """Return the width of printable text in terminal cells."""
    if text.isascii():
        return len(text)
    return sum(map(_cells, text))


@cache
def _cells(character: str) -> int:
    if combining(character):
        return 0
    return 2 if east_asian_width(character) in "WF" else 1


def printable(text: str) -> str:
    """Replace tabs with spaces, and control or invisible characters with visible ones."""
    if text.isprintable():
        return text
    return "".join(_visible(character) for character in text)


def _visible(character: str) -> str:
    if character == "\t":
        return _TAB
    code = ord(character)
    if code < 0x20:
        return chr(0x2400 + code)  # The Unicode Control Pictures block.
    return "\N{REPLACEMENT CHARACTER}" if category(character) in {"Cc", "Cf", "Cs", "Zl", "Zp"} else character


def pad(text: str, width: int) -> str:
    """Pad text with trailing spaces to `width` cells."""
    return text + " " * (width - display_width(text))


def flow(items: Iterable[str], width: int, separator: str = ", ") -> list[str]:
    """Pack the items into lines of at most `width` cells. An item is never split, even if it is too wide."""
    lines: list[str] = []
    line = ""
    for item in items:
        if line and display_width(line) + display_width(separator) + display_width(item) > width:
            lines.append(line + separator.rstrip())
            line = item
        else:
            line = line + separator + item if line else item
    return [*lines, line] if line else lines


def sentence_lines(text: str, width: int) -> list[str]:
    """Wrap text at spaces into lines of at most `width` cells."""
    return flow(printable(text).split(), width, " ")


def beside(left: str, right: str, width: int = WIDTH) -> int:
    """Return the number of spaces, at least two, that aligns `right` with the right margin."""
    return max(2, width - display_width(left) - display_width(right))
