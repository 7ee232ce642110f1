"""CPU time and peak memory of `dscheck verify` on a logfmt log, at its full size and at a tenth of it.

    python bench/traces_logfmt.py [--lines 1000000]

Five nodes hold one election after another. Every second line is an event; the others are requests with quoted and
bracketed values. If reading is linear, the time per line is the same at both sizes, once start-up is subtracted.
"""

import tempfile
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path

from trace_commands import comparison_parser, dscheck_cost, formatted

NODES = 5
START = datetime(2025, 3, 14, 10, tzinfo=UTC)


def log_lines(count: int) -> Iterator[str]:
    """Yield the lines of a log in which every term has one leader."""
    for number in range(count):
        term, node = divmod(number // 2, NODES)
        time = (START + timedelta(milliseconds=7 * number)).isoformat(timespec="milliseconds")
        if number % 2:
            fields = f'msg="request served" path=/v1/items/{number} body=Item(id={number}, size=3) took=1.2ms'
        else:
            fields = f'msg="role changed" role={"leader" if node == term % NODES else "follower"} term={term + 1}'
        yield f"time={time} level=info node=n{node} {fields}\n"


def main() -> None:
    """Print one row per size."""
    parser = comparison_parser(__doc__)
    parser.add_argument("--lines", type=int, default=1_000_000)
    options = parser.parse_args()
    start_up = 0.0
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder) / "service.log"
        for count in (2 * NODES, options.lines // 10, options.lines):
            with path.open("w", encoding="utf-8") as file:
                file.writelines(log_lines(count))
            costs = [dscheck_cost(["verify", path], options.baseline) for _ in range(options.runs)]
            cpu = min(cost.cpu for cost in costs)
            rate = f"   {(cpu - start_up) / count * 1e6:.1f} µs per line" if start_up else "   start-up"
            start_up = start_up or cpu
            print(f"{count:>9,} lines {formatted(costs)}{rate}", flush=True)


if __name__ == "__main__":
    main()
