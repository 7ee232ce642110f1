"""The verdicts of rules on small logs, and the interfaces that report them."""

import json
import re
from pathlib import Path

import pytest

import dscheck
from dscheck.base.diagnostics import UserError
from dscheck.base.source import SourceFile
from dscheck.cli.commands import run
from dscheck.language.formatting.formatter import format_spec
from dscheck.language.inputs import find_specs
from dscheck.testing.pytest_support.expected_trace import difference, expected_of
from dscheck.traces.logs.meaning.thresholds import AT_ONCE, NEVER, fast_path
from dscheck.traces.logs.templates import entry_extraction
from dscheck.traces.rules.evaluating import evaluation
from dscheck.verification.runner import verification
from tests.support.rule_logs import verdict, verified

ROOT = Path(__file__).parents[3]
JOBS = str(ROOT / "traces/rules/jobs.log"), str(ROOT / "traces/rules/jobs.dsc")
DONE = 'event done = "Task {id} succeeded"\n'
ONCE = "rule r: forall a, b in done: a.id == b.id implies a == b"
INCREASE = "rule r: forall a, b in grant: a -> b implies a.token < b.token"
ANSWERED = "rule r: forall q in ask: exists r in reply: r.id == q.id and r.ts - q.ts <= 5s"
ASK = 'event ask = "ask {id}"\nevent reply = "reply {id}"\n'
IN_TIME = ASK + ANSWERED.replace("exists", "remaining(q) > 5s implies exists")
NEVER_SEEN = 'optional event bad = "{}"\nrule r: count(e in bad) == 0'
GRANT = 'event grant = "granted {token}"\n'
NUMBERED = 'msg="granted 2" seq=2 ; msg="granted 1" seq=1'
DATED = "@1 up ; @2 Task 7 succeeded ; @3 {} ; @4 idle"
GROUP = (
    '  + Exception Group Traceback (most recent call last): ;   |     log("Task 7 succeeded") ;   | ExceptionGroup: x'
    " ;   +-+---- 1 ---- ;     | Traceback (most recent call last): ;     |   File 'a.py' ;     | OSError: no disk"
)


