"""The Pygments lexer and the TextMate grammar highlight exactly the words of the language."""

import json
import re
from importlib.metadata import entry_points
from pathlib import Path

import pytest
from pygments import lex, token
from pygments.lexers import get_lexer_by_name, get_lexer_for_filename

from dscheck.editors.highlighting import NAMING_TYPES, NAMING_VALUES, OPTIONS, TOKEN_CLASSES
from dscheck.editors.pygments_lexer import SpecLexer
from dscheck.editors.textmate import grammar, grammar_text
from dscheck.language.grammar.tables import GRAMMAR as GRAMMAR_FILE
from dscheck.language.keywords import CONTEXTUAL_KEYWORDS, PYTHON_TYPES, WORDS
from dscheck.language.parser import is_spec

pytestmark = pytest.mark.second_tier

ROOT = Path(__file__).resolve().parents[2]
SPECS = sorted((ROOT / "specs").glob("*.dsc"))
GRAMMAR = re.sub(r"//.*", "", GRAMMAR_FILE.read_text("utf-8"))
WORDS_OF_GRAMMAR = set(re.findall(r'"([a-z]+)"', GRAMMAR))
TEXTMATE = ROOT / "editors" / "dscheck.tmLanguage.json"


def kinds(text: str) -> dict[str, object]:
    """Return the token type of the last occurrence of each word."""
    return {value: kind for kind, value in lex(text, SpecLexer())}


def test_keyword_table_matches_the_grammar():
    by_place = {word for words in CONTEXTUAL_KEYWORDS.values() for word in words}
    assert WORDS | by_place | PYTHON_TYPES | {"is"} >= WORDS_OF_GRAMMAR
    options_only = {"up", "to", "of"}
    assert by_place - WORDS <= WORDS_OF_GRAMMAR | options_only
    assert CONTEXTUAL_KEYWORDS.keys() <= WORDS


def test_every_reserved_word_has_one_colour():
    coloured = [word for token_class in TOKEN_CLASSES for word in token_class.words]
    assert sorted(coloured) == sorted(WORDS | PYTHON_TYPES | {"is"})
    assert NAMING_TYPES | NAMING_VALUES <= WORDS


@pytest.mark.parametrize("path", SPECS, ids=lambda path: path.stem)
def test_lexer_highlights_a_whole_spec(path):
    text = path.read_text("utf-8")
    found = list(lex(text, SpecLexer(stripnl=False, ensurenl=False)))
    assert "".join(value for _, value in found) == text
    assert not [value for kind, value in found if kind in token.Error or kind in token.Generic.Error]


@pytest.mark.parametrize("path", SPECS, ids=lambda path: path.stem)
def test_unreserved_words_are_names(path):
    coloured = (token.Keyword, token.Operator.Word, token.Name.Builtin)
    by_place = {word for words in CONTEXTUAL_KEYWORDS.values() for word in words}
    options = {word for words in OPTIONS.values() for word in words}
    for kind, value in lex(path.read_text("utf-8"), SpecLexer()):
        if any(kind in span for span in coloured):
            assert value in WORDS | by_place | options | {"fifo", "unordered"}, value


def test_contextual_keywords_are_highlighted_only_in_context():
    text = "process Node[3] ordered:\n    var steps: 0..1 = 0\n    var holds: bool = true\n"
    text += "check a: expect holds within 3 steps\n"
    found = list(lex(text, SpecLexer()))
    assert [kind for kind, value in found if value == "steps"] == [token.Name.Variable, token.Keyword]
    assert [kind for kind, value in found if value == "holds"] == [token.Name.Variable, token.Keyword]
    assert [kind for kind, value in found if value == "ordered"] == [token.Keyword]


