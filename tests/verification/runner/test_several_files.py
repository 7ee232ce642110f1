"""The files of one run are merged into one trace, and unrelated files are checked separately."""

import gzip
import json

import pytest

import dscheck
from dscheck.traces.errors import TraceError
from dscheck.traces.events import packed_events
from dscheck.verification.deciding import decider

# The logs of one run: a sends m to b, which replies with n. A third node takes no part.
A = [{"node": "a", "kind": "send", "msg": "m", "peer": "b"}, {"node": "a", "kind": "recv", "msg": "n"}]
B = [{"node": "b", "kind": "recv", "msg": "m"}, {"node": "b", "kind": "send", "msg": "n", "peer": "a"}]
IDLE = [{"node": "c", "action": "wait"}]


def header(**fields):
    return {"format": "dscheck-trace/1", **fields}


@pytest.fixture
def written(tmp_path, monkeypatch):
    """Writes files in an own folder, and gives their names."""
    monkeypatch.chdir(tmp_path)

    def write(**files):
        for name, content in files.items():
            text = content if isinstance(content, str) else "".join(json.dumps(record) + "\n" for record in content)
            (tmp_path / name).write_text(text)
        return list(files)

    return write


@pytest.fixture
def decided(monkeypatch):
    """The traces that `verify` hands to its checks. A report does not have their events."""
    traces = []

    def record(trace, _):
        traces.append(trace)
        return trace

    monkeypatch.setattr(decider, "with_known_facts", record)
    return traces


def numbered(files):
    """Name some files 1, 2 and so on."""
    return {str(number): file for number, file in enumerate(files, start=1)}


def named(cases):
    return [pytest.param(*values, id=name) for name, values in cases.items()]


ONE_RUN = {
    "messages": [A, B],
    "messages, and an idle node": [IDLE, B, A],
    "vector clocks": [[{"node": "a", "vc": {"a": 1}}], [{"node": "b", "vc": {"a": 1, "b": 1}}]],
    "vector clocks in text": ['a {"a":1}\nbegin\n', 'b {"a":1, "b":1}\nreceive\n'],
    "version vectors": [[{"node": "a", "dot": ["a", 1], "key": 1}], [{"node": "b", "vv": {"a": 1}, "key": 1}]],
    "lists, with numbered nodes": [
        [{"node": "P1", "vc": [0, 1]}],
        [{"node": "P0", "vc": [1, 0]}, {"node": "P0", "vc": [2, 1]}],
    ],
    "lists, with named nodes": [
        [{"node": "b", "vc": [0, 1]}],
        [{"node": "a", "vc": [1, 0]}, {"node": "a", "vc": [2, 1]}],
    ],
    "numbered entries": [[{"node": "P1", "vc": {"0": 0, "1": 1}}], [{"node": "P0", "vc": {"0": 1, "1": 1}}]],
}


@pytest.mark.second_tier
@pytest.mark.parametrize("files", ONE_RUN.values(), ids=ONE_RUN)
def test_files_of_one_run_are_one_trace(files, written):
    names = written(**numbered(files))
    report = dscheck.verify(names)
    (trace,) = report.traces
    assert (trace.files, trace.name, report.apart) == (tuple(names), f"1 and {len(files) - 1} more", "")
    assert report.ok, str(report)
    apart = dscheck.verify(names, merge=False)
    assert len(apart.traces) + len(apart.errors) == len(names)  # a list of entries may need all files to be understood
    assert {event.place.file for event in dscheck.read_trace(names).events} == set(names)


# The files, and a part of the reason why they are separate. A second node z keeps a file from being that of one node.
UNRELATED = {
    "a node in two files": ([A, B, A], "a appears in 1 and in 3"),
    "two runs in one file": ([[header(), *A, header(), *A], B], "1 holds 2 executions"),
    "nothing in common": ([A, [*IDLE, {"node": "z"}]], "none refers to a message or a node of another"),
    "another receiver of the id": ([A, [{"node": "c", "kind": "recv", "msg": "m"}, {"node": "z"}]], "none refers"),
    "another sender of the id": (
        [A, [{"node": "b", "kind": "recv", "msg": "m", "peer": "c"}, {"node": "z"}]],
        "none refers",
    ),
    "an id that both files send": (
        [A[:1], [{"node": "c", "kind": "send", "msg": "m", "peer": "d"}, {"node": "d", "kind": "recv", "msg": "m"}]],
        "none refers",
    ),
}


