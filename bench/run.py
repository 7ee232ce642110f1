"""Measures whole dscheck commands, and prints a Markdown table row by row.

    python bench/run.py --list
    python bench/run.py cores --rows 'eight-*' paxos-7 --baseline /path/to/other/bin/dscheck
    python bench/run.py holding --variants one-worker --together same-core --baseline /path/to/other/bin/dscheck

The load of a machine drifts, so the commands of one row take turns, and only figures of one row are compared.
Nothing is subtracted from a figure. A first small check, which is not measured, fills the cache of each installation.
The exit status is 1 if a command gave no report, or if the installations or a script gave different results.
"""

import argparse
import json
import os
import shlex
import shutil
import sys
import tempfile
from collections import Counter, defaultdict
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from fnmatch import fnmatchcase
from pathlib import Path
from statistics import geometric_mean, median

from processes import Cost, Program, ProgramFailed, completed, machine, measured, measured_together
from tables import TABLES
from workloads import ONE_WORKER, SHIPPED, Table, Workload

STOPPED = "stopped"
FAILED = "failed"
FIGURES = ("result", "counts", "wall s", "CPU s", "MB")

Installation = Sequence[str]  # the command that starts it


@dataclass(frozen=True)
class Measurement:
    """The median figures of the runs of one command, and the result of the first."""

    result: str
    counts: str
    wall: float
    cpu: float
    peak: float

    @property
    def is_finished(self) -> bool:
        """Whether its time is the time to a verdict."""
        return self.result not in {STOPPED, FAILED} and "unknown" not in self.result

    def cells(self) -> list[str]:
        """Return the cells under `FIGURES`."""
        return [self.result, self.counts, f"{self.wall:.2f}", f"{self.cpu:.2f}", f"{self.peak / 1e6:,.0f}"]


def result_of(cost: Cost) -> tuple[str, str]:
    """Return the verdicts and the counts in the JSON report of `check`, `sweep` or `verify`."""
    if cost.is_stopped:
        return STOPPED, ""
    try:
        report = json.loads(cost.output)
        if "verdict" in report:
            return report["verdict"], f"{report['counts']['events']:,} events"
        if "tables" in report:
            rows = report["tables"][0]["rows"]
            return tally([cell["outcome"] for row in rows for cell in row["properties"]]), f"{len(rows):,} rows"
        checks = [check for file in report["files"] for check in file["checks"]]
        states = sum(check["states"] for check in checks)
        return tally([check["outcome"] for check in checks]), f"{states:,} states"
    except ValueError, LookupError:
        print(cost.end(), file=sys.stderr)
        return FAILED, ""


def result_of_script(cost: Cost) -> tuple[str, str]:
    """Like `result_of`, for a script, which prints `ok` or the line of a violation."""
    if cost.is_stopped:
        return STOPPED, ""
    if cost.status == 0:
        return "accepted", ""
    if cost.errors.startswith("line "):
        return "rejected", ""
    print(cost.end(), file=sys.stderr)
    return FAILED, ""


def tally(outcomes: list[str]) -> str:
    """Return `holds` for one outcome, or `7 holds, 1 violated` for several.

    Raises:
        ValueError: there is none, as for a spec with an error.
    """
    first, *others = outcomes
    if not others:
        return first
    return ", ".join(f"{count} {outcome}" for outcome, count in sorted(Counter(outcomes).items()))


def summarised(runs: Sequence[Cost], read: Callable[[Cost], tuple[str, str]] = result_of) -> Measurement:
    """Combine the runs of one command. One that did not finish stands for all, so that no median hides it."""
    results = [read(run) for run in runs]
    result, counts = next((one for one in results if one[0] in {STOPPED, FAILED}), results[0])
    wall = median(run.wall for run in runs)
    cpu = median(run.cpu for run in runs)
    return Measurement(result, counts, wall, cpu, median(run.peak for run in runs))


Ratios = tuple[float, ...]  # of the wall-clock times, the CPU times and the peak memory; empty if there are none


def ratios(numerator: Measurement, denominator: Measurement) -> Ratios:
    """Compare two commands, if both reached a verdict."""
    if not (numerator.is_finished and denominator.is_finished):
        return ()
    return numerator.wall / denominator.wall, numerator.cpu / denominator.cpu, numerator.peak / denominator.peak


def cell_of(figures: Ratios) -> str:
    return ", ".join(f"{figure:.2f}" for figure in figures) or "–"


def mean_of(rows: Sequence[Ratios]) -> Ratios:
    """Return the geometric mean of each ratio, unless a row has none."""
    return tuple(map(geometric_mean, zip(*rows, strict=True))) if all(rows) else ()


