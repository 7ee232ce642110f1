"""Random runs report each kind of safety violation that they meet, and never prove anything."""

import pytest

from dscheck.base.options import CheckOptions, RandomRuns
from dscheck.model_checking.pipeline import check_text

COUNTER = "protocol P\nprocess A:\n    var x: 0..2 = 0\n    action go when x < 2:\n        x += 1\nfinal: true\n"
CASES = {
    "no violation": ("invariant i: A.x < 3", None),
    "a bound": ("bound few: fired(go) <= 1", False),
    "a failure": ("invariant i: 2 / (2 - A.x) > 0", False),
    "a witness is no violation": ("reachable r: A.x == 2\ncheck c: expect violates r", False),
    "a length without a run": ("invariant i: A.x < 3\ncheck c: expect violates i in 2 steps", None),
}


@pytest.mark.parametrize(("claims", "met"), CASES.values(), ids=CASES)
def test_verdict_of_random_runs(claims, met):
    options = CheckOptions(at_random=RandomRuns(steps=20, depth=5, seed=1), verdicts_only=True)
    (result,) = check_text(f"{COUNTER}{claims}\n", options).checks
    assert result.met is met
