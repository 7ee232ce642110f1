"""States per CPU second of the reference engine and the reference semantics, on Ricart-Agrawala with three nodes.

    python bench/reference_speed.py [--runs 5]

The two engines take turns in one process, so that both see the same load. The slower `definition` engine runs only a
smaller instance, on which the counts must agree.
"""

import argparse
import platform
import statistics
import time
from pathlib import Path

from dscheck.base.source import SourceFile
from dscheck.engines.strategy import explore_system
from dscheck.language.analysis import read_spec
from dscheck.model.lower import lower
from dscheck.model.plans import plans_of
from dscheck.model.system import System
from dscheck.search.exploration import Exploration

SPEC = Path(__file__).resolve().parents[1] / "specs" / "ricart_agrawala.dsc"
LARGE, SMALL = "three", "twice"


def system_of(check: str) -> System:
    """The transition system of one check of the spec."""
    checked = read_spec(SourceFile.read(SPEC))
    plan = next(plan for plan in plans_of(checked, {}) if plan.name == check)
    return lower(checked, plan.configuration)


def timed(system: System, engine: str) -> tuple[Exploration, float]:
    """One exploration, compiling included, and its CPU seconds."""
    started = time.process_time()
    exploration = explore_system(system, engine)
    return exploration, time.process_time() - started


def main() -> None:
    """Print one row per engine and instance."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--runs", type=int, default=5)
    runs = parser.parse_args().runs
    rows = [("reference", LARGE), ("reference", SMALL), ("definition", SMALL)]
    systems = {check: system_of(check) for check in (LARGE, SMALL)}
    rates: dict[tuple[str, str], list[float]] = {row: [] for row in rows}
    counts: dict[tuple[str, str], tuple[int, int, int]] = {}
    for _ in range(runs):
        for engine, check in rows:
            exploration, seconds = timed(systems[check], engine)
            totals = exploration.statistics
            counts[engine, check] = (totals.states, totals.transitions, totals.depth)
            rates[engine, check].append(totals.states / seconds)
    assert counts["reference", SMALL] == counts["definition", SMALL], "the engines disagree"
    print(f"{platform.machine()}, Python {platform.python_version()}, {runs} runs, states per CPU second")
    print(f"{'engine':<12}{'check':<8}{'states':>8}{'transitions':>13}{'min':>10}{'median':>10}{'max':>10}")
    for engine, check in rows:
        states, transitions, _ = counts[engine, check]
        rate = rates[engine, check]
        shown = "".join(f"{value:>10,.0f}" for value in (min(rate), statistics.median(rate), max(rate)))
        print(f"{engine:<12}{check:<8}{states:>8,}{transitions:>13,}{shown}")
    ratio = statistics.median(rates["reference", SMALL]) / statistics.median(rates["definition", SMALL])
    print(f"reference / definition on `{SMALL}`: {ratio:.0f}")


if __name__ == "__main__":
    main()
