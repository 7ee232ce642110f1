"""Tokenizer for the `key=value` pairs in a line of text.

A value is a quoted string, or runs to the next space outside brackets, as in `value=Order(id=7, qty=1)`. Pairs inside a
value belong to that value. Pairs in brackets that follow no key are fields of the line: `(role=leader, term=2)`, or the
spans of Rust's tracing, `job{lock=jobs}:run{n=1}:`. The time is linear in the length of the line.
"""

import re
from collections.abc import Iterator

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.traces.logs.syntax.json_text import object_or_none

SPEC_VALUES = ("vars.", "vars_before.", "args.")  # keys for which null is a value, and so differs from an empty one
# In logfmt, `key= word` is an empty value. After these keys the spaces are padding, as from `term=%3d`.
_AFTER_PADDED_KEY = "|".join(rf"(?<=\b{key})" for key in ("node", "role", "state", "term", "epoch"))
_EQUALS = rf"(?:=(?! )|(?= ?= )(?:{_AFTER_PADDED_KEY}) ?= ++(?=[\w.-]++(?!=))|=)"
# An unquoted value, up to a space, a bracket or the next pair: all of `a,b`, but only `a` of `a,b=1`.
_WORD = lazy_pattern(rf"(?>[^\s,;()\[\]{{}}<]++|[,;](?![A-Za-z_]\w*+{_EQUALS}))*+")
_QUOTED = r""""(?>[^"\\]++|\\.)*+"|'(?>[^'\\]++|\\.)*+'"""
_OPEN_QUOTE = lazy_pattern(r"""=(?:"(?>[^"\\]++|\\.)*+(?!")|'(?>[^'\\]++|\\.)*+(?!'))""")  # `msg="cut of`
_KEY = r"[A-Za-z_@][\w.@/-]*+|vars\.(?>[\w.]|\[\w++\])++"  # An observation has variables such as `Client[0].mode`.
_PAIR = lazy_pattern(rf"(?<![^\s,;(\[{{])({_KEY}){_EQUALS}(?:({_QUOTED})|({_WORD.pattern}))")
# A string counts only where a value can start, so that the apostrophe in "can't" opens none. The length is bounded
# because an unclosed quote is scanned in vain. Each alternative begins with a literal, which `re` finds quickly.
_BRACKET = lazy_pattern(
    r"""\( | \) | \[ | \] | \{ | \}
    | "(?<=[=(\[{,: ]")(?>[^"\\]|\\.){0,2000}+"
    | '(?<=[=(\[{,: ]')(?>[^'\\]|\\.){0,2000}+'
    """,
    re.VERBOSE,
)
_OPENING = ("(", "[", "{")
_REPR = lazy_pattern(r"<[A-Za-z_](?>[^<>]|<[^<>]{0,200}+>){0,200}+>|<")  # <Mode.LEADER: 2>, <Order id=7 qty=1>
_STRUCT = lazy_pattern(r" \{ \w++: ")  # Rust's Debug format: Order { id: 7 }
_SPANS = lazy_pattern(r"(?>[\w.-]++(?:\{(?>[^{}]++|\{[^{}]*+\})*+\})?:)++(?= )")  # `job{lock=a}:run:`
_NO_STRING = lazy_pattern(r"-?\d[\d.eE+-]*|true|false|null")  # Without quotes, these would not be strings.
_ESCAPE = lazy_pattern(r"""\\(?:x[\da-f]{2}|u[\da-f]{4}|U000[\da-f]{5}|[abfnrtv\\'"])""")
# A pair that has one reading: a quoted value is no literal, and an unquoted one ends in no punctuation.
_PLAIN_PAIR = r"""([A-Za-z_][\w.-]*+)=(?:"((?!true"|false"|null")[A-Za-z][^"\\]*+)"|([\w/][\w./:+-]*+(?<![.:])))"""
_PLAIN_WORDS = lazy_pattern(r"(?>[\w.,:/%#-]++(?: ++|\Z))*+")
# A plain pair with the words after it. The last group takes any other text, which `plain_pairs` then rejects.
_PLAIN_PAIRS = lazy_pattern(rf"{_PLAIN_PAIR}(?: |\Z)({_PLAIN_WORDS.pattern})|(.+)", re.DOTALL)
_AFTER_QUOTE = " \t,;:.)]}>"
_MAX_BRACKETED = 2000  # characters
_LITERALS = {"": None, "None": None, "null": None, "nil": None, "<nil>": None, "True": "true", "False": "false"}


class DamagedLine(ValueError):
    """A line starts a JSON object or a quoted value, and does not finish it."""


def may_have_open_quote(text: str) -> bool:
    """Return whether a text has a quote after `=` that is not closed. `pairs_in` accepts every other text."""
    return ('="' in text or "='" in text) and _OPEN_QUOTE.search(text) is not None


def plain_pairs(text: str) -> tuple[dict[str, str], dict[str, str]] | None:
    """Return the values and the following words by key, if a text has only words and distinct, plain pairs.

    Most loggers write nothing else. `pairs_in` yields the same more slowly.

    >>> plain_pairs("node=n1 became leader term=2")
    ({'node': 'n1', 'term': '2'}, {'node': 'became leader', 'term': ''})
    """
    start = _PLAIN_WORDS.match(text)
    values = {}
    following = {}
    for key, quoted, word, words, rest in _PLAIN_PAIRS.findall(text, start.end() if start else 0):
        is_literal = not quoted and word in _LITERALS  # `leader=None`
        if rest or is_literal or key in values:
            return None
        values[key] = quoted or word
        following[key] = "" if quoted else words.strip()
    return values, following


