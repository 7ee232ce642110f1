"""`match` means what it does in Python, or is refused. So do `a or b`, `a = b = e` and copies of records."""

from textwrap import indent

import pytest

from dscheck.base.diagnostics import SpecError
from dscheck.base.options import CheckOptions
from dscheck.base.source import SourceFile
from dscheck.editors.lsp.document import analyse_document
from dscheck.editors.lsp.names import name_at
from dscheck.language.analysis import read_spec
from dscheck.language.formatting.formatter import format_spec
from dscheck.model_checking.pipeline import check_text
from tests.support.fixtures.parsing import parse_text
from tests.support.fixtures.sweeps import further_seeds
from tests.support.generators.matches import random_match_spec
from tests.support.oracles.agreement import agrees_with_oracle
from tests.support.oracles.tlc import assert_confirmed, cross_checked, needs_tlc

SPEC = """protocol Forms
enum Role = follower | leader
record Entry(term: 0..2, value: 0..2)
const LIMIT = 2
process Peer[2]:
    var idle = true
process Rank[2] ordered:
    var idle = true
process Host:
    var role: Role = leader
    var entry: Entry? = Entry(1, 2)
    var blank: Entry? = none
    var log: list[Entry, 2] = [Entry(0, 1), Entry(2, 2)]
    var n: 0..2 = 1
    var zero: 0..2? = 0
    var group: set[0..2]? = {{}}
    var peer: Peer? = none
    var rank: Rank? = none
    var match: map[0..1, 0..2] = {{0: 0}}
    var case: 0..2 = 0
    var done = false
    action go(given in 0..0) when not done:
{}
        done = true
final: Host.done
"""

