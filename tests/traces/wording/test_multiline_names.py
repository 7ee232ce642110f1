"""A line break in a recorded name does not begin a line of the report."""

import pytest

import dscheck

NAME = "b\n::error::x"
HEADER = {"format": "dscheck-trace/1", "order": "total"}
TRACES = {
    "node": [{"node": node, "lock": "jobs", "hold": True} for node in ("a", NAME)],
    "lock": [{"node": node, "lock": NAME, "hold": True} for node in "ab"],
    "leader": [{"node": node, "role": "leader", "term": 1} for node in ("a", NAME)],
    "group": [{"node": node, "role": "leader", "term": 1, "group": group} for node in "ab" for group in (NAME, "g")],
    "message": [{"node": "a", "kind": "recv", "msg": NAME}, {"node": "b", "kind": "send", "msg": NAME}],
    "key": [
        {"node": "a", "kind": "invoke", "f": "write", "key": NAME, "value": 1},
        {"node": "a", "kind": "ok", "f": "write", "key": NAME, "value": 1},
        {"node": "b", "kind": "invoke", "f": "read", "key": NAME},
        {"node": "b", "kind": "ok", "f": "read", "key": NAME, "value": NAME},
    ],
}


@pytest.mark.parametrize("field", TRACES)
def test_a_name_stays_on_its_line(field):
    report = dscheck.verify([HEADER, *TRACES[field]])
    assert report.outcome == "rejected"
    assert "::error::x" in str(report)
    assert not [line for line in str(report).splitlines() if line.lstrip().startswith("::")]


@pytest.mark.second_tier
@pytest.mark.parametrize("field", ["node", "lock"])
def test_a_line_break_is_shown_as_a_symbol(field):
    (finding,) = dscheck.verify([HEADER, *TRACES[field]]).traces[0].answered
    assert "b\N{SYMBOL FOR LINE FEED}::error::x" in finding.reason
