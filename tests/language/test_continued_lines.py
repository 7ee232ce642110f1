"""A line continues after a binary operator or the colon of a quantifier, and the formatter keeps the break."""

import pytest

from dscheck.base.diagnostics import SpecError
from dscheck.base.source import SourceFile
from dscheck.language.formatting.formatter import format_spec
from tests.support.fixtures.parsing import parse_text

HEAD = "protocol P\n\n"
SYMBOLS = ["+", "-", "*", "/", "%", "&", "..", "==", "!=", "<", "<=", ">", ">=", "->", "||", "~>"]


@pytest.mark.second_tier
@pytest.mark.parametrize("operator", [*SYMBOLS, "and", "or", "implies", "iff", "in", "not in", "and exists p in S:"])
def test_a_break_after_an_operator_changes_nothing(operator):
    start = f"{HEAD}progress p: a {operator}"
    assert parse_text(f"{start}  # why\n\n    b\n") == parse_text(f"{start} b\n")


@pytest.mark.parametrize(
    "text",
    [
        "invariant i: a and\nb",
        "invariant i: a and",
        "invariant i: not\n    a",
        "progress p: a until\n    b",
        "process P:\n    action go:\n        x = a +\n    b",
    ],
)
def test_other_breaks_are_refused(text):
    with pytest.raises(SpecError):
        parse_text(f"{HEAD}{text}\n")


@pytest.mark.parametrize(
    "text",
    [
        HEAD + "enum E = a |  # first\n    b",
        HEAD + "invariant i: forall p in S:  # all\n    # why\n    a and\n    (b or c)  # last",
        HEAD + "invariant i:\n    forall p in {a: 1}:\n        exists q in S:\n            a or\n            b",
        HEAD + "def f() =  # why\n    a and\n    b",
        HEAD + "def f() =\n    let x = a +\n        b\n    x *\n        2",
        HEAD + "process P:\n    action go when forall p in S:\n            a:\n        x = a +\n            b",
        HEAD + "process P:\n    action go when a and (forall p in S: b):\n        x = 1\n        y = 2",
        'event e = "done {id}"\n\nrule r: forall a, b in e:  # pairs\n    a.id == b.id implies\n    a == b',
    ],
)
def test_the_formatter_keeps_breaks_and_comments(text):
    assert format_spec(SourceFile("p.dsc", f"{text}\n")) == f"{text}\n"
