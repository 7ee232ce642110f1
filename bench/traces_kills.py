"""CPU time and peak memory of `dscheck verify` on logs in which nodes are killed.

    python bench/traces_kills.py [--baseline other/bin/dscheck] [--kills 1000 4000] [--work 5] [--watchers]

Two nodes take a lock in turns. Each is killed while it holds it, prints one more line, and restarts with a new id.
With --watchers, three nodes suspect a killed master 8 s after the kill, which `--durations` rejects.
"""

import argparse
import tempfile
from datetime import UTC, datetime, timedelta
from pathlib import Path

from trace_commands import ROOT, compare, comparison_parser

LOCK_EVENTS = 'event got = "acquired" as "lock=L hold=true"\nevent kill = "killed" as "action=crash"\n'
WATCH_EVENTS = """
event up = "{node} is watching" as "observes=true"
event down = "{node} suspects the master" as "action=downafter"
event kill = "killed {node}" as "action=crash"
"""


def _compare_restarts(folder: Path, kills: int, options: argparse.Namespace) -> None:
    log = folder / "locks.log"
    time = datetime(2025, 1, 1, tzinfo=UTC)
    work = [f"wrote row {row} of the table of open orders" for row in range(options.work)]
    with log.open("w", encoding="utf-8") as file:
        for kill in range(kills):
            for text in ("Starting server", "acquired lock=L hold=true", *work, "killed action=crash", "draining"):
                time += timedelta(seconds=3)
                print(f"{time:%FT%T}.000Z INFO {text} node=n{kill % 2} pid={100 + kill}", file=file)
    rules = folder / "locks.dsc"
    rules.write_text(LOCK_EVENTS, "utf-8")
    compare(f"{kills:,} kills in {log.stat().st_size / 1e6:.1f} MB, by fields", [log], options)
    compare("  with `as`", [log, "--rules", rules], options)


def _compare_watchers(folder: Path, options: argparse.Namespace) -> None:
    logs = {"harness": ["12.400 killed master"]}
    for number in (1, 2, 3):
        node = f"sentinel{number}"
        logs[node] = [f"00.0{number}0 {node} is watching", f"20.5{number}0 {node} suspects the master"]
    for name, lines in logs.items():
        (folder / f"{name}.log").write_text("".join(f"2025-01-01 10:00:{line}\n" for line in lines), "utf-8")
    rules = folder / "watch.dsc"
    rules.write_text(WATCH_EVENTS, "utf-8")
    arguments = [folder, "--rules", rules, "--spec", ROOT / "bench" / "sentinels.dsc", "--durations"]
    compare("three late watchers", arguments, options, status=1)


def main() -> None:
    """Print one row per log."""
    parser = comparison_parser(__doc__)
    parser.add_argument("--kills", type=int, nargs="+", default=[1_000, 4_000])
    parser.add_argument("--work", type=int, default=5, help="the other lines of each process")
    parser.add_argument("--watchers", action="store_true", help="measure a late suspicion instead")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        if options.watchers:
            _compare_watchers(Path(folder), options)
            return
        for kills in options.kills:
            _compare_restarts(Path(folder), kills, options)


if __name__ == "__main__":
    main()
