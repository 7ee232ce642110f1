"""A bounded check is met only as far as each property was checked, and results say how far that was."""

import json

import pytest

import dscheck
from dscheck.report.formats import render_report

COUNTER = """protocol Counter
message Job
process Sender:
    var quota: 0..3? = none
    var n: 0..9 = 0
    fair action submit when n < 9:
        quota = 0, n += 1
        send Job to Worker
process Worker:
    on Job:
        pass
invariant small: Sender.n < 8
final: true
"""


def checked(declaration, expectation, **options):
    return dscheck.check_text(f"{COUNTER}{declaration}\ncheck c: expect {expectation}\n", **options)


@pytest.mark.second_tier
@pytest.mark.parametrize("engine", ["native", "reference"])
@pytest.mark.parametrize(
    ("declaration", "reason"),
    [
        ("bound p: sent(Job) <= Sender.quota", "p could not be evaluated"),
        ("chance p: Sender.quota > 1", "p cannot be decided up to a depth"),
        ("always reachable p: Sender.n == 9", "p cannot be decided up to a depth"),
    ],
)
def test_an_unchecked_property_leaves_a_bounded_check_unknown(declaration, reason, engine):
    (result,) = checked(declaration, "holds within 3 steps", engine=engine).checks
    assert result.met is None
    assert reason in result.reason
    assert {prop.name: (prop.outcome, prop.depth) for prop in result.properties if prop.name in {"p", "small"}} == {
        "p": ("unknown", None),
        "small": ("holds_within", 3),
    }


@pytest.mark.second_tier
@pytest.mark.parametrize(("max_depth", "met"), [(2, None), (3, True), (4, True)])
def test_a_bounded_check_needs_only_its_own_depth(max_depth, met):
    (result,) = checked("", "holds within 3 steps", max_depth=max_depth).checks
    assert result.met is met


def test_json_has_the_depth_of_an_unknown_property():
    report = json.loads(render_report(checked("", "holds", max_depth=2), "json"))
    small = report["files"][0]["checks"][0]["properties"][0]
    assert (small["name"], small["outcome"], small["depth"]) == ("small", "unknown", 2)


def test_a_counterexample_beyond_the_bound_becomes_a_note():
    spec = "protocol P\nprocess A:\n    var up_: bool = false\n    action flip:\n        up_ = not up_\n"
    (result,) = dscheck.check_text(spec + "bound few: fired(flip) <= 5\ncheck c: expect holds within 4 steps\n").checks
    assert (result.met, result.counterexamples) == (True, ())
    assert "few is violated in 6 steps, beyond the bound of this check" in result.notes


RESTARTED = """protocol Restarted
process P:
    var expired: bool = false
    var n: 0..20 = 0
    timer t
    on start:
        start t
    fair action beat when not expired:
        start t
    action count when n < 20:
        n += 1
    on timeout t:
        expired = true
final: true
"""


@pytest.mark.parametrize(("kind", "expected"), [("eventually", "holds within 5 steps"), ("chance", "chance e >= 1")])
def test_a_bounded_or_probabilistic_result_lists_restarted_timers(kind, expected):
    (result,) = dscheck.check_text(f"{RESTARTED}{kind} e: P.expired\ncheck c: expect {expected}\n").checks
    assert result.met
    assert [text.partition(" (")[0] for text in result.assumptions] == [
        "timer P.t expires even if `start` keeps restarting it"
    ]


@pytest.mark.second_tier
@pytest.mark.parametrize(("recoveries", "assumptions"), [(0, ()), (1, ("logical clocks survive crashes",))])
def test_a_result_lists_that_clocks_survive_crashes(recoveries, assumptions):
    spec = (
        "protocol Stamps\nprocess P:\n    clock lamport\n    var at: stamp? = none\n"
        "    action take when at == none:\n        at = now\nfinal: true\n"
        f"check c: faults.crash = 1, faults.recover = {recoveries} expect holds\n"
    )
    (result,) = dscheck.check_text(spec).checks
    assert (bool(result.met or result.doubt), result.assumptions) == (True, assumptions)


@pytest.mark.parametrize(
    ("settings", "assumptions"),
    [
        ("faults.crash.A = 1", ()),
        ("faults.crash.A = 1, faults.byzantine.A = 1", ("Byzantine processes never crash",)),
        ("network.cut = 1", ("only links between two members of A fail",)),
    ],
)
def test_a_result_lists_the_faults_that_its_budgets_exclude(settings, assumptions):
    spec = (
        "protocol Scope\nmessage M\nprocess A[2]:\n    var sent: bool = false\n"
        "    action go when not sent:\n        sent = true\n        send M to B\n"
        "process B:\n    on M from a when not crashed(a):\n        pass\n"
        f"network:\n    cut up to 0 of A\nfinal: true\ncheck c: {settings} expect holds\n"
    )
    (result,) = dscheck.check_text(spec).checks
    assert (bool(result.met or result.doubt), result.assumptions) == (True, assumptions)


