"""A rejection shows what the search inferred before the refused event."""

from pathlib import Path

import pytest

import dscheck

SPECS = Path(__file__).parents[3] / "specs"
RULES = """event out = "{node} sends {m} to {q}" as "kind=send message={m} peer={q}"
event got = "{node} got {m} from {q}" as "kind=recv message={m} peer={q}"
optional event step = "{node} does {a}" as "action={a}"
"""
ASKS = "0 sends Request to 1; 0 sends Request to 2; "
FIRST = "1 got Request from 0; 1 sends Ack to 0; 0 got Ack from 1; "
SECOND = "2 got Request from 0; 2 sends Ack to 0; 0 got Ack from 2; "
ENTERS = ASKS + FIRST + SECOND + "0 does enter; "

# A spec, a log, the texts that the reason contains, and one that it does not.
CASES = {
    "unlogged step lacks a reply": (
        "lamport_mutex",
        ASKS + FIRST + "0 sends Release to 1; 0 sends Release to 2; " + SECOND,
        ["unlogged `enter`", "q = Node[2]"],
        "q = Node[1]",
    ),
    "enabling step is logged": (
        "lamport_mutex",
        ASKS + FIRST + "0 does leave; " + SECOND + "0 does enter",
        ["`leave` needs inside"],
        "unlogged",
    ),
    "reply from inside": (
        "ricart_agrawala",
        ENTERS.replace("Ack", "Reply")
        + "1 sends Request to 0; 1 sends Request to 2; 0 got Request from 1; 0 sends Reply to 1; 0 does leave",
        [":13 was read as `leave`", "`on Request`", "mode = inside"],
        "unlogged",
    ),
    "skipped release": (
        "lamport_mutex",
        ENTERS + "0 sends Release to 1; " + ENTERS + "0 sends Release to 1; 0 sends Release to 2",
        ["no earlier event sends Release to Node[2]"],
        "another order",
    ),
}


@pytest.mark.parametrize(("spec", "log", "present", "absent"), CASES.values(), ids=CASES)
def test_rejection_names_its_cause(spec, log, present, absent, tmp_path):
    (tmp_path / "run.log").write_text(log.replace("; ", "\n") + "\n", "utf-8")
    (tmp_path / "steps.dsc").write_text(RULES, "utf-8")
    report = dscheck.verify(
        tmp_path / "run.log", SPECS / f"{spec}.dsc", rules=tmp_path / "steps.dsc", constants={"N": 3}, order="total"
    )
    (finding,) = (one for one in report.traces[0].findings if one.outcome == "rejected")
    assert [text for text in present if text not in finding.reason] == []
    assert absent not in finding.reason
