"""A rejection shows the lines of its run that probably explain it."""

import json
from itertools import chain

import pytest

from dscheck.cli.verify import parse_options
from dscheck.report.diagrams.viewer.report_page import report_as_html
from dscheck.report.exports.github import report_as_github
from dscheck.report.exports.junit import report_as_junit
from dscheck.report.exports.sarif import report_as_sarif
from dscheck.report.serialization.reports import report_as_json
from dscheck.traces.checks.definition import WrongQuestion
from dscheck.traces.logs.syntax.service_logs.exact_order import EXACT_ORDER
from dscheck.verification.explaining.excerpts import lines, rejections
from tests.support.rule_logs import verified, verified_files

VOTED = 'event voted = "node {node} votes for {candidate}"\n'
ONE_VOTE = VOTED + "rule one_vote: forall a, b in voted: a.node == b.node implies a.candidate == b.candidate"
SERVED = """event asks = "node {node} asks"
event enters = "node {node} enters"
rule served: forall a in asks: next(a, enters, node) != {}"""
LOCK = """event enters = "node {node} enters" as "lock=L hold=true"
event leaves = "node {node} leaves" as "lock=L hold=false"
"""


def excerpt(report):
    return [line for trace in report.traces for finding in trace.findings for line in finding.excerpt]


def texts(report):
    return [line.text for line in excerpt(report)]


def heartbeats(second, count):
    return " ; ".join(f"@{second} [{1 + at % 3}] heartbeat {at}" for at in range(count))


def double_vote(line):
    return f"node 1 votes for 2 ; node 1 {line} ; node 1 votes for 3"


def test_fault_and_recovery_are_found_among_heartbeats(tmp_path):
    log = (
        f"@1 [2] node 2 votes for 2 ; @1 [1] node 1 votes for 2 ; {heartbeats(2, 30)} ; @3 [dscheck] killed node 1 ; "
        f"@4 [dscheck] node 1 starts up ; @4 [1] loaded vote=None ; {heartbeats(5, 30)} ; @6 [1] node 1 votes for 3"
    )
    report = verified(tmp_path, ONE_VOTE, log, context=12)
    assert {"killed node 1", "node 1 starts up", "loaded vote=None"} <= set(texts(report))
    assert [line.place.line for line in excerpt(report) if line.is_in_core] == [2, 66]
    assert max(line.similar for line in excerpt(report)) > 5
    assert len(excerpt(report)) <= 12


def test_hang_shows_the_last_lines_of_each_offender_and_of_a_server(tmp_path):
    log = (
        "@1 [3] node 3 asks ; @1 [3] node 3 enters ; @2 [1] node 1 asks ; @2 [2] node 2 asks ; @3 [1] has 1 grant ; "
        "@3 [2] has 0 grants ; @4 [server] holder is 3"
    )
    last = {line.writer: line.text for line in excerpt(verified(tmp_path, SERVED, log)) if line.is_last}
    assert last.items() >= {"1": "has 1 grant", "2": "has 0 grants", "server": "holder is 3"}.items()


@pytest.mark.parametrize("label", ["", "[lock] "], ids=["no label", "a module"])
def test_last_line_needs_a_known_writer(tmp_path, label):
    log = " ; ".join(label + line for line in ("node 2 asks", "node 2 enters", "node 1 asks", "node 1 waits"))
    shown = excerpt(verified(tmp_path, SERVED, log))
    assert shown[-1].text == "node 1 waits"
    assert not any(line.is_last or line.writer for line in shown)


def run_log(*lines):
    """Return a log of `dscheck run`. A number stands for so many heartbeats of the nodes 2 and 3."""
    parts = ([f"[{2 + at % 2}] heartbeat {at}" for at in range(one)] if type(one) is int else [one] for one in lines)
    return " ; ".join(f"2025-04-02T08:00:00.000000Z {one}" for one in chain([f"[dscheck] {EXACT_ORDER}"], *parts))


