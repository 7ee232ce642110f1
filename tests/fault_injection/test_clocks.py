"""The preloaded library shifts the wall clock and nothing else, and a program that it misses is noticed."""

import os
import shlex
import shutil
import signal
import subprocess
import sys
import time
from contextlib import ExitStack, closing
from functools import cache
from pathlib import Path

import pytest

from dscheck.base.diagnostics import UserError
from dscheck.fault_injection import clocks, preloading
from dscheck.fault_injection.clocks import NodeClock
from dscheck.host.executables import OTHER_PROCESSOR, PRIVILEGED, STATIC, obstacle_to_preloading
from tests.support.fixtures.run_files import needs_linux

pytestmark = needs_linux

PROGRAMS = Path(__file__).with_name("clock_programs")
OFFSET = 1000.75  # seconds; far more than a loaded machine delays a process
SHELL = "echo ready; exec sh"
ECHO = "echo ready; while read -r line; do echo done; done"
NOT_PASSED_ON = "is started without dscheck's library in LD_PRELOAD"
NOT_LOADED = "has not loaded dscheck's library"
BUILDS = {
    "c": "cc -pthread probe.c -lrt -o",
    "static": "cc -static -pthread probe.c -lrt -o",
    "starter": "cc starter.c -o",
    "go": "CGO_ENABLED=0 go build -buildmode=pie -o",
    "go-with-cgo": "CC=cc go build -ldflags=-linkmode=external -o",
    "static-go": "CGO_ENABLED=0 go build -o",
}


class Node:
    """A shell command under a clock, which prints `ready` and then answers its input."""

    def __init__(self, command: str, clock: NodeClock) -> None:
        self.clock = clock
        self.process = subprocess.Popen(
            ["/bin/sh", "-c", command],
            env=os.environ | clock.variables(),
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            start_new_session=True,
        )

    def lines_until(self, last: str) -> list[str]:
        lines = []
        while (line := self.process.stdout.readline()) != last + "\n":
            assert line, "the node has exited"
            lines.append(line.strip())
        return lines

    def ask(self, command: str = ":") -> list[str]:
        print(f"{command}; echo done", file=self.process.stdin, flush=True)
        return self.lines_until("done")

    def shift(self, seconds: float = OFFSET) -> None:
        self.clock.shift(seconds, [self.process.pid])

    def unshifted_program(self):
        return self.clock.unshifted_program([self.process.pid])

    def close(self) -> None:
        with self.process:
            os.killpg(self.process.pid, signal.SIGKILL)


@pytest.fixture
def start():
    with ExitStack() as cleanup:

        def start(command: str) -> Node:
            clock = cleanup.enter_context(closing(NodeClock()))
            node = cleanup.enter_context(closing(Node(command, clock)))
            node.lines_until("ready")
            return node

        yield start


@pytest.fixture(scope="module")
def built(tmp_path_factory):
    """Return the quoted path of a program of `BUILDS`, or skip the test."""
    folder = tmp_path_factory.mktemp("with space")

    @cache
    def built(name: str) -> str:
        is_go = "go" in name
        require("go" if is_go else "cc")
        program = shlex.quote(str(folder / name))
        command = f"{BUILDS[name]} {program} {'probe.go' if is_go else ''}"
        done = subprocess.run(command, shell=True, cwd=PROGRAMS, capture_output=True, text=True, check=False)
        if done.returncode != 0 and name == "static":
            pytest.skip("there is no static C library")
        assert done.returncode == 0, done.stderr
        return program

    return built


def require(program: str) -> None:
    if not shutil.which(program):
        pytest.skip(f"`{program}` is not installed")


def probe_command(language: str, built) -> str:
    if language in BUILDS:
        return built(language)
    interpreter, file, *tools = {
        "python": (sys.executable, "probe.py"),
        "node": ("node", "probe.js"),
        "java": ("java", "Probe.java", "javac"),
    }[language]
    for program in (interpreter, *tools):
        require(program)
    return shlex.join([interpreter, str(PROGRAMS / file)])


WITH_GO = [pytest.param(name, marks=pytest.mark.slow) for name in ("go", "go-with-cgo")]  # A first build takes long.


