"""Tests that suggested fixes cause no new errors, on specs with one token changed, deleted or duplicated."""

import random
import re
from pathlib import Path

import pytest

from dscheck.base.diagnostics import SpecError
from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec

SPECS = Path(__file__).resolve().parents[2] / "specs"
WORDS = ["union", "=", "==", "!=", "/=", "&&", "x", "self", "then", ":", ")", "all", "none", "1"]
LEXEME = re.compile(r"\w+|[^\w\s]+")


def mistakes(text):
    try:
        read_spec(SourceFile("x.dsc", text))
    except SpecError as error:
        return error.diagnostics
    return ()


def mutated(text, seed):
    chance = random.Random(seed)
    match = chance.choice(list(LEXEME.finditer(text)))
    new = chance.choice(["", match[0] * 2, f"{match[0]} {chance.choice(WORDS)}", chance.choice(WORDS)])
    return text[: match.start()] + new + text[match.end() :]


@pytest.mark.second_tier
@pytest.mark.parametrize("name", ["peterson", "lost_update", "centralized_lock"])
def test_an_offered_edit_leads_to_no_new_error_in_its_line(name):
    spec, offered = (SPECS / f"{name}.dsc").read_text(), 0
    for seed in range(25):
        text = mutated(spec, seed)
        known = mistakes(text)
        for fix in (diagnostic.fix for diagnostic in known if diagnostic.fix):
            offered += 1
            edited = text[: fix.span.start] + fix.replacement + text[fix.span.end :]
            line = SourceFile("x.dsc", edited).position(fix.span.start)[0]
            after = [
                error for error in mistakes(edited) if SourceFile("x.dsc", edited).position(error.span.start)[0] == line
            ]
            assert {diagnostic.message for diagnostic in after} <= {diagnostic.message for diagnostic in known}, (
                fix,
                after,
            )
    assert offered


HEAD = "protocol P\nmessage M\nshared var s: set[Node] = {}\nprocess Node[2]:\n    var n: 0..3 = 0\n"


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("    action a:\n        broadcast M\n    on M:\n        pass\n", "write `send M to others`"),
        ("    action a:\n        send M to all\n    on M:\n        pass\n", "`Node` for all its processes"),
        ("invariant i: forall p in Node: p.n /= 1\n", "write `!=` instead of `/=`"),
        ('    var mode: "idle" | "busy" = idle\n', "without quotes: `idle | busy`"),
        ("    action a:\n        n = null\n", "write `none`"),
        ("shared var t: set[0..3] = {1..3}\n", "without braces"),
        ("const N = 2 in 1..4\ncheck c: N = 2..4 expect holds\n", "`N in 2..4`"),
    ],
)
def test_the_suggested_remedy_works(text, expected):
    (first, *_) = mistakes(HEAD + text)
    assert expected in f"{first.message} {first.help}"
    assert first.fix is None or not mistakes((HEAD + text).replace("/=", "!="))
