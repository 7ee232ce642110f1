"""Latency of `dscheck explore`: opening each spec, taking a step, and searching for a distant state.

python bench/by_hand.py
"""

import subprocess
import sys
import time
from pathlib import Path
from random import Random
from statistics import median

from dscheck.base.options import Limits
from dscheck.explorer.server import ExplorerServer

ROOT = Path(__file__).resolve().parents[1]


def main() -> None:
    """Print the median and the maximum of each latency."""
    waits: dict[str, list[tuple[float, str]]] = {"to open": [], "a step": [], "all of 1.2 million states": []}
    for path in sorted((ROOT / "specs").glob("*.dsc")):
        if "\nprocess " not in path.read_text("utf-8"):
            continue
        start_time = time.monotonic()
        subprocess.run(
            [sys.executable, "-m", "dscheck", "explore", path, "--text"], input=b"why", capture_output=True, check=True
        )
        waits["to open"].append((time.monotonic() - start_time, path.stem))
        with ExplorerServer(path, Limits()) as server:
            view, steps, random = server.execute({}), [], Random(1)
            while view["offers"] and len(steps) < 20:
                steps.append(random.choice(view["offers"])["move"])
                start_time = time.monotonic()
                view = server.execute({"run": f"steps={'.'.join(steps)}"})
                waits["a step"].append((time.monotonic() - start_time, path.stem))
    with ExplorerServer(ROOT / "tests" / "peer_semantics" / "central.dsc", Limits()) as server:
        start_time = time.monotonic()
        message = server.execute({"run": "set=N=8", "nearest": "false"})["error"]
        waits["all of 1.2 million states"].append((time.monotonic() - start_time, message))
    for name, samples in waits.items():
        longest, where = max(samples)
        print(f"{name}: median {median(seconds for seconds, _ in samples):.3f} s, longest {longest:.3f} s ({where})")


if __name__ == "__main__":
    main()
