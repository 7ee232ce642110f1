"""Compares partial-order reduction with the unreduced search, beside liveness and beside a capacity.

python -m tests.support.oracles.endless_order COUNT
"""

import sys
from collections import Counter
from unittest.mock import patch

from dscheck.base.diagnostics import Refused
from dscheck.base.limits import SearchEnd
from dscheck.base.options import Limits, NativeOptions
from dscheck.model_checking.engines.reductions import progress_proofs
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.semantics.fairness import is_fair_cycle
from dscheck.model_checking.semantics.replay import replay
from tests.support.generators.endless_protocols import endless_protocol
from tests.support.oracles.unreduced_search import assert_agreement, systems


def search(system, reduce):
    """Search without the proof that all runs end, which would replace the liveness properties."""
    with patch.object(progress_proofs, "attempt_for", side_effect=Refused("it is off")):
        return explore_system(system, limits=Limits(max_states=20_000), native=NativeOptions(workers=1), reduce=reduce)


def compare(system, reduce="order"):
    """Assert agreement, and return what kind of case it was."""
    whole = search(system, "none")
    if whole.end is not SearchEnd.EXHAUSTED:
        return "too large"
    less = search(system, reduce)
    assert_agreement(system, reduce, whole, less)
    for violation in less.violations.values():
        if violation.loop is not None:
            run, begins = replay(system, violation.schedule), violation.loop.begins
            assert is_fair_cycle(system, run.states[begins:], run.steps[begins:])
    is_reduced = any("prioritises" in note for note in less.notes)
    return f"{'violated' if whole.violations else 'holds'}, {'reduced' if is_reduced else 'unreduced'}"


def sweep(seeds, *, has_capacity):
    counts = Counter()
    for seed in seeds:
        text = endless_protocol(seed, has_capacity=has_capacity)
        try:
            counts[compare(*systems(text), "order,symmetry" if seed % 3 == 0 else "order")] += 1
        except Exception as problem:
            raise AssertionError(f"seed {seed}:\n{text}") from problem
    return counts


if __name__ == "__main__":
    for has_capacity in (False, True):
        sys.stdout.write(f"{has_capacity=}: {dict(sweep(range(int(sys.argv[1])), has_capacity=has_capacity))}\n")
