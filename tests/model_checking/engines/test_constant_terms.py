"""An unrolled `count` or `sum` keeps a constant first term."""

import pytest

import dscheck

SPEC = """protocol Counting
process Node[2] ordered:
    var ready: bool = false
    action prepare: ready = true
invariant few: {} < 2
check both: expect violates few in 1 step
"""


@pytest.mark.parametrize("engine", ["definition", "reference", "auto"])
@pytest.mark.parametrize(
    "total", ["count(p in Node if p == 0 or p.ready)", "sum(1 for p in Node if p == 0 or p.ready)"]
)
def test_the_first_term_counts(total, engine):
    assert dscheck.check_text(SPEC.format(total), engine=engine).ok