CASES = {
    "closing punctuation": ('event done = "done {id}"\n' + ONCE, "done 7. ; (done 7)", "rejected"),
    "word boundaries": (DONE + ONCE, "Task 7 succeeded ; SubTask 7 succeeded", "accepted"),
    "quoted value": (DONE + ONCE, 'Task "7" succeeded ; Task 7 succeeded', "rejected"),
    "quoted words": ('event done = "done {id}"\n' + ONCE, "done 'a b' ; done 'a c'", "accepted"),
    "words between quotes": ("event done = \"done '{id}' in\"\n" + ONCE, "done 'a b' in ; done 'a b' in", "rejected"),
    "brackets of the last value": (
        DONE + 'event done = "Got {id}"\n' + ONCE,
        "Task pay[7] succeeded ; (Got pay[7]).",
        "rejected",
    ),
    "next pair": ('event done = "done id={id}"\n' + ONCE, "done id=7,took=3 ; done id=7,took=4", "rejected"),
    "default layout of logging": (
        'event done = "{id} done"\n' + ONCE,
        "INFO:root:7 done ; ERROR:a.b:7 done",
        "rejected",
    ),
    "level in brackets": ('event done = "{id} done"\n' + ONCE, "[INFO]7 done ; [main][warn ]:7 done", "rejected"),
    "level with a colon": ('event done = "{id} done"\n' + ONCE, "WARN:7 done ; 10:00:01 info:7 done", "rejected"),
    "level within a value": (
        'event done = "{id} done"\n' + ONCE,
        "job 7 done ; job error:7 done ; job log[info]7 done",
        "accepted",
    ),
    "colon in the first value": ('event done = "{id} done"\n' + ONCE, "INFO a:7 done ; INFO b:7 done", "accepted"),
    "colours in JSON": (DONE + ONCE, 'Task 7 succeeded ; {"msg": "\\u001b[1mTask 7 succeeded"}', "rejected"),
    "two events in a line": (DONE + ONCE, "Task 7 succeeded, Task 8 succeeded ; Task 8 succeeded", "unreadable"),
    "lines of two threads": (DONE + ONCE, "Task 7 succeededTask 8 succeeded ; Task 8 succeeded", "unreadable"),
    "pairs of logfmt": (NEVER_SEEN.format("status=500"), "level=info msg=served status=500", "rejected"),
    "pair inside another field": (
        'event done = "id={id}"\n' + ONCE,
        'msg=done id=7 ; msg=failed err="lost id=7" ; msg=done url=/a?id=7 id=8',
        "accepted",
    ),
    "pair only inside another field": (NEVER_SEEN.format("status=500"), 'msg=x err="got status=500"', "setup"),
    "level of a record": (NEVER_SEEN.format("ERROR"), '{"level": "ERROR", "msg": "no disk"}', "setup"),
    "key of a record": (NEVER_SEEN.format("timeout"), '{"timeout": 3, "msg": "up"}', "accepted"),
    "traceback of loguru": (
        DONE + ONCE,
        'Task 7 succeeded ; Traceback (most recent call last): ;  ; > File "a.py" ;     log("Task 7 succeeded")',
        "accepted",
    ),
    "traceback of Rich": (
        DONE + ONCE,
        'Task 7 succeeded ; ╭── Traceback (most recent call last) ──╮ ; │ 4 log("Task 7 succeeded") │ ; ╰──╯',
        "accepted",
    ),
    "entry of RichHandler after a traceback": (
        ASK + ANSWERED,
        "@1 ask 1 ;     ╭─ Traceback (most recent call last) ─╮ ;     │ ask 2 │ ;     ╰─╯ ;     OSError ;   reply 1",
        "accepted",
    ),
    "heading of an exception group": (NEVER_SEEN.format("Traceback"), GROUP, "rejected"),
    "member of an exception group": (NEVER_SEEN.format("OSError"), GROUP, "rejected"),
    "source in an exception group": (NEVER_SEEN.format("Task 7 succeeded"), GROUP, "accepted"),
    "tuple": ('event done = "to {id}"\n' + ONCE, "to ('::1', 80) ; to ('::1', 81).", "accepted"),
    "value of several pairs": ('event done = "as {id}"\n' + ONCE, "as cn=a,ou=x ; as cn=a,ou=y", "accepted"),
    "padded value": ('event done = "id={id}"\n' + ONCE, "id=YQ==,took=3 ; id=YQ==,took=4", "rejected"),
    "date after a level": (ASK + ANSWERED, "eu shop pid 7 INFO @1 ask 1 ; eu shop pid 7 INFO @9 reply 1", "rejected"),
    "date between bars": (ASK + ANSWERED, "main|7|@1| ask 1 ; main|7|@9| reply 1", "rejected"),
    "dotted ids": (DONE + ONCE, "Task 1.1 succeeded ; Task 1.10 succeeded", "accepted"),
    "dotted id without a partner": (
        ASK + "rule r: forall q in ask: exists r in reply: r.id == q.id",
        "ask 1.1 ; ask 1.10 ; reply 1.10",
        "rejected",
    ),
    "rising versions": (GRANT + INCREASE, "granted 1.9 ; granted 1.10", "ambiguous"),
    "falling versions": (GRANT + INCREASE, "granted 1.10 ; granted 1.9", "ambiguous"),
    "rising amounts": (GRANT + INCREASE, "granted 1.10 ; granted 1.90 ; granted 2.5 ; granted 2.75", "accepted"),
    "amounts as numbers": ("rule r: forall a, b in p: a.n - b.n == 0", "action=p n=1.5 ; action=p n=1.50", "accepted"),
    "version in a string": ('rule r: forall e in up: e.v == "3.10"', "action=up v=3.1", "rejected"),
    "amount in two formats": (ASK + ANSWERED, "@1 ask 12.50 ; @2 reply 12.5", "accepted"),
    "pretty-printed dict": (DONE + ONCE, "Task 7 succeeded ; {'a': 1, ;  'b': 2}", "accepted"),
    "indented lines of an entry": (IN_TIME, "@1 batch: ;   first ;   ask 1 ; @2 reply 1 ; @50 idle", "accepted"),
    "late indented line": (IN_TIME, "@1 ask 1 ; @9 batch: ;   first ;   reply 1 ; @50 idle", "rejected"),
    "indented line with few others": (
        ASK + ANSWERED,
        "@1 ask 1 ; @2 up ; @9 batch: ;   first ;   reply 1 ; @10 up",
        "rejected",
    ),
    "date in prose": (IN_TIME, "@1 ask 1 ; @2 reply 1 ; @20 ask 2 ; next run at @59", "accepted"),
    "date in a field": (IN_TIME, "@1 ask 1 ; @2 reply 1 ; @20 ask 2 ; @21 scheduled time=@59", "accepted"),
    "timestamp as data": (IN_TIME, "@1 ask 1 ; @20 reply 1 timestamp=@2", "rejected"),
    "ts as data": (IN_TIME, "@1 ask 1 ; @20 reply 1 ts=@2", "rejected"),
    "number called ts": (IN_TIME, "@1 ask 1 ts=1 ; @2 reply 1 ts=900 ; @20 idle", "accepted"),
    "ts after the time of a record": (IN_TIME, 'time=@1 msg="ask 1" ; time=@20 msg="reply 1" ts=@2', "rejected"),
    "date in brackets": (ASK + ANSWERED, "10.0.0.1 - bob [@1] ask 1 ; 10.0.0.1 - bob [@9] reply 1", "rejected"),
    "date before a level": (ASK + ANSWERED, "eu shop 7 @1 INFO ask 1 ; eu shop 7 @9 INFO reply 1", "rejected"),
    "clock of another container": (
        IN_TIME,
        "a | @1 ask 1 ; a | @2 reply 1 ; a | @20 ask 2 ; db | 2025-04-02 10:00:02 idle",
        "accepted",
    ),
    "last word": ('event done = "Backup ... {id}"\n' + ONCE, "Backup of a ; Backup of b", "accepted"),
    "captured seq": ('event grant = "got seq={token}"\n' + INCREASE, "got seq=2 ; got seq=1", "rejected"),
    "word beside a hole": ('event done = "Task{id}ok"\n' + ONCE, "Taskaok ; Taskaok", "rejected"),
    "second wording": (DONE + 'event done = "ok {id}"\n' + ONCE, "Task 7 succeeded ; ok 7", "rejected"),
    "JSON message": (DONE + ONCE, '{"msg": "Task é succeeded"} ; {"msg": "Task \\u00e9 succeeded"}', "rejected"),
    "other JSON field": (
        DONE + ONCE,
        '{"msg": "Task 7 succeeded"} ; {"msg": "x", "was": "Task 7 succeeded"}',
        "accepted",
    ),
    "logfmt message": (DONE + ONCE, 'msg="Task 7 succeeded" ; level=info msg="Task 7 succeeded"', "rejected"),
    "nested field": ("rule r: forall e in put: e.to.size < 3", '{"event": "put", "to": {"size": 4}}', "rejected"),
    "source in a traceback": (
        DONE + ONCE,
        'Task 7 succeeded ; Traceback (most recent call last): ;     log("Task 7 succeeded")',
        "accepted",
    ),
    "no heuristics": (DONE + ONCE, "Task 7 succeeded term=30d kind=recv ; n1 became leader", "accepted"),
    "value with a space": (DONE + ONCE, "Task 7 succeeded ; Task no 7 succeeded", "unreadable"),
    "longer template": (
        DONE + 'event g = "Task group {_} succeeded"\n' + ONCE,
        "Task 7 succeeded ; Task group 7 succeeded",
        "accepted",
    ),
    "damaged line": (DONE + ONCE, '{"msg": "Task 7 succeeded"} ; {"msg": "Ta ; {"msg": "x"}', "unreadable"),
    "violation beside damage": (DONE + ONCE, 'Task 7 succeeded ; {"msg": "Ta ; Task 7 succeeded', "rejected"),
    "damage may repair": (ANSWERED, 'ts=@1 action=ask id=1 ; {"a ; ts=@2 action=reply id=2', "unreadable"),
    "lost lines": (DONE + ONCE, "Task 7 succeeded ; journald: Suppressed 12 messages from app", "incomplete"),
    "syslog repetition": (DONE + ONCE, "Task 7 succeeded ; last message repeated 2 times", "unreadable"),
    "key with two values": (ONCE, "action=done id=1 ; action=done id=1 id=2", "unreadable"),
    "stale template": (DONE + ONCE, "Task 7 finished", "setup"),
    "stale partner": (ANSWERED, "ts=@1 action=ask id=1 ; ts=@2 action=replied id=1", "setup"),
    "optional partner": ("optional event reply\n" + ANSWERED, "ts=@1 action=ask id=1", "rejected"),
    "optional event": ("optional " + DONE + ONCE, "started", "accepted"),
    "missing field": (ONCE, "action=done id=1 ; action=done", "incomplete"),
    "field of exempt events": (
        'rule r: forall e in events: e.action == "put" implies e.n > 0',
        "action=put n=1 ; action=get",
        "accepted",
    ),
    "optional field": ("rule r: forall e in done: e.error == none", "action=done id=1", "accepted"),
    "misspelt optional field": ("rule r: forall e in done: e.eror == none", "action=done error=1", "incomplete"),
    "vacuous premise": ("rule r: forall e in done: e.id > 5 implies false", "action=done id=1", "vacuous"),
    "second claim": ("rule r: (forall e in done: e.id > 0) and count(e in done) == 2", "action=done id=1", "rejected"),
    "spellings of a number": (ONCE, 'action=done id=0x11 ; {"action": "done", "id": 17.0}', "rejected"),
    "leading zeros": (ONCE, "action=done id=007 ; action=done id=7", "accepted"),
    "long tokens": (GRANT + INCREASE, "granted 1790000000000000001 ; granted 1790000000000000002", "accepted"),
    "long tokens fall": (GRANT + INCREASE, "granted 1790000000000000002 ; granted 1790000000000000001", "rejected"),
    "no number": (GRANT + INCREASE, "granted 1 ; granted two", "setup"),
    "decimal sum": ("rule r: sum(e.n for e in pay) == 0.3", "action=pay n=0.10 ; action=pay n=0.2", "accepted"),
    "duration field": ("rule r: forall e in done: e.took <= 1min", "action=done took=1m0.5s", "rejected"),
    "duration field without a unit": ("rule r: forall e in done: e.took <= 1min", "action=done took=90", "setup"),
    "resolution": (ANSWERED, "ts=@1 action=ask id=1 ; ts=@6 action=reply id=1", "order"),
    "unknown unit": (ANSWERED, "ts=1 action=ask id=1 ; ts=90 action=reply id=1", "order"),
    "unordered nodes": (GRANT + INCREASE, "a | granted 1 ; b | granted 2", "order"),
    "message ids": (
        GRANT + INCREASE,
        "b | kind=recv msg=m ; b | granted 2 ; a | granted 1 ; a | kind=send msg=m",
        "accepted",
    ),
    "sequence numbers": (GRANT + INCREASE, NUMBERED, "accepted"),
    "seq in prose": (GRANT + INCREASE, "granted 2 seq=2 ; granted 1 seq=1", "rejected"),
    "seq against lines and times": (
        GRANT + INCREASE,
        'ts=@1 node=a msg="granted 2" seq=2 ; ts=@2 node=a msg="granted 1" seq=1',
        "rejected",
    ),
    "rule about seq": (
        "rule r: forall a, b in put: a -> b implies a.seq < b.seq",
        "action=put seq=2 ; action=put seq=1",
        "rejected",
    ),
    "file with backward time": (GRANT + INCREASE, "@1 granted 1 ; @3 granted 2 ; @2 granted 3", "order"),
    "mixed zones": (GRANT + INCREASE, "a | @1 granted 1 ; b | 2025-04-02 09:00:00 granted 2", "order"),
    "one line with two names": (
        DONE + 'event any = "Task {id}"\nrule r: forall d in done, a in any: a == d and not a -> d and not d -> a',
        "Task 7 succeeded",
        "accepted",
    ),
    "constants and functions": (
        "const BIG = {e for e in put if e.n > 1}\ndef same(a, b) = a.k == b.k\nrule r: forall a, b in BIG: same(a, b)",
        "action=put n=1 k=x ; action=put n=2 k=y",
        "accepted",
    ),
    "set of values": (
        "rule r: forall e in get: e.k in {p.k for p in put}",
        "action=put k=x ; action=get k=y",
        "rejected",
    ),
    "dated quoted value": (DONE + ONCE, DATED.format('Task "7" succeeded'), "rejected"),
    "two events in a dated line": (DONE + ONCE, DATED.format("Task 8 succeeded, Task 7 succeeded"), "unreadable"),
    "dated value with a space": (DONE + ONCE, DATED.format("Task no 7 succeeded"), "unreadable"),
    "unclosed quote": (DONE + ONCE, 'msg="Task 7 succeeded" ; msg="Ta ; msg="x"', "unreadable"),
    "concatenated logs": (
        DONE + ONCE.replace("a == b", "a.node == b.node"),
        "@1 Task 1 succeeded ; @9 Task 2 succeeded ; @2 Task 3 succeeded ; @8 Task 1 succeeded",
        "setup",
    ),
    "repeated seq": (GRANT + INCREASE, f'{NUMBERED} ; msg="granted 3" seq=2', "rejected"),
    "unclosed record": (DONE + ONCE, '{"msg": "Task 7 succeeded"} ; {"msg": "x" ; {"msg": "x"}', "unreadable"),
    "node with two values": (ONCE.replace(".id", ".node"), "action=done node=a node=b", "unreadable"),
    "escape in another field": (DONE + ONCE, 'Task é succeeded ; {"line": "Task \\u00e9 succeeded"}', "rejected"),
    "larger unit": (
        'event q = "took {t}ms"\nrule r: forall e in q: e.t < 500',
        "@1 took 2ms ; @2 took 3ms ; @3 took 1.2s ; @4 took 4ms",
        "unreadable",
    ),
    "captured level of an error": (
        'event x = "battery {level}"\nrule r: forall e in lines: e.level != "error"',
        "@1 INFO battery 9 ; @2 INFO battery 9 ; @3 ERROR battery 9 ; @4 INFO battery 9",
        "rejected",
    ),
    "captured node": (
        'event done = "by {node}"\nrule r: forall e in done: e.node != "b"',
        "@1 up ; @2 by a ; @3 by b ; @4 idle",
        "rejected",
    ),
    "captured time": (
        'event sent = "sent at {ts}"\nrule r: forall a, b in sent: b.ts - a.ts < 9s',
        "@1 up ; @2 sent at 1743580802.5 ; @3 sent at 1743580830.5 ; @4 idle",
        "rejected",
    ),
    "end of the log": (IN_TIME, "@1 ask 1 ; @2 reply 1 ; @3 ask 2 ; @4 idle ; @50 idle ; @5 idle", "rejected"),
    "near match among all events": (
        DONE + "rule r: len(events) == 1",
        "Task 7 succeeded ; Task no 7 succeeded",
        "unreadable",
    ),
    "undeclared event": (DONE + "rule r: count(e in dome) == 0", "x", "DS0791"),
    "unknown unit of time": ("rule r: forall e in done: remaining(e) > 5sec", "x", "DS0794"),
    "ordered strings": ('rule r: forall e in done: e.id < "b"', "x", "DS0793"),
}


