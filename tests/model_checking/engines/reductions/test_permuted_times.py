"""Symmetry reduction with physical clocks, compared with the search without it."""

import functools
from dataclasses import replace
from itertools import count, islice

import pytest

from dscheck.base.diagnostics import Refused
from dscheck.base.limits import SearchEnd
from dscheck.base.options import CheckOptions, Limits, NativeOptions
from dscheck.model_checking.engines.reductions.interface import SearchProblem
from dscheck.model_checking.engines.reductions.permutations import Symmetry
from dscheck.model_checking.engines.reductions.permuted_times import with_strict_comparisons
from dscheck.model_checking.engines.reductions.symmetry import SymmetryReduction
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.model.expressions import Failure
from dscheck.model_checking.pipeline import check_text
from dscheck.model_checking.semantics.replay import replay
from dscheck.model_checking.semantics.step import initial_states, transitions
from tests.support.fixtures.manual import ROOT
from tests.support.fixtures.sweeps import further_range
from tests.support.generators.protocols.clocks import symmetric_spec_of
from tests.support.oracles.agreement import system_of
from tests.support.oracles.unreduced_search import lengths

LOCK = (ROOT / "specs" / "lock_row.dsc").read_text("utf-8").partition("\nprogress ")[0] + "\nfinal: true"

# The quantifier fails only if it meets the process without a time first.
PARTIAL = """protocol Partial
process P[2]:
    clock physical
    var waits: bool = true
    var since: time? = none
    action begin when waits:
        waits = false, since = now
invariant past: (forall p in P: p.waits) or {}
"""


# Breadth-first search reaches depth 8 of the 18 that the assertion needs.
ROUNDS = """protocol Rounds
message Probe, Reply
shared var finished: 0..2 = 0
process Monitor[2]:
    clock physical offset 3
    var began: time? = none
    var replies: 0..4 = 0
    action probe when began == none:
        began = now
        send Probe to Target
    on Reply:
        replies += 1
        if replies == 4 and now - began < 500:
            finished += 1
            assert finished < 2
process Target[4]:
    timer idle = 700
    on Probe from m:
        start idle
        send Reply to m
    on timeout idle:
        pass
network:
    delay 1..30
"""


def searched(system, reduce, max_states, engine="native", workers=1):
    limits = Limits(max_states=max_states)
    return explore_system(system, engine, limits, native=NativeOptions(workers=workers), reduce=reduce)


def is_symmetric(result):
    return any(note.startswith("symmetry reduction: ") for note in result.notes)


@pytest.mark.second_tier
@pytest.mark.parametrize("size", [3, pytest.param(5, marks=pytest.mark.second_tier)])
def test_a_counterexample_has_real_processes_and_times(size):
    text = f"{LOCK}\ncheck c: N = {size}, MARGIN = 499 expect violates one_holder in 8 steps"
    options = CheckOptions(reduce="symmetry", limits=Limits(max_states=20_000), native=NativeOptions(workers=1))
    (check,) = check_text(text, options).checks
    assert check.met
    assert is_symmetric(check)


@pytest.mark.parametrize("formula", ["exists p in P: p.since <= p.now", "not (forall p in P: p.since > p.now)"])
def test_a_comparison_that_fails_in_one_order_of_the_processes_is_found(formula):
    system = system_of(PARTIAL.format(formula))
    assert lengths(searched(system, "symmetry", 100)) == lengths(searched(system, "none", 100)) == {"absent": 2}


@pytest.mark.second_tier
def test_guided_search_finds_a_deep_failure_early_in_a_timed_check():
    options = CheckOptions(limits=Limits(max_states=8_000), native=NativeOptions(workers=1))
    (check,) = check_text(ROUNDS, options).checks
    assert [run.property for run in check.counterexamples] == ["assertion"]


def test_monotonic_clocks_are_not_permuted():
    system = system_of(PARTIAL.format("true").replace("physical", "monotonic drift 0.1"))
    assert not is_symmetric(searched(system, "symmetry", 100))


@pytest.mark.second_tier
@pytest.mark.parametrize("size", [3, 5])
def test_the_runtime_permutes_like_the_definition(size):
    system = system_of(f"{LOCK}\ncheck c: N = {size} expect holds")
    limits = Limits(max_depth=4, max_states=1000)
    native, reference = (
        explore_system(system, engine, limits, reduce="symmetry") for engine in ("native", "reference")
    )
    assert native.statistics.states == reference.statistics.states


@pytest.mark.second_tier
def test_permuted_clocks_give_the_same_counts_on_any_number_of_threads():
    system = system_of(f"{LOCK}\ncheck c: N = 3 expect holds")
    one, four = (searched(system, "inclusion,symmetry", 100_000, workers=many) for many in (1, 4))
    assert one.end is four.end is SearchEnd.EXHAUSTED
    assert (one.statistics.states, one.statistics.transitions) == (four.statistics.states, four.statistics.transitions)


