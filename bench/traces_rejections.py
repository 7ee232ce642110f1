"""Measures what it costs to explain a rejection, on long logs whose violation is in the last lines.

    python bench/traces_rejections.py --baseline /path/to/other/bin/dscheck [--megabytes 50] [--lines N] [--only NAME]

The log for `lock_rules` has a million lines, and none matches two of its optional templates.
"""

import argparse
import json
import tempfile
from collections.abc import Callable
from datetime import datetime, timedelta
from pathlib import Path

from service_rules import RULES as SHIPPED_RULES
from service_rules import write_log
from trace_commands import compare, comparison_parser

RULES = """event queued = "Queued task {id}"
event done = "Task {id} succeeded"
rule answered: forall q in queued: exists d in done: d.id == q.id and q -> d and d.ts - q.ts <= 5s
rule known: forall d in done: len({q.node for q in queued if q.id == d.id}) == 1
"""
LOCK = "lock_rules"
START = datetime.fromisoformat("2025-04-02T08:00:00Z")


def text_line(time: str, message: str) -> str:
    return f"{time} INFO shop.worker: {message}"


def cloud_record(time: str, message: str) -> str:
    record = {"timestamp": time, "textPayload": message, "logName": "projects/p/logs/stdout", "resource": {}}
    return json.dumps(record, indent=2)


# The layout of a line, the number of other lines for each task, and the text before, between and after the lines.
LOGS = {
    "only events": (text_line, 0, ("", "\n", "\n")),
    "few events": (text_line, 200, ("", "\n", "\n")),
    "one JSON document": (cloud_record, 20, ("[\n", ",\n", "\n]\n")),
}


def lines_of(layout: Callable[[str, str], str], others: int, size: float, *, is_violated: bool) -> list[str]:
    lines: list[str] = []

    def add(*messages: str) -> int:
        for message in messages:
            time = START + timedelta(milliseconds=len(lines))
            lines.append(layout(time.isoformat(timespec="milliseconds"), message))
        return sum(map(len, lines[-len(messages) :]))

    while size > 0:
        task = len(lines)
        size -= add(f"Queued task {task}", *[f"GET /orders/{task} answered"] * others, f"Task {task} succeeded")
    if is_violated:
        add("Queued task lost", "Task unknown succeeded")
    return lines


def compare_layout(name: str, folder: Path, options: argparse.Namespace) -> None:
    layout, others, (start, separator, end) = LOGS[name]
    rules = folder / "rules.dsc"
    rules.write_text(RULES, "utf-8")
    log = folder / "run.log"
    for status, verdict in enumerate(("accepted", "rejected")):
        lines = lines_of(layout, others, options.megabytes * 1e6, is_violated=bool(status))
        log.write_text(start + separator.join(lines) + end, "utf-8")
        compare(f"{name}, {verdict}", [log, "--rules", rules], options, status)


def compare_lock(folder: Path, options: argparse.Namespace) -> None:
    log = folder / "lock.log"
    write_log(log, "lock", options.lines)
    arguments: list[str | Path] = [log, "--rules", SHIPPED_RULES / "lock_rules.dsc", "--finished"]
    compare(f"{LOCK}, accepted", arguments, options)
    with log.open("a", encoding="utf-8") as file:
        file.write("2025-04-03T08:00:00.000+00:00 node 1 requests the lock\n")
    compare(f"{LOCK}, rejected", arguments, options, status=1)


def main() -> None:
    parser = comparison_parser(__doc__)
    parser.add_argument("--megabytes", type=float, default=50, help="the size of the log of each layout")
    parser.add_argument("--lines", type=int, default=1_000_000, help=f"the length of the log for {LOCK}")
    parser.add_argument("--only", choices=[*LOGS, LOCK], action="append")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        for name in options.only or [*LOGS, LOCK]:
            if name == LOCK:
                compare_lock(Path(folder), options)
            else:
                compare_layout(name, Path(folder), options)


if __name__ == "__main__":
    main()
