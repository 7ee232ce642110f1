"""The example of docs/programs/histories.md, against a real server on the loopback interface."""

import shutil
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
INSTALLED = shutil.which("initdb") or any(Path("/usr/lib/postgresql").glob("*/bin/initdb"))


@pytest.mark.exempt(reason="needs a real PostgreSQL server")
@pytest.mark.skipif(not INSTALLED, reason="PostgreSQL is not installed (Debian package postgresql)")
def test_each_level_allows_the_documented_anomalies(tmp_path):
    command = [sys.executable, ROOT / "docs/examples/postgresql_isolation.py", tmp_path]
    output = subprocess.run(command, check=True, stdout=subprocess.PIPE, encoding="utf-8").stdout
    assert f"histories\n{output}```" in (ROOT / "docs/programs/histories.md").read_text("utf-8")
