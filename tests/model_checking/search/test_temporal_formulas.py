"""General temporal formulas, `enabled` and strongly fair timeouts, on systems with known answers."""

import json
import subprocess
import sys

import pytest

import dscheck
from dscheck.base.internal_errors import NotConfirmed
from dscheck.base.options import CheckOptions, Limits
from dscheck.model_checking.pipeline import check_text
from dscheck.model_checking.search import automaton
from dscheck.report.text.as_text import report_as_text
from tests.support.fixtures.doubted import met_by_search
from tests.support.fixtures.tiered_cases import only_first

# Every fair run climbs to 2, and may then alternate between 2 and 3 or stop at 2.
COUNTER = """protocol Counter
process C:
    var x: 0..3 = 0
    fair action climb when x < 2: x += 1
    action jump(to_x in {2, 3}) when x == 2 and to_x != x: x = to_x
    fair action fall when x == 3: x = 2
final: true
"""
NODES = """protocol Nodes
process Node[{size}]:
    var on_duty: bool = false
    var peer: Node? = none
    {fairness} action toggle: on_duty = not on_duty
final: true
"""
CAMPAIGN = """protocol Campaign
message Ping
process Stale:
    timer again{after}
    on start: start again
    on timeout again:
        send Ping to Fresh
        start again
process Fresh:
    var leads: bool = false
    timer election after silence
    on start: start election
    on Ping:
        stop election
        start election
    {fairness} on timeout election: leads = true
eventually elected: Fresh.leads
"""
engines = pytest.mark.parametrize("engine", ["reference", "native"])


def checked(text, formula=None, clauses="expect holds", **options):
    declaration = "" if formula is None else f"progress f: {formula}\n"
    report = check_text(f"{text}{declaration}check c: {clauses}\n", CheckOptions(**options))
    assert report.checks, report.files[0].diagnostics
    return report.checks[0]


def outcome(check, name="f"):
    return next(prop.outcome for prop in check.properties if prop.name == name)


def flattened(reasons):
    return [line for reason in reasons for line in (reason.statement, *flattened(reason.because))]


VERDICTS = {
    "C.x < 2 until C.x == 2": "holds",
    "C.x < 3 until C.x == 3": "violated",  # The right side must come.
    "C.x == 0 until C.x == 2": "violated",
    "not (C.x == 0 until C.x == 2)": "holds",
    "C.x == 0 ~> always C.x >= 2": "holds",
    "C.x == 0 ~> always C.x == 2": "violated",
    "(eventually always C.x == 2) or always eventually C.x == 3": "holds",
    "(eventually always C.x == 2) iff not always eventually C.x == 3": "holds",
    "not eventually always C.x == 2": "violated",  # Only stuttering violates it.
    "exists n in 0..3: always eventually C.x == n": "holds",
    "exists n in 0..3: eventually always C.x == n": "violated",
    "always (enabled(C.jump) iff C.x == 2)": "holds",
    "always not enabled(C.jump(2))": "holds",
    "always not enabled(C.jump(3))": "violated",
}


@pytest.mark.second_tier
@engines
def test_formulas_have_the_known_verdicts(engine):
    formulas = "".join(f"progress f{number}: {formula}\n" for number, formula in enumerate(VERDICTS))
    check = checked(COUNTER + formulas, engine=engine)
    assert {formula: outcome(check, f"f{number}") for number, formula in enumerate(VERDICTS)} == VERDICTS
    assert check.statistics.states == 4


def test_why_names_the_subformulas_and_their_positions():
    (run,) = checked(COUNTER, "(eventually C.x == 1) implies (C.x == 0 until C.x == 2)").counterexamples
    assert flattened(run.why)[1:] == [
        "eventually C.x == 1 is true at the start",
        "C.x == 1 is true after step 1",
        "C.x = 1",
        "C.x == 0 until C.x == 2 is false at the start",
        "C.x == 0 is false after step 1",
        "C.x = 1",
        "C.x == 2 is false until then",
        "C.x = 1",
    ]


def test_why_omits_values_outside_a_computed_set():
    formula = "forall n in {0}: exists k in {m for m in 0..6 if m > n + 5}: eventually C.x == k"
    (run,) = checked(COUNTER, formula).counterexamples
    assert [line for line in flattened(run.why) if line.startswith("for k")] == ["for k = 6"]


def test_note_says_that_it_is_the_general_formula_that_rules_out_symmetry():
    check = checked(NODES.format(size=2, fairness="fair"), "true until true", reduce="symmetry")
    assert "reduction `symmetry` was not applied: `f` is a general temporal formula" in check.notes


