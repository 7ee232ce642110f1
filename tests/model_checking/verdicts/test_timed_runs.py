"""The real times of counterexamples and witnesses: confirmation, explanation, reports and the explorer."""

import json
from dataclasses import replace
from fractions import Fraction
from functools import cache

import pytest

import dscheck
from dscheck.base.diagnostics import UserError
from dscheck.base.internal_errors import NotConfirmed
from dscheck.base.limits import SearchEnd
from dscheck.base.options import CheckOptions, Limits, RandomRuns
from dscheck.base.source import SourceFile
from dscheck.explorer.nearest import nearest
from dscheck.explorer.position import Position
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.pipeline import check_text
from dscheck.model_checking.search.exploration import Loop, Violation
from dscheck.model_checking.semantics.replay import replay
from dscheck.model_checking.timing.runs.confirm import Times, confirm
from dscheck.model_checking.timing.runs.constraints import RunConstraints
from dscheck.model_checking.timing.runs.history import timed_run
from dscheck.model_checking.timing.runs.times import claims_of, times_of
from dscheck.model_checking.verdicts.clock_searches import with_confirmed_runs
from dscheck.model_checking.verdicts.counterexamples import counterexample_of
from dscheck.model_checking.verdicts.timed_runs import in_real_time
from dscheck.report.formats import render_report
from dscheck.report.serialization.reports import report_from_json
from dscheck.results.counterexample import match_messages
from dscheck.results.links import RunLink
from dscheck.results.run_as_diagram import diagram_of
from tests.support.oracles.agreement import system_of

# Bounded one by one, `long` can expire before `short`. On one clock it cannot, unless `short` starts again.
ONE_CLOCK = """protocol OneClock
const LONG = 101
const HOPS = 0
process P:
    clock drift 0.01
    var early: bool = false
    var hops: 0..3 = 0
    timer long = LONG
    timer short = 100
    on start:
        start long
        start short
    action hop when hops < HOPS and running(short):
        hops += 1
        if hops == 3:
            start short
    on timeout long:
        early = running(short)
    on timeout short:
        pass
final: true
"""

RETRY = """protocol Retry
const RETRY = 100
const LIMIT = 200
const DEAF = false
message Ping, Pong
process Client:
    clock drift 0.02
    var waiting: bool = false
    var done: bool = false
    timer retry = RETRY
    action ask when not waiting and not done:
        waiting = true
        send Ping to Server
        start retry
    on timeout retry:
        send Ping to Server
        start retry
    on Pong:
        waiting = false, done = true
        stop retry
process Server:
    on Ping:
        if not DEAF:
            send Pong to Client
network:
    delay 5..20
    loss up to 1
faults:
    pause up to 1 of Server for 50..90
final: true
progress fast: Client.waiting ~> Client.done within LIMIT
progress ever: Client.waiting ~> Client.done
scenario lost:
    Client ask
    Ping from Client to Server is lost
    Client timeout retry
check late: only = {fast} expect violates fast
check never: DEAF = true, only = {ever} expect violates ever
check later: from lost, only = {fast} expect violates fast
"""

RACE = """protocol Race
const BASE = 50
const SLOW = 12000
const FAST = 11763
const TWICE = 2 * BASE
process A:
    clock drift {drift}
    var factor: 1..2 = 2
    var lost: bool = false
    timer t
    on start:
        start t for {a}
    on timeout t:
        pass
process B:
    clock drift {drift}
    var over: bool = false
    timer u = {b}
    on start:
        start u
    on timeout u:
        over = true
final: true
invariant a_first: not B.over or not running(A.t)
"""


@cache
def retry_report():
    return dscheck.check_text(RETRY)


def retry_run(name):
    check = next(check for check in retry_report().files[0].checks if check.name == name)
    return (*check.counterexamples, *check.witnesses)[0]


def only_check(text, **options):
    (file,) = check_text(text, CheckOptions(**options)).files
    assert not [diagnostic.message for diagnostic in file.diagnostics if diagnostic.severity == "error"]
    return file.checks[-1]


def statements(reasons):
    return [text for reason in reasons for text in (reason.statement, *statements(reason.because))]


def times(run):
    return [step.time for step in run.steps]


PROPERTIES = {
    "invariant": "invariant p: not P.early",
    "step": "step p: old(P.early) or not P.early",
    "reachable": "reachable p: P.early",
    "bound": "bound p: P.early implies fired(hop) >= 4",
    "liveness": "progress p: P.early ~> not P.early",
    "within": "progress p: P.early ~> not P.early within 5",
}


