"""Incomplete fields make a check unknown, and unused fields, options and mapping rules are reported."""

import pytest

import dscheck
from dscheck.traces.finding import TraceOutcome

ACCEPTED, REJECTED, UNKNOWN, NOT_ASKED = TraceOutcome


def verified(tmp_path, lines, **options):
    path = tmp_path / "t.jsonl"
    path.write_text("\n".join(lines))
    (trace,) = dscheck.verify(path, **options).traces
    return trace


@pytest.mark.parametrize(
    ("lines", "options", "check", "missed"),
    [
        (['{"node":"a","f":"write","value":1}'], {}, "linearizability", "no `kind`"),
        (['{"node":"a","f":"write","value":1}'], {"model": "register"}, "linearizability", "no `kind`"),
        (['{"node":"a","vc":{"a":1}}'], {"model": "register"}, "linearizability", "no operation"),
        (['{"node":"a","vc":{"a":1}}'], {"delivery": ["fifo"]}, "delivery", "`msg`"),
        (['{"format":"dscheck-trace/1","model":"queue"}', '{"node":"a","vc":{"a":1}}'], {}, "linearizability", "no op"),
        (['{"node":"a","msg":1}', '{"node":"b","msg":1}'], {}, "delivery", "no `kind`"),
        (['{"node":"a","lock":"L"}'], {}, "mutual-exclusion", "no `hold`"),
        (['{"node":"a","hold":true,"vc":{"a":1}}'], {}, "mutual-exclusion", "no `lock`"),
        (['{"node":"a","term":1}'], {}, "single-leader", "no `role`"),
        (['{"node":"a","ts_err":1}'], {"skew": 4}, "clock-bounds", "no `ts`"),
    ],
)
def test_check_with_a_missing_field_is_unknown_and_names_it(lines, options, check, missed, tmp_path):
    trace = verified(tmp_path, lines, **options)
    found = next(finding for finding in trace.answered if finding.check == check)
    assert trace.outcome is UNKNOWN
    assert missed in found.reason


def test_fields_shared_between_checks_do_not_cause_unknown(tmp_path):
    version = '{"node":"a","f":"put","key":"x","dot":["a",1],"vv_context":{},"siblings":[["a",1]]}'
    assert verified(tmp_path, [version]).outcome is ACCEPTED
    led = ['{"node":"b","term":1}', '{"node":"b","role":"follower"}', '{"node":"a","term":1,"role":"leader"}']
    assert verified(tmp_path, led).outcome is ACCEPTED


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("lines", "options", "expected"),
    [
        (['{"node":"a","vc":{"a":1},"lck":"L"}'], {}, "`lck` (t.jsonl:1; did you mean `lock`?)"),
        (['{"node":"a","vc":{"a":1},"time":1}'], {}, "`time` (t.jsonl:1; did you mean `ts`?)"),
        (
            ['{"node":"a","vc":{"a":1}}', '{"node":"a","vc":{"a":2},"colour":1}'],
            {},
            "No check reads `colour` (t.jsonl:2)",
        ),
        (
            [
                '{"node":"a","lock":"L","hold":true,"ts":3}',
                '{"node":"a","lock":"L","ts":4}',
                '{"node":"b","lock":"L","hold":false,"ts":1}',
            ],
            {},
            "no `hold`, the first at t.jsonl:2",
        ),
        (['{"node":"a","vc":{"a":1}}'], {"skew": 5}, "--skew: not used"),
        (['{"node":"a","vc":{"a":1}}'], {"hidden": ["x"], "words": {"a": "b"}}, "--hidden, --word: not used"),
    ],
)
def test_unused_fields_and_options_are_reported(lines, options, expected, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "t.jsonl").write_text("\n".join(lines))
    report = dscheck.verify("t.jsonl", **options)
    assert any(expected in note for note in report.traces[0].notes), report.traces[0].notes
    assert report.ok


def test_a_lease_without_a_lock_does_not_pass():
    report = dscheck.verify([{"node": "a", "vc": {"a": 1}}], lease=5)
    assert report.outcome == "unknown"


LOG = ['{"host":"a","event":"SendX","id":1,"clock":{"a":1}}', '{"host":"b","event":"ReceiveX","id":1,"clock":{"b":1}}']


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("mapping", "expected"),
    [
        (
            "node = host\nmsg = id\nvc = clocks\n",
            ["mapping:3: no record has a value for `vc = clocks`: did you mean `clock`?"],
        ),
        (
            "node = host\nvc = clock\nkind = event\n  Send* -> send\n  Recieve* -> recv\n",
            ["mapping:5: no record matches `Recieve* -> recv`."],
        ),
        ("node = host\nvc = clock\nkind = event\n  Send* -> send\n  Receive* -> recv\n", []),
    ],
)
def test_unmatched_mapping_rules_are_reported(mapping, expected, tmp_path):
    trace = verified(tmp_path, LOG, format="ndjson", mapping=mapping)
    assert [note for note in trace.notes if note.startswith("mapping:") and "no record" in note] == expected


@pytest.mark.parametrize(
    ("line", "remedy"),
    [("send.peer = to", "Correct the path"), ("header.set.N = nodes", "Correct the path"), ("kind = evnt", "`event`")],
)
def test_mapped_path_that_no_record_has_is_a_doubt(line, remedy, tmp_path):
    trace = verified(tmp_path, LOG, format="ndjson", mapping=f"node = host\nvc = clock\n{line}\n")
    (doubt,) = (doubt for finding in trace.findings for doubt in finding.doubts)
    assert (trace.outcome, doubt.name) == ("unknown", "unused-statement")
    assert line in doubt.reason
    assert remedy in doubt.remedy


def test_field_path_descends_into_embedded_json(tmp_path):
    (tmp_path / "t.log").write_text("n1 [1, 0] sent m\nn2 [0, 1] received m\n")
    mapping = (
        "pattern = (?<node>\\w+) (?<vc>\\[.*\\]) (?<what>\\w+) (?<msg>\\w+)\nnode = node\nmsg = msg\nkind = what\n"
    )
    mapping += "  sent -> send\n  received -> recv\nvc.n1 = vc.0\nvc.n2 = vc.1\n"
    (trace,) = dscheck.verify(tmp_path / "t.log", mapping=mapping).traces
    assert (trace.outcome, trace.notes) == (REJECTED, ())
