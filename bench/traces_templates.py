"""CPU time and peak memory of two rules and of `dscheck events` on a Celery log, beside DuckDB's answers.

    python bench/traces_templates.py [--megabytes 100] [--layout text] [--baseline OTHER/bin/dscheck] [--keep FOLDER]
    python bench/traces_templates.py --prefix kubectl
    python bench/traces_templates.py --suite tests --megabytes 50 [--layout json]
    python bench/traces_templates.py --export loki --export elasticsearch --export otlp [--lines 100000] [--layout text]
    python bench/traces_templates.py --cluster all --megabytes 50 [--layout text] [--per-node] [--violated]

Half of the lines are events: a task is received, or it succeeds. Each figure is that of a whole command. DuckDB, if it
is installed, reads the same file with regular expressions and must also find no violation. With `--export`, the lines
are those of six pods in the export of a collector, and are also read with `as` and as `lines`. With `--cluster`,
they are those of five nodes with a lock, an election or a replicated log, which is declared with `as`.
"""

import argparse
import json
import random
import sys
import tempfile
from collections.abc import Iterator
from datetime import datetime, timedelta
from importlib.util import find_spec
from itertools import count, islice
from pathlib import Path
from uuid import UUID

from cluster_logs import CLUSTERS, write_cluster
from exported_logs import EXPORTS, exported
from processes import ProgramFailed, measured
from trace_commands import ROOT, compare, comparison_parser, formatted

EVENTS = 'event received = "Task {name}[{id}] received"\nevent done = "Task {name}[{id}] succeeded"\n'
LINES = r"""
with log as (
    select line, replace(regexp_extract(line, '\d{4}-\S+ [\d:]{8},\d+'), ',', '.')::timestamp as ts
    from read_csv($file, columns={'line': 'varchar'}, delim=E'\x01', quote='', header=false, auto_detect=false)
), received as (
    select regexp_extract(line, 'Task \S+?\[(\S+?)\] received', 1) as id, ts from log where line like '%] received%'
), done as (
    select regexp_extract(line, 'Task \S+?\[(\S+?)\] succeeded', 1) as id, ts from log where line like '%] succeeded%'
)
"""
# Each rule, with the query for its violations.
QUESTIONS = {
    "at most once": (
        "forall a, b in done: a.id == b.id implies a == b",
        "select id from done group by id having count(*) > 1",
    ),
    "answered in time": (
        "forall r in received: remaining(r) > 1min implies exists d in done: d.id == r.id and d.ts - r.ts <= 1min",
        (
            "select id from received r anti join done d on d.id = r.id and d.ts - r.ts <= interval 1 minute "
            "where (select max(ts) from log) - r.ts > interval 1 minute"
        ),
    ),
}
ONCE = f"rule r: {QUESTIONS['at most once'][0]}\n"
RULES_ON_EXPORTS = {
    **{name: f"{EVENTS}rule r: {formula}\n" for name, (formula, _) in QUESTIONS.items()},
    "as": EVENTS.replace("\n", ' as "action=step args.task={id}"\n') + ONCE,
    "lines": 'rule r: forall e in lines: e.level != "ERROR"\n',
}
DUCKDB = "import duckdb, sys; sys.exit(bool(duckdb.execute(sys.argv[1], {'file': sys.argv[2]}).fetchall()))"
PREFIXES = {
    "none": "",
    "compose": "worker-{pod}  | ",
    "kubectl": "[pod/worker-{pod}/celery] {time:%Y-%m-%dT%H:%M:%S.%f}417Z ",  # with --prefix --timestamps
}
TASKS = ("shop.tasks.charge", "shop.tasks.send_receipt", "reports.rebuild", "images.resize")


def messages(chance: random.Random) -> Iterator[tuple[str, str, str]]:
    """Yield the level, the process and the message of each line. Up to eight tasks run at a time."""
    running = []
    while True:
        running.append(f"{chance.choice(TASKS)}[{UUID(int=chance.getrandbits(128))}]")
        yield "INFO", "MainProcess", f"Task {running[-1]} received"
        worker = f"ForkPoolWorker-{chance.randint(1, 12)}"
        yield "INFO", worker, f'HTTP Request: POST http://pay/v1/orders/{chance.randrange(10**6)} "HTTP/1.1 200 OK"'
        yield "WARNING", worker, f"cache miss for customer {chance.randrange(10**5)}"
        if len(running) > 7:
            task = running.pop(chance.randrange(len(running)))
            yield "INFO", worker, f"Task {task} succeeded in {chance.random()}s: None"


def log_lines(layout: str) -> Iterator[tuple[datetime, str, str]]:
    """Yield the time, the level and the text of each line."""
    chance = random.Random(1)
    time = datetime(2025, 4, 2, 8)
    for level, process, message in messages(chance):
        time += timedelta(milliseconds=chance.randint(1, 20))
        date = time.isoformat(" ", "milliseconds").replace(".", ",")
        if layout == "json":
            line = json.dumps({"asctime": date, "levelname": level, "processName": process, "message": message})
        else:
            line = f"[{date}: {level}/{process}] {message}"
        yield time, level, line


def write_log(path: Path, size: float, layout: str, prefix: str) -> None:
    with path.open("w", encoding="utf-8") as log:
        for number, (time, _, line) in enumerate(log_lines(layout)):
            collected = time + timedelta(microseconds=number * 397 % 2000)
            size -= log.write(f"{prefix.format(pod=number % 3, time=collected)}{line}\n")
            if size <= 0:
                return