@pytest.mark.parametrize(
    "kind",
    [
        pytest.param(kind, marks=() if kind in {"invariant", "reachable"} else pytest.mark.second_tier)
        for kind in PROPERTIES
    ],
)
def test_run_that_one_clock_forbids_gives_unknown(kind):
    check = only_check(f"{ONE_CLOCK}{PROPERTIES[kind]}\n")
    assert (check.met, check.outcome, check.counterexamples, check.witnesses) == (None, "unknown", (), ())
    assert "no run found for p could be confirmed in real time" in check.reason


@pytest.mark.second_tier
@pytest.mark.parametrize("declaration", PROPERTIES.values(), ids=PROPERTIES)
def test_longer_possible_run_replaces_impossible_one(declaration):
    check = only_check(f"{ONE_CLOCK}{declaration}\ncheck c: HOPS = 3 expect holds\n", witnesses=True)
    (run,) = (*check.counterexamples, *check.witnesses)
    assert [step.action for step in run.steps[:4]] == ["hop", "hop", "hop", "long"]
    assert times(run)[3] == "101"
    assert Fraction(times(run)[2]) >= 1


@pytest.mark.second_tier
@pytest.mark.parametrize("engine", ["native", "reference", "definition"])
def test_replacement_is_proven_shortest(engine):
    text = f"{ONE_CLOCK}invariant p: not P.early\ncheck c: HOPS = 3 expect violates p in 4 steps\n"
    assert only_check(text, engine=engine).met is True


@pytest.mark.second_tier
def test_check_after_scenario_counts_time_from_scenario_start():
    text = f"{ONE_CLOCK}invariant p: not P.early\nscenario s:\n    P hop\n"
    assert only_check(f"{text}check c: from s, HOPS = 2 expect holds\n", checks=("c",)).met is None
    assert only_check(f"{text}check c: from s, HOPS = 3 expect violates p in 3 steps\n", checks=("c",)).met is True
    assert (retry_run("later").start_time, retry_run("later").end_time) == ("100", "201")


@pytest.mark.second_tier
def test_random_runs_report_only_possible_violations():
    text = f"{ONE_CLOCK}invariant p: not P.early\n"
    runs = RandomRuns(steps=2000, depth=10, seed=1)
    assert only_check(text, at_random=runs).counterexamples == ()
    (run,) = only_check(f"{text}check c: HOPS = 3 expect violates p\n", at_random=runs).counterexamples
    assert times(run)[-1] == "101"


@pytest.mark.second_tier
def test_impossible_deadlock_and_failure_give_unknown():
    assert only_check(ONE_CLOCK.replace("final: true", "final: not P.early")).met is None
    assert only_check(ONE_CLOCK.replace("early = running(short)", "assert not running(short)")).met is None


def test_step_whose_guard_fails_happens_at_its_deadline():
    text = ONE_CLOCK.replace("on timeout short:", "on timeout short when 1 / hops == 1:")
    (run,) = only_check(text.replace("LONG = 101", "LONG = 200")).counterexamples
    assert times(run) == ["100"]


@pytest.mark.second_tier
@pytest.mark.parametrize(("line", "met"), [("refused P timeout long", True), ("P timeout long", False)])
def test_scenario_takes_only_steps_that_one_clock_allows(line, met):
    assert only_check(f"{ONE_CLOCK}scenario s:\n    {line}\n").met is met


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("a", "b", "drift", "time", "expected"),
    [
        (
            "FAST",
            "SLOW",
            "0.01",
            "11881.2",
            "this order of steps is possible only if FAST is at least 1188000/101 ≈ 11,762.4",
        ),
        ("TWICE", "90", "0", "90", "this order of steps is possible only if BASE is at least 45"),
        ("BASE * factor", "90", "0", "90", "this order of steps is possible only if BASE is at least 45"),
        ("factor + BASE", "40", "0", "40", "this order of steps is possible only if BASE is at least 38"),
        ("10..30", "25", "0", "25", "this order of steps is possible only if the duration of B.u is at most 30"),
        ("5..inf", "BASE", "0", "50", "the durations allow these steps for every value of BASE"),
    ],
)
def test_explanation_gives_threshold_of_each_duration(a, b, drift, time, expected):
    (run,) = only_check(RACE.format(a=a, b=b, drift=drift)).counterexamples
    assert times(run) == [time]
    assert expected in statements(run.why)


