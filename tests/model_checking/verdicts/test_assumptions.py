"""A timing assumption only delays a timeout, and a check that uses one passes only if its proof does."""

import json
from typing import Any, NamedTuple

import pytest

import dscheck
from dscheck.base.options import CheckOptions, RandomRuns
from dscheck.model_checking import pipeline
from dscheck.report.serialization.reports import report_as_json
from dscheck.results.verdict import BlockResult, CheckResult, Outcome
from tests.support.fixtures.tiered_cases import only_first

LOCK = """
process Lock:
    var free: bool = true
    timer lease{kind}

    action grant when free:
        free = false
        start lease

    on timeout lease:
        free = true
"""
CLIENTS = """
const LEAVES = true

process Client[2]:
    var using: bool = true

    action leave when using and LEAVES:
        using = false

    action linger when not LEAVES:
        pass

faults:
    crash up to 0 of Client
    recover up to 0 of Client

def nobody() = forall c in Client: not c.using

final: true
"""
TIMING = """
timing lease_math:
    param most = 12
    clock S drift 0.01
    at grant on server
    at expire on server after grant
    given S(expire) - S(grant) == most
    query soonest = min T(expire) - T(grant)
    expect soonest > {claim}
"""
ENGINES = ("reference", "native", "definition")


def spec(condition: str, checks: str, *, kind: str = "", claim: str = "", lock: str = LOCK) -> str:
    because = " because lease_math" if claim else ""
    block = TIMING.format(claim=claim) if claim else ""
    return (
        "protocol Example\n" + lock.format(kind=kind) + CLIENTS + block
        + f"\nassume lease waits until {condition}{because}\n\n{checks}\n"
    )  # fmt: skip


def results_of(text: str, **options: Any) -> dict[str, CheckResult]:
    report = dscheck.check_text(text, **options)
    assert report.checks, str(report)
    return {check.name: check for check in report.checks}


def result_of(text: str, **options: Any) -> CheckResult:
    (check,) = results_of(text, **options).values()
    return check


def of_assumption(check: CheckResult) -> tuple[Outcome, str]:
    (found,) = [prop for prop in check.properties if prop.kind == "assumption"]
    return found.outcome, found.note


NOBODY = "forall c in Client: not c.using"
ALL = "check all: {} expect holds"


class Case(NamedTuple):
    """A check with the expected outcome and counterexample length of its assumption."""

    condition: str
    settings: str
    met: bool
    note: str = ""
    length: int | None = None
    kind: str = ""


CASES = {
    "it delays and lets go": Case(NOBODY, "LEAVES = true", True),
    "under any kind of timer": Case(NOBODY, "LEAVES = true", True, kind=" after silence"),
    "with early timeouts": Case(NOBODY, "timers.early = true", True, kind=" after silence"),
    "it removes the timeout": Case("free", "LEAVES = true", False, length=3),
    "it never delays": Case("not free or free", "LEAVES = true", False, "it never delayed the timeout"),
    "it never lets go": Case(NOBODY, "LEAVES = false", False, "a delayed timeout was never released"),
    "the one it waits for may be down": Case(NOBODY, "faults.crash.Client = 2", True),
    # Only a crash ends the wait here, and that does not satisfy the condition.
    "it lets go of the dead only": Case(
        NOBODY, "LEAVES = false, faults.crash.Client = 2", False, "a delayed timeout was never released"
    ),
    "a name of its own": Case("not free and (exists c in Client: not c.using)", "LEAVES = true", True),
    "the process itself": Case("running(lease) and not self.free and nobody()", "LEAVES = true", True),
    "the only one of a set": Case(NOBODY, "assumptions = {lease}", True),
}


@pytest.mark.parametrize("engine", only_first(ENGINES, 2))
@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_assumption_does_not_hide_violations(case: Case, engine: str) -> None:
    check = result_of(spec(case.condition, ALL.format(case.settings), kind=case.kind), engine=engine)
    outcome, note = of_assumption(check)
    assert check.met is case.met, check.reason
    assert outcome is (Outcome.HOLDS if case.met else Outcome.VIOLATED)
    assert note == case.note
    assert not note or check.reason == f"lease is violated: {note}"
    assert [counterexample.length for counterexample in check.counterexamples] == (
        [] if case.length is None else [case.length]
    )
    assert check.assuming == ("lease",)


@pytest.mark.second_tier
def test_engines_agree_on_counts() -> None:
    for case in CASES.values():
        text = spec(case.condition, ALL.format(case.settings), kind=case.kind)
        found = [result_of(text, engine=engine) for engine in ENGINES]
        rows = {(c.outcome, c.reason, c.statistics.states, c.statistics.transitions, c.statistics.depth) for c in found}
        assert len(rows) == 1


