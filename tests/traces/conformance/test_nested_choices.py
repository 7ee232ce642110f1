"""Every engine labels a step with its nested choices in the order in which they are made."""

import json

import pytest

import dscheck
from dscheck.engines.generated.stepper import GeneratedStepper
from dscheck.semantics.step import initial_states
from dscheck.traces.conformance.steps import Steps
from dscheck.traces.finding import TraceOutcome
from tests.support.recorded import systems_of

SPEC = """protocol Digits
process Node:
    var x: 0..22 = 0
    action go when x == 0:
        choose tens in 1..2:
            choose ones in 1..2:
                x = 10 * tens + ones
invariant other: Node.x != 21
final: true
"""


class Digits:
    x = 0

    def go(self, process, tens, ones):
        self.x = 10 * tens + ones

    def observe(self):
        return {"Node.x": self.x}


@pytest.fixture
def spec(tmp_path):
    (tmp_path / "digits.dsc").write_text(SPEC)
    return tmp_path / "digits.dsc"


def test_bindings_agree_with_the_reference_semantics():
    (system,) = systems_of(SPEC)
    (state,), _ = initial_states(system)
    reference, generated = (Steps(system, engine).of(("Node", 0), state) for engine in (None, GeneratedStepper))
    assert [step.bindings for step in generated] == [step.bindings for step in reference]


@pytest.mark.parametrize(("arguments", "outcome"), [([1, 2], TraceOutcome.ACCEPTED), ([2, 1], TraceOutcome.REJECTED)])
def test_positional_arguments_match_the_outer_choice_first(arguments, outcome, spec, tmp_path):
    event = {"node": "Node", "action": "go", "args": arguments, "vars": {"x": 12}}
    trace = tmp_path / "run.jsonl"
    trace.write_text(json.dumps({"format": "dscheck-trace/1", "order": "total"}) + "\n" + json.dumps(event) + "\n")
    assert dscheck.verify(trace, spec, "conformance").outcome is outcome


@pytest.mark.parametrize("choices", ["tens = 1, ones = 2", "ones = 2, tens = 1"])
def test_drive_accepts_the_choices_of_a_label_in_either_order(choices, spec):
    digits = Digits()
    dscheck.drive(digits, spec, [f"Node go ({choices})"])
    assert digits.x == 12


def test_drive_reproduces_a_counterexample_with_nested_choices(spec):
    with pytest.raises(dscheck.PropertyBroken):
        dscheck.drive(Digits(), spec, dscheck.assert_violates(spec, "other", engine="reference"))
