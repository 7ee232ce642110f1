"""Conservative estimates of text width, since the viewer's font is unknown.

The widths are those of DejaVu Sans, the widest of the fonts that diagrams request.
"""

from math import fsum
from unicodedata import combining, east_asian_width

from dscheck.report.text.columns import fitted_lines, printable

FONTS = "Helvetica, Arial, 'Liberation Sans', 'DejaVu Sans', sans-serif"
BOLD = 1.12  # How much wider bold text is.
_NARROW = frozenset("ijl|!.,:;'`I()[]{} ftr/\\-\"")
_WIDE = frozenset("mwMW@%—…→←✗⟳")
_OF_NARROW = 0.41
_OF_USUAL = 0.63
_OF_CAPITAL = 0.72
_OF_WIDE = 1.0
_OF_FULL = 1.05


def text_width(text: str, size: float) -> float:
    """Estimate the width of one line in pixels, for a font of `size` pixels."""
    return round(size * fsum(map(_width, printable(text))), 1)


def _width(character: str) -> float:
    if combining(character):
        return 0.0
    if character in _NARROW:
        return _OF_NARROW
    if character in _WIDE:
        return _OF_WIDE
    if not character.isascii() and east_asian_width(character) in "WFA":
        return _OF_FULL
    return _OF_CAPITAL if character.isupper() else _OF_USUAL


def wrapped(text: str, size: float, width: float) -> list[str]:
    """Wrap text to `width` pixels, breaking at spaces and inside any word that is too wide on its own."""
    return fitted_lines(text, width, lambda line: text_width(line, size))