def test_assumption_only_removes_runs() -> None:
    checks = results_of(spec(NOBODY, "check delayed expect holds\ncheck free: assumptions = false expect holds"))
    assert checks["delayed"].statistics.transitions < checks["free"].statistics.transitions
    assert checks["free"].assuming == ()
    assert "assumptions" not in checks["delayed"].settings
    assert checks["free"].settings["assumptions"] == "false"


@pytest.mark.second_tier
@pytest.mark.parametrize("engine", ENGINES)
def test_assumption_is_waived_only_by_the_crash_of_a_process_that_it_reads(engine: str) -> None:
    text = """protocol Example

process Lock:
    var holder: Client? = none
    timer lease

    action grant(c in Client) when holder == none:
        holder = c
        start lease

    on timeout lease:
        holder = none

process Client[2]:
    var using: bool = true

    action linger when using:
        pass

    action leave when using:
        using = false

faults:
    crash up to 1 of Client

final: true
assume lease waits until holder == none or not holder.using

def ends() = old(Lock.holder) != none and Lock.holder == none
step while_up: ends() implies (not old(Lock.holder.using) or crashed(old(Lock.holder)))
step while_at_it: ends() implies not old(Lock.holder.using)

check alive: faults.crash = 0 expect holds
check waived expect violates while_at_it in 3 steps
check no_more: only = while_up expect holds
"""
    for check in results_of(text, engine=engine).values():
        assert check.met, f"{check.name}: {check.reason}"


@pytest.mark.second_tier
@pytest.mark.parametrize("engine", ENGINES)
def test_absent_process_is_not_checked_for_a_crash(engine: str) -> None:
    """There is no holder, so the process of `holder.using` must not be looked up unless the condition reads it."""
    lock = LOCK.replace("var free: bool = true", "var free: bool = true\n    var holder: Client? = none")
    lock = lock.replace(
        "        free = false\n", "        free = false\n        choose c in Client:\n            holder = c\n"
    )
    lock += "\n    action forget when holder != none:\n        holder = none\n"
    checks = "check all: faults.crash.Client = 2 expect holds"
    check = result_of(spec("holder == none or not holder.using", checks, lock=lock), engine=engine)
    assert check.met, check.reason


def test_assumption_violation_can_be_expected() -> None:
    text = spec("free", "check all expect violates lease in 3 steps")
    check = result_of(text)
    assert check.met, check.reason
    why = " ".join(reason.text for reason in check.counterexamples[0].why)
    assert "assume lease waits until free" in why
    assert "no other step is enabled" in why


# --- Proofs ---


HOLDS, FAILS = "check all expect holds", "check all expect violates expired_never"
NEVER = "\ninvariant expired_never: not (Lock.free and (forall c in Client: not c.using))\n"


@pytest.mark.second_tier
@pytest.mark.parametrize("expect", [HOLDS, FAILS])
def test_without_its_proof_a_check_is_never_met(expect: str) -> None:
    right, wrong = (
        spec(NOBODY, NEVER + expect if expect == FAILS else expect, claim=claim) for claim in ("11", "12")
    )  # fmt: skip
    assert result_of(right).met
    check = result_of(wrong)
    line = next(number for number, text in enumerate(wrong.splitlines(), 1) if "expect soonest" in text)
    assert check.met is False
    assert check.reason.startswith(f"lease_math (line {line}) is violated, and lease depends on it")
    assert of_assumption(check)[0] is Outcome.VIOLATED


@pytest.mark.parametrize("expect", [HOLDS, FAILS])
def test_a_proof_that_is_not_finished_decides_nothing(expect: str, monkeypatch: pytest.MonkeyPatch) -> None:
    def unknown(*_: object) -> BlockResult:
        return BlockResult("lease_math", "timing", Outcome.UNKNOWN, None, "z3 gave up", (), line=4)

    monkeypatch.setattr("dscheck.model_checking.timing.runner.check_timing", unknown)
    check = result_of(spec(NOBODY, NEVER + expect if expect == FAILS else expect, claim="11"))
    assert check.met is None
    assert check.outcome is Outcome.UNKNOWN
    assert "is not decided, and lease depends on it" in check.reason
    assert "because lease_math, which is not decided" in check.assumptions[0]


@pytest.mark.second_tier
def test_disabled_assumption_needs_no_proof() -> None:
    check = result_of(spec(NOBODY, "check all: assumptions = false expect holds", claim="12"))
    assert check.met
    assert check.assumptions == ()


def test_a_proof_is_checked_for_the_constants_of_the_check() -> None:
    """The proof holds for the default constant, but not for the second check's value."""
    text = spec(
        NOBODY, "const LEAST = 11 in 0..20\ncheck good expect holds\ncheck bad: LEAST = 13 expect holds", claim="LEAST"
    )
    checks = results_of(text)
    assert checks["good"].met
    assert checks["bad"].met is False
    assert "lease_math" in checks["bad"].reason