HOLDING = {
    "capture outlives its case": "match entry:\n  case Entry(t): pass\n  case _: t = 0\nassert t == 1",
    "capture rebinds a local": "t = 0\nmatch entry:\n  case Entry(_, t): pass\nassert t == 2",
    "capture rebinds the subject": "t = (1, 2)\nu = 0\nmatch t[1], t[0]:\n  case u, 1: pass\nassert u == 2",
    "captures swap the subjects": "a = 0\nb = 1\nmatch a, b:\n  case b, a: assert (a, b) == (1, 0)",
    "one evaluation": "match log.pop():\n  case Entry(0): pass\n  case Entry(t): n = t\nassert n == len(log) + 1",
    "capture is a snapshot": "match entry:\n  case Entry(t):\n    entry = none\n    assert t == 1",
    "guard rebinds the subject": (
        "e = log[0]\nmatch e:\n  case Entry(t) if any(e.term > t for e in log): n = 2\nassert n == 2"
    ),
    "key rebinds a subject": (
        "e = 1\nmatch e, n:\n  case t, _ if max(log, key=lambda e: e.term * t).term == 2: n = 2\nassert n == 2"
    ),
    "body changes the subject": "match n:\n  case 1: n = 2\n  case 2: n = 0\nassert n == 2",
    "body changes a captured subject": "match n:\n  case v:\n    n = 0\n    assert v == 1",
    "chain changes its value": "n = case = n + 1\nassert (n, case) == (2, 2)",
    "or under a binder": "e = entry\nassert [(e or x).term for x in log] == [1, 1]",
    "or evaluates once": "slots = [entry, blank]\nassert (slots.pop(0) or log[0]).term == 1 and len(slots) == 1",
    "reversed under a binder": "assert [x for index in 1..1 for x in reversed(0..index)] == [1, 0]",
    "every enum value": "match role:\n  case follower: x = 0\n  case Role.leader: x = 1\nassert x == 1",
    "some enum values": "match role:\n  case leader if n == 0: n = 2\n  case follower: n = 2\nassert n == 1",
    "unread field": "match entry:\n  case Entry(term, value): n = value\nassert n == 2",
    "same name in a loop": "match n:\n  case v if v > 0: n = 2\nfor v in log: assert v.value <= n",
    "break leaves the loop": "for e in log:\n  match e:\n    case Entry(0): break\n  n = 0\nassert n == 1",
    "dotted value": "match 1:\n  case self.n: self.n = 2\nassert n == 2",
    "names": "match[0] += 1\ncase = match[0]\nmatch (case):\n  case 1: case += 1\nassert case == 2",
    "or on records": "assert (blank or entry or Entry(0, 0)).value == 2",
    "or skips 0": "assert (zero or 2) == 2 and (match.get(1) or match.get(0) or n) == 1",
    "or skips an empty set": "assert len(group or {1}) == 1",
    "or is lazy": "assert (entry or log[n + 1]).term == 1",
    "or has a plain type": "choose p in Peer:\n  peer = p\n  assert {peer or p} == {p}",
    "chain from left to right": "n = match[n] = 0\nassert match == {0: 0}",
    "chain evaluates once": "n = case = log.pop().term\nassert (n, case, len(log)) == (2, 2, 1)",
    "chain of none": "entry = zero = None\nassert entry == none and zero == none",
    "reversed range": "assert list(reversed(0..LIMIT)) == [2, 1, 0]",
    "reversed processes": "for r in reversed(Rank): rank = r\nassert rank == Rank.first",
    "empty slots": "var slots: list[Entry?, 2] = [none] * 2\nslots[0] = entry\nassert slots[1] == none",
    "copy of a record": "draft = log[0].copy()\ndraft.term = 2\nassert log[0].term + draft.term == 2",
    "var copies": "best = log[0]\nvar draft: Entry = best\ndraft.term = 2\nassert best.term + draft.term == 2",
}
REFUSED = {
    "constant": ("match n:\n  case LIMIT: n = 0", "DS0447"),
    "variable": ("match entry:\n  case Entry(n): pass", "DS0447"),
    "self": ("match Host:\n  case self: pass", "DS0447"),
    "parameter": ("match n:\n  case given: n = given", "DS0203"),
    "misspelt value": ("match role:\n  case follower: pass\n  case laeder: n = 0", "DS0447"),
    "misspelt nested value": ("match role, n:\n  case laeder, 1: n = 0", "DS0447"),
    "early default": ("match n:\n  case _: pass\n  case 1: pass", "DS0447"),
    "early alternative": ("match n:\n  case _ | 1: pass", "DS0447"),
    "unequal alternatives": ("match n, case:\n  case (0, x) | (1, _): n = x", "DS0447"),
    "bound twice": ("match n, case:\n  case x, x: n = x", "DS0447"),
    "kept after a false guard": ("x = 0\nmatch n:\n  case x if x > 1: pass\nn = x", "DS0447"),
    "bound again in the guard": ("match n:\n  case x if any(x for x in 0..n): pass", "DS0447"),
    "guard rebinds a dotted value": (
        "e = log[0]\nmatch n, case:\n  case (e.term, x) | (x, _) if any(e.term > x for e in log): pass",
        "DS0447",
    ),
    "effect in a guard": ("match n:\n  case x if log.pop().term > x: pass", "DS0440"),
    "expression": ("match n:\n  case 0..1: pass", "DS0447"),
    "list": ("match log:\n  case []: pass", "DS0447"),
    "tuple for a list": ("match log:\n  case _, _: pass", "DS0447"),
    "short tuple": ("match n, n, n:\n  case _, _: pass", "DS0447"),
    "another type": ("match n:\n  case Entry(): pass", "DS0447"),
    "many fields": ("match entry:\n  case Entry(_, _, _): pass", "DS0447"),
    "unknown field": ("match entry:\n  case Entry(age = 1): pass", "DS0447"),
    "repeated field": ("match entry:\n  case Entry(0, term = 1): pass", "DS0447"),
    "true for a number": ("match n:\n  case True: pass", "DS0303"),
    "unassigned capture": ("match entry:\n  case Entry(t): pass\nn = t", "DS0442"),
    "change of a capture": ("match log[0], n:\n  case e, 1:\n    e.term = 1\n    n = e.term", "DS0443"),
    "or on an ordered ID": ("rank = rank or Rank.last", "DS0301"),
    "change through or": ("e = entry or log[0]\ne.term = 0\nn = e.term", "DS0443"),
    "shared by a chain": ("a = b = [1]\na.append(2)\nn = len(a) - len(b)", "DS0443"),
    "reversed without an order": ("for p in reversed(Peer): peer = p", "DS0412"),
    "reversed map": ("for k in reversed(match): n = k", "DS0412"),
    "repeated record": ("log = [Entry(0, 0)] * 2", "DS0443"),
    "repeated beside none": ("n = len([none, entry] * 2)", "DS0443"),
}


def spec_of(body):
    return SPEC.format(indent(body, " " * 8))


def outcome_of(text):
    [check] = check_text(text, CheckOptions()).checks
    return check.met


@pytest.mark.parametrize("body", HOLDING.values(), ids=HOLDING)
def test_a_form_means_what_it_does_in_python(body):
    text = spec_of(body)
    assert {warning.code for warning in read_spec(SourceFile("spec.dsc", text)).warnings} <= {"DS0416", "DS0417"}
    assert outcome_of(text)


