"""Tests that the formatter preserves line breaks inside brackets."""

import re

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from dscheck.base.source import SourceFile
from dscheck.language import syntax
from dscheck.language.formatting.formatter import format_spec, format_syntax
from dscheck.language.parser import parse
from tests.support.generators.syntax_trees import remarks, specs

BROKEN = """\
protocol P
const N = {
  1,2,   # low
    # high
      3 , 4,
 5 }
process Node[3]:
    var m: 0..3 = 0
    var t: map[Node, 0..3] = {q: 0
      for q in Node}

    action go when ((m == 0) and
        (m<3)or   # why
      m == 2):   # head
        if (m == 1
          or m == 2): m = max(1 ,
          2)   # after
invariant x: (forall p in Node: (p.m == 1 or
    p.m == 2
))
# long
invariant y: (1 == 1111111111 or 2 == 2222222222 or 3 == 3333333333 or 4 == 4444444444 or 5 == 5555555555 or
    6 == 6)
"""
UNBROKEN = """\
protocol P

const N = {
    1, 2,  # low
    # high
    3, 4,
    5}

process Node[3]:
    var m: 0..3 = 0
    var t: map[Node, 0..3] = {q: 0
                              for q in Node}

    action go when (m == 0 and
                    m < 3 or  # why
                    m == 2):  # head
        if (m == 1
            or m == 2):
            m = max(1,
                    2)  # after

invariant x: forall p in Node: (p.m == 1 or
                                p.m == 2
)
# long
invariant y:
    (1 == 1111111111 or 2 == 2222222222 or 3 == 3333333333 or 4 == 4444444444 or 5 == 5555555555 or
     6 == 6)
"""


def test_line_breaks_inside_brackets_are_preserved() -> None:
    assert format_spec(SourceFile("x.dsc", BROKEN)) == UNBROKEN
    assert format_spec(SourceFile("x.dsc", UNBROKEN)) == UNBROKEN


STABLE = """\
protocol P

record Pair(
    a: 0..1,  # first
    b: 0..1,  # last
    # below
)

def f(x) =  # head
    # above
    let y = [
        x,
    ]

    let z = {a for a in y, b in y if a < b for c in y}  # beside
    # result
    (y == [] or
     z == {})

process Node:
    def g() =
        let y = 1
        y + 1

    action go:
        for a in 0..1, b in 0..1:  # both
            for c in 0..1:
                pass
"""


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (STABLE, STABLE),
        ("protocol P\ndef f(x,) =\n  ([x,],\n  1,)\n", "protocol P\n\ndef f(x) = ([x],\n            1)\n"),
        ("protocol P\ndef f(x) =\n  let y=x\n  (y)\n", "protocol P\n\ndef f(x) =\n    let y = x\n    y\n"),
    ],
)
def test_trailing_commas_joined_binders_and_let_lines(text: str, expected: str) -> None:
    assert format_spec(SourceFile("x.dsc", text)) == expected


ENDS = ["\n", "\n      ", "  # a\n", "\n# b\n  ", "   # c\n  # d\n\n"]


def test_line_inside_brackets_may_begin_with_always():
    assert len(parse(SourceFile("x.dsc", "protocol P\nprogress p: (\nalways true)\n")).declarations) == 2


@pytest.mark.second_tier
@settings(max_examples=40, deadline=None)
@given(specs, st.data())
def test_line_ends_inside_brackets_change_nothing(spec: syntax.Spec, data: st.DataObject) -> None:
    """With arbitrary line breaks, formatting loses nothing and is idempotent."""
    depth, text = 0, ""
    for piece in re.split(r'("[^"\n]*"|[()\[\]{}]|(?<=\w) (?=\w)|(?<=,) )', format_syntax(spec)):
        depth += (piece in "([{" and piece != "") - (piece in ")]}" and piece != "")
        at_end = piece == " " or (piece in "([{" and piece != "")
        end = data.draw(st.sampled_from(["", "", *ENDS])) if depth and at_end else ""
        text += (piece.rstrip(" ") if piece == " " and end else piece) + end
    source = SourceFile("x.dsc", text)
    written = SourceFile("y.dsc", format_spec(source))
    assert parse(written) == spec
    assert sorted(remarks(written)) == sorted(remarks(source))
    assert format_spec(written) == written.text
