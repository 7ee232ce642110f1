"""Measuring, sanitizing and wrapping terminal text.

Control characters in source text are replaced with visible ones, so they cannot move the cursor or change the
text direction.
"""

from collections.abc import Callable, Iterable, Iterator
from unicodedata import category

WIDTH = 100
"""Line width in cells. The CLI lowers it for a narrow terminal before it imports any renderer."""
MIN_WIDTH = 60
_TAB = "    "
_FIRST_COMBINING = "\N{COMBINING GRAVE ACCENT}"
# ASCII fallbacks for drawing characters, chosen to preserve the width of a diagram.
IN_ASCII = str.maketrans("╵╷│╴┘┐┤╶└┌├─┴┬┼●▶◀✗≈…◉○┊═╌", "|||-+++-+++-+++*><x~.@o:=-") | {ord("→"): "->"}


def display_width(text: str) -> int:
    """Return the width of printable text in terminal cells."""
    if text.isascii() or max(text) < _FIRST_COMBINING:  # Most output needs no table, which is slow to import.
        return len(text)
    from rich.cells import cell_len

    return cell_len(text)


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


def flow(
    items: Iterable[str], width: float, separator: str = ", ", measure: Callable[[str], float] = display_width
) -> list[str]:
    """Pack the items into lines of at most `width` cells. An item is never split, even if it is too wide."""
    lines: list[str] = []
    line = ""
    for item in items:
        if line and measure(line + separator + item) > width:
            lines.append(line + separator.rstrip())
            line = item
        else:
            line = line + separator + item if line else item
    return [*lines, line] if line else lines


def sentence_lines(text: str, width: int) -> list[str]:
    """Wrap text at spaces into lines of at most `width` cells."""
    return flow(printable(text).split(), width, " ")


def fitted_lines(text: str, width: float, measure: Callable[[str], float] = display_width) -> list[str]:
    """Like `sentence_lines`, but also split a word that is too wide, such as compact JSON. There is always a line."""
    pieces = (piece for word in printable(text).split() for piece in _pieces(word, width, measure))
    return flow(pieces, width, " ", measure) or [""]


def _pieces(word: str, width: float, measure: Callable[[str], float]) -> Iterator[str]:
    """Split a word into pieces that fit on a line, preferably after punctuation."""
    while len(word) > 1 and measure(word) > width:
        end = next(end for end in range(1, len(word)) if measure(word[: end + 1]) > width)
        end = max(word.rfind(sign, end // 2, end) + 1 for sign in ",.(/_-") or end
        yield word[:end]
        word = word[end:]
    yield word


def beside(left: str, right: str, width: int = WIDTH) -> int:
    """Return the number of spaces, at least two, that aligns `right` with the right margin."""
    return max(2, width - display_width(left) - display_width(right))
