"""A key of a header is a misspelt setting, or the user's own."""

import json

import pytest

import dscheck
from tests.support.fixtures.tiered_cases import default, tiered

EVENTS = [{"node": "a", "kind": "send", "msg": "m"}, {"node": "b", "kind": "recv", "msg": "m"}]
OWN = [("release", "1.4"), ("release", 14), ("workflow", "ci"), ("checksum", "9f"), ("session_id", 7), ("lock", "db")]
OWN += [("block", 3), ("notes", ["flaky"]), ("initiator", "cron"), ("content", "x"), ("formatter", "json")]
OWN += [("mode", "fast")]
MISSPELT = [("leese", "5s"), ("laese", 5), ("lease_ms", 5), ("leaseMs", 5), ("klock", {"skew": 1}), ("node", ["a"])]
MISSPELT += [("ordering", "total"), ("sendsOnly", True), ("delivry", ["fifo"]), ("isolaton", "causal")]
MISSPELT += [
    ("deliv", ["fifo"]),
    ("modle", "atomic_commit.dsc"),
    ("clocks", 5),
    ("skw", 5),
    ("initial", {}),
    ("checks", 1),
]
MISSPELT += [("constant", {}), ("mode", "register")]
OWN_CASES = tiered([default(*OWN[0]), *OWN[1:]])


@pytest.mark.parametrize(("key", "value"), [*OWN_CASES, *MISSPELT])
def test_only_a_misspelt_setting_prevents_an_acceptance(tmp_path, key, value):
    path = tmp_path / "run.jsonl"
    path.write_text("\n".join(map(json.dumps, [{"format": "dscheck-trace/1", key: value}, *EVENTS])))
    assert dscheck.verify(path).ok == ((key, value) in OWN)