READINGS = {"lines": NEVER, "blocks": AT_ONCE}
# The default suite has the cases that need a safeguard against a false acceptance.
ESSENTIAL = {
    "lines": {
        "rising versions",
        "version in a string",
        "nested field",
        "syslog repetition",
        "stale template",
        "misspelt optional field",
        "vacuous premise",
        "spellings of a number",
        "duration field without a unit",
        "unknown unit",
        "seq in prose",
        "seq against lines and times",
        "repeated seq",
        "rule about seq",
        "captured seq",
        "mixed zones",
        "unclosed quote",
        "concatenated logs",
        "two events in a line",
        "unclosed record",
        "node with two values",
        "captured time",
        "escape in another field",
        "level of a record",
        "pairs of logfmt",
        "lost lines",
        "near match among all events",
        "one line with two names",
    },
    "blocks": {
        "dated quoted value",
        "two events in a dated line",
        "dated value with a space",
        "larger unit",
        "captured level of an error",
        "captured node",
        "captured time",
        "end of the log",
        "level of a record",
        "nested field",
    },
}


@pytest.mark.parametrize(
    ("name", "reading"),
    [
        pytest.param(name, reading, marks=[pytest.mark.second_tier] * (name not in ESSENTIAL[reading]))
        for name in CASES
        for reading in READINGS
    ],
)
def test_verdict(tmp_path: Path, name: str, reading: str) -> None:
    rules, log, expected = CASES[name]
    with fast_path(READINGS[reading]):
        report = verified(tmp_path, rules, f"{log} ; stopping ; stopped")
    assert verdict(report) == expected, str(report)


