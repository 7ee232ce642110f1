"""Format detection, and the readers on valid and invalid lines."""

import json

import pytest

from dscheck.traces.events.event import Place, TraceHeader
from dscheck.traces.logs.readers import READERS, choose
from dscheck.traces.logs.syntax.files.sources import source_of
from dscheck.traces.logs.syntax.read_options import ReadOptions
from tests.support.fixtures.log_reading import one, read, refused
from tests.support.fixtures.log_samples import (
    CSV,
    NATIVE,
    SAMPLES,
    SHIVIZ,
    TEXT,
)

# Which format is it?


@pytest.mark.second_tier
@pytest.mark.parametrize("name", [reader.name for reader in READERS])
def test_each_format_is_recognised_by_its_sample(name: str) -> None:
    text, options = SAMPLES[name]
    reader, why = choose(source_of(text, "log"), None, ReadOptions(**options))
    assert reader.name == name
    assert why.startswith((f"{name}, since ", f"{name}, as mapping says"))
    assert read(text, **options) == read(text, None, **options)
    assert {trace.format for trace in read(text, **options)} == {name}


def test_misspelled_format_name_gets_a_suggestion() -> None:
    assert refused(NATIVE, "jepsen_edn").help == "did you mean `jepsen-edn`?"
    assert "shiviz" in refused(NATIVE, "?").help


def test_undetected_format_is_reported() -> None:
    error = refused("hello\n")
    assert "no line was recognized" in error.message
    assert "--mapping" in error.help
    assert refused(" \n").message == "the file is empty"
    assert "host, mode" in refused('{"host": "a", "mode": "leader"}\n').help
    assert "`format: json`" in refused(b"\0\0\0\x08\x28\xb5\x2f\xfd\x04abc").help


@pytest.mark.second_tier
def test_a_format_is_recognised_by_a_long_first_line() -> None:
    """A header may have the initial values of many variables."""
    header = {"format": "dscheck-trace/1", "init": {f"Node[{number}].x": 0 for number in range(20_000)}}
    event = {"node": "a", "seq": 1}
    text = f"{json.dumps(header)}\n{json.dumps(event)}\n"
    assert len(source_of(text).head) > 1 << 16
    trace = one(text)
    assert (trace.format, len(trace.events)) == ("native", 1)
    assert len(source_of("x" * (1 << 23)).head) == 1 << 16


def test_an_error_says_why_the_format_was_chosen() -> None:
    error = refused(NATIVE + "{oops}\n")
    assert str(error) == (
        "log:7: not JSON: expecting property name enclosed in double quotes at column 2: 'oops}'\n"
        '  format: native, since the first line says "format": "dscheck-trace/1"\n'
        "  help: repair the line, or pass --skip-unmatched"
    )


# Native


def test_a_native_trace() -> None:
    trace = one(NATIVE)
    assert trace.header == TraceHeader("causal", ("a", "b"), unit="us", skew=5, initial={"x": frozenset({1, 2})})
    send, receipt, take, invoked, done = trace.events
    assert (send.node, send.seq, send.kind, send.msg, send.peer, send.vector) == ("a", 1, "send", "1", "b", {"a": 1})
    assert (receipt.seq, receipt.time, receipt.time_error, receipt.place) == (1, 12, 1, Place("log", 3))
    assert (take.seq, take.action, take.arguments, take.variables) == (2, "Take", {"n": 1}, {"x": {1: "a"}})
    assert (take.lock, take.holds, take.other) == ("l", True, {"colour": "red"})
    assert (invoked.function, invoked.key, invoked.value, invoked.op) == ("cas", "k", [1, 2], done.op)
    assert (invoked.hybrid, invoked.lamport, invoked.version) == ((10, 0), 3, {"a": 2})
    assert (done.seq, done.role, done.term, done.place) == (3, "leader", 2, Place("other.log", 7))


def test_a_header_begins_an_execution_and_none_is_needed() -> None:
    header = '{"format":"dscheck-trace/1"}\n'
    event = '{"node":"a","action":"x"}\n'
    assert [len(trace.events) for trace in read(event + header + event * 2 + "\n" + header)] == [1, 2, 0]
    assert one(event, order="total").header == TraceHeader("total", ("a",))
    assert [event.seq for event in one(event + '{"node":"a","seq":5}\n' + event).events] == [1, 5, 6]
    assert "neither a header nor a record" in refused("\n", "native").message


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("line", "message"),
    [
        ("[]", "expected a JSON object"),
        ('{"seq":1}', "no `node`"),
        ('{"node":"a","kind":"sent"}', "`kind` holds 'sent', not one of internal, send"),
        ('{"node":"a","ts":1e999}', "too large"),
        ('{"node":"a","vc":{"a":99999999999999999999}}', "`vc` holds"),
        ('{"node":"a","value":{"#set":[1,1]}}', "#set holds an element twice"),
        ('{"node":"c"}', "the header does not name the node `c`"),
        ('{"format":"dscheck-trace/1","clock":{"drift_ppm":1000000}}', "`drift_ppm` of the header holds '1000000'"),
        ('{"format":"dscheck-trace/2"}', "this dscheck reads dscheck-trace/1"),
        pytest.param("[" * 500_000, "nested too deeply", id="deep"),
    ],
)
def test_invalid_native_line_is_reported(line: str, message: str) -> None:
    error = refused(NATIVE + line, "native")
    assert error.place == Place("log", 7)
    assert message in error.message


