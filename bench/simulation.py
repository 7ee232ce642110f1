"""Whole simulations of the example systems by this checkout, beside those of another installation.

    python bench/simulation.py [SYSTEM ...] [--baseline /path/to/other/bin/python] [--runs 3]

Each command starts Python and explores the repaired version of one system with the default bound and samples, so the
whole search runs. Both installations get the scenarios of this checkout. Times are the least CPU seconds of the runs.
"""

import argparse
import sys
import tempfile
from pathlib import Path
from statistics import geometric_mean

from peer_models import ROOT
from processes import completed

SYSTEMS = ("vote", "vote_by_spec", "retry", "durable", "lease", "stream", "failover", "quorum")
PROGRAM = """
import functools, sys
import dscheck
sys.path.insert(0, sys.argv[1])
from tests.support.fixtures.asyncio_systems import SYSTEMS
system, options, _ = SYSTEMS[sys.argv[2]]
print(dscheck.assert_explored(functools.partial(system, False), **options).runs)
"""


def measure(pythons: list[str], system: str, runs: int) -> list[tuple[float, int]]:
    """Run the installations in turn. Return the least seconds of each, and its number of simulated runs."""
    with tempfile.TemporaryDirectory() as folder:
        rounds = [[completed([one, "-c", PROGRAM, ROOT, system], Path(folder)) for one in pythons] for _ in range(runs)]
    return [min((cost.cpu, int(cost.output)) for cost in costs) for costs in zip(*rounds, strict=True)]


def main() -> None:
    """Print a line per system, and the geometric mean of the ratios."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("systems", nargs="*", default=SYSTEMS, help=", ".join(SYSTEMS))
    parser.add_argument("--baseline", help="the `python` of another installation")
    parser.add_argument("--runs", type=int, default=3)
    given = parser.parse_args()
    pythons = [sys.executable, *([given.baseline] if given.baseline else [])]
    ratios = []
    for system in given.systems:
        results = measure(pythons, system, given.runs)
        cells = [f"{seconds:.2f} s, {runs:,} runs" for seconds, runs in results]
        if given.baseline:
            ratios.append(results[1][0] / results[0][0])
            cells[1] += f" ({ratios[-1]:.2f}x)"
        print(" | ".join([system, *cells]), flush=True)
    if ratios:
        print(f"baseline takes {geometric_mean(ratios):.2f} times as long (geometric mean)")


if __name__ == "__main__":
    main()
