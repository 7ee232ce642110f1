"""Features that the language omits get an error with the idiom, and their words remain ordinary names."""

import pytest

from dscheck.base.diagnostics import SpecError
from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.language.rules.lowering import read_rules

pytestmark = pytest.mark.second_tier

BODY = "protocol P\nmessage M\nprocess Worker:\n    var x: 0..1 = 0\n    action go:\n        "
TOP = "protocol P\nrecord Put(v: bool)\nrecord Get(k: bool)\n"


@pytest.mark.parametrize(
    ("text", "code"),
    [
        *((BODY + line, "DS0131") for line in ("await M", "await x > 0", "await(x > 0)", "x = await M", "receive M")),
        *((BODY + line, "DS0131") for line in ("await not x", "let y = await(M)", "if x > 0: await M")),
        *((TOP + line, "DS0132") for line in ('import "a.dsc"', "from a import b", 'include "a"', "EXTENDS Naturals")),
        (BODY + "import a", "DS0132"),
        *((TOP + line, "DS0133") for line in ("enum C = noop | put(v: bool)", "type C = put(bool) | noop")),
        *((TOP + line, "DS0133") for line in ("type C = Put | Get", "union C = Put | Get", "enum C = a | b {v: bool}")),
        *((TOP + f"shared var c: {union} = a", "DS0133") for union in ("a | b(v: bool)", "b(v: bool) | a")),
        *((BODY + line, "DS0134") for line in ("spawn Worker(1)", "spawn(Worker)", "x = new Worker()", "fork Worker")),
    ],
)
def test_an_omitted_feature_has_its_own_error(text, code):
    with pytest.raises(SpecError) as raised:
        read_spec(SourceFile("p.dsc", text + "\n"))
    assert [error.code for error in raised.value.diagnostics] == [code]


@pytest.mark.parametrize("word", ["await", "import", "spawn", "new", "union", "receive", "module"])
@pytest.mark.parametrize(
    "members",
    [
        "var @: bool = true\n    action go when @:\n        @ = not @",
        "var x: bool = true\n    def @(v):\n        x = v\n    action go:\n        @(not x)",
        "var x: bool = true\n    def @(v) = not v\n    action go:\n        x = @(x)",
        "var x: @ | idle = @\n    action @ when x == @:\n        x = idle",
    ],
)
def test_their_words_are_not_reserved(word, members):
    text = f"protocol P\nprocess Node:\n    {members.replace('@', word)}\n"
    assert read_spec(SourceFile("p.dsc", text)).warnings == ()


@pytest.mark.parametrize(
    ("line", "advice"),
    [
        ("shared var x: {1, 2, 5} = 1", "`1..5`"),
        ("process A:\n    var x: {idle, busy} = idle", "`idle | busy`"),
        ("process A[2]:\n    var x: {A} = {}", "`set[T]`"),
        ("type T = {1, 3}", "`1..5`"),
        ("message M(v: set[{a, b}])", "`idle | busy`"),
        ("const S = {1, 3}\nshared var x: S = 1", "`1..5`"),
    ],
)
def test_a_set_as_a_type_gets_a_remedy(line, advice):
    with pytest.raises(SpecError) as raised:
        read_spec(SourceFile("p.dsc", f"{TOP}{line}\n"))
    assert advice in raised.value.diagnostics[0].help


@pytest.mark.parametrize("text", ["", "# a comment\n", "const LIMIT = 5s\n"])
def test_a_rule_file_without_rules_is_advised_to_declare_an_event(text):
    with pytest.raises(SpecError) as raised:
        read_rules(SourceFile("rules.dsc", text))
    (error,) = raised.value.diagnostics
    assert "`event " in error.help
