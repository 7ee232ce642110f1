"""The readers for Jepsen histories in EDN, JSON and text."""

import json

import pytest

from dscheck.traces.logs.syntax.edn import values
from tests.support.fixtures.log_reading import one, refused
from tests.support.fixtures.log_samples import JEPSEN_EDN, JEPSEN_LOG, SAMPLES


def test_an_edn_history() -> None:
    trace = one(JEPSEN_EDN)
    invoked, failed, disturbed, reading = trace.events
    assert not trace.notes
    assert (invoked.op, invoked.kind, invoked.value, invoked.time) == (failed.op, "invoke", [1, 2], 5)
    assert failed.other == {"error": ["wrong", 'a "b"', {"#set": [1, 2]}, 1.5, "1/2", "a"]}
    seen = (disturbed.kind, disturbed.action, disturbed.op, disturbed.other)
    assert seen == ("internal", "kill", None, {"type": "info"})
    assert (reading.key, reading.value, reading.place.line) == ("k", None, 6)
    lines = "\n".join(line.strip("[] ") for line in JEPSEN_EDN.splitlines())
    assert [event.value for event in one(lines, "jepsen-edn").events] == [event.value for event in trace.events]


def test_characters_in_edn() -> None:
    read_characters = [value for _, value in values(r"\a \newline \u0041 \AAout \uzzzz", "f")]
    assert read_characters == ["a", "\n", "A", "A", "u"]


def test_a_json_history_in_an_array_or_in_lines() -> None:
    text = SAMPLES["jepsen-json"][0]
    array, lines = one(text), one("\n".join(map(json.dumps, json.loads(text))))
    assert array.events == lines.events
    assert [(event.kind, event.op) for event in array.events] == [
        ("invoke", "0#1"),
        ("info", "0#1"),
        ("internal", None),
    ]


def test_a_log_of_jepsen() -> None:
    trace = one(JEPSEN_LOG)
    assert [(event.node, event.kind, event.value) for event in trace.events] == [
        ("0", "invoke", 4),
        ("1", "invoke", [1, 2]),
        ("0", "info", 4),
    ]
    assert trace.events[2].other == {"error": "timed-out"}
    assert "log:2" in trace.notes[-1]
    assert refused(JEPSEN_LOG + "INFO jepsen.util - 3 :begin :x\n").place.line == 5


def test_parts_of_a_history_may_be_missing() -> None:
    trace = one(
        "{:process 1 :type :ok :f :read :value 1}{:process 1 :type :invoke :f :read}{:process 1 :type :invoke :f :read}"
    )
    assert [event.op for event in trace.events] == ["1#1", "1#2", "1#3"]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("[{:process 1 :type :ok}", "`[` is never closed"),
        ("[{:process 1 :type :ok}))", "`)` closes nothing"),
        ("{:process 1 :type :ok :f :read :value #{1 2 1}}", "a set repeats an element"),
        ("{:process 1 :type :ok :f :read :value #{[1 2] [1, 2N]}}", "a set repeats an element"),
        ("[{:process 1 :type}]", "a key without a value"),
        ("[{:process 1 :type :what}]", "the :type of an operation is 'what'"),
        ("[{:type :ok}]", "has no :process"),
        ('[{:type "]', "not EDN"),
        ("[" * 200, "nested too deeply"),
        ("[]", "no operation"),
    ],
)
def test_malformed_history_is_reported(text: str, message: str) -> None:
    assert message in refused(text, "jepsen-edn").message


@pytest.mark.second_tier
@pytest.mark.parametrize("text", ["[]]", "[{:type}]", '["]', "[#_]", "[" * 200, "[" + "1" * 5000 + "]"], ids=range(6))
def test_a_syntax_error_in_edn_has_a_remedy(text: str) -> None:
    assert refused(text, "jepsen-edn").help
