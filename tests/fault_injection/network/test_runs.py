"""Whole runs, whose verdicts depend on the state of their network."""

import sys
from datetime import datetime
from pathlib import Path

import pytest

from dscheck.run_results.runs import RunOutcome
from tests.support.fixtures.run_files import WORKLOAD, needs_linux, one_run, require_namespaces

pytestmark = [pytest.mark.second_tier, needs_linux]


def program(folder: Path, text: str) -> str:
    require_namespaces(for_partitions=True)
    (folder / "node.py").write_text(text, "utf-8")
    return f"{sys.executable} $HERE/node.py"


def test_two_nodes_on_one_port_explain_a_rejection(tmp_path):
    text = "import socket; end = socket.create_server(('127.0.0.1', 5001)); print('ready; goes wrong'); input()"
    run = one_run(tmp_path, nodes=dict.fromkeys("12", program(tmp_path, text)), faults={"kinds": ["delay"]})
    assert run.verdict.outcome is RunOutcome.INVALID
    assert "5001" in run.verdict.problem


def test_rejection_after_a_flood_of_datagrams_is_unknown(tmp_path):
    text = """\
import socket
end = socket.socket(type=socket.SOCK_DGRAM)
end.bind(("127.0.0.1", 5001))
for _ in range(30_000): end.sendto(b"x", ("127.0.0.1", 5001))
print("ready; goes wrong")
input()
"""
    run = one_run(tmp_path, nodes={"1": program(tmp_path, text)}, faults={"kinds": ["delay"]})
    assert run.verdict.outcome is RunOutcome.UNKNOWN
    assert "datagrams" in run.verdict.problem


def test_clients_outlive_the_delayed_packets(tmp_path):
    text = """\
import os, socket, time
own, other = (5001, 5002) if os.environ["NAME"] == "1" else (5002, 5001)
end = socket.socket(type=socket.SOCK_DGRAM)
end.bind(("127.0.0.1", own))
print("ready, and works")
while not time.sleep(0.005): end.sendto(b"x", ("127.0.0.1", other))
"""
    command = program(tmp_path, text)
    keys = {"services": {"s": command}, "nodes": {"1": command}, "clients": {"c": WORKLOAD}, "progress": "works"}
    faults = {"kinds": ["delay"], "length": "1s", "after": []}
    run = one_run(tmp_path, **keys, faults=faults)
    lines = (line.split(" ", 1) for line in Path(run.log).read_text("utf-8").splitlines())
    times = {text: datetime.fromisoformat(time) for time, text in lines}
    waited = times["[dscheck] the workload ends"] - times["[dscheck] delay of 1 ends"]
    assert waited.total_seconds() > run.faults[0].seconds / 4
