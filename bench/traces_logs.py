"""CPU time and peak memory of `dscheck verify` on long service logs, beside a `json.loads` loop over the same lines.

    python bench/traces_logs.py [--megabytes 100] [--only json,text] [--baseline OTHER/bin/dscheck] [--file LOG]

Three workers take turns with a lock, or five nodes hold elections; the other lines are requests. `varied` has 2,000
kinds of message with random names, and the node in every line. `linear` is the JSON log at ten times the size.
`recorder` times one event. For a log of text, the loop decodes the same records written as JSON.

An irrelevant line is only counted, unless a mapping makes every line count, as `carry` does. A recorder's stream is
several times slower once it has a value that is not built in: it then looks for different values recorded alike.
"""

import json
import random
import string
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from datetime import datetime, timedelta
from itertools import count, product
from pathlib import Path
from statistics import median
from subprocess import PIPE
from typing import Any, NamedTuple

from processes import measured
from trace_commands import ROOT, compare, comparison_parser, dscheck_cost, formatted

START = datetime(2026, 3, 14)
MAPPING = "node = worker\nts = time\nlock = resource\nhold = msg\n  lock acquired -> true\n  lock released -> false\n"
JSON_LOOP = "import json, sys\nfor line in open(sys.argv[1], encoding='utf-8'): json.loads(line[line.index('{'):])"
# Each statement records two events.
RECORDING_CALLS = {
    "call": "with recorder.call(node, 'write', value, key=key) as call: call.ok(value)",
    "operation": "for kind in ('invoke', 'ok'): recorder.operation(node, kind, 'write', value, key)",
    "transaction": "with recorder.transaction(node) as open: open.read(key, value); open.write(key, value)",
    "event": "recorder.event(node, 'put', args={'value': value}); recorder.event(node, 'store', value=value)",
    "message": "recorder.receive('s', recorder.send(node, 's', 'Put', args={'value': value}), value=value)",
    "lock": "with recorder.holding(node, key): pass",
    "role": "recorder.leader(node, n); recorder.role(node, 'follower', n)",
}
RECORDED_VALUES = {
    "int": "n",
    "text": "f'v{n}'",
    "list": "[n, n + 1]",
    "dict": "{'id': n, 'name': f'v{n}'}",
    "nested dict": "{'id': n, 'paid': True, 'user': {'name': f'v{n}', 'city': 'Oslo'}, 'items': [n, 2], 'sum': 1.5}",
}
# Answers each line `stream<TAB>statement<TAB>value` with the microseconds per event of one more round.
RECORDING = """
import sys, time, dscheck
ROUND = "for n in range(first, first + 500):\\n node, key, value = f'c{n % 5}', f'k{n % 10}', VALUE\\n STATEMENT"
case = None
for line in sys.stdin:
    if line != case:
        case, first, (stream, statement, value) = line, 0, line[:-1].split("\\t")
        recorder = dscheck.TraceRecorder(stream_to=stream or None)
        code = compile(ROUND.replace("VALUE", value).replace("STATEMENT", statement), "round", "exec")
    first, start = first + 500, time.process_time()
    exec(code)
    print((time.process_time() - start) / 1000 * 1e6, flush=True)
"""
RECORDING_ROUNDS = 9

Message = tuple[str, dict[str, Any]]


def lock(number: int) -> Message:
    """Return an event with native fields."""
    return "lock", {"node": f"worker-{number // 2 % 3}", "lock": "invoices", "hold": number % 2 == 0}


def lock_in_other_words(number: int) -> Message:
    """Return an event that only a mapping can read."""
    message = "lock released" if number % 2 else "lock acquired"
    return message, {"worker": f"worker-{number // 2 % 3}", "resource": "invoices"}


def role(number: int) -> Message:
    """Return an event of an election, whose values do not repeat."""
    term, node = divmod(number, 5)
    return "role changed", {"node": f"n{node}", "role": "leader" if node == term % 5 else "follower", "term": term + 1}