# For each rule in the table of the guide: a healthy log, and a line that makes it violate the rule.
COMMON = [
    ("done id=1", "done id=1"),
    ("voted term=1 candidate=a ; voted term=2 candidate=b", "voted term=1 candidate=b"),
    ("paid order=1 ; shipped order=1", "shipped order=2"),
    ("asked id=1 ; answered id=1", "asked id=1"),
    ("used session=1 ; closed session=1", "used session=1"),
    ("stored index=1 node=a ; stored index=1 node=b ; committed index=1", "committed index=2"),
    ("started ; started ; finished ; started", "started"),
    ("paid order=1 amount=5 ; refunded order=1 amount=4.5", "refunded order=1 amount=0.6"),
    ("row order=1 status=new ; row order=2 status=new ; row order=1 status=paid", "row order=2 status=sent"),
    ("beat node=a ts=@1 ; beat node=a ts=@30", "beat node=b"),
    ("login user=a ; login user=a ; login user=b ; login user=a", "login user=a"),
    ("up", "down level=ERROR"),
]


def with_defaults(line: str, second: int) -> str:
    fields = {"ts": f"@{second}", "level": "INFO"} | dict(pair.split("=") for pair in f"action={line}".split())
    return " ".join(f"{key}={value}" for key, value in fields.items())


