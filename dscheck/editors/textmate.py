"""Generator of the TextMate grammar for VS Code, Sublime Text and other editors.

python -m dscheck.integrations.textmate > editors/dscheck.tmLanguage.json
"""

import json
from typing import Any

from dscheck.editors.highlighting import (
    BLOCK_TOKEN_CLASSES,
    BLOCK_WORDS,
    COMMENT,
    LINE_WORDS,
    NAME,
    NAMING_TYPES,
    NAMING_VALUES,
    NUMBER,
    OPERATOR,
    OPTION_WORDS,
    OPTIONS,
    STRING,
    TOKEN_CLASSES,
    TokenClass,
    one_of,
)
from dscheck.language.keywords import CONTEXTUAL_KEYWORDS

_DECLARING = "storage.type.dscheck"
_KEYWORD = "keyword.control.dscheck"
_TYPE = "entity.name.type.dscheck"
_VALUE = "entity.name.function.dscheck"
_AT_DEDENT = r"^(?=[^\s#])"


def grammar() -> dict[str, Any]:
    """Return the grammar as the JSON data of a `.tmLanguage.json` file."""
    return {
        "$schema": "https://raw.githubusercontent.com/martinring/tmlanguage/master/tmlanguage.json",
        "name": "dscheck",
        "scopeName": "source.dscheck",
        "fileTypes": ["dsc"],
        "patterns": [
            *(_block(head) for head in BLOCK_WORDS),
            *(_options(head) for head in OPTIONS),
            _line("process", rf"\b(process)\s+({NAME})", _TYPE),
            _line("timer", rf"\b(timer)\s+({NAME})", _VALUE),
            _line("check", rf"^(check)\s+({NAME})", _VALUE) | {"end": _AT_DEDENT},
            *(_line(head, rf"(?<![\w.])({head})\b") for head in LINE_WORDS),
            {"include": "#declarations"},
            {"include": "#expression"},
        ],
        "repository": {
            "declarations": {
                "patterns": [
                    _named(one_of(NAMING_TYPES | {"message"}), _DECLARING, _TYPE),
                    _named(one_of(NAMING_VALUES), _DECLARING, _VALUE),
                    _named(r"\bsend", _KEYWORD, _TYPE),
                    {
                        "match": rf"(network|faults)\.({NAME})",
                        "captures": {"1": {"name": _DECLARING}, "2": {"name": "entity.other.attribute-name.dscheck"}},
                    },
                ]
            },
            "expression": {"patterns": [{"include": "#signs"}, *_words(TOKEN_CLASSES)]},
            "signs": {
                "patterns": [
                    {"match": COMMENT, "name": "comment.line.number-sign.dscheck"},
                    {"begin": '"{3}', "end": '"{3}', "name": "comment.block.documentation.dscheck"},
                    {"begin": "'{3}", "end": "'{3}", "name": "comment.block.documentation.dscheck"},
                    {"match": STRING, "name": "string.quoted.double.dscheck"},
                    {"match": rf"\b{NUMBER}", "name": "constant.numeric.dscheck"},
                    {"match": OPERATOR, "name": "keyword.operator.dscheck"},
                ]
            },
        },
    }


def _words(classes: tuple[TokenClass, ...]) -> list[dict[str, Any]]:
    return [{"match": token_class.pattern, "name": token_class.scope} for token_class in classes if token_class.words]


def _named(words: str, word: str, kind: str) -> dict[str, Any]:
    return {"match": rf"({words})\s+({NAME})", "captures": {"1": {"name": word}, "2": {"name": kind}}}


def _contextual_keywords(head: str) -> dict[str, Any]:
    return {"match": one_of(CONTEXTUAL_KEYWORDS[head]), "name": _KEYWORD}


def _block(head: str) -> dict[str, Any]:
    return {
        "begin": rf"^({head})\s+({NAME})",
        "beginCaptures": {"1": {"name": _DECLARING}, "2": {"name": "entity.name.section.dscheck"}},
        "end": _AT_DEDENT,
        "patterns": [_contextual_keywords(head), {"include": "#signs"}, *_words(BLOCK_TOKEN_CLASSES)],
    }


def _options(head: str) -> dict[str, Any]:
    return {
        "begin": rf"^({head})(?=\s*:)",
        "beginCaptures": {"1": {"name": _DECLARING}},
        "end": _AT_DEDENT,
        "patterns": [
            _contextual_keywords(head),
            {"match": one_of(OPTIONS[head]), "name": "entity.other.attribute-name.dscheck"},
            {"match": one_of(OPTION_WORDS), "name": "constant.language.dscheck"},
            {"include": "#expression"},
        ],
    }


def _line(head: str, begin: str, kind: str | None = None) -> dict[str, Any]:
    named = {} if kind is None else {"2": {"name": kind}}
    return {
        "begin": begin,
        "beginCaptures": {"1": {"name": _DECLARING}, **named},
        "end": "$",
        "patterns": [_contextual_keywords(head), {"include": "#expression"}],
    }


def grammar_text() -> str:
    """Return the contents of `editors/dscheck.tmLanguage.json`."""
    return json.dumps(grammar(), indent=2, ensure_ascii=False) + "\n"