@pytest.mark.second_tier
@pytest.mark.parametrize(("files", "why"), named(UNRELATED))
def test_unrelated_files_are_checked_separately(files, why, written):
    names = written(**numbered(files))
    report = dscheck.verify(names)
    assert len(report.traces) >= len(names)
    assert why in report.apart
    assert why in " ".join(str(report).split())
    with pytest.raises(ValueError, match="merge=True"):
        dscheck.read_trace(names)
    (one,) = dscheck.verify(names, merge=True).traces
    assert one.files == tuple(names)


@pytest.mark.second_tier
def test_packed_files_are_one_trace_too(written, decided, monkeypatch):
    names = written(
        a=[{"node": "a", "ts": at, "vc": {"a": at}, "vars": {"x": at}} for at in range(1, 9)],
        b=[{"node": "b", "ts": 3 * at, "vc": {"b": at, "a": at}, "lc": 3 * at} for at in range(1, 4)],
        c=[{"node": "c", "ts": 5}],
    )
    plain = dscheck.read_trace(names)
    merged = dscheck.verify(names)
    for limit in (1, 4, 9):
        monkeypatch.setattr(packed_events, "MAX_RESTORABLE_EVENTS", limit)
        packed = dscheck.verify(names)
        assert [finding.outcome for finding in packed.traces[0].findings] == [
            finding.outcome for finding in merged.traces[0].findings
        ]
        assert [(event.place, event.vector, event.lamport) for event in decided[-1].events] == [
            (event.place, event.vector, event.lamport) for event in plain.events
        ]
    assert [str(event.place) for event in plain.events][:5] == ["a:1", "a:2", "a:3", "b:1", "a:4"]


def events_of_a(field, *values):
    return [{"node": "a", field: value} for value in values]


# The files, and the lines of each node in program order.
CONTINUED = {
    "by the order of the files": (
        {"a": A, "b": B, "a2": events_of_a("lc", 1)},
        {"a": ["a:1", "a:2", "a2:1"], "b": ["b:1", "b:2"]},
    ),
    "by timestamps": (
        {"new": events_of_a("ts", 9), "old": events_of_a("ts", 1, 2)},
        {"a": ["old:1", "old:2", "new:1"]},
    ),
    "by sequence numbers": (
        {"new": events_of_a("seq", 3), "old": events_of_a("seq", 1, 2)},
        {"a": ["old:1", "old:2", "new:1"]},
    ),
    "the vector clock restarts": (
        {
            "a": events_of_a("vc", {"a": 1}, {"a": 2}),
            "a2": [{"node": "a", "kind": "recv", "msg": "n2", "vc": {"a": 1}}, {"node": "a", "vc": {"a": 2}}],
            "b": [{"node": "b", "kind": "send", "msg": "n2", "vc": {"b": 1, "a": 1}}],
        },
        {"a": ["a:1", "a:2", "a2:1", "a2:2"]},
    ),
    "the vector clock continues": (
        {"a": events_of_a("vc", {"a": 1}), "a2": events_of_a("vc", {"a": 2})},
        {"a": ["a:1", "a2:1"]},
    ),
    "the numbers restart after swapped lines": (
        {"a": events_of_a("seq", 2, 1), "a2": events_of_a("seq", 1)},
        {"a": ["a:2", "a:1", "a2:1"]},
    ),
    "only one node has numbers": (
        {"a": [{"node": "a", "seq": 2}, {"node": "b"}], "a2": [{"node": "a", "seq": 1}, {"node": "b"}]},
        {"a": ["a2:1", "a:1"], "b": ["a:2", "a2:2"]},
    ),
    "the numbers restart within the second file": (
        {"a": events_of_a("seq", 1, 2), "a2": events_of_a("seq", 3, 1)},
        {"a": ["a:1", "a:2", "a2:1", "a2:2"]},
    ),
}