@dataclass(frozen=True)
class Method:
    """How each command is run, as the options say. This checkout is the first installation."""

    installations: list[Installation]
    runs: int
    cap: float | None
    together: str | None
    options: str

    def run_once(self, table: Table, workload: Workload, variant: str) -> list[Cost]:
        """Run a command once with each installation, and then the script of the workload if it has one."""
        options = table.variants[variant]
        arguments = shlex.split(f"{workload.arguments} {options} {self.options} --format json")
        needs_one_core = ONE_WORKER in options or arguments[0] == "verify"
        is_together = self.together is not None and needs_one_core
        available = sorted(os.sched_getaffinity(0))
        cap = self.cap or table.cap
        with tempfile.TemporaryDirectory() as parent:
            programs = []
            files = Path(parent, "files")
            write_files(workload, files)
            for number, installation in enumerate(self.installations):
                folder = Path(parent, str(number))
                shutil.copytree(files, folder)
                cores = available[: table.cores.get(variant, 0)]
                if is_together:
                    cores = [available[number if self.together == "own-cores" else 0]]
                programs.append(Program([*installation, *arguments], folder, cores=cores))
            costs = measured_together(programs, cap) if is_together else [measured(one, cap) for one in programs]
            if workload.script:
                costs.append(measured(Program([sys.executable, *workload.script], files), cap))
            return costs

    def measure_row(self, table: Table, workload: Workload) -> Iterator[list[Measurement]]:
        """For each variant, yield a measurement of each installation and of any script, as soon as they have run."""
        turns: dict[str, list[list[Cost]]] = {variant: [] for variant in table.variants}
        for _ in range(self.runs):
            for variant, own_turns in turns.items():
                own_turns.append(self.run_once(table, workload, variant))
                if len(own_turns) == self.runs:
                    by_program = list(zip(*own_turns, strict=True))
                    count = len(self.installations)
                    of_script = [summarised(runs, result_of_script) for runs in by_program[count:]]
                    yield [*map(summarised, by_program[:count]), *of_script]


def write_files(workload: Workload, folder: Path) -> None:
    folder.mkdir()
    for name, pieces in workload.files.items():
        with (folder / name).open("w", encoding="utf-8") as file:
            file.writelines(pieces())


def print_line(cells: Sequence[str]) -> None:
    print(f"| {' | '.join(cells)} |", flush=True)


def print_table(table: Table, method: Method) -> bool:
    """Measure and print a table. Return whether every command gave a report, and all programs agree."""
    has_variants = len(table.variants) > 1
    headings = ["row", "variant", *FIGURES]
    if has_variants:
        headings.append("first variant / this: wall, CPU, MB")
    if len(method.installations) > 1:
        headings += [*(f"baseline: {figure}" for figure in FIGURES), "this / baseline: wall, CPU, MB"]
    has_scripts = any(workload.script for workload in table.rows.values())
    if has_scripts:
        headings += ["script: CPU s", "this / script: wall, CPU, MB"]
    print_line(headings)
    print_line(["---"] * len(headings))
    is_sound = True
    compared: dict[str, list[Ratios]] = defaultdict(list)  # by what is compared
    for name, workload in table.rows.items():
        first = None
        for variant, (own, *baselines) in zip(table.variants, method.measure_row(table, workload), strict=True):
            script = baselines.pop() if workload.script else None
            first = first or own
            cells = [f"`{name}`", variant, *own.cells()]
            if own is not first:
                compared[f"first variant / {variant}"].append(ratios(first, own))
                cells.append(cell_of(ratios(first, own)))
            elif has_variants:
                cells.append("")
            is_sound &= own.result != FAILED
            for baseline in baselines:
                compared[f"{variant} / its baseline"].append(ratios(own, baseline))
                cells += [*baseline.cells(), cell_of(ratios(own, baseline))]
                differs = own.is_finished and baseline.is_finished and own.result != baseline.result
                is_sound &= baseline.result != FAILED and not differs
            if script:
                compared[f"{variant} / its script"].append(ratios(own, script))
                cells += [f"{script.cpu:.2f}", cell_of(ratios(own, script))]
                is_sound &= script.result == own.result
            print_line(cells)
    if compared and len(table.rows) > 1:
        print("\nGeometric means of wall, CPU, MB:\n")
        for subject, rows in compared.items():
            print(f"- {subject}: {cell_of(mean_of(rows))}")
    return is_sound


