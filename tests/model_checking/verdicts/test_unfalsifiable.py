"""An invariant that no statement can make false gets a warning, and no other does."""

import pytest

from dscheck.base.options import CheckOptions, Limits
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.pipeline import check_text
from dscheck.model_checking.verdicts.vacuity import case_split, unfalsifiable
from tests.support.fixtures.sweeps import assert_exercised, further_seeds
from tests.support.generators.protocols import FEATURE_SETS, random_spec
from tests.support.oracles.agreement import system_of

SPEC = """protocol Roles
const N = 3
const BUG = false
enum Role = backup | primary | leader
process Node[N]:
    var role: Role = backup
    var term: 0..1000000 = 0
    var led: set[1..2] = {{}}
    var jobs: map[0..1, Role] = {{k: backup for k in 0..1}}
    var level: 0..2 in 0..0
    var small: 0..2 = 0
    action take_over when role == backup and self == chosen:
        role = leader
        term += 1
        small += 1
        {statement}
one chosen in Node
invariant i: {formula}
final: true
{checks}
"""
SINGLE = "count(n in Node if n.role == primary) <= 1"
ONE_PER_TERM = "forall t in 1..2: count(n in Node if t in n.led) <= 1"
NO_PRIMARY_JOB = "forall n in Node, k in 0..1: n.jobs[k] != primary"
NEVER = "if term > 5:\n            "


def report_on(formula, statement="pass", checks="", **options):
    return check_text(SPEC.format(formula=formula, statement=statement, checks=checks), CheckOptions(**options))


def warnings_of(report):
    assert all(check.met or check.doubt for check in report.checks)
    return [one.text for check in report.checks for one in check.warnings if "cannot be false" in one.text]


def second_tier(name, *values):
    return pytest.param(*values, id=name, marks=pytest.mark.second_tier)


@pytest.mark.parametrize(
    ("formula", "statement", "named"),
    [
        pytest.param(SINGLE, "pass", "`Node.role` to primary", id="value never taken"),
        pytest.param(ONE_PER_TERM, "pass", "`Node.led` from {}", id="never assigned"),
        second_tier("only removed from", ONE_PER_TERM, "led.discard(1)", "`Node.led` from {}"),
        second_tier("entry of a map", NO_PRIMARY_JOB, "jobs[small] = leader", "primary}"),
        second_tier("wide variable", "not any(n.term > 0 and n.role == primary for n in Node)", "pass", "primary"),
        second_tier("limit of a count", "count(n in Node if n.term > 0) <= N", "pass", "all values"),
        second_tier("tautology", "forall n in Node: n.small == n.small", "pass", "all values"),
    ],
)
def test_the_warning_names_the_cause_and_fails_strict(formula, statement, named):
    report = report_on(formula, statement)
    (warning,) = warnings_of(report)
    assert named in warning
    assert report.exit_code(strict=True) == 1


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("formula", "statement"),
    [
        pytest.param(SINGLE, "role = primary", id="value taken"),
        pytest.param(SINGLE, f"{NEVER}role = primary", id="unreachable assignment"),
        pytest.param(SINGLE, "if BUG:\n            role = primary", id="assignment that is switched off"),
        pytest.param(SINGLE, "role = leader if small > 0 else jobs[0]", id="copied value"),
        pytest.param(ONE_PER_TERM, "led.add(1)", id="assigned"),
        pytest.param(NO_PRIMARY_JOB, f"{NEVER}jobs[1] = primary", id="entry of a map"),
        pytest.param("count(n in Node if n.term > 0) < N", "pass", id="limit of a count"),
        pytest.param(f"not BUG or {SINGLE}", "pass", id="invariant that is switched off"),
        pytest.param("forall n in Node: n.small <= 2", "pass", id="restated type"),
        pytest.param("forall n in Node: all(t <= 2 for t in n.led)", "pass", id="restated type of a constant variable"),
        pytest.param("forall n in Node: n.level * 0 == 0", "pass", id="lemma about inputs"),
    ],
)
def test_an_invariant_that_tests_something_gets_no_warning(formula, statement):
    assert not warnings_of(report_on(formula, statement))


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("checks", "constants"),
    [("check c: N in 1..2 expect holds", {}), ("check c: N = 1 expect holds", {}), ("", {"N": "1"})],
)
def test_an_invariant_that_other_settings_can_falsify_gets_no_warning(checks, constants):
    assert not warnings_of(report_on(SINGLE, "role = primary", checks, constants=constants))


