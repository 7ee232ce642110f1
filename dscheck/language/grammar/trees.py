"""Tokens and parse trees."""

from typing import Literal, Self

from dscheck.base.record import mutable
from dscheck.base.source import Span

EMPTY = -1
"""The start and end offset of a tree that covers no text."""


class Token(str):
    """A token. The attribute names match Lark's, so that `Indenter` works with both.

    Attributes:
        type: The name of the terminal.
        start_pos: The start offset.
        end_pos: The end offset, exclusive.
    """

    __slots__ = ("end_pos", "start_pos", "type")

    type: str
    start_pos: int
    end_pos: int

    def __new__(cls, type: str, text: str, start_pos: int, end_pos: int) -> Self:  # noqa: A002, D102
        token = super().__new__(cls, text)
        token.type = type
        token.start_pos = start_pos
        token.end_pos = end_pos
        return token


@mutable
class Tree:
    """A parse tree.

    Attributes:
        data: The name of the rule, or its alias.
        children: Subtrees and tokens, with None for omitted optional parts.
        start_pos: The start offset, or `EMPTY`.
        end_pos: The exclusive end offset, or `EMPTY`.
    """

    data: str
    children: list[Node]
    start_pos: int
    end_pos: int


type Node = Tree | Token | None
Reason = Literal[
    "digits", "amount", "helper", "names", "scope", "targets", "stars", "within", "unnamed", "quorum", "message"
]


class RejectedError(Exception):
    """A construct that the grammar accepts but the language does not.

    Attributes:
        reason: `digits` for an overlong number, `amount` for a budget without `up to`, `helper` for a helper
            outside a process, `names` for a `for` that binds several names, `scope` for a temporal operator whose
            operand is unclear, `targets` for several targets without `=` and a value for each, `stars` for a
            misplaced `*` among them, `within` for a time limit on a general temporal formula, `unnamed` for
            `always eventually:`, `quorum` for a quorum of several messages, or `message` for a `send` of
            something else.
        span: The offending text.
    """

    def __init__(self, reason: Reason, span: Span) -> None:
        super().__init__(f"{reason} at offset {span.start}")
        self.reason = reason
        self.span = span
