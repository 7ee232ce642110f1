"""Quick violated checks of shipped specs, which would notice a false pass.

`test_specs.py` runs every check, but reads all specs to list them, which is too slow for the default suite.
"""

import pytest

from tests.support.fixtures.spec_counts import row, rows, run_check

CHECKS = [
    ("atomic_commit", "hasty"),
    ("avalanche", "held_back"),
    ("bank_account", "unchecked"),
    ("byzantine_generals", "three"),
    ("causal_broadcast", "overtaken"),
    ("consensus", "twice"),
    ("happens_before", "two"),
    ("heartbeat", "sooner"),
    ("hybrid_clocks", "naive"),
    ("lost_update", "locked_crash"),
    ("paxos", "keeps_to_its_own"),
    ("peterson", "stays"),
    ("read_write_register", "forgetful"),
    ("ricart_agrawala", "crash"),
    ("selfish_mining", "forks"),
    ("token_ring", "two_less"),
]


@pytest.mark.parametrize(("name", "check"), CHECKS)
def test_violation_is_found_with_the_recorded_counts(name: str, check: str) -> None:
    result = run_check(name, check)
    assert result.met, result.reason
    assert result.counterexamples
    assert row(result) == rows(name)[check]
