"""Simultaneous roles, partly recorded terms, and the parts of exports and tables that were dropped."""

import json

import pytest

from tests.support.fixtures.export_records import NOW, journal
from tests.support.fixtures.log_files import lines, said
from tests.support.fixtures.spans import CANDIDATE, HOLDS, JOBS, LEADER, LEADS, OTHER, leads, span

FOLLOWER = {"role": "follower"}
PARENT = {"spanId": "01"}
CHILD = {"spanId": "02", "parentSpanId": "01"}
TRAINS = span("c", "train", 1, 2, {"epoch": "1"})
INTERRUPTED = leads("a", 10, 50) + span("a", "poll", 11, 12, FOLLOWER)
INSTANT = span("a", "election", 10, 10, CANDIDATE)

SPANS = {
    "child at the same time": (
        span("a", "poll", 10, 11, FOLLOWER, **CHILD) + span("a", "lead", 10, 50, LEADER, **PARENT) + LEADS,
        "unknown",
    ),
    "instant election": (INSTANT + leads("a", 10, 50) + LEADS, "unknown"),
    "instant election, then a follower": (INSTANT + INTERRUPTED + LEADS, "unknown"),
    "instant election of a valid run": (
        INSTANT + leads("a", 10, 15) + span("a", "follow", 15, 50, FOLLOWER) + LEADS,
        "accepted",
    ),
    "instant leadership": (leads("a", 10, 10) + span("a", "follow", 10, 50, FOLLOWER) + LEADS, "accepted"),
    "follower after a victory": (
        span("a", "become leader", 5, 10, LEADER) + span("a", "follow", 10, 50, FOLLOWER) + LEADS,
        "accepted",
    ),
    "events at the same time": (
        span("a", "vote", 9, 11, {}, [(10, "voted", CANDIDATE)], **CHILD)
        + span("a", "run", 1, 50, {}, [(10, "became leader")], **PARENT)
        + LEADS,
        "unknown",
    ),
    "term of another node": (INTERRUPTED + LEADS + TRAINS, "unknown"),
    "term of another node, vague name": (span("a", "apply change", 10, 50, LEADER) + LEADS + TRAINS, "unknown"),
    "term of another node, unread term": (
        leads("a", 1, 5, myTerm="2") + leads("b", 6, 9, myTerm="2") + TRAINS,
        "unknown",
    ),
    "later terms": (
        INTERRUPTED + LEADS + span("a", "x", 60, 61, {"term": "1"}) + span("b", "x", 60, 61, {"term": "1"}),
        "unknown",
    ),
    "negated role does not resign": (
        span("a", "x", 1, 9, {"role": "non-leader"}) + span("a", "become leader", 2, 5, LEADER) + LEADS,
        "rejected",
    ),
    "term of another group": (
        leads("a", 10, 50, group="1")
        + span("a", "poll", 11, 12, FOLLOWER | {"group": "1"})
        + leads("b", 20, 30, group="1")
        + leads("a", 1, 2, group="2", term="1")
        + leads("b", 3, 4, group="2", term="2"),
        "unknown",
    ),
    "transition around a victory": (
        span("a", "election", 1, 12, {"role": "leader->candidate"}, [(10, "became leader")]) + LEADS,
        "rejected",
    ),
    "former leader around a victory": (
        span("a", "election", 1, 12, {"role": "ex-leader"}, [(10, "became leader")]) + LEADS,
        "rejected",
    ),
    "replica that leads": (span("a", "serve", 10, 50, {"role": "replica", "is_leader": True}) + LEADS, "unknown"),
    "voter that leads": (span("a", "serve", 10, 50, {"role": "voter", "is_leader": True}) + LEADS, "rejected"),
    "no times": (span("a", "hold lock", 0, 0) + span("b", "hold lock", NOW, NOW + 9), "unknown"),
    "victory has the term of its span": (
        leads("a", 1, 4, term="1")
        + span("b", "follow", 1, 3, FOLLOWER | {"term": "1"})
        + span("b", "election", 5, 9, LEADER | {"term": "2"}, [(8, "became leader")]),
        "accepted",
    ),
    "lost lock": (
        span("a", "job", 1, 9, JOBS, [(2, "lock acquired"), (5, "lock lost", {"hold": False})]) + HOLDS,
        "accepted",
    ),
    "asynchronous release": (
        span("a", "Redlock.acquire", 1, 2) + span("a", "Redlock.releaseAsync", 5, 6) + OTHER,
        "accepted",
    ),
    "campaign of etcd": (span("a", "etcd campaign", 10, 50, LEADER) + LEADS, "accepted"),
}


