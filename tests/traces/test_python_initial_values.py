"""An initial value from Python must equal the same value in the history, wherever that was recorded."""

from collections import deque
from datetime import date
from decimal import Decimal
from enum import Enum
from uuid import UUID

import pytest

import dscheck
from tests.support.fixtures.tiered_cases import one_healthy


def membership_test(element, result, path):
    recorder = dscheck.TraceRecorder(stream_to=path)
    with recorder, recorder.call(0, "contains", element) as call:
        call.ok(result)
    return recorder


@pytest.mark.second_tier
@pytest.mark.parametrize("element", [UUID(int=5), b"a", Decimal("1.5"), float("inf"), (1, float("nan"))])
@pytest.mark.parametrize(("result", "outcome"), [(False, "rejected"), (True, "accepted")])
def test_an_initial_value_equals_its_text_in_a_file(tmp_path, element, result, outcome):
    recorder = membership_test(element, result, tmp_path / "history.jsonl")
    assert dscheck.verify(recorder, initial=[element]).outcome == outcome


class Job:
    pass


def test_an_initial_value_that_equals_no_copy_is_unknown():
    element = Job()
    assert dscheck.verify(membership_test(element, False, None), initial=[element]).outcome == "unknown"


class Members:
    def __init__(self, elements):
        self.elements = elements

    def contains(self, element):
        return element in self.elements


@pytest.mark.second_tier
@pytest.mark.parametrize(("recorded", "initial"), [(UUID(int=5), UUID(int=5)), (2, Decimal(2))])
def test_a_model_class_receives_an_initial_value_that_equals_the_arguments(tmp_path, recorded, initial):
    recorder = membership_test(recorded, False, tmp_path / "history.jsonl")
    assert dscheck.verify(recorder, model=Members, initial=[initial]).outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize("model", [None, Members])
@pytest.mark.parametrize(("recorded", "initial"), [(bytearray(b"a"),) * 2, (float("inf"),) * 2, (2, Decimal(2))])
def test_an_initial_value_equals_what_a_file_has_without_a_tag(tmp_path, recorded, initial, model):
    recorder = membership_test(recorded, False, tmp_path / "history.jsonl")
    assert dscheck.verify(recorder, model=model, initial=[initial]).outcome == "rejected"


def judge(test):
    class Judge:
        def __init__(self, initial=None):
            self.initial = initial

        def contains(self, element):
            return test(self.initial, element)

    return Judge


@pytest.mark.parametrize("model", [None, Members])
@pytest.mark.parametrize("is_saved", [False, True])
def test_a_sentinel_keeps_its_identity(tmp_path, model, is_saved):
    element = object()
    recorder = membership_test(element, False, None)
    recorder.save(path := tmp_path / "history.jsonl")
    assert dscheck.verify(path if is_saved else recorder, model=model, initial=[element]).outcome == "rejected"


@pytest.mark.parametrize(
    ("initial", "element", "test", "outcome"),
    one_healthy(
        [
            (Decimal(100), Decimal(20), lambda limit, amount: amount <= limit, "unknown"),
            (Decimal(100), Decimal(20), lambda limit, amount: limit + amount == 120, "unknown"),
            (date(2020, 9, 1), date(2020, 10, 1), lambda first, day: day > first, "unknown"),
            (date(2020, 9, 1), date(2020, 8, 1), lambda first, day: day > first, "accepted"),
            (UUID(int=5), UUID(int=16), lambda first, other: not other or other < first, "accepted"),
            (None, {True}, lambda _, flags: True in flags, "rejected"),
        ]
    ),
)
def test_a_model_class_does_not_compute_with_the_text_of_an_object(tmp_path, initial, element, test, outcome):
    recorder = membership_test(element, False, tmp_path / "history.jsonl")
    assert dscheck.verify(recorder, model=judge(test), initial=initial).outcome == outcome


@pytest.mark.second_tier
def test_an_object_that_a_model_class_returns_matches_its_text(tmp_path):
    recorder = membership_test(1, Decimal(2), tmp_path / "history.jsonl")
    assert dscheck.verify(recorder, model=judge(lambda *_: Decimal(2))).outcome == "accepted"


Colour, Side = Enum("Colour", "R"), Enum("Side", "R")


def examples_in(report):
    assert report.outcome == "accepted"
    return [text.partition("Example: ")[2] for text in report.traces[0].assumptions if "Example: " in text]


@pytest.mark.parametrize("file", [None, "history.jsonl"])
@pytest.mark.parametrize(
    ("element", "examples"),
    [
        ([Colour.R], ["<Colour.R: 1>"]),
        ({"a": deque([1])}, ["deque([1])"]),
        (Job(), [f"<{__name__}.Job object>"]),
        (float("inf"), ["inf"]),
        ([(1, 2)], ["(1, 2)"]),
        ("0.12345678901234567890123", ["'0.12345678901234567890123'"]),
        ([1, 2.5, "a", None, {"b": {True}}], []),
    ],
)
def test_an_acceptance_names_a_value_that_a_model_class_got_in_another_form(tmp_path, file, element, examples):
    recorder = membership_test(element, False, file and tmp_path / file)
    assert examples_in(dscheck.verify(recorder, model=judge(lambda *_: False))) == examples


@pytest.mark.parametrize(
    ("element", "initial", "model", "example"),
    [
        (Side.R, [Colour.R], None, "<Side.R: 1>"),
        ("R", [Colour.R], None, "<Colour.R: 1>"),
        (Decimal(0), 0, judge(lambda _, amount: bool(amount)), "Decimal('0')"),
    ],
)
def test_an_acceptance_names_a_value_that_a_file_has_in_another_form(tmp_path, element, initial, model, example):
    recorder = membership_test(element, True, tmp_path / "history.jsonl")
    assert examples_in(dscheck.verify(recorder, model=model, initial=initial)) == [example]


def test_a_model_class_receives_each_of_two_equal_arguments():
    recorder = membership_test(1, True, None)
    with recorder.call(0, "contains", 1.0) as call:
        call.ok(True)
    assert dscheck.verify(recorder, model=judge(lambda _, number: 2**60 + number > 2**60)).outcome == "rejected"


class Ticket:
    def __init__(self, owner):
        self.owner, self.uses = owner, 0

    def __eq__(self, other):
        return isinstance(other, Ticket) and self.owner == other.owner

    def __hash__(self):
        return 0

    def is_reused(self):
        self.uses += 1
        return self.uses > 1


def records_of(element, *results):
    events = [({"kind": "invoke", "value": element}, {"kind": "ok", "value": result}) for result in results]
    return [{"node": "a", "f": "contains", **event} for pair in events for event in pair]


def test_a_model_class_cannot_change_a_recorded_argument():
    ticket = Ticket(1)
    dscheck.verify(records_of(ticket, False), model=judge(lambda _, given: given.is_reused()))
    assert ticket.uses == 0


def test_an_object_whose_equality_needs_an_identity_is_unknown():
    ticket = Ticket(Job())
    report = dscheck.verify(records_of(ticket, False), model=Members, initial=[ticket])
    assert report.outcome == "unknown"


@pytest.mark.second_tier
def test_the_mark_of_a_lossy_value_is_not_an_unread_field(tmp_path):
    (result,) = dscheck.verify(membership_test(Colour.R, False, tmp_path / "history.jsonl")).traces
    assert not result.notes
