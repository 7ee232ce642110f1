"""No step without a line excuses a wrong or a missing send, unless the route or an option allows that step."""

import json

import pytest

import dscheck
from dscheck.traces.finding import INFERRED
from tests.support.fixtures.tiered_cases import default, tiered

MIRROR = """
protocol Mirror
message Update(value: 0..9), Ack
process Primary:
    var value: 0..9 = 0
    timer again
    action write(new: 1..9):
        value = new
        start again
        send Update(value) to Backup
    on timeout again:
        send Update(value) to Backup
    on Ack:
        pass
process Backup:
    on Update(x):
        if x == 9:
            send Ack to Primary
final: Primary.value > 0
"""
RULES = """
event writes = "{node} write {x}" as "action=write args.new={x}"
event sends = "{node} send {x}" as "kind=send message=Update peer=Backup args.value={x}"
optional event gets = "{node} recv {x}" as "kind=recv message=Update peer=Primary args.value={x}"
"""


def record_of(line):
    verb, value = line.split()
    if verb == "write":
        return {"node": "Primary", "action": "write", "args": {"new": int(value)}}
    node, peer = ("Primary", "Backup") if verb == "send" else ("Backup", "Primary")
    return {"node": node, "kind": verb, "peer": peer, "message": "Update", "args": {"value": int(value)}}


def conformance(folder, route, log, spec=MIRROR, **options):
    (folder / "mirror.dsc").write_text(spec, "utf-8")
    records = [record_of(line) for line in log.split(", ")]
    lines = [json.dumps(record) for record in records]
    if route == "rules":
        lines = [f"{record['node']} {line}" for record, line in zip(records, log.split(", "), strict=True)]
        (folder / "steps.dsc").write_text(RULES, "utf-8")
        options["rules"] = folder / "steps.dsc"
    elif route == "words":
        options["words"] = {"put": "write"}
    (folder / "run.log").write_text("\n".join(lines) + "\n", "utf-8")
    report = dscheck.verify(folder / "run.log", folder / "mirror.dsc", "conformance", order="total", **options)
    (finding,) = report.traces[0].answered
    return finding


@pytest.mark.parametrize(
    ("route", "log", "options", "outcome"),
    tiered(
        [
            ("own", "write 4, send 4, write 5, send 5", {}, "accepted"),
            ("own", "write 4, write 5, send 4, send 5", {}, "accepted"),
            ("own", "write 4, send 4, write 5", {}, "accepted"),
            default("own", "write 4, send 4, write 5", {"finished": True}, "rejected"),
            default("own", "write 4, send 4, write 5, send 4", {}, "rejected"),
            default("own", "write 4, send 4, send 4", {}, "rejected"),
            ("own", "write 4, send 4, send 4", {"hidden": "again"}, "accepted"),
            default("own", "write 4, send 4, write 5, write 6, send 6", {}, "rejected"),
            default("own", "write 4, write 5", {}, "rejected"),
            ("own", "write 4, write 5", {"ignored": "Update"}, "accepted"),
            ("own", "write 4, write 5", {"hidden": "on Update"}, "accepted"),
            ("own", "write 4, write 5", {"gaps": True}, "accepted"),
            ("own", "write 9, send 9, recv 9, write 4, send 4, recv 4", {}, "rejected"),
            ("own", "send 4", {}, "rejected"),
            ("own", "send 4", {"hidden": "write"}, "accepted"),
            ("own", "write 4, send 4, send 5", {"ignored": "write"}, "accepted"),
            ("own", "send 4, send 5", {"sends_only": True}, "accepted"),
            ("own", "write 4, send 5", {"sends_only": True}, "rejected"),
            ("words", "send 4, send 5", {}, "accepted"),
            ("words", "write 4, send 4, send 4", {}, "accepted"),
            default("words", "write 4, send 4, send 5", {}, "rejected"),
            ("words", "write 4, send 4, write 5, write 6, send 6", {}, "rejected"),
            ("rules", "write 4, send 4, send 4", {}, "accepted"),
            ("rules", "write 4, send 4, send 5", {}, "rejected"),
            ("rules", "write 4, send 4, send 5", {"hidden": "write"}, "accepted"),
        ]
    ),
)
def test_verdict(route, log, options, outcome, tmp_path):
    finding = conformance(tmp_path, route, log, **options)
    assert finding.outcome == outcome, finding.reason


@pytest.mark.parametrize(
    ("second", "outcome"), tiered([("write 5, send 5", "accepted"), default("write 5", "rejected")])
)
def test_duplicate_excuses_no_missing_send(second, outcome, tmp_path):
    log = f"write 4, send 4, recv 4, recv 4, {second}, write 6, send 6, recv 6"
    finding = conformance(tmp_path, "own", log, MIRROR + "network:\n    duplicate\n")
    assert finding.outcome == outcome, finding.reason


@pytest.mark.second_tier
def test_rejection_names_the_steps_to_hide_and_acceptance_counts_them(tmp_path):
    log = "write 4, send 4, send 5, send 6"
    assert "--hidden write" in conformance(tmp_path, "own", log).reason
    accepted = conformance(tmp_path, "own", log, hidden="write")
    assert accepted.data[INFERRED] == {"write": 2}
    assert "2 `write`" in accepted.reason


@pytest.mark.second_tier
def test_no_step_is_named_if_hiding_it_would_not_help(tmp_path):
    assert "--hidden" not in conformance(tmp_path, "own", "write 4, send 4, send 5, recv 7").reason


BOOKING = """
protocol Booking
message Ask, Yes, No
process Desk:
    var seats: 0..1 = 1
    on Ask:
        if seats == 1:
            send Yes to Guest
        else:
            send No to Guest
        seats = 0
    action reopen when seats == 0:
        seats = 1
process Guest:
    action ask:
        send Ask to Desk
    on Yes:
        pass
    on No:
        pass
"""


@pytest.mark.parametrize("has_logger", [False, True])
@pytest.mark.parametrize(("refusal", "outcome"), [(["Desk send No"], "accepted"), ([], "rejected")])
def test_reply_of_a_kind_that_the_log_never_has_is_missed(tmp_path, has_logger, refusal, outcome):
    request = ["Guest ask", "Guest send Ask", "Desk recv Ask"]
    lines = [*request, "Desk send Yes", "Guest recv Yes", *request, *refusal, "Desk reopen"]
    records = [
        {"node": node, "kind": verb, "message": message[0]} if message else {"node": node, "action": verb}
        for node, verb, *message in map(str.split, lines)
    ]
    (tmp_path / "booking.dsc").write_text(BOOKING, "utf-8")
    pairs = (" ".join(f"{key}={value}" for key, value in record.items()) for record in records)
    text = "".join(f"2026-01-01 10:00:{second:02} INFO {line}\n" for second, line in enumerate(pairs))
    (tmp_path / "run.log").write_text(text, "utf-8")
    log = tmp_path / "run.log" if has_logger else records
    assert dscheck.verify(log, tmp_path / "booking.dsc", "conformance", order="total").outcome == outcome
