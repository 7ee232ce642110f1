"""Simulated runs get the simulator's verdict in every container, whatever words of the vocabulary they use."""

from random import Random

import pytest

import dscheck
from tests.support.fixtures.sweeps import further_seeds
from tests.support.fixtures.tiered_cases import default, tiered
from tests.support.generators import plain_traces
from tests.support.generators.plain_traces import CONTAINERS, GROUPED_BY_NODE, NODES

TOPICS = ("lock", "leader", "leader with terms", "lc", "lc with ids", "vc", "vc with ids")


def simulated(random, topic, is_faulty):
    """Return a run, the check of its topic, and whether the run shows a violation."""
    if topic == "lock":
        return plain_traces.lock_run(random, is_faulty=is_faulty), "mutual-exclusion", is_faulty
    if topic.startswith("leader"):
        run = plain_traces.election_run(random, is_faulty=is_faulty, has_terms="terms" in topic)
        return run, "single-leader", is_faulty
    run = plain_traces.clock_run(random, is_faulty=is_faulty, clock=topic[:2], has_ids="ids" in topic)
    return run, "causality", not plain_traces.has_matching(run, topic[:2])


def has_standing_clock(run, clock):
    """Return whether some event leaves its node's own count as it was."""
    counts = dict.fromkeys(NODES, 0)
    for event in run:
        node = event["node"]
        count = event["lc"] if clock == "lc" else event["vc"][NODES.index(node)]
        if count == counts[node]:
            return True
        counts[node] = count
    return False


def compare(topic, seed, folder):
    random = Random(f"{topic} {seed}")
    is_faulty, has_times = bool(seed % 2), random.random() < 0.6
    run, check, shows_violation = simulated(random, topic, is_faulty)
    records, node_key = plain_traces.spelled(random, run, has_times=has_times)
    inputs = {"dicts": records}
    for container, write in CONTAINERS.items():
        (folder / container).mkdir(parents=True)
        for name, text in write(records, node_key).items():
            (folder / container / name).write_text(text, "utf-8")
        inputs[container] = folder / container
    # A violation must be found without this statement.
    needs_ticks = check == "causality" and not shows_violation and has_standing_clock(run, topic[:2])
    for container, given in inputs.items():
        report = dscheck.verify(given, context=0, ticks="some" if needs_ticks else None)
        assert not report.errors, f"{container}\n{report}"
        (result,) = report.traces
        (finding,) = [finding for finding in result.answered if finding.check == check]
        lacks_order = topic in ("lock", "leader") and container in GROUPED_BY_NODE and not has_times
        allowed = {"rejected" if shows_violation else "accepted"}
        if lacks_order:
            allowed = {"unknown"} | (allowed & {"rejected"})
        elif is_faulty and not shows_violation:  # Another matching hides it, but a vector may still be incomplete.
            allowed.add("rejected")
        if is_faulty and finding.kind == "unclear clock":
            allowed.add("unknown")
        assert result.outcome in allowed, f"{container}\n{report}"


@pytest.mark.second_tier
@pytest.mark.parametrize("topic", TOPICS)
@pytest.mark.parametrize("seed", tiered([(0,), default(1)]), ids=["healthy", "faulty"])
def test_a_healthy_and_a_faulty_run(topic, seed, tmp_path):
    compare(topic, seed, tmp_path)


@pytest.mark.sampled(1)
@pytest.mark.second_tier
@pytest.mark.parametrize("topic", TOPICS)
@pytest.mark.parametrize("seeds", [range(2, 6), *further_seeds(6, 24)])
def test_further_runs(topic, seeds, tmp_path):
    for seed in seeds:
        compare(topic, seed, tmp_path / str(seed))
