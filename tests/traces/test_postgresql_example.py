"""The example of docs/programs/histories.md, against a real server on the loopback interface."""

import shutil
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
INSTALLED = shutil.which("initdb") or any(Path("/usr/lib/postgresql").glob("*/bin/initdb"))
ANOMALIES = """\
read committed   lost_update  G-single (lost update)
read committed   read_skew    G-single (read skew)
read committed   write_skew   G2-item (write skew)
repeatable read  lost_update  prevented by an abort
repeatable read  read_skew    prevented
repeatable read  write_skew   G2-item (write skew)
serializable     lost_update  prevented by an abort
serializable     read_skew    prevented
serializable     write_skew   prevented by an abort
"""


@pytest.mark.exempt(reason="needs a real PostgreSQL server")
@pytest.mark.skipif(not INSTALLED, reason="PostgreSQL is not installed (Debian package postgresql)")
def test_each_level_allows_the_documented_anomalies(tmp_path):
    command = [sys.executable, ROOT / "docs/examples/postgresql_isolation.py", tmp_path]
    output = subprocess.run(command, check=True, stdout=subprocess.PIPE, encoding="utf-8").stdout
    assert output == ANOMALIES
