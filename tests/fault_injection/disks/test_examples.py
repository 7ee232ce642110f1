"""The manual's examples of a loss of power find their bugs, and accept the correct programs."""

import re
import shutil
from pathlib import Path

import pytest

from dscheck.report.text.runs_as_text import runs_as_text
from tests.support.fixtures.manual import ROOT
from tests.support.fixtures.run_files import perform, require_namespaces
from tests.support.fixtures.traced_nodes import require_tracing

pytestmark = pytest.mark.exempt(reason="injects the faults of the examples in real time, which takes minutes")


@pytest.fixture(autouse=True)
def _requirements():
    require_tracing()
    require_namespaces()


@pytest.mark.parametrize(
    ("bug", "kind", "code"), [("fsync", "power_loss_all", 1), ("fsync", "restart_all", 0), ("", "power_loss_all", 0)]
)
def test_only_a_loss_of_power_finds_the_missing_sync_of_the_store(tmp_path, monkeypatch, bug, kind, code):
    monkeypatch.setenv("BUG", bug)
    settings = [f"faults.kinds={kind}", "private_network=true"]
    report = perform(str(ROOT / "traces/run/store.run.toml"), tmp_path / "runs", settings=settings)
    assert report.exit_code() == code, runs_as_text(report)


@pytest.mark.parametrize("bug", ["", "term", "vote", "log"])
def test_rules_of_the_manual_find_what_raft_has_not_synced(tmp_path, monkeypatch, bug):
    section = (ROOT / "docs/programs/raft.md").read_text("utf-8").partition("durable?")[2]
    rules, run_file = re.findall(r"(?s)```\w+\n(.*?)```", section)[:2]
    shipped = (ROOT / "specs/rules/raft_rules.dsc").read_text("utf-8")
    (tmp_path / "raft_rules.dsc").write_text(f"{shipped}\n{rules}", "utf-8")
    (tmp_path / "raft.run.toml").write_text(f"private_network = true\n{run_file}", "utf-8")
    for file in Path(__file__).with_name("servers").glob("raft*.py"):
        shutil.copy(file, tmp_path)
    monkeypatch.setenv("BUG", bug)
    report = perform(str(tmp_path / "raft.run.toml"), tmp_path / "runs", runs=3 if bug else 1)
    print(runs_as_text(report))
    assert report.exit_code() == bool(bug)
    if bug:
        assert f"durable_{bug}" in report.worst_run.verdict.violated_rules
