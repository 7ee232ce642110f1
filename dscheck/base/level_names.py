"""The table of log levels and their spellings."""

from typing import NamedTuple


class _Spellings(NamedTuple):
    """The words for one level, separated by spaces.

    Attributes:
        anywhere: words recognized in a line of text, in any case. The first is the most common.
        in_capitals: words recognized in a line of text only in capitals, such as `ERRO`.
        in_fields: words recognized only where a level is expected, as in `level=ftl`.
        letters: the abbreviations of glog and MongoDB.
    """

    anywhere: str
    in_capitals: str = ""
    in_fields: str = ""
    letters: str = ""


_TABLE = {
    "trace": _Spellings("trace", "trac", "trc trce"),
    "debug": _Spellings("debug dbg", "debu", "dbug", "D D1 D2 D3 D4 D5"),
    "info": _Spellings("info inf", "", "information", "I"),
    "notice": _Spellings("notice"),
    "warning": _Spellings("warn warning wrn", letters="W"),
    "error": _Spellings("error err severe", "erro", letters="E"),
    "critical": _Spellings("critical crit"),
    "fatal": _Spellings("fatal", "fata", "ftl", "F"),
    "alert": _Spellings("", "alert"),
    "emergency": _Spellings("", "emerg", "emergency"),
    "panic": _Spellings("panic", "", "pani pnc"),
}
_WITHOUT_RANK = ("log", "fine", "finer", "finest", "success", "verbose")  # recognized in capitals, but not in `LEVELS`

LEVELS = tuple(_TABLE)
ERROR_LEVELS = LEVELS[LEVELS.index("error") :]
_ERROR_WORDS = (*ERROR_LEVELS, "severe")
BY_WORD = {
    word: level for level, own in _TABLE.items() for word in f"{own.anywhere} {own.in_capitals} {own.in_fields}".split()
}
BY_LETTER = {letter: level for level, own in _TABLE.items() for letter in own.letters.split()}


def _most_common(*levels: str) -> list[str]:
    return [_TABLE[level].anywhere.split()[0].upper() for level in levels]


OF_OTLP = _most_common("trace", "debug", "info", "warning", "error", "fatal")
# Alternatives for regular expressions.
MAIN_LEVELS = "|".join(_most_common("debug", "info", "warning", "error", "critical", "fatal"))
LEVEL_WORDS = "|".join(word for own in _TABLE.values() for word in own.anywhere.split())
CAPITALS = "|".join((LEVEL_WORDS, *filter(None, (own.in_capitals for own in _TABLE.values())), *_WITHOUT_RANK)).upper()


def level_named(text: str | None) -> str | None:
    """Return the level that a word spells, if any."""
    return BY_WORD.get((text or "").lower())


def logged_level(text: str | None) -> str | None:
    """Return the level that a logged word or letter stands for, if it is known."""
    word = (text or "").strip()  # Log4j pads its levels.
    return level_named(word) or BY_LETTER.get(word)


def resembled_error(text: str | None) -> str | None:
    """Return the error level that an unknown word abbreviates, or from which it differs by one letter.

    >>> [resembled_error(word) for word in ("eror", "CRT", "dpanic", "silly", "ERR")]
    ['error', 'critical', 'panic', None, None]
    """
    word = "".join(filter(str.isalpha, text or "")).lower()
    if not word or logged_level(text):
        return None
    similar = (full for full in _ERROR_WORDS if _abbreviates(word, full) or _differs_by_a_letter(word, full))
    return level_named(next(similar, None))


def _abbreviates(word: str, full: str) -> bool:
    """Return whether a word is a subsequence of `full` with the same first letter, as `crt` is of `critical`."""
    remaining = iter(full)
    return word[0] == full[0] and all(letter in remaining for letter in word)


def _differs_by_a_letter(word: str, full: str) -> bool:
    """Return whether one letter is added, missing, replaced or moved."""

    def variants(text: str) -> set[str]:
        return {text, *(text[:at] + text[at + 1 :] for at in range(len(text)))}

    return abs(len(word) - len(full)) <= 1 and not variants(word).isdisjoint(variants(full))
