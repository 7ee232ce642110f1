"""Generates runs with or without a planted violation, and writes them as services would.

A run is a list of facts with real times. Its verdict is known by construction, and no code of dscheck takes part in
writing it.
"""

import json
from collections import defaultdict
from datetime import UTC, datetime, timedelta, timezone
from functools import partial
from itertools import count
from typing import NamedTuple

NODES = ("n1", "n2", "n3", "n4")
# The second start passes midnight and New Year in UTC, and the third passes midnight in Berlin.
STARTS = tuple(
    datetime(*parts, tzinfo=UTC)
    for parts in ((2025, 6, 2, 9, 0, 0), (2024, 12, 31, 23, 59, 57), (2025, 6, 2, 21, 59, 57))
)


class Fact(NamedTuple):
    time: datetime
    node: str
    fields: dict


def _turns(random, length):
    """Return nodes such that neighbours differ."""
    nodes = [random.choice(NODES)]
    while len(nodes) < length:
        nodes.append(random.choice([node for node in NODES if node != nodes[-1]]))
    return nodes


def _exclusive(random, broken, begin, end):
    """Return periods that follow each other. In a broken run, one begins before its predecessor ends."""
    nodes = _turns(random, 6)
    steps = [(node, fields) for node in nodes for fields in (begin, end)]
    if broken:
        at = random.randrange(1, len(steps) - 1, 2)
        steps[at : at + 2] = steps[at + 1], steps[at]
    return steps


def locks(random, broken):
    return _exclusive(random, broken, {"lock": "jobs", "hold": True}, {"lock": "jobs", "hold": False})


def roles_without_terms(random, broken):
    return _exclusive(random, broken, {"role": "leader"}, {"role": "follower"})


def elections(random, broken):
    steps = []
    for term, leader in enumerate(_turns(random, 3), 1):
        steps += [(node, {"role": "leader" if node == leader else "follower", "term": term}) for node in NODES]
    if broken:
        at = random.choice([at for at, (_, fields) in enumerate(steps) if fields["role"] == "follower"])
        steps[at] = (steps[at][0], {**steps[at][1], "role": "leader"})
    return steps


def register(random, broken):
    """Return alternating writes and reads. In a broken run, one read returns the value before the last."""
    template = random.choice(
        ["{}", "v{}", "Order(id=7, qty={})", "Order {{ id: 7, qty: {} }}", "[7, {}]", "1748854800.12345678{}"]
    )
    stale = random.choice([2, 3]) if broken else None
    clients = iter(_turns(random, 6))
    steps = []
    for number in (1, 2, 3):
        writer, reader = next(clients), next(clients)
        seen = template.format(number - 1 if number == stale else number)
        steps += [
            (writer, {"kind": "invoke", "f": "write", "key": "x", "value": template.format(number)}),
            (writer, {"kind": "ok", "f": "write", "key": "x"}),
            (reader, {"kind": "invoke", "f": "read", "key": "x"}),
            (reader, {"kind": "ok", "f": "read", "key": "x", "value": seen}),
        ]
    return steps


WORKLOADS = {workload.__name__: workload for workload in (locks, roles_without_terms, elections, register)}


# What applications log beside their events. Each line has a word or a key that an event might have too.
UNRELATED = (
    {"user": "kim", "role": "admin"},
    {"user": "lee", "role": "editor", "action": "login"},
    {"method": "GET", "path": "/leaders", "status": 200, "duration_ms": 12},
    {"note": "payment", "state": "paid", "value": "12"},
    {"cache": "miss", "key": "x"},
    {"kind": "Deployment", "name": "web"},
    {"query": "select", "table": "locks", "rows": 3},
    {"queue": "mail", "dropped": 2, "unit": "messages"},
    {"search": "shoes", "term": "red"},
    {"backup": "started", "hold_days": 30},
)


def with_unrelated_lines(facts, random):
    """Return the facts of a run, each followed by up to two unrelated lines of its node."""
    mixed = []
    for fact in facts:
        mixed += [fact, *(fact._replace(fields=fields) for fields in random.sample(UNRELATED, random.randrange(3)))]
    return mixed


def run_of(workload, random, *, broken, gaps_ms):
    """Return the facts of a run, whose distance in milliseconds is drawn from a range."""
    time = random.choice(STARTS)
    facts = []
    for node, fields in WORKLOADS[workload](random, broken):
        time += timedelta(milliseconds=random.choice(gaps_ms))
        facts.append(Fact(time, node, fields))
    return facts


def _concurrent_run(random, script):
    """Interleave the steps that a generator function yields for each node."""
    scripts = {node: script(node) for node in NODES}
    turns = [random.choice(NODES) for _ in range(60)]
    turns += [node for node in NODES if turns.count(node) % 2]  # Every operation completes.
    return [(node, next(scripts[node])) for node in turns]


