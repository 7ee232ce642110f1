"""Syntax highlighting tables, shared by the Pygments lexer and the TextMate grammar."""

from dataclasses import replace

from dscheck.base.record import record
from dscheck.language.block_options import FAULT_OPTIONS, NETWORK_OPTIONS
from dscheck.language.keywords import (
    BLOCKS,
    CONTEXTUAL_KEYWORDS,
    DECLARATIONS,
    FUNCTIONS,
    HARD_KEYWORDS,
    KEYWORDS,
    MEMBERS,
    OPERATORS,
    PYTHON_TYPES,
    STATEMENT_WORDS,
    TYPES,
    VALUES,
)


@record
class TokenClass:
    """A class of words that are highlighted alike.

    Attributes:
        token: the name of the Pygments token type.
        scope: the TextMate scope.
        before: for contextual keywords, a lookahead pattern that must follow the word.
    """

    words: frozenset[str]
    token: str
    scope: str
    before: str = ""

    @property
    def pattern(self) -> str:
        """A regular expression that matches these words in their context."""
        return one_of(self.words) + self.before


_CONSTANTS = frozenset({"true", "false", "none"})
_ALONE = frozenset({"pass", "return", "defer", "break", "continue"})
_OPERAND = r'(?=[ \t]+[\w({\["-])'
_MATCHING = frozenset({"match", "case"})
_SUBJECT_AND_COLON = rf"(?=[ \t]+(?!(?:{'|'.join(sorted(HARD_KEYWORDS - {'not'}))})\b)(?:[\w(\[{{]|-\w)[^#\n]*:)"
_END_OF_LINE = r"(?=[ \t]*(?:#|$))"
_PARENTHESIS = r"(?=\()"
TOKEN_CLASSES = (
    TokenClass(OPERATORS, "Operator.Word", "keyword.operator.word.dscheck"),
    TokenClass(frozenset({"final"}), "Keyword.Declaration", "storage.type.dscheck", r"(?=:)"),
    TokenClass((DECLARATIONS | MEMBERS) - {"final"}, "Keyword.Declaration", "storage.type.dscheck", _OPERAND),
    TokenClass(frozenset({"rule"}), "Keyword.Declaration", "storage.type.dscheck", r"(?=[ \t]+\w+[ \t]*:)"),
    TokenClass(frozenset({"optional"}), "Keyword.Declaration", "storage.type.dscheck", r"(?=[ \t]+event\b)"),
    TokenClass(frozenset({"as"}), "Keyword", "keyword.control.dscheck", r'(?=[ \t]*")'),
    TokenClass(
        frozenset({"as_node", "cut_short", "elapsed", "has_ended", "remaining"}),
        "Name.Builtin",
        "support.function.dscheck",
        _PARENTHESIS,
    ),
    TokenClass(HARD_KEYWORDS - OPERATORS, "Keyword", "keyword.control.dscheck"),
    TokenClass(frozenset({"count"}), "Keyword", "keyword.control.dscheck", _PARENTHESIS),
    TokenClass(_MATCHING, "Keyword", "keyword.control.dscheck", _SUBJECT_AND_COLON),
    TokenClass(_ALONE, "Keyword", "keyword.control.dscheck", _END_OF_LINE),
    TokenClass(
        KEYWORDS - HARD_KEYWORDS - DECLARATIONS - MEMBERS - _ALONE - _MATCHING - {"count"},
        "Keyword",
        "keyword.control.dscheck",
        _OPERAND,
    ),
    TokenClass(_CONSTANTS, "Keyword.Constant", "constant.language.dscheck"),
    TokenClass(VALUES - _CONSTANTS, "Name.Builtin.Pseudo", "variable.language.dscheck"),
    TokenClass(FUNCTIONS - KEYWORDS, "Name.Builtin", "support.function.dscheck", _PARENTHESIS),
    TokenClass(TYPES & {"set", "map", "list", "vector"}, "Keyword.Type", "support.type.dscheck", r"(?=\[)"),
    TokenClass(PYTHON_TYPES, "Keyword.Type", "support.type.dscheck", r"(?=\[)"),
    TokenClass(frozenset({"is"}), "Operator.Word", "keyword.operator.word.dscheck", r"(?= +(?:not +)?[Nn]one\b)"),
    TokenClass(TYPES - {"set", "map", "list", "vector"}, "Keyword.Type", "support.type.dscheck"),
)
"""Every word of the language belongs to exactly one class."""

BLOCK_TOKEN_CLASSES = tuple(
    replace(token_class, words=token_class.words - STATEMENT_WORDS) for token_class in TOKEN_CLASSES
)
"""The classes inside schedules and timing blocks, where `start` and `stop` can be event names."""

OPTIONS = {"network": frozenset(NETWORK_OPTIONS), "faults": frozenset(FAULT_OPTIONS)}
OPTION_WORDS = frozenset(word for row in NETWORK_OPTIONS.values() for word in row.words)

BLOCK_WORDS = tuple(sorted(BLOCKS))
LINE_WORDS = tuple(sorted(CONTEXTUAL_KEYWORDS.keys() - BLOCKS - OPTIONS.keys() - {"check", "process", "timer"}))
"""Keywords that enable further contextual keywords until the end of the line."""

NAMING_TYPES = frozenset({"protocol", "enum", "record"})
NAMING_VALUES = frozenset(
    {
        "action",
        "bound",
        "const",
        "def",
        "event",
        "eventually",
        "invariant",
        "mean",
        "progress",
        "properties",
        "reachable",
        "step",
        "tight",
        "var",
    }
)
"""Keywords that are followed by the name that they declare."""

NAME = r"[A-Za-z_][A-Za-z0-9_]*"
NUMBER = r"(?:0x[0-9A-Fa-f]+|[0-9]+(?::[0-5][0-9]){0,2}(?:\.[0-9]+)?(?:[num]?s|min|h|d)?)\b"
STRING = r'"[^"\n]*"'
DOCSTRING = r"""(?:"{3}[\s\S]*?"{3}|'{3}[\s\S]*?'{3})"""
COMMENT = r"#.*"
PUNCTUATION = r"[][(){}:,.]"
OPERATOR = r"->|~>|\|\||\.\.|==|!=|<=|>=|\+=|-=|[-+*/%=<>|?&^]"


def one_of(words: frozenset[str]) -> str:
    """Return a regular expression that matches any of the words, unless it is part of a name or follows a dot."""
    return rf"(?<![\w.])(?:{'|'.join(sorted(words))})\b"
