"""Locks and leaders in OpenTelemetry spans."""

import json

import pytest

import dscheck


def attributes(values):
    kinds = {str: "stringValue", bool: "boolValue", int: "intValue"}
    return [{"key": key, "value": {kinds[type(value)]: value}} for key, value in values.items()]


def span(node, name, start, end, values, events=(), **more):
    """Return a span of a replica of one service. Times are in seconds."""
    body = {"name": name, "startTimeUnixNano": start * 10**9, "endTimeUnixNano": end * 10**9, **more}
    body["attributes"] = attributes(values)
    body["events"] = [
        {"timeUnixNano": time * 10**9, "name": text, "attributes": attributes(own)} for time, text, own in events
    ]
    resource = {"attributes": attributes({"service.name": "worker", "k8s.pod.name": node})}
    return {"resource": resource, "scopeSpans": [{"spans": [body]}]}


@pytest.fixture
def verify(tmp_path):
    def run(*files, **options):
        paths = [tmp_path / f"spans{number}.json" for number in range(len(files))]
        for path, spans in zip(paths, files, strict=True):
            path.write_text(json.dumps({"resourceSpans": spans}))
        return dscheck.verify(paths, **options)

    return run


JOBS = {"lock.name": "jobs"}
LEADER = {"role": "leader"}
APART = [span("a", "job", 1, 2, JOBS), span("b", "job", 3, 4, JOBS)]
INTERRUPTED = [span("a", "lead", 1, 9, LEADER), span("a", "tick", 2, 3, {"role": "follower"})]
# Each function gives the spans of a node that holds a lock, or leads, from `t` to `t + 4`.
STYLES = {
    "section": lambda node, t: [span(node, "process job", t, t + 4, JOBS)],
    "nested section": lambda node, t: [
        span(node, "process job", t, t + 4, JOBS, traceId="aa", spanId=f"{t}01"),
        span(node, "write", t + 1, t + 2, JOBS, traceId="aa", spanId=f"{t}02", parentSpanId=f"{t}01"),
        span(node, "refresh cache", t + 2, t + 3, JOBS, traceId="aa", spanId=f"{t}03", parentSpanId=f"{t}01"),
    ],
    "child that outlasts its parent": lambda node, t: [
        span(node, "process job", t, t + 2, JOBS, traceId="aa", spanId=f"{t}01"),
        span(node, "write", t + 1, t + 4, JOBS, traceId="aa", spanId=f"{t}02", parentSpanId=f"{t}01"),
    ],
    "key for each holder": lambda node, t: [span(node, "job", t, t + 4, JOBS | {"lock.key": f"/jobs/{node}"})],
    "numeric flag": lambda node, t: [span(node, "tick", t, t + 4, {"is_leader": 1 if node == "a" else True})],
    "calls": lambda node, t: [
        span(node, "lock.acquire", 1, t, JOBS),
        span(node, "write", t + 1, t + 2, JOBS),
        span(node, "lock.release", t + 4, 99, JOBS),
    ],
    "lock and unlock": lambda node, t: [span(node, "Lock", 1, t, JOBS), span(node, "Unlock", t + 4, 99, JOBS)],
    "failed attempts": lambda node, t: [
        span(node, "acquire", 1, 2, JOBS, status={"code": 2}),
        span(node, "tryLock", 2, 3, JOBS | {"lock.acquired": False}),
        span(node, "wait for lock", 3, 5, JOBS),
        span(node, "acquire", 5, t, JOBS),
        span(node, "hold lock", t, t + 4, JOBS),
    ],
    "events": lambda node, t: [
        span(
            node, "job", 1, 99, {}, [(t, "x", {"lock": "L", "hold": True}), (t + 4, "y", {"lock": "L", "hold": False})]
        )
    ],
    "named events": lambda node, t: [span(node, "job", 1, 99, JOBS, [(t, "acquired", {}), (t + 4, "released", {})])],
    "tenure": lambda node, t: [span(node, "leadership", t, t + 4, LEADER), span(node, "tick", t + 1, t + 2, LEADER)],
    "role changes": lambda node, t: [
        span(node, "election", 1, t, {"raft.role": "leader"}),
        span(node, "tick", t + 4, 99, {"is_leader": False}),
    ],
}


@pytest.mark.second_tier
@pytest.mark.parametrize(("start", "outcome"), [(15, "accepted"), (13, "rejected")])
@pytest.mark.parametrize("style", STYLES)
def test_spans_are_rejected_exactly_if_their_sections_overlap(verify, style, start, outcome):
    report = verify(STYLES[style]("a", 10) + STYLES[style]("b", start))
    assert report.outcome == outcome, str(report)
    assert {finding.check for finding in report.traces[0].answered} & {"mutual-exclusion", "single-leader"}


@pytest.mark.second_tier
@pytest.mark.parametrize(("term", "outcome"), [(3, "accepted"), (2, "rejected")])
def test_terms_are_read_from_spans_and_span_events(verify, term, outcome):
    first = span("a", "append", 1, 2, {"raft.role": "leader", "raft.term": 2})
    second = span("b", "tick", 5, 9, {}, [(6, "became leader", {"term": term})])
    assert verify([first, second]).outcome == outcome