@pytest.mark.second_tier
def test_last_line_of_a_node_is_found_far_from_the_core_and_the_end(tmp_path):
    log = run_log("[2] node 2 asks", "[2] node 2 enters", "[1] node 1 asks", "[1] waits", 350, "[1] KeyError", 350)
    shown = excerpt(verified(tmp_path, SERVED, log))
    assert [line.text for line in shown if line.is_last and line.writer == "1"] == ["KeyError"]


def test_line_before_unread_ones_is_not_called_the_last(tmp_path):
    log = run_log("[2] node 2 asks", "[2] node 2 enters", "[1] node 1 asks", "[db] waits", 350, "[db] ends", 350)
    assert [line.is_last for line in excerpt(verified(tmp_path, SERVED, log)) if line.text == "waits"] == [False]


def test_fault_of_a_run_is_found_far_from_the_core(tmp_path):
    faults = ["[dscheck] wipe of 1 begins", "[dscheck] wipe of 1 ends"]
    log = run_log("[2] node 2 votes for 2", "[1] node 1 votes for 2", 350, *faults, 350, "[1] node 1 votes for 3")
    shown = excerpt(verified(tmp_path, ONE_VOTE, log))
    assert [f"[dscheck] {line.text}" for line in shown if line.writer == "dscheck"] == faults


def test_kill_is_shown_with_the_start_up_line_that_follows_it(tmp_path):
    rules = 'event started = "node {node} listens"\nevent down = "killed node {victim}"\n' + SERVED
    start = ["[1] node 1 listens", "[1] node 1 asks", "[1] node 1 enters", "[dscheck] killed node 1", 20]
    pauses = ["[dscheck] pause of 1 begins", "[dscheck] pause of 1 ends"] * 6
    log = run_log(*start, "[1] node 1 listens", "[1] node 1 asks", *pauses)
    assert "killed node 1" in texts(verified(tmp_path, rules, log))


def test_node_that_reconnects_is_no_test_script(tmp_path):
    log = "@1 [2] node 2 asks ; @1 [2] node 2 enters ; @2 [1] node 1 asks ; @3 [1] reconnects ; @4 [1] gives up"
    assert excerpt(verified(tmp_path, SERVED, log))[-1].is_last


def test_fields_that_the_core_omits_are_not_cut_off(tmp_path):
    fields = {"peers": "n2 n3 " * 12, "password": "a hunter2", "reason": "stale"}
    records = ({"msg": "node 1 votes for 2"}, {"msg": "reset"}, {"msg": "node 1 votes for 3", **fields})
    text = str(verified(tmp_path, ONE_VOTE, " ; ".join(map(json.dumps, records))))
    assert "reason=stale" in text
    assert "hunter2" not in text


def test_built_in_check_has_an_excerpt(tmp_path):
    log = "@1 [1] node 1 enters ; @2 [server] lease expired ; @3 [2] node 2 enters ; @4 [1] node 1 leaves"
    assert "lease expired" in texts(verified(tmp_path, LOCK, f"{log} ; @5 [2] node 2 leaves", order="total"))


def test_times_are_offsets_where_the_core_has_those(tmp_path):
    log = "@1 [1] node 1 enters ; @2 [server] lease expired ; @3 [2] node 2 enters ; @4 [1] node 1 leaves"
    assert [line.time for line in excerpt(verified(tmp_path, LOCK, log))] == ["+0 s", "+1 s", "+2 s", "+3 s"]


def test_files_are_merged_by_time(tmp_path):
    rules = VOTED + "rule agree: forall a, b in voted: a.candidate == b.candidate"
    logs = "1.log: @1 node 1 votes for 1, @3 cut off | 2.log: @2 timeout, @4 node 2 votes for 2"
    assert texts(verified_files(tmp_path, logs, rules))[1:3] == ["timeout", "cut off"]


def test_record_is_shown_with_its_fields(tmp_path):
    records = (
        {"msg": "node 1 votes for 2"},
        {"msg": "reset", "term": 4, "level": "warn"},
        {"msg": "node 1 votes for 3"},
    )
    assert "warn reset term=4" in texts(verified(tmp_path, ONE_VOTE, " ; ".join(map(json.dumps, records))))


