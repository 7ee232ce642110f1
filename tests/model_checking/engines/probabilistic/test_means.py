"""The `mean` property: results, infinite values, errors, limits, and its place among the other tools."""

import pytest

import dscheck
from dscheck.base.limits import OutOfTime
from dscheck.language.formatting.formatter import format_syntax
from dscheck.model_checking.engines.probabilistic import solving
from dscheck.model_checking.tla.export import export_check
from dscheck.report.serialization.reports import report_as_json, report_from_json
from tests.support.fixtures.markov import assert_encloses, exact_extremes, with_bounds_only
from tests.support.fixtures.parsing import parse_text
from tests.support.fixtures.tiered_cases import one_healthy
from tests.support.oracles.tlc import plan_of

TRIES = """protocol Tries

const K = 1

process P:
    var done: bool = false

    fair action attempt when not done:
        choose through in {true: 1, false: 3} by chance:
            done = through

    action dawdle when not done:
        pass

mean tries: K * fired(attempt) until P.done
final: true

check it: expect mean tries == 4
"""
CHANGED = [
    ("== 4", "in 7/2..4.5", 0, "mean tries: 4"),
    ("== 4", "< infinity", 0, "tries: 4"),
    ("== 4", "< 4", 1, "the expected value of tries is not as expected: 4"),
    ("== 4", "== infinity", 1, "not as expected"),
    ("K = 1", "K = 0", 1, "tries: 0"),
    ("K = 1", "K = 250", 1, "tries: 1000"),
    ("fair action", "action", 1, "at least 4, at most infinity (the goal is missed with positive probability)"),
    ("K * fired(attempt)", "fired(dawdle)", 1, "at least 0, at most infinity (a scheduler can repeat counted steps"),
    ("until P.done", "until false", 1, "tries: infinity (the goal is missed"),
    ("until P.done", "until true", 1, "tries: 0"),
    ("until P.done", "until 1 / (1 if P.done else 0) == 1", 1, "zero"),
    ("it:", "it: constraint not P.done", 3, "not every state was explored"),
    ("K = 1", "K = -1", 2, "negative factor"),
    ("K * fired(attempt)", "fired(attempt) - 1", 2, "this is not a sum of counters"),
    ("K * fired(attempt)", "fired(attempt) + 1", 2, "this is not a sum of counters"),
    ("K * fired(attempt)", "K", 2, "this is not a sum of counters"),
    ("K * fired(attempt)", "fired(attempt) * fired(dawdle)", 2, "this factor is not constant"),
    ("K * fired(attempt)", "fired(atempt)", 2, "attempt"),
    ("until P.done", "until fired(attempt) > 1", 2, "the condition contains a counter"),
    ("until P.done", "until 3", 2, "error"),
    (" until P.done", "", 2, "`until`"),
    ("== 4", "!= 4", 2, "cannot be compared with `!=`"),
    ("== 4", "== 4/0", 2, "denominator 0"),
    ("expect mean tries == 4", "expect chance tries == 1", 2, "not a `chance` property"),
    ("mean tries: K * fired(attempt) until", "chance tries:", 2, "not a `mean` property"),
    ("it:", "it: only = {}", 2, "but skips it"),
]
WALK = """protocol Walk
const N = 60
const STAY = 0
process P:
    var x: 0..N = N / 2
    var side: bool = false
    fair action move when 0 < x < N:
        choose d in {-1: 1, 1: 1, 0: STAY} by chance:
            x += d
            side = d == 0 and not side
mean moves: fired(move) until P.x in {0, N}
final: true
check it: expect mean moves <= 901
"""


@pytest.mark.parametrize(("old", "new", "code", "message"), one_healthy(CHANGED, healthy=0, column=2))
def test_reports(old, new, code, message):
    report = dscheck.check_text(TRIES.replace(old, new))
    assert message in " ".join(str(report).split())
    assert report.exit_code() == code


@pytest.mark.second_tier
@pytest.mark.parametrize("name", ["mean", "until", "infinity"])
def test_the_keywords_remain_usable_as_names(name):
    text = TRIES.replace("done", name).replace("tries", name).replace("K = 1", "K = 1\ndef f(mean) = (\nmean)")
    assert dscheck.check_text(text.replace("final: true", "final: f(true)")).ok


@pytest.mark.parametrize("claim", ["== 4", "in 7/2..infinity"])
def test_formatting_preserves_the_text(claim):
    text = TRIES.replace("== 4", claim)
    assert format_syntax(parse_text(text)).split() == text.split()


def test_the_tla_export_names_the_omission():
    (omission,) = export_check(*plan_of(TRIES)).omissions
    assert omission.text.startswith("`mean tries`")
    assert TRIES.splitlines()[omission.line - 1].startswith("mean tries")


def test_a_saved_report_keeps_infinite_values():
    report = dscheck.check_text(TRIES.replace("fair action", "action"))
    loaded = report_from_json(report_as_json(report), "report.json")
    assert loaded.checks[0].properties[0].greatest.exact == "Infinity"
    assert loaded == report


@pytest.mark.parametrize(
    "options", [{"max_states": 20}, {"max_depth": 5}, {"timeout": 1e-9}, {"constants": {"only": "{}"}}], ids=str
)
def test_a_limit_never_gives_a_pass(options):
    assert not dscheck.check_text(WALK, **options).ok


def test_the_limit_on_states_applies_to_the_second_search():
    text = TRIES.replace("process P:", "process P[4]:").replace("P.done", "all(p.done for p in P)")
    (check,) = dscheck.check_text(text, reduce="symmetry", max_states=10).checks
    assert check.met is None
    assert dscheck.check_text(text.replace("== 4", "== 16"), reduce="symmetry", max_states=16).ok


@pytest.mark.parametrize("stop", [OutOfTime, MemoryError])
def test_a_limit_while_solving_leaves_the_other_results(stop, monkeypatch):
    def solve(*_, **__):
        raise stop

    monkeypatch.setattr(solving.Solver, "solve", solve)
    (check,) = dscheck.check_text(TRIES.replace("mean tries == 4", "holds"), timeout=100).checks
    assert (check.met, check.statistics.states) == (None, 2)
    assert [result.outcome for result in check.properties[:2]] == ["unknown", "holds"]
    assert "stopped" in check.reason


@pytest.mark.second_tier
@pytest.mark.parametrize("engine", ["native", "reference"])
def test_slow_convergence_leaves_sound_bounds(engine, monkeypatch):
    monkeypatch.setattr(solving, "_MAX_UPDATES", 0)
    with with_bounds_only():
        (check,) = dscheck.check_text(WALK, engine=engine).checks
    bounds = check.properties[0].greatest
    assert float(bounds.low) < 900 < 901 < float(bounds.high)
    assert check.met is None


@pytest.mark.second_tier
@pytest.mark.parametrize("engine", ["native", "reference"])
@pytest.mark.parametrize("constants", [{"N": 44}, {"N": 10, "STAY": 10**12}], ids=["large", "rarely left"])
def test_bounds_are_close(engine, constants):
    exact = exact_extremes(dscheck.check_text(WALK, constants=constants).checks[0].properties[0])
    assert exact[0] == (constants["N"] // 2) ** 2 * (2 + constants.get("STAY", 0)) // 2
    with with_bounds_only(eliminate=True):
        assert_encloses(dscheck.check_text(WALK, engine=engine, constants=constants).checks[0].properties[0], exact, "")
