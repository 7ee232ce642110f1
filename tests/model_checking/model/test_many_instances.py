"""A liveness parameter may have as many values as `docs/reference/semantics.md` allows."""

import pytest

import dscheck
from dscheck.model_checking.model.analysis.traversal import operands
from dscheck.model_checking.model.expressions import Bound
from dscheck.model_checking.model.lowering.context import BOOL, conjunction, disjunction

SPEC = """protocol Cases
process Door:
    var level: 0..1 = 0
    fair action lift when level == 0:
        level = 1
progress p for k in 0..1023: Door.level == 0 ~> Door.level == 1 and k != {}
final: true
"""


@pytest.mark.second_tier
@pytest.mark.parametrize(("kind", "join"), [("and", conjunction), ("or", disjunction)])
def test_a_long_connective_keeps_its_order_and_can_be_traversed(kind, join):
    parts = [Bound(f"x{number}", BOOL) for number in range(5000)]
    assert operands(kind, join(*parts)) == parts


@pytest.mark.second_tier
@pytest.mark.parametrize(("stalled", "exit_code"), [(1024, 0), (1023, 1)])
def test_every_instance_is_checked(stalled, exit_code):
    assert dscheck.check_text(SPEC.format(stalled)).exit_code() == exit_code