TYPES = "forall n in Node: n.role in {backup, primary, leader} and n.jobs[0] in Role"


@pytest.mark.parametrize(
    ("formula", "others", "kind"),
    [
        pytest.param(TYPES, "", "doubt", id="alone"),
        pytest.param("forall n in Node: n.role == n.role", "invariant j: len(chosen.led) < 2", "doubt", id="slip"),
        second_tier("beside an invariant", TYPES, "invariant j: chosen.term < 2", "remark"),
        second_tier("beside a goal", TYPES, "reachable r: chosen.term > 0", "remark"),
        second_tier("beside its like", TYPES, f"invariant j: {TYPES}", "doubt"),
    ],
)
def test_an_invariant_that_restates_types_fails_strict_only_if_nothing_else_can_fail(formula, others, kind):
    (check,) = report_on(formula, "led.add(1)", others).checks
    assert [one.kind for one in check.warnings if one.text.startswith("i ")] == [kind]


GUARDED = """protocol Guarded
record Ticket(number: 0..3)
process Clerk[2]:
    var ticket: Ticket? = none
    var pair: (0..1, 0..1)? = none
    var group: set[0..1]? = none
    var broken: bool = false
    var n: 0..1 = 0
    var m: map[0..1, 0..1] = {{}}
    action take when ticket == none:
        ticket = Ticket(2)
        pair = (1, 0)
        group = {{1}}
        n = 1
        m[1] = 1
    action watch:
        if not ({formula}):
            broken = true
def is_open(t) = t.number > 0
invariant i: forall c in Clerk: {claim}
invariant j: forall c in Clerk: not c.broken
final: forall c in Clerk: up(c) implies ({claim})
"""
GUARDED_USES = [  # `@` stands before each variable.
    ("@ticket != none", "is_open(@ticket)"),
    ("@pair != none", "@pair >= (0, 1)"),
    ("@group != none", "all(g == 1 for g in @group)"),
    ("@n > 0", "2 / @n == 2"),
    ("1 in @m", "@m[1] == 1"),
]
GUARD_FORMS = [
    "all({use} for k in 0..1 if {guard} and {use})",
    "not ({guard}) or {use}",
    "not ({guard} and not ({use}))",
    "({use} if {guard} else true)",
    "({guard} implies {use})",
]


@pytest.mark.each_row_once
@pytest.mark.second_tier
@pytest.mark.parametrize("form", GUARD_FORMS)
@pytest.mark.parametrize(("guard", "use"), GUARDED_USES)
def test_the_analyses_survive_what_a_guard_protects(guard, use, form):
    formula = form.format(guard=guard, use=use)
    spec = GUARDED.format(formula=formula.replace("@", ""), claim=formula.replace("@", "c."))
    report = check_text(spec, CheckOptions())
    assert report.ok or report.checks[0].doubt
    assert not any("internal error" in note for note in report.checks[0].notes)


@pytest.mark.second_tier
def test_the_work_does_not_grow_exponentially_with_the_processes():
    assert warnings_of(report_on(SINGLE, checks="check c: N = 12 expect holds"))


@pytest.mark.second_tier
def test_there_is_no_warning_if_the_analysis_gives_up(monkeypatch):
    monkeypatch.setattr(case_split, "_MAX_WORK", 5)
    assert not warnings_of(report_on(SINGLE))


def compare_with_search(seed):
    """Assert that the search violates no invariant that has the warning. Return the number of those."""
    features = list(FEATURE_SETS.values())
    system = system_of(random_spec(seed, features[seed % len(features)]))
    warned = {one.name for one in unfalsifiable.unfalsifiable_invariants(system)}
    if warned:
        violated = explore_system(system, limits=Limits(max_states=3000), reduce="none").violations
        assert not warned & violated.keys(), seed
    return len(warned)


@pytest.mark.second_tier
@pytest.mark.parametrize("seeds", [range(40), *further_seeds(40, 500)])
def test_the_search_never_violates_an_invariant_with_the_warning(seeds):
    assert_exercised(compare_with_search, seeds, 0)
