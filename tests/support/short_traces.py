"""Builds native traces from one line, such as `a send m ts=1; b recv m; b acquire; b read 7`."""

import json
from typing import Any

from dscheck.traces.events.event import Trace
from dscheck.traces.logs.readers.json_lines import read_records
from dscheck.traces.logs.syntax.read_options import ReadOptions


def records_in(text: str, **header: Any) -> list[dict[str, Any]]:
    """Return a header and the events. Each has a node, optionally a verb, and fields with JSON values or words."""
    records = [{"format": "dscheck-trace/1", **header}]
    for step in text.split("; "):
        node, *words = step.split()
        pairs = (word.split("=", 1) for word in words if "=" in word)
        fields = {"node": node} | {key: _value(value) for key, value in pairs}
        records += [fields | meaning for meaning in _meanings([word for word in words if "=" not in word])]
    return records


def trace_in(text: str, **header: Any) -> Trace:
    """Read the records of `records_in`."""
    (trace,) = read_records(records_in(text, **header), "run", ReadOptions())
    return trace


def _meanings(words: list[str]) -> list[dict[str, Any]]:
    match words:
        case []:
            return [{}]
        case ["acquire" | "release" as verb]:
            return [{"lock": "L", "hold": verb == "acquire"}]
        case ["leader" | "follower" as role]:
            return [{"role": role}]
        case ["send" | "recv" as kind, message]:
            return [{"kind": kind, "msg": message}]
        case ["invoke" | "ok" as kind, function]:
            return [{"kind": kind, "f": function}]
        case ["read", value]:
            return [{"kind": "invoke", "f": "read"}, {"kind": "ok", "f": "read", "value": _value(value)}]
        case ["write", value]:
            return [{"kind": kind, "f": "write", "value": _value(value)} for kind in ("invoke", "ok")]
    raise ValueError(f"unknown verb: {words}")


def _value(text: str) -> Any:
    try:
        return json.loads(text)
    except ValueError:
        return text
