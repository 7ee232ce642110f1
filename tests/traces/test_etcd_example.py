"""The example of docs/programs/histories.md, against a real three-member cluster on the loopback interface."""

import shutil
import subprocess
import sys
from pathlib import Path

import pytest

import dscheck

ROOT = Path(__file__).parents[2]


@pytest.mark.slow
@pytest.mark.skipif(shutil.which("etcd") is None, reason="etcd is not on the PATH (Debian package etcd-server)")
@pytest.mark.unsampled  # depends on the timing of a real server
def test_only_serializable_reads_are_stale(tmp_path):
    subprocess.run([sys.executable, ROOT / "docs/examples/etcd_stale_reads.py", tmp_path], check=True)
    dscheck.assert_linearizable(tmp_path / "linearizable.jsonl")
    assert dscheck.verify(tmp_path / "serializable.jsonl", checks="linearizability").outcome == "rejected"
    mapping = (ROOT / "traces/mappings/etcd_server.map").read_text("utf-8")
    report = dscheck.verify(sorted(tmp_path.glob("member*.log")), checks="single-leader", mapping=mapping)
    assert report.ok, str(report)
    assert report.traces[0].findings[0].counts["terms"] >= 2
