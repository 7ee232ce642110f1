"""The sequential-consistency check agrees with an enumeration of all interleavings."""

from dataclasses import replace
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from dscheck.traces.checks.sequential import run
from dscheck.traces.events.history import Operation
from dscheck.traces.finding import TraceOutcome
from dscheck.traces.options import VerifyOptions
from tests.support.fixtures.history_traces import check as linearizability
from tests.support.fixtures.history_traces import history_trace, sequential_trace
from tests.support.oracles.operation_pairing import checked_history

Calls = list[tuple[str, str, Any, Any, str]]


def check(trace, **options):
    """Check a test's history, whose store starts empty."""
    return run(replace(trace, format="records"), VerifyOptions(**options))


def interleaved(programs: list[Calls], registers: dict[str, Any]) -> bool:
    """The definition: some interleaving in which each read returns what its register holds."""
    if not any(programs):
        return True
    for number, program in enumerate(programs):
        if program:
            _, function, argument, result, key = program[0]
            if function == "write" or registers.get(key) == result:
                after = {**registers, key: argument} if function == "write" else registers
                if interleaved([*programs[:number], program[1:], *programs[number + 1 :]], after):
                    return True
    return False


CALL = st.one_of(
    st.tuples(st.sampled_from("abc"), st.just("write"), st.integers(1, 2), st.none(), st.sampled_from("xy")),
    st.tuples(st.sampled_from("abc"), st.just("read"), st.none(), st.sampled_from([None, 1, 2]), st.sampled_from("xy")),
)


@pytest.mark.second_tier
@given(st.lists(CALL, min_size=1, max_size=8))
@settings(max_examples=120, deadline=None)
def test_check_agrees_with_brute_force(calls: Calls) -> None:
    programs = [[call for call in calls if call[0] == process] for process in "abc"]
    expected = TraceOutcome.ACCEPTED if interleaved(programs, {}) else TraceOutcome.REJECTED
    found = check(sequential_trace(*calls))
    assert found.outcome is expected
    assert len(found.order) == (len(calls) if expected is TraceOutcome.ACCEPTED else 0)


def test_a_stale_read_is_sequentially_consistent_but_not_linearizable() -> None:
    trace = sequential_trace(("a", "write", 1, None), ("b", "read", None, None))
    assert check(trace).outcome is TraceOutcome.ACCEPTED
    assert linearizability(trace).outcome is TraceOutcome.REJECTED


def test_sequential_consistency_is_not_compositional() -> None:
    """Dekker's pattern: each process writes its own flag and does not see the other's."""
    trace = sequential_trace(
        ("a", "write", 1, None, "x"),
        ("b", "write", 1, None, "y"),
        ("a", "read", None, None, "y"),
        ("b", "read", None, None, "x"),
    )
    found = check(trace)
    assert found.outcome is TraceOutcome.REJECTED
    assert [event.place.line for event in found.core] == [2, 4, 6, 8]
    assert "these 4 operations" in found.reason


def test_crashed_write_may_or_may_not_take_effect() -> None:
    crashed = [("a", "invoke", "write", 1), ("a", "info", "write", "timeout")]
    for value in (None, 1):
        read = [("b", "invoke", "read", None), ("b", "ok", "read", value)]
        assert check(history_trace(*read, *crashed)).outcome is TraceOutcome.ACCEPTED
    read = [("b", "invoke", "read", None), ("b", "ok", "read", 2)]
    assert check(history_trace(*read, *crashed)).outcome is TraceOutcome.REJECTED


def orders(operations: tuple[Operation, ...]) -> bool:
    """The definition, for operations that never returned too: these may take effect at any time after what their
    process did before, or never."""
    needed = {number for number, operation in enumerate(operations) if operation.outcome == "ok"}
    before = [
        {at for at in needed if operations[at].process == operation.process and operations[at].call < operation.call}
        for operation in operations
    ]

    def goes_on(done: frozenset[int], held: dict[Any, Any]) -> bool:
        if needed <= done:
            return True
        for number, operation in enumerate(operations):
            if number in done or not before[number] <= done:
                continue
            if operation.function == "write" and goes_on(done | {number}, {**held, operation.key: operation.argument}):
                return True
            legal = (
                operation.function == "read"
                and operation.outcome == "ok"
                and held.get(operation.key) == operation.result
            )
            if legal and goes_on(done | {number}, held):
                return True
        return False

    return goes_on(frozenset(), {})


@pytest.mark.second_tier
@given(st.lists(st.tuples(CALL, st.booleans()), min_size=1, max_size=6))
@settings(max_examples=80, deadline=None)
def test_an_operation_that_never_returned_may_take_effect_after_what_its_process_did_next(
    calls: list[tuple[tuple[str, str, Any, Any, str], bool]],
) -> None:
    lines: list[tuple[Any, ...]] = []
    for (process, function, argument, result, key), returns in calls:
        lines += [
            (process, "invoke", function, argument, key),
            (process, "ok" if returns else "info", function, result, key),
        ]
    trace = history_trace(*lines)
    expected = TraceOutcome.ACCEPTED if orders(checked_history(trace).effective) else TraceOutcome.REJECTED
    if not any(returns for _, returns in calls):
        expected = TraceOutcome.UNKNOWN
    assert check(trace).outcome is expected


@pytest.mark.parametrize("seen", [None, 1])
def test_abandoned_operation_may_take_effect_before_or_after_the_next_one(seen: int | None) -> None:
    trace = history_trace(
        ("a", "invoke", "write", 1), ("a", "info", "write", None),
        ("a", "invoke", "read", None), ("a", "ok", "read", seen),
        ("b", "invoke", "read", None), ("b", "ok", "read", 1),
        ("c", "invoke", "write", 2), ("c", "ok", "write", None),
        ("d", "invoke", "read", None), ("d", "ok", "read", None),
    )  # fmt: skip
    assert linearizability(trace).outcome is TraceOutcome.REJECTED
    assert check(trace).outcome is TraceOutcome.ACCEPTED
