"""Compares `dead` and `order` with the unreduced search on generated protocols.

python -m tests.support.oracles.reduction_sweep FIRST_SEED END_SEED
"""

import sys
from collections import Counter
from contextlib import nullcontext
from functools import partial
from unittest.mock import patch

from dscheck.base.limits import SearchEnd
from dscheck.base.options import Limits, NativeOptions
from dscheck.model_checking.engines.generated import stepper
from dscheck.model_checking.engines.reductions import dead_guesses, dead_variables, partial_order, progress_proofs
from dscheck.model_checking.engines.reductions.interface import AnalysisCache
from dscheck.model_checking.engines.strategy import explore_system, reduced
from dscheck.model_checking.search.queries import queries_of
from tests.support.generators.stale_protocols import stale_protocol
from tests.support.oracles.unreduced_search import assert_agreement, systems, unfiltered_guesses

_WAYS = [("dead", False), ("order", False), ("all", False), ("dead", True), ("all", True)]


def sweep(seeds):
    """Assert agreement. Count the compared protocols, and those in which each way has removed states."""
    counts = Counter()
    with patch.object(dead_guesses, "SAMPLED_STATES", 30), patch.object(progress_proofs, "_SAMPLED_RUNS", 3):
        for seed in seeds:
            text = stale_protocol(seed)
            try:
                with (
                    _once(partial_order, "order_of", lambda system, kept, *_: (system, kept)),
                    _once(dead_variables, "find_dead_variables", lambda system: system),
                    _once(stepper, "_compiled", lambda *given: given),
                    _once(reduced, "run_search", _search_key),
                ):
                    counts.update(_compare(*systems(text)))
            except Exception as problem:
                raise AssertionError(f"seed {seed}:\n{text}") from problem
    return counts


def _once(module, name, key):
    """Patch a function so that the ways share the results of equal calls."""
    function = getattr(module, name)
    cache = AnalysisCache()
    return patch.object(module, name, lambda *given: cache.get(key(*given), partial(function, *given), Limits()))


def _search_key(request):
    stops = list(filter(request.stop_at, queries_of(request.system).kinds))
    return stops, request.symmetry and request.symmetry.identity, request.precedences, request.system


def _compare(system):
    def search(reduce):
        return explore_system(system, limits=Limits(max_states=20_000), native=NativeOptions(workers=1), reduce=reduce)

    whole = search("none")
    if whole.end is not SearchEnd.EXHAUSTED:
        return
    yield "compared"
    if whole.violations:
        yield "violated"
    for reduce, is_unfiltered in _WAYS:
        with unfiltered_guesses() if is_unfiltered else nullcontext():
            less = search(reduce)
        assert_agreement(system, reduce, whole, less)
        if less.statistics.states < whole.statistics.states:
            yield f"{reduce}, unfiltered" if is_unfiltered else reduce


if __name__ == "__main__":
    sys.stdout.write(f"{dict(sweep(range(*map(int, sys.argv[1:]))))}\n")
