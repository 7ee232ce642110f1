"""Deferred zones and cached renumberings, compared with steps whose marks are removed."""

import json
import subprocess
import sys
from dataclasses import replace

import pytest

from dscheck.base.limits import SearchEnd
from dscheck.base.options import Limits, NativeOptions
from dscheck.model_checking.engines.interpreter import InterpreterStepper
from dscheck.model_checking.engines.native.bytecode.compiler import compile_system
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.model.analysis.rewriting import map_effects
from dscheck.model_checking.model.domains import Bool
from dscheck.model_checking.model.effects import Write
from dscheck.model_checking.model.expressions import Apply, Read
from dscheck.model_checking.model.real_time import ZONE
from dscheck.model_checking.model.system import Property
from dscheck.model_checking.search.queries import queries_of
from tests.support.fixtures.manual import ROOT
from tests.support.fixtures.sweeps import further_seeds
from tests.support.generators.protocols import clocks
from tests.support.generators.protocols.timed import random_timed_spec
from tests.support.oracles.unreduced_search import lengths, systems

MODELS = ROOT / "bench" / "models"
# `early` stops `late`, unless that is the shorter one.
RACE = """protocol Race
message M
process P:
    var n: 0..4000000000 = 4000000000
    timer early = 2
    timer late = {late}
    on start:
        start early
        start late
    on timeout early:
        stop late
    on timeout late:
        {statement}
process Q:
    on M: pass
network:
    delay 1..2
final: true
"""
STATEMENTS = {
    "channel": "for i in 0..100: send M to Q",
    "integer": "n = n * n * n % 7",
    "failure": "assert n == 0",
    "branch": "if n > 0: n = 0",
}
# Storing both sums relates them by the order of `a` and `b`, which only the zone knows.
SUMS = """protocol Sums
process P:
    clock monotonic drift 0.1
    var a: time? = none
    var b: time? = none
    var extended: bool = false
    action read_a when a == none: a = now
    action read_b when b == none: b = now
    action extend when a != none and b != none and not extended:
        a = a + 10, b = b + 10, extended = true
reachable a_first: P.extended and P.a < P.b
reachable b_first: P.extended and P.b < P.a
final: true
"""
# The search ends only if the timestamps are lowered, also in the keys of the zone.
STAMPS = """protocol Stamps
message Ball(at: stamp)
process P[2] ring:
    clock lamport
    var seen: stamp? = none
    on start: send Ball(now) to others
    on Ball(at) from q:
        seen = at
        send Ball(now) to q
network:
    delay 2..2
"""
GENERATORS = (
    random_timed_spec,
    lambda seed: clocks.spec_of(clocks.faulty_protocol(seed)),
    clocks.symmetric_spec_of,
)


def without_marks(system):
    def unmarked(effect):
        return (replace(effect, mark=""),) if isinstance(effect, Write) else None

    rules = (replace(rule, body=map_effects(rule.body, unmarked), deadline_test=None) for rule in system.rules)
    return replace(system, rules=tuple(rules))


def searched(system, reduce="inclusion,symmetry", workers=1, depth=None):
    limits = Limits(max_states=20_000, max_depth=depth)
    return explore_system(system, "native", limits, native=NativeOptions(workers=workers), reduce=reduce)


def summary(result):
    counts = result.statistics.states, result.statistics.transitions
    return result.end, result.engine, result.outcomes, lengths(result), counts, result.fired, result.branches


def may_defer(system):
    queries = queries_of(system)
    image = compile_system(system, queries, InterpreterStepper(system, queries.formulas).initial()[0]).image
    return image.code[image.timed_steps]


@pytest.mark.second_tier
@pytest.mark.parametrize("late", [1, 3], ids=["due", "never due"])
@pytest.mark.parametrize("kind", STATEMENTS)
def test_a_step_counts_only_if_it_is_due(kind, late):
    (system,) = systems(RACE.format(late=late, statement=STATEMENTS[kind]))
    assert may_defer(system)
    result = searched(system)
    assert summary(result) == summary(searched(without_marks(system)))
    if late == 3:
        assert (result.end, result.engine) == (SearchEnd.EXHAUSTED, "native")
        assert not result.violations
        assert not any(result.branches)


def test_a_zone_that_is_read_after_the_commit_is_not_deferred():
    (system,) = systems(RACE.format(late=3, statement="n = 0") + "progress soon: P.n > 0 ~> P.n == 0 within 1\n")
    assert not may_defer(system)
    assert searched(system).violations.keys() == {"soon"}


def test_a_zone_that_a_step_property_reads_is_not_deferred():
    (system,) = systems(RACE.format(late=3, statement="n = 0"))
    zone = Read(ZONE, (), system.variable(ZONE).domain)
    unchanged = Property("unchanged", "step", Apply("==", (zone, replace(zone, old=True)), Bool()))
    assert not may_defer(replace(system, properties=(unchanged,)))


@pytest.mark.second_tier
def test_a_renumbering_that_tests_the_zone_is_not_cached():
    (system,) = systems(SUMS)
    assert searched(system).witnesses.keys() == {"a_first", "b_first"}


def test_logical_clocks_are_lowered_while_zones_are_merged():
    (system,) = systems(STAMPS)
    assert searched(system).end is SearchEnd.EXHAUSTED


@pytest.mark.sampled(1)
@pytest.mark.second_tier
@pytest.mark.parametrize(("name", "depth"), [("raft_election", 14), ("cache_grants", 10), ("many_comparisons", 5)])
def test_two_workers_agree_with_unmarked_steps(name, depth):
    system = systems((MODELS / f"{name}.dsc").read_text("utf-8"))[0]
    assert may_defer(system)
    assert summary(searched(system, workers=2, depth=depth)) == summary(searched(without_marks(system), depth=depth))


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "seeds",
    [range(3), *further_seeds(3, 100)],
)
def test_generated_protocols_agree_with_unmarked_steps(seeds):
    compared = 0
    for seed in seeds:
        text = GENERATORS[seed % len(GENERATORS)](seed)
        system = systems(text)[0]
        expected = searched(without_marks(system), depth=12)
        if expected.end is SearchEnd.MAX_STATES:
            continue
        compared += 1
        for workers in (1, 2):
            assert summary(searched(system, workers=workers, depth=12)) == summary(expected), text
    assert compared >= len(seeds) // 2


@pytest.mark.slow
@pytest.mark.parametrize("workers", ["1", "2"])
@pytest.mark.parametrize("check", ["kubernetes_lease.dsc::defaults", "cache_grants.dsc::safe"])
def test_a_timed_check_that_runs_out_of_memory_is_unknown(check, workers):
    options = ["--set", "N=6", "--max-memory", "70M", "--workers", workers, "--format", "json"]
    command = [sys.executable, "-m", "dscheck", "check", MODELS / check, *options]
    ran = subprocess.run(command, capture_output=True, text=True, timeout=600, check=False)
    (result,) = json.loads(ran.stdout)["files"][0]["checks"]
    assert result["outcome"] == "unknown"
