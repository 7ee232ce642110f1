"""Compares each timed proof with the unreduced search, also before exact searches can hide a run that it has lost.

python -m tests.support.oracles.timed_proofs [--relaxed] [FIRST_SEED] END_SEED
"""

import re
import sys
import time
from collections import Counter
from contextlib import contextmanager
from functools import partial
from unittest.mock import patch

from dscheck.base.diagnostics import Refused
from dscheck.base.limits import SearchEnd
from dscheck.base.options import Limits, NativeOptions
from dscheck.model_checking.engines.reductions import proofs
from dscheck.model_checking.engines.request import Request
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.model.expressions import FAILURES
from dscheck.model_checking.model.relaxations import Relaxations
from dscheck.model_checking.pipeline.relaxed_proofs import ERRORS, RelaxedProofs
from dscheck.model_checking.semantics.replay import replay
from dscheck.model_checking.verdicts.timed_runs import has_times, shows_in_real_time
from tests.support.generators.protocols.clocks import symmetric_spec_of
from tests.support.generators.protocols.indexed_timers import random_indexed_spec
from tests.support.generators.protocols.specs import random_spec
from tests.support.generators.protocols.stale_messages import random_stale_messages_spec
from tests.support.generators.protocols.tallies import random_tally_spec
from tests.support.generators.protocols.timed import random_timed_spec
from tests.support.generators.stale_protocols import stale_protocol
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


RELAXED_GENERATORS = (
    random_stale_messages_spec,
    symmetric_spec_of,
    random_timed_spec,
    random_stale_messages_spec,
    partial(random_tally_spec, timed=True),
    symmetric_spec_of,
    random_timed_spec,
    lambda seed: random_indexed_spec(seed)[0],
    random_spec,  # The last two have no time.
    stale_protocol,
)


def relaxed_proofs(system, *, follows=True, max_states=5 * MAX_STATES):
    """Prepare the attempts of a system. Unless it `follows`, no violation ends them, so each property is tried."""
    limits, options = Limits(max_states=max_states), NativeOptions(workers=1)
    request = Request(system, "native", limits, lambda _: follows, None, options, time.monotonic())
    return RelaxedProofs(Relaxations(system), request)


def _with_one_goal_denied(text, kept):
    """Return the spec in which one goal is an invariant that denies it, and the other goals are gone."""

    def replacement(goal):
        return f"invariant {kept}: not ({goal[2]})" if goal[1] == kept else ""

    return re.sub(r"(?m)^reachable (\w+): (.*)$", replacement, text)


def compare_relaxed(system, violated, possibly_violated):
    """Assert that neither attempt, run alone, proves what a real run violates, or reports what no run does."""
    for attempt in (RelaxedProofs.prove_without_time, RelaxedProofs.prove_without_delays):
        attempts = relaxed_proofs(system)
        if attempt is RelaxedProofs.prove_without_delays and not Relaxations(system).has_timers_or_clocks:
            continue
        attempt(attempts)
        assert violated.isdisjoint(attempts.proved), attempts.decisions
        if attempts.violation is not None:
            assert attempts.violation.property in possibly_violated, attempts.decisions
            replay(system, attempts.violation.schedule)
            yield "followed"
        if attempts.proved:
            yield attempt.__name__
        if any("cannot be searched" in decision for decision in attempts.decisions):
            yield "not searched"


def sweep_relaxed(seeds):
    """Compare the relaxed proofs of generated specs. Each denies its deepest goal, and then an unreachable one."""
    counts = Counter()
    for seed in seeds:
        text = RELAXED_GENERATORS[seed % len(RELAXED_GENERATORS)](seed)
        system = systems(text)[0]
        try:
            evaluated = Relaxations(system).evaluated
        except Refused:
            continue
        exact = explore_system(system, limits=Limits(max_states=MAX_STATES), reduce="none")
        if exact.end is not SearchEnd.EXHAUSTED:
            continue
        real = [one for one in exact.violations.values() if one.formula in {"", *evaluated} and has_times(system, one)]
        goals = [name for name, kind in exact.kinds.items() if kind == "reachable"]
        # An error in the formula of another goal vanishes with that goal.
        violated = {ERRORS if one.property in FAILURES else one.property for one in real if one.formula not in goals}
        deepest = sorted(exact.witnesses.keys() & goals, key=lambda name: (len(exact.witnesses[name].steps), name))[-1:]
        unreachable = [name for name in goals if name not in exact.witnesses][:1]
        for goal in [*deepest, *unreachable] or [""]:
            is_real = goal in deepest and shows_in_real_time(system, replay(system, exact.witnesses[goal]))
            denied = _with_one_goal_denied(text, goal)
            false = violated | ({goal} if is_real else set())
            try:
                counts.update(compare_relaxed(systems(denied)[0], false, {*exact.violations, *deepest}))
            except Exception as different:
                raise AssertionError(f"seed {seed}\n{denied}") from different
            counts.update(["compared", "with a bug" if false else "without a bug"])
    return counts


if __name__ == "__main__":
    numbers = [int(argument) for argument in sys.argv[1:] if argument != "--relaxed"]
    print(dict((sweep_relaxed if "--relaxed" in sys.argv else sweep)(range(*numbers))))