# Texts


def test_a_clock_in_a_text_has_escaped_quotes() -> None:
    text = '7 "{\\"a\\":1}" a : start\n8 "{\\"b\\":1, \\"a\\":1}" b : go\n'
    (trace,) = read(text, pattern=r'(?<date>\d+) "(?<clock>\{.*\})" (?<host>\w+) : (?<event>.*)')
    assert [event.vector for event in trace.events] == [{"a": 1}, {"b": 1, "a": 1}]


def test_executions_of_a_shiviz_log() -> None:
    first, second = read(SHIVIZ)
    assert (first.name, second.name) == ("log (one)", "log (two)")
    starts, hears = first.events
    assert (starts.node, starts.seq, starts.action, starts.place.line) == ("a", 1, "starts", 4)
    assert (hears.vector, hears.action, hears.place.line) == ({"a": 1, "b": 1}, 'hears of "a"', 6)
    assert second.events[0].vector == {"a": 1, 'x " y': 1}
    assert [trace.events for trace in read(SHIVIZ.replace("\n", "\r\n"))] == [first.events, second.events]


def test_a_shiviz_log_out_of_order_is_numbered_by_its_clocks() -> None:
    trace = one('a {"a":2}\nlater\n\nstray\na {"a":1}\nfirst\n')
    assert [(event.seq, event.action) for event in trace.events] == [(2, "later"), (1, "first")]
    assert "log:4" in trace.notes[0]
    assert refused('a {"a":1}\nx\nstray\n', "shiviz", unmatched="refuse").place.line == 3


def test_invalid_shiviz_logs_are_reported() -> None:
    assert "no group `clock`" in refused("x", "shiviz", pattern="(?<host>.)(?<event>.)").message
    assert "is invalid" in refused("x", "shiviz", pattern="(").message
    assert refused('a {"a":1}\nx\na {"a":}\ny\n').place.line == 3
    assert "matches nowhere" in refused("x", "shiviz", pattern=r"(?<host>\d)(?<event>.)(?<clock>.)").message


def test_a_text_log_by_a_regular_expression() -> None:
    pattern = SAMPLES["text"][1]["pattern"]
    trace = one(TEXT, pattern=pattern)
    assert [(event.time, event.node, event.action) for event in trace.events] == [
        (10, "a", "starts"),
        (11, "b", "stops"),
    ]
    error = refused(TEXT + "oops\n", pattern=pattern)
    assert (error.place.line, error.message) == (3, "the regular expression does not match: 'oops'")
    assert "log:3" in one(TEXT + "oops\n", pattern=pattern, unmatched="skip").notes[0]


def test_a_table() -> None:
    first, second, third = one(CSV).events
    assert (first.vector, first.variables, first.time, first.other) == ({"a": 1}, {"x": 1}, 10, {"note": "hello"})
    assert (second.variables, second.other, second.place.line) == ({"x": [1]}, {}, 3)
    assert (third.seq, third.other, third.place.line) == (2, {"note": "two\nlines"}, 4)
    assert refused(CSV + "a,b\n").place.line == 6
    assert "the event has no `node`" in refused("place,x\n1,2\n", "csv").message
    assert one("host;x\n1;2\n", mapping="node = host\nvars.x = x\n").events[0].variables == {"x": 2}


def test_a_native_trace_may_be_an_array() -> None:
    trace = one("[\n" + ",\n".join(NATIVE.splitlines()) + "\n]\n")
    assert trace.header == one(NATIVE).header
    assert [event.vector for event in trace.events] == [event.vector for event in one(NATIVE).events]
    assert trace.events[0].place.line == 3
    assert refused('[{"node": "a", "ts": 1},\n5]').message == "expected a JSON object, found '5'"


def test_table_booleans_may_be_capitalized() -> None:
    (trace,) = read("node,lock,hold\na,L,True\na,L,FALSE\n")
    assert [event.holds for event in trace.events] == [True, False]
