"""Parser for EDN, Clojure's data notation (https://github.com/edn-format/edn).

Keywords and symbols become strings without a colon, vectors and lists become lists, and tags are dropped. Set
elements and map keys are converted to hashable values.
"""

import re
from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import partial
from typing import Any

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.traces.errors import TraceError, shortened
from dscheck.traces.events.event import Place
from dscheck.traces.events.recorded_values import Map, exact_number, frozen
from dscheck.traces.logs.syntax.json_text import CUT_OFF, conflicting_keys

_TOKEN = lazy_pattern(
    r"""[\s,]*(?:
      (?P<open>\#?\{|\[|\()
    | (?P<close>[\]\})])
    | :(?P<keyword>[^\s,;"()\[\]{}]+)
    | (?P<number>[+-]?\d+)N?(?=[\s,;"()\[\]{}]|\Z)
    | "(?P<string>[^"\\]*(?:\\.[^"\\]*)*)"
    | (?P<comment>;[^\n]*)
    | (?P<discard>\#_)
    | \\(?P<character>u[0-9a-fA-F]{4}|[a-zA-Z]+|.)
    | (?P<tag>\#[^\s,;"()\[\]{}\#]+)
    | (?P<atom>[^\s,;"()\[\]{}\\]+)
    | (?P<end>\Z)
    )""",
    re.VERBOSE | re.DOTALL,
)
_CLOSES = {"{": "}", "#{": "}", "[": "]", "(": ")"}
_CHARACTERS = {"newline": "\n", "return": "\r", "space": " ", "tab": "\t", "formfeed": "\f", "backspace": "\b"}
_UNICODE = lazy_pattern(r"u[0-9a-fA-F]{4}")
_ESCAPE = lazy_pattern(r"\\(?:u([0-9a-fA-F]{4})|([0-7]{1,3})|(.))", re.DOTALL)
_ESCAPED = {"n": "\n", "t": "\t", "r": "\r", "b": "\b", "f": "\f", '"': '"', "\\": "\\"}
_CONSTANTS = {"nil": None, "true": True, "false": False}
_FLOAT = lazy_pattern(r"[+-]?\d+(?:\.\d*)?(?:[eE][+-]?\d{1,2})?M?")
_MAX_DIGITS = 4000
_MAX_DEPTH = 100
_DEPTH_REMEDY = f"the limit is {_MAX_DEPTH} levels; look for brackets that are never closed"
_MAX_FLOAT_LENGTH = 200  # characters; with a two-digit exponent, such a number is finite
_Error = Callable[[int, str, str], TraceError]  # from a position, a message and a remedy


class _Open:
    """A collection whose closing bracket has not been read yet."""

    __slots__ = ("bracket", "discards", "items", "start")

    def __init__(self, bracket: str, start: int) -> None:
        self.bracket = bracket
        self.start = start
        self.items: list[Any] = []
        self.discards = 0


