"""The command that an unfinished search suggests checks fewer processes, with the same verdict."""

import shlex

import pytest

from dscheck.base.options import CheckOptions
from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.model.run_settings import plan_of
from dscheck.pipeline import check_text
from dscheck.verdicts.unfinished.smaller_instance import smaller_instance

SPEC = """protocol Majority
const F = 2
const N = {n}
const QUORUM = {quorum}
message Vote(v: bool) kept
process Node[{size}]:
    var voted: bool = false
    var decided: bool? = none
    action vote(v in bool) when not voted:
        voted = true
        send Vote(v) to Node
    on {threshold} Vote(v) when decided == none:
        decided = v
faults:
    {faults} of Node
invariant agreement: len({{p.decided for p in honest(Node) if p.decided != none}}) <= 1
final: true
check big: {settings} expect holds
"""
PLAIN = {
    "threshold": "QUORUM",
    "n": "5",
    "quorum": "N / 2 + 1",
    "size": "N",
    "faults": "byzantine up to 0",
    "settings": "",
}
BYZANTINE = {"n": "7", "quorum": "N - F", "faults": "byzantine up to F"}


def suggestion(parts, constants=None):
    checked = read_spec(SourceFile("my spec.dsc", SPEC.format(**PLAIN | parts)))
    options = CheckOptions(constants=constants or {})
    return checked, smaller_instance(checked, plan_of(checked, "big", options.constants), options)


def options_of(command):
    words = shlex.split(command)
    assert words[:4] == ["dscheck", "check", "my spec.dsc", "--check"]
    return CheckOptions(checks=(words[4],), constants=dict(word.split("=") for word in words[6::2]))


@pytest.mark.parametrize(
    ("parts", "constants", "expected"),
    [
        ({}, {}, {"N": "3"}),
        ({}, {"N": "50", "network.loss": "1"}, {"N": "3", "network.loss": "1"}),
        ({"settings": "N = 6, network.loss = 1"}, {}, {"N": "3", "network.loss": "1"}),
        ({"settings": "N = 2"}, {"big.N": "6"}, {"N": "3"}),
        ({"settings": "N in 5..6"}, {}, {"N": "3"}),
        ({"n": "2 * F + 1"}, {}, {"N": "3", "F": "1"}),
        ({"n": "6 in 4..9"}, {}, {"N": "4"}),
        ({"size": "N + 1"}, {}, {"N": "2"}),
        ({"faults": "crash up to F"}, {}, {"N": "3", "F": "1"}),
        ({"faults": "crash up to 2"}, {}, {"N": "3", "faults.crash.Node": "1"}),
        ({"faults": "crash up to N - 1"}, {}, {"N": "3", "faults.crash.Node": "2"}),
        ({"settings": "N = 7, faults.byzantine = 2"}, {}, {"N": "4", "faults.byzantine.Node": "1"}),
        ({"quorum": "3"}, {}, {"N": "3", "QUORUM": "2"}),
        ({"quorum": "N - F"}, {}, {"N": "3", "QUORUM": "2"}),
        ({"quorum": "N / 2 if F == 2 else N"}, {}, {"N": "3", "F": "2"}),
        (BYZANTINE, {}, {"N": "4", "F": "1"}),
    ],
)
def test_the_command_has_the_smaller_settings(parts, constants, expected):
    checked, smaller = suggestion(parts, constants)
    options = options_of(smaller.step)
    assert expected.items() <= plan_of(checked, options.checks[0], options.constants).configuration.shown().items()
    assert "adapt" not in smaller.note


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("parts", "outcome"),
    [
        ({"settings": "N = 7"}, "holds"),
        ({"settings": "N = 7", "quorum": "N / 2"}, "violated"),
        ({"quorum": "3"}, "holds"),
        ({"quorum": "2"}, "violated"),
        ({"n": "6", "quorum": "3"}, "violated"),
        (BYZANTINE | {"quorum": "5"}, "holds"),
        (BYZANTINE | {"quorum": "4"}, "violated"),
        (BYZANTINE, "holds"),
        (BYZANTINE | {"quorum": "N - F - 1"}, "violated"),
        (BYZANTINE | {"settings": "F = 3"}, "violated"),
    ],
)
def test_the_smaller_instance_keeps_the_verdict(parts, outcome):
    checked, smaller = suggestion(parts)
    (check,) = check_text(checked.source.text, options_of(smaller.step)).checks
    assert check.outcome == outcome


@pytest.mark.parametrize("parts", [{"n": "3"}, BYZANTINE | {"n": "4"}, {"n": "5 in 5..9"}])
def test_the_smallest_instance_gets_no_suggestion(parts):
    assert suggestion(parts)[1] is None


def test_a_literal_size_names_its_line():
    assert "`Node[3]` in line 6" in suggestion({"size": "5"})[1].step


def test_a_threshold_that_does_not_shrink_is_named():
    assert "line 12" in suggestion({"threshold": "3"})[1].note


@pytest.mark.second_tier
def test_a_setting_for_one_check_changes_no_other():
    text = SPEC.format(**PLAIN | {"settings": "N = 7"}) + "check other: expect holds\n"
    report = check_text(text, CheckOptions(constants={"big.N": "2", "N": "1"}))
    assert [check.settings["N"] for check in report.checks] == ["2", "1"]
    for invalid in ({"big.M": "2"}, {"huge.N": "2"}, {"big.N": "true"}):
        assert check_text(text, CheckOptions(constants=invalid)).exit_code() == 2


@pytest.mark.parametrize(
    ("name", "settings", "given", "expected"),
    [
        ("big", "", {"big.network.loss": "1"}, {"network.loss": "1"}),
        ("big", "faults.byzantine.Node = 2", {"big.faults.byzantine": "1"}, {"faults.byzantine.Node": "1"}),
        ("big", "faults.byzantine = 2", {"big.faults.byzantine.Node": "1"}, {"faults.byzantine.Node": "1"}),
        ("big", "network.capacity = 1 block", {"big.network.capacity": "2 drop"}, {"network.full": "drop"}),
        ("network", "N = 4", {"network.loss": "1", "network.N": "2"}, {"network.loss": "1", "N": "2"}),
    ],
)
def test_any_setting_can_be_addressed_to_a_check(name, settings, given, expected):
    text = SPEC.format(**PLAIN | {"settings": settings}).replace("big", name)
    plan = plan_of(read_spec(SourceFile("spec.dsc", text)), name, given)
    assert expected.items() <= plan.configuration.shown().items()


@pytest.mark.second_tier
def test_a_setting_for_one_check_is_never_dropped_silently():
    text = SPEC.format(**PLAIN | {"n": "1", "settings": "clock.drift = 0"}) + "check other: expect holds\n"
    for key, check in (("big.N", "other"), ("big.clock.drift.Node", "big")):
        (file,) = check_text(text, CheckOptions(checks=(check,), constants={key: "0"})).files
        assert any(key in diagnostic.message for diagnostic in file.diagnostics)
