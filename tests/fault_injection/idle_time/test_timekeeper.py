"""The clock of a run jumps only while all its threads sleep, and each wait ends at its deadline."""

import json
import os
import shlex
import shutil
import socket
import subprocess
import sys
from collections.abc import Sequence
from functools import cache
from pathlib import Path
from typing import NamedTuple

import pytest

from dscheck.fault_injection.messages import Finished
from dscheck.fault_injection.preloading import worker_variables
from dscheck.host.executables import is_go
from dscheck.run_results.runs import RunOutcome, RunVerdict
from tests.support.fixtures.run_files import config_of, needs_linux, require_idle_time
from tests.support.fixtures.tiered_cases import only_first

pytestmark = needs_linux

PROGRAMS = Path(__file__).with_name("programs")
PYTHON = shlex.quote(sys.executable)
WAIT = 1000  # seconds, as in the programs
LOAD = 100  # seconds; far more than a loaded machine delays a process
ROUNDING = 0.002  # Node.js and Java count milliseconds.
BUILDS = {
    "c": "cc -pthread waits.c -lrt -o {}",
    "fortified": "cc -O2 -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2 -pthread waits.c -lrt -o {}",
    "static": "cc -static -pthread waits.c -lrt -o {}",
    "go": "CGO_ENABLED=0 go build -buildmode=pie -o {} waits.go",
    "go-with-cgo": "CC=cc go build -ldflags=-linkmode=external -o {} waits.go",
    "static-go": "CGO_ENABLED=0 go build -o {} waits.go",
}
INTERPRETED = {
    "python": f"{PYTHON} waits.py",
    "node": "node waits.js",
    "java": "java -XX:-UsePerfData -XX:+UseSerialGC -XX:TieredStopAtLevel=1 Waits.java",
}
UNLOADED = "is linked statically, or was started without LD_PRELOAD"
TIMER = "has armed a timer of the kernel"


class Outcome(NamedTuple):
    code: int
    lines: list[str]
    skipped: float
    obstacle: str

    def durations(self) -> dict[str, list[float]]:
        assert (self.code, bool(self.lines)) == (0, True)
        return {name: list(map(float, values)) for name, *values in map(str.split, self.lines)}


def kept(*commands: str, launcher: Sequence[str] = ()) -> list[Outcome]:
    """Run the commands one after another, under one timekeeper. It does not watch the `launcher`."""
    require_idle_time()
    done = subprocess.run(
        [*launcher, sys.executable, "keep.py", *commands],
        cwd=PROGRAMS,
        env=os.environ | worker_variables(),
        stdout=subprocess.PIPE,
        timeout=WAIT / 2,
        check=True,
    )
    return [Outcome(*fields) for fields in json.loads(done.stdout)]


@pytest.fixture(scope="module")
def command_of(tmp_path_factory):
    """Return the command of a program in `BUILDS` or `INTERPRETED`, or skip the test."""
    folder = tmp_path_factory.mktemp("built")

    @cache
    def command_of(name: str) -> str:
        tool = {"python": sys.executable, "node": "node", "java": "javac"}.get(name, "go" if "go" in name else "cc")
        if not shutil.which(tool):
            pytest.skip(f"`{tool}` is not installed")
        if name in INTERPRETED:
            return INTERPRETED[name]
        program = shlex.quote(str(folder / name))
        done = subprocess.run(BUILDS[name].format(program), shell=True, cwd=PROGRAMS, capture_output=True, check=False)
        if done.returncode and name == "static":
            pytest.skip("there is no static C library")
        assert done.returncode == 0, done.stderr
        return program

    return command_of


def tiered(mark, *values):
    return [pytest.param(*(value if isinstance(value, tuple) else [value]), marks=mark) for value in values]


@pytest.mark.second_tier
@pytest.mark.parametrize("rounds", [300, *tiered(pytest.mark.slow, 30_000)])
def test_work_never_looks_slower(rounds):
    (outcome,) = kept(f"{PYTHON} work.py {rounds}")
    assert {name: seconds for name, (seconds,) in outcome.durations().items() if seconds > WAIT / 2} == {}


@pytest.mark.parametrize(
    "language",
    ["python", *tiered(pytest.mark.second_tier, "c", "fortified", "node"), *tiered(pytest.mark.slow, "java")],
)
def test_each_wait_ends_at_its_deadline(language, command_of):
    (outcome,) = kept(command_of(language))
    for name, by_both_clocks in outcome.durations().items():
        assert all(WAIT - ROUNDING <= seconds < WAIT + LOAD for seconds in by_both_clocks), name


