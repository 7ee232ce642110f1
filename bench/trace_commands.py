"""Times `dscheck verify` of this checkout beside that of another installation."""

import argparse
import sys
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from processes import Cost, ProgramFailed, measured

ROOT = Path(__file__).resolve().parents[1]
TOGETHER = "run beside the baseline simultaneously; under `taskset -c 0` both then see the same noise"


def comparison_parser(description: str | None) -> argparse.ArgumentParser:
    """Return a parser with the options that `compare` needs."""
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--baseline", type=Path, help="the `dscheck` command of another installation")
    parser.add_argument("--runs", type=int, default=3, help="report the fastest of this many runs")
    parser.add_argument("--together", action="store_true", help=TOGETHER)
    return parser


def dscheck_cost(arguments: Sequence[str | Path], baseline: Path | None = None, status: int = 0) -> Cost:
    """Run this checkout, or else the baseline, and require an exit status.

    Raises:
        ProgramFailed: the status is another one.
    """
    if baseline is None:
        cost = measured([sys.executable, "-m", "dscheck", *arguments], ROOT, {"PYTHONPATH": str(ROOT)})
    else:
        cost = measured([baseline, *arguments], ROOT, {"PYTHONPATH": ""})
    if cost.status != status:
        raise ProgramFailed(cost.end())
    return cost


def formatted(costs: Sequence[Cost]) -> str:
    """Format the CPU time and the peak memory of the fastest run."""
    fastest = min(costs, key=lambda cost: cost.cpu)
    return f"{fastest.cpu:7.2f} s {fastest.peak / 1e6:6,.0f} MB"


def compare(
    name: str, arguments: Sequence[str | Path], options: argparse.Namespace, status: int = 0, command: str = "verify"
) -> None:
    """Print one row. The two installations take turns or run together, so that both see the same load."""
    own = []
    other = []
    for _ in range(options.runs):
        with ThreadPoolExecutor(2 if options.together else 1) as pool:
            running = pool.submit(dscheck_cost, [command, *arguments], None, status)
            if options.baseline is not None:
                other.append(pool.submit(dscheck_cost, [command, *arguments], options.baseline, status).result())
            own.append(running.result())
    row = f"{name:40}{formatted(own)}"
    if other:
        ratio = min(cost.cpu for cost in other) / min(cost.cpu for cost in own)
        row += f"   baseline {formatted(other)}   {ratio:.2f} times faster"
    print(row, flush=True)
