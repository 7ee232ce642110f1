"""The syntax and the typing rules of temporal formulas."""

import pytest

from dscheck.base.diagnostics import SpecError
from dscheck.base.source import SourceFile
from dscheck.language import syntax
from dscheck.language.analysis import read_spec
from dscheck.language.formatting.formatter import format_syntax
from tests.support.fixtures.parsing import parse_text

pytestmark = pytest.mark.second_tier

SPEC = """protocol P
shared var a: bool = false
shared var b: bool = false
process Node[2]:
    var x: 0..2 = 0
    action put(v in 0..2): x = v
"""


def read(text):
    return read_spec(SourceFile.of_bytes("spec.dsc", (SPEC + text + "\n").encode()))


@pytest.mark.parametrize(
    ("written", "explicit"),
    [
        ("always a == b", "always (a == b)"),
        ("always a ~> eventually b", "(always a) ~> (eventually b)"),
        ("a or b until not a", "(a or b) until (not a)"),
        ("not always not a", "not (always (not a))"),
        ("a implies always exists n in Node: b and a", "a implies (always (exists n in Node: (b and a)))"),
        ("always -1 < 0", "always (-1 < 0)"),
        ("always [1] == [1]", "always ([1] == [1])"),
        ("forall n in Node: (a ~> enabled(n.put(1)))", "(forall n in Node: (a ~> enabled(n.put(1))))"),
    ],
)
def test_precedence_and_formatting(written, explicit):
    spec = parse_text(f"protocol P\nprogress f: {written}\n")
    assert spec == parse_text(f"protocol P\nprogress f: {explicit}\n")
    assert format_syntax(spec).endswith(f"progress f: {written}\n")


@pytest.mark.parametrize("word", ["always", "eventually", "until", "enabled"])
@pytest.mark.parametrize(
    "text",
    [
        "progress f: W(a) ~> b\ndef W(v) = v",
        "const W = 2\nprogress f: W - 1 == 1 ~> W == 2",
        "shared var W: list[0..1, 1] = [0]\nprogress f: W[0] == 0 ~> b",
        "enum E = W | other\nprogress f: W not in {W} ~> b",
        "progress f for W, n in 0..1: W - n == 0 ~> b",
        "record W(v: bool)\nprogress f: W(v = a).v ~> b",
        "def g(W) = W - 1\nprogress f: g(1) == 0 ~> b",
    ],
)
def test_a_declared_name_keeps_its_meaning(word, text):
    assert isinstance(read(text.replace("W", word)).properties["f"], syntax.Progress)


def test_a_constant_named_timeout_can_be_the_size_of_a_fair_quorum():
    members = "    timer t\n    strong fair on timeout t: pass\n    strong fair on timeout Vote: pass\n"
    process = parse_text(f"protocol P\nconst timeout = 2\nprocess Node:\n{members}").declarations[-1]
    assert list(map(type, process.members)) == [syntax.Timer, syntax.Timeout, syntax.Handler]


def test_a_comment_declares_no_name():
    spec = read("# def always: the leader is always in charge\nprogress f: always (a) ~> b")
    assert isinstance(spec.properties["f"], syntax.TemporalProperty)


@pytest.mark.parametrize(
    ("text", "code", "advice"),
    [
        ("progress f: always a and b", "DS0130", "`always (a and b)`"),
        ("progress f: a and not eventually a implies b", "DS0130", "`(eventually a) and b`"),
        ("progress f: a ~> b ~> a", "DS0130", "`a ~> (b ~> c)`"),
        ("progress f: a until b until a", "DS0130", "`a until (b until c)`"),
        ("progress f: forall n in Node: n.x == 0 ~> n.x == 1", "DS0130", "`forall n in Node: (… ~> …)`"),
        ("progress f: forall n in Node: n.x == 0 until n.x == 1", "DS0130", "`forall n in Node: (… until …)`"),
        ("progress f: a ~> always b within 3", "DS0130", "remove `within`"),
        ("progress f: a", "DS0427", "`eventually (a)`"),
        ("progress f: (always a) == b", "DS0427", "`progress NAME"),
        ("progress f: all(always a for n in Node)", "DS0427", "`forall`"),
        ("invariant f: always a", "DS0427", "`progress f: always (…)`"),
        ("invariant f: always (a)", "DS0205", "`progress NAME"),
        ("invariant f: forall n in Node: enabled(n.x)", "DS0428", "applies to actions"),
        ("invariant f: forall n in Node: enabled(n.put(1, 2))", "DS0309", "`enabled(n.put)`"),
        ("invariant f: forall n in Node: enabled(n.put(a))", "DS0301", ""),
        ("def g() = exists n in Node: enabled(n.put)\nstep f: old(g())", "DS0428", "the condition of the action"),
        ("    action go when enabled(self.put): pass", "DS0212", "the condition of the action"),
        ("def enabled(v) = v\ninvariant f: forall n in Node: enabled(n.put(1))", "DS0428", "rename"),
    ],
)
def test_errors_have_a_remedy(text, code, advice):
    with pytest.raises(SpecError) as raised:
        read(text)
    (problem,) = raised.value.diagnostics
    assert problem.code == code
    assert advice in problem.help
