"""Searches with tie-breaks and eager deliveries that no exact search or random run corrects.

`python -m tests.support.oracles.ranked_proofs 500` compares them with the exact search on that many protocols.
"""

import sys
import time
from collections import Counter
from contextlib import suppress
from dataclasses import replace
from random import Random
from unittest.mock import patch

from dscheck.base.diagnostics import Refused
from dscheck.base.limits import SearchEnd
from dscheck.base.options import Limits, NativeOptions
from dscheck.model_checking.engines.reductions import delivery_conditions, progress_proofs, ranked_abstractions
from dscheck.model_checking.engines.reductions.permutations import Symmetry
from dscheck.model_checking.engines.reductions.ranked_assumptions import GUESSES
from dscheck.model_checking.engines.reductions.symmetry import with_strict_failures
from dscheck.model_checking.engines.registry import run_search
from dscheck.model_checking.engines.request import Request
from tests.support.generators.protocols.tie_breaks import random_tie_break_spec
from tests.support.oracles.agreement import system_of


def _request(system, max_states, *, stops, workers=1):
    options = NativeOptions(workers=workers)
    return Request(system, "native", Limits(max_states=max_states), lambda _: stops, None, options, time.monotonic())


def exact_search(system, max_states=600_000, *, stops=True):
    """Search without any reduction."""
    return run_search(_request(system, max_states, stops=stops))


def attempts_alone(system, guesses=GUESSES, max_states=600_000, workers=1):
    """Return the results of `ties`, `eager` and `both`, as far as these apply."""

    def search(abstract, precedences=()):
        sets = sorted(name for name in abstract.symmetric if abstract.processes[name] > 1)
        strict = with_strict_failures(abstract, sets)
        request = _request(strict, max_states, stops=True, workers=workers)
        return run_search(replace(request, symmetry=Symmetry(strict, sets), precedences=precedences))

    abstractions = ranked_abstractions.RankedAbstractions(system)
    results = {}
    with patch.object(progress_proofs, "longest_sampled_run", lambda _: 50):
        with suppress(Refused):
            results["ties"] = search(abstractions.symmetric())
        with suppress(Refused):
            eager = abstractions.eager(guesses)
            if eager.precedences:
                results["eager"] = search(eager.system, eager.precedences)
            if eager.precedences and "ties" in results:
                results["both"] = search(abstractions.symmetric_and_eager(eager), eager.precedences)
    return results


def proofs_among(results):
    """Return the names of the attempts that have proved."""
    return {name for name, result in results.items() if result.end is SearchEnd.EXHAUSTED}


def compare_generated(seed):
    """Assert that no attempt proves what the exact search refutes in one protocol. Count what was compared.

    Each probe is the negation of an invariant that only `silence` can violate, so one search tests all of them.
    In every third protocol, a violated property of another kind gets its own analysis.
    """
    # Any selection of tests must be sound, and few are analysed much faster.
    with patch.object(delivery_conditions, "MAX_TESTS", 3 if seed % 10 else delivery_conditions.MAX_TESTS):
        return _compare_generated(seed)


def _compare_generated(seed):
    text = random_tie_break_spec(seed)
    random = Random(seed)
    system = system_of(text)
    exact = exact_search(system, 8_000, stops=False)
    options = {"guesses": random.choice([GUESSES, ()]), "max_states": 8_000, "workers": random.choice([1, 1, 2])}
    probes = tuple(prop for prop in system.properties if prop.kind == "reachable")
    with patch.object(ranked_abstractions, "_without_goals", lambda _: probes):
        results = attempts_alone(system, **options)
    counts = Counter(f"{name}: applied" for name in results)
    for name in proofs_among(results):
        assert not any(violation.failed for violation in exact.violations.values()), (seed, name, text)
        assert exact.witnesses.keys() <= results[name].only_abstract.goals, (seed, name, text)
        counts.update({f"{name}: complete": 1, f"{name}: probes reached": len(exact.witnesses)})
    violated = [prop for prop in system.properties if prop.name in exact.violations]
    if violated and proofs_among(results) and seed % 3 == 0:
        prop = random.choice(violated)
        results = attempts_alone(replace(system, properties=(prop,)), **options)
        assert not proofs_among(results), (seed, prop.name, text)
        counts.update(f"{name}: violation found" for name, result in results.items() if result.end is SearchEnd.FOUND)
    return counts


if __name__ == "__main__":
    totals = sum(map(compare_generated, range(*map(int, sys.argv[1:]))), Counter())
    sys.stdout.writelines(f"{name} {count}\n" for name, count in sorted(totals.items()))
