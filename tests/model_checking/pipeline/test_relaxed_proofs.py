"""An attempt in a relaxation proves nothing that a real run violates. No exact search runs here to hide that."""

from dataclasses import replace

import pytest

from dscheck.base.diagnostics import Refused
from dscheck.base.options import CheckOptions, Limits
from dscheck.model_checking.model.analysis.read_sets import written_by
from dscheck.model_checking.model.relaxations import Relaxations
from dscheck.model_checking.pipeline import check_text, relaxed_lane
from dscheck.model_checking.pipeline.relaxed_evidence import RelaxedEvidence
from dscheck.model_checking.pipeline.relaxed_proofs import ERRORS
from dscheck.results.verdict import Outcome
from tests.support.fixtures.running_checks import running_check
from tests.support.fixtures.sweeps import further_seeds
from tests.support.oracles.timed_proofs import relaxed_proofs, sweep_relaxed

second_tier = pytest.mark.second_tier


def node(*members, rest="", final="final: true"):
    """Return a spec of one process A with a flag `bad`, which the invariant `p` forbids unless `rest` has another."""
    lines = ["protocol P", "process A:", "    var bad = false", "    var n: 0..1 = 0"]
    lines += [f"    {line}" for member in members for line in member.split("\n")]
    claim = "" if " p:" in rest else "invariant p: not A.bad"
    return "\n".join([*lines, rest, claim, final, "check c: expect holds", ""])


def proved(text, attempt):
    attempts = relaxed_proofs(running_check(text).system, follows=False)
    getattr(attempts, f"prove_{attempt}")()
    assert not any("cannot be searched" in decision for decision in attempts.decisions)
    return attempts.proved.keys()


TICK = "timer t = 5\non start:\n    start t\non timeout t:\n    pass"
WALL = "clock physical\nvar x: time = 0"
OWN = "clock monotonic\ndurable var x: time? = none\non start:\n    x = now"
RECOVERY = "faults:\n    crash up to {0} of A\n    recover up to {0} of A"
SENDER = "message M\nprocess B:\n    on start:\n        send M to A\n"
STAMPER = "message M(at: time)\nprocess B:\n    clock monotonic\n    on start:\n        send M(now) to A\n"
TWO_INCARNATIONS = (
    "clock monotonic\ndurable var l: list[time, 2] = []",
    "action note when len(l) < 2 and n == 0:\n    l += [now], n = 1",
    "durable var boots: 0..2 = 0\non recover:\n    boots = min(2, boots + 1)",
    "action look when boots == 2 and len(l) == 2 and once:\n    let b = l[0] < l[1]",
    "durable var once = false\non crash:\n    pass\naction arm when boots == 1 and len(l) == 2:\n    once = true",
)

# Each has a run that violates the named property.
VIOLATED_WITHOUT_TIME = {
    "a timer expires and waits": (
        node(
            "timer t = 5\non start:\n    start t\non timeout t when n == 1:\n    pass",
            "action look when not running(t):\n    bad = true",
        ),
        "p",
    ),
    "the duration fails": (
        node("timer t\naction go:\n    start t for 1 + abs(10 // n)\non timeout t:\n    pass"),
        ERRORS,
    ),
    "the duration is zero": (node("timer t\naction go:\n    start t for n\non timeout t:\n    pass"), ERRORS),
    "the time after until fails": (
        node("clock physical\nvar x: time? = none\ntimer t\naction go:\n    start t until x\non timeout t:\n    pass"),
        ERRORS,
    ),
    "an added amount fails": (node(WALL, "action go:\n    x = now + 10 // n"), ERRORS),
    "two clocks": (node("clock monotonic\non M(at):\n    n = 1 if now > at else 0", rest=STAMPER), ERRORS),
    "a recovery": (node(OWN, "action go:\n    n = 1 if now > x else 0", rest=RECOVERY.format(1)), ERRORS),
    "two recoveries": (node(*TWO_INCARNATIONS, rest=RECOVERY.format(2)), ERRORS),
    "a formula compares clocks": (node(OWN, rest=f"{RECOVERY.format(1)}\ninvariant p: A.x <= A.now"), ERRORS),
    "a short circuit": (node(WALL, "action go:\n    bad = now > x and 1 // n > 1"), ERRORS),
    "equal erased times": (node(WALL, "action go when now > x:\n    bad = true"), "p"),
    "quiet after a loss": (
        node(TICK, "on M:\n    n = 1", rest=f"{SENDER}network:\n    loss up to 1\ninvariant p: quiet implies A.n == 1"),
        "p",
    ),
    "a full channel": (
        node(TICK, "on M:\n    pass", rest=f"{SENDER}        send M to A\nnetwork:\n    capacity 1"),
        ERRORS,
    ),
    "a loss stutters": (
        node(
            "clock physical\non M when n == 0:\n    n = 1",
            rest=f"{SENDER}network:\n    loss up to 1\nstep p: A.n > old(A.n)",
        ),
        "p",
    ),
}
VIOLATED_WITHOUT_DELAYS = {
    "an assertion outside the cone": (node(TICK, "action go:\n    assert n == 1"), ERRORS),
    "a write outside the cone": (node(TICK, "action go:\n    n += 1"), ERRORS),
    "a guard outside the cone": (node(TICK, "action go when 1 // n > 0:\n    pass"), ERRORS),
    "two clocks outside the cone": (node("clock monotonic\non M(at):\n    let b = now > at", rest=STAMPER), ERRORS),
    "a recovery outside the cone": (
        node(
            "clock monotonic\ndurable var l: list[time, 1] = []\non start:\n    l = [now]",
            rest=f"{RECOVERY.format(1)}\ninvariant p: forall x in A.l: x <= A.now",
        ).replace("    var bad = false\n    var n: 0..1 = 0\n", ""),
        ERRORS,
    ),
}


