"""The isolation check: named anomalies, their explanations, and real histories."""

import json
import os
from contextlib import suppress
from dataclasses import replace
from functools import cache
from pathlib import Path

import pytest

import dscheck
from dscheck.report.diagrams.dependency_cycle import cycle_of
from dscheck.traces.checks import dependency_graph
from dscheck.traces.checks.definition import WrongQuestion
from dscheck.traces.events.event import TraceHeader
from dscheck.traces.events.history import history_of
from dscheck.traces.histories.isolation import origin_search
from dscheck.traces.histories.isolation.origins import Origins
from dscheck.traces.histories.isolation.session_order import SessionOrder
from dscheck.traces.options import ISOLATION_LEVELS, VerifyOptions
from tests.support.fixtures.history_traces import history_trace, sequential_trace
from tests.support.fixtures.tiered_cases import one_healthy

WITHOUT_SESSIONS = [level for level in ISOLATION_LEVELS if level != "causal"]


def parsed(text, processes=None):
    """Build a sequential history from text such as `w x 1, r y null; fail: append z 2`, with a letter per process."""
    lines = []
    for number, transaction in enumerate(text.split(";")):
        outcome, _, body = transaction.rpartition(":")
        steps = [[name, key, json.loads(value)] for name, key, value in map(str.split, body.split(", "))]
        lines += [
            (processes[number] if processes else f"c{number}", kind, "txn", steps)
            for kind in ("invoke", outcome.strip() or "ok")
        ]
    return history_trace(*lines)


def edited(history, edit):
    return replace(history, events=tuple(map(edit, history.events)))


NULLS = ["only-null-reads"]  # The smallest examples of several anomalies read nothing else.


def finding_of(history, level, **options):
    return dscheck.verify(history, checks="isolation", isolation=level, assume=NULLS, **options).traces[0].findings[0]


def outcome_of(history, level, **options):
    checks = "isolation" if level else "linearizability"
    return dscheck.verify(history, checks=checks, isolation=level, assume=NULLS, **options).outcome


ANOMALIES = [
    ("append x 1, append y 1; append x 2, append y 2; r x [1,2], r y [2,1]", 0, "G0 (dirty write)"),
    ("fail: w x 1; r x 1", 0, "G1a (aborted read)"),
    ("fail: append x 1; append x 2; r x [1,2]", 0, "G1a (aborted read)"),
    ("w x 1, w x 2; r x 1", 0, "G1b (intermediate read)"),
    ("append x 1, append x 2; r x [1]", 0, "G1b (intermediate read)"),
    ("w x 1, r y 1; w y 1, r x 1", 0, "G1c"),
    ("w x 1; r x true", 0, "unwritten value"),
    ("append x 1; r x [true]", 0, "unwritten value"),
    ("append x 1; r x [1,1]", 0, "duplicate element"),
    ("append x 1; append x 2; r x [1,2]; r x [2,1]", 0, "incompatible order"),
    ("append x 1, append x 2; r x [2]", 0, "incompatible order"),
    ("w x 1, r x null", 0, "missed own write"),
    ("append x 1, r x []", 0, "missed own write"),
    ("r x 1, w x 1", 0, "future read"),
    ("r x null, w x 1; r x null, w x 2", 2, "G-single (lost update)"),
    ("r x [], append x 1; r x [], append x 2; r x [1,2]", 2, "G-single (lost update)"),
    ("w x 1; r x null, r x 1", 1, "G-single (non-repeatable read)"),
    ("info: w x 1, w y 1; r x null, r y 1", 1, "G-single (read skew)"),
    ("w x 1; w y 1; r x 1, r y null; r x null, r y 1", 2, "G-nonadjacent"),
    ("r x [], append y 1, append z 1; r y [], append x 1, append z 2", 2, "G-single"),
    ("r x null, w y 1; r y null, w x 1", 3, "G2-item (write skew)"),
    ("w x 1; r x null", 4, "G-single-realtime"),
    ("w x 1; w x 2; r x 1", 4, "G-single-realtime"),
    ("info: w x 1; r x null; r x 1", 5, None),
    ("fail: w x 1; w x 1; r x 1", 5, None),
    ("append x 1, r x [1]; append x 2; r x [2,1]", 0, "incompatible order"),
    ("append x 1, r x [1]; append x 2, r x [2]", 0, "incompatible order"),
    ("append x 1, r y [1]; append y 1, r x [1]", 0, "G1c"),
    ("append x 1, r y 1; append x 2, w y 1; r x [1]", 0, "G1c"),
    ("append x 1, w y 1; append x 2; r x [1,2], r y null", 1, "G-single (read skew)"),
    ("append x 1, w y 1; r y null, append x 2, r x [1,2]", 1, "G-single (read skew)"),
    ("append x 1, w y 1; r x [], r y 1", 1, "G-single (read skew)"),
    ("append x 1, r y null, w z 1; append x 2, r z null, w y 1", 2, "G-single"),
]


