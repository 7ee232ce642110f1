"""The data structures of the LALR(1) parse tables."""

from dataclasses import field
from pathlib import Path

from dscheck.base.record import record

GRAMMAR = Path(__file__).with_name("grammar.lark")
END = "$END"
"""The terminal that marks the end of input."""


@record
class Rule:
    """A production, with instructions for building its tree.

    Attributes:
        origin: The nonterminal on the left-hand side.
        size: The number of symbols on the right-hand side.
        name: The name of the tree that it builds.
        inline_single_child: Whether a single child replaces the tree, as in Lark's `?rule`.
        absent_at_end: The number of omitted optional parts after the last child.
        is_unit: Whether it only passes its one node through, as `?sum: product` does. Most reductions do.
        kept: For each child: its position, whether to splice in its own children, and the number of omitted
            optional parts before it.
    """

    origin: str
    size: int
    name: str
    inline_single_child: bool
    absent_at_end: int
    is_unit: bool
    kept: tuple[tuple[int, bool, int], ...]


@record
class Tables:
    """The parse tables for one declaration.

    Attributes:
        start: The initial state.
        end: The accepting state.
        actions: By state and symbol, the state to shift to or, if negative, `~index` of the rule to reduce.
        terminals: The name of each fixed-string terminal, keyed by its text.
        passed: The parser's cache of chains of unit reductions.
    """

    start: int
    end: int
    actions: list[dict[str, int]]
    rules: list[Rule]
    terminals: dict[str, str]
    passed: dict[tuple[int, int, str], int] = field(default_factory=dict, compare=False, repr=False)