# --- Reporting ---


def test_verdict_lists_the_assumption_in_text_and_json() -> None:
    report = dscheck.check_text(spec(NOBODY, HOLDS, claim="11"))
    (check,) = report.checks
    assert check.reason.startswith("holds assuming lease: ")
    assert "  holds assuming lease: " in str(report)
    expected = f"lease waits until {NOBODY}, because lease_math: soonest = 1200/101"
    assert expected in check.assumptions
    data = json.loads(report_as_json(report))["files"][0]["checks"][0]
    assert data["assuming"] == ["lease"]
    assert expected in data["assumptions"]


def test_unproved_assumption_is_listed_as_trusted() -> None:
    check = result_of(spec(NOBODY, HOLDS))
    assert check.assumptions == (f"lease waits until {NOBODY}, not proved: taken on trust",)


def test_truncated_search_does_not_establish_the_assumption() -> None:
    within = result_of(spec("not free or free", "check all expect holds within 2 steps"))
    assert within.met
    assert within.reason.startswith("holds assuming lease: no violation within 2 steps")
    assert of_assumption(within)[0] is Outcome.HOLDS_WITHIN
    cut = result_of(spec("not free or free", HOLDS), max_states=3)
    assert cut.met is None
    assert of_assumption(cut)[0] is Outcome.UNKNOWN


# --- settings ----------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("value", "assuming"),
    [("false", ()), ("0", ()), ("{}", ()), ("true", ("lease",)), ("lease", ("lease",)), ("{lease}", ("lease",))],
)
@pytest.mark.parametrize("outside", [True, False])
def test_assumptions_can_be_enabled_and_disabled(value: str, assuming: tuple[str, ...], outside: bool) -> None:
    if outside:
        check = result_of(spec(NOBODY, HOLDS), constants={"assumptions": value})
    else:
        check = result_of(spec(NOBODY, f"check all: assumptions = {value} expect holds"))
    assert check.assuming == assuming
    assert check.settings.get("assumptions") == (None if assuming else "false")


def test_assumptions_are_disabled_independently() -> None:
    second = LOCK.replace("process Lock", "process Other").format(kind="")
    text = spec(
        NOBODY, "assume Other.lease waits until " + NOBODY + "\ncheck all: assumptions = {Other.lease} expect holds"
    )
    check = result_of(text.replace("assume lease", "assume Lock.lease").replace("\nconst", second + "\nconst"))
    assert check.assuming == ("Other.lease",)
    assert check.settings["assumptions"] == "{Other.lease}"


@pytest.mark.parametrize(("value", "code"), [("{leese}", "DS0501"), ("7", "DS0502")])
def test_setting_for_an_unknown_assumption_is_rejected(value: str, code: str) -> None:
    report = dscheck.check_text(spec(NOBODY, HOLDS), constants={"assumptions": value})
    assert [diagnostic.code for diagnostic in report.files[0].diagnostics] == [code]


def test_reply_may_stop_the_timer_that_waits_for_it():
    spec = """protocol Patience
message Ask, Answer
process Client:
    var answered: bool = false
    timer patience
    on start:
        start patience
        send Ask to Server
    on Answer:
        answered = true
        stop patience
    on timeout patience:
        assert answered, "gave up too early"
process Server:
    on Ask from c:
        send Answer to c
assume patience waits until answered
check with_it expect holds
check without: assumptions = false expect violates assertion
"""
    found = results_of(spec)
    assert [check.met for check in found.values()] == [True, True]
    assert [warning.kind for warning in found["with_it"].warnings] == ["remark"], "only that there is no `final:`"


def test_a_check_is_not_searched_if_its_block_is_violated() -> None:
    check = result_of(spec(NOBODY, "check all expect holds", claim="100"))
    assert (check.met, check.statistics.states) == (False, 0)
    assert of_assumption(check)[0] is Outcome.VIOLATED


WATCHER = """protocol Watch
const LIMIT = 1
message Done, Ping
process Worker:
    var done: bool = false
    action finish when not done:
        done = true
        send Done to Watcher
    var left: bool = false
    action leave when not done:
        done = true, left = true
    on Ping from p:
        send Pong to p
process Watcher:
    var heard: bool = false
    var busy: bool = false
    var retired: bool = false
    timer patience{after}
    on start:
        start patience
    action poll when not busy and not retired:
        busy = true
        send Ping to Worker
    action retire when {retires}:
        retired = true
    on Pong:
        busy = false
    on Done:
        heard = true
    on timeout patience when {guard} and not retired:
        pass
message Pong
timing math:
    at asked on p
    at answered on p after asked by [0, 5]
    expect T(answered) - T(asked) > LIMIT implies T(answered) > T(asked)
assume patience waits until heard or Worker.left because math
final: true
"""


