"""However a run is logged, a planted violation is never accepted, and a correct run is never rejected."""

from random import Random

import pytest

import dscheck
from tests.support.fixtures.sweeps import further_seeds
from tests.support.generators.planted_logs import (
    COMPLETE_SPELLINGS,
    DIVISIONS,
    LAYOUTS,
    NODES,
    SPELLINGS,
    WINDOW_WORKLOADS,
    WORKLOADS,
    run_of,
    window_of,
    with_unrelated_lines,
    write_logs,
)

pytestmark = pytest.mark.second_tier

SEEDS = [pytest.param(range(1), id="few"), pytest.param(range(1, 20), id="many", marks=pytest.mark.slow)]
CLOSE = range(2, 900)  # milliseconds; several events fall in one second
APART = range(2100, 2900)


def styles_of(random, spellings):
    """Choose a layout and a spelling for each node. Often all nodes use the same."""
    layouts = random.sample(sorted(LAYOUTS), random.choice([1, 1, 2]))
    chosen = random.sample(sorted(spellings), random.choice([1, 2, 2]))
    if "compose" in layouts:  # the container prefix is on all lines or on none
        layouts = ["compose"]
    return {node: (random.choice(layouts), random.choice(chosen)) for node in NODES}


def shown(report, paths):
    return "\n".join([*(f"{path.name}:\n{path.read_text()}" for path in paths), str(report)])


@pytest.mark.each_row_once
@pytest.mark.parametrize("seeds", SEEDS)
@pytest.mark.parametrize("division", DIVISIONS)
@pytest.mark.parametrize("workload", WORKLOADS)
def test_no_spelling_gives_a_wrong_verdict(tmp_path, workload, division, seeds):
    for seed in seeds:
        for broken, wrong in ((True, "accepted"), (False, "rejected")):
            random = Random(f"{workload} {division} {seed}")
            styles = styles_of(random, SPELLINGS)
            facts = run_of(workload, random, broken=broken, gaps_ms=random.choice([CLOSE, APART]))
            facts = with_unrelated_lines(facts, random) if random.random() < 0.5 else facts
            paths = write_logs(tmp_path / f"{seed}-{broken}", facts, division, styles)
            report = dscheck.verify(paths, merge=random.choice([None, None, True]))
            assert report.outcome != wrong, shown(report, paths)
            assert not any(error.is_fault for error in report.errors), shown(report, paths)


@pytest.mark.each_row_once
@pytest.mark.parametrize("seeds", SEEDS)
@pytest.mark.parametrize("division", DIVISIONS)
@pytest.mark.parametrize("workload", WORKLOADS)
@pytest.mark.parametrize("is_mixed", [False, True], ids=["events only", "with unrelated lines"])
def test_complete_timestamps_give_the_right_verdict(tmp_path, is_mixed, workload, division, seeds):
    for seed in seeds:
        for broken, right in ((True, "rejected"), (False, "accepted")):
            random = Random(f"{workload} {division} {seed}")
            styles = styles_of(random, COMPLETE_SPELLINGS)
            facts = run_of(workload, random, broken=broken, gaps_ms=APART)
            facts = with_unrelated_lines(facts, random) if is_mixed else facts
            paths = write_logs(tmp_path / f"{seed}-{broken}", facts, division, styles)
            report = dscheck.verify(paths, merge=True)
            assert report.outcome == right, shown(report, paths)


@pytest.mark.sampled(2)
@pytest.mark.parametrize("seeds", [range(4), *further_seeds(4, 95)])
@pytest.mark.parametrize("workload", WINDOW_WORKLOADS)
def test_no_time_window_gives_a_wrong_verdict(tmp_path, workload, seeds):
    for seed in seeds:
        for broken in (True, False):
            random = Random(f"{workload} {seed}")
            style = (random.choice(sorted(LAYOUTS)), random.choice(["rfc3339", "python", "unix ms", "offset"]))
            division = random.choice(["one file", "per node", "rotated"])
            facts = window_of(workload, random, broken=broken)
            paths = write_logs(tmp_path / f"{seed}-{broken}", facts, division, dict.fromkeys(NODES, style))
            # Otherwise a receive without a send is only noted.
            report = dscheck.verify(paths, checks=["delivery"] if workload == "messages" else ())
            allowed = ["rejected" if broken else "accepted"]
            if workload == "messages" or (workload == "register" and not broken):
                allowed.append("unknown")  # A send or a write may have been cut off.
            assert report.outcome in allowed, shown(report, paths)
            assert not report.errors, shown(report, paths)


@pytest.mark.parametrize(("terms", "outcome"), [((2, 3), "accepted"), ((3, 2), "rejected")])
def test_files_on_both_sides_of_midnight_keep_their_order(tmp_path, terms, outcome):
    paths = [tmp_path / "first.log", tmp_path / "second.log"]
    for path, time, term in zip(paths, ("23:59:58", "00:00:01"), terms, strict=True):
        roles = {"n1": "leader", "n2": "follower"}
        path.write_text("".join(f"{time}.250 node={node} role={role} term={term}\n" for node, role in roles.items()))
    assert dscheck.verify(paths, merge=True, exact=True).outcome == outcome
