"""The variants of OTLP JSON that tools write, and the messages that spans imply."""

import json
from base64 import b64encode
from typing import Any

import pytest

from dscheck.traces.checks import causality, could_precede, delivery
from dscheck.traces.events.event import Trace
from dscheck.traces.finding import TraceOutcome
from dscheck.traces.logs.readers import read_source
from dscheck.traces.logs.syntax.files.sources import source_of
from dscheck.traces.logs.syntax.read_options import ReadOptions

TRACE = "0af7651916cd43dd8448eb211c80319c"


def span(number: int, kind: str, start: int, end: int, parent: int = 0, **more: Any) -> dict[str, Any]:
    times = {"startTimeUnixNano": str(start), "endTimeUnixNano": str(end)}
    above = {"parentSpanId": f"{parent:016x}"} if parent else {}
    return {"traceId": TRACE, "spanId": f"{number:016x}", "kind": f"SPAN_KIND_{kind}", **times, **above, **more}


def links(*numbers: int) -> list[dict[str, str]]:
    return [{"traceId": TRACE, "spanId": f"{number:016x}"} for number in numbers]


def document(*spans: tuple[str, dict[str, Any]]) -> dict[str, Any]:
    return {
        "resourceSpans": [
            {
                "resource": {"attributes": [{"key": "service.name", "value": {"stringValue": service}}]},
                "scopeSpans": [{"spans": [span]}],
            }
            for service, span in spans
        ]
    }


def read(*documents: object) -> Trace:
    text = "".join(f"{json.dumps(document)}\n" for document in documents)
    (trace,) = read_source(source_of(text, "log"), None, ReadOptions())
    return trace


CALL = (("cli", span(1, "CLIENT", 1, 9)), ("srv", span(2, "SERVER", 2, 8, parent=1)))
AS_MESSAGES = [("cli", "send"), ("cli", "recv"), ("srv", "recv"), ("srv", "send")]


def ends(trace: Trace) -> list[tuple[str, str]]:
    return sorted((event.node, event.kind) for event in trace.events if event.msg is not None)


def test_a_span_that_is_delivered_again_counts_once() -> None:
    trace = read(document(*CALL), document(CALL[1]), document(CALL[1]))
    assert len(trace.events) == 4
    assert delivery.check(trace).outcome is TraceOutcome.ACCEPTED


def test_client_and_server_may_share_an_id_as_in_zipkin() -> None:
    trace = read(document(CALL[0], ("srv", span(1, "SERVER", 2, 8))))
    assert ends(trace) == sorted(AS_MESSAGES)
    assert causality.check(trace).outcome is TraceOutcome.ACCEPTED


@pytest.mark.parametrize(
    "wrapped",
    [
        [document(*CALL)],
        [{"resourceMetrics": []}, document(*CALL), {"resourceLogs": []}],
        [{"result": document(*CALL)}],
        [{"trace": document(*CALL)}],
        [{"batches": document(*CALL)["resourceSpans"]}],
    ],
)
def test_exports_of_several_tools_give_the_same_spans(wrapped: list[object]) -> None:
    assert ends(read(*wrapped)) == sorted(AS_MESSAGES)


def test_ids_may_be_in_base64() -> None:
    text = json.dumps(document(*CALL))
    for written in (TRACE, f"{1:016x}", f"{2:016x}"):
        text = text.replace(f'"{written}"', f'"{b64encode(bytes.fromhex(written)).decode()}"')
    assert read(json.loads(text)).events == read(document(*CALL)).events


def test_zero_fields_may_be_omitted() -> None:
    first = {"name": "x", "endTimeUnixNano": "5", "events": [{"name": "e"}]}
    assert [event.time for event in read(document(("a", first))).events] == [0, 0, 5]
    begun = {"name": "x", "startTimeUnixNano": 3, "events": [{"name": "e"}, {"name": "f", "timeUnixNano": "4"}]}
    assert [(event.action, event.time) for event in read(document(("a", begun))).events] == [
        ("x", 3),
        ("e", None),
        ("f", 4),
    ]


def could(trace: Trace, first: str, second: str) -> bool:
    return could_precede.check(trace, first, second).outcome is TraceOutcome.ACCEPTED


def test_each_link_of_a_batch_is_a_message() -> None:
    senders = [(f"p{number}", span(number, "PRODUCER", 10, 11)) for number in (1, 2, 3)]
    trace = read(document(*senders, ("c", span(9, "CONSUMER", 20, 21, links=links(1, 2, 3)))))
    assert [event.peer for event in trace.events if event.kind == "recv"] == ["p1", "p2", "p3"]
    assert not any(could(trace, "c#1", f"p{number}#1") for number in (1, 2, 3))
    assert all(could(trace, f"p{number}#1", "c#1") for number in (1, 2, 3))
    assert delivery.check(trace).outcome is causality.check(trace).outcome is TraceOutcome.ACCEPTED


def test_one_message_may_reach_several_consumers_and_one_of_them_twice() -> None:
    consumers = [(node, span(number, "CONSUMER", number, 99, links=links(1))) for number, node in enumerate("abb", 5)]
    trace = read(document(("p", span(1, "PRODUCER", 1, 2)), *consumers))
    assert not could(trace, "a#1", "p#1")
    assert not could(trace, "b#1", "p#1")
    assert delivery.check(trace).outcome is TraceOutcome.ACCEPTED


@pytest.mark.parametrize("kind", ["CLIENT", "CONSUMER"])
def test_polling_span_receives_its_messages_at_its_end(kind: str) -> None:
    attributes = [{"key": "messaging.operation.type", "value": {"stringValue": "receive"}}]
    poll = span(9, kind, 5, 30, links=links(1), attributes=attributes)
    trace = read(document(("p", span(1, "PRODUCER", 10, 11)), ("c", poll)))
    assert (could(trace, "c#1", "p#1"), could(trace, "c#2", "p#1")) == (True, False)


def test_reply_is_unmatched_if_several_servers_could_have_sent_it() -> None:
    servers = [(f"s{number}", span(number, "SERVER", 2, 8, parent=1)) for number in (2, 3)]
    trace = read(document(CALL[0], *servers))
    assert ends(trace) == [("cli", "send"), ("s2", "recv"), ("s3", "recv")]
