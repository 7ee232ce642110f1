"""Verdicts of rules that compare a level with its name."""

import json
from pathlib import Path

import pytest

from tests.support.fixtures.tiered_cases import one_healthy, repeated
from tests.support.rule_logs import verdict, verified

CLEAN = 'rule r: forall e in lines: e.level != "error"'
HARMLESS = 'rule r: forall e in lines: e.level in {"INFO", "WARNING"}'
BATTERY = 'event charge = "battery {level}"\n'


def records(*levels: int, **fields: object) -> str:
    return " ; ".join(json.dumps({"level": level, **fields}) for level in levels)


CASES = {
    "two spellings": (CLEAN + ' or (e.level == "ERROR" and e.message == "known")', "@1 ERROR lost", "rejected"),
    "two spellings of one line": (CLEAN.replace("!=", "==") + ' and "ERR" == e.level', "@1 Error lost", "accepted"),
    "tuple": ('rule r: not exists e in lines: (e.level, e.id) in {("ERR", 4)}', "@1 ERROR lost id=4", "rejected"),
    "blocks": (
        'rule r: forall a in lines: count(b in lines if b.level == "err" or b == a) <= 1',
        "@1 INFO up ; " * 9 + "@2 ERROR lost",
        "rejected",
    ),
    "substring as logged": (HARMLESS + ' and "wrn" in e.level', '{"level":"wrn","msg":"slow"}', "accepted"),
    "captured level": ('event x = "as {level}"\n' + CLEAN.replace("lines", "x"), "ended as ERR", "rejected"),
    "captured level of a line without one": ('event x = "as {level}"\n' + CLEAN, "it ended as ERR", "rejected"),
    "capture in an error": (BATTERY + CLEAN, "@1 ERROR battery 9", "rejected"),
    "capture in a late error": repeated(
        BATTERY + CLEAN, "@1 INFO battery 9 ; " * 2100 + "@2 ERROR battery 9", "rejected"
    ),
    "capture with a meaning": (BATTERY.strip() + ' as "action=drain"\n' + CLEAN, "@1 ERROR battery 9", "rejected"),
    "late node": repeated(
        CLEAN,
        records(*[30] * 2100, node="a", msg="up") + " ; " + records(50, node="b", msg="x"),
        "rejected",
    ),
    "captured data": (BATTERY + HARMLESS, "@1 INFO battery 50", "accepted"),
    "captured message": (
        'event x = "sent {message}"\nrule r: not exists e in lines: "late" in e.message',
        "@1 INFO sent ping too late",
        "rejected",
    ),
    "tank": (CLEAN, records(40, 50, tank="a"), "accepted"),
    "battery in prose": (CLEAN, "@1 battery level=50", "accepted"),
    "battery with a message": (CLEAN, records(51, 50, msg="battery"), "accepted"),
    "tank beside a logger": (CLEAN, records(87, node="a") + " ; " + records(50, node="b", msg="lost"), "rejected"),
    "custom level of pino": (CLEAN, records(32, 50, pid=1, hostname="a"), "rejected"),
    "warning of pino": (HARMLESS, records(30, 40, pid=1, hostname="a", msg="slow"), "accepted"),
    "warning of pino with another base": (CLEAN, records(30, 40, time=1741946400000, msg="slow"), "accepted"),
    "custom level with another base": (CLEAN, records(30, 32, 50, time=1741946400000, msg="pay"), "rejected"),
    "pino without messages": (CLEAN, records(30, 50, time=1741946400000, event="pay"), "setup"),
    "numbers of Python": (CLEAN, records(20, 30, 40, time="2025-03-14 10:00:00", msg="pay"), "setup"),
    "numbers of Python beside an event": (CLEAN, records(20, 40, event="pay"), "setup"),
    "custom level or data": (CLEAN, records(32, 50, time=1741946400000, msg="pay"), "setup"),
    "name beside a number": (CLEAN + " and e.level > 10", records(50, msg="lost"), "rejected"),
    "warning or error": (CLEAN, records(20, 40, message="lost"), "setup"),
    "Monolog": (CLEAN, records(400, message="lost", level_name="ERROR", channel="app"), "rejected"),
    "failure of .NET": (CLEAN, "info: Shop.Pay[0] ;       paid ; fail: Shop.Pay[0] ;       lost", "rejected"),
    "debugging of .NET": (CLEAN, "info: Shop.Pay[0] ;       paid ; dbug: Shop.Pay[0] ;       idle", "accepted"),
    "dated failure of .NET": (CLEAN, "[@1] fail: Shop.Pay[0] lost", "rejected"),
    "failure in prose": (CLEAN, "fail: try again", "incomplete"),
    "ClickHouse": (HARMLESS, "@1 [ 48 ] {} <Information> Application: ready", "accepted"),
    "error of ClickHouse": (HARMLESS, "@1 [ 48 ] {} <Error> Application: lost", "rejected"),
    "level after pairs": (HARMLESS, "@1 pid=7 tid=2ab INFO: done", "accepted"),
    "value that is a level": (CLEAN, "@1 pid=7 status=ERROR done", "incomplete"),
    "level like an error": (CLEAN, 'level=dpanic msg="lost"', "setup"),
    "GELF": (CLEAN, records(6, 3, short_message="lost"), "rejected"),
}


@pytest.mark.parametrize("name", one_healthy(CASES))
def test_verdict(tmp_path: Path, name: str) -> None:
    rules, log, expected = CASES[name]
    report = verified(tmp_path, rules, log)
    assert verdict(report) == expected, str(report)