@pytest.mark.second_tier
def test_common_rules_of_the_guide(tmp_path: Path) -> None:
    formulas = re.findall(
        r"^\|[^|]+\| `(forall .*)` \|$", (ROOT / "docs/programs/rules.md").read_text("utf-8"), re.MULTILINE
    )
    for formula, (healthy, violation) in zip(formulas, COMMON, strict=True):
        for log, expected in ((healthy, "accepted"), (f"{healthy} ; {violation}", "rejected")):
            lines = [with_defaults(line, at) for at, line in enumerate(f"{log} ; stopped ts=@59".split(" ; "))]
            report = verified(tmp_path, f"rule r: {formula}", " ; ".join(lines))
            assert verdict(report) == expected, formula


def test_late_event_keeps_the_fields_that_a_rule_reads(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(entry_extraction, "_MAX_WHOLE_RECORDS", 0)
    rule = "rule r: forall e in done: e.code == none or e.code == 0"
    assert verdict(verified(tmp_path, rule, "action=done code=0 ; action=done code=1")) == "rejected"


def test_repeats_beyond_the_limit_are_not_dropped(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(entry_extraction, "_MAX_REPEATS", 1)
    log = "Apr  2 08:00:01 h1 app[1]: message repeated 2 times: [ Task 7 succeeded]"
    assert verdict(verified(tmp_path, DONE + ONCE, log)) == "unreadable"


def test_ends_of_a_mapped_log_include_lines_without_events(tmp_path: Path) -> None:
    rules = "optional event reply\nrule r: forall q in ask: remaining(q) > 5s implies exists r in reply: r.id == q.id"
    report = verified(tmp_path, rules, "ts=@1 node=a what=ask id=1 ; ts=@9 node=a idle", mapping="action = what")
    assert verdict(report) == "rejected"


def test_keep_of_a_mapping_applies_to_templates(tmp_path: Path) -> None:
    log, mapping = "Task 1 succeeded env=prod ; Task 1 succeeded env=test", "keep = env\n  prod -> true\n  * -> false"
    report = verified(tmp_path, DONE + ONCE, log, mapping=mapping)
    assert report.ok
    assert "`keep`" in str(report)


def test_file_without_events_shows_that_time_passed(tmp_path: Path) -> None:
    (tmp_path / "a.log").write_text('{"time": 1743580801500, "msg": "ask 1"}\n', "utf-8")
    (tmp_path / "b.log").write_text('{"time": 1743580890500, "msg": "idle"}\n', "utf-8")
    (tmp_path / "rules.dsc").write_text("optional event reply\n" + IN_TIME, "utf-8")
    assert verdict(dscheck.verify(tmp_path, rules=tmp_path / "rules.dsc")) == "rejected"


def test_order_by_seq_against_the_lines_is_stated(tmp_path: Path) -> None:
    assert "`seq`" in str(verified(tmp_path, GRANT + INCREASE, NUMBERED))


@pytest.mark.second_tier
def test_mapping_makes_seq_order_prose(tmp_path: Path) -> None:
    assert verified(tmp_path, GRANT + INCREASE, "granted 2 seq=2 ; granted 1 seq=1", mapping="seq = seq").ok


def test_templates_on_a_recording_are_an_error(tmp_path: Path) -> None:
    (tmp_path / "rules.dsc").write_text(NEVER_SEEN.format("lost"), "utf-8")
    recorder = dscheck.TraceRecorder()
    recorder.event("n1", "lost")
    with pytest.raises(UserError, match="templates"):
        dscheck.verify(recorder, rules=tmp_path / "rules.dsc")


def test_files_are_one_run(tmp_path: Path) -> None:
    for name, text in {
        "a.log": "Task 7 succeeded\n",
        "b.log": "Task 7 succeeded\n",
        "c.log": "",
        "d.log": "up\n",
    }.items():
        (tmp_path / name).write_text(text, "utf-8")
    (tmp_path / "rules.dsc").write_text(DONE + ONCE, "utf-8")
    (trace,) = dscheck.verify(tmp_path, rules=tmp_path / "rules.dsc").traces
    assert [Path(witness.place.file).name for witness in trace.findings[0].core] == ["a.log", "b.log"]


def test_other_checks_run_only_on_request(tmp_path: Path) -> None:
    log = "node=a role=leader term=1 action=done id=1 ; node=b role=leader term=1"
    assert verified(tmp_path, ONCE, log).ok
    report = verified(tmp_path, ONCE, log, checks="single-leader")
    assert [(one.check, one.outcome) for one in report.traces[0].answered] == [
        ("r", "accepted"),
        ("single-leader", "rejected"),
    ]


def test_spent_budget_is_unknown_and_names_the_quantifier(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(evaluation, "BASE_WORK", 0)
    monkeypatch.setattr(evaluation, "WORK_PER_EVENT", 1)
    report = verified(tmp_path, GRANT + INCREASE, " ; ".join(f"granted {token}" for token in range(20)))
    assert verdict(report) == "unfinished"
    assert "b in grant" in str(report)


def test_unmatched_wording_is_listed_with_its_nearest_template(tmp_path: Path) -> None:
    rules = DONE + 'optional event lost = "worker {_} lsot"\n' + ONCE
    with fast_path(AT_ONCE):
        report = verified(tmp_path, rules, "Task 7 succeeded ; worker 2 lost ; stopped")
    assert report.outcome == "unknown"
    assert any("worker {_} lost" in note for note in report.traces[0].notes)


@pytest.mark.second_tier
@pytest.mark.parametrize("form", ["text", "json", "junit", "sarif", "github", "diagram", "svg", "html", "mermaid"])
def test_every_format_quotes_the_witnesses(form: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["verify", JOBS[0], "--rules", JOBS[1], "--format", form]) == 1
    output = capsys.readouterr().out
    assert "once" in output
    assert output.count("8f2c") >= 2


@pytest.mark.second_tier
@pytest.mark.parametrize("log", sorted((ROOT / "traces").glob("[rl]*/*.log")), ids=lambda path: path.name)
def test_listed_templates_match_their_lines(log: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["events", str(log)]) == 0
    listed = re.findall(r"^ *([\d,]+)  (event (\w+) = .*)", capsys.readouterr().out, re.MULTILINE)
    (tmp_path / "rules.dsc").write_text(
        "\n".join((*(row[1] for row in listed), "rule r: count(e in events) >= 0")), "utf-8"
    )
    counts = dscheck.verify(log, rules=tmp_path / "rules.dsc").traces[0].findings[0].data["event_counts"]
    assert all(counts[name] >= int(count.replace(",", "")) for count, _, name in listed)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("line", "template"),
    [
        ("[order: 17] shop.pay: refund made", "[order: {_}] ... refund made"),
        ("[main] shop.pay: refund made id=7", "refund made"),
        ("timeout: 30", "timeout: {_}"),
        ("size=3", "size={_}"),
    ],
)
def test_listed_template_keeps_ids_and_labels(line: str, template: str, tmp_path: Path, capsys) -> None:
    (tmp_path / "app.log").write_text(f"2025-04-02 08:00:01,100 INFO {line}\n", "utf-8")
    assert run(["events", str(tmp_path / "app.log")]) == 0
    assert f'"{template}"' in capsys.readouterr().out


@pytest.mark.second_tier
def test_assertions_and_recordings(tmp_path: Path) -> None:
    (tmp_path / "rules.dsc").write_text(ONCE, "utf-8")
    recorder = dscheck.TraceRecorder()
    recorder.event("n1", "done", id=1)
    assert dscheck.assert_rules(recorder, tmp_path / "rules.dsc").ok
    recorder.event("n2", "done", id="1")
    with pytest.raises(AssertionError, match="REJECTED"):
        dscheck.assert_conforms(recorder, rules=tmp_path / "rules.dsc")


@pytest.mark.second_tier
def test_sidecar_names_rules(tmp_path: Path) -> None:
    sidecar = tmp_path / "jobs.trace.toml"
    keys = {"trace": JOBS[0], "rules": JOBS[1], "expect": "rejected", "by": "once", "line": 9}
    sidecar.write_text("".join(f"{key} = {json.dumps(value)}\n" for key, value in keys.items()), "utf-8")
    expected = expected_of(sidecar, sidecar)
    assert Path(JOBS[1]) in expected.files
    assert not difference(expected, verification.verify(map(str, expected.traces), expected.question))


def test_rule_files_are_formatted_but_not_model_checked() -> None:
    source = SourceFile("r.dsc", 'optional  event a="x {y}"\nrule r:forall e in a:elapsed(e)<1.5s\n')
    assert format_spec(source) == 'optional event a = "x {y}"\n\nrule r: forall e in a: elapsed(e) < 1.5s\n'
    assert find_specs([ROOT / "traces/rules"])[0] == [ROOT / "traces/rules"]


def test_rule_file_among_the_logs_is_an_error(capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["verify", *JOBS]) == 2
    assert "--rules" in capsys.readouterr().err


def test_words_of_rule_files_remain_names() -> None:
    spec = "protocol P\nconst rule = 1if true else 2\nconst optional = rule\nprocess A:\n    var x: 0..1 = optional\n"
    assert dscheck.check_text(spec + "invariant one: A.x == (\nrule)\nfinal: true\ncheck c: expect holds\n").ok