@pytest.mark.parametrize("limit", [1, 1000], ids=["packed", "unpacked"])
@pytest.mark.parametrize(("files", "program_orders"), named(CONTINUED))
def test_node_may_continue_in_another_file(files, program_orders, limit, written, decided, monkeypatch):
    monkeypatch.setattr(packed_events, "MAX_RESTORABLE_EVENTS", limit)
    report = dscheck.verify(written(**files), merge=True)
    assert not any(finding.outcome == "rejected" for finding in report.traces[0].findings), str(report)
    for node, places in program_orders.items():
        ordered = sorted((event for event in decided[0].events if event.node == node), key=lambda event: event.seq)
        assert [str(event.place) for event in ordered] == places
        assert [event.seq for event in ordered] == list(range(1, len(places) + 1))


def test_operation_interrupted_by_a_restart_is_indeterminate(written):
    names = written(
        a=[{"node": "a", "kind": "invoke", "f": "write", "value": 1, "ts": 1}],
        b=[{"node": "a", "kind": "invoke", "f": "read", "ts": 5}, {"node": "a", "kind": "ok", "value": 1, "ts": 6}],
    )
    report = dscheck.verify(names, merge=True)
    assert report.ok, str(report)


def operation(node, function, value, begins, ends):
    """Return the invocation and the completion of an operation. They have no timestamps if `begins` is None."""
    call = {"node": node, "f": function}
    argument, result = (value, None) if function == "write" else (None, value)
    times = [{}, {}] if begins is None else [{"ts": begins}, {"ts": ends}]
    return [
        {**call, "kind": "invoke", "value": argument, **times[0]},
        {**call, "kind": "ok", "value": result, **times[1]},
    ]


WRITTEN = operation("a", "write", 7, 1, 9)


@pytest.mark.parametrize("check", ["linearizability", "sequential-consistency", "session-guarantees"])
@pytest.mark.parametrize(
    "files",
    [
        {"a": operation("a", "read", 7, 1, 2) + operation("a", "write", 7, 3, 9), "b": operation("a", "read", 7, 0, 8)},
        {"a": [{"node": "a"}, *operation("a", "write", 7, 5, 6)], "b": operation("a", "read", 7, 1, 2)},
        {
            "a": [WRITTEN[0], {"node": "a", "ts": 5}, WRITTEN[1], *operation("a", "read", 7, 10, 11)],
            "b": operation("a", "write", 8, 3, 4)[:1],
        },
    ],
    ids=["one file spans the other", "an event without a timestamp", "an invocation within another operation"],
)
def test_verdict_does_not_rest_on_files_that_timestamps_cannot_order(files, check, written):
    report = dscheck.verify(written(**files), merge=True, checks=check)
    assert report.outcome == "unknown"


@pytest.mark.parametrize(("ids", "outcome"), [((None, None), "unknown"), (("w1", "w2"), "rejected")])
def test_sorted_files_pair_overlapping_operations_only_by_their_ids(ids, outcome, written):
    writes = (WRITTEN, operation("a", "write", 8, 3, 4)[:1])
    a, b = ([{**event, "op": op} for event in write] for write, op in zip(writes, ids, strict=True))
    c = operation("c", "read", 8, 10, 11) + operation("c", "read", 7, 12, 13)
    names = written(a=[header(sort="time"), *a], b=[header(sort="time"), *b], c=[header(sort="time"), *c])
    assert dscheck.verify(names, merge=True).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize("op", [None, "o1"])
@pytest.mark.parametrize(("sort", "numbers"), [("time", (None, None, None)), (None, (1, 2, 3))])
def test_abort_is_not_paired_with_a_transaction_in_another_file(sort, numbers, op, written):
    def event(node, kind, step, time, **fields):
        return {"node": node, "kind": kind, "f": "txn", "value": [step], "ts": time, **fields}

    first, second, abort = (
        event("a", kind, ["w", "x", value], time, seq=seq, op=op)
        for kind, value, time, seq in zip(("invoke", "invoke", "fail"), (1, 2, 1), (3, 4, 5), numbers, strict=True)
    )
    read = [event("b", "invoke", ["r", "x", None], 6), event("b", "ok", ["r", "x", 1], 7)]
    unrelated = [event("c", "invoke", ["w", "y", 1], 1), event("c", "ok", ["w", "y", 1], 2)]
    names = written(a=[header(sort=sort), first, abort, *read], b=[header(sort=sort), *unrelated, second])
    assert dscheck.verify(names, merge=True, isolation="serializable").outcome == "unknown"


