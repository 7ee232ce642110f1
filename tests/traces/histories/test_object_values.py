"""Valid and invalid initial values, arguments and results of the built-in models."""

from dataclasses import replace
from typing import Any

import numpy as np
import pytest

import dscheck
from dscheck.traces.finding import TraceOutcome
from dscheck.traces.histories.models.catalogue import OBJECTS
from tests.support.fixtures.history_traces import check, history_trace, sequential_trace
from tests.support.fixtures.manual import ROOT
from tests.support.fixtures.tiered_cases import one_healthy

ACCEPTED, REJECTED, UNKNOWN = TraceOutcome.ACCEPTED, TraceOutcome.REJECTED, TraceOutcome.UNKNOWN


@pytest.mark.parametrize("held", [True, "somebody"])
def test_initially_held_ownerless_lock_can_be_released(held: Any) -> None:
    assert check(sequential_trace(("p", "release", None, None)), object_name="lock", initial=held).outcome is ACCEPTED
    assert check(sequential_trace(("p", "acquire", None, None)), object_name="lock", initial=held).outcome is REJECTED


def test_owned_lock_needs_a_named_holder() -> None:
    release = sequential_trace(("p", "release", None, None))
    assert check(release, object_name="owned-lock", initial="p").outcome is ACCEPTED
    assert check(release, object_name="owned-lock", initial="q").outcome is REJECTED
    found = check(release, object_name="owned-lock", initial=True)
    assert found.outcome is UNKNOWN
    assert "the name of its holder" in found.reason


@pytest.mark.parametrize(("put", "take"), [("enqueue", "dequeue"), ("push", "pop")])
def test_nil_cannot_be_inserted(put: str, take: str) -> None:
    found = check(sequential_trace(("p", put, None, None), ("p", put, 1, None), ("p", take, None, 1)))
    assert found.outcome is UNKNOWN
    assert "h.log:1: nil cannot be in a" in found.reason
    found = check(sequential_trace(("p", put, 1, False), ("p", take, None, None)))
    assert found.outcome is UNKNOWN
    assert "never refuses it" in found.reason


@pytest.mark.parametrize("seen", [1, "a"])
def test_a_set_is_read_as_a_list(seen: Any) -> None:
    found = check(sequential_trace(("p", "add", seen, None), ("p", "read", None, seen)), object_name="set")
    assert found.outcome is UNKNOWN
    assert "a set is read as a list" in found.reason
    assert found.reason.startswith("h.log:4: ")


@pytest.mark.second_tier
@pytest.mark.parametrize("nothing", [None, [], ""])
def test_empty_transactional_register_may_be_read_as_an_empty_list(nothing: Any) -> None:
    calls = [
        ("p", "txn", [["r", "x", None]], [["r", "x", nothing]]),
        ("p", "txn", [["append", "x", 1]], [["append", "x", 1]]),
        ("p", "txn", [["r", "x", None]], [["r", "x", [1]]]),
    ]
    assert check(sequential_trace(*calls)).outcome is ACCEPTED
    assert check(sequential_trace(*calls), initial={"x": []}).outcome is ACCEPTED
    assert check(sequential_trace(*calls, calls[0])).outcome is REJECTED


@pytest.mark.second_tier
@pytest.mark.parametrize(("put", "take", "later"), [("enqueue", "dequeue", [2, 1]), ("push", "pop", [1, 2])])
def test_removed_value_may_be_inserted_again(put: str, take: str, later: list[int]) -> None:
    calls = [("p", put, 1, None), ("p", take, None, 1), *(("p", put, value, None) for value in later)]
    assert check(sequential_trace(*calls), shortcuts=False).outcome is ACCEPTED


@pytest.mark.second_tier
@pytest.mark.parametrize("crashed", [("write", "cas"), ("cas", "write")])
@pytest.mark.parametrize("between", [2, 0])
def test_choice_between_pending_operations_can_affect_later_results(crashed: tuple[str, str], between: int) -> None:
    """Both change 0 to 1. The one that can do so again after the write in between must be kept for later."""
    arguments = {"write": 1, "cas": [0, 1]}
    lines = [(f"p{number}", "invoke", function, arguments[function]) for number, function in enumerate(crashed)]
    for function, value in (("read", 1), ("write", between), ("read", 1)):
        given = value if function == "write" else None
        lines += [("q", "invoke", function, given), ("q", "ok", function, value)]
    assert check(history_trace(*lines, initial={"value": 0}), shortcuts=False).outcome is ACCEPTED


