"""Mappings that state the time, level and text of a line, and the remedies that propose them."""

import json
import random
import re
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

import dscheck
from dscheck.traces.logs.meaning.thresholds import AT_ONCE, fast_path
from dscheck.traces.logs.syntax.times.timestamps import SECOND, TimeDefaults, parse_time

NO_ERRORS = 'rule r: forall e in lines: e.level != "ERROR"\n'
JOBS = 'event began = "job started"\nevent ended = "job finished"\n'
IN_TIME = JOBS + "rule r: forall a in began, b in ended: b.ts - a.ts <= 30s\n"
ONCE = 'event done = "charged {id}"\nrule r: forall a, b in done: a.id == b.id implies a == b\n'
START = datetime(2025, 3, 4, 23, 59, 50, tzinfo=UTC)


@pytest.fixture
def verify(tmp_path: Path):
    def verified(lines, name="app.log", rules=None, mapping=None, **options):
        texts = (line if isinstance(line, str) else json.dumps(line) for line in lines)
        (tmp_path / name).write_text("".join(f"{text}\n" for text in texts), "utf-8")
        for option, content in (("rules", rules), ("mapping", mapping)):
            if content:
                options[option] = tmp_path / option
                options[option].write_text(content, "utf-8")
        return dscheck.verify(tmp_path / name, **options)

    return verified


def proposal(report) -> dict[str, str]:
    """Return the option that the printed report of an unknown result proposes."""
    assert report.outcome == "unknown", str(report)
    if pattern := re.search(r"--pattern '(.*)'", str(report)):
        return {"pattern": pattern[1]}
    lines = re.search(r"(?:has|--mapping):\n(( +).*\n(?:\2.*\n)*)", str(report))
    assert lines, str(report)
    return {"mapping": lines[1]}


TIMED = [
    "[App] 41  - %m/%d/%Y, %I:%M:%S %p     LOG [Jobs] TEXT",
    "%d/%m/%Y %H:%M:%S INFO TEXT",
    "app %Y_%m_%d %Hh%Mm%S TEXT",
    '{"at": "%Y-%m-%dT%H:%M:%SZ", "msg": "TEXT"}',
    '{"meta": {"when": "%d-%m-%y %H:%M:%S.%f"}, "msg": "TEXT"}',
    '{"time": "%Y:%m:%d %H:%M:%S", "msg": "TEXT"}',
    '{"msg": "%Y-%m-%d %H:%M:%S TEXT"}',
]


def timed(layout, steps):
    return [(START + timedelta(seconds=at)).strftime(layout).replace("TEXT", text) for at, text in steps]


@pytest.mark.each_row_once
@pytest.mark.second_tier
@pytest.mark.parametrize("layout", TIMED)
@pytest.mark.parametrize(("seconds", "outcome"), [(20, "accepted"), (65, "rejected")])
def test_proposed_time_decides_a_rule(layout, seconds, outcome, verify):
    lines = timed(layout, [(0, "job started"), (seconds, "job finished"), (99, "idle")])
    options = proposal(verify(lines, rules=IN_TIME))
    assert verify(lines, rules=IN_TIME, **options).outcome == outcome
    with fast_path(AT_ONCE):
        assert verify(lines, rules=IN_TIME, **options).outcome == outcome


@pytest.mark.each_row_once
@pytest.mark.second_tier
@pytest.mark.parametrize("layout", TIMED)
@pytest.mark.parametrize("rules", [None, 'event step = "hold={hold}" as "lock=L hold={hold}"\n'])
@pytest.mark.parametrize(("second", "outcome"), [(30, "accepted"), (15, "rejected")])
def test_proposed_time_orders_locks(layout, rules, second, outcome, verify):
    steps = sorted([(0, "a", "true"), (20, "a", "false"), (second, "b", "true"), (40, "b", "false")])
    lines = timed(layout, [(at, f"node={node} lock=L hold={hold}") for at, node, hold in steps])
    report = verify(lines, rules=rules)
    if report.outcome != outcome:
        with fast_path(AT_ONCE):
            assert verify(lines, rules=rules, **proposal(report)).outcome == outcome


def test_day_of_a_stated_format_is_not_taken_for_seconds(verify):
    lines = timed("%Y:%m:%d %H:%M:%S TEXT", [(0, "job started"), (86400, "job finished")])
    assert verify(lines, rules=IN_TIME, mapping="time_format = %Y:%m:%d %T").outcome == "rejected"