def values(
    text: str, file: str, first_line: int = 1, *, inside: bool = False, repeated: list[str] | None = None
) -> Iterator[tuple[int, Any]]:
    """Yield the top-level values of a text, each with the line on which it starts.

    Args:
        inside: yield the elements of top-level vectors and lists instead of the collections.
        repeated: receives the keys to which a value gives two entries, before it is yielded.
    """
    error = partial(_syntax_error, text, file, first_line)
    stack = [_Open("", 0)]
    match = _TOKEN.match
    position = counted = 0
    line = first_line
    while True:
        token = match(text, position)
        if token is None:
            raise error(position, "not EDN", "check the quotes and escapes")
        kind = token.lastgroup
        assert kind is not None  # each alternative is a group
        position = token.end()
        written = token[kind]
        start = token.start(kind)
        top = stack[-1]
        if kind == "open":
            stack.append(_Open(written, start))
            if len(stack) > _MAX_DEPTH:
                raise error(start, "nested too deeply", _DEPTH_REMEDY)
            continue
        if kind == "discard":
            top.discards += 1
            continue
        if kind in ("comment", "tag"):  # a tag is dropped and its value is kept
            continue
        if kind == "end":
            break
        if kind == "close":
            if len(stack) == 1 or _CLOSES[top.bracket] != written:
                raise error(start, f"`{written}` closes nothing", "remove it, or check the brackets before it")
            if top.discards:
                raise error(start, "#_ has no value to discard", "remove the #_")
            value = _closed(top, error)
            if repeated is not None and top.bracket == "{" and 2 * len(value) < len(top.items):
                entries = zip(top.items[::2], top.items[1::2], strict=True)
                # The keys 1 and 1.0 are two entries, even if their values agree.
                repeated += map(str, conflicting_keys((frozen(key), (repr(key), entry)) for key, entry in entries))
            start = top.start
            handed_out = inside and _is_outermost(stack)
            stack.pop()
            top = stack[-1]
            if handed_out:
                continue
        else:
            if kind == "number" and len(written) > _MAX_DIGITS:
                raise error(start, "the number has too many digits", "quote it")
            value = _atom(kind, written)
        if top.discards:
            top.discards -= 1
        elif len(stack) == 1 or (inside and _is_outermost(stack)):
            line += text.count("\n", counted, start)
            counted = start
            yield line, value
        else:
            top.items.append(value)
    if len(stack) > 1:
        raise error(stack[-1].start, f"`{stack[-1].bracket}` is never closed", CUT_OFF)


def _is_outermost(stack: list[_Open]) -> bool:
    """Return whether the current collection is a top-level vector or list that `#_` does not discard."""
    return len(stack) == 2 and stack[1].bracket in ("[", "(") and not stack[0].discards


def _closed(of: _Open, error: _Error) -> Any:
    if of.bracket == "#{":
        elements = frozenset(map(frozen, of.items))
        if len(elements) < len(of.items):
            raise error(of.start, "a set repeats an element", "if the duplicate was observed, record a vector instead")
        return elements
    if of.bracket != "{":
        return of.items
    if len(of.items) % 2:
        raise error(of.start, "a map has a key without a value", "add the value, or nil")
    keys = of.items[::2]
    items = of.items[1::2]
    if all(isinstance(key, str) for key in keys):
        return dict(zip(keys, items, strict=True))
    return Map(zip(map(frozen, keys), items, strict=True))


def _atom(kind: str, written: str) -> Any:
    if kind == "number":
        return int(written)
    if kind == "string":
        return _unescaped(written) if "\\" in written else written
    if kind == "keyword":
        return written
    if kind == "character":
        if _UNICODE.fullmatch(written):
            return chr(int(written[1:], 16))
        return _CHARACTERS.get(written) or written[0]
    if written in _CONSTANTS:
        return _CONSTANTS[written]
    if _FLOAT.fullmatch(written) and len(written) < _MAX_FLOAT_LENGTH:
        with suppress(ValueError):  # a number beyond the range of doubles stays a string too
            return exact_number(written.rstrip("M"), is_decimal=written.endswith("M"))
    return written  # a symbol, or a number that Python has no literal for, such as 1/2


def _unescaped(written: str) -> str:
    def plain(match: re.Match[str]) -> str:
        hexadecimal, octal, other = match.groups()
        if other is None:
            return chr(int(hexadecimal, 16) if hexadecimal else int(octal, 8))
        return _ESCAPED.get(other, match[0] if other.isalnum() else other)

    # The escapes denote UTF-16 code units, two of which may form one character.
    return _ESCAPE.sub(plain, written).encode("utf-16-le", "surrogatepass").decode("utf-16-le", "surrogatepass")


def _syntax_error(text: str, file: str, first_line: int, position: int, message: str, remedy: str) -> TraceError:
    rest = text[position:].lstrip(" ,\t\n")
    here = rest[:40].split("\n", 1)[0]
    position = len(text) - len(rest)
    place = Place(file, first_line + text.count("\n", 0, position))
    return TraceError(place, f"{message}: {shortened(here, 40)}", remedy)