@pytest.mark.parametrize(("body", "code"), REFUSED.values(), ids=REFUSED)
def test_a_form_that_would_surprise_is_refused(body, code):
    with pytest.raises(SpecError) as error:
        read_spec(SourceFile("spec.dsc", spec_of(body)))
    assert error.value.diagnostics[0].code == code


def test_a_subject_that_fails_is_a_violation_even_if_no_pattern_reads_it():
    assert not outcome_of(spec_of("match log[n + 1]:\n  case _: pass"))


@pytest.mark.parametrize("suffix", ["", "invariant broken: missing\n"], ids=["checked", "parsed"])
@pytest.mark.parametrize(
    ("use", "declaration"),
    [
        ("t > 0", "t, value"),
        ("v\n", "v) if"),
        ("Entry(t,", "Entry(term"),
        ("log[n]", "log:"),
        ("leader, E", "leader\n"),
    ],
)
def test_the_language_server_finds_the_declaration(use, declaration, suffix):
    text = spec_of("match role, log[n]:\n  case leader, Entry(t, value = v) if t > 0:\n    n = case = v") + suffix
    parsed = analyse_document(SourceFile("spec.dsc", text)).parsed
    assert name_at(parsed, text.index(use)).declared.start == text.index(declaration)


@pytest.mark.parametrize(
    "seeds", [range(1), pytest.param(range(1, 8), marks=pytest.mark.second_tier), *further_seeds(8, 40)]
)
def test_generated_statements_agree_with_python(seeds):
    for text in map(random_match_spec, seeds):
        assert outcome_of(text), text


@pytest.mark.second_tier
def test_formatting_keeps_every_form():
    for text in (random_match_spec(0), *map(spec_of, HOLDING.values())):
        formatted = format_spec(SourceFile("spec.dsc", text))
        assert parse_text(formatted) == parse_text(text)
        assert format_spec(SourceFile("spec.dsc", formatted)) == formatted


@pytest.mark.second_tier
def test_the_interpreter_agrees():
    for text in (*map(random_match_spec, range(2)), *map(spec_of, HOLDING.values())):
        assert agrees_with_oracle(text, 100), text


@needs_tlc
@pytest.mark.slow
@pytest.mark.parametrize("seed", range(3))
def test_tlc_agrees(seed, tmp_path):
    assert_confirmed(cross_checked(random_match_spec(seed), None, tmp_path))


@needs_tlc
@pytest.mark.slow
def test_tlc_agrees_on_the_other_forms(tmp_path):
    actions = (
        f"    action try{number} when not done:\n{indent(body, ' ' * 8)}\n        done = true\n"
        for number, body in enumerate(HOLDING.values())
    )
    text = spec_of("pass").replace("final:", "".join(actions) + "final:")
    assert_confirmed(cross_checked(text, None, tmp_path))


@pytest.mark.parametrize("test", ["match who:\n  case none: n = 0\n  case _: n = 2", "n = 0 if who == none else 2"])
def test_a_parameter_that_is_none_in_some_calls_is_advised_a_type(test):
    helper = f"    def adopt(who):\n{indent(test, ' ' * 8)}\n    action go"
    text = spec_of("adopt(none)\nchoose p in Peer: adopt(p)").replace("    action go", helper)
    with pytest.raises(SpecError) as error:
        read_spec(SourceFile("spec.dsc", text))
    assert "`who: Peer?`" in error.value.diagnostics[0].help
    assert outcome_of(text.replace("adopt(who)", "adopt(who: Peer?)"))


def test_a_chain_that_shares_a_list_is_advised_two_lists():
    with pytest.raises(SpecError) as error:
        read_spec(SourceFile("spec.dsc", spec_of(REFUSED["shared by a chain"][0])))
    assert "`a = [1], b = [1]`" in error.value.diagnostics[0].help


def test_the_test_of_a_case_is_quoted_with_its_subject():
    text = spec_of("match role, n:\n  case (leader, v) if v == 0: n = 2")
    [check] = check_text(text, CheckOptions()).checks
    assert "role, n matches (leader, v) if v == 0" in repr(check)


def test_a_reversed_range_is_not_sorted():
    tables = read_spec(SourceFile("spec.dsc", spec_of(HOLDING["reversed range"]))).tables
    assert "sorted" not in repr(list(tables.core.values()))
