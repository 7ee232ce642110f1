"""Finds the lines of a decoded log that hold something other than its text, as after `cat` or `>>`.

Such a line may hide any number of events, so it is reported as unreadable.
"""

from collections.abc import Iterator

from dscheck.base.lazy_pattern import lazy_pattern

# The decoded first bytes of gzip, Zstandard, xz and bzip2, which `cat app.log*` puts after the text.
_COMPRESSED = ("\x1f\\x8b\x08", "(\\xb5/\\xfd", "\\xfd7zXZ\0", "1AY&SY")
# Two bytes of ASCII, read as one character of UTF-16. Box drawing (0x25) and kana (0x30) come in runs in healthy text.
_PAIR = "[" + "".join(f"\\u{high:02x}09-\\u{high:02x}7e" for high in range(0x20, 0x7F) if high not in b"%0") + "]"
_PAIR_WITH_NEWLINE = "[" + "".join(f"\\u{high:02x}0a" for high in range(0x09, 0x7F)) + "]"
# What the newline or the byte-order mark of another encoding becomes, by the byte order of the file.
_LOST_LINE_END = {
    # Gurmukhi and Gujarati have the high byte of a newline too, but their words follow a space.
    "utf-16le": lazy_pattern(r"[\u0a00\ufffe]|[^\0-\xff\u0a00-\u0aff]{2}[\u0a01-\u0abf]"),
    # Common Chinese characters have its low byte, so more must fit.
    "utf-16be": lazy_pattern(rf"[\u0a00\ufffe]|{_PAIR}{{4}}{_PAIR_WITH_NEWLINE}"),
}
# A last line without an end: all pairs, four in a row, or half a character.
_NARROW_ENDING = lazy_pattern(rf"^{_PAIR}{{2,}}$|{_PAIR}{{4}}|\\x[0-9a-f]{{2}}$")
_WIDE_TEXT = lazy_pattern(r"(?:[ -~]\0){6}|\r\0\n")  # UTF-16, read as UTF-8
_MIXED = "is not UTF-16 like the start of the file; text in another encoding, such as UTF-8, may have been appended"


def damaged_lines(text: str, encoding: str) -> Iterator[tuple[int, str]]:
    """Yield the index of the first line with each kind of damage, and its problem.

    Args:
        text: whole lines. Only the last line of a file may lack its newline.
        encoding: that from which they were decoded.
    """
    for at in map(text.find, _COMPRESSED):
        if at >= 0:
            yield text.count("\n", 0, at), "starts compressed data, which is not read"
    if encoding == "utf-8":
        if "\0" in text and (wide := _WIDE_TEXT.search(text)):
            yield text.count("\n", 0, wide.start()), "is UTF-16, unlike the start of the file; PowerShell appends that"
    elif lost := _LOST_LINE_END[encoding].search(text):
        yield text.count("\n", 0, lost.start()), _MIXED
    elif _NARROW_ENDING.search(text.rpartition("\n")[2]):
        yield text.count("\n"), _MIXED
