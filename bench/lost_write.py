"""Compares two versions of `dscheck run` on a toy store: how soon a lost write fails, and what a correct store costs.

    python bench/lost_write.py --baseline /path/to/other/bin/dscheck [--runs 3]

The store has one node, which is restarted twelve times. With the bug it keeps nothing on disk, so the first restart
loses acknowledged writes. Its client is a Python class, since commands would hide the CPU time of dscheck in their own.
The CPU time is that of the main process, which verifies the history, and of its fork server. It omits the process that
performs the run, the clients and the store, since the kernel discards the times of a child that nobody waits for.
The versions take turns with the same seeds. Each run has a private network.
"""

import argparse
import statistics
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path

from processes import Cost, Program, ProgramFailed, machine, measured

DSCHECK = (sys.executable, "-m", "dscheck")
RUN_FILE = f"""
private_network = true
nodes.1 = '"{sys.executable}" -S "$HERE/store.py"'
ports.1 = [7401]
workload.client = "client.py:Store"
faults.kinds = ["restart"]
"""
STORE = """
import os, socketserver, threading

lock = threading.Lock()
journal = open(os.devnull if os.environ["BUG"] else "journal", "ab+", buffering=0)
journal.seek(0)
data = dict(line.split() for line in journal.read().splitlines())

class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            key, *value = line.split()
            with lock:
                if value:
                    journal.write(line)
                    data[key] = value[0]
                reply = data.get(key, b"none")
            self.wfile.write(reply + b"\\n")

socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer.request_queue_size = 128
socketserver.ThreadingTCPServer(("127.0.0.1", 7401), Handler).serve_forever()
"""
CLIENT = """
import socket

class Store:
    def __init__(self, port):
        self.file = socket.create_connection(("127.0.0.1", port)).makefile("rw")

    def ask(self, request):
        self.file.write(request + "\\n")
        self.file.flush()
        reply = self.file.readline().strip()
        return None if reply == "none" else int(reply)

    def write(self, key, value):
        self.ask(f"{key} {value}")

    def read(self, key):
        return self.ask(key)
"""


def cost_of(dscheck: Sequence[str], folder: Path, seed: int, *, has_bug: bool) -> Cost:
    """Perform one run.

    Raises:
        ProgramFailed: its verdict is wrong.
    """
    command = [*dscheck, "run", "store.run.toml", "--runs", "1", "--seed", str(seed)]
    cost = measured(Program(command, folder, {"BUG": "1" if has_bug else "", "TMPDIR": str(folder)}))
    if cost.status != int(has_bug) or (has_bug and "REJECTED" not in cost.output):
        raise ProgramFailed(cost.end())
    return cost


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--baseline", required=True, help="another dscheck")
    parser.add_argument("--runs", type=int, default=3, help="each figure is the median of so many")
    options = parser.parse_args()
    print(machine(), end="\n\n")
    print("| store | measure | baseline | this version | ratio |\n|---|---|--:|--:|--:|")
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        for file, text in {"store.run.toml": RUN_FILE, "store.py": STORE, "client.py": CLIENT}.items():
            (folder / file).write_text(text, "utf-8")
        for store, measure, has_bug in (("loses writes", "seconds", True), ("correct", "CPU seconds", False)):
            pairs = []
            for seed in range(1, options.runs + 1):
                costs = [cost_of(one, folder, seed, has_bug=has_bug) for one in ([options.baseline], DSCHECK)]
                pairs.append([cost.wall if has_bug else cost.cpu for cost in costs])
            baseline, own = map(statistics.median, zip(*pairs, strict=True))
            print(f"| {store} | {measure} | {baseline:.1f} | {own:.1f} | {own / baseline:.2f} |", flush=True)


if __name__ == "__main__":
    main()
