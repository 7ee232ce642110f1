"""A spec that is accepted with another meaning than its author's keeps its verdict, but the report says so."""

import pytest

from dscheck.base.options import CheckOptions
from dscheck.model_checking.pipeline import check_text
from dscheck.report.text.as_text import report_as_text


def result_of(text):
    (result,) = check_text(f"protocol P\n{text}\n", CheckOptions()).files[0].checks
    assert result.met
    return result


@pytest.mark.parametrize("percent", [95, pytest.param(100, marks=pytest.mark.second_tier)])
@pytest.mark.parametrize(
    "members",
    [
        "timer t = PERCENT / 100 * 50 + 1; on start: start t",
        "timer t = LEASE; on start: start t",
        "timer t; def arm(): start t for LEASE; on start: arm()",
        "timer t; on start: start t for WAITS[0]",
        "timer t; def lease() = LEASE; on start: start t for lease()",
        "timer t; clock physical; on start: start t until now + WAITS[0]",
        "timer t; clock physical; on start: start t until now + LEASE",
    ],
)
def test_a_rounded_duration_without_units_is_an_assumption(members, percent):
    constants = f"const PERCENT = {percent}\nconst LEASE = PERCENT / 100 * 50 + 1\nconst WAITS = [LEASE]\n"
    process = f"process A:; {members}; on timeout t: assert 3 / 2 > 0".replace("; ", "\n    ")
    result = result_of(f"{constants}{process}\ncheck c: expect holds")
    rounded = [text for text in result.assumptions if "rounded" in text]
    assert rounded == ["`PERCENT / 100` is rounded down to 0"] * (percent == 95)


@pytest.mark.parametrize(("sent", "warning"), [(0, "this handler of Ask never runs"), (2, "A never handles Ask")])
def test_a_message_is_called_unhandled_only_if_no_handler_runs(sent, warning):
    result = result_of(f"""message Ask(n: 0..2)
process A:
    on start: send Ask({sent}) to A
    on Ask(n) when n == 0: pass
    on Ask(n) when n == 1: pass
check c: deadlock = false expect holds""")
    assert {one.text for one in result.warnings if "Ask" in one.text} == {warning}


TICK = "fair action tick: odd = not odd"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("actions", "is_named"),
    [
        (["action sweep: dirty = false"], True),
        (["action sweep: dirty = false", TICK], True),
        (["action sweep when not odd: dirty = false", TICK], False),
        (["action sweep when odd: dirty = false"], False),
        (["action sweep: dirty = true"], False),
        ([TICK], False),
    ],
)
def test_an_expected_liveness_violation_names_the_actions_that_fairness_would_force(actions, is_named):
    process = "\n    ".join(["process A:", "var dirty: bool = true", "var odd: bool = false", *actions])
    checks = "check one: expect violates clean\ncheck two: expect violates clean"
    text = f"protocol P\n{process}\neventually clean: not A.dirty\n{checks}\n"
    report = check_text(text, CheckOptions(is_brief=True))
    assert report.exit_code() == 0
    assert report.files[0].checks[0].counterexamples[0].unfair_actions == ("sweep",) * is_named
    assert ("not fair: sweep" in report_as_text(report)) is is_named
