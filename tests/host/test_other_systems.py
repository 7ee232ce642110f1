"""The branches of the operating-system layer for other systems, with their system calls mocked."""

import errno
import sys
import tempfile
from pathlib import Path
from types import SimpleNamespace

import pytest

from dscheck.host import files, memory, terminal
from dscheck.host.interpreter import deep_recursion
from dscheck.runtime.loading import load_last_used


@pytest.mark.parametrize("platform", ["darwin", "win32"])
def test_psutil_measures_the_same_memory(monkeypatch, platform):
    psutil = pytest.importorskip("psutil")
    resident, physical = memory.resident_bytes(), memory.physical_bytes()
    monkeypatch.setattr(sys, "platform", platform)
    assert memory.resident_bytes() == pytest.approx(resident, rel=0.1)
    assert 0 < memory.resident_bytes_without_files() < 1.1 * resident
    assert memory.physical_bytes() == physical == psutil.virtual_memory().total


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux reads /proc")
def test_without_proc_freed_memory_is_not_counted(monkeypatch, tmp_path):
    monkeypatch.setattr(memory, "Path", lambda _: tmp_path / "missing")
    monkeypatch.setattr(memory, "peak_resident_bytes", lambda: 10**12)
    objects = [object() for _ in range(100_000)]
    before = memory.resident_bytes()
    objects.clear()
    assert memory.resident_bytes() < before < memory.physical_bytes()


def test_commands_on_windows(monkeypatch):
    monkeypatch.setattr(sys, "platform", "win32")
    assert terminal.shell_command([r"specs\a.dsc", "N=3", "it's $x", "a,b"]) == r"specs\a.dsc N=3 'it''s $x' 'a,b'"
    assert terminal.split_command(r'"C:\Program Files\cc.exe" -IC:\x') == [r"C:\Program Files\cc.exe", r"-IC:\x"]


def test_windows_expands_only_file_patterns(monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    for name in ("a.dsc", "b.dsc", ".hidden"):
        Path(name).touch()
    monkeypatch.setattr(sys, "platform", "win32")
    monkeypatch.setattr(sys, "argv", ["dscheck", "*.dsc", ".*", "*.log"])
    assert terminal.command_line_arguments() == ["a.dsc", "b.dsc", ".*", "*.log"]


def test_a_read_only_system_is_not_an_error(monkeypatch, tmp_path):
    (tmp_path / "file").touch()
    monkeypatch.setenv("DSCHECK_CACHE", str(tmp_path / "file"))
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path / "missing"))
    assert load_last_used() is None


def test_the_last_thread_to_leave_restores_the_recursion_limit():
    original = sys.getrecursionlimit()
    first = deep_recursion(original + 100)
    first.__enter__()
    with deep_recursion(original + 100):
        first.__exit__(None, None, None)
        assert sys.getrecursionlimit() == original + 100
    assert sys.getrecursionlimit() == original


@pytest.mark.parametrize(("problem", "calls"), [(None, ["full"]), (errno.ENOTSUP, ["full", "plain"])])
def test_macos_flushes_the_cache_of_the_drive(monkeypatch, problem, calls):
    made = []

    def control(_descriptor, command):
        made.append(command)
        if problem:
            raise OSError(problem, "not supported")

    monkeypatch.setattr(sys, "platform", "darwin")
    monkeypatch.setitem(sys.modules, "fcntl", SimpleNamespace(fcntl=control, F_FULLFSYNC="full"))
    monkeypatch.setattr("os.fsync", lambda _: made.append("plain"))
    files.sync_file(3)
    assert made == calls
