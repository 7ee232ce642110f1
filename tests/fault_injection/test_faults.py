"""The faults of real runs, as their logs show them."""

import re
import shutil
import sys

import pytest

from dscheck.run_results.runs import RunOutcome
from tests.support.fixtures.manual import ROOT
from tests.support.fixtures.run_files import IDLE, NODE, WORKLOAD, log_of, needs_linux, one_run, text_of

pytestmark = [pytest.mark.second_tier, needs_linux]

KERNEL_LOCK = """\
import fcntl, time
file = open("../lock", "w")
print("ready")
while True:
    print("requests the lock")
    fcntl.flock(file, fcntl.LOCK_EX)
    print("takes the lock")
    time.sleep(0.02)
    print("releases the lock")
    fcntl.flock(file, fcntl.LOCK_UN)
    time.sleep(0.005)
"""


def test_only_victims_are_hit_and_one_at_a_time(tmp_path):
    nodes = dict.fromkeys("123", f"sleep 0.05; {NODE}")
    run = one_run(tmp_path, nodes=nodes, faults={"kinds": ["restart"], "count": 8, "victims": [2, 3]})
    lines = log_of(run)
    assert {fault.victim for fault in run.faults} == {"2", "3"}
    assert [lines[fault.line - 1] for fault in run.faults] == [f"[dscheck] killed node {f.victim}" for f in run.faults]
    steps = [line.split()[1] for line in lines if "killed" in line or "ready" in line]
    assert steps == ["ready"] * 3 + ["killed", "ready"] * 8


def test_trigger_hits_its_printer_and_is_drawn_among_the_events_seen(tmp_path):
    nodes = {"1": f"echo ready; {IDLE}", "2": "echo ready; while read -r line; do echo gets $line; done"}
    client = "while true; do echo 1 > ../2/stdin; sleep 0.02; done"
    faults = {"kinds": ["pause"], "count": 8, "gap": "500ms"}
    run = one_run(tmp_path, nodes=nodes, clients={"c": client}, progress="gets", faults=faults)
    assert run.verdict.outcome is RunOutcome.ACCEPTED
    assert {(fault.trigger, fault.victim) for fault in run.faults if fault.trigger} == {("gets", "2")}


def test_restart_ends_a_daemon_of_the_node(tmp_path):
    command = "kill -0 $(cat daemon) 2>&- && echo goes wrong; setsid sh -c 'sleep 600 & echo $! > daemon'"
    run = one_run(tmp_path, nodes={"1": f"{command}; {NODE}"}, faults={"kinds": ["restart"], "count": 2})
    assert run.verdict.outcome is RunOutcome.ACCEPTED, text_of(run)


def test_wrapper_that_stops_with_its_child_is_resumed(tmp_path):
    command = f"trap 'trap - CONT; kill -STOP $$' CONT; echo ready; {WORKLOAD}"
    run = one_run(tmp_path, nodes={"1": command}, progress="works", faults={"kinds": ["pause"], "gap": "300ms"})
    assert run.verdict.outcome is RunOutcome.ACCEPTED, text_of(run)


def test_tail_of_a_chain_gets_its_share_of_triggered_faults(tmp_path):
    relay = "echo ready; while read -r id; do echo gets $id; [ $NAME = 2 ] || echo $id > ../2/stdin; done"
    client = "while true; do echo 1 > ../1/stdin; sleep 0.02; done"
    faults = {"kinds": ["pause"], "count": 8, "gap": "200ms"}
    run = one_run(tmp_path, nodes=dict.fromkeys("12", relay), clients={"c": client}, progress="gets", faults=faults)
    assert sum(fault.victim == "2" for fault in run.faults) >= 2


def test_node_that_prints_started_gets_no_second_line(tmp_path):
    run = one_run(tmp_path, nodes={"1": f"echo node 1 starts up, v2; {NODE}"}, faults={"kinds": ["restart"]})
    assert [line for line in log_of(run) if "starts up" in line] == ["[1] node 1 starts up, v2"] * 2


def test_down_precedes_the_next_holder_and_lines_belong_to_their_process(tmp_path):
    (tmp_path / "lock.py").write_text(KERNEL_LOCK, "utf-8")
    rules = (ROOT / "specs/rules/lock_rules.dsc").read_text("utf-8")
    run = one_run(
        tmp_path,
        re.sub(r'"node \{node\} ', '"', rules),
        verify="--rules rules.dsc",
        nodes=dict.fromkeys("abc", f"{sys.executable} $HERE/lock.py"),
        rest="1s",
        patience="10s",
        faults={"kinds": ["restart"], "count": 8, "after": ["enters"], "gap": "200ms"},
    )
    assert run.verdict.outcome is RunOutcome.ACCEPTED, text_of(run)
    assert any(fault.trigger for fault in run.faults)


def test_unfinished_line_of_a_victim_precedes_down(tmp_path):
    command = f"echo ready; printf works; touch printed; {IDLE}"
    client = f"until [ -e ../1/printed ]; do sleep 0.01; done; {WORKLOAD}"
    keys = {"nodes": {"1": command}, "clients": {"c": client}, "progress": "works"}
    lines = log_of(one_run(tmp_path, **keys, faults={"kinds": ["kill"]}))
    assert lines.index("[1] works") < lines.index("[dscheck] killed node 1")


def test_own_commands_begin_and_end_each_fault(tmp_path):
    commands = {"cut": ["echo cut $NAME >> $HERE/calls", "echo heal $NAME >> $HERE/calls"]}
    one_run(tmp_path, faults={"kinds": ["cut"], "commands": commands, "count": 2})
    assert (tmp_path / "calls").read_text("utf-8").splitlines() == ["cut 1", "heal 1"] * 2


@pytest.mark.skipif(not shutil.which("node"), reason="needs Node.js")
def test_burst_of_node_js_is_complete(tmp_path):
    script = "console.log('works'); setTimeout(() => { for (let i = 0; i < 20000; i++) console.log('line', i); "
    script += "console.log('ready') }, 3000); setInterval(() => {}, 1000)"
    run = one_run(tmp_path, nodes={"1": f'node -e "{script}"'}, faults={"count": 0})
    assert run.verdict.outcome is RunOutcome.ACCEPTED
    assert sum(line.startswith("[1] line") for line in log_of(run)) == 20000


@pytest.mark.second_tier
def test_violation_during_the_command_of_a_fault_is_not_before_it(tmp_path):
    node = f"echo works; echo ready; read line; echo goes wrong; touch done; {IDLE}"
    begin = "echo > stdin; until [ -e done ]; do sleep 0.005; done"
    run = one_run(tmp_path, nodes={"1": node}, faults={"kinds": ["wipe"], "commands": {"wipe": [begin, "true"]}})
    assert (run.verdict.outcome, run.verdict.faults_before) == (RunOutcome.FAILED, 1)


@pytest.mark.second_tier
def test_exit_before_the_first_fault_is_not_blamed_on_a_fault(tmp_path):
    run = one_run(tmp_path, nodes={"1": "echo ready; exit 1"}, progress="works")
    assert (run.verdict.outcome, run.verdict.faults_before) == (RunOutcome.FAILED, 0)