def verdicts_of(history, **options):
    """Return the number of levels that a history satisfies, and its anomaly."""
    data = dependency_graph.run(history, VerifyOptions(isolation="serializable", **options), repeated_values=True).data
    assert None not in data["levels"].values()
    return sum(data["levels"].values()), data["anomaly"]


@pytest.mark.parametrize(("text", "levels", "anomaly"), ANOMALIES)
def test_anomaly_violates_its_levels(text, levels, anomaly):
    assert verdicts_of(parsed(text)) == (levels, anomaly)


@pytest.mark.second_tier
@pytest.mark.parametrize(("text", "levels", "anomaly"), ANOMALIES)
def test_anomalies_are_named(text, levels, anomaly):
    for rank, level in enumerate(WITHOUT_SESSIONS):
        finding = finding_of(parsed(text), level)
        assert finding.outcome == ("accepted" if rank < levels else "rejected")
        assert (sum(finding.data["levels"].values()), finding.data["anomaly"]) == (levels, anomaly)
        assert rank < levels or finding.diagram


@pytest.mark.parametrize(
    ("history", "phrase"),
    [
        (replace(parsed("r x null, w x 1; r x null, w x 1"), header=TraceHeader("total", gaps=True)), "more than once"),
        (parsed("w x 1; append x 2; r x 7"), "both written and appended"),
        (parsed("append x 1; r x 7"), "as a list"),
        (parsed("scan x 1"), "cannot `scan`"),
        (parsed("w x 1"), "Record reads too"),
        (parsed("info: r x 1"), "Record reads too"),
        (history_trace(("a", "invoke", "read", None), ("a", "ok", "read", None)), "applies to transactions"),
        (history_trace(("a", "ok", "txn", [])), "not a history"),
        (history_trace(("a", "invoke", "txn", [["r", 1, None]]), ("a", "ok", "txn", None)), "values that were read"),
        (history_trace(("a", "invoke", "txn", [["w", 1, 1]]), ("a", "ok", "txn", [["r", 1, None]])), "other micro"),
        (
            history_trace(
                ("a", "invoke", "txn", None), ("b", "invoke", "txn", None), ("b", "ok", "txn", [["r", 1, 1]])
            ),
            "unfinished transaction",
        ),
        (
            history_trace(("a", "invoke", "txn", []), ("b", "invoke", "txn", None), ("b", "ok", "txn", [["r", 1, 1]])),
            "unfinished transaction",
        ),
        (edited(parsed("w x 1; r x 1"), lambda event: replace(event, key=event.node)), "separate databases"),
        (replace(parsed("r x 1"), header=TraceHeader("total", gaps=True)), "--gaps"),
    ],
)
def test_what_cannot_be_checked_is_unknown(history, phrase):
    finding = finding_of(history, "snapshot-isolation")
    assert finding.outcome == "unknown"
    assert phrase in finding.reason


def test_databases_that_only_the_completions_name_are_not_merged():
    history = edited(
        parsed("w x 1; r x 1"), lambda event: replace(event, key=event.node) if event.kind == "ok" else event
    )
    assert "separate databases" in finding_of(history, "serializable").reason


