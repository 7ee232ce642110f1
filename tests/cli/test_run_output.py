"""`--format` and `-o` of `dscheck run`."""

import json
import os
import subprocess
import sys

import pytest

from dscheck.cli.own_files import is_report
from tests.support.fixtures.run_files import IDLE, needs_linux, write_run_file

pytestmark = [needs_linux, pytest.mark.second_tier]


def run(folder, *arguments, **keys):
    (folder / "temporary").mkdir()
    file = write_run_file(folder, faults={"count": 0}, **keys)
    command = [sys.executable, "-m", "dscheck", "run", file, "--runs", "1", *arguments]
    environment = os.environ | {"TMPDIR": str(folder / "temporary")}
    return subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False)


def test_json_is_alone_on_stdout(tmp_path):
    result = run(tmp_path, "--format", "json")
    assert (result.returncode, json.loads(result.stdout)["outcome"]) == (0, "accepted")


@pytest.mark.parametrize(("line", "code"), [("idles", 0), ("goes wrong", 1)])
def test_page_has_the_log_and_only_a_failed_run_is_kept(tmp_path, line, code):
    result = run(tmp_path, "-o", "page.html", nodes={"1": f"echo works; echo {line}; echo ready; {IDLE}"})
    assert result.returncode == code, result.stderr
    assert f'"{line}"' in (tmp_path / "page.html").read_text("utf-8")
    assert len(list((tmp_path / "temporary").glob("dscheck-run-*"))) == code
    assert len(list((tmp_path / "temporary").glob("*/*/run.log"))) == code


@pytest.mark.parametrize("form", ["text", "json", "junit", "html"])
@pytest.mark.parametrize("ending", [f"echo ready; {IDLE}", "exit 3"])
def test_no_format_has_a_secret_that_a_node_has_printed(tmp_path, form, ending):
    node = f"echo works; echo goes wrong at postgres://app:hunter$((1 + 1))@db; {ending}"
    result = run(tmp_path, "--format", form, nodes={"1": node})
    assert result.returncode in (1, 2)
    assert "app:***@db" in result.stdout
    assert "hunter2" not in result.stdout + result.stderr


@pytest.mark.parametrize("form", ["text", "json", "junit", "html"])
def test_report_of_runs_is_known_as_one(tmp_path, form):
    run(tmp_path, "--format", form, "-o", "out")
    assert is_report(tmp_path / "out")
