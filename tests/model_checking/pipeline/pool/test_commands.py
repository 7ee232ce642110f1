"""Commands with several workers report what one worker does, and leave no process behind."""

import json
import os
import signal
import subprocess
import sys
import time
from contextlib import contextmanager, suppress
from pathlib import Path

import pytest

from dscheck.host.cores import usable_cores
from tests.support.fixtures.pool import turns, without_measurements

pytestmark = [
    pytest.mark.second_tier,
    pytest.mark.skipif(sys.platform != "linux" or usable_cores() < 2, reason="needs Linux and two cores"),
]
SPECS = Path(__file__).parents[4] / "specs"
COMMAND = [sys.executable, "-m", "dscheck"]
PATIENCE = 60


@pytest.mark.parametrize(
    "words",
    [
        ["check", ".", SPECS / "cristian.dsc", SPECS / "lost_update.dsc"],
        ["sweep", f"{SPECS}/centralized_lock.dsc::two"],
        ["sweep", f"{SPECS}/heartbeat.dsc::enough", "--bisect", "TIMEOUT=218..224"],
    ],
    ids=["folder", "faults", "bisection"],
)
def test_two_workers_report_the_same_as_one(words, tmp_path):
    (tmp_path / "wrong.dsc").write_text("protocol Wrong\n\nprocess P[2]:\n    var a: bool = 3\n")
    (tmp_path / "turns.dsc").write_text(turns(3, 1, 2))
    reports = []
    for workers in "12":
        command = [*COMMAND, *words, "--format", "json", "--workers", workers]
        ran = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
        reports.append((ran.returncode, without_measurements(ran.stdout)))
    assert reports[0] == reports[1]


def status_of(process):
    """Return the fields of /proc/PID/stat from the state on, or those of a zombie."""
    with suppress(OSError):
        return Path(f"/proc/{process}/stat").read_text().rpartition(")")[2].split()
    return ["Z", "0"]


def wait_until(condition):
    deadline = time.monotonic() + PATIENCE
    while not (result := condition()):
        assert time.monotonic() < deadline
        time.sleep(0.02)
    return result


def busy_workers(parent):
    """Return the two children of a process, once each has searched for some time."""
    statuses = {int(name.name): status_of(name.name) for name in Path("/proc").glob("[0-9]*")}
    ticks = os.sysconf("SC_CLK_TCK") // 2
    busy = [child for child, status in statuses.items() if int(status[1]) == parent and int(status[11]) > ticks]
    return busy if len(busy) == 2 else None


@contextmanager
def two_endless_checks(folder):
    """Yield a command whose first check has finished, whose next two are running, and whose last one waits."""
    (folder / "turns.dsc").write_text(turns(1, 12, 12, 2))
    (folder / "with_a_second_file.dsc").write_text(turns(1))  # Otherwise the command would itself run a check.
    words = [*COMMAND, "check", folder, "--workers", "2", "--reduce", "none", "--format", "json"]
    with subprocess.Popen(words, stdout=subprocess.PIPE, text=True, start_new_session=True) as command:
        try:
            workers = wait_until(lambda: busy_workers(command.pid))
            yield command, workers
            wait_until(lambda: all(status_of(worker)[0] == "Z" for worker in workers))
        finally:
            with suppress(ProcessLookupError):
                os.killpg(command.pid, signal.SIGKILL)


def checks_of(command):
    return json.loads(command.communicate(timeout=PATIENCE)[0])["files"][0]["checks"]


@pytest.mark.parametrize(("send", "number"), [(os.killpg, signal.SIGINT), (os.kill, signal.SIGTERM)])
def test_an_interrupt_keeps_finished_and_partial_results(send, number, tmp_path):
    with two_endless_checks(tmp_path) as (command, _):
        send(command.pid, number)
        checks = checks_of(command)
    assert command.returncode == 130
    assert [check["outcome"] for check in checks] == ["holds", "unknown", "unknown", "unknown"]
    assert [check["states"] > 0 for check in checks] == [True, True, True, False]


def test_killed_workers_fail_only_their_checks(tmp_path):
    with two_endless_checks(tmp_path) as (command, workers):
        os.kill(workers[0], signal.SIGKILL)
        os.kill(workers[1], signal.SIGTERM)
        checks = checks_of(command)
    assert command.returncode == 3
    assert [check["outcome"] for check in checks] == ["holds", "unknown", "unknown", "holds"]


def test_workers_die_with_their_parent(tmp_path):
    with two_endless_checks(tmp_path) as (command, _):
        command.kill()
    assert command.returncode == -signal.SIGKILL


@pytest.mark.slow
@pytest.mark.parametrize("megabytes", [200, 1_100])
def test_checks_that_fill_the_memory_are_unknown(megabytes, tmp_path):
    (tmp_path / "turns.dsc").write_text(turns(12, 12, 1))
    limits = ["--max-memory", f"{megabytes}M", "--store", "plain", "--reduce", "none", "--search", "bfs"]
    command = subprocess.Popen([*COMMAND, "check", tmp_path, *limits, "--format", "json"], stdout=subprocess.PIPE)
    checks = json.loads(command.communicate()[0])["files"][0]["checks"]
    assert [check["outcome"] for check in checks] == ["unknown", "unknown", "holds"]
    assert all(check["peak_memory_bytes"] > megabytes * 10**6 // 2 for check in checks[:2])
