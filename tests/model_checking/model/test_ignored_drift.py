"""A clock that drifts but has no offset shows real time, so the absence of a run proves nothing."""

import pytest

from dscheck.base.options import CheckOptions
from dscheck.model_checking.pipeline import check_text

pytestmark = pytest.mark.second_tier

SPEC = """
protocol Drifting
process Node:
    clock physical drift 0.1
    var since: time = 0
    var early: bool = false
    var done: bool = false
    timer wake = 100
    on start:
        since = now
        start wake
    on timeout wake:
        done = true
        early = now < since + 50
final: true
"""


@pytest.mark.parametrize("expectation", ["holds", "violates goal"])
@pytest.mark.parametrize(
    ("claim", "outcome"), [("reachable goal: Node.early", "unknown"), ("invariant goal: not Node.done", "violated")]
)
def test_only_a_counterexample_decides(claim, outcome, expectation):
    report = check_text(f"{SPEC}{claim}\ncheck c: expect {expectation}\n", CheckOptions())
    assert report.checks[0].outcome == outcome