def test_excerpt_stays_within_its_run(tmp_path):
    log = (
        "=== A ; node 1 asks ; node 1 enters ; node 1 fails ; === B ; node 1 asks ; node 1 waits ; === C ; node 1 fails"
    )
    assert texts(verified(tmp_path, SERVED, log, delimiter="^===")) == ["=== B", "node 1 asks", "node 1 waits"]


@pytest.mark.second_tier
@pytest.mark.parametrize(("context", "sizes"), [(0, [0, 0, 0, 0]), (8, [8, 4, 4, 0])])
def test_context_limits_each_excerpt(tmp_path, context, sizes):
    steps = " ; ".join(f"node 1 does {letter * 3}" for letter in "ghijklmnopq")
    log = " ; ".join(f"=== {name} ; node 1 votes for 2 ; {steps} ; node 1 votes for 3" for name in "ABCD")
    report = verified(tmp_path, ONE_VOTE, log, delimiter="^===", context=context)
    assert [len(trace.findings[0].excerpt) for trace in report.traces] == sizes


@pytest.mark.parametrize(("arguments", "context"), [([], 24), (["--context", "0"], 0), (["--context", "60"], 60)])
def test_options_of_a_run_file_or_a_sidecar_keep_the_context(arguments, context):
    assert parse_options(arguments).context == context


def test_negative_context_is_refused(tmp_path):
    with pytest.raises(WrongQuestion, match="context"):
        verified(tmp_path, ONE_VOTE, double_vote("resets"), context=-1)


def test_only_text_and_html_have_the_excerpt(tmp_path):
    report = verified(tmp_path, ONE_VOTE, double_vote("forgets <it>"))
    assert "forgets <it>" in str(report)
    assert "forgets &lt;it&gt;" in report_as_html(report)
    for render in (report_as_json, report_as_junit, report_as_sarif, report_as_github):
        assert "forgets" not in render(report)
    assert not any(key.startswith("@") for key in report.traces[0].findings[0].data)


@pytest.mark.parametrize(
    ("line", "absent"),
    [
        ("uses password=hunter2", "hunter2"),
        ("prints \x1b]0;title\x07", "\x1b"),
        ("prints ##[error]x", "##["),
        ("prints ##vso[task.complete result=Succeeded;]", "##vso["),
        ("prints" + " ::error::x" * 20, "\n::"),
    ],
)
def test_line_is_harmless_in_a_terminal_and_in_ci(tmp_path, line, absent):
    report = verified(tmp_path, ONE_VOTE, double_vote(line))
    assert len(excerpt(report)) == 3
    assert absent not in "\n".join(row.strip() for row in str(report).split("\n"))


def test_long_line_keeps_its_end_within_the_width(tmp_path):
    rows = str(verified(tmp_path, ONE_VOTE, double_vote(f"has {'x' * 900} and is full"))).split("\n")
    assert any(row.endswith("full") for row in rows)
    assert max(len(row) for row in rows if str(tmp_path) not in row) <= 100


def test_file_that_is_gone_has_no_excerpt(tmp_path, monkeypatch):
    with_excerpts = rejections.with_excerpts

    def after_removal(*arguments):
        (tmp_path / "app.log").unlink()
        return with_excerpts(*arguments)

    monkeypatch.setattr(rejections, "with_excerpts", after_removal)
    report = verified(tmp_path, SERVED, "node 2 asks ; node 2 enters ; node 1 asks ; node 1 waits")
    assert (report.exit_code(), excerpt(report), report.traces[0].assumptions) == (1, [], ())


@pytest.mark.second_tier
def test_long_log_is_read_only_near_the_core(tmp_path, monkeypatch):
    read = []
    monkeypatch.setattr(lines, "whole_message", lambda entry: read.append(entry) or entry.text)
    verified(tmp_path, ONE_VOTE, f"@1 node 1 votes for 2 ; {heartbeats(2, 20_000)} ; @3 node 1 votes for 3")
    assert 0 < len(read) < 1000
