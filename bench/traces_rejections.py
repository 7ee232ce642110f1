"""Measures what it costs to explain a rejection, on logs of 50 MB whose violation is in the last lines.

python bench/traces_rejections.py --baseline /path/to/other/bin/dscheck [--megabytes 50]
"""

import json
import tempfile
from collections.abc import Callable
from datetime import datetime, timedelta
from pathlib import Path

from trace_commands import compare, comparison_parser

RULES = """event queued = "Queued task {id}"
event done = "Task {id} succeeded"
rule answered: forall q in queued: exists d in done: d.id == q.id and q -> d and d.ts - q.ts <= 5s
rule known: forall d in done: len({q.node for q in queued if q.id == d.id}) == 1
"""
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


def main() -> None:
    parser = comparison_parser(__doc__)
    parser.add_argument("--megabytes", type=float, default=50)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        rules = Path(folder, "rules.dsc")
        rules.write_text(RULES, "utf-8")
        log = Path(folder, "run.log")
        for name, (layout, others, (start, separator, end)) in LOGS.items():
            for status, verdict in enumerate(("accepted", "rejected")):
                lines = lines_of(layout, others, options.megabytes * 1e6, is_violated=bool(status))
                log.write_text(start + separator.join(lines) + end, "utf-8")
                compare(f"{name}, {verdict}", [log, "--rules", rules], options, status)


if __name__ == "__main__":
    main()
