"""The session-guarantees check agrees with an enumeration of all version orders."""

import itertools
from dataclasses import replace
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from dscheck.traces.checks import sessions
from dscheck.traces.checks.sessions import run
from dscheck.traces.finding import TraceOutcome
from dscheck.traces.options import VerifyOptions
from tests.support.fixtures.history_traces import history_trace, sequential_trace

ALL = [sessions.READ_YOUR_WRITES, sessions.MONOTONIC_READS, sessions.MONOTONIC_WRITES, sessions.WRITES_FOLLOW_READS]
PAIR = {
    ("write", "read"): sessions.READ_YOUR_WRITES,
    ("read", "read"): sessions.MONOTONIC_READS,
    ("write", "write"): sessions.MONOTONIC_WRITES,
    ("read", "write"): sessions.WRITES_FOLLOW_READS,
}


def check(trace, **options):
    """Check a test's history, whose store starts empty."""
    return run(replace(trace, format="records"), VerifyOptions(**options))


def kept(calls: list[tuple[str, str, Any]]) -> bool:
    """The definition: some order of the values, nil first, in which no guarantee is broken."""
    values = [value for _, function, value in calls if function == "write"]
    for order in itertools.permutations(values):
        age = {value: number for number, value in enumerate([None, *order])}
        pairs = (pair for pair in itertools.combinations(calls, 2) if pair[0][0] == pair[1][0])
        if all(age[one[2]] + (two[1] == "write") <= age[two[2]] for one, two in pairs):  # A write is strictly newer.
            return True
    return False


@st.composite
def session_calls(draw: st.DrawFn) -> list[tuple[str, str, Any]]:
    count = draw(st.integers(1, 3))
    writes = [(draw(st.sampled_from("abc")), "write", number) for number in range(1, count + 1)]
    read = st.tuples(st.sampled_from("abc"), st.just("read"), st.sampled_from([None, *range(1, count + 1)]))
    return draw(st.permutations([*writes, *draw(st.lists(read, max_size=5))]))


@pytest.mark.second_tier
@given(session_calls())
@settings(max_examples=150, deadline=None)
def test_check_agrees_with_brute_force(calls: list[tuple[str, str, Any]]) -> None:
    trace = sequential_trace(
        *((process, function, value, None) if function == "write" else (process, function, None, value)
          for process, function, value in calls)
    )  # fmt: skip
    found = check(trace)
    assert found.outcome is (TraceOutcome.ACCEPTED if kept(calls) else TraceOutcome.REJECTED)


BROKEN = {
    sessions.READ_YOUR_WRITES: [("a", "write", 1, None), ("a", "read", None, None)],
    sessions.MONOTONIC_READS: [
        ("a", "write", 1, None), ("b", "write", 2, None), ("c", "read", None, 1), ("c", "read", None, 2),
        ("c", "read", None, 1),
    ],
    f"{sessions.MONOTONIC_READS}, {sessions.MONOTONIC_WRITES}": [
        ("a", "write", 1, None), ("a", "write", 2, None), ("c", "read", None, 2), ("c", "read", None, 1),
    ],
    f"{sessions.MONOTONIC_READS}, {sessions.WRITES_FOLLOW_READS}": [
        ("a", "write", 1, None), ("b", "read", None, 1), ("b", "write", 2, None), ("c", "read", None, 2),
        ("c", "read", None, 1),
    ],
    "value from nowhere": [("a", "write", 1, None), ("a", "read", None, 5)],
}  # fmt: skip


@pytest.mark.parametrize("kind", BROKEN)
def test_the_broken_guarantee_is_named_with_its_lines(kind: str) -> None:
    found = check(sequential_trace(*BROKEN[kind]))
    assert found.outcome is TraceOutcome.REJECTED
    assert found.kind == kind
    assert found.core
    assert "h.log:" in found.reason


def test_duplicate_and_derived_values_are_not_checked() -> None:
    twice = [("a", "write", 1, None, "x"), ("a", "write", 1, None, "x")]
    appended = [("a", "put", "x", None, "y"), ("a", "append", "z", None, "y"), ("a", "get", None, "xz", "y")]
    once = [("a", "write", 1, None, "z")]
    assert check(sequential_trace(*twice)).outcome is TraceOutcome.UNKNOWN
    assert check(sequential_trace(*appended)).outcome is TraceOutcome.UNKNOWN
    assert check(sequential_trace(*twice, *once)).outcome is TraceOutcome.UNKNOWN
    assert check(sequential_trace(*once)).outcome is TraceOutcome.ACCEPTED


def test_pending_write_imposes_no_guarantee() -> None:
    crashed = [("a", "invoke", "write", 1), ("a", "info", "write", None)]
    unseen = [("a", "invoke", "read", None), ("a", "ok", "read", None)]
    assert check(history_trace(*crashed, *unseen)).outcome is TraceOutcome.ACCEPTED
    late = [("a", "invoke", "write", 2), ("a", "ok", "write", None)]
    for value in (2, 1):
        late += [("b", "invoke", "read", None), ("b", "ok", "read", value)]
    assert check(history_trace(*crashed, *late)).outcome is TraceOutcome.ACCEPTED, "it took effect after the other one"


def test_observed_pending_write_follows_earlier_operations_of_its_process() -> None:
    lines = [("a", "invoke", "write", 1), ("a", "ok", "write", None)]
    lines += [("a", "invoke", "write", 2), ("a", "info", "write", None)]
    for value in (2, 1):
        lines += [("b", "invoke", "read", None), ("b", "ok", "read", value)]
    assert check(history_trace(*lines)).outcome is TraceOutcome.REJECTED


def test_unwritten_value_may_be_the_initial_value() -> None:
    calls = [("a", "read", None, 0), ("a", "write", 1, None)]
    found = check(sequential_trace(*calls))
    assert found.outcome is TraceOutcome.REJECTED
    assert "--initial" in found.reason
    assert check(sequential_trace(*calls), initial=0).outcome is TraceOutcome.ACCEPTED
    assert "--initial" not in check(sequential_trace(*calls), initial=5).reason