def is_reduced_and_agrees(seed):
    """Compare one protocol. Return whether symmetry applied, or None if it is too large."""
    text = symmetric_spec_of(seed)
    system = system_of(text)
    whole = searched(system, "none", 2_000)
    if whole.end is not SearchEnd.EXHAUSTED:
        return None
    less = searched(system, ("symmetry", "inclusion,symmetry", "hull,inclusion,symmetry")[seed % 3], 30_000)
    assert (less.outcomes, lengths(less)) == (whole.outcomes, lengths(whole)), text
    for run in (*(one.schedule for one in less.violations.values()), *less.witnesses.values()):
        replay(system, run)
    return is_symmetric(less)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("first_seed", "wanted"),
    [(0, 6), *(pytest.param(seed, 100, marks=pytest.mark.slow) for seed in further_range(1000, 1000)[::1000])],
)
def test_symmetry_agrees_with_the_whole_search_on_generated_protocols(first_seed, wanted):
    results = (result for result in map(is_reduced_and_agrees, count(first_seed)) if result is not None)
    assert sum(islice(results, wanted)) >= wanted // 2


@pytest.mark.parametrize("engine", [pytest.param("native", marks=pytest.mark.second_tier), "reference"])
def test_the_target_of_a_timer_is_permuted_with_its_process(engine):
    system = system_of("""protocol Alarms
process P[2]:
    clock physical offset 2
    var since: time? = none
    timer alarm
    action begin when since == none:
        since = now
        start alarm until now + 10
    on timeout alarm:
        assert now >= since + 10
        since = none
""")
    reduced, exact = (searched(system, reduce, 2000, engine) for reduce in ("symmetry", "none"))
    assert reduced.outcomes == exact.outcomes
    assert reduced.statistics.states < exact.statistics.states


BEGINNING = """protocol Beginning
process P[{}]:
    clock physical offset 2
    var since: time? = none
    var n: 0..1 = 0
    timer alarm
    action begin when since == none:
        since = now
        start alarm until now + 10
    on timeout alarm:
        n += 2
"""


def successors(system, state):
    return [step.successor for step in transitions(system, state) if step.successor is not None]


def test_steps_of_different_processes_have_one_representative():
    system = system_of(BEGINNING.format(5))
    symmetry = Symmetry(system, ["P"])
    states = successors(system, symmetry.initial[0])
    (least,) = {symmetry.canonical(state)[0] for state in states}
    assert least in states
    for state in successors(system, least):
        representative, made = symmetry.canonical(state)
        assert functools.reduce(symmetry.renamed, made, state) == representative


@pytest.mark.parametrize("clock", ["physical offset 2", "monotonic drift 0.1"])
def test_permuted_successor_is_a_successor(clock):
    system = system_of(BEGINNING.format(2).replace("physical offset 2", clock))
    symmetry = Symmetry(system, ["P"])
    states = successors(system, symmetry.initial[0])
    assert [symmetry.renamed(state, {"P": (1, 0)}) for state in states] == states[::-1]


@pytest.mark.parametrize(("end", "is_unevaluated"), [(SearchEnd.EXHAUSTED, False), (SearchEnd.MAX_STATES, True)])
def test_failure_that_may_depend_on_the_order_discards_a_timed_result(end, is_unevaluated):
    system = system_of(BEGINNING.format(2))
    result = searched(system, "none", 100)
    unevaluated = {"it": result.violations["range"].failed} if is_unevaluated else {}
    reduction = SymmetryReduction(system, SearchProblem(system, bool, symmetric_sets=["P"]))
    with pytest.raises(Refused):
        reduction.lift(replace(result, end=end, unevaluated=unevaluated), None)


def test_unfinished_timed_result_with_such_a_failure_claims_no_depth():
    system = system_of(BEGINNING.format(2))
    result = replace(searched(system, "none", 100), end=SearchEnd.MAX_STATES, depths={"range": 1})
    reduction = SymmetryReduction(system, SearchProblem(system, bool, symmetric_sets=["P"]))
    assert not reduction.lift(result, None).depths


@pytest.mark.parametrize("mistake", ["state", "counts", "failure"])
def test_run_that_the_real_system_lacks_is_refused(mistake):
    system = system_of(BEGINNING.format(2))
    result = searched(system, "none", 100)
    violation = result.violations["range"]
    first, last = violation.schedule.steps
    steps = {
        "state": (first._replace(successor=violation.schedule.initial),),
        "counts": (first._replace(counts=(7,)),),
        "failure": (first, last._replace(failed=last.failed._replace(failure=Failure("absent", "")))),
    }[mistake]
    reduction = SymmetryReduction(system, SearchProblem(system, bool, symmetric_sets=["P"]))
    reduction.lift(replace(result, violations={}, witnesses={"it": violation.schedule}), None)
    with pytest.raises(Refused):
        reduction.lift(replace(result, violations={}, witnesses={"it": replace(violation.schedule, steps=steps)}), None)


@pytest.mark.parametrize("quantifier", ["exists", "forall"])
def test_strict_comparison_keeps_its_value(quantifier):
    system = system_of(f"""protocol Strict
process P[2]:
    clock physical
    var marks: map[P, time] = {{}}
    var is_done: bool = false
    on start:
        for p in P:
            marks[p] = now + (0 if p == self else 5)
    action look when not is_done:
        is_done = {quantifier} p in P: marks[p] <= marks[self]
""")
    (initial,), _ = initial_states(system)
    strict = with_strict_comparisons(system, ["P"])
    assert strict != system
    assert set(successors(strict, initial)) == set(successors(system, initial))
