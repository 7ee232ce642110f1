"""Compares liveness and deadlines with clocks with brute force on a grid of time.

`python -m tests.support.oracles.clock_liveness 1000` compares that many protocols of each kind.
"""

import sys
from collections import Counter
from itertools import count

from dscheck.base.limits import SearchEnd
from dscheck.base.options import Limits
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.model.clock_variants import more_precise
from dscheck.model_checking.verdicts.clock_searches import with_confirmed_runs
from dscheck.results.verdict import Outcome
from tests.support.generators.protocols.clock_cycles import cyclic_protocol, protocol_comparing_stored_times, spec_with
from tests.support.oracles.agreement import system_of
from tests.support.oracles.interpreter.clock_cycles import violated_claims
from tests.support.oracles.interpreter.clocks import TooLarge

MAX_GRID_STATES = 3_000
MAX_ZONES = 5_000


def compare(seed, generate):
    """Assert that the verdicts on a protocol agree. Return the kind and outcome of each, or raise `TooLarge`."""
    protocol, claims = generate(seed)
    text = spec_with(protocol, claims)
    on_grid = violated_claims(protocol, claims, 2, MAX_GRID_STATES)
    outcomes = _outcomes(text, is_precise=seed % 4 == 0)
    found = {name for name in claims if outcomes[name] is Outcome.VIOLATED}
    for grid in (3, 4, 6):
        if not found <= on_grid:
            on_grid |= violated_claims(protocol, claims, grid, 10 * MAX_GRID_STATES)
    decided = {name for name in claims if outcomes[name] is not Outcome.UNKNOWN}
    assert found == on_grid & decided, f"seed {seed}: {found} against {on_grid}\n{text}"
    return [f"{'deadline' if claim.within else 'liveness'} {outcomes[name].value}" for name, claim in claims.items()]


def _outcomes(text, *, is_precise):
    """With `is_precise`, begin with the second search, to which few protocols would get otherwise."""

    def search(variant):
        found = explore_system(variant, limits=Limits(max_states=MAX_ZONES), reduce="none")
        if found.end is not SearchEnd.EXHAUSTED:
            raise TooLarge
        return found

    def without_drift():
        return system_of(text.replace("drift 0.5", "drift 0.0")) if "drift 0.5" in text else None

    system = more_precise(system_of(text)) if is_precise else system_of(text)
    return with_confirmed_runs(system, search(system), lambda _: False, search, without_drift).outcomes


def compare_many(wanted, first_seed=0, generate=cyclic_protocol):
    """Compare protocols until `wanted` were small enough. Return the counts."""
    counts = Counter()
    seeds = count(first_seed)
    while counts["compared"] < wanted:
        try:
            counts.update(["compared", *compare(next(seeds), generate)])
        except TooLarge:
            counts["too large"] += 1
    return counts


if __name__ == "__main__":
    for generator in (cyclic_protocol, protocol_comparing_stored_times):
        print(generator.__name__)
        for what, number in sorted(compare_many(int(sys.argv[1]), generate=generator).items()):
            print(f"{number:6} {what}")
