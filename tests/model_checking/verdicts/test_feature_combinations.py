"""A property that an engine or a kind of check cannot decide is unknown, and is never ignored."""

import pytest

import dscheck

TRAP = """
process Node[2]:
    var x: 0..3 = 0
    action advance when x < 3:
        x += 1
always reachable home for p in Node: p.x == 0
"""
STALE_READ = """
const N = 2
message Done
process Client[N]:
    var started: bool = false
    action write when not started:
        started = true
        invoke write(1)
        send Done to self
    action read when not started:
        started = true
        invoke read
        respond read with 0
    on Done:
        respond write
linearizable history: register with initial = 0
invariant trivial: true
"""


@pytest.fixture
def check(tmp_path):
    def run(text, settings, **options):
        path = tmp_path / "spec.dsc"
        path.write_text(f"protocol Example{text}check example: {settings}\n")
        report = dscheck.check(path, timeout=60, **options)
        assert report.checks, str(report)
        return report.checks[0]

    return run


@pytest.mark.parametrize("engine", ["native", "reference"])
def test_always_reachable_does_not_hold_within_a_depth(check, engine):
    violated = check(TRAP, "expect violates home in 1 steps", engine=engine)
    assert violated.met
    assert violated.counterexamples[0].lower_bound is None
    assert check(TRAP, "expect holds within 3 steps", engine=engine).met is None


def test_a_parameterized_proof_does_not_ignore_linearizability(check):
    assert check(STALE_READ, "N = every expect holds").met is None


@pytest.mark.second_tier
def test_a_parameterized_proof_may_leave_out_linearizability_explicitly(check):
    assert check(STALE_READ, "N = every, only = {trivial} expect holds").met


@pytest.mark.second_tier
def test_partial_order_reduction_declines_a_linearizability_monitor(check):
    result = check(STALE_READ, "expect violates history in 3 steps", reduce="all")
    assert result.met
    assert any("`order` was not applied" in note for note in result.notes)
