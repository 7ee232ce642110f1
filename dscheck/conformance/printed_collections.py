"""Splits the text that a program prints for a collection, such as `(1, 0)` or `Ballot(round=1, node=0)`.

Only the outermost level is split. Its parts stay text, since their types in the spec decide how they are read.
"""

import re
from collections.abc import Iterator
from functools import lru_cache
from typing import Any

_COLLECTION = re.compile(r"(?P<name>\w*)(?P<opening>[(\[{])(?P<inside>.*)(?P<closing>[)\]}])", re.DOTALL)
_QUOTED = r"""'[^'\\]*'|"[^"\\]*\""""
_PIECE = re.compile(rf"{_QUOTED}|[()\[\]{{}},:=]")
_CLOSING = {"(": ")", "[": "]", "{": "}"}
_WRAPPERS = frozenset({"set", "frozenset", "deque"})  # Python prints these around a literal.


class _Unbalanced(Exception):
    """The outer brackets do not belong together, as in `(1)(2)`, or an inner one has no partner."""


@lru_cache(maxsize=1024)  # A search compares each recorded value with many values of the spec.
def collection_in(text: str, record: str = "") -> Any:
    """Return the list, set or dict of texts that `text` spells, or `text` itself if it spells none.

    Args:
        text: A recorded value.
        record: The name that may precede the parenthesis, if a record is expected.
    """
    match = _COLLECTION.fullmatch(text)
    if match is None or match["closing"] != _CLOSING[match["opening"]]:
        return text
    name, inside = match["name"], match["inside"].strip()
    if name in _WRAPPERS:
        inner = collection_in(inside) if inside.startswith(("{", "[")) else None if inside else frozenset()
        return text if inner is None or isinstance(inner, str) else inner
    if name not in ("", record):
        return text
    try:
        items = list(_split(inside.removesuffix(","), ",")) if inside else []
        pairs = [list(_split(item, "=" if name else ":")) for item in items]
    except _Unbalanced:
        return text
    is_set = match["opening"] == "{"
    if (name or is_set) and all(len(pair) == 2 for pair in pairs):
        entries = {_unquoted(key): _unquoted(value) for key, value in pairs}
        return entries if len(entries) == len(pairs) else text
    parts = list(map(_unquoted, items))
    return frozenset(parts) if is_set else parts


def _split(text: str, separator: str) -> Iterator[str]:
    """Yield the parts between the separators that are outside brackets and quotes."""
    start = depth = 0
    for piece in _PIECE.finditer(text):
        depth += (piece[0] in _CLOSING) - (piece[0] in _CLOSING.values())
        if depth < 0:
            raise _Unbalanced
        if depth == 0 and piece[0] == separator:
            yield text[start : piece.start()].strip()
            start = piece.end()
    if depth:
        raise _Unbalanced
    yield text[start:].strip()


def _unquoted(text: str) -> str:
    return text[1:-1] if re.fullmatch(_QUOTED, text) else text