@engines
def test_replay_rejects_a_lasso_that_satisfies_the_formula(engine, monkeypatch):
    monkeypatch.setattr(automaton.Automaton, "with_acceptance", lambda _, enabled, *__: tuple(enabled))
    with pytest.raises(NotConfirmed, match="satisfies its formula"):
        checked(COUNTER, "always C.x <= 3", engine=engine)


@engines
@pytest.mark.parametrize(
    ("formula", "clauses", "expected"),
    [
        ("always C.x == 0", "expect holds within 1 steps", "unknown"),
        ("not eventually C.x == 3", "constraint C.x < 3 expect holds", "unknown"),
        ("eventually C.x == 2", "constraint C.x < 1 expect holds", "unknown"),
        ("always C.x == 0", "constraint C.x < 3 expect holds", "violated"),
        ("always 4 / (3 - C.x) > 0", "expect holds", "unknown"),
    ],
)
def test_a_partial_graph_or_an_undefined_atom_never_passes(engine, formula, clauses, expected):
    assert outcome(checked(COUNTER, formula, clauses, engine=engine)) == expected


def test_a_scenario_says_that_it_does_not_check_a_formula():
    text = COUNTER + "progress f: always C.x == 0\nscenario s:\n    C climb\n    expect enabled(C.climb)\n"
    (check,) = check_text(text, CheckOptions(checks=("s",))).checks
    assert check.met
    assert check.notes == ("not checked: f; a scenario checks only safety properties",)


@pytest.mark.second_tier
@engines
def test_a_large_automaton_stops_at_the_timeout(engine):
    system = COUNTER.replace("0..3 = 0", "0..40 = 0")
    check = checked(system, "exists n in 4..40: always eventually C.x == n", engine=engine, limits=Limits(timeout=0.3))
    assert outcome(check) == "unknown"


@pytest.mark.slow
def test_the_product_counts_against_the_memory_limit(tmp_path):
    """The states fit, and their product with the formula does not. A new process has no freed memory to reuse."""
    formula = "(forall n in Node: eventually always n.peer == none) implies eventually false"
    spec = tmp_path / "nodes.dsc"
    spec.write_text(f"{NODES.format(size=13, fairness='fair')}progress f: {formula}\ncheck c: expect holds\n", "utf-8")
    options = ["--engine", "native", "--workers", "1", "--max-memory", "100M", "--format", "json"]
    done = subprocess.run([sys.executable, "-m", "dscheck", "check", spec, *options], capture_output=True, check=False)
    [check] = json.loads(done.stdout)["files"][0]["checks"]
    assert (done.returncode, check["states"]) == (3, 2**13)


@engines
def test_quantifiers_over_honest_processes_skip_the_byzantine_one(engine):
    system = NODES.format(size=2, fairness="fair") + "faults:\n    byzantine up to 1 of Node\n"
    for quantifier in ("forall", "exists"):
        formula = f"true and {quantifier} n in honest(Node): always eventually n.on_duty"
        assert checked(system, formula, engine=engine).met


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("formula", "premise"),
    [
        ("(always C.x == 0) implies eventually false", "always C.x == 0"),
        ("(eventually always C.x == 3) ~> false", "eventually always C.x == 3"),
        ("C.x == 1 implies always false", "C.x == 1"),
        ("always (C.x > 3 implies eventually false)", "C.x > 3"),
        ("(always eventually C.x == 3) implies eventually C.x == 2", None),
        ("(always C.x < 3) implies (C.x == 3 ~> false)", "(always C.x < 3) and (eventually (C.x == 3))"),
        ("C.x == 2 ~> always (C.x == 1 implies eventually false)", "(C.x == 2) and (eventually (C.x == 1))"),
        (
            "(eventually C.x == 3) implies ((always C.x < 3) implies false)",
            "(eventually C.x == 3) and (always C.x < 3)",
        ),
        ("(always C.x == 0) implies (C.x == 1 ~> false)", "always C.x == 0"),
        ("(always C.x < 3) implies (C.x == 1 ~> always C.x == 2)", None),
    ],
)
def test_a_premise_that_no_fair_run_satisfies_gets_a_warning(formula, premise):
    warnings = [caution.text for caution in checked(COUNTER, formula).warnings]
    is_at_start = formula.partition(" implies ")[0].count("~>") == 0 and not formula.startswith("always")
    when = "false at the start of every run, and is evaluated only there" if is_at_start else "never true"
    assert warnings == [f"f: its left side `{premise}` is {when}"] * bool(premise)