def test_the_manual_lists_every_model() -> None:
    page = (ROOT / "docs" / "programs" / "histories.md").read_text("utf-8")
    assert not [model.name for model in OBJECTS if f"`{model.name}`" not in page]


@pytest.mark.parametrize("model", ["lock", "owned-lock"])
@pytest.mark.parametrize(
    ("values", "outcome"), [("AB", "unknown"), ("AABA", "unknown"), ("ABBA", "unknown"), ("AABB", "accepted")]
)
def test_release_of_another_value_than_was_acquired_is_unknown(model, values, outcome):
    calls = [("p", ("acquire", "release")[turn % 2], value, None) for turn, value in enumerate(values)]
    [result] = dscheck.verify(sequential_trace(*calls), checks="linearizability", model=model).traces
    assert result.outcome.value == outcome
    assert "`key`" in result.findings[0].reason


@pytest.mark.second_tier
@pytest.mark.parametrize("empty", [None, "", []])
def test_deleted_key_with_an_initial_value_reads_as_any_empty_value(empty):
    trace = sequential_trace(("p", "delete", None, None), ("p", "get", None, empty))
    assert check(trace, object_name="kv", initial=1).outcome is ACCEPTED


@pytest.mark.second_tier
def test_appended_empty_string_leaves_a_key_unwritten():
    steps = [["append", "s", ""], ["w", "x", 1], ["r", "x", 1], ["r", "s", ""]]
    assert dscheck.verify(sequential_trace(("p", "txn", steps, steps)), checks="linearizability").exit_code() == 0


@pytest.mark.parametrize(
    ("last", "outcome"), [(("p", "get", None, []), REJECTED), (("p", "cas", ["a", "b"], True), ACCEPTED)]
)
def test_key_that_is_read_only_as_an_empty_list_is_a_list_unless_it_is_compared_with_a_string(last, outcome):
    appended = "a" if outcome is ACCEPTED else ""
    assert check(sequential_trace(("p", "get", None, []), ("p", "append", appended, None), last)).outcome is outcome


@pytest.mark.parametrize(("function", "outcome"), [("append", "accepted"), ("w", "rejected")])
def test_failed_append_shows_that_an_empty_list_may_be_read_as_null(function, outcome):
    steps = [[function, "x", 1]], [["r", "x", None]]
    lines = [
        ("a", kind, "txn", one) for one, end in zip(steps, ("fail", "ok"), strict=True) for kind in ("invoke", end)
    ]
    assert check(history_trace(*lines), initial={"x": []}).outcome == outcome


@pytest.mark.parametrize(
    ("failed", "calls", "initial", "outcome"),
    one_healthy(
        [
            ("add", [("read", None, 0)], None, ACCEPTED),
            ("add", [("read", None, [2, 1])], [1, 2], ACCEPTED),
            ("add", [("read", None, None)], 5, REJECTED),
            ("inc", [("read", None, "")], None, UNKNOWN),
            ("inc", [("add", 1, None), ("read", None, [1])], None, UNKNOWN),
            ("remove", [("add", 1, None), ("read", None, 1)], None, UNKNOWN),
            ("audit", [("add", 1, None), ("read", None, 1)], None, ACCEPTED),
            ("write", [("read", None, 0)], None, REJECTED),
        ]
    ),
)
def test_failed_update_reveals_a_counter_or_a_set(failed, calls, initial, outcome):
    lines = [("p", "invoke", failed, 3), ("p", "fail", failed, 3)]
    for function, argument, result in calls:
        lines += [("p", "invoke", function, argument), ("p", "ok", function, result)]
    assert check(history_trace(*lines), initial=initial).outcome is outcome


@pytest.mark.parametrize("in_transactions", [False, True])
def test_later_write_of_the_same_list_does_not_excuse_an_append_to_a_scalar(in_transactions):
    def outcome(*steps):
        calls = [
            ("txn", *[[[name, "x", value]]] * 2) if in_transactions else (name, value, value) for name, value in steps
        ]
        return dscheck.verify(sequential_trace(*(("p", *call) for call in calls))).outcome

    assert outcome(("w", 5), ("append", 1), ("r", [5, 1]), ("w", [5, 1])) == "unknown"
    assert outcome(("w", 5), ("w", [5, 1]), ("r", [5, 1]), ("append", 2)) == "accepted"


