"""Measures how many operations the clients of a `[workload]` reach with a class, and how the final reads grow.

    python bench/store_clients.py [--rate 25] [--clients 6]

It performs two runs of ten seconds on a store in memory. The second has ten times the `rate`, and so about ten times
the keys. The final reads are timed from the end of the last other operation, so they include reading the history back.
"""

import argparse
import json
import subprocess
import sys
import tempfile
from pathlib import Path

REST_SECONDS = 0.01
RUN_FILE = """
private_network = true
rest = "{rest}s"
nodes = {{ 1 = '"{python}" "$HERE/store.py"' }}
ports = {{ 1 = [7401] }}
workload = {{ client = "client.py:Store", clients = {clients}, rate = {rate} }}
faults = {{ count = 0 }}
"""
STORE = """
import socketserver

data = {}

class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            key, *value = line.split()
            if value:
                data[key] = value[0]
            self.wfile.write(data.get(key, b"none") + b"\\n")

socketserver.ThreadingTCPServer.request_queue_size = 128
socketserver.ThreadingTCPServer(("127.0.0.1", 7401), Handler).serve_forever()
"""
# The class runs in the process of the clients, so it can report their CPU time, with its own sockets included.
CLIENT = """
import itertools, socket, time

calls = itertools.count(1)

class Store:
    def __init__(self, port):
        self.node = socket.create_connection(("127.0.0.1", port))

    def ask(self, request):
        self.node.sendall(f"{request}\\n".encode())
        return self.node.recv(100).strip()

    def write(self, key, value):
        if next(calls) % 20 == 0:
            with open("cpu", "a") as samples:
                samples.write(f"{time.time_ns()} {time.process_time()}\\n")
        return bool(self.ask(f"{key} {value}"))

    def read(self, key):
        reply = self.ask(key)
        return None if reply == b"none" else reply

    def close(self):
        self.node.close()
"""


def perform(folder: Path, rate: int, clients: int) -> Path:
    """Perform one run, and return its folder."""
    (folder / "store.py").write_text(STORE, "utf-8")
    (folder / "client.py").write_text(CLIENT, "utf-8")
    text = RUN_FILE.format(python=sys.executable, rest=REST_SECONDS, rate=rate, clients=clients)
    (folder / "store.run.toml").write_text(text, "utf-8")
    command = [sys.executable, "-m", "dscheck", "run", "store.run.toml", "--runs", "1", "--keep", f"runs-{rate}"]
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    if done.returncode:
        sys.exit(done.stdout + done.stderr)
    return folder / f"runs-{rate}" / "run-1"


def measured(run: Path) -> str:
    """Return the cells of a run's row."""
    _, *events = map(json.loads, (run / "history.jsonl").read_text("utf-8").splitlines())
    final = [event for event in events if event["node"].startswith("final")]
    times = [event["ts"] for event in events if event["kind"] == "ok" and not event["node"].startswith("final")]
    per_second = len(times) / (times[-1] - times[0]) * 1e9
    samples = sorted(tuple(map(float, row.split())) for row in (run / "workload/cpu").read_text("utf-8").splitlines())
    (start, start_cpu), (end, end_cpu) = samples[0], samples[-1]
    per_cpu_second = sum(start <= time <= end for time in times) / (end_cpu - start_cpu)
    keys = len({event["key"] for event in final})
    final_seconds = (final[-1]["ts"] - times[-1]) / 1e9 - REST_SECONDS
    return f"{per_second:,.0f} | {per_cpu_second:,.0f} | {keys:,} | {final_seconds:.2f}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rate", type=int, default=25, help="the `rate` of the first run")
    parser.add_argument("--clients", type=int, default=6)
    options = parser.parse_args()
    print("| `rate` | operations per second | per CPU second of the clients | keys | seconds of final reads |")
    print("|--:|--:|--:|--:|--:|")
    with tempfile.TemporaryDirectory() as folder:
        for rate in (options.rate, 10 * options.rate):
            print(f"| {rate} | {measured(perform(Path(folder), rate, options.clients))} |", flush=True)


if __name__ == "__main__":
    main()