def etcd_role(number: int) -> Message:
    """Return an event in the words of etcd."""
    _, fields = role(number)
    return f"5d923f548df014c{number % 5} became {fields['role']} at term {fields['term']}", {}


def patroni_role(number: int) -> Message:
    """Return a line that a member of Patroni writes in every cycle."""
    state = "(pg2), a secondary, and following a leader (pg1)" if number % 2 else "(pg1), the leader with the lock"
    return f"no action. I am {state}", {}


def lock_among_words(number: int) -> Message:
    """Return an event whose shape never repeats."""
    generator = random.Random(number)
    return _word(generator), lock(number)[1] | {"user": _word(generator)}


def request(generator: random.Random) -> Message:
    """Return an irrelevant message of one shape."""
    fields = {"method": "GET", "path": f"/api/orders/{generator.randrange(99999)}", "status": 200}
    return "request completed", fields | {
        "duration_ms": generator.randrange(120),
        "request_id": f"{generator.getrandbits(64):016x}",
    }


def varied(generator: random.Random) -> Message:
    """Return an irrelevant message of one of many shapes."""
    kind = random.Random(generator.randrange(2000))
    words = [_word(kind) for _ in range(kind.randrange(4, 9))]
    fields = {key: _word(generator) for key in words[3:]}
    return " ".join(words[:3]), {"node": f"worker-{generator.randrange(3)}", **fields, "n": generator.randrange(999)}


def _word(generator: random.Random) -> str:
    return "".join(generator.choices(string.ascii_lowercase, k=generator.randrange(4, 10)))


def as_json(time: str, message: str, fields: dict[str, Any]) -> str:
    """Format a line like slog's JSON handler."""
    return json.dumps({"time": f"{time}Z", "level": "INFO", "msg": message, **fields}, separators=(",", ":"))


def as_text(time: str, message: str, fields: dict[str, Any]) -> str:
    """Format a line like Python's `logging`."""
    pairs = " ".join(f"{key}={value}" for key, value in fields.items())
    return f"{time.replace('T', ' ').replace('.', ',')} - shop - INFO - {message} {pairs}"


def as_logfmt(time: str, message: str, fields: dict[str, Any]) -> str:
    """Format a line like slog's text handler."""
    return f'time={time}Z level=INFO msg="{message}" ' + " ".join(f"{key}={value}" for key, value in fields.items())


