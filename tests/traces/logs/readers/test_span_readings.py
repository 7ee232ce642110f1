"""Readings of spans and mapped values that must not hide a violation, or that an acceptance must state."""

import json
from types import SimpleNamespace

import pytest

from dscheck.traces.events.event import Place
from dscheck.traces.logs.meaning import guards
from tests.support.fixtures.log_files import lines
from tests.support.fixtures.spans import ACQUIRE, CANDIDATE, EARLIER, HOLDS, JOBS, LEADER, LEADS, OTHER, leads, span
from tests.support.fixtures.tiered_cases import one_healthy


def won(term):
    return span("a", "run", 1, 9, {}, [(5, "won election", CANDIDATE | {"term": term})])


SPANS = {
    "campaign as a noun": (span("a", "send campaign", 10, 50, LEADER) + LEADS, "unknown"),
    "campaign as a method": (span("a", "etcd.Campaign", 10, 50, LEADER) + LEADS, "accepted"),
    "victory in an event": (span("a", "election", 1, 12, CANDIDATE, [(10, "became leader")]) + LEADS, "rejected"),
    "victory in a span": (span("a", "become candidate", 1, 12, CANDIDATE) + leads("a", 10, 50) + LEADS, "rejected"),
    "instant victory": (span("a", "election", 9, 9, CANDIDATE, [(9, "became leader")]) + LEADS, "rejected"),
    "negated role": (span("a", "election", 1, 12, {"role": "non-leader"}, [(9, "became leader")]) + LEADS, "rejected"),
    "negated role within": (leads("a", 10, 50) + span("a", "x", 11, 12, {"role": "non-leader"}) + LEADS, "unknown"),
    "stepping down": (
        span("a", "become follower", 1, 12, {"role": "follower"}) + leads("a", 9, 11) + LEADS,
        "accepted",
    ),
    "victory with the old role": (won("2") + leads("b", 20, 30, term="2") + leads("a", 40, 50, term="3"), "unknown"),
    "confirmed victory": (won("2") + leads("a", 10, 15, term="2") + leads("b", 20, 30, term="3"), "accepted"),
    "span without the group": (leads("a", 10, 50, shard="1") + leads("a", 11, 12) + LEADS, "rejected"),
    "two names of a group": (leads("a", 10, 50, shard="1") + leads("a", 11, 12, group="1") + LEADS, "rejected"),
    "span without one of the groups": (
        leads("a", 10, 50, shard="1")
        + leads("a", 11, 12)
        + leads("b", 20, 30, shard="1")
        + leads("b", 1, 2, shard="2"),
        "unknown",
    ),
    "acquire and section": (ACQUIRE + EARLIER + HOLDS, "accepted"),
    "acquire without a section": (ACQUIRE + EARLIER + span("a", "acquire lock", 10, 11) + HOLDS, "rejected"),
    "acquire long before its section": (ACQUIRE + span("a", "hold lock", 40, 50) + HOLDS, "rejected"),
    "work under the lock": (EARLIER + span("a", "refresh cache under lock", 10, 50) + HOLDS, "unknown"),
    "one shared word": (
        span("a", "acquire db lock", 1, 2) + span("a", "release db connection", 5, 6) + OTHER,
        "unknown",
    ),
    "section with a false hold": (
        span("a", "critical section", 10, 50, JOBS | {"lock.held": False}) + HOLDS,
        "unknown",
    ),
    "copies with two statuses": (
        span("a", "acquire lock", 1, 2, spanId="01", status={"code": 2})
        + span("a", "acquire lock", 1, 2, spanId="01")
        + OTHER
        + HOLDS.replace('"b"', '"c"').replace("20", "40").replace("30", "50"),
        "rejected",
    ),
}


@pytest.mark.parametrize("name", one_healthy(SPANS))
def test_outcome_of_spans(verify, name):
    spans, expected = SPANS[name]
    assert verify(spans).outcome == expected


def test_replicas_in_files_of_two_formats_are_two_nodes(verify):
    tags = [{"key": "role", "value": "leader"}, {"key": "term", "value": 2}]
    process = {"serviceName": "a", "tags": [{"key": "host.name", "value": "h2"}]}
    body = {"traceID": "a1", "spanID": "05", "startTime": 20, "duration": 5, "tags": tags, "process": process}
    otlp = leads("a", 10_000, 50_000, term="2") + leads("b", 1, 2, term="1")
    assert verify(otlp, json.dumps({"data": [{"spans": [body]}]}), merge=True).outcome == "rejected"


def test_merged_spans_report_unused_rules(verify):
    report = verify(EARLIER, HOLDS, mapping="term = ballot", merge=True)
    assert (report.outcome, "no record has a value" in str(report)) == ("unknown", True)


def test_field_of_a_collector_does_not_replace_the_line(verify):
    entry = {"__REALTIME_TIMESTAMP": "1741946400000000", "_HOSTNAME": "h"}
    first, second = (entry | {"MESSAGE": f"{node}699218099cd87ba became leader at term 2"} for node in "ab")
    assert verify(lines(first, second | {"LINE": "77"})).outcome == "rejected"


def operations(*steps):
    return lines(*({"n": 1, "k": kind, "f": f, **more} for f, more in steps for kind in ("invoke", "ok")))


OPERATIONS = "node = n\nkind = k\nf = f\nvalue = v\n"


def test_translation_may_confuse_two_versions(verify):
    history = operations(("write", {"v": "v1.10"}), ("read", {"v": "v1.1"}))
    assert verify(history, mapping=OPERATIONS + "  /v(.*)/ -> \\1").outcome == "unknown"


@pytest.mark.second_tier
@pytest.mark.parametrize("rows", ["1,2,1,write,[1.10],\n3,4,1,read,,[1.1]", "1.1,2,1,write,1.10,\n3,4,1,read,,1.1"])
def test_table_may_confuse_two_versions(verify, rows):
    assert verify(f"start,end,client,op,arg,result\n{rows}\n").outcome == "unknown"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("text", "mapping"),
    [
        ("client,op,arg,result,start,end\n1,write,0.5,,0.25,0.50\n2,read,,0.5,1.00,1.25\n", None),
        (
            "n=a k=invoke f=write v=0.5\nn=a k=ok f=write v=0.5 took=0.50\nn=a k=invoke f=read\nn=a k=ok v=0.5",
            OPERATIONS,
        ),
    ],
)
def test_time_that_equals_a_value_is_no_spelling_of_it(verify, text, mapping):
    assert verify(text, mapping=mapping).outcome == "accepted"


def test_list_of_fractions_is_searched_once(monkeypatch):
    searched = []
    monkeypatch.setattr(guards, "_FRACTION", SimpleNamespace(findall=lambda text: searched.append(text) or []))
    guards.Spellings().record_problem({"v": "[0.5,1.5,2.5]"}, {"value": [0.5, 1.5, 2.5]}, Place("log", 1))
    assert len(searched) == 1