@engines
@pytest.mark.parametrize(("limit", "expected"), [(1, "violated"), (2, "holds")])
def test_a_bound_can_use_enabled(engine, limit, expected):
    text = f"{COUNTER}bound f: fired(climb) <= ({limit} if enabled(C.jump) else 2)\n"
    assert outcome(checked(text, engine=engine)) == expected


@pytest.mark.parametrize("declaration", ["progress f: always C.x == 0", "eventually f: false"])
def test_liveness_is_unknown_if_a_failing_step_cuts_off_runs(declaration):
    system = f"protocol Overflow\nprocess C:\n    var x: 0..2 = 0\n    fair action up_one: x += 1\n{declaration}\n"
    check = checked(system, clauses="expect violates range")
    assert (check.met, outcome(check)) == (True, "unknown")
    assert checked(system, clauses="expect violates f").met is None


@pytest.mark.parametrize("reduce", ["none", "all"])
def test_reductions_keep_the_variables_that_only_enabled_reads(reduce):
    system = NODES.format(size=2, fairness="fair").replace("final:", "    action rest when on_duty: pass\nfinal:")
    check = checked(system + "invariant f: exists n in Node: not enabled(n.rest)\n", reduce=reduce)
    assert [run.length for run in check.counterexamples] == [2]


@pytest.mark.second_tier
@engines
@pytest.mark.parametrize(("fairness", "expected"), [("", "violated"), ("fair", "violated"), ("strong fair", "holds")])
def test_only_strong_fairness_makes_a_restarted_timer_expire(engine, fairness, expected):
    system = CAMPAIGN.format(after=" after silence", fairness=fairness).replace("     on", "    on")
    assert outcome(checked(system, engine=engine), "elected") == expected


@pytest.mark.second_tier
@pytest.mark.parametrize(("body", "is_suggested"), [("pass", True), ("stop election", False)])
def test_a_starved_timer_gets_the_suggestion_of_strong_fairness(body, is_suggested):
    system = CAMPAIGN.format(after=" after silence", fairness="fair").replace("stop election", body)
    (run,) = checked(system).counterexamples
    assert any("`strong fair on timeout election`" in reason.text for reason in run.fairness) == is_suggested


@pytest.mark.second_tier
def test_advice_for_a_growing_channel_recommends_no_capacity_for_liveness():
    system = CAMPAIGN.format(after="", fairness="fair").replace("Fresh.leads", "true")
    advice = checked(system, limits=Limits(max_states=100)).advice
    assert "`timer again after silence`" in advice
    assert "capacity 3" not in advice
    for remedy in (system.replace("timer again", "timer again after silence"), f"{system}network:\n    duplicate\n"):
        assert checked(remedy).statistics.complete


@pytest.mark.second_tier
def test_advice_for_a_growing_fifo_channel_recommends_no_duplicates():
    system = CAMPAIGN.format(after="", fairness="fair").replace("Fresh.leads", "true")
    advice = checked(f"{system}network:\n    order fifo\n", limits=Limits(max_states=100)).advice
    assert advice.startswith("bound it: `timer again after silence` (which omits early timeouts), or a condition")


@pytest.mark.parametrize("engine", ["definition", "reference", "native"])
def test_enabled_keeps_its_arguments_apart_from_the_parameters_of_the_action(engine):
    system = NODES.format(size=2, fairness="fair").replace(
        "final:", "    action pick(q in Node) when q != self and peer == none: peer = q\nfinal:"
    )
    some_pick = "exists q, n in Node: enabled(q.pick(n)) and q.peer == none"
    system += "invariant f: forall q, n in Node: enabled(q.pick(n)) iff q != n and q.peer == none\n"
    system += "step g: exists n in Node: old(n.peer) == none\n"
    check = checked(system, clauses=f"constraint {some_pick} expect holds", engine=engine, reduce="none")
    assert (met_by_search(check), check.statistics.states, check.statistics.pruned) == (True, 16, 4)


def test_trace_validation_says_that_it_does_not_check_a_formula(tmp_path):
    (tmp_path / "spec.dsc").write_text(COUNTER + "progress f: eventually always C.x == 0\n")
    (tmp_path / "run.jsonl").write_text('{"format": "dscheck-trace/1"}\n{"node": "C", "action": "climb"}\n')
    report = dscheck.verify(tmp_path / "run.jsonl", spec=tmp_path / "spec.dsc")
    assert "not checked along a trace: `f`" in str(report)


