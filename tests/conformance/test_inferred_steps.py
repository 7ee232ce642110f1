"""A rejection shows what the search inferred before the refused event."""

from pathlib import Path

import pytest

import dscheck

SPECS = Path(__file__).parents[2] / "specs"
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
        ["unlogged `enter`", "q = node 2"],
        "q = node 1",
    ),
    "enabling step is logged": (
        "lamport_mutex",
        ASKS + FIRST + "0 does leave; " + SECOND + "0 does enter",
        ["only if `inside`"],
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
        ["the send of Release to node 2 is missing"],
        "another order",
    ),
}


STAGES = """protocol Stages
message Note
process A:
    var stage: 0..3 = 0
    action first when stage == 0:
        stage = 1
        send Note to B
    action second when stage == 1:
        stage = 2
        send Note to B
    action third when stage == 2: stage = 3
    action look when stage == 3: pass
    action end when stage == 1: pass
process B:
    on Note: pass
"""


def rejection(folder, spec, log, **constants):
    (folder / "run.log").write_text(log.replace("; ", "\n") + "\n", "utf-8")
    (folder / "steps.dsc").write_text(RULES, "utf-8")
    report = dscheck.verify(folder / "run.log", spec, rules=folder / "steps.dsc", constants=constants, order="total")
    (finding,) = (one for one in report.traces[0].findings if one.outcome == "rejected")
    return finding


@pytest.mark.second_tier
@pytest.mark.parametrize(("spec", "log", "present", "absent"), CASES.values(), ids=CASES)
def test_rejection_names_its_cause(spec, log, present, absent, tmp_path):
    finding = rejection(tmp_path, SPECS / f"{spec}.dsc", log, N=3)
    assert [text for text in present if text not in finding.reason] == []
    assert absent not in finding.reason


@pytest.mark.parametrize(
    ("between", "role"), [("", "sets `stage`"), ("A does look; ", "sets `stage` before an unlogged step")]
)
def test_send_changed_a_variable_last_unless_a_hidden_step_follows(between, role, tmp_path):
    (tmp_path / "stages.dsc").write_text(STAGES, "utf-8")
    log = f"A sends Note to B; B got Note from A; A sends Note to B; {between}A does end"
    finding = rejection(tmp_path, tmp_path / "stages.dsc", log)
    assert [one.role for one in finding.core if one.place.line == 3] == [role]
    assert "was read as" not in finding.reason  # `first` has withheld nothing.