def test_explanation_makes_no_claim_about_constant_that_is_not_linear():
    (run,) = only_check(RACE.format(a="BASE * BASE", b="90", drift="0")).counterexamples
    assert not [text for text in statements(run.why) if "if BASE" in text or "of BASE" in text]


@pytest.mark.second_tier
def test_missed_deadline_is_explained_with_its_limits():
    run = retry_run("late")
    assert (times(run), run.end_time) == (["0", "0", "100", "120", "120"], "201")
    assert statements(run.why)[:7] == [
        "Client.waiting is true after step 1",
        "Client.done is false from time 0 to 201",
        "the wait lasts 201, but the limit is 200",
        "this order of steps is possible only if RETRY is more than 98",
        "from step 1 to step 3, Client.retry runs for at most RETRY = 100 on a clock that may lose 2%",
        "from step 3 to the end, Client.retry runs for at most RETRY = 100 on a clock that may lose 2%",
        "this order of steps is possible only if LIMIT is less than 10000/49 ≈ 204.1",
    ]


@pytest.mark.second_tier
def test_deadline_that_one_clock_keeps_is_missed_only_after_later_step():
    """After `short`, `long` follows within about 1, and not within the 3 that separate bounds allow."""
    text = f"{ONE_CLOCK}progress p: not running(P.short) ~> GOAL within 2\n"
    assert only_check(text.replace("GOAL", "not running(P.long)")).met is None
    (run,) = only_check(text.replace("GOAL", "P.hops == 1")).counterexamples
    assert (times(run), run.end_time, run.lower_bound) == (["100", "101"], "200", None)


@pytest.mark.second_tier
def test_deadlock_names_timeout_that_waits():
    text = ONE_CLOCK.replace("on timeout short:", "on timeout short when hops > 0:").replace("final: true", "")
    (run,) = only_check(text.replace("LONG = 101", "LONG = 200")).counterexamples
    assert [step.label for step in run.steps] == ["P timer short expires and waits", "P timeout long"]
    assert "timer P.short = expired, but its timeout waits" in statements(run.why)


@pytest.mark.second_tier
def test_cycle_of_lasso_repeats_in_time():
    assert "each round of the cycle takes 100" in statements(retry_run("never").why)


@pytest.mark.second_tier
def test_cycle_that_one_clock_forbids_gives_unknown():
    text = """protocol Watchdog
process P:
    clock drift 0.01
    var barked: bool = false
    timer feed = 101
    timer dog = 100
    on start:
        start feed
        start dog
    on timeout feed:
        start feed
        start dog
    on timeout dog:
        barked = true
eventually p: P.barked
"""
    assert only_check(text).met is None
    assert only_check(text.replace("101", "100")).met is False


@pytest.mark.parametrize("order", ["fifo", "unordered"])
def test_lost_message_is_the_copy_that_time_requires(order):
    text = f"""protocol Copies
message M
process A:
    var sent: 0..2 = 1
    timer again = 50
    on start:
        send M to B
        start again
    on timeout again:
        sent = 2
        send M to B
process B:
    var got: bool = false
    var late: bool = false
    timer clock_out = 70
    on start:
        start clock_out
    on M:
        got = true
    on timeout clock_out:
        late = true
network:
    order {order}
    delay 60..80
    loss up to 1
final: true
scenario s:
    A timeout again
    M from A to B is lost
    B on M from A
    B timeout clock_out
"""
    (run,) = only_check(text).witnesses
    assert times(run) == ["50", "50", "60", "70"]
    assert match_messages(run)[0] == [[], [1], [0], []]
    assert [(arrow.start, arrow.fate) for arrow in diagram_of(run).arrows] == [(0, ""), (1, "lost")]