@pytest.mark.parametrize("name", VIOLATED_WITHOUT_TIME)
def test_the_attempt_without_time_has_every_violation(name):
    text, violated = VIOLATED_WITHOUT_TIME[name]
    assert violated not in proved(text, "without_time")


@pytest.mark.parametrize("name", VIOLATED_WITHOUT_DELAYS)
def test_the_attempt_without_delays_has_every_violation(name):
    text, violated = VIOLATED_WITHOUT_DELAYS[name]
    assert violated not in proved(text, "without_delays")


@second_tier
@pytest.mark.parametrize("name", [*VIOLATED_WITHOUT_TIME, *VIOLATED_WITHOUT_DELAYS])
def test_the_exact_search_confirms_each_violation(name):
    text, violated = (VIOLATED_WITHOUT_TIME | VIOLATED_WITHOUT_DELAYS)[name]
    kinds = {one.name: one.kind for one in checked(text, reduce="none").properties if one.outcome is Outcome.VIOLATED}
    assert "failure" in kinds.values() if violated == ERRORS else violated in kinds


def written_in_cone(text):
    relaxations = Relaxations(running_check(text).system)
    relaxed = relaxations.without_delays({"p"}, relaxations.kinds, keeps_errors=False)
    return {name for rule in relaxed.rules for name in written_by(rule.body)}


@pytest.mark.parametrize(
    ("members", "claim", "is_kept"),
    [
        ("fair action go when n == 1:\n    pass", "not enabled(A.go)", True),
        ("fair action go when n == 1:\n    pass", "not quiet", True),
        ("action go when false and n == 1:\n    bad = true", "not A.bad", False),
        ("action go when true and n == 1:\n    bad = true", "not A.bad", True),
    ],
    ids=["enabled", "quiet", "a switch that is off", "a switch that is on"],
)
def test_the_cone_has_what_a_property_depends_on(members, claim, is_kept):
    text = node(TICK, "action set:\n    n = 1", members, rest=f"invariant p: {claim}")
    assert ("A.n" in written_in_cone(text)) is is_kept


COUNTER = node(
    "timer t = 5\ntimer end = 7\non start:\n    start t\n    start end",
    "on timeout t:\n    n += 1\n    start t\non timeout end:\n    stop t",
)


def test_an_error_that_only_time_excludes_fails_only_one_attempt():
    attempts = relaxed_proofs(running_check(COUNTER).system)
    attempts.run()
    assert attempts.proved == {"p": "without time", ERRORS: "without delays"}


@pytest.mark.parametrize(
    "text",
    [
        node(TICK, "clock lamport\naction go:\n    bad = now < now"),
        node(TICK, rest="faults:\n    byzantine up to 1 of A"),
        node(TICK).replace("c: expect", "c: constraint A.n == 0 expect"),
    ],
    ids=["a logical clock", "a Byzantine process", "a constraint"],
)
def test_no_relaxation_is_made_beside(text):
    with pytest.raises(Refused):
        Relaxations(running_check(text).system)


def test_votes_stay_ordinary():
    text = node(TICK, "on 1 M from q:\n    n = 1", rest=SENDER.replace("B:", "B[2]:"))
    assert not Relaxations(running_check(text).system).kinds


def test_messages_that_would_gather_times_stay_ordinary():
    echo = "message M, R(at: time)\nprocess B:\n    on start:\n        send M to A\n    on R(at):\n        pass\n"
    text = node("clock physical\non M:\n    send R(now) to B", rest=echo).replace(
        "on R(at):\n        pass", "var x: time? = none\n    on R(at):\n        x = at"
    )
    attempts = relaxed_proofs(running_check(text.replace("not A.bad", "B.x == none or B.x <= A.now")).system)
    attempts.prove_without_delays()
    assert "p" in attempts.proved


def evidence_of(text):
    check = replace(running_check(text), options=CheckOptions())
    attempts = relaxed_proofs(check.system)
    attempts.run()
    assert ERRORS in attempts.proved
    evidence = RelaxedEvidence(check, Relaxations(check.system), attempts, attempts._request)
    evidence.gather()
    return evidence


