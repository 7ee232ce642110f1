"""Tests that constant tables are evaluated once, without changing any result."""

import pytest

from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.model.analysis.traversal import parts_of
from dscheck.model_checking.model.expressions import Collected
from dscheck.model_checking.semantics.constant_tables import with_evaluated_tables
from tests.support.oracles.unreduced_search import systems

pytestmark = pytest.mark.second_tier

SPEC = """protocol Tables
enum Colour = red | green
const K = {x: {y: (x * y) % 7 for y in 0..9} for x in 0..9}
const DIAGONAL = [K[x][x] for x in 0..9]
const PAINT = {x: red if x % 7 == 6 else green for x in 0..39}
def multiples(n) = {x for x in 0..99 if x % n == 0}
process P:
    var a: 0..9 = 0
    action step when a < 9 and GUARD:
        a += 1
"""


@pytest.mark.parametrize(
    ("guard", "is_evaluated"),
    [
        ("K[a][2] != 3", True),
        ("K[a + 5][0] == 0", True),
        ("DIAGONAL[a] != 2", True),
        ("PAINT[a] == green", True),
        ("a + 1 not in multiples(2 + 3)", True),
        ("a < sum(x % 2 for x in 0..49) - 20", True),
        ("len(multiples(a + 1)) > 20", False),
        ("(a < 3 or a in {100 / x for x in 0..49})", False),
    ],
)
def test_an_evaluated_table_gives_the_same_result(guard, is_evaluated):
    (system,) = systems(SPEC.replace("GUARD", guard))
    evaluated = with_evaluated_tables(system)
    assert any(isinstance(part, Collected) for part in parts_of(evaluated.rules)) != is_evaluated
    expected, found = explore_system(system), explore_system(evaluated)
    assert (found.outcomes, found.statistics.states) == (expected.outcomes, expected.statistics.states)