@pytest.mark.parametrize("level", [None, "causal"])
@pytest.mark.parametrize(
    ("function", "invoked", "completed", "read", "outcome"),
    one_healthy(
        [
            ("txn", [["w", "y", 2]], [["w", "y", 2], ["w", "z", 2]], [["r", "y", 2], ["r", "z", None]], "unknown"),
            ("txn", [["w", "x", None]], [["w", "x", 2]], [["r", "x", None], ["r", "y", 1]], "unknown"),
            ("txn", [["r", "x", None], ["w", "x", 2]], [["r", "x", 1]], [["r", "x", 2]], "accepted"),
            ("txn", [["append", "z", 2]], [["append", "z", 2]] * 2, [["r", "z", [2]]], "unknown"),
            ("txn", [["w", "x", 3], ["w", "x", 2]], [["w", "x", 2], ["w", "x", 3]], [["r", "x", 2]], "unknown"),
            ("txn", [["w", "x", 2]], [["w", "z", 2], ["scan"]], [["r", "x", 2], ["r", "z", None]], "unknown"),
            ("txn", [["w", "x", 2], ["w", "z", 2]], [["w", "z", 2], ["w", "x", 2]], [["r", "x", 2]], "accepted"),
            ("txn", [["w", "x", 2]], "timeout", [["r", "x", 2]], "accepted"),
            ("write", None, 2, None, "unknown"),
            ("write", 2, "timeout", 2, "accepted"),
        ]
    ),
)
def test_indeterminate_write_that_its_invocation_lacks_is_not_ignored(
    function, invoked, completed, read, outcome, level
):
    first, reading = ([["w", "x", 1], ["w", "y", 1]], "txn") if function == "txn" else (1, "read")
    history = history_trace(
        *(("a", kind, function, first) for kind in ("invoke", "ok")),
        ("b", "invoke", function, invoked),
        ("b", "info", function, completed),
        ("a", "invoke", reading, None),
        ("a", "ok", reading, read),
    )
    assert outcome_of(history, level) == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize("level", [None, "strict-serializable"])
@pytest.mark.parametrize(
    ("text", "outcome"),
    [
        ('append x ""; r x []', "rejected"),
        ('append x "", r x []', "rejected"),
        ('r x []; append x ""; append x "a"; r x "a"', "accepted"),
    ],
)
def test_empty_string_is_an_element_of_a_key_that_is_read_as_a_list(text, outcome, level):
    assert outcome_of(parsed(text), level) == outcome


def test_repeated_value_may_come_from_a_gap():
    history = replace(parsed("w x 1; w x 1; w x 2; r x 1"), header=TraceHeader("total", gaps=True))
    assert finding_of(history, "strict-serializable").outcome == "unknown"


def test_repeated_values_are_searched():
    assert finding_of(parsed("w x 1; w x 2; w x 1; r x 1"), "serializable").outcome == "accepted"
    assert finding_of(parsed("w x 1; w x 1; w x 2; r x 1"), "strict-serializable").outcome == "rejected"


@pytest.mark.parametrize(
    ("text", "levels", "anomaly"),
    [
        ("r x 10, w x 11; r x 10, w x 11", 2, "G-single (lost update)"),
        ("r x 10, w x 11; r x 10, w x 11; r x 11", 2, "G-single (lost update)"),
        ("r x 10, w x 11; r x 11, w x 10; r x 10, w x 11; r x 10", 4, "G-single-realtime"),
        ("w x 1, w y 1; w x 1, w y 1; r x 1, r y null", 1, "G-single (read skew)"),
        ("append y 1; append y 1; r y [1,1,1]", 0, "duplicate element"),
        ("w y 1; w y 1; fail: w y 2; r y 2", 0, "G1a (aborted read)"),
    ],
)
def test_repeated_values_get_a_verdict_on_every_level(text, levels, anomaly):
    finding = finding_of(parsed(text), "serializable", initial={"x": 10})
    assert list(finding.data["levels"].values()) == [rank < levels for rank in range(len(WITHOUT_SESSIONS))]
    assert finding.data["anomaly"] == anomaly


@pytest.mark.parametrize(
    ("text", "initial"),
    [
        ("w x 1; w x 1, r x 2", {}),
        ("w x 1, w x 2; w x 1, w x 3; r x 1", {}),
        ("w y 1; w y 1; r x 1, w x 1", {}),
        ("append x 1; append x 1, r x [1,2]", {}),
        ("append x 1; append x 1; r x [8,1]", {"x": [7]}),
    ],
)
def test_repeated_value_does_not_excuse_an_invalid_read(text, initial):
    assert verdicts_of(parsed(text), initial=initial)[0] == 0


def test_append_of_an_initial_element_is_a_repeated_value():
    options = VerifyOptions(isolation="serializable", initial={"x": [1]})
    assert dependency_graph.run(parsed("append x 1; r x [1]"), options).data["repeated values"]


