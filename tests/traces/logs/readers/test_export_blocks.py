"""Exports have the same events whether they are read in blocks or record by record."""

import json
import random
from datetime import UTC, datetime, timedelta
from itertools import cycle

import pytest

import dscheck
from dscheck.base.source import SourceFile
from dscheck.language.rules.lowering import read_rules
from dscheck.language.rules.matches import MATCH
from dscheck.traces.logs.meaning.entries import EntryReader
from dscheck.traces.logs.meaning.thresholds import AT_ONCE, NEVER, fast_path
from dscheck.traces.logs.syntax.json_text import repeated_keys
from dscheck.traces.logs.syntax.read_options import ReadOptions
from dscheck.traces.logs.syntax.service_logs.log_envelopes import STREAM
from dscheck.traces.logs.templates import extraction
from dscheck.traces.logs.templates.field_paths import at_path
from dscheck.traces.logs.templates.needs import Needs
from dscheck.traces.logs.templates.reader import RuleReader
from tests.traces.logs.meaning.test_writers_of_exports import attributes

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


def nanoseconds(at):
    return f"{int(at.timestamp())}{at.microsecond:06}007"


def loki(records):
    streams = {}
    for at, labels, text in reversed(records):
        streams.setdefault(json.dumps(labels), []).append([nanoseconds(at), text, {"trace_id": f"{at:%f}"}])
    return [{"streams": [{"stream": json.loads(labels), "values": values} for labels, values in streams.items()]}]


def elasticsearch(records):
    return [
        {"_id": f"h{number}", "_source": {"@timestamp": at.isoformat(), "message": text, "input": {}, **labels}}
        for number, (at, labels, text) in enumerate(records)
    ]


def otlp(records):
    for at, labels, text in records:
        record = {"timeUnixNano": nanoseconds(at), "body": {"stringValue": text}, "severityNumber": 13}
        if text.startswith('{"message"') and text.endswith("}"):
            own = json.loads(text)
            record |= {"body": {"stringValue": own.pop("message")}, "attributes": attributes(own)}
        resource = {"attributes": attributes(labels)}
        yield {"resourceLogs": [{"resource": resource, "scopeLogs": [{"logRecords": [record]}]}]}


def fluent_bit(records):
    for number, (at, labels, text) in enumerate(records):
        date = None if number == COUNT // 2 else at.timestamp()
        yield {"date": date, "log": text, "logtag": "P" if number % 79 == 78 else "F", **labels}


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


def compare(seed, form, layout, tmp_path, monkeypatch):
    path = tmp_path / "all.json"
    records = list(generated(random.Random(f"{seed} {form.__name__} {layout}"), layout))
    path.write_text("".join(f"{json.dumps(document)}\n" for document in form(records)), "utf-8")
    parsed = []
    entry = EntryReader.entry
    monkeypatch.setattr(EntryReader, "entry", lambda self, line: parsed.append(line) or entry(self, line))
    monkeypatch.setattr(extraction, "_RECORDS_IN_BLOCK", COUNT // 2)
    for name, text in RULES.items():
        rules = read_rules(SourceFile("rules.dsc", text))
        parsed.clear()
        with fast_path(NEVER):
            expected = seen(path, rules)
        one_by_one = len(parsed)
        parsed.clear()
        with fast_path(AT_ONCE):
            found = seen(path, rules)
        for own, other in zip(found, expected, strict=True):
            assert own == other, name
        has_blocks = layout != "attributes" or form is otlp
        assert len(parsed) < one_by_one - COUNT / 8 or not has_blocks, name


FORMS = [otlp, loki, elasticsearch, fluent_bit]


@pytest.mark.second_tier
@pytest.mark.parametrize(("form", "layout"), list(zip(FORMS * 2, LAYOUTS, strict=False)))
def test_blocks_have_the_events_of_the_general_reader(form, layout, tmp_path, monkeypatch):
    compare(0, form, layout, tmp_path, monkeypatch)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(1, 4))
