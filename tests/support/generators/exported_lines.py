"""Generates log lines, a few of them unusual, for comparing the reading of blocks with that of single lines."""

import json
from datetime import UTC, datetime, timedelta
from itertools import cycle

from dscheck.language.rules.matches import MATCH
from dscheck.traces.logs.syntax.read_options import ReadOptions
from dscheck.traces.logs.syntax.service_logs.log_envelopes import STREAM
from dscheck.traces.logs.templates.field_paths import at_path
from dscheck.traces.logs.templates.needs import Needs
from dscheck.traces.logs.templates.reader import RuleReader

START = datetime(2025, 5, 6, 23, 59, 58, tzinfo=UTC)
COUNT = 240
EVENTS = 'event took = "took lock {id}"\nevent left = "left lock {id}"\n'
RULES = {
    "captures": EVENTS + "rule r: forall a in took, b in left: a.id == b.id implies a.node == b.node",
    "labels": EVENTS + 'rule r: forall e in took: e.zone != "x" and e.message != "x" and remaining(e) > 1s',
    "unmatched": EVENTS + 'optional event lost = "evicted"\nrule r: forall e in lines: e.level != "ERROR"',
    "as": (
        'event took = "took lock {id}" as "lock={zone} hold=true"\n'
        'event left = "left lock {id}" as "lock={id} hold=false node={zone}"\n'
    ),
    "lines": 'rule r: forall e in lines: e.level != "ERROR" and e.zone != e.node',
}
LAYOUTS = {
    "local": lambda at, level, text: f"{at + timedelta(hours=2):%F %T},{at.microsecond // 1000:03} {level} app: {text}",
    "seconds": lambda at, _, text: f"{at:%FT%TZ} the worker {text}\n",
    "late date": lambda at, _, text: f"10.0.0.1 - frank [{at:%d/%b/%Y:%T} +0000] the worker {text}",
    "undated": lambda _, level, text: f"{level} the worker {text}",
    "attributes": lambda _, level, text: json.dumps({"message": text, "severity": level}),
    "json": lambda at, level, text: json.dumps({"time": at.isoformat(), "level": level, "msg": text}),
    "logfmt": lambda at, level, text: f'ts={at:%FT%T.%fZ} level={level} msg="{text}"',
    "zap": lambda at, _, text: json.dumps({"ts": at.timestamp(), "msg": text, "zone": None, "node": "n1"}),
}
ODD_LINES = [
    lambda line: f"\x1b[31m{line}\x1b[0m",
    lambda line: f"{line}\n  took lock 0",
    lambda line: f"db-1 | {line}",
    lambda line: f"{line.rstrip()} zone=own node=n9 level=error",
    lambda line: line[:-9],
    lambda line: f"{line.rstrip()} zone=own node=n8 pid=3",
    lambda line: f"{line.rstrip()} time=2025-05-07T01:00:00Z",
    lambda _: "  left lock 0",
    lambda _: "Traceback (most recent call last):",
    lambda _: "",
    lambda _: '{"time": null, "level": "INFO", "msg": "took lock 0"}',
    lambda _: '{"time": 12, "level": "INFO", "msg": "took lock 0"}',
]
ODD_LABELS = [
    {"node_id": "n7"},
    {"reason": "moved"},
    {"reason": "evicted"},
    {"level": "error"},
    {"action": "scale"},
    {"event": "tick"},
    {"process.pid": "7"},
]


def generated(chance, layout):
    at = START
    odd_lines = cycle(chance.sample(ODD_LINES, len(ODD_LINES)))
    odd_labels = cycle(ODD_LABELS)
    key = chance.choice(["pod", "slot"])
    for number in range(COUNT):
        at += timedelta(microseconds=chance.choice([0, 700, 50_000]))
        text = chance.choice(["took lock {}", "left lock {}", "polled café {} times", "took lock {} try=2"])
        line = LAYOUTS[layout](at, chance.choice(["INFO", "ERROR"]), text.format(number))
        labels = {key: chance.choice("ab"), "zone": chance.choice(["east", "west"])}
        if number % 12 == 5:
            line = next(odd_lines)(line)
        if number % 12 == 8:  # Each occurs twice, since a record with new labels is irregular anyway.
            labels |= next(odd_labels)
        yield at + timedelta(microseconds=chance.choice([-300, 0, 300, 90_000])), labels, line


def seen(path, rules, form="export"):
    """Return all that the checks can see of a file."""
    reader = RuleReader(rules)
    (trace,) = reader.read([str(path)], form, ReadOptions())
    names = sorted({*Needs(rules).fields, STREAM, MATCH})
    events = [
        (one.place.line, one.node, one.seq, one.action, one.time, *(at_path(one.other, name) for name in names))
        for one in trace.events
    ]
    ends = reader.ends(trace, str(path)) or [0]
    printed = reader.printed_lines(trace.name, str(path), None if rules.has_fields else ())
    lines = [(one.number, printed.sources[one.writer], one.time, one.process, one.shape) for one in printed.lines]
    doubts = (trace.unparsed, reader.doubts)
    return events, lines, doubts, trace.time_bases, trace.node_logs, set(trace.notes), min(ends), max(ends)