@pytest.mark.parametrize(
    ("invoked", "completed"),
    [
        ([["w", "x", 2]], [["w", "x", 1]]),
        ([["w", "x", 1]], [["w", "x", True]]),
        ([["w", "y", 1]], [["w", "x", 1]]),
        ([["append", "x", 1]], [["w", "x", 1]]),
        ([["w", "x", 1], ["w", "y", 1]], [["w", "x", 1]]),
        ([["w", "x", 1, 2]], [["w", "x", 1]]),
    ],
)
def test_result_with_other_writes_than_its_invocation_is_unknown(invoked, completed):
    history = sequential_trace(("a", "txn", invoked, completed), ("a", "txn", None, [["r", "x", 1]]))
    assert dependency_graph.run(history, VerifyOptions(isolation="serializable")).outcome == "unknown"


def test_long_history_with_ambiguous_reads_is_rejected_or_unknown_but_not_accepted(monkeypatch):
    monkeypatch.setattr(origin_search, "MAX_TRANSACTIONS", 3)
    ambiguous = "w x 1, w y 1; w x 1, w y 1; r x 1, r y null"
    finding = finding_of(parsed(f"{ambiguous}; w z 1"), "serializable")
    assert (finding.outcome, "too large" in finding.reason) == ("unknown", True)
    assert finding_of(parsed(f"{ambiguous}; r z 1"), "serializable").outcome == "rejected"


IN_SESSIONS = [
    ("r x 1; w x 1", "aa", 0, "G1c-process"),
    ("w x 1; r x null", "aa", 1, "G-single-process"),
    ("w x 1; fail: w y 1; w z 1; r x null", "aaaa", 1, "G-single-process"),
    ("w x 1; r x 1; r x null", "abb", 2, "G-single-process"),
    ("w x 1; r x 1, w y 1; r y 1, r x null", "abc", 2, "G-single"),
    ("w x 1; w x 2; r x 1; r x 2; r x 2; r x 1", "abccdd", 2, "G-single-process"),
    ("w x 1; r y null; w y 1; r x null", "aabb", 3, "G-nonadjacent-process"),
    ("info: w x 1; r x null; r x 1", "aab", 6, None),
]


@pytest.mark.parametrize(("text", "processes", "levels", "anomaly"), IN_SESSIONS)
def test_anomaly_of_a_session_violates_its_levels(text, processes, levels, anomaly):
    assert verdicts_of(parsed(text, processes), session_order=True) == (levels, anomaly)


@pytest.mark.second_tier
@pytest.mark.parametrize(("text", "processes", "levels", "anomaly"), IN_SESSIONS)
def test_session_order_applies_to_every_level(text, processes, levels, anomaly):
    for rank, level in enumerate(ISOLATION_LEVELS):
        finding = finding_of(parsed(text, processes), level, session_order=True)
        assert finding.outcome == ("accepted" if rank < levels else "rejected")
        assert (sum(finding.data["levels"].values()), finding.data["anomaly"]) == (levels, anomaly)


def test_only_causal_implies_session_order():
    history = parsed("w x 1; r x null; r x 1", "aab")
    dscheck.assert_isolated(history, "serializable")
    for level, session_order in (("serializable", True), ("causal", False)):
        with pytest.raises(AssertionError, match="session"):
            dscheck.assert_isolated(history, level, session_order=session_order)


@pytest.mark.second_tier
def test_causal_violation_shows_the_chain_and_why_the_version_is_older():
    operations = [("a", "write", 1, None, "x"), ("a", "write", 2, None, "x"), ("a", "write", 1, None, "y")]
    history = sequential_trace(*operations, ("b", "read", None, 1, "y"), ("b", "read", None, 1, "x"))
    finding = finding_of(history, "causal")
    assert finding.reason.splitlines()[2:] == [
        "  T1 -session-> T2: T1 committed at a, and then T2 began there",
        "  T2 -wr-> T3: T2 wrote y = 1, and T3 read y = 1",
        "  T3 -session-> T4: T3 committed at b, and then T4 began there",
        "  T4 -rw-> T1: T4 read x = 1, and missed that T1 wrote x = 2",
        "T4 read the version of T5, which is older:",
        "  T5 -session-> T1: T5 committed at a, and then T1 began there",
    ]
    assert [step.place for step in cycle_of(finding)] == ["h.log:4", "h.log:6", "h.log:8", "h.log:10"]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("operations", "outcome"),
    [
        ([("a", "read", None, 0), ("a", "write", 1, None), ("b", "read", None, 0)], "accepted"),
        ([("a", "write", 1, None), ("a", "read", None, 0)], "rejected"),
        ([("a", "write", 1, 7), ("a", "read", None, 1)], "unknown"),
        ([("a", "cas", [0, 1], True), ("a", "read", None, 1)], "unknown"),
    ],
)
def test_plain_operations_use_the_initial_value_and_the_evidence_rule(operations, outcome):
    assert finding_of(sequential_trace(*operations), "causal", initial=0).outcome == outcome


