"""A branch that sets what an invariant forbids gets no warning for never running."""

import pytest

import dscheck
from tests.support.fixtures.tiered_cases import default, tiered

# In the bodies, `;` separates lines.
SPEC = """protocol Monitor
record Health(bad: bool, level: 0..1)
shared var alarm: bool = false
process Node[2] ordered:
    var n: 0..1 = 0
    var bad: bool = false
    ghost var seen: bool = false
    var state: fine | broken = fine
    var health: Health = Health(false, 0)
    var blames: map[Node, bool] = {{q: false for q in Node}}
    def fail():
        state = broken
    action go when n == 0:
        {body}
        n = 1
def is_fine(p) = not p.bad
invariant safe: {claim}
invariant other: true
final: true
check one: {settings} expect holds
"""
FLAG = "if n == 1:;    bad = true"
NONE_BAD = "forall p in Node: not p.bad"


def dead_branches(body, claim, settings=""):
    text = SPEC.format(body=body.replace(";", "\n        "), claim=claim, settings=settings)
    [check] = dscheck.check_text(text).checks
    assert check.met or check.doubt
    return sum("branch never runs" in warning.text for warning in check.warnings)


@pytest.mark.parametrize(
    ("body", "claim"),
    tiered(
        [
            default(FLAG, NONE_BAD),
            (FLAG, "all(is_fine(p) and p.n < 2 for p in Node)"),
            (FLAG, "not any(p.bad for p in Node)"),
            (FLAG, "count(p in Node if p.bad) == 0"),
            (FLAG, "len({p for p in Node if p.bad}) < 1"),
            (FLAG, "{p for p in Node if p.bad} == {}"),
            (f"{FLAG}, n = 1", NONE_BAD),
            ("if n == 0:;    pass;else:;    bad = true", NONE_BAD),
            (f"{FLAG};    alarm = n == 0", NONE_BAD),
            (f"{FLAG};    assert n == 0", NONE_BAD),
            (f"{FLAG};    if alarm:;        n = 0", NONE_BAD),
            ("if n == 1:;    let m = 1 - n;    bad = true;    n = m", NONE_BAD),
            ("if n == 1:;    if alarm:;        bad = true;    else:;        fail()", f"{NONE_BAD} and p.state == fine"),
            ("if n == 1:;    assert false", "true"),
            ("if n == 1:;    health.bad = true;    health.level = n", "forall p in Node: not p.health.bad"),
            ("if n == 1:;    alarm = true", "not alarm"),
            ("if n == 1:;    seen = true", "forall p in Node: not p.seen"),
            ("if n == 1:;    fail()", "forall p in Node: p.state != broken"),
            ("if n == 1:;    health.bad = true", "forall p in Node: not p.health.bad"),
            ("for q in Node:;    if n == 1:;        blames[q] = true", "forall p, q in Node: not p.blames[q]"),
        ]
    ),
)
def test_a_monitor_gets_no_warning(body, claim):
    assert dead_branches(body, claim) == 0


@pytest.mark.parametrize(
    ("body", "claim", "settings"),
    [
        (FLAG, NONE_BAD, "only = other"),
        (FLAG, "forall p in Node: not (p.bad and p.n == 0)", ""),
        (FLAG, "not Node[0].bad", ""),
        (FLAG, "exists p in Node: not p.bad", ""),
        (FLAG, "count(p in Node if p.bad) <= 1", ""),
        (FLAG, "count(p in Node if p.bad) != 2", ""),
        (f"{FLAG};bad = false", NONE_BAD, ""),
        ("for q in Node:;    bad = false;    if n == 1:;        bad = true", NONE_BAD, ""),
        (FLAG, "exists p in {q for q in Node if q.n < 2 or q.bad}: not p.bad", ""),
        (f"{FLAG};    bad = n == 0", NONE_BAD, ""),
        (f"{FLAG};    if alarm:;        bad = false", NONE_BAD, ""),
        ("if n == 1:;    if alarm:;        bad = true", NONE_BAD, ""),
        ("if n == 1:;    for q in {p for p in Node if blames[p]}:;        bad = true", NONE_BAD, ""),
        ("if n == 1:;    assert alarm", NONE_BAD, ""),
        ("if n == 1:;    health.bad = true;    health.bad = alarm", "forall p in Node: not p.health.bad", ""),
        ("if n == 1:;    health.bad = true;    health = Health(alarm, 0)", "forall p in Node: not p.health.bad", ""),
        ("if n == 1:;    bad = false", NONE_BAD, ""),
        ("if n == 1:;    pass", NONE_BAD, ""),
        ("if n == 1:;    health.level = 1", "forall p in Node: not p.health.bad", ""),
    ],
)
def test_any_other_branch_keeps_its_warning(body, claim, settings):
    assert dead_branches(body, claim, settings) == 1


@pytest.mark.second_tier
def test_a_monitor_of_honest_processes_gets_no_warning():
    text = """protocol Monitor
message Ping
process Node[2]:
    var n: 0..1 = 0
    var bad: bool = false
    action go when n == 0:
        if n == 1:
            bad = true
        n = 1
        send Ping to others
    on Ping:
        pass
faults:
    byzantine up to 1 of Node
invariant safe: forall p in honest(Node): not p.bad
final: true
"""
    [check] = dscheck.check_text(text).checks
    assert check.met
    assert not any("branch" in warning.text for warning in check.warnings)