@pytest.mark.second_tier
@pytest.mark.parametrize("language", ["python", "c", "node", "java", *WITH_GO])
def test_wall_clock_shifts_and_waits_keep_their_length(language, start, built):
    node = start(f"exec {probe_command(language, built)}")
    for offset in (-OFFSET, OFFSET):  # Behind comes first, since an untranslated deadline then ends a wait early.
        node.shift(offset)
        before = time.time()
        measurements = [line.split() for line in node.ask()]
        after = time.time()
        assert {kind for kind, _, _ in measurements} == {"clock", "wait"}
        for kind, name, value in measurements:
            if kind == "clock":
                assert before - 2 < float(value) - offset < after + 1, name
            else:
                assert 0.04 < float(value) < OFFSET / 2, name
        assert node.clock.restore() > 0
        assert node.unshifted_program() is None


def test_rare_functions_read_the_shifted_clock(start):
    code = (
        "import ctypes; result = (ctypes.c_long * 32)()\n"
        "for name in ('ftime', 'ntp_gettime', 'ntp_gettimex'):\n"
        "    if getattr(ctypes.CDLL(None), name)(result) >= 0: print(result[0])"
    )
    node = start(SHELL)
    node.shift()
    readings = node.ask(shlex.join([sys.executable, "-S", "-c", code]))
    assert min(map(int, readings)) > time.time() + OFFSET / 2


def test_children_share_the_clock_and_its_count(start):
    node = start(SHELL)
    node.shift()
    assert int(node.ask("date +%s")[0]) > time.time() + OFFSET / 2
    assert node.clock.restore() > 0
    assert node.unshifted_program() is None
    assert int(node.ask("date +%s")[0]) <= time.time()
    node.shift()
    assert node.clock.restore() == 0


def test_other_nodes_keep_the_true_time(start):
    victim, other = start(SHELL), start(SHELL)
    victim.shift()
    assert int(other.ask("date +%s")[0]) <= time.time()


def unshifted(node: Node, command: str = ":"):
    node.shift()
    node.ask(command)
    node.clock.restore()
    return node.unshifted_program()


@pytest.mark.parametrize("prefix", ["env -i A=1", "env -u LD_PRELOAD", "env LD_PRELOAD="])
def test_node_that_drops_the_variable_is_noticed(prefix, start):
    assert unshifted(start(f"exec {prefix} /bin/sh -c '{ECHO}'")) == ("sh", NOT_PASSED_ON)


@pytest.mark.parametrize(
    ("command", "expected"),
    [
        ("env -i date", ("date", NOT_PASSED_ON)),
        ("(cd /bin; LD_PRELOAD= ./date)", ("date", NOT_PASSED_ON)),
        ('env -i LD_PRELOAD="$LD_PRELOAD" date', None),
        ("env -i no-such-program 2>&1", None),
        ("env -i PATH=/nowhere /bin/date", ("date", NOT_PASSED_ON)),
    ],
)
def test_short_lived_child(command, expected, start):
    assert unshifted(start(SHELL), command) == expected


def test_short_lived_child_with_an_obstacle_is_noticed(start, monkeypatch):
    monkeypatch.setattr(clocks, "obstacle_to_preloading", lambda file, _: STATIC if file.name == "date" else None)
    assert unshifted(start(SHELL), "date") == ("date", STATIC)


def test_program_is_found_as_execvp_finds_it(tmp_path):
    (tmp_path / "folder/server").mkdir(parents=True)
    for folder, mode in (("data", 0o644), ("bin", 0o755)):
        (tmp_path / folder).mkdir()
        (tmp_path / folder / "server").touch(mode)
    assert clocks._find_program("server", tmp_path, "folder:data:bin") == tmp_path / "bin/server"
    assert clocks._find_program("bin/server", tmp_path, "data") == tmp_path / "bin/server"


def test_child_outside_the_fault_does_not_matter(start):
    node = start(SHELL)
    assert unshifted(node, "env -i date")
    node.ask("env -i date")
    assert unshifted(node) is None


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "function",
    "execve execv execvp execvpe execl execlp execle posix_spawn posix_spawnp system popen".split(),  # noqa: SIM905
)
def test_each_way_to_start_a_child_works_and_is_recorded(function, start, built):
    node = start(SHELL)
    node.shift()
    assert node.ask(f"{built('starter')} {function}; echo $?") == ["0"]
    assert node.unshifted_program().reason == NOT_PASSED_ON


@pytest.mark.second_tier
@pytest.mark.parametrize("name", ["static", pytest.param("static-go", marks=pytest.mark.slow)])
def test_static_program_is_noticed(name, start, built):
    assert unshifted(start(f"date; exec {built(name)}")) == (name, STATIC)
    assert unshifted(start(SHELL), f"{built(name)} </dev/null") == (name, STATIC)


