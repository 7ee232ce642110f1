"""Each abbreviated declaration has the same states and verdicts as the form that it stands for."""

import pytest

from dscheck.base.diagnostics import SpecError
from dscheck.base.options import Limits
from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.language.formatting.formatter import format_spec
from dscheck.language.parser import parse
from dscheck.model_checking.engines.strategy import explore_system
from tests.support.oracles.agreement import system_of

FRAME = """protocol P
const K = 1
enum Level = low | high
message Vote(yes: bool), Put(k: 0..2, level: Level = high), Yes, No
record Job(id: 0..1, tries: 0..2 = K + 1)
process Node[2]:
    var n: 0..2 = 0
    action bump when n < 2: n += 1
"""
SENDER = """
process Sender:
    var sent_one = false
    action vote(b in bool) when not sent_one:
        sent_one = true
        send Vote(b) to Sink
process Sink:
    var got: 0..2 = 0
"""
ONCE = "process Once:\n    var n: 0..9 = 0\n    timer t\n    on timeout t: n = 9\n    on Yes: n = 7\n    on No: n = 8\n"
GO = ONCE + "    on Put(k, l): n = 3 + k + (3 if l == high else 0)\n    action go when n == 0:\n        n = 1\n        "
PUT = ONCE + "    on Put{}: n = 5\n    on start: send Put(2, low) to self"

# Each row has the text around a form, the short form, and the long one.
PAIRS = [
    ("{}", "invariant i for p in Node: p.n < 2", "invariant i: forall p in Node: p.n < 2"),
    ("{}", "    invariant i: n < len(others) + 1", "invariant i: forall p in Node: p.n < 2"),
    ("{}", "    step i: n == old(n)", "step i: forall p in Node: p.n == old(p.n)"),
    (ONCE + "{}", "    invariant i: n == 1", "invariant i: Once.n == 1"),
    ("{}", "final ended for p in Node: p.n == 1", "final: forall p in Node: p.n == 1"),
    ("{} for p in Node: {}", ("always i", "p.n == 1 implies always p.n == 1"),
     ("progress i", "always (p.n == 1 implies always p.n == 1)")),
    ("invariant i: forall p in Node: p.n < 3{}p.n < 2", "\n    and ", " and "),
    ("{}", "    var a, b: 0..1 in {0, 1}", "    var a: 0..1 in {0, 1}\n    var b: 0..1 in {0, 1}"),
    ("{}", "shared var a, b in bool", "shared var a in bool\nshared var b in bool"),
    ("    action a{}: n = x", "(x: 0..K)", "(x in 0..K)"),
    ("    action a{}: n = x", " for x in 0..K", "(x in 0..K)"),
    (SENDER + "    on Vote{}: got = 1", "(true)", "(v) when v"),
    (SENDER + "    on Vote{} got == 1: got = 2", "(false) when", "(v) when not v and"),
    (PUT, "(K, low)", "(k, l) when k == K and l == low"),
    (PUT, "(2, high)", "(k, l) when l == high"),
    ("    on start:\n        send Yes to others\n        send No to others\n    on {}: n = 1",
     "Yes, No", "Yes: n = 1\n    on No"),
    (GO + "send {} to self\ninvariant i: Once.n != 7", "Put(1)", "Put(1, high)"),
    (GO + "n = {}.tries\ninvariant i: Once.n != 2", "Job(id = 0)", "Job(0, 2)"),
    (GO + "{}\ninvariant i: Once.n != 8", "send (Yes if n == 0 else No) to self", "send No to self"),
    (GO + "send Yes to {}", "all Once", "Once"),
    (GO + "start t {} 5", "after", "for"),
    (GO + "start t {} 5", "=", "for"),
    (GO + "choose x in 1..2{}n = x", "\n        ", ": "),
    (GO + "send(2)\n    def send(x): {}", "n = x", "n = 2"),
]  # fmt: skip


def filled(template, parts):
    for part in (parts,) if isinstance(parts, str) else parts:
        template = template.replace("{}", part, 1)
    return f"{FRAME}{template}\n"


def result_of(text):
    result = explore_system(system_of(text), "reference", Limits(max_states=500), reduce="none")
    return set(result.violations), result.statistics.states


@pytest.mark.second_tier
@pytest.mark.parametrize(("template", "short", "long"), PAIRS, ids=[str(row[1]) for row in PAIRS])
def test_a_short_form_means_its_long_form(template, short, long):
    text = filled(template, short)
    assert result_of(text) == result_of(filled(template, long))
    assert parse(SourceFile("", format_spec(SourceFile("", text)))) == parse(SourceFile("", text))


def weighted(weights):
    return filled(GO + "choose x in {} by chance: n = x", weights)


def test_decimal_weights_are_scaled_exactly():
    (action,) = read_spec(SourceFile("", weighted("{1: 0.25, 2: 1 - 0.9, 3: 2}"))).processes["Once"].actions.values()
    assert [weight.value for _, weight in action.body[1].binder.over.items] == [5, 2, 40]


@pytest.mark.parametrize(
    "text",
    [
        weighted("{1: 0.5, 2: 1 / 2}"),
        weighted("{1: 0.5, 2: 0.5 * K}"),
        filled("{}", "always eventually: true"),
        filled("{}", "    invariant i: forall n in 0..1: n < 2"),
        filled("{}", "    on 2 Yes, No: pass"),
        filled("{}", "    on 2 Vote(each true): pass"),
        filled("{}", "enum Answer = yes | no\nprocess Q:\n    on Vote(yes): pass"),
        filled("{}", "shared var v: 0..1 = 0\nrecord Bad(a: 0..1 = v)"),
        filled("{}", "    var high: Level = low"),
        filled("{}", "reachable r for p in Node: p.n == 2"),
        filled(GO + "start t after {}", "silence"),
    ],
)
def test_a_form_with_several_meanings_is_refused(text):
    with pytest.raises(SpecError):
        read_spec(SourceFile("", text))


def test_the_fix_for_a_temporal_invariant_keeps_the_outer_always():
    text = filled("{}", "invariant i: forall p in Node: p.n == 1 implies always p.n == 1")
    with pytest.raises(SpecError) as raised:
        read_spec(SourceFile("", text))
    fix = raised.value.diagnostics[0].fix
    assert result_of(text[: fix.span.start] + fix.replacement + text[fix.span.end :])[0] == {"i"}
