"""An event keeps its node, its order and its fields in a wrapper or a span that could hide them."""

import json

import pytest

from tests.support.fixtures.export_records import NOW, WITH_SPEC, entry, event, journal, results
from tests.support.fixtures.log_files import lines
from tests.support.fixtures.log_reading import one
from tests.support.fixtures.spans import ACQUIRE, JOBS, attributes, span

LEADS = "role=leader term=1"
FIELDS = {"node": "b", "role": "leader", "term": 1}
SORTED = {"format": "dscheck-trace/1", "sort": "time"}
SHIPPED = {"date": "2025-03-14T10:00:00.000000Z", "container_name": "a"}


def loki(*value):
    return lines({"streams": [{"stream": {"pod": "a"}, "values": [[str(NOW), *value]]}]})


def otlp(*records):
    scope = {"logRecords": [{"timeUnixNano": str(NOW + at)} | record for at, record in enumerate(records)]}
    return lines({"resourceLogs": [{"scopeLogs": [scope]}]})


def otlp_line(text, **labels):
    return {"body": {"stringValue": text}, "attributes": attributes(labels)}


WRAPPED = {
    "Loki's metadata": loki("won", FIELDS),
    "object as a body": otlp(
        {"body": {"kvlistValue": {"values": attributes({"node": "b"})}}, "attributes": attributes({"role": "leader"})}
    ),
    "attributes beside a whole line": otlp(otlp_line("10:00:01 INFO won", node="b", role="leader")),
    "role beside a shipped line": lines(SHIPPED | {"log": "won", "node": "b", "role": "leader"}),
    "fields beside a merged line": lines(SHIPPED | FIELDS | {"log_processed": {"msg": "won"}}),
    "node beside a shipped line": lines(SHIPPED | {"log": LEADS, "node": "b"}),
}


@pytest.mark.parametrize("case", WRAPPED)
def test_leader_in_an_export_is_read(case):
    assert [(found.node, found.role) for found in one(WRAPPED[case], "export").events] == [("b", "leader")]


def units(*more):
    return journal(*(("host", LEADS, fields) for fields in more))


def instance(name):
    document = json.loads(span("db", "lead", 1, 2, {"role": "leader"}))
    document["resourceSpans"][0]["resource"]["attributes"] += attributes({"service.instance.id": name})
    return lines(document)


TWO_WRITERS = {
    "containers": ("journald", units({"CONTAINER_NAME": "a"}, {"CONTAINER_NAME": "b"})),
    "units of a user": ("journald", units({"_SYSTEMD_USER_UNIT": "a.service"}, {"_SYSTEMD_USER_UNIT": "b.service"})),
    "files of a collector": ("export", otlp(*(otlp_line(LEADS, **{"log.file.name": f"{at}.log"}) for at in "ab"))),
    "instances of a service": (
        "otlp",
        instance("a") + instance("b"),
    ),
}


@pytest.mark.parametrize("case", TWO_WRITERS)
def test_two_writers_are_two_nodes(case):
    form, text = TWO_WRITERS[case]
    assert len({found.node for found in one(text, form).events}) == 2


def said(term, time):
    return {"@message": f"role=leader term={term}", "@timestamp": f"2025-03-14 10:00:0{time}.000"}


NEWEST_FIRST = {
    "cursors": ("journald", lines(entry("a", 3, 0), entry("a", 2, 0), entry("a", 1, 0))),
    "times of a journal": ("journald", lines(entry("c", 3, 2), entry("b", 2, 1), entry("a", 1, 0))),
    "overlapping journals": ("journald", lines(*(entry("a", at, at) for at in (1, 2, 2, 3)))),
    "query with a tie": ("cloudwatch", results(said(3, 1), said(2, 0), said(1, 0))),
    "overlapping queries": ("cloudwatch", results(*(said(at, at) | {"@ptr": str(at)} for at in (1, 2, 2, 3)))),
    "sorted log with a tie": ("native", lines(SORTED, *(FIELDS | {"term": at, "ts": at // 3} for at in (3, 2, 1)))),
    "one fall": ("cloudwatch", lines(event(3, 5), event(1), event(2))),
}


@pytest.mark.parametrize("case", NEWEST_FIRST)
def test_each_event_is_read_once_and_oldest_first(case):
    form, text = NEWEST_FIRST[case]
    assert [found.term for found in one(text, form).events] == [1, 2, 3]


def child(name, start, end):
    return span("a", name, start, end, spanId="02", parentSpanId="01")


# The spans of one node, and the times at which it takes and gives up its lock.
SECTIONS = {
    "section without an end": (span("a", "hold lock", 1, 0, spanId="01") + child("hold lock", 2, 3), [(1, True)]),
    "acquire as a child": (
        ACQUIRE + span("a", "hold lock", 3, 9, spanId="01") + child("acquire lock", 4, 5),
        [(2, True), (9, False)],
    ),
    "acquire as an event": (
        ACQUIRE + span("a", "hold lock", 3, 9, JOBS, [(4, "lock acquired")]),
        [(2, True), (9, False)],
    ),
    "section between an acquire and a release": (
        span("a", "acquire lock", 1, 2) + span("a", "hold lock", 3, 4) + span("a", "release lock", 8, 9),
        [(2, True), (8, False)],
    ),
    "section after an acquire that lasts": (
        span("a", "release lock", 1, 2) + span("a", "acquire lock", 3, 4) + span("a", "hold lock", 5, 6),
        [(1, False), (4, True)],
    ),
}


@pytest.mark.parametrize("case", SECTIONS)
def test_lock_is_not_released_early(case):
    text, steps = SECTIONS[case]
    assert [(found.time, found.holds) for found in one(text, "otlp").events if found.holds is not None] == steps


@pytest.mark.parametrize(
    "values",
    [{"is_leader": True, "term": "3"}, {"raft.leader": "true", "term": "3"}],
    ids=["is_leader", "raft.leader"],
)
def test_flag_of_a_span_is_a_role(values):
    events = one(span("a", "tick", 1, 2, values), "otlp").events
    assert ("leader", 3) in [(found.role, found.term) for found in events]


@pytest.mark.parametrize(
    ("line", "options"),
    [
        ("node=a kind=info op=1 timed out", {}),
        ("node=a observes=true x=1 state", WITH_SPEC),
        ("node=a role=leader seq=4 elected", {}),
        ("node=a leader=b follows", {"mapping": "node = node\nother.reported_leader = leader\n"}),
        ('{"node": "a", "msg": "f=read call=1 return=2"}', {}),
    ],
    ids=["completion", "observation", "stray number", "reported leader", "operation in a message"],
)
def test_line_that_a_check_reads_is_an_event(line, options):
    first = "node=b f=read call=0 return=1" if "call" in line else "node=b role=follower"
    assert "a" in {found.node for found in one(f"{first}\n{line}\n", "log", **options).events}


def test_operation_after_a_discard_mark_is_not_read():
    text = "{:process 0, :type :invoke, :f :read} #_\n{:process 0, :type :ok, :f :read}\n"
    assert [found.kind for found in one(text, "jepsen-edn").events] == ["invoke"]
