"""Systems and comparisons for the tests of the native engine."""

from contextlib import contextmanager
from dataclasses import replace
from functools import cache, partial
from itertools import count, cycle, islice
from pathlib import Path

import pytest

from dscheck.engines.native import checkpoint, job
from dscheck.engines.native.partitioned import search as partitioned_search
from dscheck.engines.native.partitioned.worker_pool import LocalPool
from dscheck.engines.strategy import explore_system
from dscheck.inputs import overrides_of
from dscheck.language.analysis import read_spec
from dscheck.limits import memory_limit
from dscheck.model.lower import lower
from dscheck.model.plans import Plan, plans_of
from dscheck.model.system import System
from dscheck.options import Limits, NativeOptions, setting_texts
from dscheck.search.exploration import Exploration
from dscheck.search.queries import queries_of
from dscheck.semantics.replay import replay
from dscheck.source import SourceFile
from tests.support.generator import FEATURE_SETS, random_spec
from tests.support.systems import ricart_agrawala
from tests.support.unusual_systems import ZOO

ROOT = Path(__file__).resolve().parents[2]
PEERS = ROOT / "tests" / "peer_semantics"
SYSTEMS = {
    **ZOO,
    "Ricart-Agrawala": ricart_agrawala(2, 2),
    "Ricart-Agrawala without tie break": ricart_agrawala(2, tie_break=False),
}
LIMITS = {"clocks": Limits(max_depth=5)}  # its clocks may diverge without bound
SIZES = {
    "ra": {"N": 3, "R": 3},
    "central": {"N": 7},
    "cr": {"N": 9},
    "bully": {"N": 4, "F": 1},
    "bully_by_messages": {"N": 4, "faults.crash": 0},
    "twophase": {"N": 7},
    "peterson": {"N": 5},
}
# 160,000 states in 77 levels, with a deep finding of each kind.
COUNTERS = """
protocol Counters
process A[4] ordered:
    var x: 0..19 = 0
    var copies: map[A, 0..255] = {p: 0 for p in A}
    fair action up when x < 19:
        x += 1
        copies = {p: x for p in A}
invariant apart: not (A[0].x == 17 and A[1].x == 3 and A[2].x == 19 and A[3].x == 11)
invariant copied: forall p in A: p.copies[p] == p.x
reachable middle: forall p in A: p.x == 9
final: A[0].x == 0
"""


def system_of(text: str, **settings: int) -> System:
    checked = read_spec(SourceFile("<text>", text))
    return lower(checked, plans_of(checked, overrides_of(setting_texts(settings)))[0].configuration)


def peer(name: str) -> System:
    return system_of((PEERS / f"{name}.dsc").read_text(), **SIZES[name])


def without_graph(system: System) -> System:
    """Remove bounds and liveness properties, which would keep the search in the plain store."""
    questions = queries_of(system)
    names = {query.property.name for query in (*questions.runs, *questions.progress)}
    return replace(system, properties=tuple(prop for prop in system.properties if prop.name not in names))


@cache
def generated() -> list[System]:
    """Fifty generated systems of 100 to 5,000 states."""
    texts = (random_spec(seed, features) for seed, features in zip(count(), cycle(FEATURE_SETS.values())))
    return list(islice(filter(_suits, map(without_graph, map(system_of, texts))), 50))


def _suits(system: System) -> bool:
    found = explore_system(system, limits=Limits(max_states=5_000, max_depth=40), reduce="none").statistics
    return found.complete and found.states >= 100 and not explore_system(system, "native").notes


def assert_matches_plain_store(system: System, found: Exploration, **more) -> None:
    """Assert that counts and verdicts equal those of the plain store, and that every run replays."""
    same(
        found,
        explore_system(system, "native", native=NativeOptions(workers=1, store="plain"), **{"reduce": "none"} | more),
    )
    confirm_runs(system, found)


def confirm_runs(system: System, found: Exploration) -> None:
    for schedule in (*(violation.schedule for violation in found.violations.values()), *found.witnesses.values()):
        assert len(replay(system, schedule).steps) == len(schedule.steps)


def summary(exploration: Exploration) -> dict[str, object]:
    statistics = exploration.statistics
    return {
        "counts": (statistics.states, statistics.transitions, statistics.depth, exploration.end),
        "outcomes": dict(exploration.outcomes),
        "lengths": {name: violation.length for name, violation in exploration.violations.items()},
        "witnesses": {name: len(schedule.steps) for name, schedule in exploration.witnesses.items()},
        "fired": exploration.fired,
        "branches": exploration.branches,
        "unexercised": exploration.unexercised,
        "unevaluated": dict(exploration.unevaluated),
    }


def same(native: Exploration, reference: Exploration) -> None:
    """Compare two results. Only the kind of a failure is compared, since its state depends on the engine."""
    ours, theirs = summary(native), summary(reference)
    for exploration in (ours, theirs):
        exploration["unevaluated"] = {name: failed.failure for name, failed in exploration["unevaluated"].items()}
    assert ours == theirs


@cache
def checks_of_specs() -> tuple[tuple[Path, str], ...]:
    paths = sorted((*(ROOT / "specs").glob("*.dsc"), *(ROOT / "tests" / "peer_semantics").glob("*.dsc")))
    return tuple((path, plan.name) for path in paths for plan in plans_of(read_spec(SourceFile.read(path)), {}))


def shallow(system: System) -> Limits:
    """Limit a search to the level of its 3,000th state, and to nine levels, since the reference engine is slow."""
    return Limits(
        max_depth=explore_system(system, limits=Limits(max_depth=9, max_states=3_000), reduce="none").statistics.depth
    )


def lowered(path: Path, name: str) -> tuple[Plan, System]:
    checked = read_spec(SourceFile.read(path))
    plan = next(plan for plan in plans_of(checked, {}) if plan.name == name)
    return plan, lower(checked, plan.configuration)


@contextmanager
def machine(megabytes: float = 1000, partitions: int = 1, pool: type = LocalPool):
    """Give searches this much memory, in addition to what the test process uses."""
    with pytest.MonkeyPatch.context() as patch:
        for module in (job, partitioned_search):
            patch.setattr(module, "resident_bytes", lambda: memory_limit(None) - int(megabytes * 1e6))
        patch.setattr(partitioned_search, "LocalPool", partial(pool, partitions=partitions))
        patch.setattr(checkpoint, "_LONGEST_PAUSE", 0.0)
        yield
