"""The variants of histories that different versions of Jepsen write."""

from pathlib import Path

import pytest

import dscheck
from dscheck.cli import commands
from dscheck.traces.errors import TraceError
from dscheck.traces.events.event import Trace
from dscheck.traces.finding import TraceOutcome
from dscheck.traces.logs.readers import read_source
from dscheck.traces.logs.syntax.files.sources import source_of
from dscheck.traces.logs.syntax.read_options import ReadOptions
from tests.support.fixtures.history_traces import check

WRITTEN = ("0\t:invoke\t:write\t1", "0\t:ok\t:write\t1", "1\t:invoke\t:read\tnil", "1\t:ok\t:read\t1")


def read(text: str) -> Trace:
    (trace,) = read_source(source_of(text, "log"), None, ReadOptions())
    return trace


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "before",
    [
        "2026-04-01 12:00:00,123{GMT}\tINFO\t[jepsen worker 0] jepsen.print: ",
        "2018-04-01 12:00:00,123{GMT}\tINFO\t[jepsen worker 0] jepsen.util: ",
        "INFO [2019-11-08 06:38:56,868] jepsen worker 4-n5 - jepsen.util ",
        "INFO  jepsen.util - ",
        "INFO\t[jepsen worker 0] jepsen.print: ",
        "",  # history.txt
    ],
)
def test_log_of_each_version_is_auto_detected(before: str) -> None:
    trace = read("".join(f"{before}{line}\n" for line in WRITTEN))
    assert trace.format == "jepsen-log"
    assert [(event.node, event.kind, event.function, event.value) for event in trace.events] == [
        ("0", "invoke", "write", 1),
        ("0", "ok", "write", 1),
        ("1", "invoke", "read", None),
        ("1", "ok", "read", 1),
    ]


@pytest.mark.second_tier
def test_long_preamble_before_the_first_operation_is_skipped() -> None:
    start = (
        "2026-04-01 12:00:00,123{GMT}\tINFO\t[jepsen test runner] jepsen.core: Running test:\n" + " {:a 1}\n" * 20_000
    )
    line = "2026-04-01 12:00:01,123{GMT}\tINFO\t[jepsen worker 0] jepsen.print: 0\t:invoke\t:read\tnil\n"
    assert [event.function for event in read(start + line).events] == ["read"]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("written", "error"),
    [
        (":timed-out", "timed-out"),
        ("[:not-leader 3]", ["not-leader", 3]),
        ("Connection refused", "Connection refused"),
        ("can't reach \"n1: 10.0.0.1:2379 (timeout", "can't reach \"n1: 10.0.0.1:2379 (timeout"),
        ("}", "}"),
        ("{:rows 1}\tno such table", "{:rows 1}\tno such table"),
    ],
)
def test_error_field_is_kept_verbatim(written: str, error: object) -> None:
    trace = read(f"0\t:invoke\t:write\t[1 2]\n0\t:info\t:write\t[1 2]\t{written}\n\tat more.of.it(X.java:3)\n")
    assert (trace.events[1].value, trace.events[1].other) == ([1, 2], {"error": error})


@pytest.mark.second_tier
@pytest.mark.parametrize("value", ["1 2", "1,000", "[1]] 2", "1 2\tslow"])
@pytest.mark.parametrize("repeats", [1, 500])
def test_a_value_is_read_whole(value: str, repeats: int) -> None:
    with pytest.raises(TraceError, match="and one value"):
        read("\n".join([*WRITTEN * repeats, WRITTEN[2], f"1\t:ok\t:read\t{value}", ""]))


def test_a_nemesis_may_have_any_function() -> None:
    disturbed, _ = read(":nemesis\t:info\t[:db :kill]\t:primaries\n0\t:invoke\t:read\tnil\n").events
    assert (disturbed.node, disturbed.kind, disturbed.action) == ("nemesis", "internal", '["db", "kill"]')


def edn(*calls: tuple[str, str, str]) -> str:
    """Operations one after the other: function, argument, result."""
    return "".join(
        f"{{:process {number}, :type :{kind}, :f :{function}, :value {value}}}\n"
        for number, (function, argument, result) in enumerate(calls)
        for kind, value in (("invoke", argument), ("ok", result))
    )


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("calls", "outcome", "keys"),
    [
        ([("write", "[0 3]", "[0 3]"), ("write", "[1 4]", "[1 4]"), ("read", "[0 nil]", "[0 3]")], "accepted", {0, 1}),
        ([("write", "[0 3]", "[0 3]"), ("write", "[1 4]", "[1 4]"), ("read", "[0 nil]", "[0 4]")], "rejected", {0, 1}),
        ([("write", "[:x 3]", "nil"), ("cas", "[:x [3 4]]", "nil"), ("write", "[0 1]", "nil")], "accepted", {"x", 0}),
        ([("write", "[0 3]", "[0 3]"), ("write", "[1 4]", "[1 4]"), ("read", "nil", "[0 3]")], "rejected", {None}),
        ([("write", "[0 3]", "[0 3]"), ("read", "nil", "[0 3]")], "accepted", {None}),
        ([("write", "1", "1"), ("cas", "[1 2]", "[1 2]"), ("read", "nil", "2")], "accepted", {None}),
        ([("cas", "[nil 1]", "[nil 1]"), ("cas", "[1 nil]", "[1 nil]")], "accepted", {None}),
        ([("write", "[0 3]", "[0 3]"), ("compare-and-set", "[0 [3 4]]", "[0 [3 4]]")], "accepted", {0}),
    ],
)  # fmt: skip
def test_a_key_before_each_value_names_an_object(calls: list[tuple[str, str, str]], outcome: str, keys: set) -> None:
    trace = read(edn(*calls))
    assert check(trace).outcome is TraceOutcome[outcome.upper()]
    assert {event.key for event in trace.events} == keys
    assert any("jepsen.independent" in note for note in trace.notes) == (keys != {None})