@pytest.mark.parametrize(
    ("quantifier", "is_empty"),
    [
        ("forall i in 1..K: eventually C.x == 3", True),
        ("forall i in {j for j in 0..2 if j < K}: eventually C.x == 3", True),
        ("forall i in 0..2: forall j in 1..i: eventually C.x >= j", False),
    ],
)
def test_quantifier_inside_a_formula_gets_a_warning_if_its_set_is_always_empty(quantifier, is_empty):
    check = checked(COUNTER + "const K = 0\n", f"always ({quantifier})")
    assert met_by_search(check)
    warnings = [warning.text for warning in check.warnings if warning.kind == "doubt"]
    assert warnings == ([f"f: `{quantifier}` ranges over an empty set"] if is_empty else [])


def test_report_does_not_deny_failing_steps_beside_a_failure():
    text = COUNTER.replace("when x == 3: x = 2", "when x == 3: x += 1") + "check c: expect violates range\n"
    report = report_as_text(check_text(text, CheckOptions()))
    assert "other run-time errors" in report
    assert "no run-time error" not in report
    assert "no other run-time error" not in report


PAIRS = """protocol Pairs
shared var owner: Node? = none
process Node[2]:
    var seen: map[Node, bool] = {q: false for q in others}
    fair action take when owner == none: owner = self
    fair action leave when owner == self: owner = none
final: true
"""
DISTINCT = "p in Node, q in Node - {p}"


@pytest.mark.parametrize(
    "claim",
    [
        "always eventually f for {pairs}: {goal}",
        "progress f for {pairs}: always eventually ({goal})",
        "progress f: always (forall {pairs}: eventually ({goal}))",
    ],
)
def test_value_outside_a_computed_set_does_not_exercise_an_implication(claim):
    check = checked(PAIRS + claim.format(pairs=DISTINCT, goal="owner == p and owner == q implies false") + "\n")
    assert [warning.text for warning in check.warnings] == [
        "f: its left side `owner == p and owner == q` is never true"
    ]


@pytest.mark.parametrize(
    "claim",
    only_first(
        [
            "eventually f for {}: not p.seen[q]",
            "always reachable f for {}: not p.seen[q]",
            "progress f for {}: owner == p ~> not p.seen[q] within 5",
        ]
    ),
)
def test_goal_is_not_evaluated_for_a_value_outside_a_computed_set(claim):
    assert met_by_search(checked(PAIRS + claim.format(DISTINCT) + "\n"))


def test_explanation_of_a_goal_omits_the_test_of_range():
    (run,) = checked(PAIRS + f"always eventually f for {DISTINCT}: owner == q\n").counterexamples
    assert [reason.text for reason in run.why[2].because] == ["owner", "q"]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("implication", "left"),
    [
        ("C.x == n ~> C.x >= 2", "C.x == n"),
        ("C.x + 2 == n implies eventually C.x >= 2", "C.x + 2 == n"),
        ("(eventually C.x == n) implies eventually C.x >= 2", "eventually C.x == n"),
    ],
)
def test_premise_is_not_exercised_by_another_with_the_same_text(implication, left):
    check = checked(COUNTER, f"(forall n in 1..2: ({implication})) and (forall n in 4..5: ({implication}))")
    assert [warning.text.partition("` is ")[0] for warning in check.warnings] == [
        f"f: its left side `{left}  # number 2"
    ]


def test_premise_does_not_replace_a_state_implication_with_the_same_left_side():
    formula = "(forall n in 1..2: (C.x == n ~> C.x >= 2)) and always (forall n in 4..5: C.x == n implies false)"
    (warning,) = checked(COUNTER, formula).warnings
    assert warning.text == "f: its left side `C.x == n  # number 2` is never true"


@pytest.mark.parametrize("around", ["{}", "always ({})"])
def test_value_outside_a_computed_set_does_not_satisfy_a_temporal_premise(around):
    left = "not (eventually (owner == none or owner == q))"
    check = checked(PAIRS, around.format(f"forall {DISTINCT}: (({left}) implies eventually false)"))
    assert [warning.text.partition("` is ")[0] for warning in check.warnings] == [f"f: its left side `{left}"]


@engines
def test_failure_of_a_formula_is_reported_if_the_property_has_its_name(engine):
    check = checked(COUNTER + "eventually division: 6 / (2 - C.x) == 0\n", engine=engine)
    assert (check.met, [run.property for run in check.counterexamples]) == (False, ["division"])