@pytest.mark.second_tier
@pytest.mark.parametrize("numbers", [(1, 2, 3), (1, 3, 4), (1, 2, 2)])
def test_restart_does_not_hide_skipped_or_repeated_numbers(numbers, written):
    first = [{"node": "a", "seq": seq, "lc": clock} for clock, seq in enumerate(numbers, 1)]
    names = written(a=first, b=[{"node": "a", "seq": 1, "lc": 9}])
    assert dscheck.verify(names, merge=True).outcome == dscheck.verify(names[0]).outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("write", "read", "skew", "outcome"),
    [
        pytest.param((10, 20), (1, 5), None, "rejected", id="read before the write"),
        pytest.param((10, 20), (15, 30), None, "accepted", id="read during the write"),
        pytest.param((10, 20), (1, 5), 50, "unknown", id="within the skew"),
        pytest.param((None, None), (None, None), None, "unknown", id="no timestamps"),
    ],
)
def test_client_histories_are_merged_by_timestamp(write, read, skew, outcome, written):
    names = written(b=operation("b", "read", 7, *read), a=operation("a", "write", 7, *write))
    report = dscheck.verify(names, merge=True, model="register", skew=skew, checks="linearizability", initial=0)
    assert report.outcome == outcome, str(report)


def spans(service, *found):
    about = {"attributes": [{"key": "service.name", "value": {"stringValue": service}}]}
    return [{"resourceSpans": [{"resource": about, "scopeSpans": [{"spans": list(found)}]}]}]


def span(number, kind, start, end, parent=0, link=0):
    trace = {"traceId": "0af7651916cd43dd8448eb211c80319c"}
    times = {"startTimeUnixNano": str(start), "endTimeUnixNano": str(end)}
    above = {"parentSpanId": f"{parent:016x}"} if parent else {}
    linked = {"links": [{**trace, "spanId": f"{link:016x}"}]} if link else {}
    return {**trace, "spanId": f"{number:016x}", "kind": kind, "name": "x", **times, **above, **linked}


CLIENT, SERVER = 3, 2
PRODUCER, CONSUMER = 4, 5


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("one", "other", "messages"),
    [
        pytest.param(span(1, CLIENT, 1, 9), span(2, SERVER, 2, 8, parent=1), 2, id="call"),
        pytest.param(span(1, PRODUCER, 1, 2), span(2, CONSUMER, 5, 8, link=1), 1, id="linked consumer"),
        pytest.param(span(1, CLIENT, 1, 9), span(1, SERVER, 2, 8), 2, id="shared id, as in Zipkin"),
    ],
)
@pytest.mark.parametrize("first", [0, 1])
def test_spans_of_several_services_are_linked_by_messages(one, other, messages, first, written, monkeypatch):
    files = [("a", spans("a", one)), ("b", spans("b", other))]
    names = written(**dict(files[first:] + files[:first]))
    trace = dscheck.read_trace(names)
    assert sum(event.kind == "recv" for event in trace.events) == messages
    assert {event.place.file for event in trace.events} == {"a", "b"}
    assert not trace.spans
    assert dscheck.verify(names).ok
    monkeypatch.setattr(packed_events, "MAX_RESTORABLE_EVENTS", 1)
    assert dscheck.verify(names).ok


def test_unnamed_clock_entries_are_reported_per_file(written):
    names = written(a=[{"node": "a", "vc": [1, 0, 0]}], b=[{"node": "b", "vc": [1, 1, 0]}], c=IDLE)
    names += written(d=IDLE)
    report = dscheck.verify(names)
    assert [(error.file, "lists of 3" in error.message) for error in report.errors] == [("a", True), ("b", True)]
    assert len(report.traces) == 2


# --- what the headers say ------------------------------------------------------------------------------


