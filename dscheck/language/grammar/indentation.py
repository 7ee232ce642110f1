"""Converts indentation into INDENT and DEDENT tokens.

Works like `lark.indenter.Indenter`, but reports the location of an inconsistent dedent and limits the nesting
depth.
"""

from collections.abc import Iterator

from dscheck.language.grammar.trees import Token

MAX_BLOCKS = 40
NEWLINE = "_NL"
NEWLINE_BEFORE_OPERATOR = "_NL before an operator"  # The parser never sees it.
INDENT = "_INDENT"
DEDENT = "_DEDENT"
OPENING = frozenset({"LPAR", "_TUPLE_LPAR", "LSQB", "LBRACE"})
CLOSING = frozenset({"RPAR", "RSQB", "RBRACE"})
QUANTIFIERS = frozenset({"FORALL", "EXISTS"})
CONTINUING = frozenset(
    {"PLUS", "MINUS", "STAR", "SLASH", "PERCENT", "AMPERSAND", "VBAR", "DOTS", "COMPARE"}
    | {"DOUBLE_SLASH", "DOUBLE_STAR", "CIRCUMFLEX"}
    | {"HAPPENS_BEFORE", "CONCURRENT", "LEADS_TO", "AND", "OR", "IMPLIES", "IFF", "IN"}
)
"""The operators after which a line continues. None is a soft keyword such as `until`, which may be a name."""


class DedentError(Exception):
    """A dedent does not match any enclosing indentation level.

    Attributes:
        offset: The start of the code on the line.
        indent: The indentation of the line, in characters.
        indents: The indentation of each enclosing block, outermost first.
    """

    def __init__(self, offset: int, indent: int, indents: tuple[int, ...]) -> None:
        super().__init__(f"indentation {indent} matches none of the enclosing levels {indents}")
        self.offset = offset
        self.indent = indent
        self.indents = indents


class DepthError(Exception):
    """Blocks are nested too deeply. `offset` is the start of the innermost one."""

    def __init__(self, offset: int) -> None:
        super().__init__("blocks are nested too deeply")
        self.offset = offset


class Indenter:
    """The post-lexer that tracks indentation. Implements Lark's `PostLex` interface."""

    always_accept = (NEWLINE,)

    def process(self, stream: Iterator[Token]) -> Iterator[Token]:
        """Insert INDENT and DEDENT tokens into `stream`, and drop newlines inside brackets.

        A newline is also dropped after a binary operator or the colon of a quantifier, and before a word such as `and`,
        if the next line is indented, and at least as far as the current block. A check, which has no
        block, continues on every indented line.

        Raises:
            DedentError: A dedent does not match any enclosing block.
            DepthError: More than `MAX_BLOCKS` blocks are nested.
        """
        brackets = 0
        indents = [0]
        quantifiers = 0  # Those outside brackets whose colon is still to come.
        continues = False
        declaration = ""
        token: Token | None = None
        for token in stream:
            declaration = declaration or token.type
            if token.type == NEWLINE_BEFORE_OPERATOR:
                continues = True
                token.type = NEWLINE
            if token.type == NEWLINE:
                is_continued = (continues or declaration == "CHECK") and _indent_after(token) >= max(1, indents[-1])
                if brackets == 0 and not is_continued:
                    yield from self._line_end(token, indents)
                continue
            continues = token.type in CONTINUING
            if token.type in OPENING:
                brackets += 1
            elif token.type in CLOSING:
                brackets = max(0, brackets - 1)
            elif brackets == 0 and token.type in QUANTIFIERS:
                quantifiers += 1
            elif brackets == 0 and token.type == "COLON" and quantifiers:
                quantifiers -= 1
                continues = True
            yield token
        for _ in indents[1:]:
            yield _at_end(DEDENT, token)

    def _line_end(self, token: Token, indents: list[int]) -> Iterator[Token]:
        yield token
        indent = _indent_after(token)
        if indent > indents[-1]:
            indents.append(indent)
            if len(indents) > MAX_BLOCKS + 1:
                raise DepthError(token.end_pos)
            yield _at_end(INDENT, token)
            return
        enclosing = tuple(indents)
        while indent < indents[-1]:
            indents.pop()
            yield _at_end(DEDENT, token)
        if indent != indents[-1]:
            raise DedentError(token.end_pos, indent, enclosing)


def _indent_after(newline: Token) -> int:
    return len(newline) - newline.rfind("\n") - 1


def _at_end(kind: str, token: Token | None) -> Token:
    """Return an empty token positioned right after `token`."""
    assert token is not None  # No block is open before the first token.
    return type(token)(kind, "", start_pos=token.end_pos, end_pos=token.end_pos)