def watcher(checks, *, after="", guard="true", retires="false"):
    return WATCHER.format(after=after, guard=guard, retires=retires) + checks


@pytest.mark.second_tier
@pytest.mark.parametrize("engine", ["reference", "native"])
@pytest.mark.parametrize("interruption", [{"guard": "not busy"}, {"after": " after silence"}])
def test_recurring_delay_violates_the_assumption(engine, interruption):
    text = watcher("check c: network.loss = 1 expect violates patience in 2 steps", **interruption)
    (check,) = dscheck.check_text(text, engine=engine).checks
    assert check.met, check.reason
    text = watcher("check c: network.loss = 1, constraint not Watcher.busy or Worker.done expect holds", **interruption)
    (check,) = dscheck.check_text(text, engine=engine).checks
    assert check.met is False


def test_guard_that_can_stay_false_ends_the_delay():
    text = watcher("check c: network.loss = 1 expect holds", guard="not busy", retires="not retired")
    assert result_of(text).met


def test_a_bounded_check_lists_the_cycles_that_it_has_not_checked():
    check = result_of(watcher("check c: network.loss = 1 expect holds within 2 steps"))
    assert check.met
    assert any("patience is not suppressed" in text for text in check.assumptions)


@pytest.mark.second_tier
@pytest.mark.parametrize(("limit", "count"), [(2, 0), (9, 1)])
def test_a_check_warns_if_its_constants_make_the_proof_vacuous(limit, count):
    check = result_of(watcher(f"check c: LIMIT = {limit} expect holds"))
    assert sum(warning.text.startswith("math: the antecedent") for warning in check.warnings) == count


def test_a_scenario_lists_the_assumption_that_refuses_its_timeout():
    report = dscheck.check_text(watcher("scenario s:\n    refused Watcher timeout patience\n"), checks="s")
    assert report.checks[0].met
    assert "patience waits until heard or Worker.left, because math" in str(report)


@pytest.mark.parametrize(("steps", "met"), [(1, True), (5, False)])
def test_random_runs_refute_a_length_but_do_not_confirm_it(tmp_path, steps, met):
    text = watcher(f"invariant working: not Worker.done\ncheck c: expect violates working in {steps} steps")
    path = tmp_path / "watch.dsc"
    path.write_text(text)
    options = CheckOptions(at_random=RandomRuns(steps=1000, depth=10, seed=0))
    (check,) = pipeline.check_paths([str(path)], options).checks
    assert check.met is met
    assert any("is not judged" in note for note in check.notes) is met


LATE_REPLY = """protocol Late
message Done
process Worker:
    var done: bool = false
    action finish when not done:
        done = true
        send Done to Watcher
process Watcher:
    var heard: bool = false
    var gave_up: bool = false
    timer patience{after}
    on start:
        start patience
    on Done:
        heard = true
        {then}
    action give_up when {impatient}:
        gave_up = true
        stop patience
    on timeout patience:
        pass
assume patience waits until {condition}
final: true
check c expect holds
"""


@pytest.mark.second_tier
@pytest.mark.parametrize("engine", ["reference", "native"])
@pytest.mark.parametrize(
    ("changes", "met"),
    [
        ({}, True),
        ({"then": "stop patience"}, True),
        ({"condition": "heard and gave_up", "impatient": "not gave_up and not heard", "then": "stop patience"}, False),
    ],
)
def test_a_delay_may_be_released_while_it_pauses_but_not_after_the_timer_has_stopped(engine, changes, met):
    parts = {"after": " after silence", "then": "pass", "impatient": "false", "condition": "heard"}
    check = result_of(LATE_REPLY.format(**parts | changes), engine=engine)
    assert check.met is met, check.reason
    assert met or "never released" in check.reason


@pytest.mark.parametrize(("limit", "met"), [(10, True), (2, False)])
def test_a_scenario_is_met_only_if_the_proof_of_its_assumption_is(limit, met):
    spec = (
        "protocol Waits\nconst LIMIT = 10\nprocess P:\n    var done: bool = false\n    timer t\n"
        "    on start:\n        start t\n    action go:\n        done = true\n    on timeout t:\n        pass\n"
        "timing quick:\n    at a on p\n    at b on p after a by [1, 9]\n    expect T(b) - T(a) < LIMIT\n"
        f"assume t waits until done because quick\nscenario s: LIMIT = {limit}\n    refused P timeout t\n"
    )
    (result,) = dscheck.check_text(spec, checks="s").checks
    assert result.met is met, result.reason