# A first build with -buildmode=pie compiles the standard library again.
@pytest.mark.parametrize("build", [*tiered(pytest.mark.second_tier, "go-with-cgo"), *tiered(pytest.mark.slow, "go")])
def test_each_wait_of_go_ends_at_its_deadline(build, command_of):
    assert is_go(Path(*shlex.split(command_of(build))))
    assert not is_go(Path(sys.executable))
    (outcome,) = kept(command_of(build))
    durations = outcome.durations()
    assert durations.pop("work")[0] < LOAD
    assert durations.keys() == {"sleep", "context", "socket", "child", "pause"}
    for name, by_both_clocks in durations.items():
        assert all(WAIT - ROUNDING <= seconds < WAIT + LOAD for seconds in by_both_clocks), name


@pytest.mark.second_tier
def test_pause_interrupts_the_same_waits_as_in_true_time():
    code = """
import ctypes, os, select, subprocess
libc, poller = ctypes.CDLL(None), select.epoll()
for name, call in [
    ("epoll", lambda: libc.epoll_wait(poller.fileno(), bytes(12), 1, 1000_000)),
    ("poll", lambda: libc.poll(None, 0, 1000_000)),
]:
    with subprocess.Popen("sleep 500; kill -STOP $PPID; sleep 2000; kill -CONT $PPID", shell=True):
        print(name, call())
print("unpaused", libc.epoll_wait(poller.fileno(), bytes(12), 1, 1000_000))
"""
    (outcome,) = kept(f"{PYTHON} -c {shlex.quote(code)}")
    assert outcome.durations() == {"epoll": [-1], "poll": [0], "unpaused": [0]}


UNSEEN_TIMERS = {
    "timerfd": """
import ctypes, os
libc = ctypes.CDLL("libc.so.6")  # This bypasses a preloaded library.
timer = libc.timerfd_create(time.CLOCK_MONOTONIC, 0)
libc.timerfd_settime(timer, 0, (ctypes.c_long * 4)(0, 0, 0, 300_000_000), None)
os.read(timer, 8)
""",
    "cork": """
import socket
server = socket.create_server(("127.0.0.1", 0))
client = socket.create_connection(server.getsockname())
client.send(b"x", socket.MSG_MORE)
server.accept()[0].recv(1)
""",
    "dropped segment": """
import socket, threading
server = socket.create_server(("127.0.0.1", 0))
client = socket.create_connection(server.getsockname())
connection = server.accept()[0]
connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 16384)
threading.Thread(target=client.sendall, args=[bytes(100_000)]).start()
connection.makefile("rb").read(100_000)
""",
}


@pytest.mark.parametrize("name", only_first(UNSEEN_TIMERS))
def test_clock_waits_for_a_timer_that_the_library_has_not_seen(name):
    code = f"import time; start = time.monotonic(){UNSEEN_TIMERS[name]}print('wait', time.monotonic() - start)"
    outcome, afterwards = kept(f"sleep {WAIT} > /dev/null & {PYTHON} -c {shlex.quote(code)}; kill $!", f"sleep {WAIT}")
    assert outcome.durations()["wait"][0] < LOAD
    assert afterwards.skipped > WAIT - LOAD


@pytest.mark.second_tier
def test_data_for_which_the_peer_has_no_room_does_not_hold_the_clock():
    code = """
import contextlib, socket, time
server = socket.create_server(("127.0.0.1", 0))
client = socket.create_connection(server.getsockname(), timeout=1000)
with contextlib.suppress(TimeoutError):
    client.sendall(bytes(100 << 20))
"""
    (outcome,) = kept(f"{PYTHON} -c {shlex.quote(code)}")
    assert outcome.skipped > WAIT - LOAD


@pytest.mark.second_tier
def test_paused_sleeper_neither_stops_the_clock_nor_wakes_early():
    script = """
    date +%s; (sleep {sleep}; date +%s) & sleeper=$!
    sleep 1; all="$sleeper $(cat /proc/$sleeper/task/$sleeper/children)"
    kill -STOP $all; sleep 2000; kill -CONT $all; wait $sleeper
    """
    short, long = kept(script.format(sleep=1000), script.format(sleep=3000))
    assert 2000 <= int(short.lines[1]) - int(short.lines[0]) < 2000 + LOAD
    assert 3000 <= int(long.lines[1]) - int(long.lines[0]) < 3000 + LOAD


