"""Regular expressions mean the same in every supported Python.

Before 3.11.5, and so in Debian 12, `(?:ab+c)*+` keeps the characters that its last, failed iteration has consumed
(CPython's issue 106052). With an atomic group, `(?>ab+c)*+`, all versions agree.
"""

import ast
import re
from pathlib import Path
from re import _parser

import pytest

pytestmark = pytest.mark.second_tier

PACKAGE = Path(__file__).resolve().parents[1] / "dscheck"
POSSESSIVE_GROUP = re.compile(r"\)([*+?]|\{[{\d,}]*\})\+")
SAFE_BODIES = {_parser.ATOMIC_GROUP, _parser.LITERAL, _parser.NOT_LITERAL, _parser.IN, _parser.ANY}


def strings_in(node):
    """Yield the string literals, with an `x` for each placeholder."""
    if isinstance(node, ast.JoinedStr):
        yield "".join(part.value if isinstance(part, ast.Constant) else "x" for part in node.values)
    elif isinstance(node, ast.Constant) and isinstance(node.value, str | bytes):
        yield node.value.decode("latin-1") if isinstance(node.value, bytes) else node.value
    else:
        for child in ast.iter_child_nodes(node):
            yield from strings_in(child)


def is_portable(parsed):
    if not isinstance(parsed, _parser.SubPattern | tuple | list):
        return True
    if len(parsed) == 2 and parsed[0] is _parser.POSSESSIVE_REPEAT:
        body = parsed[1][2]
        if len(body) != 1 or body[0][0] not in SAFE_BODIES:
            return False
    return all(map(is_portable, parsed))


@pytest.mark.parametrize(("pattern", "portable"), [("a(?=(?:b+c)*+)", False), ("(?>b+c)*+", True), ("[bc]++", True)])
def test_plain_group_is_noticed(pattern, portable):
    assert is_portable(_parser.parse(pattern)) is portable


def test_possessive_quantifiers_repeat_only_characters_and_atomic_groups():
    texts = [text for path in PACKAGE.rglob("*.py") if POSSESSIVE_GROUP.search(text := path.read_text("utf-8"))]
    patterns = [one for text in texts for one in strings_in(ast.parse(text)) if POSSESSIVE_GROUP.search(one)]
    assert patterns
    assert [pattern for pattern in patterns if not is_portable(_parser.parse(pattern))] == []
