"""Describes sets of expected tokens in plain words, such as "a statement"."""

from lark import Lark

from dscheck.language.grammar.indentation import DEDENT, INDENT, NEWLINE
from dscheck.language.syntax_errors.repairs import spelling

MEMBER_STARTS = frozenset({"VAR", "TIMER", "ACTION", "ON"})
STATEMENT_STARTS = frozenset(
    {"SEND", "START", "STOP", "ASSERT", "REQUIRE", "DEFER", "PASS", "RETURN", "IF", "FOR", "CHOOSE", "NAME"}
    | {"EVENT", "LET", "INVOKE", "RESPOND"}
)
OPERAND_STARTS = frozenset(
    {"NAME", "NUMBER", "STRING", "LPAR", "LSQB", "LBRACE", "MINUS", "NOT", "COUNT", "FORALL", "EXISTS"}
    | {"DECIMAL", "QMARK"}
    | {"SUM", "MIN", "MAX", "ALL", "ANY"}
    | {"ALWAYS", "EVENTUALLY", "ENABLED"}
)
OPERATORS = frozenset(
    {"PLUS", "MINUS", "STAR", "SLASH", "PERCENT", "COMPARE", "AND", "OR", "IMPLIES", "IFF", "IN", "NOT", "IF"}
    | {"HAPPENS_BEFORE", "CONCURRENT", "LEADS_TO"}
    | {"DOT", "LSQB", "LPAR"}
)
TYPE_STARTS = frozenset({"SET", "MAP", "LIST", "VECTOR"})

GROUPS = (
    # description, terminals that must all be accepted, terminals that the description covers
    ("a variable, timer, action or handler", MEMBER_STARTS, MEMBER_STARTS | {"CLOCK", "DURABLE", "GHOST", "DEF"}
     | {"FAIR", "STRONG"}),
    ("a step", frozenset({"LINE_TEXT"}), frozenset({"LINE_TEXT"})),
    ("a statement", STATEMENT_STARTS, STATEMENT_STARTS),
    ("a type", TYPE_STARTS | {"NAME"}, TYPE_STARTS | OPERAND_STARTS),
    ("an expression", frozenset({"NUMBER", "LBRACE"}), OPERAND_STARTS),
    ("an operator", frozenset({"AND", "OR"}), OPERATORS),
    ("an operator", frozenset({"PLUS", "STAR"}), OPERATORS),
)  # fmt: skip
NAMED = {
    "NAME": "a name",
    "NUMBER": "a number",
    "STRING": "a string",
    "ASSIGN": "`=`",
    NEWLINE: "the end of the line",
    INDENT: "an indented block",
    DEDENT: "the end of the block",
    "$END": "the end of the declaration",
}
FOUND = {NEWLINE: "the end of the line", "$END": "the end of the declaration", DEDENT: "the end of the block"}
OVERFLOW_POLICIES = frozenset({"DROP", "BLOCK"})  # the grammar allows these after any setting
MAX_LISTED = 4


def describe_expected(lark: Lark, accepted: set[str]) -> str:
    """Describe what may come next, such as "a name or `(`"."""
    left = set(accepted) - {DEDENT, "$END", "QUANTITY"} - OVERFLOW_POLICIES or set(accepted)
    names: list[str] = []
    for name, needed, members in GROUPS:
        if needed <= left:
            names.append(name)
            left -= members
    signs = [NAMED.get(terminal) or f"`{spelling(lark, terminal)}`" for terminal in sorted(left, key=_likelihood_order)]
    names = signs + names if len(signs) < MAX_LISTED else signs
    if len(names) > MAX_LISTED:
        return ", ".join(names[:MAX_LISTED]) + " or another token"
    return " or ".join([", ".join(names[:-1]), names[-1]] if len(names) > 1 else names) or "nothing more"


def _likelihood_order(terminal: str) -> tuple[bool, str]:
    """A sort key that puts the most commonly omitted terminals first."""
    return terminal not in {"COLON", "EQUAL", "ASSIGN", "COMMA", "RPAR", "EXPECT"}, terminal


def describe_found(terminal: str, text: str) -> str:
    """Describe the unexpected token."""
    return FOUND.get(terminal) or f"`{text}`"