@pytest.mark.second_tier
@pytest.mark.parametrize(("update", "query"), [("write", "read"), ("enqueue", "dequeue")])
def test_the_result_of_another_key_prevents_acceptance(update: str, query: str, tmp_path: Path) -> None:
    (file := tmp_path / "history.edn").write_text(edn((update, "[2 6]", "[2 6]"), (query, "[1 nil]", "[2 6]")))
    assert dscheck.verify(file).outcome == "rejected"


@pytest.mark.parametrize(
    "call", [("cas", "[1 [5 6]]", "false"), ("compare-and-set", "[1 [5 6]]", "false"), ("generate", "[1 nil]", "5")]
)
def test_a_completion_that_prevents_splitting_is_named(call: tuple[str, str, str]) -> None:
    [note] = read(edn(("write", "[1 5]", "[1 5]"), call)).notes
    assert "the value at log:4 is no pair" in note


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("written", "seen", "outcome"),
    [
        ("0.1M", "0.10000000000000001M", "rejected"),
        ("1152921504606846976M", "1152921504606847000M", "rejected"),
        ("1152921504606847000M", "1152921504606847000", "accepted"),
        ("0.10M", "0.1", "accepted"),
        ("0.10000000000000001", "0.1", "accepted"),
    ],
)
def test_a_big_decimal_is_not_rounded(written: str, seen: str, outcome: str) -> None:
    assert check(read(edn(("write", written, "nil"), ("read", "nil", seen)))).outcome is TraceOutcome[outcome.upper()]


@pytest.mark.parametrize(
    ("written", "nanoseconds"),
    [("5", 5), ("1700000000.25", 1_700_000_000_250_000_000), ('"1970-01-01T00:00:01Z"', 1_000_000_000)],
)
def test_other_tools_write_seconds_and_dates(written: str, nanoseconds: int) -> None:
    (event,) = read(f'{{"process": 0, "type": "invoke", "f": "read", "value": null, "time": {written}}}').events
    assert event.time == nanoseconds


@pytest.mark.second_tier
@pytest.mark.parametrize("value", ["1 2", "1,000"])
@pytest.mark.parametrize("repeats", [1, 500])
def test_a_number_is_read_whole_without_tabs(value: str, repeats: int) -> None:
    lines = [*["0 :invoke :read nil", "0 :ok :read 1"] * repeats, "0 :invoke :read nil", f"0 :ok :read {value}"]
    with pytest.raises(TraceError, match="and one value"):
        read("".join(f"INFO jepsen.util - {line}\n" for line in lines))


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "elements", ["[1] (1)", "{:a 1 :b 2} {:b 2 :a 1}", "1 +1", "1 1.0", "0.5 0.50", r'"a" "\u0061"']
)
def test_a_set_cannot_repeat_an_element_in_another_spelling(elements: str) -> None:
    with pytest.raises(TraceError, match="a set repeats an element"):
        read(edn(("read", "nil", f"#{{{elements}}}")))


def test_an_account_is_not_dropped_for_an_equal_number(tmp_path: Path) -> None:
    (file := tmp_path / "history.edn").write_text(edn(("read", "nil", "{1 50, 1.0 50, 2 50}")))
    assert dscheck.verify(file, workload="bank", initial=100).outcome == "unknown"


@pytest.mark.parametrize(
    ("before", "line"),
    [
        ("", "3\t:invoke\t:write\t12\t:ok\t:read\t7"),
        ("", "3\t:info\t:read\tnil\t:timeout2\t:ok\t:read\t7"),
        ("INFO jepsen.util - ", ":nemesis\t:info\t:start\tnilINFO jepsen.util - 2\t:ok\t:read\t7"),
        ("INFO jepsen.util - ", "3 :invoke :read nil INFO jepsen.util - 2 :ok :read 7"),
    ],
)
def test_a_second_operation_on_a_line_is_not_taken_for_an_error(before: str, line: str) -> None:
    with pytest.raises(TraceError, match="two operations"):
        read("".join(f"{before}{one}\n" for one in (*WRITTEN, "2\t:invoke\t:read\tnil", line)))


