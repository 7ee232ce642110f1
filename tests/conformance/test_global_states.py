"""Validation of traces of global states that do not record which process acted."""

import json
from pathlib import Path
from typing import Any

import pytest

import dscheck
from dscheck.report.exports.itf import report_as_itf
from tests.support.fixtures.tiered_cases import default, tiered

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
    ("states", "outcome"),
    tiered(
        [
            ([state(0, 0), state(0, 1), state(0, 1, 1), state(1, 1, 1)], "accepted"),
            ([state(0, 0), state(0, 1, action="increase", who=1), state(0, 1, 1, action="tick")], "accepted"),
            ([state(0, 0), state(0, 1), state(0, 1), state(0, 1)], "accepted"),
            ([state(0, 0), state(0, 1), state(0, 1), state(1, 1)], "rejected"),
            ([state(0, 0), state(0, 1, action="increase", who=1), state(0, 1, action="increase", who=1)], "rejected"),
            default([state(0, 0), state(1, 1)], "rejected"),
            default([state(0, 0), state(0, 1, action="increase", who=0)], "rejected"),
            ([state(0, 0), state(0, 1, action="grow")], "unknown"),
            default([state(3, 0), state(4, 0)], "rejected"),
        ]
    ),
)
def test_any_process_may_have_acted(states: list[dict[str, Any]], outcome: str, tmp_path: Path) -> None:
    (tmp_path / "count.dsc").write_text(COUNT, "utf-8")
    (tmp_path / "run.itf.json").write_text(json.dumps({"vars": ["n", "time"], "states": states}), "utf-8")
    report = dscheck.verify(tmp_path / "run.itf.json", spec=tmp_path / "count.dsc")
    assert report.outcome == outcome


def test_network_fault_in_a_generated_run_is_accepted(tmp_path: Path) -> None:
    spec, run = tmp_path / "ping.dsc", tmp_path / "run.itf.json"
    spec.write_text(PING, "utf-8")
    run.write_text(report_as_itf(dscheck.check(spec)), "utf-8")
    assert dscheck.verify(run, spec=spec, check="lossy").ok