def pairs_in(text: str, written: dict[str, str] | None = None) -> Iterator[tuple[str, str | None, bool, str]]:
    """Yield the pairs of a text from left to right.

    Each item is `(key, value, in_span, following)`. `in_span` is true inside a leading span such as `job{lock=a}:`.
    `following` is text that may be the rest of the value, such as the words before the next key. `written` receives
    the original text of each value that was trimmed, respelled or has escapes.

    >>> [pair[:2] for pair in pairs_in('job{lock=a}: put value=Order(id=7, qty=1) by="b c"')]
    [('lock', 'a'), ('value', 'Order(id=7, qty=1)'), ('by', 'b c')]

    Raises:
        DamagedLine: a quoted value is not closed.
    """
    spans = _SPANS.match(text) if "}:" in text else None
    spans_end = spans.end() if spans else 0
    brackets: _Brackets | None = None
    first = pair = _PAIR.search(text)
    written = {} if written is None else written
    while pair is not None:
        key_start = pair.start()
        is_first = pair is first
        key, quoted, word = pair.groups()
        end = pair.end()
        in_span = end < spans_end
        if key in written:  # In `job{lock=a.}: lock=b`, the second value replaces the first.
            del written[key]
        following = ""
        if quoted:
            pair = _PAIR.search(text, end)
            if text[end : end + 1].strip(_AFTER_QUOTE):  # a quote that was not escaped: "{"id": 7}"
                following = text[end : pair.start() if pair else None].strip()
            elif key.lower() in ("value", "result") and _NO_STRING.fullmatch(quoted[1:-1]):
                following = "(in quotes)"  # `value="1"` is read like `value=1`, since some loggers quote every value.
            if "\\" in quoted:
                written[key] = quoted[1:-1]
            yield key, _unquoted(quoted), in_span, following
            continue
        if word.startswith(('"', "'")):
            raise DamagedLine
        pair = _PAIR.match(text, end + 1) if text[end : end + 1] == " " else None
        if pair is None and end < len(text):
            # If spaces separate the pairs of this line, a comma does not.
            is_after_space = not is_first and text[key_start - 1] == " " and text[key_start - 2] not in ",;"
            brackets = brackets or _Brackets(text)
            start = end - len(word)
            end = brackets.end_of_value(start, end)
            word = text[start:end]
            pair = _PAIR.search(text, end)
            if text[end : end + 1].isspace():
                following = text[end : brackets.end_of_words(pair.start()) if pair else None].strip()
            elif (is_after_space and pair is not None and pair.start() == end + 1) or brackets.is_unmatched(end):
                following = text[end : end + _MAX_BRACKETED].split(maxsplit=1)[0]  # value=cn=a,ou=b
        whole = word
        if word.endswith((",", ";", ":", ".")):
            word, following = _trimmed(key, word, following, is_last=pair is None)
        if word or not key.startswith(SPEC_VALUES):
            if (value := _LITERALS.get(word, word)) != whole:
                written[key] = whole
            yield key, value, in_span, following


def _trimmed(key: str, word: str, following: str, *, is_last: bool) -> tuple[str, str]:
    """Remove the punctuation after an unquoted value, as in `node=n1:`. Return the value and the following text.

    Punctuation that may belong to the value moves to the following text, where the guards can compare it.
    """
    if word.endswith(":") or (is_last and word.endswith((",", ";"))):
        following = f"{word[-1]} {following}".strip()
    word = word.rstrip(",;:")
    if word.endswith(".") and word[-2:-1].isalnum() and key.lower() not in ("value", "result"):
        word = word[:-1]  # the end of a sentence
        following = f". {following}".strip() if key == "key" else following
    return word, following


class _Brackets:
    """The matching brackets of a text."""

    def __init__(self, text: str) -> None:
        self._text = text
        self._closed_at: dict[int, int] = {}
        opened: list[int] = []
        for token in _BRACKET.finditer(text):
            if token[0] in _OPENING:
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
            if character in _OPENING:
                end = self._closed_at.get(end, end) + 1
            elif bracketed := _REPR.match(text, end):
                end = bracketed.end()
            # An unmatched bracket inside a word, as in `value=a)b`, belongs to the value.
            elif character in ")]}" and end not in self._closing and text[end + 1 : end + 2].isalnum():
                end += 1
            else:
                break
            word = _WORD.match(text, end)
            assert word is not None  # the pattern also matches the empty string
            end = word.end()
        return end

    def is_unmatched(self, position: int) -> bool:
        """Return whether the text has a closing bracket at a position, without an opening one."""
        return self._text[position : position + 1] in (")", "]", "}") and position not in self._closing

    def end_of_words(self, next_key: int) -> int:
        """Return where the words before a key end. In `value=Order (id=7)`, they include the bracketed part."""
        return min(self._closed_at.get(next_key - 1, next_key - 1) + 1, next_key + _MAX_BRACKETED)


def unescaped(text: str) -> str:
    """Decode the escapes of Python and Go. This serves only for comparisons, since a logger may escape nothing."""
    return _ESCAPE.sub(lambda escape: escape[0].encode().decode("unicode_escape"), text)


def _unquoted(value: str) -> str:
    if "\\" in value and (escaped := object_or_none(f'{{"value":{value}}}')) is not None:
        return str(escaped["value"])
    return value[1:-1].replace("\\" + value[0], value[0])
