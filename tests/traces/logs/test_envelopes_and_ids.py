"""Small logs whose verdicts depend on undoing an envelope, or on comparing clocks without message ids."""

import json

import pytest

import dscheck
from dscheck.traces.logs.syntax.files import sources
from dscheck.traces.logs.syntax.files.sources import plain_text

HEADER = "Mar 14 10:00:01 host-1 app[7]: "


@pytest.fixture
def verify(tmp_path):
    def verified(*lines, rules=None, **options):
        (tmp_path / "run.log").write_text("".join(f"{line}\n" for line in lines), "utf-8")
        if rules:
            options["rules"] = tmp_path / "rules.dsc"
            options["rules"].write_text(rules, "utf-8")
        return dscheck.verify(tmp_path / "run.log", **options)

    return verified


@pytest.mark.parametrize(
    ("written", "read"),
    [
        (f"{HEADER}lock=L#012waited 3 ms", f"{HEADER}lock=L waited 3 ms"),
        (f"{HEADER}#011term=1#015#012#011role=leader#015", f"{HEADER}\tterm=1  \trole=leader "),
        (f"db-1 | {HEADER}a#011b", f"db-1 | {HEADER}a\tb"),
        ("<14>1 2025-03-14T10:00:01Z a app 7 - - \ufeffterm=1", "<14>1 2025-03-14T10:00:01Z a app 7 - - term=1"),
        (f"{HEADER}order #012 shipped", None),
        (f"{HEADER}ran job#012\n{HEADER}ran job#013", None),
        ("10:00:01 INFO lock=L#012waited", None),
    ],
)
def test_escapes_of_syslog(written, read):
    assert plain_text(written) == (read or written)


def test_escaped_line_end_does_not_rename_a_lock(verify):
    steps = ["a hold=true lock=L", "b hold=true lock=L#012waited", "a hold=false lock=L", "b hold=false lock=L"]
    report = verify(*(f"Mar 14 10:00:0{2 * at} host-1 app[7]: node={step}" for at, step in enumerate(steps)))
    assert report.traces[0].findings[0].outcome != "accepted"
    assert "overlap seen" in [finding.kind for finding in report.traces[0].findings]


@pytest.mark.parametrize("parts", [["P node=b hold=true lock=L", "F"], ["P node=b hold=true lo", "P", "F ck=L"]])
def test_empty_part_of_a_cri_line_may_lack_its_space(verify, parts):
    lines = ["F node=a hold=true lock=L", *parts, "F node=a hold=false lock=L", "F node=b hold=false lock=L"]
    report = verify(*(f"2025-03-14T10:00:0{at}.5Z stdout {line}" for at, line in enumerate(lines)))
    assert "overlap seen" in [finding.kind for finding in report.traces[0].findings]


@pytest.mark.parametrize("document", ["{}", "[{}]", '{{"events": [{}]}}'])
@pytest.mark.parametrize("event", [{"event": "lock_acquired"}, {"lock": "L", "hold": True}])
def test_size_limit_applies_to_each_record(verify, monkeypatch, document, event):
    monkeypatch.setattr(sources, "MAX_LINE_BYTES", 100)
    report = verify(document.format(json.dumps({"node": "a", **event, "note": "x" * 100})))
    assert report.exit_code() == 2
    assert "size limit" in report.errors[0].message


def test_size_limit_does_not_apply_to_a_list_of_records(verify, monkeypatch):
    monkeypatch.setattr(sources, "MAX_LINE_BYTES", 100)
    leaders = [{"node": node, "event": "became_leader", "term": term} for term, node in enumerate("abab")]
    assert verify(json.dumps(leaders)).ok


DECLARED = """
event sent = "{node} sends at {c}" as "kind=send msg=m lc={c}"
event got = "{node} gets at {c}" as "kind=recv msg=m lc={c}"
optional event shown = "{node} shows {c}" as "lc={c}"
"""


def test_clock_that_repeats_is_doubted_with_a_remedy_that_works(verify):
    lines = ["a sends at 1", "b gets at 2", "b shows 2"]
    report = verify(*lines, rules=DECLARED)
    assert report.exit_code() == 3
    assert verify(*lines, rules=DECLARED, exact=True).exit_code() == 1
    assert "--ticks some" in str(report)
    assert verify(*lines, rules=DECLARED, ticks="some").ok
    assert verify(*lines, rules=DECLARED, mapping="header.loose = true").ok
    assert "--ticks some" not in str(verify("a sends at 5", "b gets at 2", "b shows 2", rules=DECLARED))


