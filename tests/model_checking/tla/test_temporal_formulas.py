"""The export of general temporal formulas."""

import pytest

from dscheck.model_checking.tla.export import export_check
from tests.support.oracles.temporal_tlc import FORMULAS, compare, protocol
from tests.support.oracles.tlc import needs_tlc, plan_of


def test_a_formula_with_until_is_listed_as_not_exported():
    system = "protocol P\nshared var a: bool = false\nprocess C:\n    fair action go: a = true\n"
    export = export_check(*plan_of(system + "progress f: always (true until a)\nprogress g: a ~> always a\n"))
    assert [omission.text for omission in export.omissions] == ["`progress f`, whose `until` TLA+ cannot express"]
    assert [prop.name for prop in export.properties if prop.kind == "liveness"] == ["g"]


@needs_tlc
@pytest.mark.slow
@pytest.mark.parametrize("seed", [2, 6, 25])
def test_tlc_agrees_on_random_formulas(seed, tmp_path):
    assert compare(protocol(seed), tmp_path).total() > FORMULAS / 2
