"""How long does one wait for answers, and how long did one with another installation of dscheck?

    python bench/waiting.py [--with OTHER/bin/python] [--runs 3] [SPEC …]

OTHER is an environment with another version. Both are asked the same specs in turn, so that a machine whose speed
drifts drifts for both. No answer is kept from run to run. "From nothing": the folder in which dscheck keeps what it
compiled and the tables of its grammar is empty. Without SPEC all of `specs/` are asked, which OTHER has to know.
"""

import argparse
import json
import statistics
import sys
import tempfile
from collections.abc import Iterator
from operator import attrgetter
from pathlib import Path

from processes import Cost, measured

ROOT = Path(__file__).resolve().parents[1]
SMALL = ROOT / "specs" / "centralized_lock.dsc"  # or the one of that name among those that are asked


def asked(python: str, arguments: list[str], cache: Path, output: Path) -> Cost:
    """One whole process of `dscheck check`, whose answer goes to `output`."""
    command = [python, "-m", "dscheck", "check", *arguments, "--format", "json", "-o", str(output)]
    return measured(command, Path(tempfile.gettempdir()), {"DSCHECK_CACHE": str(cache)})


def slowest(answer: Path, states: int) -> list[list[str]]:
    """Arguments for the five checks of at most so many states that took longest."""
    files = json.loads(answer.read_text("utf-8"))["files"]
    found = [(each, file["path"]) for file in files for each in file["checks"] if each["states"] <= states]
    found.sort(key=lambda pair: -pair[0]["seconds"])
    return [[path, "--check", check["name"]] for check, path in found[:5]]


def one_round(python: str, specs: list[str], folder: Path) -> Iterator[tuple[str, Cost]]:
    """What each question costs; the short ones come several times."""
    cache, output = folder / "cache", folder / "answer.json"
    small = [next((each for each in specs if Path(each).name == SMALL.name), str(SMALL)), "--check", "two"]
    yield "all, from nothing", asked(python, specs, cache, output)
    yield "all, again", asked(python, specs, cache, output)
    alone = [asked(python, each, cache, output) for each in slowest(output, 100_000)]
    yield "longest of up to 100,000 states", max(alone, key=lambda each: each.cpu)
    yield "a small check, from nothing", asked(python, small, folder / "empty", output)
    for _ in range(9):
        yield "a small check", asked(python, small, cache, output)
        yield "Python with click", measured([python, "-c", "import click"])


def main() -> None:
    """Print one row per question."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("specs", nargs="*", default=[str(path) for path in sorted((ROOT / "specs").glob("*.dsc"))])
    parser.add_argument("--with", dest="other", help="Python of an environment with another version")
    parser.add_argument("--runs", type=int, default=3)
    options = parser.parse_args()
    pythons = [sys.executable, *([options.other] if options.other else [])]
    costs: dict[str, dict[str, list[Cost]]] = {}
    for python in pythons * options.runs:
        with tempfile.TemporaryDirectory() as folder:
            for row, cost in one_round(python, [str(Path(each).resolve()) for each in options.specs], Path(folder)):
                assert cost.status in {0, 1}, cost.end()
                costs.setdefault(row, {}).setdefault(python, []).append(cost)
    print(f"{f'seconds, medians of {options.runs}':<32}" + f"{'clock':>9}{'CPU':>8}" * len(pythons))
    for row, both in costs.items():
        wall, cpu = ([statistics.median(map(attrgetter(of), each)) for each in both.values()] for of in ("wall", "cpu"))
        cells = "".join(f"{one:9.2f}{other:8.2f}" for one, other in zip(wall, cpu, strict=True))
        print(f"{row:<32}{cells}" + (f"{cpu[1] / cpu[0]:8.1f} times" if options.other else ""))


if __name__ == "__main__":
    main()