def test_ignored_results_of_plain_operations_are_stated():
    history = sequential_trace(("a", "write", 1, 7), ("a", "read", None, 1))
    finding = finding_of(history, "causal", ignore_results="write")
    assert finding.outcome == "accepted"
    assert "left 1 result unchecked" in finding.reason


@pytest.mark.parametrize("text", ["r x null; w x 1", "r x null, w y 1; w x 1, w y 1"])
def test_session_order_follows_sequence_numbers_not_lines(text):
    history = parsed(text, "aa")
    history = edited(history, lambda event: replace(event, seq=(event.seq + 1) % 4 + 1))
    assert finding_of(history, "causal").outcome == "rejected"


@pytest.mark.parametrize("value", [1, 2])
def test_strict_serializability_is_not_listed_as_satisfied_if_sequence_numbers_contradict_the_total_order(value):
    history = parsed(f"w x 1, w y {value}; r x null, w y 1", "aa")
    history = edited(history, lambda event: replace(event, seq=(event.seq + 1) % 4 + 1))
    finding = finding_of(history, "serializable", session_order=True)
    assert (finding.outcome, finding.data["levels"]["strict-serializable"]) == ("accepted", None)


@pytest.mark.parametrize(
    ("level", "order"), [(None, "per-node"), ("strict-serializable", "per-node"), ("causal", "total")]
)
def test_numbers_that_start_again_do_not_reorder_a_session(level, order):
    history = replace(parsed("w x 1; r x null; r x 1", "aab"), header=TraceHeader(order))
    history = edited(history, lambda event: replace(event, seq=2 - event.seq % 2, op=f"o{(event.seq + 1) // 2}"))
    assert outcome_of(history, level) == "unknown"


@pytest.mark.parametrize("level", [None, "serializable"])
@pytest.mark.parametrize(("outcome", "verdict"), [("ok", "unknown"), ("info", "accepted")])
def test_client_with_the_name_of_the_fault_injector_is_not_dropped(outcome, verdict, level):
    assert outcome_of(parsed(f"w x 1; r x 1; {outcome}: r x 7", ["a", "a", "nemesis"]), level) == verdict


LONG_FORK = """
{:process 0, :type :invoke, :f :read, :value [[:r 1 nil] [:r 0 nil]]}
{:process 1, :type :invoke, :f :read, :value [[:r 0 nil] [:r 1 nil]]}
{:process 2, :type :invoke, :f :write, :value [[:w 0 1]]}
{:process 3, :type :invoke, :f :write, :value [[:w 1 1]]}
{:process :nemesis, :type :info, :f :start, :value nil}
{:process 2, :type :ok, :f :write, :value [[:w 0 1]]}
{:process 3, :type :info, :f :write, :value [[:w 1 1]]}
{:process 0, :type :ok, :f :read, :value [[:r 1 nil] [:r 0 1]]}
{:process 1, :type :ok, :f :read, :value [[:r 0 nil] [:r 1 1]]}
"""


def test_long_fork_workload_is_read_as_it_is(tmp_path):
    path = tmp_path / "history.edn"
    path.write_text(LONG_FORK)
    assert "long fork" in finding_of(path, "snapshot-isolation").reason
    assert [dscheck.verify(path, isolation=level).outcome for level in ("causal", None)] == ["accepted", "rejected"]
    path.write_text(LONG_FORK.replace("[:r 0 nil] [:r 1 1]", "[:r 0 1] [:r 1 1]"))
    assert dscheck.verify(path).outcome == "accepted"


@pytest.mark.second_tier
@pytest.mark.parametrize("level", [None, "causal", "serializable"])
@pytest.mark.parametrize("function", ["read", "write"])
def test_empty_transaction_among_reads_and_writes_changes_nothing(function, level):
    write, read = [["w", "x", 1]], [["r", "x", 1]]
    calls = ("a", "write", write, write), ("a", function, [], []), ("a", "read", [["r", "x", None]], read)
    assert dscheck.verify(sequential_trace(*calls), isolation=level).outcome == "accepted"


@pytest.mark.second_tier
def test_explanation_keeps_a_value_that_looks_like_a_transaction_name():
    steps = [["append", "x", "a T2"], ["r", "x", ["a T2", "a T2"]]]
    reason = finding_of(sequential_trace(("a", "txn", steps, steps)), "serializable").reason
    assert "but T1 appended 'a T2' only once" in reason


