"""An initial value from Python must equal the same value in the history, wherever that was recorded."""

from decimal import Decimal
from uuid import UUID

import pytest

import dscheck


def membership_test(element, result, path):
    recorder = dscheck.TraceRecorder(stream_to=path)
    with recorder, recorder.call(0, "contains", element) as call:
        call.ok(result)
    return recorder


@pytest.mark.parametrize("element", [UUID(int=5), b"a", Decimal("1.5"), float("inf"), (1, float("nan"))])
@pytest.mark.parametrize(("result", "outcome"), [(False, "rejected"), (True, "accepted")])
def test_an_initial_value_equals_its_text_in_a_file(tmp_path, element, result, outcome):
    recorder = membership_test(element, result, tmp_path / "history.jsonl")
    assert dscheck.verify(recorder, initial=[element]).outcome == outcome


def test_an_initial_value_that_equals_no_copy_is_unknown():
    element = object()
    assert dscheck.verify(membership_test(element, False, None), initial=[element]).outcome == "unknown"


class Members:
    def __init__(self, elements):
        self.elements = elements

    def contains(self, element):
        return element in self.elements


@pytest.mark.parametrize(("recorded", "initial"), [(UUID(int=5), UUID(int=5)), (2, Decimal(2))])
def test_a_model_class_receives_an_initial_value_that_equals_the_arguments(tmp_path, recorded, initial):
    recorder = membership_test(recorded, False, tmp_path / "history.jsonl")
    assert dscheck.verify(recorder, model=Members, initial=[initial]).outcome == "rejected"


@pytest.mark.parametrize("model", [None, Members])
@pytest.mark.parametrize(("recorded", "initial"), [(bytearray(b"a"),) * 2, (float("inf"),) * 2, (2, Decimal(2))])
def test_an_initial_value_equals_what_a_file_has_without_a_tag(tmp_path, recorded, initial, model):
    recorder = membership_test(recorded, False, tmp_path / "history.jsonl")
    assert dscheck.verify(recorder, model=model, initial=[initial]).outcome == "rejected"