@pytest.mark.parametrize(("total", "states"), [(1, 5), (2, 6)])
def test_a_torn_step_that_loses_a_message_stays_within_the_total(total, states):
    """The numbers of states are those that TLC finds."""
    spec = (
        "protocol Total\nmessage M kept\nprocess P:\n    var s: bool = false\n    action a when not s:\n"
        "        s = true\n        send M to self\n    on M:\n        pass\nfinal: true\n"
        f"check c: network.loss = 1, faults.crash = 1, faults.torn = true, faults.total = {total} expect holds\n"
    )
    (result,) = dscheck.check_text(spec, reduce="none").checks
    assert result.statistics.states == states


@pytest.mark.second_tier
@pytest.mark.parametrize(("depth", "notes"), [(3, 1), (30, 0)])
def test_a_search_that_stops_at_its_depth_says_that_vacuity_is_not_checked(depth, notes):
    spec = COUNTER.replace("Sender.n < 8", "Sender.n < 10")
    (result,) = dscheck.check_text(f"{spec}check c: expect holds within {depth} steps\n").checks
    assert result.met
    assert sum(note.startswith("not checked: vacuity and unused faults") for note in result.notes) == notes


def test_a_tight_bound_without_a_witness_within_the_depth_gets_a_remark():
    report = checked("bound jobs: sent(Job) <= 9\ntight jobs", "holds within 3 steps")
    assert report.exit_code(strict=True) == 0
    assert [(warning.kind, warning.text) for warning in report.checks[0].warnings] == [
        ("remark", "tight jobs was not reached in the part explored")
    ]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("handler", "counter", "liars", "is_listed"),
    [("M", "sent", 1, True), ("2 M", "sent", 1, True), ("M", "sent", 0, False), ("M", "fired", 1, False)],
)
def test_a_count_of_sent_messages_lists_that_it_omits_byzantine_ones(handler, counter, liars, is_listed):
    spec = f"""protocol Counted
message M kept
process P[2]:
    var done: bool = false
    action go when not done:
        done = true
        send M to Q
process Q:
    on {handler}:
        pass
bound few: {counter}({"M" if counter == "sent" else "go"}) <= 2
check lying: faults.byzantine.P = {liars} expect holds
"""
    (result,) = dscheck.check_text(spec).checks
    assert result.met
    assert ("`sent(M)` does not count the messages of Byzantine processes" in result.assumptions) is is_listed


@pytest.mark.parametrize("liars", [0, 1])
@pytest.mark.parametrize(("function", "member"), [("running", "t"), ("enabled", "go")])
def test_a_test_of_a_timer_or_action_lists_that_it_is_false_for_a_byzantine_process(function, member, liars):
    spec = f"""protocol Watched
process P[2]:
    timer t
    action go:
        start t
    on timeout t:
        pass
reachable busy: exists p in P: {function}(p.{member})
check lying: faults.byzantine.P = {liars} expect holds
"""
    (result,) = dscheck.check_text(spec).checks
    assert result.assumptions == (f"`{function}` is false for a Byzantine P",) * liars


def test_a_check_without_the_linearizable_property_lists_that_it_does_not_run_its_statements():
    spec = """protocol Unmatched
process Client:
    action begin:
        invoke write(1)
    action finish:
        respond write
linearizable atomic: register
invariant trivial: true
check whole: expect violates assertion
check part: only = {trivial} expect holds
"""
    whole, part = dscheck.check_text(spec).checks
    assert (whole.met, whole.assumptions) == (True, ())
    assert part.met
    assert part.assumptions == ("`invoke` and `respond` do not fail (only a check of `linearizable` runs them)",)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("budget", "recoveries", "met"),
    [("8 / N", "", None), ("1 - N / 9", "", None), ("8 / N", ", faults.recover = 0", True), ("N", "", True)],
)
def test_a_proof_does_not_omit_the_recoveries_that_down_enables_at_a_larger_size(budget, recoveries, met):
    spec = f"""protocol Restarts
const N = 2
process P[N]:
    var back: bool = false
    on recover:
        back = true
faults:
    crash up to {budget} of P
    recover up to 0 of P
invariant stays_down: forall p in P: not p.back
check nine: N = 9, faults.down = 1{recoveries} expect holds
check all_sizes: N = every, faults.down = 1{recoveries} expect holds
"""
    nine, all_sizes = dscheck.check_text(spec).checks
    assert (bool(nine.met or nine.doubt), all_sizes.met) == (bool(met), met)
