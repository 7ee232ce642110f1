"""Generates mapping files and records, and writes the records in every format that a mapping can read."""

import csv
import io
import json
from collections.abc import Callable
from itertools import product
from random import Random
from typing import Any, NamedTuple

from tests.support.oracles.mappings import Writing, text_of

Records = list[dict[str, Any]]
KEYS = (*"newibocldsz", "node", "term", "action")
TARGETS = (
    *("role", "term", "group", "lock", "hold", "action", "f", "key", "value", "lc", "msg", "send.peer", "recv.value"),
    *("vars.x", "vars_before.x", "args.x", "other.x", "internal.vars.x", "vc.k", "keep", "header.init.x"),
)
SOURCES = (
    *("w", "i", "b", "z", "o.p", "o.q.1", '"o"."r.s"', '"up"', '"7"', "3", "true", "@file"),
    *('w + ":" + i', "i + i", '"" + o.p + "-"', "own(c)", "own(l)", "date(d)", "seconds(s)"),
)
TABLES = (
    (),
    ("* -> =",),
    ("up -> 1", "7 -> true", "true -> 0", "* -> down"),
    ("*7* -> 2", "u* -> false"),
    ("null -> 5", "* -> ="),
    ("up -> null", '* -> "0"'),
    ("/([1-9])/ -> \\1",),
    ('/([1-9])/ -> "\\1"', "/p/ -> ="),
    ("/([1-9a-f])/ -> hex(\\1)", "* -> null"),
)
STATEMENTS = list(product(TARGETS, SOURCES, TABLES))
SETTINGS = ("", "header.nodes = a, b", "sort = time", "carry = node", "messages = in-order")
_START = 1741946400
_PAIRS = ("w", "i", "b")


def statement(target: str, source: str, table: tuple[str, ...]) -> str:
    return "".join((f"{target} = {source}\n", *(f"  {line}\n" for line in table)))


def mapping_with(first: tuple[str, str, tuple[str, ...]], random: Random) -> tuple[str, str]:
    """Return the rules of a complete mapping with this statement and another, mostly of its field, and a setting."""
    target, source, table = random.choice(STATEMENTS)
    pair = [statement(*first), statement(first[0] if random.random() < 0.6 else target, source, table)]
    random.shuffle(pair)
    if first[0].startswith("header."):
        pair.append("keep = b\n")
    time = random.choice(("date(d)", "seconds(s)"))
    start = f'node = n\naction = "step"\nts = {time}\nkind = e\n  S* -> send\n  /^R/ -> recv\n'
    return start + "".join(pair), random.choice(SETTINGS)


def records_for(setting: str, random: Random) -> Records:
    """Return records in which most keys may be null or absent."""
    records = []
    for at, node in enumerate("aabb"):
        inner = [random.choice(("up", "7", 7, True, None)) for _ in range(3)]
        optional = {
            "e": random.choice(("Send", "Receive", "Tick")),
            "w": random.choice(("up", "x7", "Down")),
            "i": random.choice((0, 7, 12)),
            "b": random.random() < 0.7,
            "o": {"p": inner[0], "q": [1, inner[1]], "r.s": inner[2]},
            "c": random.choice(({"a": 0, "b": 2}, {"a": 7})),
            "l": [at, 7],
        }
        record = {"n": node, "d": f"2025-03-14T10:00:0{at}Z", "s": _START + at + 0.5, "z": None}
        for key, value in optional.items():
            if (chance := random.random()) < 0.85:
                record[key] = value if chance < 0.7 else None
        if setting.startswith("carry") and at % 2:
            del record["n"]
        records.append(record)
    if setting.startswith("sort"):
        random.shuffle(records)
    return records


def _lines(line: Callable[[dict[str, Any]], str]) -> Callable[[Records], str]:
    return lambda records: "".join(f"{line(record)}\n" for record in records)


def _logfmt(record: dict[str, Any]) -> str:
    quoted = {key: json.dumps(text_of(value)) for key, value in record.items() if isinstance(value, dict | list)}
    return " ".join(f"{key}={quoted.get(key, text_of(value))}" for key, value in record.items())


def _pairs_and_json(record: dict[str, Any]) -> str:
    pairs = {key: value for key, value in record.items() if key in _PAIRS}
    return f"INFO raft: {_logfmt(pairs)} {json.dumps({key: record[key] for key in record if key not in pairs})}"


def _table(records: Records) -> str:
    file = io.StringIO()
    rows = [[text_of(record[key]) if key in record else "" for key in KEYS] for record in records]
    csv.writer(file, lineterminator="\n").writerows([KEYS, *rows])
    return file.getvalue()


