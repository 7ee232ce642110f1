"""Boolean queries over the words of a line, which are necessary conditions for a regular expression or a key.

A word is a run of ASCII letters, in any case. The query of an expression is derived from its syntax tree, as in Russ
Cox, "Regular Expression Matching with a Trigram Index" (2012). A query may select too many lines, but never too few.
"""

import re
from collections.abc import Iterable, Sequence
from functools import cache, cached_property
from itertools import filterfalse
from re import _compiler, _parser  # type: ignore[attr-defined]  # The standard library has no public syntax tree.
from string import ascii_letters
from typing import Any, NamedTuple

from dscheck.base.lazy_pattern import KeywordPattern, lazy_pattern

_JOINERS = b"_-."  # A key may have these between its letters.
_KEPT = {ord(one): one.lower() for one in f"{ascii_letters}{_JOINERS.decode()}\n"} | dict.fromkeys(b"0123456789", "0")
_AS_TOKENS = "".join(_KEPT.get(code, " ") for code in range(256)).encode()
_AS_KEYS = bytes(ord("=") if code in b"=:" else token for code, token in enumerate(_AS_TOKENS))
_AS_WORDS = bytes.maketrans(b"0" + _JOINERS, b"    ")
_END_OF_NUMBER = b"0 "
_LETTERS = lazy_pattern("[a-z]+")
_ESCAPED_SPACE = lazy_pattern(rb"\\(?:[bfnrt]|u[\da-fA-F]{4})")
_READ_AS_NULL = " null none "  # The readers write these for `nil` and for an empty value.


class Word(NamedTuple):
    """Selects the lines with some letters.

    Attributes:
        text: the letters in lower case, with a space at each end at which the word must begin or end.
        is_key: it is a whole word before `=` or `:`, in which `_`, `-` and `.` are ignored. Digits do not end it.
    """

    text: str
    is_key: bool = False


class Combination(NamedTuple):
    """Selects the lines that all parts select, or else those that any part selects."""

    needs_all: bool
    parts: tuple[Query, ...]


Query = Word | Combination
EVERY_LINE = Combination(True, ())
NO_LINE = Combination(False, ())


def all_of(queries: Iterable[Query]) -> Query:
    """Return the conjunction of queries."""
    return _combined(queries, needs_all=True)


def any_of(queries: Iterable[Query]) -> Query:
    """Return the disjunction of queries."""
    return _combined(queries, needs_all=False)


def _combined(queries: Iterable[Query], *, needs_all: bool) -> Query:
    parts: dict[Query, None] = {}
    for query in queries:
        if isinstance(query, Combination) and query.needs_all == needs_all:
            parts |= dict.fromkeys(query.parts)
        elif isinstance(query, Combination) and not query.parts:
            return query
        else:
            parts[query] = None
    return next(iter(parts)) if len(parts) == 1 else Combination(needs_all, tuple(parts))


def key_query(key: str) -> Query:
    """Return the query for a key of letters, in any case and with any separators between them."""
    return Word(f" {key.encode().translate(_AS_TOKENS, _JOINERS).decode()} ", is_key=True)


def phrase_query(text: str) -> Query:
    """Return the query for a text that consists of whole words."""
    return all_of(Word(f" {word} ") for word in _LETTERS.findall(text.encode().lower().decode()))


def pattern_query(pattern: re.Pattern[str] | KeywordPattern) -> Query:
    """Return a query that selects every line in which an expression matches a key, a value or a part of the text.

    >>> lines = WordIndex(b"lock free\\nblocked\\nLOCKED\\n")
    >>> lines.selected(pattern_query(re.compile(r"(?i)\\block(?:ed| released)")), range(3))
    [2]
    """
    return _sequence_query(_parser.parse(pattern.pattern, pattern.flags), follows_break=False)[0]


def required_text(pattern: re.Pattern[str]) -> str:
    """Return a text that is in every match of an expression, and that JSON does not escape. It may be empty.

    >>> required_text(re.compile(r'^=== RUN +"(Test|Fuzz)'))
    '=== RUN'
    """
    if pattern.flags & re.IGNORECASE:
        return ""
    items = _parser.parse(pattern.pattern, pattern.flags)
    literals = "".join(chr(argument) if operator is _parser.LITERAL else "\n" for operator, argument in items)
    return max(re.findall(r"[\w =#*:-]+", literals, re.ASCII), key=len, default="")


def within_words(query: Query) -> Query:
    """Return the query for a part of a line, which may begin or end in the middle of a word."""
    if isinstance(query, Word):
        return Word(query.text.strip())
    return _combined(map(within_words, query.parts), needs_all=query.needs_all)