class Log(NamedTuple):
    """How to write a log in which one line in `period` is an event."""

    layout: Callable[[str, str, dict[str, Any]], str]
    period: int = 100
    event: Callable[[int], Message] = lock
    other: Callable[[random.Random], Message] = request
    prefix: str = ""

    def lines(self) -> Iterator[str]:
        """Yield lines without end."""
        generator = random.Random(1)
        for number in count():
            time = (START + timedelta(milliseconds=17 * number)).isoformat(timespec="milliseconds")
            message = self.other(generator) if number % self.period else self.event(number // self.period)
            yield f"{self.prefix.format(time)}{self.layout(time, *message)}\n"

    def write(self, path: Path, *, size: float = float("inf"), line_count: int = 0) -> None:
        """Write about this many bytes or lines, up to the release of the lock."""
        with path.open("w", encoding="utf-8") as file:
            for number, line in enumerate(self.lines()):
                if number % (2 * self.period) == 0 and (size <= 0 or 0 < line_count <= number):
                    return
                size -= file.write(line)


LOGS = {
    "json": Log(as_json),
    "text": Log(as_text),
    "json-half": Log(as_json, 2),
    "text-half": Log(as_text, 2),
    "elections-half": Log(as_logfmt, 2, role),
    "json-mapped": Log(as_json, event=lock_in_other_words),
    "logfmt-mapped": Log(as_logfmt, event=lock_in_other_words),
    "json-mapped-half": Log(as_json, 2, lock_in_other_words),
    "compose": Log(as_json, prefix="shop-1  | "),
    "kubectl": Log(as_text, prefix="[pod/shop-0/app] {}000000Z "),
    "json-varied": Log(as_json, other=varied),
    "text-varied": Log(as_text, other=varied),
    "varied-half": Log(as_logfmt, 2, lock_among_words, varied),
    "etcd": Log(as_json, event=etcd_role),
    "patroni-half": Log(as_text, 2, patroni_role),
    "pattern": Log(as_text),
}
OPTIONS = {
    "etcd": ["--mapping", "etcd"],
    "patroni-half": ["--mapping", "patroni"],
    "pattern": [
        "--skip-unmatched",
        "--pattern",
        r"(?<ts>\S+ \S+) .* node=(?<node>\S+) lock=(?<lock>\w+) hold=(?<hold>\w+)",
    ],
}


def time_json_loop(path: Path) -> None:
    """Print the cost of only decoding the lines of a log."""
    print(f"{'  json.loads':40}{formatted([measured([sys.executable, '-c', JSON_LOOP, path], ROOT, {})])}", flush=True)


def time_growth(path: Path, size: float) -> None:
    """Print the cost of the JSON log at ten times a size, and its ratio to that at this size."""
    costs = []
    for factor in (1, 10):
        LOGS["json"].write(path, size=size * factor)
        costs.append(dscheck_cost(["verify", path]))
    print(f"{'linear':40}{formatted(costs[1:])}   {costs[1].cpu / costs[0].cpu:.1f} times a tenth of it", flush=True)
    time_json_loop(path)


def time_recorder(folder: Path, baseline: Path | None) -> None:
    """Print the microseconds for one event of each kind of call and value. The versions take turns in short rounds."""
    pythons = [(Path(sys.executable), ROOT), *([(baseline.with_name("python"), folder)] if baseline else [])]
    with ExitStack() as stack:
        workers = [
            stack.enter_context(
                subprocess.Popen([python, "-c", RECORDING], cwd=cwd, stdin=PIPE, stdout=PIPE, text=True)
            )
            for python, cwd in pythons
        ]
        for where, (call, statement) in product(("in memory", "streamed"), RECORDING_CALLS.items()):
            for name, value in RECORDED_VALUES.items() if "value" in statement else [("", "None")]:
                rounds = [
                    [
                        _round(one, folder / f"{one.pid}" if where == "streamed" else "", statement, value)
                        for one in workers
                    ]
                    for _ in range(RECORDING_ROUNDS)
                ]
                ratio = f"   {median(own / other for own, other in rounds):.2f} times the baseline" if baseline else ""
                print(f"{where:12}{call:14}{name:14}{median(one[0] for one in rounds):7.1f} µs{ratio}", flush=True)


def _round(worker: subprocess.Popen[str], stream: Path | str, statement: str, value: str) -> float:
    assert worker.stdin is not None
    assert worker.stdout is not None
    print(stream, statement, value, sep="\t", file=worker.stdin, flush=True)
    return float(worker.stdout.readline())


def main() -> None:
    """Print one row per workload."""
    parser = comparison_parser(__doc__)
    parser.add_argument("--megabytes", type=float, default=100)
    parser.add_argument("--only", default=",".join([*LOGS, "linear", "recorder"]), help="workloads, with commas")
    parser.add_argument("--file", type=Path, help="time this accepted log instead")
    options = parser.parse_args()
    if options.file:
        compare(options.file.name, [options.file.resolve()], options)
        return
    with tempfile.TemporaryDirectory() as folder:
        path, mapping = Path(folder, "service.log"), Path(folder, "lock.map")
        mapping.write_text(MAPPING, "utf-8")
        for name in options.only.split(","):
            if name == "recorder":
                time_recorder(Path(folder), options.baseline)
            elif name == "linear":
                time_growth(path, options.megabytes * 1e6)
            else:
                LOGS[name].write(path, size=options.megabytes * 1e6)
                compare(
                    name, [path, "--mapping", mapping] if "mapped" in name else [path, *OPTIONS.get(name, ())], options
                )
                if LOGS[name].layout is not as_json:
                    with path.open("rb") as file:
                        lines = sum(1 for _ in file)
                    LOGS[name]._replace(layout=as_json).write(path, line_count=lines)
                time_json_loop(path)


if __name__ == "__main__":
    main()