def test_independent_check_rejects_wrong_times():
    position = Position(SourceFile("retry.dsc", RETRY), RunLink(check="late"))
    position = Position(position.system.source, nearest(position, "fast", Limits())[0])
    found = times_of([timed_run(position.system, position.run)], rounded=True)
    (clock,) = found.readings
    steady = {clock: {1: 0, 3: 100, 5: 120}}
    confirm(replace(found, real=(0, 0, 0, 100, 120, 120), readings=steady))
    assert found.real == (0, 0, 0, 100, 100, 105)
    for real, readings in [
        ((0, 0, 0, 100, 120, 121), steady),  # The message is late,
        ((0, 0, 0, 100, 101, 101), {clock: {1: 0, 3: 100, 5: 101}}),  # or early,
        ((0, 0, 0, 100, 120, 119), {clock: {1: 0, 3: 100, 5: 119}}),  # the steps are out of order,
        ((0, 0, 0, 97, 117, 117), steady),  # the clock is too fast,
        ((0, 0, 0, 100, 120, 120), {clock: {1: 0, 3: 99, 5: 119}}),  # or the timer is early.
    ]:
        with pytest.raises(NotConfirmed):
            confirm(replace(found, real=real, readings=readings))


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("diagram", ["120     │", "Ping waits", "no further step until t=201"]),
        ("mermaid", ["pauses, t=120", "Ping arrives and waits, t=120", "no further step until t=201"]),
        ("svg", ['class="axis"', ">120</text>", ">201</text>", 'class="paused"', "Ping arrives and waits"]),
        ("html", ['class="axis"', "t=120", "possible only if LIMIT"]),
        ("shiviz", ["pauses (t=120)"]),
    ],
)
def test_format_shows_times(name, expected):
    text = render_report(retry_report(), name)
    assert [part for part in expected if part not in text] == []


@pytest.mark.second_tier
def test_saved_report_keeps_times():
    saved = render_report(retry_report(), "json")
    late = next(check for check in json.loads(saved)["files"][0]["checks"] if check["name"] == "late")
    assert [step["time"] for step in late["counterexamples"][0]["steps"]] == times(retry_run("late"))
    assert render_report(report_from_json(saved, "saved.json"), "svg") == render_report(retry_report(), "svg")


@pytest.mark.second_tier
def test_explorer_offers_steps_with_their_waiting_times():
    source = SourceFile("retry.dsc", RETRY)
    start = Position(source, RunLink(check="late"))
    asked = Position(source, start.after(start.enabled_steps[0].move))
    assert [(enabled.step.action, enabled.when) for enabled in asked.enabled_steps] == [
        ("Ping", "after 5..20"), ("loss", "after 0..20"), ("pause", "after 0..20"),
    ]  # fmt: skip
    assert "Client timeout retry needs more time to pass, but another deadline comes first" in [
        disabled.text for disabled in asked.refused
    ]
    late = Position(source, nearest(asked, "fast", Limits())[0])
    assert [(one.statuses[0].status, one.described_run.end_time) for one in (asked, late)] == [
        ("pending", ""), ("violated", "201"),
    ]  # fmt: skip


def test_explorer_refuses_steps_that_one_clock_forbids():
    source = SourceFile("clock.dsc", ONE_CLOCK)
    start = Position(source, RunLink())
    assert [enabled.step.label for enabled in start.enabled_steps] == ["P timeout short"]
    assert "P timeout long needs more time to pass, but another deadline comes first" in [
        disabled.text for disabled in start.refused
    ]
    with pytest.raises(UserError, match="could be confirmed in real time"):
        nearest(start, "P.early", Limits())
    long = next(number for number, rule in enumerate(start.system.rules) if rule.about == "long")
    with pytest.raises(UserError, match="impossible in real time"):
        Position(source, start.after((long, 0)))


@pytest.mark.parametrize(("duration", "is_qualified"), [("wait + 4", True), ("9", False)])
def test_a_threshold_says_that_it_keeps_the_values_of_variables(duration, is_qualified):
    text = f"""
protocol Computed
const T = 5
process A:
    var wait: 0..20 = T
    var overtook: bool = false
    timer first
    timer second = T + 3
    on start:
        start first for {duration}
        start second
    on timeout first:
        pass
    on timeout second:
        overtook = running(first)
invariant in_order: not A.overtook
"""
    (run,) = check_text(text, CheckOptions()).checks[0].counterexamples
    why = [reason.text for reason in run.why]
    assert "this order of steps is possible only if T is at most 6" in why
    assert any("the variables in `wait + 4` keep their values" in line for line in why) == is_qualified


