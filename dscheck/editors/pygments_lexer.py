"""A Pygments lexer for specs, used by Sphinx and `pygmentize`."""

from typing import Any, ClassVar

from pygments import token
from pygments.lexer import RegexLexer, bygroups, include
from pygments.token import string_to_tokentype

from dscheck.editors.highlighting import (
    BLOCK_TOKEN_CLASSES,
    BLOCK_WORDS,
    COMMENT,
    DOCSTRING,
    LINE_WORDS,
    NAME,
    NAMING_TYPES,
    NAMING_VALUES,
    NUMBER,
    OPERATOR,
    OPTION_WORDS,
    OPTIONS,
    PUNCTUATION,
    STRING,
    TOKEN_CLASSES,
    TokenClass,
    one_of,
)
from dscheck.language.keywords import CONTEXTUAL_KEYWORDS
from dscheck.language.parser import is_spec

Rule = Any  # A Pygments rule: (pattern, token, next state), or an include.

_AT_DEDENT = (r"^(?=[^\s#])", token.Whitespace, "#pop")  # An unindented line ends the block.
_AT_END_OF_LINE = (r"\n", token.Whitespace, "#pop")


def _named(words: str, kind: object, *state: str, word: object = token.Keyword.Declaration) -> Rule:
    """Build a rule for a keyword followed by a name."""
    return rf"({words})(\s+)({NAME})", bygroups(word, token.Whitespace, kind), *state


def _words(classes: tuple[TokenClass, ...]) -> list[Rule]:
    return [
        (token_class.pattern, string_to_tokentype(f"Token.{token_class.token}"))
        for token_class in classes
        if token_class.words
    ]


def _states() -> dict[str, list[Rule]]:
    """Build the lexer's root state, and one state for each construct that has contextual keywords."""
    signs: list[Rule] = [
        (r"\s+?", token.Whitespace),
        (COMMENT, token.Comment.Single),
        (DOCSTRING, token.String.Doc),
        (STRING, token.String),
        (NUMBER, token.Number),
        (OPERATOR, token.Operator),
        (PUNCTUATION, token.Punctuation),
    ]
    rest: list[Rule] = [(NAME, token.Name), (r".", token.Generic.Error)]  # Documentation may show invalid specs.
    expression: list[Rule] = [include("signs"), *_words(TOKEN_CLASSES), *rest]
    heads: list[Rule] = [
        *(_named(rf"^{word}", token.Name.Namespace, word) for word in BLOCK_WORDS),
        *((rf"^{word}(?=\s*:)", token.Keyword.Declaration, word) for word in OPTIONS),
        _named(r"\bprocess", token.Name.Class, "process"),
        _named(r"\btimer", token.Name.Variable, "timer"),
        _named(r"^check", token.Name.Variable, "check"),
        *((one_of(frozenset({word})), token.Keyword.Declaration, word) for word in LINE_WORDS),
        _named(one_of(NAMING_TYPES), token.Name.Class),
        _named(one_of(NAMING_VALUES), token.Name.Variable),
        _named(r"\bmessage", token.Name.Class),
        _named(r"\bsend", token.Name.Class, word=token.Keyword),
        (rf"(network|faults)(\.)({NAME})", bygroups(token.Keyword, token.Punctuation, token.Name.Attribute)),
    ]
    states = {"root": [*heads, include("expression")], "expression": expression, "signs": signs}
    for head, words in CONTEXTUAL_KEYWORDS.items():
        here = [(one_of(words), token.Keyword)]
        if head in OPTIONS:
            options = [(one_of(OPTIONS[head]), token.Name.Attribute), (one_of(OPTION_WORDS), token.Keyword.Constant)]
            states[head] = [_AT_DEDENT, *here, *options, include("expression")]
        elif head in BLOCK_WORDS:
            states[head] = [_AT_DEDENT, *here, include("signs"), *_words(BLOCK_TOKEN_CLASSES), *rest]
        else:
            states[head] = [_AT_DEDENT if head == "check" else _AT_END_OF_LINE, *here, include("expression")]
    return states


class SpecLexer(RegexLexer):  # type: ignore[misc]  # Pygments has no types
    """Lexer for dscheck specs (`*.dsc`)."""

    name = "dscheck"
    aliases: ClassVar[list[str]] = ["dscheck", "dsc"]
    filenames: ClassVar[list[str]] = ["*.dsc"]
    mimetypes: ClassVar[list[str]] = ["text/x-dscheck"]
    tokens: ClassVar[dict[str, list[Rule]]] = _states()

    @staticmethod
    def analyse_text(text: str) -> float:
        """Rate how likely the text is to be a spec. Debian source packages also use the `.dsc` extension."""
        return 1.0 if is_spec(text) else 0.0
