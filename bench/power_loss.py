"""Measures what the fault `power_loss` costs while no fault is injected: the time of a durable write, and memory.

    python bench/power_loss.py [--writes 1000] [SERVER ...]

Each server runs twice in one `dscheck run`, as a victim and as a node that is spared, and a client writes to both in
turn. The run has a private network, so no port of this machine is used. For root, PostgreSQL runs as `nobody`.
"""

import argparse
import os
import shutil
import sys
import tempfile
from pathlib import Path

from processes import completed, machine

DSCHECK = (sys.executable, "-m", "dscheck")
CLIENTS = Path(__file__).parents[1] / "tests/fault_injection/disks/servers/clients.py"
MEGABYTES = (10, 1000)
# PostgreSQL refuses to run as root.
AS_NOBODY = "chown 65534 . && setpriv --reuid 65534 --regid 65534 --clear-groups" if os.geteuid() == 0 else ""

# The class of each client, and a command that listens on port 700$NAME.
SERVERS = {
    "redis": ("Lines", 'redis-server --bind 127.0.0.1 --port 700$NAME --save "" --appendonly yes --appendfsync always'),
    "etcd": (
        "Etcd",
        (
            "etcd --listen-client-urls http://127.0.0.1:700$NAME --advertise-client-urls http://127.0.0.1:700$NAME"
            " --listen-peer-urls http://127.0.0.1:800$NAME --initial-advertise-peer-urls http://127.0.0.1:800$NAME"
            " --initial-cluster default=http://127.0.0.1:800$NAME"
        ),
    ),
    "postgresql": (
        "PostgreSQL",
        (
            "PATH=$PATH:$(ls -d /usr/lib/postgresql/*/bin | tail -n 1);"
            f" {AS_NOBODY} initdb --pgdata data --username test --auth trust --no-sync --no-locale &&"
            f' {AS_NOBODY} postgres -D data -h 127.0.0.1 -p 700$NAME -k "" -c dynamic_shared_memory_type=mmap'
        ),
    ),
}
RUN = """\
verify = "--rules rules.dsc"
ready = "the node starts"
progress = "works"
rest = "10ms"
patience = "600s"
private_network = true
nodes.1 = '''echo the node starts; {node}'''
nodes.2 = '''echo the node starts; {other}'''
clients.load = '''{client}'''
faults = {{ kinds = ["power_loss"], victims = ["1"], count = 0, gap = "10ms" }}
"""
RULES = 'event works = "the client works"\nrule ends: count(e in works) == 2\n'
# dscheck copies the victim's files after the first line, before the measurement begins.
LOAD = """\
import statistics, sys, time
import clients

def connect(port):
    while True:
        try:
            client = getattr(clients, sys.argv[1])(port)
            getattr(client, "setup", lambda: None)()
            client.add("first", 1)
            return client
        except OSError:
            time.sleep(0.1)

servers = {connect(7001): [], connect(7002): []}
print("the client works")
time.sleep(2)
for value in range(int(sys.argv[2])):
    for server, times in servers.items():
        start = time.perf_counter()
        server.add("key", value)
        times.append(time.perf_counter() - start)
open("../../../result", "w").write(" ".join(str(statistics.median(times)) for times in servers.values()))
print("the client works")
"""
WRITER = """\
import os, re, sys, time

def status(pid, key):
    return int(re.search(key + r":\\s+(\\d+)", open(f"/proc/{pid}/status").read())[1])

print("the client works")
time.sleep(2)
with open("data", "wb", buffering=0) as file:
    for _ in range(int(sys.argv[1])):
        file.write(os.urandom(1 << 20))
    os.fsync(file.fileno())
    start = time.perf_counter()
    os.fsync(file.fileno())
open("../../../result", "w").write(f"{status(status('self', 'TracerPid'), 'VmHWM')} {time.perf_counter() - start}")
print("the client works")
time.sleep(600)
"""


def result_of(node: str, other: str, client: str) -> list[float]:
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        folder.chmod(0o755)  # for `nobody`
        run_file = RUN.format(node=node, other=other, client=client)
        for file, text in {
            "bench.run.toml": run_file,
            "rules.dsc": RULES,
            "load.py": LOAD,
            "writer.py": WRITER,
        }.items():
            (folder / file).write_text(text, "utf-8")
        shutil.copy(CLIENTS, folder)
        completed([*DSCHECK, "run", "bench.run.toml", "--runs", "1", "--keep", "runs"], folder)
        return list(map(float, (folder / "result").read_text("utf-8").split()))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--writes", type=int, default=1000, help="each time is the median of so many")
    parser.add_argument("servers", nargs="*", help=f"of {', '.join(SERVERS)} and memory; all by default")
    options = parser.parse_args()
    names = options.servers or [*SERVERS, "memory"]
    if unknown := set(names) - {*SERVERS, "memory"}:
        parser.error(f"unknown: {', '.join(unknown)}")
    print(machine(), end="\n\n")
    print("| server | ms per durable write | under the tracer | ratio |\n|---|--:|--:|--:|")
    for name in filter(SERVERS.__contains__, names):
        client, command = SERVERS[name]
        traced, plain = result_of(command, command, f'"{sys.executable}" "$HERE/load.py" {client} {options.writes}')
        print(f"| {name} | {plain * 1000:.2f} | {traced * 1000:.2f} | {traced / plain:.2f} |", flush=True)
    if "memory" in names:
        print("\n| MB in one file | MB of the tracer's memory | ms per sync |\n|--:|--:|--:|")
        for size in MEGABYTES:
            kilobytes, seconds = result_of(f'"{sys.executable}" "$HERE/writer.py" {size}', "sleep 600", "sleep 600")
            print(f"| {size:,} | {kilobytes / 1024:.1f} | {seconds * 1000:.0f} |", flush=True)


if __name__ == "__main__":
    main()