@pytest.mark.parametrize("form", FORMS)
@pytest.mark.parametrize("layout", LAYOUTS)
def test_every_layout_in_every_export(seed, form, layout, tmp_path, monkeypatch):
    compare(seed, form, layout, tmp_path, monkeypatch)


ODD_RECORDS = {
    "prefix": {"log": "db-1 | INFO the worker took lock 1"},
    "time in a pair": {"log": "INFO the worker polled time=2025-05-07T01:00:00Z"},
    "exponent": {"log": "1.7465759405e+09\tINFO\tthe worker took lock 1"},
    "no time": {"date": None, "log": "2025-05-06T23:00:00Z INFO the worker took lock 1"},
    "late date": {"log": "10.0.0.1 - frank [06/May/2025:23:59:00 +0000] the worker took lock 1"},
}


@pytest.mark.second_tier
@pytest.mark.parametrize("name", ODD_RECORDS)
def test_odd_record_within_a_block(name, tmp_path):
    usual = {"date": START.timestamp(), "log": "INFO the worker took lock 0", "pod": "a"}
    documents = [usual, usual, usual | ODD_RECORDS[name], usual, usual]
    path = tmp_path / "all.json"
    path.write_text("".join(f"{json.dumps(document)}\n" for document in documents), "utf-8")
    rules = read_rules(SourceFile("rules.dsc", RULES["labels"]))
    with fast_path(NEVER):
        expected = seen(path, rules)
    with fast_path(AT_ONCE._replace(lines=1)):  # Until a template has matched, its lines are read one by one.
        assert seen(path, rules) == expected


def outcomes(documents, rules, tmp_path):
    """Return the outcomes of both readers."""
    (tmp_path / "all.json").write_text("".join(f"{json.dumps(document)}\n" for document in documents), "utf-8")
    (tmp_path / "rules.dsc").write_text(rules, "utf-8")
    found = set()
    for thresholds in (NEVER, AT_ONCE._replace(lines=1)):
        with fast_path(thresholds):
            found.add(dscheck.verify(tmp_path / "all.json", rules=tmp_path / "rules.dsc").outcome)
    return found


@pytest.mark.parametrize(("tag", "outcome"), [("F", "accepted"), ("P", "unknown")])
def test_event_whose_last_part_is_missing_is_doubted(tag, outcome, tmp_path):
    usual = {"date": START.timestamp(), "log": "INFO the worker took lock 12", "logtag": "F", "pod": "a"}
    cut = usual | {"log": "INFO the worker took lock 1", "logtag": tag}
    of_other_pod = usual | {"log": "INFO the worker polled", "logtag": tag, "pod": "b"}
    rules = 'event took = "took lock {id}"\nrule r: forall e in took: e.id != 13'
    assert outcomes([usual, usual, usual, cut, of_other_pod], rules, tmp_path) == {outcome}


@pytest.mark.second_tier
@pytest.mark.parametrize(("zone", "outcome"), [("east", "accepted"), ("west", "rejected")])
def test_rule_without_templates_reads_the_labels_of_every_record(zone, outcome, tmp_path):
    usual = {"date": START.timestamp(), "log": "INFO the worker polled", "pod": "a", "zone": "east"}
    documents = [usual, usual, usual, usual | {"zone": zone}, usual, usual]
    assert outcomes(documents, 'rule r: forall e in events: e.zone != "west"', tmp_path) == {outcome}


def test_empty_object_has_no_message_on_either_path(tmp_path):
    usual = {"date": START.timestamp(), "log": "INFO the worker polled", "pod": "a"}
    documents = [usual, usual, usual, usual | {"log": "{}"}, usual, usual]
    assert outcomes(documents, 'rule r: forall e in lines: e.message != "{}"', tmp_path) == {"unknown"}


@pytest.mark.parametrize("other", [":", r"\u003a", r"\u003A", r"\ud800"])
def test_repeated_key_is_found_in_a_long_batch(other):
    text = f'{{"hits": [{{"a": 1, "a": 2, "b": "{other}", "c": "{"x" * 200_000}"}}]}}'
    assert list(repeated_keys(text, json.loads(text))) == ["hits.0.a"]
