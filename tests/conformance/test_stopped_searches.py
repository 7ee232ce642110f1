"""A limit stops the search for a matching execution, and a violation that no line can repair stops a run."""

import json

import pytest

import dscheck
from dscheck.base.limits import OutOfTime
from dscheck.conformance.checker import conforms
from dscheck.fault_injection.messages import VerifyRequest
from dscheck.traces.logs.readers import json_lines
from dscheck.traces.logs.syntax.read_options import ReadOptions
from dscheck.verification.inputs.limits import VerificationLimits
from tests.support.fixtures.conformance_inputs import systems_of
from tests.support.fixtures.scripted_runs import ScriptedRun

# With `turn` hidden, the search tries a trillion settings for one that enables `open`.
SAFE = """
protocol Safe
process Lock:
    var wheels: map[0..11, 0..9] = {at: 0 for at in 0..11}
    action turn(at in 0..11):
        wheels[at] = (wheels[at] + 1) % 10
    action knock:
        pass
    action open when wheels[0] > 9:
        pass
check all: expect holds
"""
RECORDS = [{"node": "Lock", "action": action} for action in ("knock", "knock", "open")]


@pytest.mark.second_tier
def test_search_beyond_its_effort_names_its_furthest_line():
    (trace,) = json_lines.read_records(RECORDS, "run", ReadOptions())
    finding = conforms(trace, systems_of(SAFE)[0], hidden=["turn"], effort=50)
    assert finding.outcome == "unknown"
    assert "up to run:2, but not yet run:3" in finding.reason


@pytest.mark.second_tier
def test_search_beyond_its_timeout_names_its_furthest_line(tmp_path, monkeypatch):
    monkeypatch.setattr("dscheck.verification.deciding.program_logs.EFFORT", 10**9)
    (tmp_path / "safe.dsc").write_text(SAFE, "utf-8")
    (tmp_path / "run.jsonl").write_text("".join(json.dumps(record) + "\n" for record in RECORDS), "utf-8")
    dscheck.verify(tmp_path / "run.jsonl", tmp_path / "safe.dsc")  # The imports must not use up the time.
    report = dscheck.verify(tmp_path / "run.jsonl", tmp_path / "safe.dsc", "conformance", hidden="turn", timeout=2)
    (finding,) = report.traces[0].answered
    assert finding.kind == "timeout"
    assert "run.jsonl:2, but not yet" in finding.reason


def test_second_interrupt_keeps_the_furthest_line():
    first, second = OutOfTime(), OutOfTime()
    first.add_note("up to run:2")
    second.__context__ = first
    assert "up to run:2" in VerificationLimits(1, None).finding("conformance", second).reason


@pytest.mark.second_tier
def test_timeout_of_a_simulation_reaches_the_search(tmp_path):
    async def main(node):
        node.action("open")

    (tmp_path / "safe.dsc").write_text(SAFE, "utf-8")
    with pytest.raises(dscheck.SimulationUnknown, match="timeout expired while a run was compared"):
        dscheck.assert_explored(lambda world: world.node("Lock", main), tmp_path / "safe.dsc", hidden="turn", timeout=1)


PINGS = """
protocol Pings
message Ping(n: 0..9)
process Node[2]:
    var n: 0..9 = 0
    action ping:
        n += 1
        send Ping(n) to others
    action rest:
        pass
    on Ping(k):
        pass
invariant few: forall p in Node: p.n < 3
"""
STEPS = """
event pings = "pings" as "action=ping"
optional event sends = "sends {n} to {q}" as "kind=send message=Ping peer={q} args.n={n}"
optional event gets = "gets {n} from {q}" as "kind=recv message=Ping peer={q} args.n={n}"
event rests = "rests" as "action=rest"
"""
FIRST = ["0 0 pings", "0 0 sends 1 to 1", "0 1 gets 1 from 0"]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("lines", "ends"),
    [
        (["1 0 pings", "1 0 sends 2 to 1", "3 1 rests"], False),
        (["1 0 pings", "1 0 sends 7 to 1", "3 1 rests"], True),
        (["1 0 pings", "1 0 sends 2 to 1", "2 0 pings", "2 0 sends 3 to 1", "4 1 rests"], True),
        (["1 0 pings", "1 0 rests", "3 1 rests"], False),  # The send may yet be logged.
        (["1 0 rests", "1 1 gets 2 from 0"], False),  # So may a send that was just made.
    ],
)
def test_run_ends_at_a_violation_that_no_line_can_repair(lines, ends, tmp_path):
    (tmp_path / "pings.dsc").write_text(PINGS, "utf-8")
    run = ScriptedRun(tmp_path, STEPS, verify="--rules rules.dsc --spec pings.dsc")
    run.add(*FIRST, *lines)
    assert bool(run.verify(VerifyRequest(is_ongoing=True)).violations) == ends