def test_process_that_cannot_map_the_file_is_noticed(start, monkeypatch):
    """A Go program whose vDSO cannot be substituted looks the same."""
    monkeypatch.setattr(clocks, "_LOADING_SECONDS", 0)
    node = start('mv "${LD_PRELOAD%% *}.state" "${LD_PRELOAD%% *}.moved"; exec sh -c "echo ready; exec sh"')
    assert unshifted(node) == ("sh", NOT_LOADED)


@pytest.mark.parametrize(("prefix", "is_noticed"), [("", False), ("env -i", True)])
def test_process_with_an_unreadable_memory_map(prefix, is_noticed, start, monkeypatch):
    def read_bytes(path, original=Path.read_bytes):
        if path.name in ("maps", "environ"):
            raise PermissionError
        return original(path)

    node = start(f"exec {prefix} /bin/sh -c '{ECHO}'")
    monkeypatch.setattr(Path, "read_bytes", read_bytes)
    monkeypatch.setattr(clocks, "_LOADING_SECONDS", 0)
    assert bool(unshifted(node)) == is_noticed


def test_process_that_exits_during_the_fault(start):
    node = start("exec env -i A=1 /bin/sh -c 'echo ready; read -r line'")
    node.shift()
    print(file=node.process.stdin, flush=True)
    os.waitid(os.P_PID, node.process.pid, os.WEXITED | os.WNOWAIT)
    assert node.unshifted_program() == ("sh", NOT_PASSED_ON)
    node.shift()
    assert node.unshifted_program() is None


def test_process_whose_start_was_not_recorded_is_noticed(start):
    node = start("exec env -i A=1 /bin/sh -c 'echo ready; read -r line'")
    node.clock.shift(OFFSET, [])
    assert node.unshifted_program() == ("sh", NOT_PASSED_ON)


@pytest.mark.parametrize("name", ["with space", "with:colon", "private"])
def test_unfit_temporary_folder_is_avoided(name, start, tmp_path, monkeypatch):
    folder = tmp_path / name
    folder.mkdir(0o700)
    monkeypatch.setattr("tempfile.tempdir", str(folder))
    assert unshifted(start(SHELL), "date") is None
    assert not list(folder.iterdir())


@pytest.mark.parametrize("name", ["a b", "absent"])
def test_no_fit_temporary_folder_is_an_error(name, tmp_path, monkeypatch):
    (tmp_path / "a b").mkdir()
    monkeypatch.setattr("tempfile.tempdir", str(tmp_path / name))
    monkeypatch.setattr(preloading, "_OTHER_TEMPORARY_FOLDERS", ())
    with pytest.raises(UserError):
        NodeClock()


def test_root_that_drops_its_privileges_keeps_the_clock(start):
    require("setpriv")
    drop = "setpriv --reuid 65534 --regid 65534 --clear-groups"
    if subprocess.run([*drop.split(), "true"], capture_output=True, check=False).returncode != 0:
        pytest.skip("only root can change its user")
    mask = os.umask(0o077)
    try:
        node = start(f"cd /; exec {drop} /bin/sh -c '{SHELL}'")
    finally:
        os.umask(mask)
    node.shift()
    assert int(node.ask("date +%s")[0]) > time.time() + OFFSET / 2
    assert node.unshifted_program() is None
    assert unshifted(node, "env -i date") == ("date", NOT_PASSED_ON)


def test_closing_deletes_the_files():
    with closing(NodeClock()) as clock:
        library = Path(clock.variables()["LD_PRELOAD"].split()[0])
        assert library.is_file()
    assert not library.parents[1].exists()


def test_obstacles_to_preloading(tmp_path, monkeypatch):
    library = preloading.library()
    shell = Path("/bin/sh").read_bytes()

    def obstacle(content: bytes, mode: int = 0o755):
        program = tmp_path / "program"
        program.write_bytes(content)
        program.chmod(mode)
        return obstacle_to_preloading(program, library)

    assert obstacle(shell) is None
    assert obstacle(b"#!/bin/sh\n") is None
    assert obstacle(b"") is None
    assert obstacle(shell[:4] + b"\1" + shell[5:]) == OTHER_PROCESSOR
    assert obstacle(library.read_bytes()) == STATIC  # Like a static program, it names no dynamic linker.
    assert obstacle(b"#! " + bytes(library) + b" -x\n") == STATIC
    assert obstacle(shell, 0o4755) is None
    monkeypatch.setattr(os, "getgid", lambda: -1)
    assert obstacle(shell, 0o2755) == PRIVILEGED
    monkeypatch.setattr(os, "getuid", lambda: -1)
    assert obstacle(shell, 0o4755) == PRIVILEGED
