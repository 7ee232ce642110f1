"""Names of spans, units of columns and orders of exports that have a second reading."""

import json

import pytest

import dscheck
from tests.support.fixtures.spans import ACQUIRE, JOBS, LEADER, OTHER, RELEASE, span


@pytest.fixture
def outcome(tmp_path):
    def verify(text, **options):
        (path := tmp_path / "run.log").write_text(text)
        report = dscheck.verify(path, **options)
        return report.errors[0].message if report.errors else report.outcome

    return verify


VAIN = ["release failed", "lock not released", "wait for release", "lock release skipped"]
VAGUE = ["update under lock", "try payment", "run locked", "acquire and release lock", "publish release"]


@pytest.mark.second_tier
@pytest.mark.parametrize("name", VAIN)
def test_release_that_did_not_happen(outcome, name):
    assert outcome(ACQUIRE + span("a", name, 5, 6) + OTHER) == "rejected"
    assert outcome(span("a", "job", 1, 9, events=[(2, "lock acquired"), (5, name)]) + OTHER) == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize("name", [*VAIN, *VAGUE, "lock not acquired"])
def test_span_between_an_acquire_and_its_release_changes_nothing(outcome, name):
    assert outcome(ACQUIRE + span("a", name, 5, 6) + RELEASE + OTHER) == "accepted"


@pytest.mark.second_tier
@pytest.mark.parametrize("name", VAGUE)
def test_releases_of_another_node_do_not_settle_a_name(outcome, name):
    assert outcome(span("a", name, 10, 50) + OTHER) == "unknown"


def job(node, start, end, acquired):
    return span(node, "run job", start, end, JOBS | {"lock.acquired": acquired})


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("spans", "expected"),
    [
        (ACQUIRE + span("a", "publish release", 5, 6) + OTHER, "unknown"),
        (span("a", "Redlock.acquire", 1, 2) + span("a", "Redlock.release", 5, 6) + OTHER, "accepted"),
        (span("a", "work", 10, 50, JOBS | {"hold": True}) + OTHER, "unknown"),
        (ACQUIRE + span("a", "release lock", 5, 6, status={"code": 2}) + RELEASE + OTHER, "accepted"),
        (span("a", "acquire lock", 1, 3, events=[(3, "lock acquired")]) + RELEASE + OTHER, "accepted"),
        (ACQUIRE + span("a", "release lock", 8, 25, events=[(24, "lock released")]) + OTHER, "accepted"),
        (span("a", "lock", 1, 9, events=[(3, "acquired"), (8, "released")]) + OTHER, "accepted"),
        (ACQUIRE + span("a", "release connection", 5, 6) + span("b", "acquire lock", 20, 21), "unknown"),
        (span("a", "Redlock.acquire", 1, 2) + span("a", "Redlock.releaseFailed", 5, 6) + OTHER, "unknown"),
        (ACQUIRE + span("a", "job", 3, 9, {}, [(5, "connection released", JOBS)]) + OTHER, "unknown"),
        (span("a", "job", 1, 9, {}, [(2, "acquired slot", JOBS), (5, "released slot", JOBS)]) + OTHER, "accepted"),
        (job("a", 10, 15, True) + job("b", 20, 30, True) + job("c", 22, 23, False), "accepted"),
        (job("a", 10, 50, True) + job("b", 20, 30, True) + job("b", 35, 36, False), "rejected"),
        (span("a", "work", 50, 10) + span("b", "work", 20, 30), "unknown"),
        (span("a", "apply config change", 10, 50, LEADER) + span("b", "lead", 20, 30, LEADER), "unknown"),
        (span("a", "acquire leadership", 10, 50, LEADER) + span("b", "lead", 20, 30, LEADER), "accepted"),
    ],
    ids=lambda value: value[:8],
)
def test_steps_of_spans(outcome, spans, expected):
    assert outcome(spans) == expected


def test_constant_hold_does_not_make_an_event_an_acquire(outcome):
    spans = span("a", "lock", 10, 50, events=[(45, "cache miss")]) + span("b", "lock", 20, 30)
    assert outcome(spans, mapping="hold = true") == "rejected"


def test_message_of_a_jaeger_log_is_its_name(outcome):
    def logged(node, event):
        fields = [{"key": key, "value": value} for key, value in {**event, "term": 2}.items()]
        body = {"traceID": "a1", "spanID": node, "startTime": 1, "duration": 5, "process": {"serviceName": node}}
        return body | {"logs": [{"timestamp": 2, "fields": fields}]}

    spans = [logged("a", {"event": "became leader"}), logged("b", {"event": "log", "message": "became leader"})]
    assert outcome(json.dumps({"data": [{"spans": spans}]})) == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize("unit", ["msec", "MS", "in milliseconds", "sec"])
def test_spellings_of_the_unit_of_a_column(outcome, unit):
    assert outcome(f'node,ts ({unit}),vc\na,5000,"{{""a"":1}}"\nb,10,"{{""a"":1,""b"":1}}"\n', skew="1s") == "rejected"


@pytest.mark.second_tier
def test_capitalized_result_next_to_a_kind(outcome):
    assert outcome("node,f,value,Result,call,return,kind\n1,write,1,,1,2,ok\n1,read,1,2,3,4,ok\n") == "rejected"


def page(*events):
    rows = [
        {"timestamp": 1741946400000 + time, "logStreamName": node, "message": f"role={role}"}
        for time, node, role in events
    ]
    return json.dumps({"events": rows})


def query(*events):
    rows = [(f"2025-03-14 10:00:0{time}.000", f"role={role}", node) for time, node, role in events]
    return json.dumps([dict(zip(("@timestamp", "@message", "@logStream"), row, strict=True)) for row in rows])


RISE = (5, "a", "candidate"), (5, "a", "leader")
LATER = (9, "b", "follower"), (7, "b", "leader")


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("export", "expected"),
    [
        (page(*LATER, *RISE), "unknown"),
        (page(LATER[1]) + page(*RISE), "rejected"),
        (page(RISE[1], *LATER[::-1]) + page((1, "a", "follower"), RISE[0]), "unknown"),
        (query(*RISE[::-1], (1, "a", "follower"), *LATER), "unknown"),
        (query(*LATER, *RISE[::-1]), "rejected"),
    ],
    ids=lambda value: value[:8],
)
def test_order_within_a_millisecond_of_cloudwatch(outcome, export, expected):
    assert outcome(export) == expected