def test_compatible_headers_are_merged(written):
    names = written(
        a=[header(order="total", init={"a.x": 1}, set={"N": 2}, hidden=["lose"], clock={"skew": 5}, host="one"), *A],
        b=[header(gaps=True, init={"b.x": 1}, set={"N": 2, "M": 1}, hidden=["drop", "lose"], host="two", line=3), *B],
        c=IDLE,
    )
    header_read = dscheck.read_trace(names).header
    assert (header_read.order, header_read.nodes, header_read.gaps, header_read.skew) == (
        "per-node",
        ("a", "b", "c"),
        True,
        5,
    )
    assert header_read.initial == {"a.x": 1, "b.x": 1}
    assert header_read.other == {"set": {"N": 2, "M": 1}, "hidden": ["lose", "drop"], "host": {"a": "one", "b": "two"}}


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("one", "other", "message"),
    [
        ({"set": {"N": 2}}, {"set": {"N": 3}}, "`set.N` is '3' here, and '2' in a:1"),
        ({"spec": "a.dsc"}, {"spec": "b.dsc"}, "`spec` is 'b.dsc' here, and 'a.dsc' in a:1"),
        ({"clock": {"skew": 1}}, {"clock": {"skew": 2}}, "`skew` is '2' here"),
        ({"clock": {"unit": "ms"}}, {}, "`unit` is 'ns' here, and 'ms' in a:1"),
        ({"init": {"x": 1}}, {"init": {"x": True}}, "`init.x` is 'True' here, and '1' in a:1"),
        ({"init": {"value": {"x": 1}}}, {"init": {"value": {"x": True}}}, "`init.value` is "),
    ],
)
def test_conflicting_headers_are_reported_with_both_locations(one, other, message, written):
    timed = [[{**event, "ts": at} for at, event in enumerate(events)] for events in (A, B)]
    names = written(a=[header(**one), *timed[0]], b=[header(**other), *timed[1]])
    (error,) = dscheck.verify(names).errors
    assert (error.file, error.line) == ("b", 1)
    assert error.message.startswith(message)
    assert "--separate" in error.help
    with pytest.raises(TraceError, match="here, and"):
        dscheck.read_trace(names)
    assert not dscheck.verify(names, merge=False, checks=["causality"]).errors


def test_fields_that_the_spec_needs_are_read_from_all_files_or_requested(written, monkeypatch):
    monkeypatch.setattr(packed_events, "MAX_RESTORABLE_EVENTS", 1)
    names = written(
        a=[{**record, "vars": {"x": 1}} for record in A], b=[header(spec="x.dsc"), *B], c=[header(nodes=["c"])]
    )
    (error,) = dscheck.verify(names).errors
    assert (error.file, error.help) == ("a", "name it for all files: --spec x.dsc")
    reordered = dscheck.verify(["b", "a", "b", "c"], merge=True)
    assert (reordered.traces, [error.file for error in reordered.errors]) == ((), ["a"])


@pytest.mark.parametrize("restorable", [1, 100], ids=["fields dropped", "fields set aside"])
@pytest.mark.parametrize("merge", [True, None])
@pytest.mark.parametrize(("log", "outcome"), [(B, "accepted"), ([*B, B[0]], "rejected")], ids=["once", "twice"])
def test_checks_that_use_no_spec_need_none_of_its_fields(written, monkeypatch, restorable, merge, log, outcome):
    monkeypatch.setattr(packed_events, "MAX_RESTORABLE_EVENTS", restorable)
    names = written(a=[{**record, "vars": {"x": 1}} for record in A], b=[header(spec="x.dsc"), *log])
    report = dscheck.verify(names, merge=merge, checks="delivery")
    assert not report.errors
    assert [(trace.files, trace.outcome) for trace in report.traces] == [(("a", "b"), outcome)]


def test_a_file_that_cannot_be_read_leaves_a_gap(written):
    names = written(a=A[:1], b=B, c=IDLE)
    (trace,) = dscheck.verify([*names, "gone"], checks=["delivery"]).traces
    assert "gone cannot be read" in trace.notes[-1]


def test_any_formats_can_be_one_run(written, tmp_path):
    written(a=A)
    (tmp_path / "a.gz").write_bytes(gzip.compress((tmp_path / "a").read_bytes()))
    (tmp_path / "b.csv").write_text("node,kind,msg\nb,recv,m\nb,send,n\n")
    trace = dscheck.read_trace(["a.gz", "b.csv"])
    assert trace.format == "native and csv"
    assert dscheck.verify(trace).ok