def test_an_operation_of_an_unknown_type_prevents_acceptance(tmp_path: Path) -> None:
    (file := tmp_path / "history.txt").write_text("\n".join([*WRITTEN, "2\t:invoke\t:read\tnil", "2\t:OK\t:read\t7\n"]))
    assert dscheck.verify(file).outcome == "unknown"


def test_nil_is_another_key(tmp_path: Path) -> None:
    (file := tmp_path / "history.edn").write_text(edn(("write", "[1 5]", "[1 5]"), ("read", "[1 nil]", "[nil 5]")))
    assert dscheck.verify(file).outcome == "unknown"


@pytest.mark.parametrize("kind", ["fail", "info"])
def test_the_reason_for_a_failure_does_not_prevent_splitting(kind: str) -> None:
    timed_out = edn(("write", "[1 7]", ":timed-out")).replace(":ok", f":{kind}")
    calls = ("write", "[1 5]", "[1 5]"), ("write", "[2 6]", "[2 6]"), ("read", "[1 nil]", "[1 5]")
    assert check(read(edn(*calls) + timed_out)).outcome is TraceOutcome.ACCEPTED


def test_a_read_may_name_its_key_only_in_the_result(tmp_path: Path) -> None:
    (file := tmp_path / "history.edn").write_text(edn(("write", "[1 5]", "[1 5]"), ("read", "[nil nil]", "[1 5]")))
    assert dscheck.verify(file).outcome == "accepted"


@pytest.mark.second_tier
def test_a_version_that_only_completions_have_is_not_a_key(tmp_path: Path) -> None:
    calls = ("write", "[nil 3]", "[1 3]"), ("write", "[nil 4]", "[2 4]"), ("read", "[nil nil]", "[1 3]")
    (file := tmp_path / "history.edn").write_text(edn(*calls))
    assert dscheck.verify(file).outcome == "rejected"
    file.write_text(edn(*calls[:2], ("read", "[nil nil]", "[2 4]")))
    assert dscheck.verify(file).outcome == "unknown"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "line",
    [
        "INFO jepsen.core - 2\t:ok\t:read\t7",
        "INFO jepsen.db - starting2\t:ok\t:read\t7",
        "INFO jepsen.util - c.2\t:ok\t:read\t7",
        "INFO jepsen.util - c.2 :ok :read 7",
        "INFO jepsen.util - 2\t:o\nk\t:read\t7",
        "INFO jepsen.util - 2\t:OK\t:read\t7",
    ],
)
def test_a_skipped_line_with_the_columns_of_an_operation_prevents_acceptance(line: str, tmp_path: Path) -> None:
    (file := tmp_path / "jepsen.log").write_text("\n".join([*WRITTEN, "2\t:invoke\t:read\tnil", line, ""]))
    assert dscheck.verify(file).outcome == "unknown"


@pytest.mark.parametrize("columns", ["1;2", "\t1;2"])
def test_the_column_of_a_value_has_no_comment(columns: str) -> None:
    with pytest.raises(TraceError, match="one function and one value"):
        read("\n".join([*WRITTEN, "2\t:invoke\t:read\tnil", f"2\t:ok\t:read\t{columns}\n"]))


@pytest.mark.second_tier
@pytest.mark.parametrize(("value", "expected"), [("1", "accepted"), ("7", "rejected")])
def test_columns_may_be_aligned_with_several_tabs(value: str, expected: str, tmp_path: Path) -> None:
    lines = [*WRITTEN, "2\t:invoke\t:read\t\tnil", f"2\t:ok\t:read\t\t{value}", ""]
    (file := tmp_path / "jepsen.log").write_text("\n".join(lines))
    assert dscheck.verify(file).outcome == expected


@pytest.mark.second_tier
@pytest.mark.parametrize("cut", ["2\t", "2\t:o", "2\t:ok"])
def test_a_last_line_may_end_before_the_function(cut: str, tmp_path: Path) -> None:
    (file := tmp_path / "jepsen.log").write_text("\n".join(f"INFO jepsen.util - {line}" for line in (*WRITTEN, cut)))
    assert dscheck.verify(file).outcome == "accepted"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("line", "exit_code"),
    [
        ("1    :ok    :read    5", 0),
        ("1 :ok :read 6", 1),
        ("1 :ok :read 5 6", 2),
        ("1 :ok :read 5 2 :invoke :read nil", 2),
        (":nemesis :info :start nil 1 :ok :read 6", 2),
        ("1 :ko :read 6", 3),
        ("c :ok :read 6", 3),
    ],
)
def test_history_whose_tabs_became_spaces(line, exit_code, tmp_path):
    path = tmp_path / "history.txt"
    start = "0 :invoke :write 5\n0 :ok :write 5\n0 :invoke :read nil\n0 :ok :read 5\n1 :invoke :read nil\n"
    path.write_text(f"{start}{line}\n", "utf-8")
    assert commands.run(["verify", str(path)]) == exit_code
