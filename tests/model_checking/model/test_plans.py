"""Expansion of check declarations into plans."""

import pytest

from dscheck.base.diagnostics import SpecError
from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.language.inputs import overrides_of
from dscheck.model_checking.model.plans import plans_of


def plans(settings, overrides=()):
    text = "protocol P\nconst K = 1\nconst M = 1\nprocess A:\n    var x: bool = K > M\n"
    checked = read_spec(SourceFile("spec", f"{text}check c: {settings} expect holds\n"))
    return plans_of(checked, overrides_of(dict(overrides)))


@pytest.mark.second_tier
@pytest.mark.parametrize("sweep", ["K in 1..1000000000", "K in 1..500, M in 1..500"])
def test_a_huge_sweep_is_refused(sweep):
    with pytest.raises(SpecError) as refusal:
        plans(sweep)
    assert "limit of 10,000 checks" in refusal.value.diagnostics[0].message


@pytest.mark.second_tier
def test_a_check_overrides_the_command_line_under_either_spelling_of_a_key():
    (plan,) = plans("faults.crash.A = 1", {"faults.crash": "0"})
    assert plan.configuration.crash == {"A": 1}


def test_a_sweep_over_a_set_has_one_member_for_each_value() -> None:
    text = (
        "protocol P\nconst N = 1\nconst F = 1\nprocess Node[N]:\n    var x: 0..F = 0\n"
        "check c: network.order in {fifo, unordered}, N in {F + 1, 2, 2 * F + 1} expect holds\n"
    )
    plans = plans_of(read_spec(SourceFile("p.dsc", text)), {})
    assert [(plan.configuration.order, plan.configuration.constants["N"]) for plan in plans] == [
        ("fifo", 2), ("fifo", 3), ("unordered", 2), ("unordered", 3),
    ]  # fmt: skip
    assert plans[1].name == "c[network.order=fifo,N=3]"
