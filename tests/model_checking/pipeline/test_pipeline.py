"""End-to-end behaviour of overrides without effect, expected failures and deadlocks."""

import pytest

import dscheck

LOCAL = "protocol P\nconst N = 2 in 1..3\nprocess A[N]:\n    var x: 0..1 = 0\n    action go:\n        x += 1\n"


def test_unused_override_is_reported() -> None:
    report = dscheck.check_text(f"{LOCAL}check a: N = 2 expect violates range\n", constants={"N": 3})
    messages = [diagnostic.message for diagnostic in report.files[0].diagnostics]
    assert "--set N has no effect: every check sets `N` itself" in messages
    assert report.ok


@pytest.mark.parametrize("value", [9, "abc"])
def test_unused_override_is_still_validated(value: int | str) -> None:
    report = dscheck.check_text(f"{LOCAL}check a: N = 2 expect violates range\n", constants={"N": value})
    assert report.exit_code() == 2


def test_failures_can_be_expected_by_name() -> None:
    assert dscheck.check_text(f"{LOCAL}check a: expect violates range in 2 steps\n").ok
    assert not dscheck.check_text(f"{LOCAL}check a: expect violates division\n").ok


def test_a_deadlock_names_the_handler_that_does_not_take_the_message() -> None:
    spec = (
        "protocol P\nmessage M\nprocess Q:\n    var x: 0..1 = 0\n    on start:\n        send M to self\n"
        "    on M when x == 1:\n        x = 0\ncheck a: expect deadlock in 0 steps\n"
    )
    report = dscheck.check_text(spec)
    assert report.ok
    reasons = [reason.text for reason in report.checks[0].counterexamples[0].why]
    assert "Q on M from Q needs x == 1: x = 0" in reasons


def test_limits_are_numbers() -> None:
    with pytest.raises(ValueError, match="max_states"):
        dscheck.check_text(LOCAL, max_states=-1)