@pytest.mark.parametrize(
    ("layout", "stated", "outcome"),
    [
        ("%Y-%m-%dT%H:%M:%SZ TEXT due 01/01/2025 10:00:00", "%d/%m/%Y %T", "rejected"),
        ("app %Y_%m_%d %I:%M:%S %p TEXT", "%Y_%m_%d %T", "unknown"),
    ],
)
def test_stated_format_does_not_misread_other_dates(layout, stated, outcome, verify):
    lines = timed(layout, [(100, "job started"), (100 + 12 * 3600, "job finished")])
    assert verify(lines, rules=IN_TIME, mapping=f"time_format = {stated}").outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "layout", ["%d/%m/%y %H.%M.%S%z", "%A, %B %d %Y %I:%M:%S %p", "%Y%m%d%H%M%S", "%Y.%j %H:%M:%S,%f", "%Y-%d-%m %H:%M"]
)
def test_time_format_agrees_with_strptime(layout):
    chance = random.Random(1)
    for _ in range(200):
        text = (START + timedelta(seconds=chance.randrange(-(10**9), 10**9))).strftime(layout)
        expected = datetime.strptime(text, layout).replace(tzinfo=UTC)
        assert parse_time(text, TimeDefaults(layout=layout)).time == int(expected.timestamp()) * SECOND


@pytest.mark.second_tier
@pytest.mark.parametrize("layout", ["yyyy-MM-dd HH:mm", "%Y-%m-%d", "%F %H:%m", "%F %I:%M:%S", "%T %q", "%T %", ""])
def test_invalid_time_format_has_a_location(layout, verify):
    (error,) = verify(["up"], rules=NO_ERRORS, mapping=f"level = s\ntime_format = {layout}").errors
    assert error.line == 2


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("layout", "info", "error"),
    [
        ('{"s": "LEVEL", "msg": "up"}', "I", "E"),
        ('{"node": "a", "meta": {"sev": "LEVEL"}, "msg": "up"}', "info", "error"),
        ("2025-03-14T10:00:01.000000Z LEVEL | store: up", "W", "E"),
        ('{"line": "up", "timestamp": "2025-03-14T10:00:01Z", "labels": {"prio": "LEVEL"}}', "info", "err"),
    ],
)
def test_proposed_level_decides_a_rule(layout, info, error, verify):
    for level, outcome in ((info, "accepted"), (error, "rejected")):
        lines = [layout.replace("LEVEL", one) for one in (info, level)]
        assert verify(lines, rules=NO_ERRORS, **proposal(verify(lines, rules=NO_ERRORS))).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize("rules", [NO_ERRORS, 'event x = "was {level}"\n' + NO_ERRORS.replace("lines", "x")])
@pytest.mark.parametrize(("level", "outcome"), [("eror", "rejected"), ("ER", "rejected"), ("dpanic", "accepted")])
def test_level_like_an_error_needs_a_translation(rules, level, outcome, verify):
    lines = [{"level": one, "msg": f"was {one}"} for one in ("info", level)]
    assert verify(lines, rules=rules, **proposal(verify(lines, rules=rules))).outcome == outcome


def test_other_unknown_levels_pass(verify):
    lines = [{"level": one, "msg": "up"} for one in ("silly", "http", "audit", "FINE", "DEFAULT", "config", "D2")]
    assert verify(lines, rules=NO_ERRORS).outcome == "accepted"


@pytest.mark.parametrize("mapping", ["other.level = s", "level = s\n  I -> INFO", "node = who\nlevel = s"])
def test_mapped_level_finds_an_error(mapping, verify):
    lines = [{"s": one, "level": 3, "who": "a", "msg": "up"} for one in ("I", "ERROR")]
    assert verify(lines, rules=NO_ERRORS, mapping=mapping).outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize("key", ["what", "data.what"])
@pytest.mark.parametrize(("number", "outcome"), [(2, "accepted"), (1, "rejected")])
def test_stated_text_leaves_a_mapping_partial(key, number, outcome, verify):
    texts = [("a", "charged 1 role=leader term=1"), ("b", f"charged {number} role=leader term={number}")]
    lines = [
        {"who": who, "s": "I", "msg": "audit", **({"data": {"what": text}} if "." in key else {"what": text})}
        for who, text in texts
    ]
    mapping = f"node = who\nlevel = s\ntext = {key}"
    assert verify(lines, rules=ONCE, mapping=mapping).outcome == outcome
    assert verify(lines, mapping=mapping).outcome == outcome
    rule = 'rule r: count(e in lines if "charged 1" in e.message) == 1'
    assert verify(lines, rules=rule, mapping=mapping).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize("layout", ['{"who": "NODE", "msg": "won 2"}', "10:00:01 INFO raft: now NODE won 2"])