def concurrent_register(random):
    """Return overlapping operations on two keys, each of which takes effect at its invocation."""
    store = {"x": "0", "y": "0"}
    values = count(1)
    echoes = random.random() < 0.5

    def client(_):
        while True:
            operation = {"f": random.choice(["read", "write"]), "key": random.choice("xy")}
            if operation["f"] == "write":
                store[operation["key"]] = str(next(values))
            with_value = {**operation, "value": store[operation["key"]]}
            yield {"kind": "invoke", **(with_value if operation["f"] == "write" else operation)}
            yield {"kind": "ok", **(with_value if operation["f"] == "read" or echoes else operation)}

    return _concurrent_run(random, client)


def fifo_messages(random):
    channels = defaultdict(list)
    numbers = count(1)

    def process(node):
        while True:
            peer = random.choice([other for other in NODES if other != node])
            if channels[peer, node]:
                yield {"kind": "recv", "msg_id": channels[peer, node].pop(0), "peer": peer}
            else:
                channels[node, peer].append(next(numbers))
                yield {"kind": "send", "msg_id": channels[node, peer][-1], "peer": peer}

    return _concurrent_run(random, process)


def _last_message(random, broken):
    """Return one message. In a broken run, it arrives twice or was never sent."""
    sender, receiver = _turns(random, 2)
    send = (sender, {"kind": "send", "msg_id": 999, "peer": receiver})
    delivery = (receiver, {"kind": "recv", "msg_id": 999, "peer": sender})
    return random.choice([[delivery], [send, delivery, delivery]]) if broken else [send, delivery]


def _later_elections(random, broken):
    return [(node, {**fields, "term": fields["term"] + 3}) for node, fields in elections(random, broken)]


def _last_operations(random, broken):
    """Return a write and a read. In a broken run, that returns an overwritten or an unwritten value."""
    writer, reader = _turns(random, 2)
    seen = random.choice(["998", "777"]) if broken else "999"
    write = {"f": "write", "key": "x"}
    steps = [(writer, {"kind": kind, **write, "value": value}) for value in ("998", "999") for kind in ("invoke", "ok")]
    read = {"f": "read", "key": "x"}
    return [*steps, (reader, {"kind": "invoke", **read}), (reader, {"kind": "ok", **read, "value": seen})]


# For each workload, a correct beginning that may be cut, and the rest of the run.
WINDOW_WORKLOADS = {
    "locks": (partial(locks, broken=False), locks),
    "roles_without_terms": (partial(roles_without_terms, broken=False), roles_without_terms),
    "elections": (partial(elections, broken=False), _later_elections),
    "register": (concurrent_register, _last_operations),
    "messages": (fifo_messages, _last_message),
}


def window_of(workload, random, *, broken):
    """Return a run that is cut as by `--since` or `--tail`. A violation lies wholly after every node's first line."""
    beginning, rest = WINDOW_WORKLOADS[workload]
    steps = []
    for step in beginning(random):
        steps += [step, *((node, UNRELATED[2]) for node in random.sample(NODES, random.randrange(2)))]
    cuts = {node: random.randrange(len(steps)) for node in NODES}
    if random.random() < 0.3:
        cuts = dict.fromkeys(NODES, cuts["n1"])
    steps += [(node, UNRELATED[2]) for node in NODES] + rest(random, broken)
    start = random.choice(STARTS)
    facts = [Fact(start + timedelta(milliseconds=137 * at), *step) for at, step in enumerate(steps)]
    return [fact for at, fact in enumerate(facts) if at >= cuts[fact.node]]


def _in_zone(hours, pattern):
    """Return a spelling by `strftime`, in which `%L` is the milliseconds."""

    def spell(time):
        local = time.astimezone(timezone(timedelta(hours=hours)))
        return local.strftime(pattern.replace("%L", f"{local.microsecond // 1000:03}"))

    return spell


def _unix(per_second):
    return lambda time: (time - datetime(1970, 1, 1, tzinfo=UTC)) // timedelta(microseconds=1) * per_second // 10**6