# The timer `late` never expires, except without time.
RACE = (
    "timer t = 5\ntimer late = 9\non start:\n    start t\n    start late",
    "on timeout t:\n    stop late\non timeout late:\n    n = 1",
)
WAITS = "timer t = 5\non start:\n    start t\non timeout t when n == 1:\n    pass"
INCOMPLETE = {
    "a deadlock": node(TICK, final="final: A.bad"),
    "a timeout that waits": node(WAITS, final=""),
    "a message without a delay": node(TICK, "on M when n == 1:\n    pass", rest=SENDER, final=""),
    "a timer without a duration": node(WAITS.replace(" = 5", ""), "timer u = 5\non timeout u:\n    pass", final=""),
    "liveness": node(TICK, rest="eventually e: A.bad"),
    "a deadline": node(TICK, rest="progress e: true ~> A.bad within 3"),
    "a goal that time excludes": node(*RACE, rest="reachable r: A.n == 1"),
    "a premise that time excludes": node(*RACE, rest="invariant p: A.n == 1 implies not A.bad"),
    "dead code": node(TICK, "action go when n == 1:\n    bad = true", rest="invariant p: not (A.bad and A.n == 1)"),
    "an unused fault": node(TICK, rest="faults:\n    recover up to 1 of A"),
}


@pytest.mark.parametrize("name", INCOMPLETE)
def test_proofs_do_not_decide_a_check_with(name):
    assert not evidence_of(INCOMPLETE[name]).is_complete()


@pytest.mark.parametrize("final", ["final: true", pytest.param("", marks=second_tier)])
def test_proofs_and_exact_runs_decide_a_check_of_safety(final):
    assert evidence_of(node(TICK, rest="reachable r: not running(A.t)", final=final)).is_complete()


def test_errors_stay_open_beside_a_formula_that_no_attempt_evaluates():
    text = node(TICK, rest="eventually e: 1 // A.n == 1")
    assert not Relaxations(running_check(text).system).cover_all_errors()


# --- whole checks ---

# Many pings in any order, beside a promise that is correct only because of time.
PINGS = """protocol Pings
const PROMISE = 10
message Ping(k: 0..19), Ask
process Leader:
    var leads = false
    timer lease = 8
    on start:
        leads = true
        start lease
        send Ask to Follower
        for k in 0..19:
            send Ping(k) to Follower
    on timeout lease:
        leads = false
process Follower:
    var free = false
    var last: 0..19 = 0
    timer promise = PROMISE
    on Ask:
        start promise
    on Ping(k):
        last = k
    on timeout promise:
        free = true
network:
    loss up to 2
invariant safe: not (Leader.leads and Follower.free)
invariant small: Follower.last <= 19
reachable ends: Follower.free
final: true
check c: expect holds
"""


def checked(text, **options):
    (result,) = check_text(text, options=CheckOptions(**options)).checks
    return result


@pytest.fixture
def after_few_states(monkeypatch):
    monkeypatch.setattr(relaxed_lane, "SMALL_IF_TIMED", 1)
    return {"limits": Limits(max_states=300)}


@second_tier
def test_attempts_decide_a_check_that_the_search_does_not(after_few_states):
    assert checked(PINGS, **after_few_states).met
    assert checked(PINGS, reduce="none", **after_few_states).met is None


@second_tier
@pytest.mark.usefixtures("after_few_states")
def test_a_relaxed_violation_is_reported_as_an_exact_run():
    text = PINGS.replace("c: expect", "c: PROMISE = 7, only = safe expect")
    result = checked(text, explain=True, limits=Limits(max_states=30))
    assert result.outcome is Outcome.VIOLATED
    assert any("confirmed in the exact system" in note for note in result.notes)


@second_tier
def test_an_unknown_check_prints_the_settings_under_which_it_passes(after_few_states):
    text = PINGS.replace("final: true", "progress freed: Leader.leads ~> not Leader.leads within 8")
    result = checked(text, **after_few_states)
    assert result.met is None
    (settings,) = (note.split("`")[1] for note in result.notes if "passes with" in note)
    assert settings == "only = {safe, small, ends}, deadlock = false"
    assert checked(text.replace("c: expect", f"c: {settings} expect"), **after_few_states).met


@second_tier
def test_attempts_take_turns_with_a_huge_search(monkeypatch):
    monkeypatch.setattr(relaxed_lane, "RELAXED_DELAY", 0.05)
    result = checked(PINGS)
    assert result.met
    assert any(note.startswith("proved without time") for note in result.notes)


@pytest.mark.parametrize("seeds", [pytest.param(range(10), marks=second_tier), *further_seeds(10, 50)])
def test_attempts_agree_with_the_unreduced_search(seeds):
    counts = sweep_relaxed(seeds)
    assert counts["with a bug"]
    assert counts["prove_without_time"]
