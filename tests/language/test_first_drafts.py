"""What people write in a first draft is accepted, or gets one error that names the remedy."""

import re
from pathlib import Path

import pytest

import dscheck
from dscheck.base.diagnostics import SpecError
from dscheck.base.source import SourceFile
from dscheck.language import syntax
from dscheck.language.analysis import read_spec
from dscheck.language.checked import LiteralMeaning
from dscheck.language.formatting.formatter import format_spec
from dscheck.language.syntax.traversal import walk
from tests.support.fixtures.doubted import met_by_search

# The variable `leader` hides the enum value in the process.
QUALIFIED = """protocol Q
enum Role = follower | leader
type Mode = lazy | eager
enum Level = low | high ordered
const MODE = Mode.lazy
const START = Role.follower in Role
const WEIGHT = {Role.follower: 0, Role.leader: 1}
record R(role: Role = Role.follower)
message Beat(role: Role = Role.leader), Other(level: Level?)
process Node[2]:
    var role: Role = START
    var leader: Node? = none
    var level: Level = Level.low
    var r: R = R()
    timer t[Role]

    action claim(x in {Role.leader}) when leader == none and role is Role.follower and MODE == Mode.eager:
        role = Role.leader
        leader = self
        r.role = x
        start t[Role.leader]
        send Beat() to others
        send Other(Level.high) to others
    on Beat(Role.leader) from q:
        leader = q
    on Other(Level.high):
        level = Level.high
    on timeout t[k] when k == Role.leader:
        pass
    invariant fine: role != Role.leader or leader != none
invariant one: count(n in Node if n.role == Role.leader) + WEIGHT[Role.follower] <= 1
invariant lv: forall n in Node: n.level <= Level.high and n.r.role in (Role.leader, Role.follower)
final: true
check a: expect holds
check b: MODE = Mode.eager expect violates one
check c: MODE in {Mode.lazy} expect holds
scenario s: MODE = Mode.eager
    Node[0] claim(x = Role.leader)
    Node[1] on Beat(Role.leader)
    expect Node[0].role == Role.leader
"""
PLAIN = re.sub(r"\b(?:Role|Mode|Level)\.", "", re.sub(r"(?<=Role\.)leader|(?<=\| )leader", "chief", QUALIFIED))


@pytest.fixture
def checked(tmp_path):
    def check(text, **options):
        (tmp_path / "p.dsc").write_text(text, "utf-8")
        return dscheck.check(tmp_path / "p.dsc", **options)

    return check


def test_qualified_values_give_the_results_of_plain_ones(checked):
    qualified, plain = (checked(text) for text in (QUALIFIED, PLAIN))
    assert all(map(met_by_search, qualified.checks))
    assert [one.statistics.states for one in qualified.checks] == [one.statistics.states for one in plain.checks]


def test_a_hidden_value_is_not_taken_for_the_variable(checked):
    text = """protocol P
enum Role = follower | leader
process Node:
    var leader: Role = follower
    var role: Role = follower
    action claim when role == leader: role = Role.leader
invariant never: Node.role != Role.leader
check c: expect violates never
"""
    assert checked(text).ok


@pytest.mark.second_tier
def test_every_value_of_the_shipped_specs_may_be_qualified():
    changed = 0
    for path in sorted((Path(__file__).parents[2] / "specs").glob("*.dsc")):
        source = SourceFile(str(path), text := path.read_text("utf-8"))
        if "\nenum " not in text or "\nrule " in text:
            continue
        checked = read_spec(source)
        enums = {value: enum for enum, values in checked.enumerations.items() for value in values}
        names = (node for node in walk(checked.spec) if isinstance(node, syntax.Name) and node.name in enums)
        uses = (node for node in names if isinstance(checked.tables.name.get(id(node)), LiteralMeaning))
        for start, name in sorted({(node.span.start, node.name) for node in uses}, reverse=True):
            text = f"{text[:start]}{enums[name]}.{text[start:]}"
        changed += text != source.text
        assert read_spec(SourceFile(str(path), text)).senders == checked.senders, path.name
    assert changed >= 5


