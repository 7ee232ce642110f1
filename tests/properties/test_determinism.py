"""Reports are identical byte for byte under different hash seeds."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.generators.protocols import random_spec

pytestmark = pytest.mark.slow

ROOT = Path(__file__).resolve().parents[2]
CASES = sorted((ROOT / "tests" / "cases" / "semantics").glob("*.dsc"))
SPECS = [ROOT / "specs" / "lost_update.dsc", ROOT / "specs" / "peterson.dsc"]


def report_of(paths: list[Path], hash_seed: int, engine: str) -> str:
    """Return the JSON report for specs, some of them invalid, without the machine-dependent fields."""
    command = [sys.executable, "-m", "dscheck", "check", "--format", "json", "--engine", engine, "--max-states", "300"]
    done = subprocess.run(
        [*command, *map(str, paths)],
        capture_output=True,
        text=True,
        check=False,
        cwd=ROOT,
        env={**os.environ, "PYTHONHASHSEED": str(hash_seed)},
    )
    assert done.returncode in {1, 2}, done.stderr + done.stdout[-1500:]
    return re.sub(r'"(seconds|peak_memory_bytes)": [-+.e0-9]+', r'"\1": 0', done.stdout)


@pytest.mark.parametrize(("engine", "stride"), [("auto", 12), ("auto", 3), ("definition", 1)])
def test_hash_seeds_change_nothing(engine: str, stride: int, tmp_path: Path) -> None:
    generated = []
    for seed in range(30, 42, stride):
        generated.append(tmp_path / f"generated_{seed}.dsc")
        generated[-1].write_text(random_spec(seed))
    first, second = (report_of(CASES[::stride] + SPECS + generated, seed, engine) for seed in (1, 2))
    assert len(first) > 10_000
    assert first == second
