"""A rejection quotes the user's own lines, in every format."""

import gzip
import json
import sys
from pathlib import Path

import pytest

import dscheck
from dscheck.report.diagrams.viewer.report_page import report_as_html
from dscheck.report.exports.github import report_as_github
from dscheck.report.exports.junit import report_as_junit
from dscheck.report.exports.sarif import report_as_sarif
from dscheck.traces.logs.readers.excerpts import entries_at
from dscheck.traces.logs.syntax.read_options import ReadOptions
from tests.support.rule_logs import verified

SPECS = Path(__file__).parents[2] / "specs"
RULES = 'event done = "job {id} done"\n# Only small jobs run.\nrule small: forall d in done: d.id < 7\n'
DOCKER = json.dumps({"log": "job 7 done\n", "stream": "stdout", "time": "2025-04-02T08:00:01Z"})
JOURNAL = json.dumps({"__REALTIME_TIMESTAMP": "1743580801000000", "_HOSTNAME": "a", "MESSAGE": "job 7 done"})


def quotes(report):
    return [one.quote for finding in report.traces[0].findings for one in finding.core]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("log", "quote"),
    [
        ("@1 INFO job 7 done at last", "job 7 done at last"),
        ("web-1  | @1 INFO job 1 done ; web-2  | @2 INFO job 7 done", "web-2: job 7 done"),
        ('{"time": "@1", "level": "info", "msg": "job 7 done", "user": "ann"}', "job 7 done user=ann"),
        ('time=@1 level=info msg="job 7 done"', 'level=info msg="job 7 done"'),
        ("@1 stdout P job 7 ; @1 stdout F  done", "job 7 done"),
        (DOCKER, "job 7 done"),
        (" ; ".join([JOURNAL.replace("job 7", "job 1")] * 20 + [JOURNAL]), "job 7 done"),
    ],
    ids=["text", "compose", "json", "logfmt", "split line", "docker", "journal"],
)
def test_core_quotes_the_message(tmp_path, log, quote):
    assert quotes(verified(tmp_path, RULES, log)) == [quote]


def test_time_is_quoted_and_assumed_only_where_the_rule_uses_it(tmp_path):
    log = "a | 2025-04-02 08:00:01 INFO job 1 done ; b | 2025-04-02 08:00:09 INFO job 7 done"
    timed = verified(tmp_path, RULES.replace("d.id < 7", "elapsed(d) < 5s"), log)
    assert quotes(timed) == ["08:00:09 b: job 7 done"]
    assert timed.traces[0].assumptions
    assert not verified(tmp_path, RULES, log).traces[0].assumptions


@pytest.mark.second_tier
def test_long_message_keeps_its_captured_value(tmp_path):
    (quote,) = quotes(verified(tmp_path, RULES, f"try 7 {'word ' * 500}job 7 done{' word' * 500}"))
    assert "job 7 done" in quote
    assert len(quote) < 160


@pytest.mark.second_tier
def test_compressed_standard_input_is_quoted(tmp_path, monkeypatch):
    (tmp_path / "rules.dsc").write_text(RULES, "utf-8")
    (tmp_path / "input").write_bytes(gzip.compress(b"job 1 done\njob 7 done\n"))
    with (tmp_path / "input").open("rb") as file:
        monkeypatch.setattr(sys, "stdin", file)
        assert quotes(dscheck.verify("-", rules=tmp_path / "rules.dsc")) == ["job 7 done"]


@pytest.mark.second_tier
@pytest.mark.parametrize("limit", [0, 1 << 20])
def test_record_of_a_long_or_short_document_is_quoted(tmp_path, monkeypatch, limit):
    monkeypatch.setattr("dscheck.traces.logs.readers.excerpts._MAX_DOCUMENT_BYTES", limit)
    records = [{"timestamp": f"@{n}", "textPayload": f"job {n} done", "logName": "app", "resource": {}} for n in (1, 7)]
    assert quotes(verified(tmp_path, RULES, json.dumps(records, indent=2))) == ["job 7 done"]


def test_deleted_log_has_no_quotations(tmp_path):
    assert not entries_at(str(tmp_path / "gone.log"), {1}, ["log"], ReadOptions())


@pytest.mark.second_tier
@pytest.mark.parametrize("render", [str, report_as_junit, report_as_github, report_as_sarif, report_as_html])
def test_format_has_the_rule_the_line_and_the_run_as_text(tmp_path, render):
    log = "=== RUN TestOne ; job 1 done ; === RUN TestTwo ; job 7 done <blink>\x07"
    output = render(verified(tmp_path, RULES, log, delimiter="^=== RUN"))
    assert all(part in output for part in ("Only small jobs run.", "job 7 done", "TestTwo", "d.id = 7"))
    assert "\x07" not in output
    assert ("<blink>" in output) == (render not in (report_as_junit, report_as_html))


@pytest.mark.second_tier
def test_note_of_several_runs_is_printed_once(tmp_path):
    log = "=== RUN A ; job 7 done ; === RUN B ; job 8 done ; === RUN C ; job 1 done"
    report = verified(tmp_path, RULES + 'event done = "link lost {id}"', log, delimiter="^=== RUN")
    assert str(report).count("another wording of `done`") == 1


GOT = 'event got = "{node} got {m} from {q}" as "kind=recv message={m} peer={q}"\n'
GUARDED = """protocol Guarded
message Go
process Server:
    var used: bool = false
    action offer when not used:
        used = true
        send Go to Client
process Client:
    on Go:
        pass
"""


@pytest.mark.second_tier
def test_unsent_message_gets_the_branch_of_its_sender(tmp_path):
    log = " ; ".join(f"Server got Request from client{n} ; client{n} got Grant from Server" for n in (1, 2))
    text = str(verified(tmp_path, GOT, log, spec=SPECS / "centralized_lock.dsc", order="total"))
    assert "`holder == none` is false" in text
    assert text.count("client2 got Grant") == 1


@pytest.mark.second_tier
def test_unsent_message_gets_the_guard_of_its_sender(tmp_path):
    (tmp_path / "spec.dsc").write_text(GUARDED, "utf-8")
    rules = GOT + 'event offer = "{node} offers" as "action=offer"'
    log = "Server offers ; Client got Go from Server ; Client got Go from Server"
    assert "`offer` needs not used" in str(verified(tmp_path, rules, log, spec=tmp_path / "spec.dsc", order="total"))


@pytest.mark.second_tier
def test_stuck_election_names_the_node_that_should_lead(tmp_path):
    rules = GOT + 'event out = "{node} sends {m} to {q}" as "kind=send message={m} peer={q}"\n'
    rules += 'event dead = "killed {node}" as "action=crash"'
    log = (
        "killed n3 ; n1 sends Election to n2 ; n2 got Election from n1 ; n2 sends Answer to n1 ; n1 got Answer from n2"
    )
    report = verified(tmp_path, rules, log, spec=SPECS / "bully.dsc", order="total", finished=True)
    assert "n2 never takes" in str(report)
