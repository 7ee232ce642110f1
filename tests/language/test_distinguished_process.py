"""Tests that `one p in Node` picks an arbitrary process for a whole run."""

import pytest

from dscheck.base.diagnostics import SpecError
from dscheck.model_checking.engines.strategy import explore_system
from tests.support.oracles.unreduced_search import compared, systems

NAMED = """protocol Named
shared var turn: Node = first
one first in Node
one second in Node
process Node[3]:
    var one: bool = self == first
    action take when self == second:
        one = true, turn = self
final: true
invariant named: forall p in Node: p.one implies p == first or p == second
reachable same: first == second and turn == first
"""


def test_every_choice_is_explored_up_to_symmetry():
    whole, less = compared(systems(NAMED)[0], "symmetry")
    assert (whole.statistics.states, less.statistics.states) == (3 + 6 * 2, 1 + 2)
    assert (less.violations, list(less.witnesses)) == ({}, ["same"])


def test_distinguished_process_may_be_byzantine():
    (system,) = systems("""protocol General
one general in Node
message Order kept
process Node[3]:
    action command when self == general:
        send Order to others
    on Order:
        pass
faults:
    byzantine up to 1 of Node
invariant loyal: honest(general)
""")
    assert "loyal" in explore_system(system).violations


@pytest.mark.parametrize(
    ("right", "wrong", "code"),
    [
        ("turn = self", "first = self", "DS0315"),
        ("Node[3]", "Node[first]", "DS0217"),
        ("d in Node", "d in No", "DS0204"),
    ],
)
def test_errors(right, wrong, code):
    with pytest.raises(SpecError) as refused:
        systems(NAMED.replace(right, wrong))
    assert [diagnostic.code for diagnostic in refused.value.diagnostics] == [code]
