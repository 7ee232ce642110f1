"""Tokenizer for the `key=value` pairs in a line of text.

A value is a quoted string, or runs to the next space outside brackets, as in `value=Order(id=7, qty=1)`. Pairs inside a
value belong to that value. Pairs in brackets that follow no key are fields of the line: `(role=leader, term=2)`, or the
spans of Rust's tracing, `job{lock=jobs}:run{n=1}:`. The time is linear in the length of the line.
"""

import re
from collections.abc import Iterator
from typing import NamedTuple

from dscheck.traces.formats.json_text import object_or_none

_KEY = re.compile(r"(?<![^\s,;(\[{])([A-Za-z_@][\w.@/-]*+)=")
_STRING = r"""(?:"(?:[^"\\]++|\\.)*+"|'(?:[^'\\]++|\\.)*+')"""
_QUOTED = re.compile(_STRING)
_WORD = re.compile(r"(?:[^\s,;()\[\]{}<]++|[,;](?![A-Za-z_]\w*+=))*+")
# A string counts only where a value can start, so that the apostrophe in "can't" opens none. The length is bounded
# because an unclosed quote is scanned in vain.
_BRACKET = re.compile(r"""[()\[\]{}]|(?<=[=(\[{,: ])(?:"(?:[^"\\]|\\.){0,2000}+"|'(?:[^'\\]|\\.){0,2000}+')""")
_CLOSING = {"(": ")", "[": "]", "{": "}"}
_REPR = re.compile(r"<[^<>=]{0,200}+>|<")  # <Mode.LEADER: 2>
_STRUCT = re.compile(r" \{ \w++: ")  # Rust's Debug format: Order { id: 7 }
_SPANS = re.compile(r"(?:[\w.-]++(?:\{(?:[^{}]++|\{[^{}]*+\})*+\})?:)++(?= )")
# In logfmt, `key= word` is an empty value. After these keys the spaces are padding, as from `term=%3d`.
_PADDED_VALUE = re.compile(r"\b(node|role|state|term|epoch) ?= ++(?=[\w.-]++(?!=))")
_LITERALS = {"": None, "None": None, "null": None, "nil": None, "<nil>": None, "True": "true", "False": "false"}


class DamagedLine(ValueError):
    """A line starts a JSON object or a quoted value, and does not finish it."""


class Pair(NamedTuple):
    """A key and its value.

    Attributes:
        in_span: it is a field of a span at the start of the text.
        following: the words between an unquoted value and the next key, which may be the rest of the value.
    """

    key: str
    value: str | None
    in_span: bool
    following: str


def pairs_in(text: str) -> Iterator[Pair]:
    """Yield the pairs of a text from left to right.

    >>> [pair[:2] for pair in pairs_in('job{lock=a}: put value=Order(id=7, qty=1) by="b c"')]
    [('lock', 'a'), ('value', 'Order(id=7, qty=1)'), ('by', 'b c')]

    Raises:
        DamagedLine: a quoted value is not closed.
    """
    if "= " in text:
        text = _PADDED_VALUE.sub(r"\1=", text)
    spans = _SPANS.match(text) if "}:" in text else None
    spans_end = spans.end() if spans else 0
    brackets: _Brackets | None = None
    key = _KEY.search(text)
    while key is not None:
        start = key.end()
        is_open = False
        if text.startswith(('"', "'"), start):
            quoted = _QUOTED.match(text, start)
            if quoted is None:
                raise DamagedLine
            end = quoted.end()
            value: str | None = _unquoted(quoted[0])
        else:
            end = _end_of_word(text, start)
            if text[end : end + 1] not in ("", " ") or text.startswith(" { ", end):
                brackets = brackets or _Brackets(text)
                end = brackets.end_of_value(start, end)
            word = text[start:end].rstrip(",;:")
            value = _LITERALS.get(word, word)
            is_open = text[end : end + 1].isspace()
        next_key = _KEY.search(text, end)
        following = text[end : next_key.start() if next_key else None].strip() if is_open else ""
        yield Pair(key[1], value, start < spans_end, following)
        key = next_key


def _end_of_word(text: str, start: int) -> int:
    word = _WORD.match(text, start)
    assert word is not None  # the pattern also matches the empty string
    return word.end()


class _Brackets:
    """The matching brackets of a text."""

    def __init__(self, text: str) -> None:
        self._text = text
        self._closed_at: dict[int, int] = {}
        opened: list[int] = []
        for token in _BRACKET.finditer(text):
            if token[0] in _CLOSING:
                opened.append(token.start())
            elif opened and token[0] in ")]}":
                # The kinds need not agree: [1, 5) is an interval.
                self._closed_at[opened.pop()] = token.start()
        self._closing = set(self._closed_at.values())

    def end_of_value(self, start: int, end: int) -> int:
        """Return the end of the unquoted value at `start`, whose first word ends at `end`."""
        text = self._text
        while end < len(text):
            if text[start].isupper() and _STRUCT.match(text, end):
                end += 1
            character = text[end]
            if character in _CLOSING:
                end = self._closed_at.get(end, end) + 1
            elif bracketed := _REPR.match(text, end):
                end = bracketed.end()
            elif character in ")]}" and end not in self._closing and text[end + 1 : end + 2].isalnum():
                end += 1
            else:
                break
            end = _end_of_word(text, end)
        return end


def _unquoted(value: str) -> str:
    if "\\" in value and (escaped := object_or_none(f'{{"value":{value}}}')) is not None:
        return str(escaped["value"])
    return value[1:-1].replace("\\" + value[0], value[0])
