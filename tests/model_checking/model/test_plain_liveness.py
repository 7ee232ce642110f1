"""A formula that respells plain liveness is searched as that, and reported as written."""

import pytest

from dscheck.base.options import CheckOptions, NativeOptions
from dscheck.cli import commands
from dscheck.model_checking.engines.strategy import first_search
from dscheck.model_checking.pipeline import check_text, timed_liveness
from tests.support.fixtures.doubted import met_by_search
from tests.support.fixtures.tiered_cases import default, tiered
from tests.support.oracles.interpreter import verdicts
from tests.support.oracles.unreduced_polls import with_automata
from tests.support.oracles.unreduced_search import systems

# One of the nodes passes stage 1, and stays in stage 2.
STAGES = """protocol Stages
shared var taken: bool = false
process Node[3]:
    var stage: 0..2 = 0
    fair action advance when stage == 1 or not taken: taken = true, stage += 1
def at(n) = exists q in Node: q.stage == n
progress f: {}
final: true
check c: expect holds
"""
PLAIN = {
    "forall p in Node: (p.stage == 1 ~> p.stage == 2)": True,
    "forall p in Node: (p.stage == 0 ~> p.stage == 2)": False,
    "always (at(2) implies eventually at(1))": False,
    "always (forall p in Node: (p.stage == 1 implies eventually p.stage == 2))": True,
    "always (at(1) implies (forall p in Node: eventually p.stage == 2))": False,
    "always (at(2) or eventually at(1))": True,
    "always ((eventually at(1)) or not at(2))": False,
    "at(1) ~> eventually at(2)": True,
    "eventually at(1)": True,
    "always eventually at(1)": False,
    "eventually always at(1)": False,
    "always eventually always at(2)": True,
    "not (always (not at(1)))": True,
    "not (always eventually at(1))": True,
    "not (eventually always at(2))": False,
    "(eventually at(1)) and (eventually always at(2))": True,
    "(eventually at(1)) and (eventually always at(1))": False,
    "forall p in Node: ((p.stage == 1 ~> at(2)) and (at(2) ~> p.stage == 2))": False,
    "forall n in {k for k in 0..2 if k != 1}: always eventually at(n)": True,
    "forall p in Node: (p.stage == 1 and not taken ~> false)": True,
    "forall p in Node: (false ~> p.stage == 1)": True,
    "(eventually at(1)) and (forall n in 1..0: eventually at(n))": True,
}
GENERAL = {
    "at(2) implies eventually at(1)": True,
    "not at(2) or eventually at(1)": True,
    "exists p in Node: (p.stage == 0 ~> p.stage == 2)": True,
    "at(1) ~> always at(1)": False,
    "always (false implies eventually always at(1))": True,
    "always (at(1) implies always eventually at(1))": False,
    "always (false implies (at(2) ~> at(1)))": True,
    "(eventually at(1)) and (always at(1))": False,
    "(eventually at(1)) and taken": False,
    "(always at(1)) ~> false": True,
    "always ((always at(1)) implies eventually false)": True,
    "always ((eventually at(1)) or (eventually at(2)))": True,
    "eventually always eventually at(1)": False,
}
FORMULAS = PLAIN | GENERAL
# The default suite has each formula that must not be rewritten, and conjuncts that symmetry must tell apart.
GUARDS = {*GENERAL, "forall p in Node: ((p.stage == 1 ~> at(2)) and (at(2) ~> p.stage == 2))"}


def checked(text, reduce):
    report = check_text(text, CheckOptions(reduce=reduce, native=NativeOptions(workers=1)))
    assert report.checks, report.files[0].diagnostics
    return report.checks[0]


@pytest.mark.parametrize(
    ("formula", "holds"), tiered(default(*row) if row[0] in GUARDS else row for row in FORMULAS.items())
)
def test_formula_has_its_verdict_and_allows_symmetry_if_plain(formula, holds):
    text = STAGES.format(formula)
    check = checked(text, "all")
    assert met_by_search(check) == holds
    assert systems(text)[0].properties[0].needs_automaton == (formula in GENERAL)
    assert check.statistics.states == (3 if formula in PLAIN else 7)


@pytest.mark.second_tier
@pytest.mark.parametrize(("formula", "holds"), FORMULAS.items())
def test_oracle_confirms_the_verdict(formula, holds):
    assert verdicts(STAGES.format(formula), 100)["f"] == holds


@pytest.mark.second_tier
@pytest.mark.parametrize("formula", PLAIN)
def test_report_is_that_of_the_general_formula(formula):
    plain = checked(STAGES.format(formula), "none")
    with with_automata():
        general = checked(STAGES.format(formula), "none")
    assert plain.properties == general.properties
    assert plain.warnings == general.warnings
    assert [run.why[0].text for run in plain.counterexamples] == [run.why[0].text for run in general.counterexamples]


@pytest.mark.second_tier
@pytest.mark.parametrize("values", ["1..0", "{k for k in 0..2 if k > 2}"])
@pytest.mark.parametrize("goal", ["true", "false"])
def test_premise_fails_before_an_empty_range(values, goal):
    premise = "min({p.stage for p in Node if p.stage > 0}) == 1"
    formula = f"(eventually {goal}) and (always ({premise} implies (forall n in {values}: eventually at(n))))"
    plain = checked(STAGES.format(formula), "all")
    with with_automata():
        general = checked(STAGES.format(formula), "none")
    assert plain.met is False
    assert plain.properties == general.properties


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("formula", "holds"),
    [
        ("eventually p.rang", True),
        ("(eventually p.rang) and (not p.rang ~> p.rang)", True),
        ("(eventually p.rang) and (p.rang ~> not p.rang)", False),
    ],
)
def test_large_timed_check_proves_a_formula_by_deadlines(formula, holds, monkeypatch):
    text = f"""protocol Alarms
process Node[2]:
    var rang: bool = false
    timer alarm = 3
    on start: start alarm
    on timeout alarm: rang = true
progress f: forall p in Node: ({formula})
check c: expect holds
"""
    monkeypatch.setattr(timed_liveness, "STATES_BEFORE_DEADLINES", 2)
    check = checked(text, "auto")
    assert met_by_search(check) == holds
    assert any("proved `within" in note for note in check.notes) == holds


@pytest.mark.second_tier
@pytest.mark.parametrize("small", [10, 30, 1000])
def test_checkpoint_of_a_search_with_an_automaton_restarts(small, tmp_path, capsys, monkeypatch):
    # Both lowerings have the same bytecode, but record the two sides of `f` in opposite orders.
    path = tmp_path / "count.dsc"
    path.write_text(
        """protocol Count
process P:
    var n: 0..50 = 0
    var unread: bool = false
    fair action count when n < 50: n += 1, unread = true
progress general: always (P.n >= 0)
progress f: always (P.n == 2 implies eventually P.n == 1)
final: true
check c: expect holds
""",
        "utf-8",
    )
    saved = str(tmp_path / "saved")
    with with_automata():
        commands.run(["check", str(path), "--checkpoint", saved, "--max-states", "20", "--workers", "1"])
    monkeypatch.setattr(first_search, "SMALL", small)
    assert commands.run(["resume", saved, "--workers", "1"]) == 1
    assert "restarted" in capsys.readouterr().out