def test_proposed_node_finds_two_leaders(layout, verify):
    rules = 'event won = "won {term}" as "role=leader term={term}"\n'
    lines = [layout.replace("NODE", node) for node in ("db-1", "db-2")]
    assert verify(lines, rules=rules, **proposal(verify(lines, rules=rules))).outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize("day", ["2025-03-14 10:00:01.100 UTC", "03/04/2025", "1741946401", "45730.41668"])
@pytest.mark.parametrize(("order", "outcome"), [(7, "rejected"), (9, "accepted")])
def test_first_row_with_a_date_is_data(day, order, outcome, verify):
    rows = [f'app,{day},"charged {number}"' for number in (7, 8, order)]
    assert verify(rows, "a.csv", ONCE).outcome == outcome


def test_columns_without_a_header_can_be_mapped(verify):
    rows = [f"2025-03-14 10:00:01,{node},leader,2" for node in "ab"]
    assert verify(rows, "a.csv", mapping="node = column2\nrole = column3\nterm = column4").outcome == "rejected"


def test_dates_above_numbers_are_a_header(verify):
    rule = 'rule r: forall e in lines: e.shop == "a"'
    assert verify(["shop,2025-03-14", "a,7"], "a.csv", rule).outcome == "accepted"


def test_serial_dates_order_events_but_measure_nothing(verify):
    rows = ["time,message", "45730.41668,job started", "45730.51668,job finished"]
    assert verify(rows, "a.csv", IN_TIME).outcome == "unknown"
    assert verify(rows, "a.csv", IN_TIME, time_unit="s").outcome == "accepted"
    assert verify(rows, "a.csv", JOBS + "rule r: forall a in began, b in ended: a -> b").outcome == "accepted"
    rows = ["ts,node,lock,hold", "45730.1,a,L,true", "45730.3,a,L,false", "45730.5,b,L,true", "45730.7,b,L,false"]
    assert verify(rows, "a.csv").outcome == "accepted"
    assert verify(rows, "a.csv", lease="5s").outcome == "unknown"


def test_serial_dates_are_not_compared_with_a_logged_duration(verify):
    rows = ["time,message,ttl", "45730.41668,job started,5s", "45730.51668,job finished,5s"]
    assert verify(rows, "a.csv", IN_TIME.replace("30s", "a.ttl")).outcome == "unknown"
    assert verify(rows, "a.csv", JOBS + "rule r: forall a in began, b in ended: a.ts < b.ts").outcome == "accepted"


@pytest.mark.second_tier
@pytest.mark.parametrize("day", ["2025-03-14", "20250314", "14-Mar-25", '"March 14, 2025"'])
def test_first_row_is_data_although_the_next_has_no_date(day, verify):
    assert verify([f"a,{day},charged 1", "b,,charged 2", f"c,{day},charged 1"], "a.csv", ONCE).outcome == "rejected"


@pytest.mark.parametrize(("part", "field"), [("level", "level"), ("text", "message")])
@pytest.mark.parametrize(("value", "outcome"), [("info", "accepted"), ("error", "rejected")])
def test_complete_mapping_keeps_the_stated_parts(part, field, value, outcome, verify):
    lines = [{"who": "a", "state": "leader", "x": one} for one in ("info", value)]
    rule = f'rule r: forall e in events: e.{field} != "error"'
    assert verify(lines, rules=rule, mapping=f"node = who\nrole = state\n{part} = x").outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "start",
    ["2025-03-14 10:00:01", "<11>Mar 14 10:00:02 box1 store[7]:", "[   12.500]", "starting up\n2025-03-14 10:00:01"],
)
def test_no_proposed_pattern_takes_the_timestamp_for_the_level(start, tmp_path):
    (tmp_path / "app.log").write_text(f"{start} the disk is full\n", "utf-8")
    (tmp_path / "rules.dsc").write_text('rule r: forall e in lines: e.level != "ERROR"', "utf-8")
    (finding,) = dscheck.verify(tmp_path / "app.log", rules=tmp_path / "rules.dsc").traces[0].findings
    assert finding.outcome == "unknown"
    assert "--pattern '" not in finding.remedy