def test_events_of_a_schedule_may_be_called_like_statements():
    found = kinds("schedule sheet:\n    P: start, stop sends m\nprocess A:\n    on start:\n        send M to B\n")
    assert found["stop"] is token.Name
    assert found["sends"] is token.Keyword
    assert found["start"] is token.Keyword  # The keyword of the hook after the block.
    assert found["send"] is token.Keyword
    assert found["A"] is token.Name.Class


def test_keywords_used_as_names_are_highlighted_as_names():
    text = (
        "message M(to: A, set: set[A])\nprocess A:\n    on M(to, next) from stop:\n        count = next(stop) + count\n"
    )
    found = [(value, kind) for kind, value in lex(text + "        send M(to, next) to stop\n", SpecLexer())]
    assert [kind for value, kind in found if value == "to"] == [token.Name] * 3 + [token.Keyword]
    assert [kind for value, kind in found if value == "set"] == [token.Name, token.Keyword.Type]
    assert [kind for value, kind in found if value == "next"] == [token.Name, token.Name.Builtin, token.Name]
    assert {kind for value, kind in found if value in {"stop", "count"}} == {token.Name}


def test_unknown_symbols_are_highlighted_as_errors():
    assert kinds("invariant small: N ≤ 3")["≤"] is token.Generic.Error


def test_options_and_comments():
    found = kinds("network:\n    order fifo # loss\n    loss up to 1\n")
    assert (found["order"], found["fifo"], found["up"]) == (token.Name.Attribute, token.Keyword.Constant, token.Keyword)
    assert found["# loss"] is token.Comment.Single


def test_pygments_discovers_the_lexer():
    if not [point for point in entry_points(group="pygments.lexers") if point.value.startswith("dscheck.")]:
        pytest.skip("dscheck is not installed, only imported")
    assert isinstance(get_lexer_by_name("dscheck"), SpecLexer)
    assert isinstance(get_lexer_for_filename("mutex.dsc", "protocol Mutex\n"), SpecLexer)


def test_a_debian_source_package_is_not_a_spec():
    assert SpecLexer.analyse_text("protocol Mutex\n") == 1.0
    assert SpecLexer.analyse_text("Format: 3.0 (quilt)\n") == 0.0
    assert is_spec("# a comment\nprotocol Mutex\n")


def test_the_textmate_grammar_is_current():
    assert TEXTMATE.read_text("utf-8") == grammar_text(), (
        "run python -m dscheck.integrations.textmate > editors/dscheck.tmLanguage.json"
    )


def test_textmate_patterns_compile_and_references_resolve():
    made = grammar()
    assert json.loads(grammar_text()) == made

    def patterns(of):
        for rule in of:
            yield rule
            yield from patterns(rule.get("patterns", []))

    every = [*patterns(made["patterns"]), *patterns(made["repository"].values())]
    for pattern in every:
        for key in ("match", "begin", "end"):
            re.compile(pattern.get(key, ""))
        assert pattern.get("include", "#signs").removeprefix("#") in made["repository"]
    words = "|".join(rule["match"] for rule in every if "match" in rule)
    assert all(any(re.search(words, word + behind) for behind in ("", " event:", "(", "[", ":")) for word in WORDS)


def test_pygments_and_textmate_highlight_the_same_keywords():
    """Outside contextual constructs, TextMate and Pygments classify every word alike."""
    scopes = {token_class.scope: token_class.token for token_class in TOKEN_CLASSES}
    expression = grammar()["repository"]["expression"]["patterns"]
    for line in sorted({line for path in SPECS for line in path.read_text("utf-8").splitlines()}):
        if not line.startswith("invariant"):
            continue
        tokens = dict(lex(line.partition(":")[2], SpecLexer()))
        words = {value: str(kind).removeprefix("Token.") for kind, value in tokens.items()}
        for word, kind in words.items():
            matching = [
                pattern["name"] for pattern in expression if "match" in pattern and re.fullmatch(pattern["match"], word)
            ]
            if matching and matching[0] in scopes:
                assert scopes[matching[0]] == kind, word