def test_a_constant_that_a_duration_reads_in_a_function_has_no_threshold():
    text = """
protocol Called
const T = 10
def twice() = 2 * T
process A:
    var overtook: bool = false
    timer first
    timer second = T + 15
    on start:
        start first for twice()
        start second
    on timeout first:
        overtook = running(second)
    on timeout second:
        pass
invariant in_order: not A.overtook
"""
    (run,) = check_text(text, CheckOptions()).checks[0].counterexamples
    assert not any("possible only if T" in reason.text for reason in run.why)


@pytest.mark.parametrize("claim", ["progress f: P.early ~> always P.early", "invariant f: P.early implies P.hops == 0"])
def test_result_says_that_an_impossible_run_may_have_exercised_a_premise(claim):
    (check,) = check_text(f"{ONE_CLOCK}{claim}\ncheck c: expect holds\n", CheckOptions()).checks
    assert any(note.startswith("not checked: vacuity in real time") for note in check.notes)


@pytest.mark.parametrize(("limit", "met"), [(100, None), (15, True)])
def test_a_deadline_is_unknown_if_a_run_time_error_comes_first(limit, met):
    text = f"""protocol Overflow
process P:
    var n: 0..2 = 0
    timer t = 10
    on start:
        start t
    on timeout t:
        n += 1
        start t
progress soon: true ~> P.n < 0 within {limit}
check late: expect violates soon
"""
    (result,) = check_text(text, CheckOptions()).checks
    assert result.met is met


POKE = """protocol Poke
process P:
    var poked: bool = false
    timer t = 100
    on start:
        start t
    action poke:
        poked = true
    on timeout t:
        start t
invariant untouched: not P.poked
progress soon: true ~> P.poked within 5
"""


def test_independent_check_rejects_times_that_do_not_show_the_claim(monkeypatch):
    system = system_of(POKE)
    runs = {name: replay(system, found.schedule) for name, found in explore_system(system).violations.items()}
    poke = timed_run(system, runs["untouched"])
    cycle = replace(poke, repeats_from=0)
    late = next(claims_of(system, runs["soon"], next(prop for prop in system.properties if prop.name == "soon")))
    for run, real, fault in [
        (poke, (0, 101), "greatest duration"),
        (cycle, (0, 0), "passage of time"),
        (cycle, (0, 1), "repetition"),
        (late, (0,) * (late.last + 1), "misses its deadline"),
    ]:
        with pytest.raises(NotConfirmed, match=fault):
            confirm(Times(run, real, {}))
    assert times_of([cycle]) is None
    monkeypatch.setattr(RunConstraints, "formulas", lambda _: [])
    with pytest.raises(NotConfirmed):
        times_of([cycle])


def stuck_at_the_start(found, name, kind, loop=None):
    """Return a search result that claims that a run may end in its initial state."""
    run = next(iter(found.violations.values())).schedule
    return replace(found, violations={name: Violation(name, kind, replace(run, steps=()), loop=loop)})


def test_impossible_run_is_neither_shown_nor_replaced_by_a_deadlock_of_the_variant():
    system = system_of(f"{ONE_CLOCK}invariant p: not P.early\n")
    first = explore_system(system)
    with pytest.raises(NotConfirmed):
        counterexample_of(system, first.violations["p"])

    def search(variant):
        (run,) = explore_system(replace(variant, properties=(never,))).violations.values()
        return stuck_at_the_start(replace(first, violations={"p": run}), "deadlock", "deadlock")

    never = next(prop for prop in system_of(f"{ONE_CLOCK}invariant p: false\n").properties if prop.name == "p")
    assert in_real_time(system, first, bool, search).violations == {}


def test_runs_with_clocks_are_confirmed_after_a_timeout():
    text = ONE_CLOCK.replace("clock drift 0.01", "clock physical drift 0.01 offset 5\n    var began: time? = none")
    text = text.replace("on start:", "on start:\n        began = now")
    system = system_of(f"{text}reachable early: P.early\neventually p: P.hops == 1\n")
    first = replace(explore_system(system), end=SearchEnd.TIMEOUT)
    assert "early" in first.witnesses
    result = with_confirmed_runs(system, stuck_at_the_start(first, "p", "progress", Loop(0, 0, 0)), bool, None)
    assert (result.violations, result.witnesses) == ({}, {})


def test_cycle_that_passes_over_a_strongly_fair_handler_gives_unknown():
    handlers = "on timeout t:\n        start t\n    strong fair on timeout t:\n        poked = true"
    text = POKE.partition("    action poke")[0] + f"    {handlers}\neventually p: P.poked\n"
    assert only_check(text).met is not False