def compare_on_export(export: str, folder: Path, options: argparse.Namespace) -> None:
    log = folder / f"{export}-{options.layout}.json"
    with log.open("w", encoding="utf-8") as file:
        file.writelines(exported(export, islice(log_lines(options.layout), options.lines)))
    for name in options.only or (*RULES_ON_EXPORTS, "events"):
        if name == "events":
            compare(f"{export}: dscheck events", [log], options, command="events")
            continue
        rules = folder / f"{name.split()[-1]}.dsc"
        rules.write_text(RULES_ON_EXPORTS[name], "utf-8")
        compare(f"{export}: {name}", [log, "--rules", rules], options)


def compare_on_cluster(name: str, folder: Path, options: argparse.Namespace) -> None:
    cluster = CLUSTERS[name]
    size = options.megabytes * 1e6
    folder /= name.replace(" ", "-")
    log = write_cluster(
        folder / "logs", cluster, size, options.layout, per_node=options.per_node, is_violated=options.violated
    )
    rows = {
        "as": (cluster.declarations, int(options.violated)),
        "as and a rule": (f"{cluster.declarations}rule r: {cluster.rule}\n", int(options.violated)),
        "lines": (RULES_ON_EXPORTS["lines"], 0),
    }
    for row, (text, status) in rows.items():
        if not options.only or row in options.only:
            rules = folder / f"{row.split()[-1]}.dsc"
            rules.write_text(text, "utf-8")
            compare(f"{name}: {row}", [log, "--rules", rules], options, status)


def compare_on_suite(folder: Path, options: argparse.Namespace) -> None:
    """Check the output of Go tests of 5,000 lines each. The baseline finds the delimiter in JSON only without `^`."""
    log = folder / "suite.log"
    with log.open("w", encoding="utf-8") as file:
        for number in count():
            part, position = divmod(number, 5000)
            test = f"Test{part}"
            if options.suite == "subtests":
                test = f"Test{part // 4}" + (f"/step{part % 4}" if part % 4 else "")
            line = f"2025/03/14 10:00:01 server {number % 5} {'polls queue' if number % 4 else 'ships order'} {number}"
            if options.t_log:
                line = f"    shop_test.go:41: {line[20:]}"
            if position == 0:
                if file.tell() >= options.megabytes * 1e6:
                    break
                line = f"=== RUN   {test}"
            if options.layout == "json":
                time = f"2025-03-14T10:00:01.{number:09}Z"
                record = {"Time": time, "Action": "output", "Package": "shop", "Test": test, "Output": f"{line}\n"}
                line = json.dumps(record, separators=(",", ":"))
            print(line, file=file)
    rules = folder / "suite.dsc"
    rules.write_text('event e = "ships order {id}"\nrule r: forall a, b in e: a.id == b.id implies a == b\n', "utf-8")
    compare(options.suite, [log, "--rules", rules, "--delimiter", "=== RUN"], options)


def main() -> None:
    parser = comparison_parser(__doc__)
    parser.add_argument("--megabytes", type=float, default=100)
    parser.add_argument("--layout", choices=("text", "json", "pairs"), default="text", help="`pairs` has `node=n1`")
    parser.add_argument("--prefix", choices=PREFIXES, default="none", help="of each line of the Celery log")
    parser.add_argument("--keep", type=Path, help="write the log and the rules to this folder")
    parser.add_argument("--only", choices=(*RULES_ON_EXPORTS, "as and a rule", "events"), action="append")
    parser.add_argument("--export", choices=EXPORTS, action="append")
    parser.add_argument("--lines", type=int, default=100_000, help="of an export")
    parser.add_argument("--cluster", choices=(*CLUSTERS, "all"))
    parser.add_argument("--suite", choices=("tests", "subtests"), help="split the output of `go test`")
    parser.add_argument("--t-log", action="store_true", help="the suite prints with `t.Log`, which indents")
    parser.add_argument("--per-node", action="store_true", help="give each node of the cluster a file")
    parser.add_argument("--violated", action="store_true", help="end the log of the cluster with a violation")
    options = parser.parse_args()
    if "as and a rule" in (options.only or ()) and not options.cluster:
        parser.error("the row `as and a rule` needs --cluster")
    if options.layout == "pairs" and not options.cluster:
        parser.error("the layout `pairs` needs --cluster")
    with tempfile.TemporaryDirectory() as temporary:
        folder = Path(options.keep or temporary).resolve()
        folder.mkdir(parents=True, exist_ok=True)
        if options.suite:
            compare_on_suite(folder, options)
            return
        if options.cluster:
            for name in CLUSTERS:
                if options.cluster in (name, "all"):
                    compare_on_cluster(name, folder, options)
            return
        if options.export:
            for export in options.export:
                compare_on_export(export, folder, options)
            return
        log = folder / f"celery-{options.layout}.log"
        write_log(log, options.megabytes * 1e6, options.layout, PREFIXES[options.prefix])
        for name, (formula, query) in QUESTIONS.items():
            if options.only and name not in options.only:
                continue
            rules = folder / f"{name.split()[-1]}.dsc"
            rules.write_text(f"{EVENTS}rule r: {formula}\n", "utf-8")
            compare(name, [log, "--rules", rules], options)
            if find_spec("duckdb"):
                costs = [
                    measured([sys.executable, "-c", DUCKDB, LINES + query, log], ROOT) for _ in range(options.runs)
                ]
                if costs[0].status:
                    raise ProgramFailed(costs[0].end())
                print(f"{'  DuckDB':40}{formatted(costs)}", flush=True)
        if not options.only or "lines" in options.only:
            rules = folder / "lines.dsc"
            rules.write_text(RULES_ON_EXPORTS["lines"], "utf-8")
            compare("lines", [log, "--rules", rules], options)
        if not options.only or "events" in options.only:
            compare("dscheck events", [log], options, command="events")


if __name__ == "__main__":
    main()