def selection(names: Sequence[str], rows: Sequence[str], variants: Sequence[str]) -> dict[str, Table]:
    """Return the named tables, with only the rows and variants that match a pattern.

    Raises:
        ValueError: a name or a pattern matches nothing.
    """
    require_matches("table", names, list(TABLES))
    tables = {name: TABLES[name] for name in matching(list(TABLES), names)}
    require_matches("row", rows, [row for table in tables.values() for row in table.rows])
    require_matches("variant", variants, [variant for table in tables.values() for variant in table.variants])
    selected = {}
    for name, table in tables.items():
        own_rows = {row: table.rows[row] for row in matching(list(table.rows), rows)}
        own_variants = {variant: table.variants[variant] for variant in matching(list(table.variants), variants)}
        if own_rows and own_variants:
            selected[name] = replace(table, rows=own_rows, variants=own_variants)
    return selected


def matching(names: Sequence[str], patterns: Sequence[str]) -> list[str]:
    return [name for name in names if any(fnmatchcase(name, pattern) for pattern in patterns)]


def require_matches(kind: str, patterns: Sequence[str], names: Sequence[str]) -> None:
    for pattern in patterns:
        if not matching(names, [pattern]):
            raise ValueError(f"no {kind} matches `{pattern}`; choose from {', '.join(dict.fromkeys(names))}")


def argument_parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("tables", nargs="*", metavar="TABLE", help=", ".join(TABLES))
    parser.add_argument("--list", action="store_true", help="print the commands instead of running them")
    parser.add_argument("--rows", nargs="+", default=["*"], metavar="PATTERN")
    parser.add_argument("--variants", nargs="+", default=["*"], metavar="PATTERN")
    parser.add_argument("--baseline", metavar="DSCHECK", help="the `dscheck` command of a second installation")
    parser.add_argument(
        "--together",
        choices=["own-cores", "same-core"],
        help="run both installations at once where they need one core each. On their own cores this halves the wait. "
        "On the same core both meet the same noise, and only CPU times mean anything",
    )
    parser.add_argument("--runs", type=int, default=1, help="how often each command runs; figures are medians")
    parser.add_argument("--cap", type=float, metavar="SECONDS", help="kill a command after this wall-clock time")
    parser.add_argument("--options", default="", help="added to every command, as in --options='--reduce none'")
    return parser


def method_of(arguments: argparse.Namespace) -> Method:
    """Return the method that the options describe.

    Raises:
        ValueError: they cannot be carried out.
    """
    installations: list[Installation] = [[sys.executable, "-m", "dscheck"]]
    if arguments.baseline:
        baseline = shutil.which(arguments.baseline)
        if baseline is None:
            raise ValueError(f"--baseline must be a command such as /path/to/bin/dscheck, not {arguments.baseline}")
        installations.append([str(Path(baseline).absolute())])
    elif arguments.together:
        raise ValueError("--together needs --baseline")
    if arguments.together == "own-cores" and len(os.sched_getaffinity(0)) < len(installations):
        raise ValueError("--together own-cores needs two cores; use same-core")
    if arguments.runs < 1:
        raise ValueError("--runs must be at least 1")
    return Method(installations, arguments.runs, arguments.cap, arguments.together, arguments.options)


def print_commands(tables: dict[str, Table]) -> None:
    for name, table in tables.items():
        print(f"{name}: {table.summary}")
        for variant, options in table.variants.items():
            pinning = f"; cores: {table.cores[variant]}" if variant in table.cores else ""
            print(f"  variant {variant}: {options or 'no further options'}{pinning}")
        for row, workload in table.rows.items():
            print(f"  {row}: dscheck {' '.join(workload.arguments.split())}")


def warm_up(installation: Installation) -> str:
    """Fill the cache of an installation, and return its version."""
    completed([*installation, "check", SHIPPED / "two_phase_commit.dsc", "--check", "two", "--engine", "native"])
    return completed([*installation, "--version"]).output.strip()


def main(command_line: Sequence[str]) -> int:
    """Measure what the command line selects, and return the exit status."""
    parser = argument_parser()
    arguments = parser.parse_args(command_line)
    if not arguments.tables and not arguments.list:
        parser.error("name a table, or see --list")
    try:
        tables = selection(arguments.tables or ["*"], arguments.rows, arguments.variants)
        method = method_of(arguments)
    except ValueError as error:
        parser.error(str(error))
    if arguments.list:
        print_commands(tables)
        return 0
    versions = " beside ".join(map(warm_up, method.installations))
    print(f"`python bench/run.py {shlex.join(command_line)}`: {versions}; {machine()}; load {os.getloadavg()[0]:.1f}")
    is_sound = True
    for name, table in tables.items():
        print(f"\n`{name}`: {table.summary}\n")
        is_sound &= print_table(table, method)
    return 0 if is_sound else 1


if __name__ == "__main__":
    try:
        sys.exit(main(sys.argv[1:]))
    except ProgramFailed as failure:
        sys.exit(str(failure))
    except KeyboardInterrupt:
        sys.exit(130)
