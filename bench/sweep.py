"""Measures `dscheck sweep`: against one command for each cell, over the shipped specs, and over the number of rows.

    python bench/sweep.py [--timeout S] [cells] [shipped] [memory]

`cells` compares the wall-clock time of a table with that of the `replay` commands of the cells that it shows. `shipped`
sweeps each shipped spec from its own settings. `memory` varies an unused constant, so that all rows cost the same.
"""

import argparse
import json
import shlex
import statistics
import sys
import tempfile
from pathlib import Path

from processes import completed, measured

SPECS = Path(__file__).resolve().parents[1] / "specs"
DSCHECK = (sys.executable, "-m", "dscheck")
TABLES = (
    "centralized_lock.dsc::two",
    "lamport_mutex.dsc::two",
    "payment.dsc::fixed",
    "smr_flip_flop.dsc::three --vary N=3..5 --vary F=1,2",
    "double_spend.dsc::six --vary POWER=10,25 --vary CONFIRMED=1,3,6",
)
ROW_COUNTS = (10, 100, 1000)


def against_commands() -> None:
    print("| table | cells | sweep | one command each | ratio |\n|---|--:|--:|--:|--:|")
    for arguments in TABLES:
        table = measured([*DSCHECK, "sweep", *arguments.split(), "--format", "json"], SPECS)
        rows = json.loads(table.output)["tables"][0]["rows"]
        cells = [cell for row in rows for cell in row["properties"]]
        shown = [cell for cell in cells if cell["kind"] not in {"failure", "reachable", "tight"}]
        seconds = sum(measured([*DSCHECK, *shlex.split(cell["replay"])[1:]], SPECS).wall for cell in shown)
        print(f"| `{arguments}` | {len(shown)} | {table.wall:.2f} | {seconds:.2f} | {table.wall / seconds:.2f} |")


def shipped(timeout: float) -> None:
    """Sweep every shipped protocol. A shorter `timeout` than the default changes no table that ends within it."""
    seconds = []
    for spec in sorted(SPECS.glob("*.dsc")):
        cost = measured([*DSCHECK, "sweep", spec.name, "--timeout", str(timeout), "--format", "json"], SPECS)
        if cost.status not in {0, 2, 3}:
            sys.exit(f"{spec.name}: {cost.end()}")
        rows = json.loads(cost.output)["tables"][0]["rows"]
        if rows:
            is_cut_short = "stopped after" in cost.output
            seconds.append(float("inf") if is_cut_short else cost.wall)
            print(
                f"{spec.stem:28}{len(rows):3} rows {cost.wall:6.2f} s{'  (a row timed out)' * is_cut_short}", flush=True
            )
    finished = sum(1 for one in seconds if one < float("inf"))
    print(f"median of {len(seconds)} tables: {statistics.median(seconds):.2f} s; {finished} without a timeout")


def memory() -> None:
    print("| rows | seconds | MB |\n|--:|--:|--:|")
    with tempfile.TemporaryDirectory() as folder:
        spec = Path(folder) / "payment.dsc"
        spec.write_text((SPECS / "payment.dsc").read_text("utf-8") + "const UNUSED = 0\n", "utf-8")
        for count in ROW_COUNTS:
            cost = completed([*DSCHECK, "sweep", spec, "--vary", f"UNUSED=1..{count}", "--workers", "1", "-q"])
            print(f"| {count:,} | {cost.cpu:.1f} | {cost.peak / 1e6:.0f} |")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("parts", nargs="*", default=["cells", "shipped", "memory"])
    parser.add_argument("--timeout", type=float, default=10, help="seconds for each row of a shipped spec")
    arguments = parser.parse_args()
    parts = {"cells": against_commands, "shipped": lambda: shipped(arguments.timeout), "memory": memory}
    for name in arguments.parts:
        parts[name]()


if __name__ == "__main__":
    main()
