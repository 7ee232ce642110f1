"""A pre-scan that finds declaration boundaries, unbalanced brackets, comments and mixed indentation.

The scan is linear and recognises only strings, comments, brackets and newlines. It lets the parser handle each
declaration separately, and reject deep nesting before it can overflow the stack.
"""

import re
from collections.abc import Iterator
from functools import lru_cache
from typing import Literal

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.base.record import record
from dscheck.base.source import Span
from dscheck.language.keywords import DECLARATIONS

PIECE = lazy_pattern(r'"[^"\n]*"?|#[^\n]*|[()\[\]{}]|\n')
BLANK = lazy_pattern(r"(?:[ \t\n]|#[^\n]*)*")
WORD = lazy_pattern(r"[A-Za-z_][A-Za-z0-9_]*")
LINE = lazy_pattern(r"^(?P<indent>[ \t]*)(?P<code>[^\s#])?.*\n?", re.MULTILINE)
RULE_DECLARATION = lazy_pattern(r"^(?:rule\b|optional[ \t]+event\b|event[ \t]+\w+[ \t]*=)", re.MULTILINE)
DOCSTRING = lazy_pattern(
    r"""^[ \t]*(?P<it>r?(?P<quotes>"{3}|'{3})(?:(?!(?P=quotes)).)*(?P=quotes))[ \t]*(?=#|$)""", re.MULTILINE | re.DOTALL
)

CLOSER = {"(": ")", "[": "]", "{": "}"}


@record
class BracketProblem:
    """An unbalanced or too deeply nested bracket.

    Attributes:
        kind: `open` is unclosed, `extra` is unopened, `wrong` is mismatched, and `deep` exceeds the limit.
        offset: The offending bracket; for `wrong`, the closing one.
        partner: For `wrong`, the offset of the opening bracket.
    """

    kind: Literal["open", "extra", "wrong", "deep"]
    offset: int
    partner: int | None = None


@record
class Chunk:
    """The text of one top-level declaration.

    Attributes:
        span: Includes the comments and blank lines up to the next declaration.
        word: The first token if it is a word, otherwise empty.
        bracket: The first bracket error, if any.
    """

    span: Span
    word: str
    bracket: BracketProblem | None


def with_docstrings_as_comments(text: str) -> str:
    """Put `#` in place of the first character of each line of a docstring, so that all offsets stay the same.

    A docstring is a string in triple quotes that shares its lines with no code.
    """
    if '"""' not in text and "'''" not in text:
        return text
    return DOCSTRING.sub(lambda docstring: re.sub(r"(?m)^([ \t]*)[^ \t\n]", r"\1#", docstring[0]), text)


def chunks(text: str, max_brackets: int) -> Iterator[Chunk]:
    """Split `text` into declarations at each unindented line.

    Inside brackets, only a declaration keyword starts a new chunk, so an unclosed bracket affects just one
    declaration. Stray code before the first declaration also forms a chunk.

    Args:
        text: The whole file.
        max_brackets: The maximum nesting depth of brackets.
    """
    first = skip_blank(text, 0)
    if first == len(text):
        return
    start = text.rfind("\n", 0, first) + 1
    stack: list[int] = []
    problem: BracketProblem | None = None
    for piece in PIECE.finditer(text, start):
        mark = piece.group()
        at = piece.start()
        if mark == "\n":
            if _begins_declaration(text, at + 1, inside_brackets=bool(stack)):
                yield _chunk(text, start, at + 1, problem, stack)
                start = at + 1
                stack = []
                problem = None
        elif mark in CLOSER:
            stack.append(at)
            if len(stack) > max_brackets and (problem is None or problem.kind != "deep"):
                problem = BracketProblem("deep", at)
        elif mark in ")]}" and problem is None:
            if not stack:
                problem = BracketProblem("extra", at)
            elif CLOSER[text[stack[-1]]] != mark:
                problem = BracketProblem("wrong", at, stack[-1])
            else:
                stack.pop()
    yield _chunk(text, start, len(text), problem, stack)


@lru_cache(maxsize=1)
def is_rule_file(text: str) -> bool:
    """Return whether a file declares a rule or an event, and nothing that only a spec can have."""
    if not RULE_DECLARATION.search(text):
        return False
    text = with_docstrings_as_comments(text)
    found = list(chunks(text, len(text)))
    has_rules = any(RULE_DECLARATION.match(text, chunk.span.start) for chunk in found)
    return has_rules and (DECLARATIONS - {"protocol", "const", "def"}).isdisjoint(chunk.word for chunk in found)


def _chunk(text: str, start: int, end: int, problem: BracketProblem | None, stack: list[int]) -> Chunk:
    if problem is None and stack:
        problem = BracketProblem("open", stack[-1])
    word = WORD.match(text, skip_blank(text, start))
    return Chunk(Span(start, end), word.group() if word else "", problem)


def _begins_declaration(text: str, offset: int, *, inside_brackets: bool) -> bool:
    if offset == len(text) or text[offset] in " \t\n#":
        return False
    if not inside_brackets:
        return True
    word = WORD.match(text, offset)
    # Released specs may continue a bracket with a field or variable that is named like a newer keyword.
    newer = {"type", "ghost", "scenario", "refines", "linearizable", "mean", "always", "properties"}
    return word is not None and word.group() in DECLARATIONS - newer


def member_at(text: str, chunk: Chunk, offset: int) -> Span | None:
    """Return the lines of the process member that contains `offset`, or None in the process header.

    A member extends to the next line that is indented no further than the first member.
    """
    header = text.find("\n", chunk.span.start, chunk.span.end) + 1
    first = skip_blank(text, header) if header else chunk.span.end
    if first >= chunk.span.end or offset < header:
        return None
    indent = column(text, first)
    starts = [
        line.start()
        for line in LINE.finditer(text, header, chunk.span.end)
        if len(line.group("indent")) <= indent and line.group("code")
    ]
    begin = max((start for start in starts if start <= offset), default=header)
    return Span(begin, min((start for start in starts if start > offset), default=chunk.span.end))


def skip_blank(text: str, offset: int) -> int:
    """Skip whitespace and comments from `offset`, and return the offset reached."""
    blank = BLANK.match(text, offset)
    return blank.end() if blank else offset


def column(text: str, offset: int) -> int:
    """Return the 0-based column of `offset`."""
    return offset - (text.rfind("\n", 0, offset) + 1)


def comments(text: str) -> tuple[Span, ...]:
    """Every comment of `text`, from its `#` to the end of the line. Each line of a docstring counts as one."""
    pieces = PIECE.finditer(with_docstrings_as_comments(text))
    return tuple(Span(*piece.span()) for piece in pieces if piece.group().startswith("#"))


def find_mixed_indentation(text: str) -> Span | None:
    """Return the first indentation that uses tabs in a file indented with spaces, or the reverse."""
    indent_character = ""
    for line in re.finditer(r"^[ \t]+(?=[^\s#])", text, re.MULTILINE):
        indent = line.group()
        indent_character = indent_character or indent[0]
        if indent.strip(indent_character):
            return Span(*line.span())
    return None
