"""Partitions and simultaneous runs. Their fixed ports exist only in private networks."""

import sys

import pytest

from dscheck.run_results.runs import RunOutcome
from tests.support.fixtures.run_files import (
    NODE,
    log_of,
    needs_linux,
    one_run,
    perform,
    require_namespaces,
    text_of,
    write_run_file,
)

pytestmark = [pytest.mark.second_tier, needs_linux]

# Each process sends the time to nodes 1 to 3, over UDP and over lasting TCP connections.
PEER = """\
import os, socket, threading, time
name = os.environ["NAME"]
def say(text): print(text + "\\n", end="")
def start(target, *arguments): threading.Thread(target=target, args=arguments).start()
def receive_udp():
    while True: say(f"udp from {udp.recv(16).decode()}")
def receive_tcp(connection):
    while data := connection.recv(1): say(f"tcp from {data.decode()}")
def accept():
    while True: start(receive_tcp, listener.accept()[0])
def send(port):
    connection = socket.socket()
    while connection.connect_ex(("127.0.0.1", port)):
        connection = socket.socket()
        time.sleep(0.05)
    open(f"../connected-{name}-{port}", "w").close()
    while True:
        udp.sendto(name.encode(), ("127.0.0.1", port))
        connection.send(name.encode())
        time.sleep(0.05)
udp = socket.socket(type=socket.SOCK_DGRAM)
if name != "c":
    udp.bind(("127.0.0.1", 5000 + int(name)))
    listener = socket.create_server(udp.getsockname())
    start(receive_udp)
    start(accept)
for node in {"1", "2", "3"} - {name}: start(send, 5000 + int(node))
while sum(file.startswith("connected") for file in os.listdir("..")) < 6: time.sleep(0.05)
say("ready, and works")
threading.Event().wait()
"""


def peers(folder) -> dict:
    (folder / "peer.py").write_text(PEER, "utf-8")
    command = f"{sys.executable} $HERE/peer.py"
    return {"nodes": dict.fromkeys("123", command), "clients": {"c": command}, "progress": "udp from c"}


def test_partition_separates_a_node_from_the_others_but_not_from_clients(tmp_path):
    require_namespaces(for_partitions=True)
    keys = peers(tmp_path)
    faults = {"kinds": ["partition"], "victims": [1], "length": "6s", "gap": "2s", "after": []}
    run = one_run(tmp_path, **keys, faults=faults)
    assert run.verdict.outcome is RunOutcome.ACCEPTED, text_of(run)
    lines = log_of(run)
    begin, end = (lines.index(f"[dscheck] partition of 1 {word}") for word in ("begins", "ends"))
    second_half = set(lines[(begin + end) // 2 : end])  # The first may show what was in flight.
    links = ("1c", "2c", "3c", "23", "32")
    assert second_half == {f"[{to}] {protocol} from {source}" for to, source in links for protocol in ("udp", "tcp")}
    assert {"[1] udp from 2", "[3] udp from 1"} <= set(lines[end:])


def test_partition_of_nodes_without_sockets_is_no_pass(tmp_path):
    require_namespaces(for_partitions=True)
    file = write_run_file(tmp_path, nodes={"1": NODE, "2": NODE}, faults={"kinds": ["partition"]})
    assert perform(file, tmp_path / "runs").outcome is RunOutcome.UNKNOWN


def test_simultaneous_runs_bind_the_same_port(tmp_path):
    require_namespaces()
    program = f"""\
import os, socket, time
listener = socket.create_server(("127.0.0.1", 5001))
open(f"{tmp_path}/bound-{{os.environ['SEED']}}", "w").close()
while not all(os.path.exists(f"{tmp_path}/bound-{{seed}}") for seed in (1, 2)): time.sleep(0.02)
print("works")
print("ready")
input()
"""
    (tmp_path / "node.py").write_text(program, "utf-8")
    file = write_run_file(tmp_path, nodes={"1": f"{sys.executable} $HERE/node.py"}, faults={"kinds": ["pause"]})
    series = perform(file, tmp_path / "runs", runs=2, jobs=2)
    assert [run.verdict.outcome for run in series.runs] == [RunOutcome.ACCEPTED] * 2


def test_failure_abandons_the_other_runs(tmp_path):
    require_namespaces()
    file = write_run_file(tmp_path, nodes={"1": f"[ $SEED = 1 ] && sleep 600; echo goes wrong; {NODE}"}, patience="1h")
    series = perform(file, tmp_path / "runs", runs=5, jobs=2)
    assert ([run.seed for run in series.runs], series.outcome) == ([2], RunOutcome.FAILED)
