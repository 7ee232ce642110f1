"""Signals reach all descendants of a command, and their lines carry its name."""

import os
import shlex
import socket
import subprocess
import sys
from types import SimpleNamespace

import pytest

from dscheck.fault_injection.messages import RunEnded
from dscheck.run_results.runs import RunOutcome
from tests.support.fixtures.run_files import IDLE, WORKLOAD, log_of, needs_linux, one_run, text_of
from tests.support.fixtures.tiered_cases import only_first

pytestmark = needs_linux

BUSY = WORKLOAD.replace("0.02", "0.005")


@pytest.mark.parametrize(
    "launch",
    only_first([f"setsid sh -c '({BUSY}) &'", f"setsid sh -c '{BUSY}' & true", f"timeout 600 sh -c '{BUSY}' & true"]),
    ids=["daemon", "own session", "own group"],
)
def test_pause_stops_every_descendant(tmp_path, launch):
    faults = {"kinds": ["pause"], "length": "100ms"}
    keys = {"nodes": {"1": f"{launch}; echo ready; {IDLE}"}, "progress": "works", "rest": "1us"}
    run = one_run(tmp_path, **keys, faults=faults)
    lines = log_of(run)
    assert run.verdict.outcome is RunOutcome.ACCEPTED, text_of(run)
    assert lines.index("[dscheck] pause of 1 ends") == lines.index("[dscheck] pause of 1 begins") + 1
    assert {line for line in lines if "works" in line} == {"[1] works"}


FIRST_THREAD_ENDS = """
import _thread, ctypes, os, time
def work():
    while open("/proc/self/stat").read().rpartition(")")[2][1] != "Z":
        time.sleep(0.005)
    print("ready")
    while True:
        os.write(1, b"works\\n")
        time.sleep(0.005)
_thread.start_new_thread(work, ())
ctypes.CDLL(None).pthread_exit(None)
"""


@pytest.mark.second_tier
def test_process_whose_first_thread_has_ended_is_paused_and_resumed(tmp_path):
    command = f"setsid {shlex.join([sys.executable, '-S', '-c', FIRST_THREAD_ENDS])} & {IDLE}"
    faults = {"kinds": ["pause"], "length": "100ms"}
    run = one_run(tmp_path, nodes={"1": command}, progress="works", rest="1us", faults=faults)
    lines = log_of(run)
    assert run.verdict.outcome is RunOutcome.ACCEPTED, text_of(run)
    assert lines.index("[dscheck] pause of 1 ends") == lines.index("[dscheck] pause of 1 begins") + 1


@pytest.mark.second_tier
def test_process_whose_first_thread_has_ended_still_holds_its_port():
    from dscheck.host import linux

    command = (sys.executable, "-uS", "-c", FIRST_THREAD_ENDS)
    with (
        socket.create_server(("127.0.0.1", 0)) as server,
        subprocess.Popen(command, stdout=subprocess.PIPE, pass_fds=[server.fileno()]) as child,
    ):
        try:
            assert child.stdout.readline() == b"ready\n"
            assert linux.command_line(child.pid) == command
            assert linux.holders_of_port(server.getsockname()[1], os.getpid(), [child.pid]) != []
        finally:
            child.kill()


def test_fault_that_may_not_signal_its_victim_is_an_error(monkeypatch):
    from dscheck.fault_injection.processes.cluster import Cluster
    from dscheck.fault_injection.processes.sessions import Session

    def refuse(*_):
        raise PermissionError

    monkeypatch.setattr(os, "kill", refuse)
    session = object.__new__(Session)
    session.processes, session.stop = lambda: [SimpleNamespace(id=os.getpid())], lambda: None
    cluster = SimpleNamespace(running={"1": session}, log=SimpleNamespace(now=lambda: 0), _read=lambda: None)
    cluster.resources = []
    with pytest.raises(RunEnded) as ended:
        Cluster._stop(cluster, "1")
    assert ended.value.verdict.outcome is RunOutcome.INVALID
