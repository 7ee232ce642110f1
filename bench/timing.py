"""CPU time to check a timing block of 50 events, excluding the time to load z3.

    python bench/timing.py [--events 50] [--runs 3]

Each shape has a maximum, a minimum, a `possible` query and an `expect` over its events. `free` is the hardest: its
events are unordered, so z3 must find the order in which two drifting clocks differ most.
"""

import argparse
import statistics
import time
from collections.abc import Callable

from dscheck.base.options import Limits
from dscheck.base.source import SourceFile
from dscheck.language import syntax
from dscheck.language.parser import parse
from dscheck.results.verdict import BlockResult
from dscheck.timing.runner import check_timing


def chain(events: int) -> list[str]:
    """One message passes through all processes, and two clocks are read at every event."""
    lines = ["at e0"] + [f"at e{n} after e{n - 1} by [1, 3]" for n in range(1, events)]
    lines += ["clock C drift 0.01 offset 5", "clock D drift 0.02"]
    lines += [f"given C(e{n}) - D(e{n}) <= 10" for n in range(events)]
    return [*lines, *_queries(f"C(e{events - 1}) - D(e0)")]


def broadcast(events: int) -> list[str]:
    """One event precedes all others, which are unordered."""
    lines = ["at e0"] + [f"at e{n} after e0 by [0, 10]" for n in range(1, events)]
    lines += ["clock C drift 0.01", "clock D drift 0.01"]
    lines += [f"given C(e{n}) - C(e0) >= 1" for n in range(1, events)]
    lines.append(f"let last = max({', '.join(f'T(e{n})' for n in range(1, events))})")
    return [*lines, *_queries(f"last - T(e0) + D(e{events - 1}) - D(e1)")]


def averages(events: int) -> list[str]:
    """The average of many clock readings, each after a different delay."""
    lines = ["at s"] + [f"at e{n} after s by [4, {5 + n}]" for n in range(1, events)]
    lines += ["clock S perfect", "clock C drift 0.0001 offset [-5, 5]"]
    total = " + ".join(f"C(e{n})" for n in range(1, events))
    return [*lines, f"let average = ({total}) / {events - 1}", *_queries("average - S(s)")]


def free(events: int) -> list[str]:
    """No order at all, and two drifting clocks that are read at every event."""
    lines = [f"at e{n}" for n in range(events)] + ["clock C drift 0.01 offset 5", "clock D drift 0.02 offset 5"]
    lines += [f"given {n} <= C(e{n}) <= {n + 10}" for n in range(events)]
    lines += [f"given D(e{n}) >= {n}" for n in range(events)]
    return [*lines, *_queries(f"D(e{events // 2}) - C(e1)")]


def _queries(quantity: str) -> list[str]:
    return [
        f"query most = max {quantity}",
        f"query least = min {quantity}",
        f"query beyond = possible {quantity} > 1000000",
        "expect least <= most and not beyond",
        f"expect {quantity} <= 1000000",
    ]


SHAPES: dict[str, Callable[[int], list[str]]] = {
    "chain": chain,
    "broadcast": broadcast,
    "averages": averages,
    "free": free,
}


def timed_check(lines: list[str]) -> tuple[BlockResult, float]:
    """Check a block with these lines, and return its result and CPU seconds."""
    start_time = time.process_time()
    source = SourceFile("<bench>", "protocol Bench\n\ntiming block:\n" + "".join(f"    {line}\n" for line in lines))
    block = next(declaration for declaration in parse(source).declarations if isinstance(declaration, syntax.Timing))
    result = check_timing(source, block, {}, Limits(timeout=60))
    return result, time.process_time() - start_time


def main() -> None:
    """Print one row per shape."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--events", type=int, default=50)
    parser.add_argument("--runs", type=int, default=3)
    parser.add_argument("--shape", choices=SHAPES, default=None)
    arguments = parser.parse_args()
    timed_check(chain(2))  # loads z3 and the tables of the grammar
    print(f"{'shape':12} {'min s':>8} {'median s':>9}  results")
    for name, shape in SHAPES.items():
        if arguments.shape not in {None, name}:
            continue
        costs, values = [], ""
        for _ in range(arguments.runs):
            result, seconds = timed_check(shape(arguments.events))
            costs.append(seconds)
            values = ", ".join(claim.value or claim.outcome.value for claim in result.claims)
        print(f"{name:12} {min(costs):8.2f} {statistics.median(costs):9.2f}  {values}")


if __name__ == "__main__":
    main()