def _groups(record: dict[str, Any]) -> str:
    return "|".join(text_of(record[key]) if key in record else "" for key in KEYS)


def _shiviz(records: Records) -> str:
    hosts = [record.get("n", "a") for record in records]
    clocks = [json.dumps({host: hosts[:at].count(host)}) for at, host in enumerate(hosts, 1)]
    return "".join(f"{host} {clock} x {_groups(of)}\n" for host, clock, of in zip(hosts, clocks, records, strict=True))


def _journal(line: Callable[[dict[str, Any]], str]) -> Callable[[Records], str]:
    def entry(at: int, record: dict[str, Any]) -> str:
        return json.dumps({"__REALTIME_TIMESTAMP": f"{_START + at}000000", "MESSAGE": line(record)})

    return lambda records: "".join(f"{entry(*pair)}\n" for pair in enumerate(records))


def _cloudwatch(records: Records) -> str:
    events = [{"timestamp": (_START + at) * 1000, "message": _logfmt(record)} for at, record in enumerate(records)]
    return json.dumps({"events": events})


def _any_value(value: Any) -> dict[str, Any] | None:
    if isinstance(value, dict):
        return {"kvlistValue": {"values": _attributes(value)}}
    if isinstance(value, list):
        return {"arrayValue": {"values": [_any_value(part) or {} for part in value]}}
    name = {str: "stringValue", bool: "boolValue", int: "intValue", float: "doubleValue"}.get(type(value))
    return name and {name: value}


def _attributes(record: dict[str, Any]) -> list[dict[str, Any]]:
    return [{"key": key, "value": _any_value(value)} for key, value in record.items()]


def _otlp(records: Records) -> str:
    def resource(at: int, record: dict[str, Any]) -> dict[str, Any]:
        times = {"startTimeUnixNano": (_START + 2 * at) * 10**9, "endTimeUnixNano": (_START + 2 * at + 1) * 10**9}
        span = {"traceId": "1" * 32, "spanId": f"{at:016}", "name": "run", "attributes": _attributes(record), **times}
        return {
            "resource": {"attributes": _attributes({"service.name": record["n"]})},
            "scopeSpans": [{"spans": [span]}],
        }

    return json.dumps({"resourceSpans": [resource(*pair) for pair in enumerate(records, 1)]})


def _jaeger(records: Records) -> str:
    def span(at: int, record: dict[str, Any]) -> dict[str, Any]:
        values = {key: text_of(value) if isinstance(value, dict | list) else value for key, value in record.items()}
        own = {"traceID": "1" * 16, "spanID": f"{at:016}", "operationName": "run", "processID": record["n"]}
        tags = [{"key": key, "value": value} for key, value in values.items()]
        return {**own, "startTime": (_START + 2 * at) * 10**6, "duration": 10**6, "tags": tags}

    spans = [span(*pair) for pair in enumerate(records, 1)]
    processes = {node: {"serviceName": node} for node in "ab"}
    return json.dumps({"data": [{"traceID": "1" * 16, "spans": spans, "processes": processes}]})


class Format(NamedTuple):
    """The name for `--from`, a writer, how it writes values, and the first lines of a mapping for it."""

    name: str
    written: Callable[[Records], str]
    writing: Writing = Writing()
    start: str = ""


_GROUPS = "\\|".join(f"(?<{key}>[^|\\n]+)?" for key in KEYS)
_TEXTS = Writing(KEYS, null_is_text=True)
LOGS = {
    "json": Format("ndjson", _lines(json.dumps)),
    "logfmt": Format("log", _lines(_logfmt), Writing(KEYS)),
    "pairs and json": Format("log", _lines(_pairs_and_json), Writing(_PAIRS)),
    "csv": Format("csv", _table, _TEXTS),
    "pattern": Format("text", _lines(_groups), _TEXTS, f"pattern = {_GROUPS}\n"),
    "journald": Format("journald", _journal(json.dumps)),
    "journald with a pattern": Format("journald", _journal(_groups), _TEXTS, f"pattern = {_GROUPS}\n"),
    "cloudwatch": Format("cloudwatch", _cloudwatch, Writing(KEYS)),
}
SHIVIZ = Format("shiviz", _shiviz, _TEXTS, f"pattern = (?<host>\\w) (?<clock>{{.*?}}) (?<event>x) {_GROUPS}\n")
SPANS = {"otlp": Format("otlp", _otlp), "jaeger": Format("jaeger", _jaeger)}