# These say which moment they mean, to the second or better.
COMPLETE_SPELLINGS = {
    "rfc3339": _in_zone(0, "%Y-%m-%dT%H:%M:%S.%LZ"),
    "rfc3339 seconds": _in_zone(0, "%Y-%m-%dT%H:%M:%SZ"),
    "offset": _in_zone(5.5, "%Y-%m-%dT%H:%M:%S.%f+05:30"),
    "short offset": _in_zone(-3, "%Y-%m-%d %H:%M:%S.%L -03"),
    "postgresql": _in_zone(2, "%Y-%m-%d %H:%M:%S.%L CEST"),
    "go": _in_zone(-7, "%Y-%m-%d %H:%M:%S.%f -0700 PDT"),
    "java": _in_zone(9, "%Y-%m-%dT%H:%M:%S.%L+09:00[Asia/Tokyo]"),
    "date": _in_zone(-5, "%a %b %d %H:%M:%S EST %Y"),
    "apache": _in_zone(1, "%d/%b/%Y:%H:%M:%S +0100"),
    "twelve hours": _in_zone(-4, "%Y-%m-%d %I:%M:%S.%L %p GMT-4"),
    "unix s": _unix(1),
    "unix ms": _unix(10**3),
    "unix us": _unix(10**6),
    "unix ns": _unix(10**9),
    "unix fraction": lambda time: round(time.timestamp(), 3),
}
# These omit something, and are written in Berlin's summer time or in Shanghai.
PARTIAL_SPELLINGS = {
    "python": _in_zone(2, "%Y-%m-%d %H:%M:%S,%L"),
    "go log": _in_zone(2, "%Y/%m/%d %H:%M:%S"),
    "redis": _in_zone(2, "%d %b %Y %H:%M:%S.%L"),
    "klog": _in_zone(0, "I%m%d %H:%M:%S.%f"),
    "syslog": _in_zone(2, "%b %d %H:%M:%S"),
    "time of day": _in_zone(2, "%H:%M:%S.%L"),
    "ambiguous zone": _in_zone(8, "%Y-%m-%d %H:%M:%S.%L CST"),
}
SPELLINGS = COMPLETE_SPELLINGS | PARTIAL_SPELLINGS


def _pairs(fields, separator=" ", value=lambda item: str(item).lower() if isinstance(item, bool) else item):
    return separator.join(f"{key}={value(item)}" for key, item in fields.items())


def _stamp(time):
    return f"{time:.3f}" if isinstance(time, float) else time


LAYOUTS = {
    "logfmt": lambda time, node, fields: f'time="{time}" level=info msg="x=1 done" node={node} {_pairs(fields)}',
    "text": lambda time, node, fields: f"{_stamp(time)} INFO app: step node={node} {_pairs(fields)} time=12",
    "brackets": lambda time, node, fields: f"[{_stamp(time)}] [info] step (node={node}, {_pairs(fields, ', ')})",
    "nested value": lambda time, node, fields: f"{_stamp(time)} node={node} {_pairs(fields)} last=(node=n9 key=y)",
    "tracing": lambda time, node, fields: f"{_stamp(time)}  INFO peer{{node={node}}}:run{{n=1}}: app: {_pairs(fields)}",
    "tracing fields": lambda time, node, fields: f"{_stamp(time)}  INFO job{{{_pairs(fields)}}}:run: app: node={node}",
    "compose": lambda time, node, fields: f"{node}  | {_stamp(time)} INFO {_pairs(fields)}",
    "capitals": lambda time, node, fields: (
        f"{_stamp(time)} INFO Node={node} {_pairs({key.title(): value for key, value in fields.items()})}"
    ),
    "json": lambda time, node, fields: json.dumps({"level": "info", "ts": time, "node": node, **_typed(fields)}),
    "json capitals": lambda time, node, fields: json.dumps(
        {"Level": "info", "Time": time, "Node": node, **{key.title(): value for key, value in _typed(fields).items()}}
    ),
    "tracing json": lambda time, node, fields: json.dumps(
        {"timestamp": time, "level": "INFO", "fields": _typed(fields), "span": {"name": "peer", "node": node}}
    ),
    "text and json": lambda time, node, fields: f"{_stamp(time)}\tINFO\t{json.dumps({'node': node, **_typed(fields)})}",
}


def _typed(fields):
    """Return the fields as a JSON logger writes them: numbers and lists without quotes."""
    value = fields.get("value", "")
    return {**fields, "value": json.loads(value)} if value.isdecimal() or value.startswith("[") else fields


# Each gives the file of a fact, from the fact and its position in the run.
DIVISIONS = {
    "one file": lambda fact, _: "app.log",
    "per node": lambda fact, _: f"{fact.node}.log",
    "per host": lambda fact, _: f"host{NODES.index(fact.node) // 2}.log",
    "uneven hosts": lambda fact, _: f"host{min(NODES.index(fact.node), 1)}.log",
    "rotated": lambda _, at: "app.log.1" if at < 6 else "app.log",
    "rotated per host": lambda fact, at: f"host{NODES.index(fact.node) // 2}.log{'.1' * (at < 6)}",
    "in halves": lambda _, at: "first.log" if at < 6 else "second.log",
}


def write_logs(folder, facts, division, styles):
    """Write a run, given the layout and the spelling of each node, and return the paths."""
    files = {}
    for at, fact in enumerate(facts):
        layout, spelling = styles[fact.node]
        line = LAYOUTS[layout](SPELLINGS[spelling](fact.time), fact.node, fact.fields)
        files.setdefault(folder / DIVISIONS[division](fact, at), []).append(line + "\n")
    folder.mkdir()
    for path, lines in files.items():
        path.write_text("".join(lines), "utf-8")
    return sorted(files)
