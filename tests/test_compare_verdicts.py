"""What `scripts/compare_verdicts.py` counts as a difference between two reports."""

import json
import os
import runpy
import subprocess
import sys
from pathlib import Path

import pytest

SCRIPT = runpy.run_path(str(Path(__file__).parents[1] / "scripts" / "compare_verdicts.py"))


def result(code=3, **fields):
    return {"code": code, "report": {"checks": [{"name": "delivery", "kind": "gaps", **fields}]}}


CASES = {
    "same": (result(), set(), set()),
    "other value": (result(kind="clocks"), set(), {"DIFFERS: .checks[delivery].kind"}),
    "new key": (result(remedy="x"), set(), {"DIFFERS: .checks[delivery].remedy"}),
    "lost key": (
        {"code": 3, "report": {"checks": [{"name": "delivery"}]}},
        {"LOST KEY: .checks[delivery].kind"},
        {"DIFFERS: .checks[delivery].kind"},
    ),
    "new rejection": (result(1), {"NEWLY REJECTED: exit 3 -> 1"}, {"DIFFERS: exit 3 -> 1"}),
    "new pass": (result(0), {"NEWLY PASSES: exit 3 -> 0"}, {"DIFFERS: exit 3 -> 0"}),
}


@pytest.mark.parametrize(("new", "by_default", "exactly"), CASES.values(), ids=CASES)
def test_differences(new, by_default, exactly):
    assert SCRIPT["differences_of"](result(), new, "test", (), is_exact=False) == by_default
    assert SCRIPT["differences_of"](result(), new, "test", (), is_exact=True) == exactly


REASONS = [SCRIPT["Reason"]("tests/test_a.py::*[two locks]", "0 -> *", "It was blind.")]
CHANGES = {
    "refusal": (0, 2, "tests/test_b.py", "NEWLY REFUSED"),
    "exception": (1, "TraceError", "tests/test_b.py", "NEWLY REFUSED"),
    "unknown": (0, 3, "tests/test_b.py", "NEWLY UNKNOWN"),
    "lost rejection": (1, 3, "tests/test_b.py", "NEWLY UNKNOWN"),
    "new feature": (2, 1, "tests/test_b.py", "changed"),
    "new feature that passes": (2, 0, "tests/test_b.py", "NEWLY PASSES"),
    "listed": (0, 3, "tests/test_a.py::test_it[two locks]", "changed"),
    "listed with another change": (1, 0, "tests/test_a.py::test_it[two locks]", "NEWLY PASSES"),
    "another case of a listed test": (0, 3, "tests/test_a.py::test_it[one lock]", "NEWLY UNKNOWN"),
}


@pytest.mark.parametrize(("old", "new", "test", "label"), CHANGES.values(), ids=CHANGES)
def test_another_exit_code_fails_unless_it_has_a_reason(old, new, test, label):
    (difference,) = SCRIPT["differences_of"](result(old), result(new), test, REASONS, is_exact=False)
    assert difference.partition(":")[0] == label


def test_each_listed_change_needs_a_reason(tmp_path):
    SCRIPT["reasons_in"](SCRIPT["REASONS"])
    (tmp_path / "table.tsv").write_text("# a comment\ntests/test_a.py\t0 -> 1\t\n", "utf-8")
    with pytest.raises(SystemExit, match=r"table\.tsv:2"):
        SCRIPT["reasons_in"](tmp_path / "table.tsv")


def test_a_lost_key_may_have_a_reason():
    reasons = [SCRIPT["Reason"]("test", "lost *.warnings", "It was not blind.")]
    differences = SCRIPT["differences_of"](result(warnings=[], remedy=""), result(), "test", reasons, is_exact=False)
    assert differences == {"changed: lost keys: It was not blind.", "LOST KEY: .checks[delivery].remedy"}


@pytest.mark.second_tier
def test_inputs_of_the_command_are_saved_although_a_conftest_imports_it(tmp_path):
    (tmp_path / "pytest.ini").touch()
    (tmp_path / "conftest.py").write_text("import dscheck.cli.verify\n", "utf-8")
    (tmp_path / "a.log").write_text("a grabs\nb grabs\n", "utf-8")
    test = "from dscheck.cli.commands import run\ndef test(): run(['verify', 'a.log', '--word=grabs=acquire'])\n"
    (tmp_path / "test_a.py").write_text(test, "utf-8")
    command = [sys.executable, "-m", "pytest", "-p", "tests.support.fixtures.trace_inputs", "--save-inputs=saved"]
    subprocess.run(command, cwd=tmp_path, env={**os.environ, "PYTHONPATH": str(SCRIPT["ROOT"])}, check=True)
    calls = [json.loads(path.read_text("utf-8")) for path in tmp_path.glob("saved/*/call.json")]
    assert any("words" in call["options"] for call in calls)
