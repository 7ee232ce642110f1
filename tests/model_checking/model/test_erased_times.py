"""`timed = false` beside clocks: each comparison of times goes both ways, and what that would hide is refused."""

import pytest

from dscheck.base.diagnostics import SpecError
from dscheck.base.options import CheckOptions
from dscheck.model_checking.pipeline import check_text
from tests.support.oracles.unreduced_search import systems

SPEC = """protocol Stamps
message Ask(at: time), Answer(at: time)
process Client:
    clock monotonic drift 0.1
    var late = false
    var sent: time? = none
    timer wait
    on start:
        sent = now
        start wait until now + 10
        send Ask(now) to Server
    on Answer(at):
        late = now - at > 100
    on timeout wait:
        pass
{member}
process Server:
    on Ask(at):
        send Answer(at) to Client
network:
    delay 0..1
{rest}
"""


def spec(rest, member=""):
    return SPEC.format(member=member and f"    {member}", rest=rest)


@pytest.mark.second_tier
def test_a_comparison_goes_both_ways_only_without_time():
    checks = "check timed: expect holds\ncheck untimed: timed = false expect violates prompt"
    live = "eventually ends: not running(Client.wait)\ncheck live: timed = false, only = ends expect holds"
    report = check_text(spec(f"invariant prompt: not Client.late\n{checks}\n{live}"), CheckOptions())
    assert [result.met for result in report.checks] == [True] * 3


WAITS = "action retry when now - sent < 5:\n        late = false"


@pytest.mark.parametrize(
    ("rest", "member"),
    [
        ("invariant p: Client.sent <= Client.now", ""),
        ("reachable p: Client.sent < Client.now", ""),
        ("final: Client.late", WAITS),
        ("eventually p: Client.late\nfinal: true", f"fair {WAITS}"),
        ("invariant p: enabled(Client.retry)\nfinal: true", WAITS),
    ],
    ids=["an invariant", "a goal", "a deadlock", "fairness", "enabled"],
)
def test_a_free_comparison_never_decides(rest, member):
    with pytest.raises(SpecError, match="DS0513"):
        systems(spec(f"{rest}\ncheck c: timed = false expect holds", member))