def _sequence_query(items: Iterable[tuple[Any, Any]], *, follows_break: bool) -> tuple[Query, bool]:
    """Return the query of consecutive nodes of a syntax tree, and whether a letter after them would begin a word."""
    queries: list[Query] = []
    word = ""
    for operator, argument in items:
        is_literal = operator is _parser.LITERAL
        if is_literal and chr(argument) in ascii_letters:
            word += (" " if follows_break else "") + chr(argument).lower()
            follows_break = False
            continue
        is_break = is_literal and argument < 128  # Some other characters match a letter if case is ignored.
        queries.append(_word_query(f"{word} " if is_break else word))
        word = ""
        query, follows_break = (EVERY_LINE, is_break) if is_literal else _node_query(operator, argument, follows_break)
        queries.append(query)
    return all_of((*queries, _word_query(word))), follows_break


def _word_query(text: str) -> Query:
    return Word(text) if len(text.strip()) > 1 and text not in _READ_AS_NULL else EVERY_LINE


def _node_query(operator: Any, argument: Any, follows_break: bool) -> tuple[Query, bool]:
    match operator:
        case _parser.SUBPATTERN:
            return _sequence_query(argument[-1], follows_break=follows_break)
        case _parser.ATOMIC_GROUP:
            return _sequence_query(argument, follows_break=follows_break)
        case _parser.BRANCH:
            branches = [_sequence_query(branch, follows_break=follows_break) for branch in argument[1]]
            return any_of(query for query, _ in branches), all(is_break for _, is_break in branches)
        case _parser.MAX_REPEAT | _parser.MIN_REPEAT | _parser.POSSESSIVE_REPEAT if argument[0] > 0:
            return _sequence_query(argument[2], follows_break=follows_break)[0], False
        case _parser.AT:
            return EVERY_LINE, follows_break or argument in (_parser.AT_BOUNDARY, _parser.AT_BEGINNING)
        case _parser.ASSERT if argument[0] < 0:
            return EVERY_LINE, follows_break or _sequence_query(argument[1], follows_break=False)[1]
        case _parser.ASSERT_NOT if argument[0] < 0 and len(argument[1]) == 1 and argument[1][0][0] is _parser.IN:
            return EVERY_LINE, follows_break or all(map(_compiler.compile(argument[1]).fullmatch, ascii_letters))
        case _parser.ASSERT:
            return _sequence_query(argument[1], follows_break=False)[0], follows_break
        case _parser.ASSERT_NOT:
            return EVERY_LINE, follows_break
    return EVERY_LINE, False


class WordIndex:
    """The words of a block of lines, each of which ends with a newline.

    A block has few distinct words, so most parts of a query are discarded without looking at any line.
    """

    def __init__(self, block: bytes) -> None:
        # `a\tlock` has the word `lock` if it is decoded, and else `tlock`.
        if b"\\" in block and _ESCAPED_SPACE.search(block):
            lines = block.split(b"\n")
            block = b"\n".join(
                [line + b" " + _ESCAPED_SPACE.sub(b" ", line) if b"\\" in line else line for line in lines]
            )
        self._block = block
        self._tokens = block.translate(_AS_TOKENS)
        # The text between two numbers repeats as a whole, so it is split into tokens only once.
        phrases = _END_OF_NUMBER.join(set(self._tokens.split(_END_OF_NUMBER))) + _END_OF_NUMBER
        distinct = b" ".join(set(phrases.split()))
        words = b" ".join((b"", *set(distinct.translate(_AS_WORDS).split()), b"")).decode()
        self._occurs = cache(words.__contains__)  # The signals share many words.
        self._distinct_keys = set(distinct.translate(None, _JOINERS).split())

    def selected(self, query: Query, indices: Sequence[int]) -> Sequence[int]:
        """Return those of the lines with these indices that a query selects, in any order."""
        return self._among(self._pruned(query), indices)

    @cached_property
    def _words(self) -> list[str]:
        return f" {self._tokens.translate(_AS_WORDS).decode()}".replace("\n", " \n ").split("\n")

    @cached_property
    def _keys(self) -> list[str]:
        return self._block.translate(_AS_KEYS, _JOINERS).decode().split("\n")

    def _pruned(self, query: Query) -> Query:
        if isinstance(query, Word):
            if query.is_key:
                return query if query.text.strip().encode() in self._distinct_keys else NO_LINE
            return query if self._occurs(query.text) else NO_LINE
        return _combined(map(self._pruned, query.parts), needs_all=query.needs_all)

    def _among(self, query: Query, indices: Sequence[int]) -> Sequence[int]:
        if isinstance(query, Word) and query.is_key:
            key = query.text.strip()  # An expression that begins with a literal is searched much faster.
            has_key, lines = re.compile(f"{key}(?<![a-z0]{key}) *=").search, self._keys
            return [index for index in indices if has_key(lines[index])]
        if isinstance(query, Word):
            text, lines = query.text, self._words
            return [index for index in indices if text in lines[index]]
        if query.needs_all:
            for part in query.parts:
                indices = self._among(part, indices)
            return indices
        found: list[int] = []
        for part in query.parts:
            if selected := set(self._among(part, indices)):
                found += selected
                indices = list(filterfalse(selected.__contains__, indices))
        return found
