"""Measures one rule on a long log of text, beside the same question in SQL for DuckDB with one thread.

    python bench/sql_peer.py [--lines 2000000] [--runs 3]

DuckDB only counts the late requests: it looks for no damaged or lost lines, and no ties. It needs `pip install duckdb`.
"""

import argparse
import sys
import tempfile
from pathlib import Path
from statistics import median

import log_layouts
from processes import completed, machine

QUERY = r"""
import duckdb

database = duckdb.connect(config={"threads": 1, "autoinstall_known_extensions": False})
lines = "read_csv('run.log', columns={'line': 'varchar'}, delim='\x01', quote='', header=false, auto_detect=false)"
for table, verb in (("asks", "received"), ("done", "completed")):
    columns = f"line[1:27]::timestamp ts, regexp_extract(line, 'request ([^ ]+) {verb} for', 1) id"
    database.execute(f"create table {table} as select {columns} from {lines} where contains(line, '{verb}')")
is_answered = "exists (from done b where b.id = a.id and b.ts - a.ts <= interval 5 second)"
late, total = database.execute(f"select count(*) filter (not {is_answered}), count(*) from asks a").fetchone()
assert total and not late
"""
COMMANDS = {
    "dscheck": (sys.executable, "-m", "dscheck", "verify", "run.log", "--rules", "rules.dsc"),
    "DuckDB": (sys.executable, "-c", QUERY),
}


def main() -> None:
    """Let the two programs take turns, and print their medians."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--lines", type=int, default=2_000_000)
    parser.add_argument("--runs", type=int, default=3)
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        with (folder / "run.log").open("w", encoding="utf-8") as log:
            log.writelines(log_layouts.lines_in_layout(log_layouts.jobs, log_layouts.text, arguments.lines))
        (folder / "rules.dsc").write_text("\n".join((*log_layouts.TEMPLATES, log_layouts.DEADLINE)), "utf-8")
        runs = [{tool: completed(one, folder) for tool, one in COMMANDS.items()} for _ in range(arguments.runs)]
    print(machine())
    for tool in COMMANDS:
        print(f"{tool}: {median(run[tool].cpu for run in runs):.2f} CPU seconds")


if __name__ == "__main__":
    main()