def test_register_that_stores_micro_operations_stays_a_register():
    stored = [["w", "x", 1]]
    history = sequential_trace(("a", "write", stored, None), ("a", "read", None, stored))
    assert dscheck.verify(history, checks="linearizability").traces[0].findings[0].data["object"] == "register"


@pytest.mark.parametrize("failed", [[], [("c", "invoke", "cas", [3, 4]), ("c", "fail", "cas", None)]])
def test_transactions_among_plain_operations_are_not_taken_for_written_values(failed):
    transactions = [("a", "write", steps, steps) for steps in ([["w", "x", 1]], [["r", "x", None]])]
    history = sequential_trace(*transactions, ("b", "write", 1, None, "y"), ("b", "read", None, 1, "y"))
    history = replace(history, events=(*history.events, *history_trace(*failed).events))
    finding = finding_of(history, "causal")
    assert (finding.outcome, "micro-operations" in finding.reason) == ("unknown", True)


def test_plain_read_of_an_empty_list_is_not_an_empty_transaction():
    steps = [["r", "y", None], ["append", "x", 1]]
    history = sequential_trace(("a", "txn", steps, steps), ("a", "read", None, [], "x"))
    assert finding_of(history, "strict-serializable").outcome == "unknown"


@pytest.mark.second_tier
@pytest.mark.parametrize("value", [1, 2])
def test_strict_serializability_is_not_listed_as_satisfied_under_coarse_timestamps(value):
    history = replace(parsed(f"r x null, w y 1; w x 1, w y {value}"), header=TraceHeader("per-node", unit="s"))
    history = edited(history, lambda event: replace(event, time=(2, 3, 1, 2)[event.seq - 1]))
    assert finding_of(history, "strict-serializable").outcome == "unknown"
    finding = finding_of(history, "serializable")
    assert (finding.outcome, finding.data["levels"]["strict-serializable"]) == ("accepted", None)


def test_initial_values():
    initial = {"x": 0, "y": [7]}
    dscheck.assert_isolated(parsed("r x 0, r y [7], append y 1; r y [7,1]"), "strict-serializable", initial=initial)
    for text in ("r x null", "append y 1; r y [1]", "append y 1; r y []"):
        assert finding_of(parsed(text), "read-committed", initial=initial).outcome == "rejected"


def with_header(text, **fields):
    return replace(parsed(text), header=TraceHeader("total", **fields))


def one_transaction(*steps):
    return sequential_trace(("a", "txn", list(steps), list(steps)))


def assumptions_of(history, level, **options):
    checks = "isolation" if level else "linearizability"
    [result] = dscheck.verify(history, checks=checks, isolation=level, assume=NULLS, **options).traces
    assert result.outcome == "accepted"
    return " ".join(result.assumptions)


@cache
def usual_assumptions(level):
    return assumptions_of(parsed("w x 1; r x 1"), level, initial={"x": 0, "y": 0})


@pytest.mark.parametrize("level", [None, "causal"])
@pytest.mark.parametrize(
    ("history", "options", "phrase"),
    [
        (with_header("w x 1; r x 1", gaps=True), {}, "--gaps"),
        (with_header("w x 1; w x 1; r x 1", gaps=True), {}, "--gaps"),
        (with_header("r x null; w x 1; r x 1", initial={"x": 0}), {}, "`init`"),
        (parsed("r x null; w x 1"), {}, "read returned null"),
        (parsed("r x null; w x 1; r x 1"), {"initial": {"X": 0}}, "initial value of `X` belongs to no key"),
        (one_transaction(["w", 1, 1], ["r", "1", None]), {}, '1 and "1" are taken to be two keys'),
        (sequential_trace(("a", "write", 1, None), ("a", "read", None, 1), ("a", "write", 2, None, "x")), {}, "`key`"),
        (sequential_trace(("a", "write", 1, None, 1), ("a", "read", None, 0, "1")), {"initial": 0}, "two keys"),
        (sequential_trace(("a", "write", 1, None, "x"), ("a", "read", None, 0, ":x")), {"initial": 0}, "two keys"),
        (sequential_trace(("a", "write", 1, None), ("a", "read", "y", 1)), {}, "invocation of a read"),
    ],
)
def test_acceptance_states_what_it_assumes(history, options, phrase, level):
    assert phrase in assumptions_of(history, level, **options)
    assert phrase not in usual_assumptions(level)