@pytest.mark.parametrize(("put", "take"), [("enqueue", "dequeue"), ("push", "pop")])
def test_initial_value_of_a_queue_or_a_stack_has_an_order(put, take):
    found = check(sequential_trace(("p", take, None, 1), ("p", put, 3, None)), initial={1, 2})
    assert found.outcome is UNKNOWN
    assert "expected a list" in found.reason


def test_only_ids_that_end_in_a_number_are_reserved():
    def outcome(lines, ids):
        trace = history_trace(*lines)
        events = [replace(event, op=f"p#{name}") for event, name in zip(trace.events, ids, strict=True)]
        return check(replace(trace, events=events), initial=1).outcome

    invoke, ok = ("p", "invoke", "read", None), ("p", "ok", "read", 1)
    assert outcome([invoke, ok], "xy") is UNKNOWN
    assert outcome([invoke, invoke, ok, ok], "xyxy") is ACCEPTED


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("one", "other", "outcome"),
    [
        (r"\ud83d\ude00", "\U0001f600", "rejected"),
        (r"\ud83d", "\U0001f600", "accepted"),
        (r"\101", "A", "rejected"),
        (r"\101", "101", "accepted"),
        (r"\x41", "x41", "accepted"),
    ],
)
def test_edn_strings_are_compared_by_their_characters(tmp_path, one, other, outcome):
    lines = [
        f'{{:process 0 :type :{kind} :f :generate :value "{text}"}}\n'
        for text in (one, other)
        for kind in ("invoke", "ok")
    ]
    (path := tmp_path / "history.edn").write_text("".join(lines), encoding="utf-8")
    assert dscheck.verify(path).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize("workload", [None, "set"])
@pytest.mark.parametrize("name", ["partition", "group", "lock"])
@pytest.mark.parametrize("other", ["x", "y"])
def test_an_acceptance_names_a_field_that_may_distinguish_objects(name: str, other: str, workload: str | None) -> None:
    events = [
        {"node": "a", "kind": "invoke", "f": "add", "value": 1, name: "x"},
        {"node": "a", "kind": "ok", "f": "add"},
        {"node": "a", "kind": "invoke", "f": "read", name: other},
        {"node": "a", "kind": "ok", "f": "read", "value": [1]},
    ]
    report = dscheck.verify(events, workload=workload, checks=["workload" if workload else "linearizability"])
    assert report.outcome == "accepted"
    assert (f"differ in `{name}`" in str(report)) == (other != "x")


@pytest.mark.parametrize(
    ("updates", "expected", "succeeded", "outcome"),
    one_healthy(
        [
            ([("append", "a"), ("r", "a"), ("append", 1)], ["a", 1], True, "unknown"),
            ([("w", "a"), ("append", "b"), ("r", "ab"), ("append", 1)], ["ab", 1], True, "unknown"),
            ([("w", 5), ("append", "a")], "5a", False, "unknown"),
            ([("w", 5), ("append", 1)], 51, False, "unknown"),
            ([("w", "a"), ("append", 1)], "a1", False, "unknown"),
            ([("append", "a"), ("append", 1), ("append", "b")], "a1b", False, "unknown"),
            ([("append", "a"), ("append", 1)], ["a", 1], True, "accepted"),
            ([("w", 5), ("w", "a"), ("append", "b"), ("append", "c")], "ab", False, "accepted"),
            ([("w", 5), ("w", "a"), ("append", "b")], 5, False, "accepted"),
            ([("append", 1), ("append", 2)], "12", False, "accepted"),
        ]
    ),
)
def test_no_comparison_rests_on_an_append_to_a_scalar(updates, expected, succeeded, outcome):
    calls = [("p", name, value, value) for name, value in updates]
    assert dscheck.verify(sequential_trace(*calls, ("p", "cas", [expected, None], succeeded))).outcome == outcome


@pytest.mark.parametrize(("count", "outcome"), [(0, REJECTED), (256, ACCEPTED)])
def test_counter_does_not_wrap_like_the_type_of_its_initial_value(count, outcome):
    trace = sequential_trace(("p", "add", 1, None), ("p", "read", None, count))
    assert check(trace, initial=np.uint8(255)).outcome is outcome
