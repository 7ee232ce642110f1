"""Differential tests of the table-driven parser against Lark."""

import marshal
from collections.abc import Iterator
from functools import cache
from itertools import pairwise
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from lark import Lark, UnexpectedInput
from lark import Token as LarkToken
from lark import Tree as LarkTree

from dscheck.language.grammar.indentation import DEDENT, INDENT, NEWLINE, DedentError, DepthError, Indenter
from dscheck.language.grammar.lark_grammar import generate_tables, lark, parse_with_lark
from dscheck.language.grammar.layout import chunks
from dscheck.language.grammar.shift_reduce import read
from dscheck.language.grammar.table_file import tables
from dscheck.language.grammar.tables import GRAMMAR
from dscheck.language.grammar.tokens import TERMINAL_SPELLINGS, ParseError
from dscheck.language.grammar.trees import EMPTY, Token, Tree
from dscheck.language.keywords import KEYWORDS
from dscheck.language.parser import MAX_BRACKETS

pytestmark = pytest.mark.second_tier

ROOT = Path(__file__).parents[2]
SPECS = [*sorted((ROOT / "specs").glob("*.dsc")), *sorted((ROOT / "dscheck" / "language" / "errors").glob("*.md"))]


def _counts(child: object) -> bool:
    """Layout tokens do not contribute to spans."""
    return not (isinstance(child, LarkToken) and child.type in {NEWLINE, INDENT, DEDENT})


@cache
def reference_parser() -> Lark:
    return Lark(
        GRAMMAR.read_text(encoding="utf-8"),
        start="declaration",
        parser="lalr",
        lexer="contextual",
        postlex=Indenter(),
        propagate_positions=_counts,
        maybe_placeholders=True,
    )


def by_tables(text: str, start: int, end: int) -> Any:
    """Parse part of `text` with our parser. Return the tree as nested tuples, or the name of the error."""

    def shown(node: Tree | Token | None) -> Any:
        if isinstance(node, Tree):
            return (node.data, node.start_pos, node.end_pos, [shown(child) for child in node.children])
        return node and (node.type, str(node), node.start_pos, node.end_pos)

    try:
        return shown(read(tables(), Indenter(), text, start, end))
    except (ParseError, DedentError, DepthError) as refused:
        return type(refused).__name__


def by_lark(text: str, start: int, end: int) -> Any:
    """Parse the same text with Lark."""

    def shown(node: Any) -> Any:
        if isinstance(node, LarkTree):
            start_pos, end_pos = (EMPTY, EMPTY) if node.meta.empty else (node.meta.start_pos, node.meta.end_pos)
            return (str(node.data), start_pos, end_pos, [shown(child) for child in node.children])
        return node and (node.type, str(node), node.start_pos, node.end_pos)

    try:
        return shown(parse_with_lark(reference_parser(), text, start, end))
    except UnexpectedInput, ParseError:
        return ParseError.__name__
    except (DedentError, DepthError) as refused:
        return type(refused).__name__


def declarations(path: Path) -> Iterator[tuple[str, int, int]]:
    """Split a text, which may be a whole error page, into declarations."""
    text = path.read_text(encoding="utf-8") + "\n"
    for chunk in chunks(text, MAX_BRACKETS):
        yield text, chunk.span.start, chunk.span.end


@pytest.mark.sampled(60)
@pytest.mark.parametrize("path", SPECS, ids=lambda path: path.stem)
def test_the_trees_are_those_of_lark(path: Path) -> None:
    for part in declarations(path):
        assert by_tables(*part) == by_lark(*part)


WORDS = (
    *(word for word in sorted(tables().terminals) if word not in {" ", "\n"}),
    *(way for ways in TERMINAL_SPELLINGS.values() for way in ways),
    *("a", "b", "Node", "3", "17", '"text"', " ", "\n", "\n    ", "\n        ", "# remark", "!", "'"),
)
SOUND = [text[start:end] for path in SPECS[:12] for text, start, end in declarations(path)]


@given(st.lists(st.sampled_from(WORDS), max_size=12), st.sampled_from(["", " "]), st.data())
@settings(max_examples=100, deadline=None)
def test_mutated_declarations_parse_as_in_lark(words: list[str], between: str, data: Any) -> None:
    text = data.draw(st.sampled_from(SOUND))
    first, last = sorted(data.draw(st.tuples(*[st.integers(0, len(text))] * 2)))
    edited = text[:first] + between.join(words) + (text[last:] if last - first < 20 else text[first:])
    assert by_tables(edited, 0, len(edited)) == by_lark(edited, 0, len(edited))


def test_no_two_operators_in_a_row_could_be_read_as_one() -> None:
    """Our lexer takes the longest operator and Lark the longest valid one. They agree if none can be split in two."""
    signs = {written: {kind} for written, kind in tables().terminals.items() if not written[0].isalpha()}
    for kind, ways in TERMINAL_SPELLINGS.items():
        for written in ways:
            signs.setdefault(written, set()).add(kind)
    longer = [
        (one, two) for whole in signs if len(whole) == 2 for one, two in pairwise(whole) if {one, two} <= set(signs)
    ]
    assert longer
    for one, two in longer:
        for text in (f"const a = b {one} {two} c\n", f"process P:\n    action a:\n        x {one} {two} 1\n"):
            assert by_lark(text, 0, len(text)) == ParseError.__name__


def test_no_parser_state_splits_an_operator_into_two_terminals() -> None:
    for row in tables().actions:
        kinds = [kind for kind, ways in TERMINAL_SPELLINGS.items() if kind in row]
        written = [way for kind in kinds for way in TERMINAL_SPELLINGS[kind]]
        written += [way for way, kind in tables().terminals.items() if kind in row]
        assert len(written) == len(set(written))


def test_the_saved_tables_are_those_of_the_grammar() -> None:
    made = generate_tables()
    assert (len(made.actions), len(made.rules)) == (len(tables().actions), len(tables().rules))
    assert {word.upper() for word in KEYWORDS} <= set(made.terminals.values())


@pytest.mark.parametrize(
    "content", [None, b"", b"junk", marshal.dumps(()), marshal.dumps(([], 0, 0, [], [], {}))], ids=repr
)
def test_a_corrupt_or_stale_file_is_regenerated(
    content: bytes | None, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    monkeypatch.setattr("dscheck.language.grammar.table_file._IN_PACKAGE", tmp_path / "none" / "grammar.tables")
    file = tmp_path / "dscheck" / "grammar.tables"
    if content is not None:
        file.parent.mkdir()
        file.write_bytes(content)
    tables.cache_clear()
    made = tables()
    saved = file.read_bytes()
    tables.cache_clear()
    assert tables() == made
    assert file.read_bytes() == saved != content
    assert [name.name for name in file.parent.glob("grammar.*")] == ["grammar.tables"]


def test_an_unwritable_cache_is_tolerated(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    blocked = tmp_path / "file"
    blocked.write_text("not a folder")
    monkeypatch.setenv("XDG_CACHE_HOME", str(blocked))
    tables.cache_clear()
    lark.cache_clear()
    assert by_tables("tight x\n", 0, 8)[0] == "tight"
    assert isinstance(lark().parse("tight x\n"), LarkTree)


@pytest.mark.slow
def test_a_corrupt_cache_of_lark_is_tolerated(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    lark.cache_clear()
    lark()
    (file,) = (tmp_path / "dscheck").iterdir()
    file.write_bytes(file.read_bytes()[:1000])
    lark.cache_clear()
    assert isinstance(lark().parse("tight x\n"), LarkTree)
