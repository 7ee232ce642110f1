"""Single-token error repair: tries insertions, replacements and deletions, and keeps the one that parses furthest."""

from collections.abc import Iterator
from copy import copy
from difflib import SequenceMatcher
from typing import NamedTuple

from lark import Lark, Token, UnexpectedToken
from lark.lexer import PatternStr
from lark.parsers.lalr_interactive_parser import InteractiveParser

from dscheck.base.diagnostics import Fix
from dscheck.language.grammar.indentation import NEWLINE, DedentError, DepthError
from dscheck.language.grammar.lark_grammar import LarkParserState, parse_with_lark, spellings
from dscheck.language.grammar.layout import Chunk
from dscheck.language.grammar.tokens import ParseError, tokens

LOOKAHEAD = 40
"""The number of tokens after the error on which a repair is tested."""

SUPERFLUOUS = frozenset({"then", "do"})
"""The only tokens that a repair may delete. Without its colon, `del log[1:]` would compile and mean something else."""

MEANINGFUL = frozenset({"+=", "-=", "+", "-", "*", "/", "%", "&", "<", ">", "<=", ">=", "!=", "**", "//", "^", "|"})
"""The operators that a repair keeps. With others, `x =+ 1` and `let x += 1` would compile and mean something else."""

MAX_TRIAL_LENGTH = 100_000
"""The maximum number of characters to reparse in order to confirm a repair."""

INSERTED = (":", ",", ")", "]", "}", "(", "=", "..", "to", "in", "expect", "of", "steps", "else")
"""Tokens to try inserting, most likely first. Operators are excluded, since the intended one cannot be guessed."""


class Repair(NamedTuple):
    """An edit at the unexpected token. Better repairs compare greater.

    Attributes:
        reach: The number of tokens that parse after it, or `LOOKAHEAD` if the whole line does.
        likeness: Its similarity to the original token, so that `=` becomes `==` rather than `or`.
        text: The text to insert or substitute; empty for a deletion.
        replaces: Whether the original token is removed.
    """

    reach: int
    likeness: float
    text: str
    replaces: bool


def spelling(lark: Lark, terminal: str) -> str:
    """How `terminal` is written, or the empty string if there is more than one way."""
    if terminal == "COMPARE":
        return "=="
    if terminal == "ASSIGN":
        return "="
    pattern = (
        lark.get_terminal(terminal).pattern if not terminal.startswith(("_", "$", "LINE_TEXT", "QUANTITY")) else None
    )
    return pattern.value if isinstance(pattern, PatternStr) else ""


def count_parsed(lark: Lark, state: InteractiveParser, line: str) -> int:
    """Return how many tokens of `line` parse from `state`, or `LOOKAHEAD` if all of them do."""
    trial = state.parser_state.copy(deepcopy_values=False)
    # Disable tree building, because the nodes on the stack are shared with `state`.
    trial.parse_conf = copy(trial.parse_conf)
    trial.parse_conf.callbacks = {}
    count = 0
    try:
        for token in tokens(line, 0, len(line), spellings(lark), LarkParserState(trial)):
            trial.feed_token(Token(token.type, str(token)))
            count += 1
            if count == LOOKAHEAD:
                break
    except UnexpectedToken, ParseError:
        return count
    return LOOKAHEAD


def best_repair(lark: Lark, error: UnexpectedToken, text: str) -> Repair | None:
    """Return the best repair after which the whole line, or at least two more tokens, can be parsed."""
    state = error.interactive_parser
    if state is None:
        return None
    at = error.token.start_pos or 0
    line = text[at : text.find("\n", at) + 1]
    best = max(_repairs(lark, state, error, line), default=None)
    return best if best is not None and best.reach >= 2 else None


def _repairs(lark: Lark, state: InteractiveParser, error: UnexpectedToken, line: str) -> Iterator[Repair]:
    accepted = error.accepts
    written = "\n" if error.token.type == NEWLINE else str(error.token)
    rest = line.removeprefix(written)

    def reach(new: str, remainder: str) -> int:
        count = count_parsed(lark, state, f"{new} {remainder}")
        return count if count == LOOKAHEAD else count - bool(new)

    is_replaceable = written != "\n" and written not in MEANINGFUL
    if written in SUPERFLUOUS:
        yield Repair(reach("", rest), 0.0, "", replaces=True)
    for terminal in sorted(accepted):
        text = "" if terminal.startswith(("_", "$")) else spelling(lark, terminal)
        if not text:
            continue
        if text in INSERTED and not ((text.isalpha() or text == "..") and "COMPARE" in accepted):
            yield Repair(reach(text, line), 0.2 - INSERTED.index(text) / 100, text, replaces=False)
        if is_replaceable:
            likeness = SequenceMatcher(None, text, written[:40]).ratio()
            if likeness > 0.3:
                yield Repair(reach(text, rest), likeness, text, replaces=True)


def if_all_parses(lark: Lark, text: str, chunk: Chunk, fix: Fix) -> Fix | None:
    """Return `fix` if the whole declaration then parses, which a guessed insertion or deletion must achieve."""
    edited = text[chunk.span.start : fix.span.start] + fix.replacement + text[fix.span.end : chunk.span.end]
    if len(edited) > MAX_TRIAL_LENGTH:
        return None
    try:
        parse_with_lark(lark, edited, 0, len(edited))
    except UnexpectedToken, ParseError, DedentError, DepthError:
        return None
    return fix


def if_parses(lark: Lark, text: str, chunk: Chunk, fix: Fix) -> Fix | None:
    """Return `fix` if the edited declaration parses to the end of the line, otherwise None."""
    end = text.find("\n", fix.span.end)
    if end - chunk.span.start > MAX_TRIAL_LENGTH:
        return None
    edited = text[chunk.span.start : fix.span.start] + fix.replacement + text[fix.span.end : end] + "\n"
    try:
        parse_with_lark(lark, edited, 0, len(edited))
    except UnexpectedToken as error:
        # The text was truncated after this line, so an error at its end does not count.
        start = error.token.start_pos or 0
        return fix if not edited[start:].partition("#")[0].strip() else None
    except ParseError, DedentError, DepthError:
        return None
    return fix