@pytest.mark.second_tier
@pytest.mark.parametrize("level", [None, "causal"])
@pytest.mark.parametrize(("numbers", "skips"), [((1, 2, 3, 4), False), ((1, 2, 5, 6), True), ((3, 4, 5, 6), True)])
def test_acceptance_says_if_sequence_numbers_are_skipped(numbers, skips, level):
    history = edited(parsed("w x 1; r x 1", "aa"), lambda event: replace(event, seq=numbers[event.seq - 1]))
    assert ("skips" in assumptions_of(history, level)) == skips


@pytest.mark.parametrize("level", [None, "serializable"])
@pytest.mark.parametrize(
    ("text", "initial", "outcome"),
    one_healthy(
        [
            ("r x 0", {"x": 1, ":x": 0}, "unknown"),
            ("r x 1", {"x": 1, ":x": 0}, "unknown"),
            ("r x 0", {"x": 0, ":x": 0}, "accepted"),
            ("w x 1; append x 2; r x [1,2]", {}, "unknown"),
            ("append x 2; r x [1,2]", {"x": 1}, "unknown"),
            ("w x [1], w y 1; append x 2; r x [1,2]", {}, "accepted"),
            ("r x null; w x 1", {"x": ""}, "rejected"),
            ('r x ""; w x 1; w x 1', {"x": []}, "rejected"),
            ('r x ""; w x 1', {"x": ""}, "accepted"),
            ("r x null; append x 1; r x [1]", {"x": []}, "accepted"),
            ('r x null; append x "a"; r x "a"', {"x": ""}, "accepted"),
        ]
    ),
)
def test_value_of_a_key_is_not_guessed(text, initial, outcome, level):
    assert outcome_of(parsed(text), level, initial=initial) == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize("second", [2, 1])
@pytest.mark.parametrize("order", [(0, 2, 1, 3, 4, 5), range(6)])
def test_acceptance_says_if_a_session_overlaps(order, second):
    history = parsed(f"w x 1; w x {second}; r x {second}", "aaa")
    events = (replace(history.events[at], seq=seq, op=f"o{at // 2}") for seq, at in enumerate(order, 1))
    assert ("overlap" in assumptions_of(replace(history, events=tuple(events)), "causal")) == (order[1] == 2)


@pytest.mark.parametrize("level", [None, "serializable"])
@pytest.mark.parametrize(("key", "name"), [(0, "0"), (1.5, "1.5"), (True, "true"), (True, True)])
def test_key_of_any_type_takes_the_initial_value_of_its_text(key, name, level):
    for value, outcome in ((5, "accepted"), (None, "rejected")):
        history = one_transaction(["r", key, value], ["w", "x", 1], ["r", "x", 1], ["r", 1, None])
        assert dscheck.verify(history, isolation=level, initial={name: 5}).outcome == outcome


@pytest.mark.parametrize("has_untimed_event", [False, True])
@pytest.mark.parametrize(
    ("text", "times", "level", "outcome"),
    one_healthy(
        [
            ("w y 1; r x null; w x 1", (0, 20, 10), "causal", "rejected"),
            ("w y 1; r x null; w x 1", (0, 20, 10), "strict-serializable", "rejected"),
            ("w y 1; r x 1; w x 1", (0, 20, 10), "causal", "accepted"),
            ("w y 1; r x null; w x 1", (20, 30, 10), "causal", "rejected"),
            ("w y 1; r x 1; w x 1", (0, 11, 10), "serializable", "accepted"),
            ("w y 1; r x null; w x 1", (0, 11, 10), "causal", "unknown"),
            ("w x 1; w y 1; r x null", (0, 20, 2), "causal", "unknown"),
            ("r x null; w y 1; w x 1", (20, 30, 29), "strict-serializable", "unknown"),
            ("w y 1; r x 2; w x 1", (0, 11, 10), "causal", "rejected"),
        ]
    ),
)
def test_session_in_two_files_follows_its_timestamps(tmp_path, text, times, level, outcome, has_untimed_event):
    lines = [
        json.dumps({"node": "a", "kind": event.kind, "f": "txn", "value": event.value, "ts": time})
        for event, time in zip(parsed(text).events, (start + end for start in times for end in (0, 5)), strict=True)
    ]
    files = [tmp_path / "first.jsonl", tmp_path / "second.jsonl"]
    files[0].write_text("\n".join(lines[:4]) + "\n")
    files[1].write_text("\n".join(lines[4:] + ['{"node": "b", "kind": "internal"}'] * has_untimed_event) + "\n")
    assert outcome_of(files, level, merge=True) == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(("numbers", "outcome"), [((3, 4, 1, 2), "rejected"), ((1, 2, 1, 2), "accepted")])