@pytest.mark.parametrize(
    ("header", "options", "code"),
    [([], {}, 1), ([], {"gaps": True}, 3), (['{"format": "dscheck-trace/1"}'], {}, 0)],
    ids=["log", "gaps", "native"],
)
def test_receive_without_an_id_is_compared_with_the_sends(verify, header, options, code):
    events = [{"node": "a", "kind": "send", "lc": 5}, {"node": "b", "kind": "recv", "lc": 3}]
    mapping = None if header else "node = node\nkind = kind\nlc = lc"
    assert verify(*header, *map(json.dumps, events), mapping=mapping, **options).exit_code() == code


@pytest.mark.parametrize(("last", "code"), [(6, 0), (3, 3)])
def test_first_receive_may_have_no_send(verify, last, code):
    steps = [("b", "recv", 1), ("a", "send", 5), ("b", "recv", last)]
    lines = [json.dumps({"node": node, "kind": kind, "lc": clock}) for node, kind, clock in steps]
    assert verify(*lines, mapping="node = node\nkind = kind\nlc = lc").exit_code() == code


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("key", "sent", "merged", "unmerged"),
    [("vector_clock", "[{a,1}]", "[('a', 1), ('b', 1)]", "[{b,1}]"), ("lamport", "Clock(4)", "Clock(5)", "Clock(3)")],
)
def test_clocks_as_erlang_and_rust_print_them(verify, key, sent, merged, unmerged):
    for received, code in ((merged, 0), (unmerged, 1)):
        events = [{"node": "a", "event": "send", key: sent}, {"node": "b", "event": "receive", key: received}]
        assert verify(*map(json.dumps, events)).exit_code() == code


def test_named_clock_that_is_not_understood_is_unknown(verify):
    steps = [("a", "send", "<a=one>"), ("b", "receive", "<b=one>")]
    lines = [json.dumps({"node": node, "event": name, "vclock": clock, "msg_id": "m"}) for node, name, clock in steps]
    assert verify(*lines, checks="causality").exit_code() == 3
    assert verify(*lines, checks="causality", fields={"vc": "null"}).ok


def test_mapping_may_call_the_id_as_a_log_does(verify):
    events = [{"who": node, "what": kind, "number": 1} for node, kind in (("a", "send"), ("b", "recv"), ("b", "recv"))]
    assert verify(*map(json.dumps, events), mapping="node = who\nkind = what\nmsg_id = number").exit_code() == 3


def test_one_trace_of_jaeger_under_data(verify):
    span = {"traceID": "7", "spanID": "1", "operationName": "f", "startTime": 1, "duration": 5, "processID": "p"}
    trace = {"traceID": "7", "spans": [span], "processes": {"p": {"serviceName": "web"}}}
    assert verify(json.dumps({"data": trace})).traces[0].events == 2


RUNS = """
event queued = "queued {command...}"
event ran = "ran {command...}"
rule runs: forall q in queued: exists r in ran: r.command == q.command
"""


@pytest.mark.parametrize(
    ("queued", "ran", "code"),
    [
        ("ls | wc -l", "ls | wc -l", 0),
        ("ls\twc", "cat\twc", 1),
        ("ls | wc -l", "ls | sort", 3),
        ("ls | wc -l", "ls | wc -l | 3ms", 3),
    ],
)
def test_columns_in_a_phrase_matter_only_if_the_readings_differ(verify, queued, ran, code):
    assert verify(f"10:00:00 INFO queued {queued}", f"10:00:01 INFO ran {ran}", rules=RUNS).exit_code() == code


def test_holds_in_no_known_order_are_not_called_simultaneous(verify):
    lines = [f"node={node} lock=L hold={hold}" for node in "abab" for hold in ("true", "false")]
    (finding,) = [one for one in verify(*lines, order="per-node").traces[0].answered if one.core]
    assert finding.outcome == "unknown"
    assert finding.core[0].role.startswith("perhaps")
