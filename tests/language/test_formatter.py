"""Tests that formatting preserves the syntax tree and every comment."""

import re
from collections.abc import Iterator

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from dscheck.base.source import SourceFile
from dscheck.language import syntax
from dscheck.language.formatting.expressions import format_expression
from dscheck.language.formatting.formatter import format_spec, format_syntax
from dscheck.language.parser import parse
from tests.support.fixtures.parsing import parse_text
from tests.support.generators.syntax_trees import expressions, remarks, specs


@pytest.mark.second_tier
@settings(max_examples=40, deadline=None)
@given(specs)
def test_formatting_preserves_the_spec_tree(spec: syntax.Spec) -> None:
    text = format_syntax(spec)
    assert parse_text(text) == spec
    assert format_spec(SourceFile("x.dsc", text)).replace("\n\n", "\n") == text.replace("\n\n", "\n")


@pytest.mark.second_tier
@settings(max_examples=40, deadline=None)
@given(expressions)
def test_formatting_preserves_the_expression_tree(expression: syntax.Expression) -> None:
    found = parse_text(f"protocol P\nfinal: {format_expression(expression)}\n").declarations[1]
    assert found == syntax.Final(expression)


FORMS = re.split(
    r"\n|  +",
    """\
not @  -@  @ if @ else @  forall q in @: @  exists p, q in @: @  @ -> @  @ == @ < @  @ in @  @ not in @
@ or @  @ and @  @ implies @  @ iff @  @ & @  @ + @  @ - @  @ * @  @ / @  @ % @  @..@  @.x  @[@]  @[@..@]
f(@, @)  (@, @)  {@, @}  [@]  {@: @}  [@ for q in @ if @]  {@: @ for q in @ if @}  count(q in @ if @)
sum(@ for q in @ if @)""",
)


def nested() -> Iterator[str]:
    """Nest every form of expression in every operand position of every other; `@` marks an operand."""
    for outer in FORMS:
        first, *rest = outer.split("@")
        for place in range(len(rest)):
            for inner in FORMS:
                parts = [f"({inner.replace('@', 'b')})" if at == place else "a" for at in range(len(rest))]
                yield first + "".join(part + after for part, after in zip(parts, rest, strict=True))


@pytest.mark.second_tier
def test_nested_expressions_keep_necessary_parentheses() -> None:
    spec = parse_text("protocol P\n" + "".join(f"final: {expression}\n" for expression in nested()))
    assert parse_text(format_syntax(spec)) == spec


REMARKS = ["# a", "   # b", "\n# c\n", "\n        # d\n\n", "\n\n\n    # e\n    # f\n", "  ", "\n\n"]


@pytest.mark.second_tier
@settings(max_examples=60, deadline=None)
@given(specs, st.data())
def test_comments_anywhere_survive(spec: syntax.Spec, data: st.DataObject) -> None:
    lines = format_syntax(spec).split("\n")
    commented = [line + data.draw(st.sampled_from(["", *REMARKS])) for line in lines]
    source = SourceFile("x.dsc", "\n".join(commented))
    written = SourceFile("y.dsc", format_spec(source))
    assert parse(written) == spec
    assert remarks(written) == remarks(source)
    assert format_spec(written) == written.text


# --- Layout ---

UGLY = """\
# the file
protocol   P   "title"     # at the top
const N=3   in 2..5
const M = ((N))+1
# about messages

message A(x:0..3),B
process Node[ N ]   ordered :   # many

  # the first
  var m:0..3=0# close
  var s : set[ Node ] = {   # inside
      self , self }

  # before go


  action go when(m==0)and(m<3):   # head
      # first of the block
      m=m+1,m-=(1)
      # last of the block
    # of the process
  on A( x ) from q : send B to q   # reply
  on timeout t:
      if (m==1): m=2 # two
      # between
      elif m==2:
          m=3

          m=0
      else : pass # nothing
      # after the else
# at the margin
network : order fifo
faults:
  crash up to 1 of Node
invariant a:
    # why
    m==1
check c:expect holds
check d:expect deadlock in 1 steps
  # the end
"""
NEAT = """\
# the file
protocol P "title"         # at the top

const N = 3 in 2..5
const M = N + 1
# about messages

message A(x: 0..3), B

process Node[N] ordered:        # many
    # the first
    var m: 0..3 = 0  # close
    var s: set[Node] = {    # inside
        self, self}

    # before go


    action go when m == 0 and m < 3:  # head
        # first of the block
        m = m + 1, m -= 1
        # last of the block

    # of the process
    on A(x) from q:
        send B to q  # reply

    on timeout t:
        if m == 1:
            m = 2  # two
        # between
        elif m == 2:
            m = 3

            m = 0
        else:
            pass  # nothing
        # after the else

# at the margin
network:
    order fifo
faults:
    crash up to 1 of Node

# why
invariant a: m == 1

check c: expect holds
check d: expect deadlock in 1 steps
# the end
"""


def test_a_spec_gets_its_canonical_form() -> None:
    assert format_spec(SourceFile("x.dsc", UGLY)) == re.sub(r"\n{3,}", "\n\n", NEAT)


def test_consecutive_comments_are_preserved() -> None:
    text = "protocol P\n\nconst N = 3        # one\nconst LONGER = 4   # two\n"
    assert format_spec(SourceFile("x.dsc", text)) == text


def test_long_property_breaks_before_its_condition() -> None:
    long = " and ".join(f"value_{n} == {n}" for n in range(10))
    text = f"protocol P\n\ninvariant x:\n    {long}\ninvariant y: true\n"
    assert format_spec(SourceFile("x.dsc", text)) == text
    assert format_spec(SourceFile("x.dsc", text.replace(":\n    ", ": "))) == text


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("written", "canonical"),
    [
        ("((1 + 2)) + 3", "1 + 2 + 3"),
        ("1 + (2 + 3)", "1 + (2 + 3)"),
        ("(a and b) or c", "a and b or c"),
        ("a and (b or c)", "a and (b or c)"),
        ("not (a in b)", "not a in b"),
        ("(forall p in S: a) and b", "(forall p in S: a) and b"),
        ("(1 < 2) < 3", "(1 < 2) < 3"),
        ("{(forall p in S: a): 1}", "{(forall p in S: a): 1}"),
        ("(a if b else c).d", "(a if b else c).d"),
        ("- - 1", "--1"),
        ("(-a) * -b", "-a * -b"),
        ("(a implies b) implies c", "(a implies b) implies c"),
        ("{q  for q in(S)if a}", "{q for q in S if a}"),
    ],
)
def test_parentheses_are_kept_where_they_mean_something(written: str, canonical: str) -> None:
    text = format_spec(SourceFile("x.dsc", f"protocol P\nfinal: {written}\n"))
    assert text == f"protocol P\n\nfinal: {canonical}\n"


@pytest.mark.parametrize(
    "line",
    [
        "invariant i: true implies not exists a in A: a.x == 1",
        "invariant i: true implies (exists a in A: a.x == 1) or (true and forall a, b in A: a == b)",
        "invariant i: forall a, b in A if N == 2 else {}, c in (A if N == 2 else {}): a == b",
        "invariant i: count(a, b in (A if N == 2 else {}) if a != b) in 0..2 & 1..N - 1",
        "const T = (3 in 0..4)",
        "const T = 3 in 0..4",
        "invariant i: l[1..] + l[..N - 1] == l[0..2 * N]",
    ],
)
def test_a_quantifier_or_choice_at_the_end_keeps_the_parentheses_that_it_has(line: str) -> None:
    text = f"protocol P\n\n{line}\n"
    assert format_spec(SourceFile("x.dsc", text)) == text
