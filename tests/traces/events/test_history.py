"""Events are paired into operations, and a malformed history is reported with its line."""

import pytest

from dscheck.traces.checks import linearizability, sequential, sessions
from dscheck.traces.events.history import HistoryError
from dscheck.traces.finding import TraceOutcome
from dscheck.traces.options import VerifyOptions
from tests.support.fixtures.history_traces import check, history_trace
from tests.support.oracles.operation_pairing import checked_history


def test_operation_has_argument_result_and_both_locations() -> None:
    trace = history_trace(("a", "invoke", ":cas", [1, 2]), ("b", "invoke", "read", None), ("a", "ok", "cas", [1, 2]))
    cas, read = checked_history(trace).effective
    assert (cas.process, cas.function, cas.argument, cas.result) == ("a", "cas", (1, 2), (1, 2))
    assert (cas.call, cas.returned, cas.invoked.line, cas.completed and cas.completed.line) == (0, 2, 1, 3)
    assert (read.outcome, read.returned, read.completed) == ("info", None, None)


def test_failed_operations_are_dropped_and_crashed_ones_are_indeterminate() -> None:
    trace = history_trace(
        ("a", "invoke", "write", 1),
        ("b", "invoke", "write", 2),
        ("a", "fail", "write", 1),
        ("b", "info", "write", "timed-out"),
        ("nemesis", "info", "start", None),
    )
    history = checked_history(trace)
    assert [operation.argument for operation in history.failed] == [1]
    [crashed] = history.effective
    assert (crashed.argument, crashed.result, crashed.returned) == (2, None, None)


WRONG = {
    "completion without invocation": (
        [("a", "ok", "read", 1)],
        "h.log:1: process a completes read (ok), which it has not invoked",
    ),
    "two open": (
        [("a", "invoke", "read", None), ("a", "invoke", "write", 1)],
        "h.log:2: process a invokes write while its read of h.log:1 is open",
    ),
    "another function": (
        [("a", "invoke", "read", None), ("a", "ok", "write", 1)],
        "h.log:2: process a completes write (ok), but its read is open",
    ),
}


@pytest.mark.parametrize("name", WRONG)
def test_malformed_history_is_reported_with_its_line(name: str) -> None:
    lines, message = WRONG[name]
    trace = history_trace(*lines)
    with pytest.raises(HistoryError) as caught:
        checked_history(trace)
    assert str(caught.value) == message
    for run in (linearizability.by_search, sequential.run, sessions.run):
        found = run(trace, VerifyOptions())
        assert found.outcome is TraceOutcome.UNKNOWN
        assert found.kind == "malformed history"
        assert message in found.reason
        assert found.events[0].place.line == int(message[6])


def test_trace_without_operations_is_skipped() -> None:
    trace = history_trace(("a", "internal", "boot", None))
    for run in (linearizability.by_search, sequential.run, sessions.run):
        assert run(trace, VerifyOptions()).outcome is TraceOutcome.NOT_ASKED


def test_a_history_in_which_nothing_took_effect_is_unknown() -> None:
    trace = history_trace(("a", "invoke", "read", None), ("a", "fail", "read", "timed-out"))
    assert check(trace).outcome is TraceOutcome.UNKNOWN