def test_session_in_two_files_follows_the_numbers_within_each(tmp_path, numbers, outcome):
    lines = [
        json.dumps({"node": "a", "kind": event.kind, "f": "txn", "value": event.value, "seq": seq}) + "\n"
        for event, seq in zip(parsed("r x null; w x 1; w y 1").events, (*numbers, 1, 2), strict=True)
    ]
    files = [tmp_path / "first.jsonl", tmp_path / "second.jsonl"]
    files[0].write_text("".join(lines[:4]))
    files[1].write_text("".join(lines[4:]))
    assert outcome_of(files, "causal", merge=True) == outcome


def test_lines_are_not_real_time_if_the_known_timestamps_disagree():
    history = replace(parsed("r x null; w x 1; w y 1"), header=TraceHeader("per-node"))
    times = {"c0": 9, "c1": 1}
    history = edited(history, lambda event: replace(event, time=times.get(event.node)))
    assert finding_of(history, "strict-serializable").outcome == "unknown"
    assert finding_of(history, "serializable").outcome == "accepted"


def test_invalid_options():
    for options in (
        {"isolation": "snapshot"},
        {"isolation": "serializable", "model": "queue"},
        {"session_order": True},
    ):
        with pytest.raises(WrongQuestion):
            dscheck.verify(parsed("r x null"), **options)


@pytest.mark.parametrize(("error", "outcome"), [(TimeoutError, "accepted"), (KeyError, "rejected")])
def test_the_recorder_keeps_the_writes_of_unsuccessful_transactions(error, outcome):
    recorder = dscheck.TraceRecorder()
    with suppress(error), recorder.transaction("a", fail_on=KeyError) as transaction:
        transaction.append("x", 1)
        raise error
    with recorder.transaction("b") as transaction:
        transaction.read("x", [1])
    assert dscheck.verify(recorder, isolation="read-committed").outcome == outcome
    assert dscheck.verify(recorder).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("pattern", "levels"),
    [
        ("pg_*_ser.*", 5),
        ("pg_lost_update_rr.*", 5),
        ("pg_append_rc.*", 1),
        ("pg_rw_rc.*", 1),
        ("pg_write_skew_rc.*", 3),
        ("elle/paper-example.*", 2),
        ("elle/list-append-gh-30.edn", 3),
        ("elle/si-without-g-single.edn", 3),
        pytest.param("elle/huge-scc.*", 4, marks=pytest.mark.slow),
    ],
)
def test_real_histories(pattern, levels):
    folder = Path(__file__).parents[2] / "cases" / "histories"
    if pattern.startswith("elle/"):
        folder = Path(os.environ.get("DSCHECK_HISTORIES") or pytest.skip("DSCHECK_HISTORIES is not set"))
    paths = folder.glob(pattern)
    assert {sum(finding_of(path, "serializable").data["levels"].values()) for path in paths} == {levels}


REPEATED_VALUES = {
    "write skew in snapshots": ("r x null, w y 1; r y null, w x 1; w x 1; r x 1", "snapshot-isolation", None, True),
    "lost update": ("r x null, w x 1; r x null, w x 1; r x 1", "snapshot-isolation", None, False),
    "indeterminate write": ("w x 1; info: w x 1; w x 2; r x 1", "strict-serializable", None, True),
    "fractured list": ("append x 1, w y 1; append x 1, w y 2; r x [1], r y null", "read-atomic", None, False),
    "own append hides another": ("append x 1, r x [1]; append x 1, r x [1]", "read-committed", None, False),
    "effect before its cause": ("w x 1; w x 1; r x 1, w y 1; r y 1, r x null", "causal", "abcd", False),
    "own write is missed": ("w x 1; w x 1; r x 1; r x null", "causal", "abca", False),
}


@pytest.mark.parametrize(("text", "level", "processes", "exists"), REPEATED_VALUES.values(), ids=REPEATED_VALUES)
def test_origins_of_repeated_values_exist_only_if_the_level_holds(text, level, processes, exists):
    table = history_of(parsed(text, processes).events)
    origins = Origins(table, {})
    sessions = SessionOrder(table) if processes else None
    assert (origin_search.find_attribution(origins, sessions, level, None) is not None) is exists
