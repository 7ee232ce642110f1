"""A scenario is met only if its lines hold, and no safety property of any kind is violated along the way."""

import pytest

import dscheck

COUNTER = """protocol Counter
process P:
    var x: 0..2 = 0
    action up:
        x += 1
    action down when x > 0:
        x -= 1
    action divide(n in 0..1):
        x = 1 / n
"""
MAIL = """protocol Mail
message M(v: 0..1), Other
process A[2]:
    action go:
        send M(1) to B
process B:
    action idle(k in {0, 2}):
        pass
    on M(v):
        pass
    on Other:
        pass
"""
TIMED = """protocol Timed
process P:
    clock physical
    var began: time = 0
    var done: bool = false
    timer t = 10
    on start:
        began = now
        start t
    on timeout t:
        done = true
final: true
"""
SMALL = f"{COUNTER}invariant small: P.x < 2\n"
FAILS = "P divide (n = 0)"


def report_of(spec, lines, rest="", name="s"):
    body = "".join(f"    {line}\n" for line in lines.split("; "))
    return dscheck.check_text(f"{spec}scenario s:\n{body}{rest}", checks=name)


UNMET = {
    "a step property": (f"{COUNTER}step grows: P.x >= old(P.x)\n", "P up; P down", "grows is violated"),
    "a bound": (f"{COUNTER}bound few: fired(up) <= 1\n", "P up; P up", "few is violated"),
    "a deadline": (f"{TIMED}progress soon: not P.done ~> P.done within 5\n", "P timeout t", "soon is violated"),
    "an invariant on times": (f"{TIMED}invariant young: P.now < P.began + 5\n", "expect true", "young is violated"),
    "a violation that is mended": (SMALL, "P up; P up; P down", "small is violated"),
    "a violation that does not occur": (SMALL, "P up; expect violates small", "small is not violated"),
    "a failure after the expected violation": (SMALL, "P up; P up; expect violates small; P up", "last step fails"),
    "an expectation after a failure": (COUNTER, f"{FAILS}; expect true", "after a failure"),
    "a refusal after a failure": (COUNTER, f"{FAILS}; refused P down", "after a failure"),
    "a refused step that is enabled": (COUNTER, "refused P up", "is enabled"),
    "a refused step that fails": (COUNTER, f"refused {FAILS}", "is enabled"),
    "a value that no run has": (COUNTER, "given P.x = 1", "no matching run"),
    "another field": (MAIL, "A[0] go; B on M(0) from A[0]", "cannot be taken"),
    "another sender": (MAIL, "A[0] go; B on M(1) from A[1]", "cannot be taken"),
    "a redelivery that is the first": (MAIL, "A[0] go; B on M(1) from A[0], again", "cannot be taken"),
}


@pytest.mark.parametrize(("spec", "lines", "problem"), UNMET.values(), ids=UNMET)
def test_scenario_is_not_met(spec, lines, problem):
    report = report_of(spec, lines)
    assert [(check.met, problem in check.reason) for check in report.checks] == [(False, True)], str(report)


ALWAYS_REFUSED = {
    "B on M from A[0] from A[1]": "only a quorum handler",
    "B on M(2)": "no M has this value",
    "B on M to A[0]": "only one receiver",
    "A[0] on M": "not a step",
    "B on M from B": "no such step has a message",
    "B timeout t": "not a step",
    "A[0] go (n = 1)": "`n`",
    "A[0] go, again": "only a handler",
    "B crashes, crashing in mid-step": "only a process that runs a body",
    "B on M from Byzantine A[0], again": "never in flight",
    "cut link A[0] - A[0]": "no link to itself",
    "cut link A[0] - A[1]": "no link between",
    "B idle (k = 1)": "under any settings",
}


@pytest.mark.parametrize(("step", "problem"), ALWAYS_REFUSED.items(), ids=ALWAYS_REFUSED)
def test_refusal_that_could_never_fail_is_an_error(step, problem):
    report = report_of(MAIL, f"refused {step}")
    assert not report.checks
    assert problem in report.files[0].diagnostics[0].message


def test_refusal_that_the_settings_rule_out_is_vacuous():
    (check,) = report_of(COUNTER, "refused P crashes").checks
    assert (check.met, [warning.kind for warning in check.warnings]) == (None, ["doubt"])


def test_check_cannot_start_after_a_failure():
    assert "it ends in a failure" in str(report_of(COUNTER, FAILS, "check c: from s expect holds\n", "c"))