def test_the_term_of_an_election_span_applies_to_the_roles_within_it(verify):
    spans = [span(node, "tick", 1, 2, {"role": "follower", "term": term}) for node, term in (("a", 0), ("b", 1))]
    spans += [span(node, "election", 3, 5, {"term": 2}, [(4, "became leader", {})]) for node in "ab"]
    assert verify(spans).outcome == "rejected"


@pytest.mark.second_tier
def test_a_holding_span_counts_outside_the_acquires_and_releases_of_its_node(verify):
    spans = [span("a", "acquire", 1, 2, JOBS), span("a", "hold lock", 2, 3, JOBS), span("a", "release", 3, 4, JOBS)]
    spans.append(span("b", "hold lock", 12, 16, JOBS))
    assert verify([*spans, span("a", "hold lock", 10, 11, JOBS)]).ok
    assert verify([*spans, span("a", "hold lock", 10, 14, JOBS)]).outcome == "rejected"


def test_elections_in_spans_are_checked_per_shard(verify):
    roles = [("a", 1, "leader"), ("b", 1, "follower"), ("a", 2, "follower"), ("b", 2, "leader")]
    assert verify([span(node, "tick", 1, 2, {"role": role, "term": 2, "shard.id": n}) for node, n, role in roles]).ok


def test_a_mapping_names_the_attribute_in_files_of_one_run(verify):
    files = [[span(node, "job", start, start + 4, {"app.guard": "jobs"})] for node, start in (("a", 1), ("b", 3))]
    assert verify(*files, mapping="lock = app.guard", merge=True).outcome == "rejected"


@pytest.mark.parametrize(
    ("spans", "words"),
    [
        ([span("a", "lock", 1, 2, JOBS), span("b", "lock", 3, 4, JOBS)], "only acquire it"),
        ([span("a", "job", 1, 5, {"lock.id": "1"}), span("b", "job", 3, 7, {"lock.id": "2"})], "an acquisition"),
        ([*APART, span("a", "job", 5, 6, {}, droppedEventsCount=4)], "dropped events"),
        ([*APART, span("a", "job", 3, 4, JOBS | {"db.lock": "rows"})], "several locks"),
        ([*INTERRUPTED, span("b", "lead", 5, 7, LEADER)], "both a leader's role and another"),
        ([span("a", "publish release", 1, 5, JOBS), span("b", "job", 3, 7, JOBS)], "or release it"),
        ([*APART, span("a", "refresh token", 3, 4, JOBS)], "whether it holds"),
        ([*APART, span("a", "job", 2, 5, {}, [(3, "got lock", JOBS)])], "whether it holds"),
        (
            [span(node, "tick", t, t + 1, LEADER | {"raft.current_term": 2}) for node, t in (("a", 1), ("b", 3))],
            "term =",
        ),
    ],
)
def test_a_span_with_two_readings_is_unknown(verify, spans, words):
    report = verify(spans)
    assert report.outcome == "unknown"
    assert words in report.traces[0].findings[-1].reason


def test_attributes_with_another_meaning_are_not_read(tmp_path):
    path = tmp_path / "spans.json"
    spans = [span(node, "query", 1, 2, {"db.role": "primary", "role": "admin", "term": "7"}) for node in "ab"]
    path.write_text(json.dumps({"resourceSpans": spans}))
    assert {(event.node, event.role, event.term) for event in dscheck.read_trace(path).events} == {
        ("worker", None, None)
    }


def test_jaeger_tags_give_locks_too(tmp_path):
    spans = [
        {"traceID": "a1", "spanID": name, "startTime": start, "duration": 50, "processID": name}
        | {"tags": [{"key": "lock", "value": "jobs"}]}
        for name, start in (("0a", 10), ("0b", 30))
    ]
    processes = {name: {"serviceName": "worker", "tags": [{"key": "hostname", "value": name}]} for name in ("0a", "0b")}
    path = tmp_path / "jaeger.json"
    path.write_text(json.dumps({"data": [{"traceID": "a1", "spans": spans, "processes": processes}]}))
    assert "worker/0b acquires jobs" in dscheck.verify(path, checks="mutual-exclusion").traces[0].findings[0].reason


@pytest.mark.second_tier
def test_an_interrupted_leader_span_is_accepted_if_no_reading_has_two_leaders(verify):
    assert verify([*INTERRUPTED, span("b", "lead", 10, 12, LEADER)]).ok
    steps_down = span("a", "become follower", 3, 4, {"role": "follower"})
    assert verify([*INTERRUPTED, steps_down, span("b", "lead", 5, 7, LEADER)]).ok


def test_the_doubts_about_several_files_are_those_of_all_their_spans(verify):
    assert verify(INTERRUPTED, [span("b", "lead", 5, 7, LEADER)], merge=True).outcome == "unknown"
    files = [[span(node, "job", start, start + 1, {"lock.id": "jobs"})] for node, start in (("a", 1), ("b", 3))]
    assert verify(*files, merge=True).ok


def test_containers_of_one_host_are_different_nodes(verify):
    def replica(host, container, role):
        about = {"service.name": "worker", "host.name": host, "container.id": container}
        return span("", "tick", 1, 2, {"role": role, "term": 2}) | {"resource": {"attributes": attributes(about)}}

    spans = [replica("h1", "c1", "leader"), replica("h1", "c2", "leader"), replica("h2", "c3", "follower")]
    assert verify(spans).outcome == "rejected"
