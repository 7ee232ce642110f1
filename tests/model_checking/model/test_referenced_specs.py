"""A spec that `refines` or `linearizable` refers to is used as written, or refused."""

import pytest

from dscheck.base.diagnostics import SpecError
from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.model.run_settings import system_of
from tests.support.fixtures.small_specs import block, process, spec

VARIABLE = "var x = false"
ABSTRACT = process("B", VARIABLE)
CONCRETE = process("A", VARIABLE)
REFINES = block('refines r "other.dsc"', "B.x = A.x")
PAIR = process("A[2]", VARIABLE, "action go: x = true")
REFINES_EACH = block('refines r "other.dsc"', "A[a].x = a.x")
LINEARIZABLE = 'linearizable r: "other.dsc"'
CLIENT = process("A", block("action go", "invoke put(1)", "respond put"))

# The declarations of the referenced spec, those of the referring one, and a part of the message.
REFUSALS = {
    "messages": (["message M", ABSTRACT], [CONCRETE, REFINES], "cannot be used here"),
    "faults": ([ABSTRACT, "faults:\n    crash up to 1"], [CONCRETE, REFINES], "cannot be used here"),
    "timers": ([process("B", VARIABLE, "timer t", "on timeout t: pass")], [CONCRETE, REFINES], "cannot be used here"),
    "no variables": ([process("B", "action go: pass")], [CONCRETE, REFINES], "no variables"),
    "object with several processes": (
        [process("B[2]", VARIABLE, "action put(v in 0..1): pass")],
        [CLIENT, LINEARIZABLE],
        "one process",
    ),
    "variable mapped twice": ([ABSTRACT], [CONCRETE, f"{REFINES}\n    B.x = false"], "mapped twice"),
    "other size": ([process("A[3]", VARIABLE)], [PAIR, REFINES_EACH], "has 2 members"),
    "setting out of range": (
        ["const N = 1 in 1..2", ABSTRACT],
        [CONCRETE, REFINES.replace('dsc"', 'dsc" with N = 3')],
        "outside its range",
    ),
    "physical clock": ([ABSTRACT], [process("A", "clock physical offset 1", VARIABLE), REFINES], "cannot be checked"),
}


def lowered(folder, referenced, referring):
    (folder / "other.dsc").write_text(spec(*referenced))
    (folder / "main.dsc").write_text(spec(*referring))
    return system_of(read_spec(SourceFile.read(folder / "main.dsc")), None, {})[1]


@pytest.mark.parametrize("name", REFUSALS)
def test_a_spec_that_cannot_be_embedded_is_refused(name, tmp_path):
    referenced, referring, message = REFUSALS[name]
    with pytest.raises(SpecError, match=message):
        lowered(tmp_path, referenced, referring)


@pytest.mark.parametrize(
    "referenced",
    [process("A[2] ordered", VARIABLE), process("A[2]", VARIABLE, "on start: x = false")],
    ids=["ordered", "start hook"],
)
def test_symmetry_needs_both_specs_to_be_symmetric(referenced, tmp_path):
    assert not lowered(tmp_path, [referenced], [PAIR, REFINES_EACH]).symmetric


def test_an_object_takes_only_the_step_with_the_invoked_arguments(tmp_path):
    cell = process("B", "var n: 0..1 = 0", "action put(v in 0..1): n = v", "action get(result in {n}): pass")
    calls = "invoke put(1)", "respond put", "invoke get", "respond get with 0"
    client = process("A", VARIABLE, block("action go when not x", "x = true", *calls))
    system = lowered(tmp_path, [cell], [client, LINEARIZABLE])
    assert explore_system(system, "definition", reduce="none").violations.keys() == {"r"}