def test_a_setting_may_be_qualified(checked):
    assert checked(QUALIFIED, checks="a", constants={"MODE": "Mode.eager"}).exit_code() == 1


def test_the_formatter_keeps_a_qualified_pattern():
    assert "on Beat(Role.leader) from q:" in format_spec(SourceFile("p.dsc", QUALIFIED))


def node_with(member, rest=""):
    return f"""protocol P
enum Role = follower | leader
record Entry(term: 0..2)
message Beat(who: Node?)
process Other:
    on start: send Beat(none) to Node
process Node[2]:
    var role: Role = follower
    var e: Entry = Entry(0)
    on Beat(_): pass
    {member}
{rest}
"""


def timing(line):
    return f"timing t:\n    at a\n    at b after a by [0, 10ms]\n    {line}\n"


REFUSED = {
    "no such value": (node_with("action go: role = Role.leeder"), "DS0211", "leader"),
    "no such value in a pattern": (node_with("on Beat(Role.leeder): pass"), "DS0211", "leader"),
    "pattern named like a value": (node_with("on Beat(leader): assert leader != self"), "DS0203", "another name"),
    "two kinds of process": (node_with("", "final: len([Other, *Node]) > 0"), "DS0302", "separately"),
    "switch on a tuple": (node_with("action go:\n        switch (role, e):\n            pass"), "DS0127", "match"),
    "or in a pattern": (node_with("action go:\n        match 1:\n            case 0 or 1: pass"), "DS0127", "a | b"),
    "unknown pattern": (node_with("action go:\n        match e:\n            case [x]: e = x"), "DS0447", "guard"),
    "replace": (node_with("action go: e = evolve(e, term=1)"), "DS0205", "replace(r, field = value)"),
    "a printed fraction": (timing("given T(b) - T(a) <= 10/3ms"), "DS0330", "10ms / 3"),
    "space before ppm": (timing("clock C drift 50 ppm"), "DS0127", "remove the space"),
    "offset before drift": (timing("clock C offset 5ms drift 1%"), "DS0127", "drift 1% offset"),
}


@pytest.mark.parametrize(("text", "code", "remedy"), REFUSED.values(), ids=REFUSED)
def test_one_error_names_the_remedy(text, code, remedy):
    with pytest.raises(SpecError) as refusal:
        read_spec(SourceFile("p.dsc", text))
    (error,) = refusal.value.diagnostics
    assert error.code == code
    assert remedy in f"{error.label} {error.help} {error.fix and error.fix.title}"


@pytest.mark.parametrize(("name", "warns"), [("nil", True), ("null", True), ("sender", False)])
def test_another_language_s_none_in_a_pattern_gets_a_warning(name, warns):
    warnings = read_spec(SourceFile("p.dsc", node_with(f"on Beat({name}): role = leader"))).warnings
    assert any(warning.code == "DS0429" for warning in warnings) == warns


@pytest.mark.parametrize(("sent", "is_met"), [("False, None", True), ("True, None", False), ("False, 1", False)])
def test_a_scenario_takes_the_values_of_python(checked, sent, is_met):
    text = f"""protocol P
message Reply(ok: bool, n: 0..1?)
process C:
    on Reply(_ok, _n): pass
process N:
    on start: send Reply({sent}) to C
final: True
scenario s:
    C on Reply(False, None)
"""
    assert checked(text, checks="s").ok == is_met


FUNCTIONS = """protocol P
def covers(new, old):
    if old > 1:
        return False
    return new >= old
process Node[2]:
    var held = false
    var epoch: 0..1 = 0
    action take when not held:
        if covers(1, epoch):
            held = true
def active(n) = n.held
invariant single: count(n in Node if active(n)) <= 1
check c: expect violates single
"""


def test_functions_under_a_count_and_in_a_branch_are_explained(checked):
    report = str(checked(FUNCTIONS))
    assert re.search(r"Node\[0\]\.held +is true", report)
    assert "return new >= old" in report