@pytest.mark.parametrize(
    ("program", "way", "obstacle"),
    [
        ("c", "setitimer", TIMER),
        *tiered(
            pytest.mark.second_tier,
            ("c", "sigtimedwait", "waits with a timeout"),
            ("c", "stdio", "waits with a socket timeout"),
            ("c", "alarm", TIMER),
            ("c", "timer", TIMER),
            ("c", "timerfd", TIMER),
            ("c", "sigurg", "uses the signal SIGURG"),
            ("static", "sleep", UNLOADED),
        ),
        *tiered(
            pytest.mark.slow,
            ("go", "raw", "waits with a timeout"),
            ("go", "ignore", "ignores the signal SIGURG"),
            ("static-go", "sleep", UNLOADED),
        ),
    ],
)
def test_wait_that_cannot_be_shortened_keeps_the_run_in_true_time(program, way, obstacle, command_of):
    beside_sleeper = f"sleep {WAIT} > /dev/null & {command_of(program)} {way}; kill $!"
    outcome, afterwards = kept(beside_sleeper, f"sleep {WAIT}")
    ((seconds, _),) = outcome.durations().values()
    assert 0.29 < seconds < LOAD
    assert outcome.skipped < 0.1
    assert f"`{program}` {obstacle}" in outcome.obstacle
    assert afterwards.skipped > WAIT - LOAD


def test_program_without_the_library_keeps_the_run_in_true_time(tmp_path):
    """The shell waits without a timeout, and has had the library before its `exec`."""
    fifo = shlex.quote(str(tmp_path / "fifo"))
    shell = f"sleep 1; exec env -i /bin/sh -c 'echo > {fifo}; read line < {fifo}'"
    true_clock = "cut -d ' ' -f 1 /proc/uptime"
    (outcome,) = kept(f"mkfifo {fifo}; ({shell}) & read line < {fifo}; {true_clock}; sleep 0.2; {true_clock}; kill $!")
    assert float(outcome.lines[1]) - float(outcome.lines[0]) > 0.18
    assert outcome.obstacle == f"`sh` {UNLOADED}"


@pytest.mark.parametrize(
    ("has_died", "skipped", "expected"),
    [(True, 5, RunOutcome.UNKNOWN), (True, 0, RunOutcome.ACCEPTED), (False, 5, RunOutcome.ACCEPTED)],
)
def test_death_of_the_timekeeper_after_a_jump_withdraws_the_verdict(tmp_path, monkeypatch, has_died, skipped, expected):
    from dscheck.fault_injection.worker import skipping  # It needs Linux.

    near, far = socket.socketpair()

    def connect_without_forking(keeper):
        keeper._connection, keeper._file = near, skipping.run_clock.ClockFile()

    monkeypatch.setattr(skipping.Timekeeper, "__init__", connect_without_forking)
    monkeypatch.setattr(skipping.run_clock, "skipped_seconds", lambda: skipped)
    time = skipping.Skipping(config_of(tmp_path))
    time.config, time._timekeeper = config_of(tmp_path, skip_idle_time=True), skipping.Timekeeper()
    with near, far:
        if has_died:
            far.close()
        assert time.annotated(Finished(RunVerdict(RunOutcome.ACCEPTED)), None).verdict.outcome is expected


@pytest.mark.second_tier
def test_dropped_connection_request_is_repeated_in_time():
    code = """
import socket, threading, time
server = socket.create_server(("127.0.0.1", 0), backlog=0)
first = socket.create_connection(server.getsockname())
threading.Timer(0.1, server.accept).start()
start = time.monotonic()
socket.create_connection(server.getsockname(), timeout=1000)
print("connect", time.monotonic() - start)
"""
    (outcome,) = kept(f"{PYTHON} -c {shlex.quote(code)}")
    assert outcome.durations()["connect"][0] < LOAD


@pytest.mark.may_skip
@pytest.mark.second_tier
def test_wait_for_a_file_system_in_user_space_is_not_idle(tmp_path):
    launcher = ["unshare", "-Urm", sys.executable, str(PROGRAMS / "slow_folder.py"), str(tmp_path)]
    if not shutil.which("unshare") or subprocess.run([*launcher, "true"], capture_output=True, check=False).returncode:
        pytest.skip("FUSE is not available")
    missing = shlex.quote(str(tmp_path / "missing"))
    (outcome,) = kept(f"sleep {WAIT} > /dev/null & test -e {missing}; kill $!", launcher=launcher)
    assert outcome.skipped < 0.1
    assert "FUSE" in outcome.obstacle
