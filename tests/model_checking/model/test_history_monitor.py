"""A `respond` must answer the pending operation of its client, and agree with some linearization."""

import pytest

from dscheck.model_checking.engines.strategy import explore_system
from tests.support.oracles.agreement import system_of

SPEC = """protocol Calls
process Client:
    var done: bool = false
    action call when not done:
        done = true
        {}
final: true
linearizable history: {}
"""
REGISTER = "register with initial = 0"
WRITE = "invoke write(1); respond write"


@pytest.mark.parametrize(
    ("target", "statements", "violated"),
    [
        (REGISTER, f"{WRITE}; invoke read; respond read with 1", set()),
        (REGISTER, f"{WRITE}; invoke read; respond read with 0", {"history"}),
        (REGISTER, f"{WRITE}; respond write", {"assertion"}),
        (REGISTER, f"{WRITE}; invoke read; respond write", {"assertion"}),
        (REGISTER, "invoke write(1); respond write failed; invoke read; respond read with 1", {"history"}),
        ("lock", "invoke acquire; respond acquire; invoke acquire; respond acquire", {"history"}),
    ],
    ids=["healthy", "stale result", "second response", "other operation", "failed write is read", "omitted success"],
)
def test_a_response_must_fit_the_history(target, statements, violated):
    system = system_of(SPEC.format(statements.replace("; ", "\n        "), target))
    assert explore_system(system, "definition", reduce="none").violations.keys() == violated
