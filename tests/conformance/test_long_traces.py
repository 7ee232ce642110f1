"""A violation at the start of a trace is found at any length. Long files take other paths through the readers."""

import json

import pytest

import dscheck
from tests.support.fixtures.conformance_specs import FREE

# The first steps of each trace, as node, action and a number. Node[0] then enters and leaves for ever.
STARTS = {
    "ts": [(0, "enter", 10), (1, "enter", 20), (1, "leave", 30), (0, "leave", 40)],
    "seq": [(0, "enter", 1), (0, "leave", 3), (0, "enter", 2), (0, "leave", 4)],
}


@pytest.mark.second_tier
@pytest.mark.parametrize("length", [6, 52_000])
@pytest.mark.parametrize("field", STARTS)
def test_violation_that_only_one_field_shows_is_rejected_at_any_length(field, length, tmp_path):
    stride = STARTS[field][0][2]
    padding = [(0, ("enter", "leave")[at % 2], stride * (at + 1)) for at in range(4, length)]
    records = ({"node": f"Node[{node}]", "action": action, field: at} for node, action, at in STARTS[field] + padding)
    (tmp_path / "run.jsonl").write_text("".join(json.dumps(record) + "\n" for record in records))
    (tmp_path / "free.dsc").write_text(FREE)
    options = {"skew": 1} if field == "ts" else {}
    report = dscheck.verify(tmp_path / "run.jsonl", tmp_path / "free.dsc", "conformance", **options)
    assert report.outcome == "rejected", str(report)
