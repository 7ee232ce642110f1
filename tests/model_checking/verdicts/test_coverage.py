"""Vacuity warnings for deferring branches and for fault budgets."""

import pytest

from dscheck.base.options import CheckOptions
from dscheck.model_checking.pipeline import check_text
from tests.support.fixtures.tiered_cases import one_healthy

SPEC = """protocol P
message Job
process Client[2]:
    on start:
        send Job to Server
process Server:
    var ready: bool = false
    var done: 0..2 = 0
    action boot when not ready:
        ready = true
    on Job:
        {guard}
        done = min(done + 1, 2)
final: true
{faults}
"""
NO_CRASHES = "faults:\n" + "".join(
    f"    {fault} up to 0 of {process}\n" for fault in ("crash", "recover") for process in ("Client", "Server")
)
IDLE = "process Idle:\n    var idle: bool = true\n"


def warnings(guard="pass", faults=""):
    report = check_text(SPEC.format(guard=guard.replace("\n", "\n        "), faults=faults), CheckOptions())
    assert report.ok or report.checks[0].doubt
    return [warning.text for warning in report.files[0].checks[0].warnings]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("guard", "count"),
    [
        ("if not ready:\n    defer", 0),
        ("if ready:\n    pass\nelse:\n    defer", 0),
        ("if not ready:\n    if done == 0:\n        defer", 0),
        ("if done == 2:\n    defer", 1),
    ],
)
def test_a_deferring_branch_is_covered_if_it_is_taken(guard, count):
    assert len(warnings(guard)) == count


@pytest.mark.parametrize(
    ("faults", "unused"),
    one_healthy(
        [
            ("network:\n    cut up to 1 of Client", ["network.cut"]),
            ("network:\n    heal", ["network.heal"]),
            ("network:\n    duplicate up to 1\n    capacity 1 drop", ["network.duplicate"]),
            ("faults:\n    crash up to 1 of Client\n    recover up to 1 of Server", ["faults.recover.Server"]),
            ("faults:\n    torn", ["faults.torn"]),
            (
                f"{NO_CRASHES}check c: faults.crash.Client = 1, faults.recover.Server = 1 expect holds",
                ["faults.recover.Server"],
            ),
            (f"{NO_CRASHES}check c: faults.crash.Client = 1, faults.recover.Client = 1 expect holds", []),
            (
                "faults:\n    down up to 0 of Server\ncheck c: faults.crash.Server = 1 expect holds",
                ["faults.crash.Server"],
            ),
            ("faults:\n    total up to 0\ncheck c: network.loss = 1 expect holds", ["network.loss"]),
            ("faults:\n    crash up to 0 of Server\ncheck c: faults.torn = true expect holds", ["faults.torn"]),
            ("faults:\n    crash up to 1 of Server\ncheck c: faults.total = 0 expect holds", []),
            (f"{IDLE}faults:\n    torn\n    crash up to 1 of Idle", ["faults.torn"]),
            (f"{IDLE}network:\n    reset\nfaults:\n    crash up to 1 of Idle", ["network.reset"]),
            ("faults:\n    torn\n    crash up to 1 of Client", []),
            ("network:\n    reset\nfaults:\n    crash up to 1 of Client", []),
            ("network:\n    cut up to 1\n    heal\n    loss up to 1\n    duplicate up to 1", []),
            ("faults:\n    down up to 1 of Server\ncheck reliable: faults.crash = 0 expect holds", []),
        ],
        healthy=[],
    ),
)
def test_a_budget_that_cannot_be_used_is_reported(faults, unused):
    assert [text.split()[0] for text in warnings(faults=faults)] == unused


def test_a_loss_budget_needs_messages():
    text = "protocol P\nprocess A:\n    action idle:\n        pass\nnetwork:\n    loss up to 1\nfinal: true\n"
    (warning,) = check_text(text, CheckOptions()).files[0].checks[0].warnings
    assert warning.text == "network.loss is never used: no message is ever in flight"
