"""The effect of settings on constants and checks."""

import pytest

from dscheck.base.diagnostics import SpecError
from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.language.inputs import overrides_of
from dscheck.model_checking.model.plans import plans_of

SPEC = """protocol P
const FIRST = N
const N = 2 in 1..9
const LATER = N + 1
const LATEST = LATER * 2
process A:
    var x: 0..1 = 0
    action go when x == 0 and FIRST + LATEST > 0:
        x = 1
final: true
"""


def plans(checks, settings=(), **options):
    return plans_of(read_spec(SourceFile("spec", SPEC + checks)), overrides_of(dict(settings)), **options)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("settings", "first"),
    [
        ("N = 3", [3]),
        ("FIRST = LATER", [3]),
        ("FIRST = LATEST + N", [8]),
        ("N = 3, FIRST = LATEST", [8]),
        ("LATER = FIRST, FIRST = 5", [5]),
        ("FIRST in N..LATER", [2, 3]),
        ("N in 1..2, FIRST in N..LATER", [1, 2, 2, 3]),
    ],
)
def test_settings_override_constants_of_any_scope(settings, first):
    assert [plan.configuration.constants["FIRST"] for plan in plans(f"check a: {settings} expect holds\n")] == first


@pytest.mark.parametrize("settings", ["N = LATER", "LATER = FIRST, FIRST = LATER", "N = N + 1", "N = 10", "N = true"])
def test_settings_without_a_value(settings):
    with pytest.raises(SpecError):
        plans(f"check a: {settings} expect holds\n")


def test_only_selected_checks_are_configured():
    checks = "check a: expect holds\ncheck b: N = FIRST - 1, FIRST = LIMIT expect holds\n"
    spec = checks.replace("LIMIT", "1")
    with pytest.raises(SpecError):
        plans(spec)
    (plan,) = plans(spec, {"N": "4"}, wanted=lambda name: name == "a")
    assert plan.configuration.constants["N"] == 4


@pytest.mark.parametrize(
    ("settings", "is_checked"),
    [("", True), ("deadlock = true", True), ("deadlock = false", False), ("deadlock = false, only = {}", False)],
)
def test_deadlock_check_can_be_disabled(settings, is_checked):
    (plan,) = plans(f"check a: {settings} expect holds\n")
    assert plan.configuration.deadlock is is_checked


def test_a_constant_may_be_called_deadlock():
    text = SPEC.replace("const N = 2 in 1..9", "const deadlock = 2\nconst N = deadlock")
    (plan,) = plans_of(read_spec(SourceFile("spec", text + "check a: deadlock = 3 expect deadlock\n")), {})
    assert plan.configuration.deadlock
    assert plan.configuration.constants["N"] == 3


@pytest.mark.parametrize("value", ["fast", "SPEED", "green", "1"])
def test_an_enum_constant_takes_only_members_of_its_own_enum(value):
    enums = "enum Colour = red | blue\nenum Speed = slow | fast\nconst COLOUR = red\nconst SPEED = slow\n"
    (plan,) = plans(enums, {"COLOUR": "blue"})
    assert plan.configuration.constants["COLOUR"].name == "blue"
    with pytest.raises(SpecError):
        plans(enums, {"COLOUR": value})


@pytest.mark.parametrize("setting", ["deadlock = false", "only = {}"])
def test_a_check_inherits_no_setting_of_a_scenario_that_skips_properties(setting):
    text = "invariant low: A.x == 0\nscenario s: N = 3{}\n    A go\ncheck c: from s expect holds\n"
    (inheriting,) = plans(text.format(f", {setting}"))
    (plain,) = plans(text.format(""))
    assert inheriting.configuration.constants["N"] == 3
    assert inheriting.configuration == plain.configuration
