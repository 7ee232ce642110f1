"""The time to check the shipped specs, optionally compared with another installation of dscheck.

    python bench/waiting.py [--with OTHER/bin/python] [--runs 3] [--each] [SPEC …]

OTHER is an environment with another version, which must support the specs. The two take turns, so that both see the
same load. Results are never cached; "empty cache" refers to the compiled runtime and the parser tables.
`--each` instead runs one command per untimed spec, with a text report, one thread and a filled cache.
"""

import argparse
import json
import re
import statistics
import sys
import tempfile
from collections.abc import Iterator
from operator import attrgetter
from pathlib import Path

from processes import Cost, measured

ROOT = Path(__file__).resolve().parents[1]
SMALL = ROOT / "specs" / "centralized_lock.dsc"  # unless a given spec has the same name
TIMED = re.compile(r"(?m)^ +timer [^#\n]*=")


def run_check(python: str, arguments: list[str], cache: Path, output: Path) -> Cost:
    """Run `dscheck check` once, writing its report to `output`."""
    command = [python, "-m", "dscheck", "check", *arguments, "--format", "json", "-o", str(output)]
    return measured(command, Path(tempfile.gettempdir()), {"DSCHECK_CACHE": str(cache)})


def slowest(report: Path, states: int) -> list[list[str]]:
    """Return the arguments of the five slowest checks with at most `states` states."""
    files = json.loads(report.read_text("utf-8"))["files"]
    checks = [(check, file["path"]) for file in files for check in file["checks"] if check["states"] <= states]
    checks.sort(key=lambda pair: -pair[0]["seconds"])
    return [[path, "--check", check["name"]] for check, path in checks[:5]]


def one_round(python: str, specs: list[str], folder: Path) -> Iterator[tuple[str, Cost]]:
    """Yield the cost of each measurement. The short ones are repeated."""
    cache, output = folder / "cache", folder / "answer.json"
    small = [next((spec for spec in specs if Path(spec).name == SMALL.name), str(SMALL)), "--check", "two"]
    yield "all, empty cache", run_check(python, specs, cache, output)
    yield "all, filled cache", run_check(python, specs, cache, output)
    alone = [run_check(python, arguments, cache, output) for arguments in slowest(output, 100_000)]
    yield "longest of up to 100,000 states", max(alone, key=lambda cost: cost.cpu)
    yield "a small check, empty cache", run_check(python, small, folder / "empty", output)
    for _ in range(9):
        yield "a small check", run_check(python, small, cache, output)
        yield "Python with click", measured([python, "-c", "import click"])


def compare_each(pythons: list[str], specs: list[str], runs: int) -> None:
    """Print the CPU seconds of each untimed spec, the least of several runs, and their totals."""
    totals = [0.0] * len(pythons)
    with tempfile.TemporaryDirectory() as folder:

        def seconds(number: int, spec: str) -> float:
            command = [pythons[number], "-m", "dscheck", "check", spec, "--workers", "1"]
            cost = measured(command, Path(folder), {"DSCHECK_CACHE": f"{folder}/{number}"})
            assert cost.status == 0, cost.end()
            return cost.cpu

        for number in range(len(pythons)):
            seconds(number, str(SMALL))  # fills the cache
        for spec in (spec for spec in specs if not TIMED.search(Path(spec).read_text("utf-8"))):
            rounds = [[seconds(number, spec) for number in range(len(pythons))] for _ in range(runs)]
            least = list(map(min, zip(*rounds, strict=True)))
            totals = list(map(sum, zip(totals, least, strict=True)))
            print(f"{Path(spec).stem:<32}" + "".join(f"{cpu:8.2f}" for cpu in least), flush=True)
    ratio = f"{totals[1] / totals[0]:8.2f} times" if totals[1:] else ""
    print(f"{'total':<32}" + "".join(f"{cpu:8.2f}" for cpu in totals) + ratio)


def main() -> None:
    """Print one row per measurement."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("specs", nargs="*", default=[str(path) for path in sorted((ROOT / "specs").glob("*.dsc"))])
    parser.add_argument("--with", dest="other", help="Python of an environment with another version")
    parser.add_argument("--runs", type=int, default=3)
    parser.add_argument("--each", action="store_true", help="run one command per untimed spec")
    options = parser.parse_args()
    specs = [str(Path(spec).resolve()) for spec in options.specs]
    pythons = [sys.executable, *([options.other] if options.other else [])]
    if options.each:
        compare_each(pythons, specs, options.runs)
        return
    costs: dict[str, dict[str, list[Cost]]] = {}
    for python in pythons * options.runs:
        with tempfile.TemporaryDirectory() as folder:
            for row, cost in one_round(python, specs, Path(folder)):
                assert cost.status in {0, 1}, cost.end()
                costs.setdefault(row, {}).setdefault(python, []).append(cost)
    print(f"{f'seconds, medians of {options.runs}':<32}" + f"{'wall':>9}{'CPU':>8}" * len(pythons))
    for row, both in costs.items():
        wall, cpu = (
            [statistics.median(map(attrgetter(of), samples)) for samples in both.values()] for of in ("wall", "cpu")
        )
        cells = "".join(f"{one:9.2f}{other:8.2f}" for one, other in zip(wall, cpu, strict=True))
        print(f"{row:<32}{cells}" + (f"{cpu[1] / cpu[0]:8.1f} times" if options.other else ""))


if __name__ == "__main__":
    main()
