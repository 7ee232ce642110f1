"""Uses Lark to generate the parse tables and to diagnose syntax errors.

This module is not imported when the spec parses and the tables are already saved.
"""

import hashlib
import sys
from collections.abc import Mapping
from functools import cache
from typing import Any

from lark import Lark, UnexpectedToken
from lark import Token as LarkToken
from lark import __version__ as lark_version
from lark.grammar import Rule as LarkRule
from lark.grammar import Terminal
from lark.lexer import PatternStr
from lark.parsers.lalr_analysis import Shift

from dscheck.host.cache_folder import made_cache_folder
from dscheck.language.grammar.indentation import Indenter
from dscheck.language.grammar.tables import GRAMMAR, Rule, Tables
from dscheck.language.grammar.tokens import tokens

START = "declaration"


@cache
def lark() -> Lark:
    """Return the Lark parser for one declaration. It is cached in memory and in the user's cache folder."""
    grammar = GRAMMAR.read_text(encoding="utf-8")
    digest = hashlib.sha256(f"{lark_version} {sys.version_info[:2]} {grammar}".encode()).hexdigest()
    folder = made_cache_folder()
    return Lark(
        grammar,
        start=START,
        parser="lalr",
        lexer="contextual",
        postlex=Indenter(),
        maybe_placeholders=True,
        cache=str(folder / f"grammar-{digest[:16]}.pickle") if folder is not None else False,
    )


class LarkParserState:
    """Adapts the state of a Lark parser to the `Parser` protocol that the lexer uses."""

    def __init__(self, state: Any) -> None:
        self._state = state
        self._actions: Mapping[int, Mapping[str, Any]] = state.parse_conf.parse_table.states

    def accepted(self) -> Mapping[str, object]:
        """Return the terminals that are valid next."""
        return self._actions[self._state.position]

    def accepted_after(self, terminal: str) -> Mapping[str, object]:
        """Return the terminals that would be valid after shifting `terminal`."""
        states = list(self._state.state_stack)
        while True:
            if terminal not in self._actions[states[-1]]:  # LALR merges the lookaheads of different contexts.
                return {}
            action, target = self._actions[states[-1]][terminal]
            if action is Shift:
                return self._actions[target]
            del states[len(states) - len(target.expansion) :]
            states.append(self._actions[states[-1]][target.origin.name][1])


def parse_with_lark(parser: Lark, text: str, start: int, end: int, keyword_at: int | None = None) -> Any:
    """Parse `text[start:end]` with Lark, using our own lexer.

    `keyword_at` is the offset of a soft keyword that must not be read as a name.

    Raises:
        UnexpectedToken: The text does not match the grammar.
        ParseError: The text contains an invalid character.
        DedentError: The indentation is inconsistent.
        DepthError: Blocks are nested too deeply.
    """
    interactive = parser.parse_interactive()
    state = interactive.parser_state
    terminals = spellings(parser)
    try:
        for token in Indenter().process(tokens(text, start, end, terminals, LarkParserState(state), keyword_at)):
            state.feed_token(LarkToken(token.type, str(token), token.start_pos, 0, 0, 0, 0, token.end_pos))
        return state.feed_token(LarkToken("$END", "", end, 0, 0, 0, 0, end), is_end=True)
    except UnexpectedToken as error:
        error.interactive_parser = interactive
        raise


def spellings(parser: Lark) -> dict[str, str]:
    """Map the text of each fixed-string terminal to its name."""
    return {
        terminal.pattern.value: terminal.name
        for terminal in parser.terminals
        if isinstance(terminal.pattern, PatternStr)
    }


def generate_tables() -> Tables:
    """Extract the LALR(1) tables from Lark, keeping its state numbering."""
    table = lark().parser.parser._parse_table  # private API, so pyproject.toml bounds the Lark version
    rules: dict[LarkRule, int] = {}
    actions = [
        {
            str(symbol): target if action is Shift else ~rules.setdefault(target, len(rules))
            for symbol, (action, target) in table.states[state].items()
        }
        for state in range(len(table.states))
    ]
    return Tables(
        start=table.start_states[START],
        end=table.end_states[START],
        actions=actions,
        rules=[_rule(rule) for rule in rules],
        terminals=spellings(lark()),
    )


def _rule(rule: LarkRule) -> Rule:
    """Convert a Lark rule.

    Lark expands `a [b] c` into the alternatives `a b c` and `a c`; `empty_indices` marks where `[b]` was omitted.
    """
    kept: list[tuple[int, bool, int]] = []
    position = absent = 0
    for missing in rule.options.empty_indices or [False] * len(rule.expansion):
        if missing:
            absent += 1
            continue
        symbol = rule.expansion[position]
        if rule.options.keep_all_tokens or not (isinstance(symbol, Terminal) and symbol.filter_out):
            kept.append((position, not symbol.is_term and symbol.name.startswith("_"), absent))
            absent = 0
        position += 1
    inline_single_child = rule.options.expand1 and not rule.alias
    return Rule(
        origin=str(rule.origin.name),
        size=len(rule.expansion),
        name=str(rule.alias or rule.origin.name),
        inline_single_child=inline_single_child,
        kept=tuple(kept),
        absent_at_end=absent,
        is_unit=inline_single_child and len(rule.expansion) == 1 and kept == [(0, False, 0)],
    )
