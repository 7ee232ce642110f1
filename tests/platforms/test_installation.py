"""End-to-end tests of an installed dscheck, for every platform.

They need only pytest and the installed package, so that they also run against a wheel and under Wine:
`pytest tests/platforms`.
"""

import json
import os
import subprocess
import sys
from http.client import HTTPConnection
from pathlib import Path
from urllib.parse import urlsplit

import pytest

from dscheck.host.files import file_lock

pytestmark = [pytest.mark.slow, pytest.mark.in_ci]

TRACES = Path(__file__).resolve().parents[2] / "traces"
COUNTERS = """\
protocol Counters "(TOP + 1) ** 4 states, größer als 票"

const TOP = 2 in 1..100

process Counter[4] ordered:
    var count: 0..127 = 0

    action increment when count < TOP:
        count += 1

invariant bounded: forall c in Counter: c.count <= TOP
"""
SEARCH = ("check", "counters.dsc", "--engine", "native", "--reduce", "none", "--workers", "2")


@pytest.fixture(autouse=True)
def _in_a_folder_outside_the_code_page(tmp_path, monkeypatch):
    folder = tmp_path / "größe 票"
    folder.mkdir()
    (folder / "counters.dsc").write_text(COUNTERS, "utf-8", newline="\r\n")
    monkeypatch.chdir(folder)
    monkeypatch.setenv("PYTHONIOENCODING", "cp1252")


def run(*arguments, module="dscheck", exit_code=0, stdin=b""):
    command = [sys.executable, "-m", module, *map(str, arguments)]
    result = subprocess.run(command, input=stdin, capture_output=True, check=False, timeout=600)
    assert result.returncode == exit_code, (result.stdout + result.stderr).decode("cp1252", "replace")
    return result.stdout


def test_doctor():
    assert b"a check may use" in run("doctor")


def test_the_manual_is_installed():
    assert run("docs", "quick-reference").startswith(b"# Quick reference\n")


def test_an_example_is_proved_from_its_certificate():
    assert b"two_phase_commit.proofs.json" in run("examples", "two_phase_commit")
    run("check", "two_phase_commit.dsc", "counters.dsc", "--workers", "2")


def test_documents_are_utf8_with_unix_line_endings():
    assert run("format", "-", stdin=COUNTERS.encode()) == COUNTERS.encode()
    Path("größe 票.dsc").write_text(COUNTERS.replace("<= TOP", "< TOP"), "utf-8")
    assert "größe 票" in run("check", "größe 票.dsc", "--format", "html", exit_code=1).decode("utf-8")


def test_a_report_replaces_an_existing_file():
    Path("report.json").write_bytes(b"old")
    run("check", "*.dsc" if os.name == "nt" else "counters.dsc", "--format", "json", "-o", "report.json")
    assert json.loads(Path("report.json").read_bytes())["files"]


def test_verify():
    run("verify", TRACES / "register.jsonl", "--timeout", "300")
    run("verify", "-", stdin=(TRACES / "register_stale.jsonl").read_bytes(), exit_code=1)


def test_explore_in_the_terminal():
    assert b"count = 1" in run("explore", "counters.dsc", "--text", stdin=b"1\r\nquit\r\n")


def test_explore_serves_its_page_and_keeps_its_port():
    arguments = ["explore", "counters.dsc", "--no-browser"]
    pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
    with subprocess.Popen([sys.executable, "-m", "dscheck", *arguments], **pipes) as server:
        try:
            url = urlsplit(server.stdout.readline().decode())
            connection = HTTPConnection("127.0.0.1", url.port, timeout=120)
            connection.request("GET", url.path)
            assert b"<html" in connection.getresponse().read()
            run(*arguments, "--port", url.port, exit_code=2)
        finally:
            server.kill()


@pytest.mark.parametrize("store", ["plain", "compact"])
def test_a_checkpoint_is_locked_and_resumed(store):
    run(*SEARCH, "--set", "TOP=19", "--store", store, "--checkpoint", "saved", "--max-states", "50000", exit_code=3)
    with file_lock(Path("saved/lock"), wait=False):
        run("resume", "saved", exit_code=2)
    run("resume", "saved", "--max-states", "100000", exit_code=3)
    assert b"160,000 states" in run("resume", "saved")


def test_states_on_disk_leave_no_files():
    folder = Path("states").absolute()
    assert b"2,560,000 states" in run(*SEARCH, "--set", "TOP=39", "--store", "compact", "--disk", folder)
    assert not list(folder.iterdir())


def test_the_compact_store_reuses_the_memory_of_the_plain_store():
    assert b"6,250,000 states" in run(*SEARCH, "--set", "TOP=49", "--max-memory", "130M")


def test_a_time_limit_stops_the_search():
    run(*SEARCH, "--set", "TOP=100", "--timeout", "0.5", exit_code=3)


def test_the_pytest_plugin_collects_and_caches():
    assert b"1 passed" in run(module="pytest")
    assert b"read from the cache" in run(module="pytest")
