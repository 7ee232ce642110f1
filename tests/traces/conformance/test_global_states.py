"""Validation of traces of global states that do not record which process acted."""

import json
from pathlib import Path
from typing import Any

import pytest

import dscheck
from dscheck.report.exports.itf import report_as_itf

COUNT = """protocol Count
process Node[2]:
    var n: 0..5 = 0
    action increase when n < 5:
        n += 1
process Clock:
    var time: 0..5 = 0
    action tick when time < 5:
        time += 1
check all: expect holds
"""
PING = """protocol Ping
message Ping
process Client:
    on start:
        send Ping to Server
process Server:
    var got: bool = false
    on Ping:
        got = true
final: Server.got
check lossy: network.loss = 1 expect deadlock
"""


def state(first: int, second: int, time: int = 0, action: str = "", **picked: int) -> dict[str, Any]:
    metadata = {"mbt::actionTaken": action, "mbt::nondetPicks": picked} if action else {}
    return {"n": {"#map": [[0, first], [1, second]]}, "time": time, **metadata}


@pytest.mark.parametrize(
    ("states", "reason"),
    [
        ([state(0, 0), state(0, 1), state(0, 1, 1), state(1, 1, 1)], ""),
        ([state(0, 0), state(0, 1, action="increase", who=1), state(0, 1, 1, action="tick")], ""),
        ([state(0, 0), state(0, 1), state(0, 1), state(0, 1)], ""),
        ([state(0, 0), state(0, 1), state(0, 1), state(1, 1)], "system event 2: no step"),
        ([state(0, 0), state(0, 1, action="increase", who=1), state(0, 1, action="increase", who=1)], "where 1 is"),
        ([state(0, 0), state(1, 1)], "Node[1].n is 0, where 1 is recorded"),
        ([state(0, 0), state(0, 1, action="increase", who=0)], "`increase` is enabled, but"),
        ([state(0, 0), state(0, 1, action="grow")], "No event names a step of Count (increase, tick)"),
        ([state(3, 0), state(4, 0)], "no run of Count starts with the header's initial values"),
    ],
)
def test_any_process_may_have_acted(states: list[dict[str, Any]], reason: str, tmp_path: Path) -> None:
    (tmp_path / "count.dsc").write_text(COUNT, "utf-8")
    (tmp_path / "run.itf.json").write_text(json.dumps({"vars": ["n", "time"], "states": states}), "utf-8")
    report = dscheck.verify(tmp_path / "run.itf.json", spec=tmp_path / "count.dsc")
    assert report.ok == (not reason)
    assert reason in report.traces[0].findings[-1].reason


def test_network_fault_in_a_generated_run_is_accepted(tmp_path: Path) -> None:
    spec, run = tmp_path / "ping.dsc", tmp_path / "run.itf.json"
    spec.write_text(PING, "utf-8")
    run.write_text(report_as_itf(dscheck.check(spec)), "utf-8")
    assert dscheck.verify(run, spec=spec, check="lossy").ok
