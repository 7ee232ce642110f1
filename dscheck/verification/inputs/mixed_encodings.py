"""Refuses a log that has a word of the user's statements in another encoding.

    rules.dsc, in UTF-8           optional event bad = "Prüfsumme falsch"
    app.log, in Windows-1252      Pr\\xfcfsumme falsch

No line would match, so a rule that forbids that event would pass. The log is searched only if a statement has a
character that is not ASCII.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress

from dscheck.base.decoding import ESCAPED_BYTE, decoded
from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.traces.errors import TraceError
from dscheck.traces.events.event import Place
from dscheck.traces.logs.syntax.files.sources import open_source
from dscheck.traces.options import VerifyOptions
from dscheck.verification.inputs.stated_texts import text_of_file, texts_of_options

# Those in which Windows saves text, and in which its console programs write.
_CODE_PAGES = [f"cp{number}" for number in (*range(1250, 1259), 874, 932, 936, 949, 950, 437, 850, 866)]
_STRING_OR_COMMENT = lazy_pattern(r'("(?:[^"\\\n]|\\.)*")|(?:^|\s)#.*')
_WORD = lazy_pattern(rf"(?:{ESCAPED_BYTE}|[A-Za-z]|[^\0-\x7f])+")


def require_one_encoding(files: Sequence[str], options: VerifyOptions, specs: Iterable[str]) -> None:
    """Raise `TraceError` at the first line that has a stated word in another encoding.

    Args:
        specs: the paths of the specs that were used.
    """
    texts = (*texts_of_options(options), *map(text_of_file, specs))
    words = {word for text in texts for word in _WORD.findall(_STRING_OR_COMMENT.sub(r"\1", text))}
    stated = {other: word for word in sorted(words) for other in _in_other_encodings(word) if other not in words}
    if not stated:
        return
    pattern = re.compile("|".join(map(re.escape, stated)))
    for file in files:
        for block in open_source(file).line_blocks(limit_length=False):
            text = block.data.decode()
            if found := pattern.search(text):
                place = Place(file, block.first_line + text.count("\n", 0, found.start()))
                problem = (
                    f"`{found[0]}` is the stated word `{stated[found[0]]}` in another encoding, so it cannot match"
                )
                remedy = "save the log and what is stated about it as UTF-8, as with: iconv -f cp1252 -t utf-8"
                raise TraceError(place, problem, remedy)


def _in_other_encodings(word: str) -> Iterator[str]:
    """Yield how a word is read from a code page or, if it was read from one, what it may be in UTF-8."""
    data = word.encode("utf-8", "surrogateescape")
    if re.search(ESCAPED_BYTE, word):
        data = re.sub(ESCAPED_BYTE.encode(), lambda escape: bytes.fromhex(escape[0][2:].decode()), data)
        for code_page in _CODE_PAGES:
            with suppress(UnicodeError):
                yield data.decode(code_page)
    elif not word.isascii():
        for code_page in _CODE_PAGES:
            with suppress(UnicodeError):
                if not (encoded := word.encode(code_page)).isascii():  # Shift JIS has `¥` in place of a backslash.
                    yield decoded(encoded)