@pytest.mark.second_tier
@pytest.mark.parametrize("name", SPANS)
def test_outcome_of_spans(verify, name):
    spans, expected = SPANS[name]
    assert verify(spans).outcome == expected


def test_simultaneous_roles_with_a_word(verify):
    active = span("a", "lead", 10, 50, {"role": "active"}) + span("b", "lead", 20, 30, {"role": "active"})
    assert verify(INSTANT + active, words={"active": "leader"}).outcome == "unknown"


@pytest.mark.second_tier
def test_merged_spans_keep_their_mapped_attributes(verify):
    twice = span("a", "hold", 10, 50, {"g": "x", "G": "y"}).replace('"G"', '"g"')
    other = span("b", "hold", 20, 30, {"g": "x"}) + span("b", "hold", 1, 2, {"g": "y"})
    assert verify(twice, other, mapping="lock = g", merge=True).outcome == "unknown"
    assert "not read" not in said(verify(span("a", "hold", 5, 6, {"g": "x"}), other, mapping="lock = g", merge=True))


FIRST = ("a", "role=leader term=1", {})
LAST = ("c", "role=leader term=2", {})


def events(*entries):
    wrapped = [(stream, {"log": text, "stream": "stdout"} | more) for stream, text, more in entries]
    return [
        {"timestamp": NOW // 10**6 + at, "logStreamName": stream, "message": json.dumps(message)}
        for at, (stream, message) in enumerate(wrapped)
    ]


def cloudwatch(*entries):
    return lines({"events": events(*entries)})


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("export", "mark"),
    [
        (journal, {"CONTAINER_PARTIAL_MESSAGE": "true"}),
        (journal, {"_LINE_BREAK": "line-max"}),
        (cloudwatch, {"partial_message": "true"}),
        (cloudwatch, {"_p": "P"}),
    ],
)
def test_line_that_a_collector_has_split(verify, export, mark):
    assert verify(export(FIRST, ("b", "role=lea", mark), LAST, ("b", "der term=1", {}))).outcome == "unknown"
    assert verify(export(FIRST, ("b", "long", mark), LAST, ("b", "text", {}))).outcome == "accepted"


@pytest.mark.second_tier
def test_field_that_journalctl_omits(verify):
    assert verify(journal(FIRST, ("b", "changed", {"ROLE": None, "TERM": "1"}), LAST)).outcome == "unknown"
    assert verify(journal(FIRST, ("b", "failed", {"STACK": None}), LAST)).outcome == "accepted"


def test_response_with_two_lists_of_events(verify):
    assert verify(lines({"logEvents": events(("b", *FIRST[1:])), "events": events(FIRST, LAST)})).outcome == "rejected"


@pytest.mark.parametrize(
    "table",
    [
        "b,leader,1,,,,\nnode,role,term,w,x,y,z\na,leader,1,,,,\nb,leader,2,,,,\n",
        "b,L,true\nnode,lock,hold,ts\na,L,true,1\na,L,false,2\nc,L,true,3\n",
        "2,read,,8,5,6\nclient,op,arg,result,start,end,note\n1,write,7,,1,2,\n1,read,,7,3,4,\n",
    ],
)
def test_short_row_above_the_columns(verify, table):
    assert verify(table).outcome == "unknown"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (' {"r":"leader"}', "rejected"),
        ('{"r":"leader"', "unknown"),
        ('{"r":"leader","x":NaN}', "unknown"),
        ("{x}", "accepted"),
    ],
)
def test_path_into_a_string(verify, text, expected):
    records = [{"n": "a", "s": {"r": "leader"}, "t": 1}, {"n": "b", "s": text, "t": 1}]
    log = lines(*records, {"n": "c", "s": {"r": "leader"}, "t": 2})
    assert verify(log, mapping="node = n\nrole = s.r\nterm = t").outcome == expected
