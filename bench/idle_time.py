"""Measures what `skip_idle_time` gains: whole commands with the key and without, in turn, on the same seeds.

    python bench/idle_time.py [--baseline OTHER/bin/dscheck] [--runs 3] [--rows PATTERN ...] [RUN_FILE ...]

The rows are the shipped examples, the table of `lock_run`, a program that cannot skip, two Go programs if `go` is
installed, and the given run files. With `--baseline`, that program performs the runs in real time. CPU times include
the program under test. It needs user namespaces, `ip`, `perf`, and an idle machine.
"""

import argparse
import re
import shutil
import statistics
import sys
import tempfile
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from fnmatch import fnmatch
from pathlib import Path

from processes import Cost, Program, ProgramFailed, completed, machine, measured

DSCHECK = (sys.executable, "-m", "dscheck")
EXAMPLES = ("lock", "election", "replication", "ledger", "clock", "multicast", "store")
GO_PROGRAMS = {"lease": "Go: leases of 6 s", "raft": "Go: Raft that polls every 10 ms"}
KEY = re.compile(r"^skip_idle_time *=.*\n", re.MULTILINE)


@dataclass(frozen=True)
class Row:
    """A command of dscheck on a run file, which must exit with 0."""

    title: str
    file: Path
    command: str = "run"
    environment: dict[str, str] = field(default_factory=dict)


def rows(folder: Path, files: Sequence[Path]) -> Iterator[Row]:
    for name in EXAMPLES:
        yield Row(f"{name}_run", copied(folder, name))
    lock = folder / "lock_run/lock.run.toml"
    yield Row("the table of lock_run", lock, "sweep", {"BUG": "1"})
    without_library = lock.with_name("true_time.run.toml")
    text = lock.read_text("utf-8").replace("run = 'python3", "run = 'env -u LD_PRELOAD python3")
    without_library.write_text(text, "utf-8")
    yield Row("lock_run with a server that cannot skip", without_library)
    if shutil.which("go"):
        yield from go_rows(folder / "go")
    for file in files:
        yield Row(file.name, file.absolute())


def go_rows(folder: Path) -> Iterator[Row]:
    root = Path(__file__).parents[1]
    shutil.copytree(root / "bench/go_programs", folder)
    shutil.copy(root / "specs/rules/raft_rules.dsc", folder)
    for name, title in GO_PROGRAMS.items():
        completed(["env", "CGO_ENABLED=0", "go", "build", "-buildmode=pie", f"{name}.go"], folder)
        yield Row(title, folder / f"{name}.run.toml")


def copied(folder: Path, name: str) -> Path:
    """Copy an example, and remove the key, which an older version would refuse."""
    completed([*DSCHECK, "examples", f"{name}_run"], folder)
    file = folder / f"{name}_run/{name}.run.toml"
    file.write_text(KEY.sub("", file.read_text("utf-8")), "utf-8")
    return file


def cost_of(row: Row, program: Sequence[str], setting: str, seed: int) -> Cost:
    options = ["--runs", "1", "--seed", str(seed)] if row.command == "run" else []
    command = [*program, row.command, row.file, *options, "--set", setting]
    # `wait` reports no CPU time for the workers, which the kernel reaps, so `perf` counts it.
    with tempfile.NamedTemporaryFile("r", encoding="utf-8") as counters:
        perf = ["perf", "stat", "--event", "task-clock", "--field-separator", ";", "--output", counters.name, "--"]
        cost = measured(Program([*perf, *command], row.file.parent, row.environment))
        if cost.status != 0:
            raise ProgramFailed(f"{row.title}: {cost.end()}")
        (milliseconds,) = re.findall(r"^([\d.]+);msec;task-clock", counters.read(), re.MULTILINE)
    return replace(cost, cpu=float(milliseconds) / 1000)


def compared(true_time: Sequence[float], skipping: Sequence[float]) -> str:
    """Return three cells of the table: both means, and their ratio."""
    slow, fast = statistics.mean(true_time), statistics.mean(skipping)
    return f"{slow:.1f} | {fast:.1f} | {slow / fast:.2f}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("files", nargs="*", type=Path, metavar="RUN_FILE", help="of further programs, without the key")
    parser.add_argument("--baseline", help="another installation's dscheck, for the runs in real time")
    parser.add_argument("--runs", type=int, default=3, help="each figure is the mean of so many seeds")
    parser.add_argument("--rows", nargs="+", default=["*"], metavar="PATTERN", help="only the rows with these titles")
    options = parser.parse_args()
    baseline = [options.baseline] if options.baseline else DSCHECK
    print(machine(), end="\n\n")
    print("| | seconds: real time | skipping | ratio | CPU seconds: real time | skipping | ratio |")
    print("|---|--:|--:|--:|--:|--:|--:|")
    with tempfile.TemporaryDirectory() as name:
        for row in rows(Path(name), options.files):
            if not any(fnmatch(row.title, pattern) for pattern in options.rows):
                continue
            slow, fast = [], []
            for seed in range(1, options.runs + 1):
                slow.append(cost_of(row, baseline, "private_network=true", seed))
                fast.append(cost_of(row, DSCHECK, "skip_idle_time=true", seed))
            wall = compared([cost.wall for cost in slow], [cost.wall for cost in fast])
            cpu = compared([cost.cpu for cost in slow], [cost.cpu for cost in fast])
            print(f"| {row.title} | {wall} | {cpu} |", flush=True)


if __name__ == "__main__":
    main()
