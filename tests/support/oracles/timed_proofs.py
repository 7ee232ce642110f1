"""Compares each timed proof with the unreduced search, also before exact searches can hide a run that it has lost.

python -m tests.support.oracles.timed_proofs [FIRST_SEED] END_SEED
"""

import sys
from collections import Counter
from contextlib import contextmanager
from functools import partial
from unittest.mock import patch

from dscheck.base.limits import SearchEnd
from dscheck.base.options import Limits, NativeOptions
from dscheck.model_checking.engines.reductions import proofs
from dscheck.model_checking.engines.strategy import explore_system
from tests.support.generators.protocols.stale_messages import random_stale_messages_spec
from tests.support.oracles.unreduced_search import lengths, systems, written_branches

WITH_HULLS = "values,dead,hull,inclusion,symmetry"
WITHOUT_HULLS = "values,dead,inclusion,symmetry"  # No added run hides a lost one.
MAX_STATES = 4_000


@contextmanager
def recorded_proofs():
    """Collect the reductions and the result of each attempt that succeeds."""
    recorded = []
    adopt = proofs._ExactRuns.adopt

    def recording(runs, attempt):
        adopt(runs, attempt)
        recorded.append((attempt.reductions, runs._proof))

    with patch.object(proofs._ExactRuns, "adopt", recording):
        yield recorded


def compare(system, exact, reduce, workers=1):
    """Assert that the whole check and each proof alone agree with a complete search. Return the proofs."""
    with recorded_proofs() as recorded:
        reduced = explore_system(system, "native", native=NativeOptions(workers=workers), reduce=reduce)
    assert reduced.outcomes == exact.outcomes
    assert lengths(reduced) == lengths(exact)
    for _, proof in recorded:
        assert not exact.violations
        assert exact.witnesses.keys() <= proof.only_abstract.goals
        assert set(proof.unexercised) <= set(exact.unexercised)
        for rule, real, abstract in zip(system.rules, exact.fired, proof.fired, strict=True):
            assert abstract or not real or rule.is_fault or rule.kind in {"hold", "discard"}, rule.name
        for real, abstract in zip(written_branches(system, exact), written_branches(system, proof), strict=True):
            assert real[0] <= abstract[0]
            assert real[1] <= abstract[1]
    return recorded


def sweep(seeds):
    """Compare generated protocols on one and two workers, and count what has been exercised."""
    counts = Counter()
    for seed in seeds:
        text = random_stale_messages_spec(seed)
        (system,) = systems(text)
        exact = explore_system(system, limits=Limits(max_states=MAX_STATES), reduce="none")
        if exact.end is not SearchEnd.EXHAUSTED:
            continue
        against_exact = partial(compare, system, exact)
        try:
            found = against_exact(WITH_HULLS, 1 + seed % 2) + against_exact(WITHOUT_HULLS, 2 - seed % 2)
        except AssertionError as different:
            raise AssertionError(f"seed {seed}\n{text}") from different
        applied = {name for reductions, _ in found for name in reductions}
        counts.update(["compared", *applied])
        counts["violated"] += bool(exact.violations)
        counts["kept votes"] += " kept" in text
        counts["monotonic proofs"] += "monotonic" in text and bool(found)
    return counts


if __name__ == "__main__":
    print(dict(sweep(range(*map(int, sys.argv[1:])))))
