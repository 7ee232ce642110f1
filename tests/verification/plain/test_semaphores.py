"""A stated number of permits is compared with a count of the holders at each instant."""

import random

import pytest

import dscheck
from tests.support.fixtures.sweeps import further_seeds

WORDS = {"died": "crash"}


def random_run(seed):
    """Return some records, the number of permits, and the greatest number of simultaneous holders."""
    rng = random.Random(seed)
    permits = rng.randint(1, 3)
    limit = permits + rng.randint(0, 1)
    nodes = [f"n{at}" for at in range(5)]
    steps = [(node, event) for node in nodes for event in ("lock_acquired", "died")]
    holders = set()
    most = 1
    for _ in range(30):
        node = rng.choice(nodes)
        if node in holders:
            holders.remove(node)
            steps.append((node, rng.choice(("lock_released", "lock_released", "died"))))
        elif len(holders) < limit:
            holders.add(node)
            steps.append((node, "lock_acquired"))
        most = max(most, len(holders))
    records = [
        {"time": f"2027-01-03T10:00:{at:02}Z", "node": node, "event": event} for at, (node, event) in enumerate(steps)
    ]
    if seed % 2:  # Only the times then order the nodes.
        records.sort(key=lambda record: record["node"])
    return records, permits, most


@pytest.mark.parametrize("seeds", [range(8), *further_seeds(8, 200)])
def test_the_verdict_agrees_with_a_count_of_the_holders(seeds):
    codes = set()
    for seed in seeds:
        records, permits, most = random_run(seed)
        report = dscheck.verify(records, fields={"permits": str(permits)}, words=WORDS)
        code = report.exit_code()
        assert code == (1 if most > permits else 0), seed
        if code:  # The core alone has too many holders.
            core = [records[one.place.line - 1] for finding in report.traces[0].findings for one in finding.core]
            assert len({one["node"] for one in core if one["event"] == "lock_acquired"}) == permits + 1, seed
        codes.add(code)
    assert codes == {0, 1}


def rollout(seed):
    """Return records whose acquires state different limits, and the exit code that counting the holders gives."""
    rng = random.Random(seed)
    holders, records, codes = {}, [], set()
    for at in range(12):
        node = f"n{rng.randrange(5)}"
        record = {"time": f"2027-01-03T10:00:{at:02}Z", "node": node, "event": "lock_released"}
        if holders.pop(node, None) is None:
            holders[node] = rng.choice((2, 3, 3, 4))
            record |= {"event": "lock_acquired", "limit": holders[node]}
            if len(holders) > holders[node]:
                codes.add(1 if len(holders) > max(holders.values()) else 3)
        records.append(record)
    return records, min(codes, default=0)


@pytest.mark.parametrize("seeds", [range(12), *further_seeds(12, 200)])
def test_unequal_permits_do_not_add_up(seeds):
    codes = set()
    for seed in seeds:
        records, code = rollout(seed)
        assert dscheck.verify(records, fields={"permits": "limit"}).exit_code() == code, seed
        codes.add(code)
    assert codes == {0, 1, 3}


@pytest.mark.parametrize(("limit", "code"), [(2, 1), (3, 0)])
def test_acquire_without_permits_has_those_of_its_lock(limit, code):
    records = [{"node": node, "event": event} for event in ("lock_acquired", "lock_released") for node in "abc"]
    records[0]["limit"] = records[1]["limit"] = limit
    assert dscheck.verify(records, fields={"permits": "limit"}, order="total").exit_code() == code


def test_rejection_under_a_lowered_limit_cites_only_the_holders():
    steps = [("a", 3), ("b", 3), ("c", 3), ("a", None), ("b", None), ("c", None), ("d", 1), ("e", 1)]
    records = [
        {"node": n, "event": "lock_acquired" if limit else "lock_released", "limit": limit} for n, limit in steps
    ]
    (finding,) = dscheck.verify(records, fields={"permits": "limit"}, order="total").traces[0].answered
    assert {one.node for one in finding.core} == {"d", "e"}


@pytest.mark.parametrize(("permits", "conflicting"), [("2", 2), ("3", 0)])
def test_a_diagram_names_the_semaphore_as_the_log_does(permits, conflicting):
    events = ("lock_acquired", "lock_released")
    records = [{"node": node, "event": event, "lock": "pool"} for event in events for node in "abc"]
    report = dscheck.verify(records, fields={"permits": permits}, order="total", draw_from=1)
    (diagram,) = (finding.diagram for finding in report.traces[0].findings if finding.diagram)
    assert [bar.name for bar in diagram.holds] == ["pool"] * 3
    assert sum(bar.guilty for bar in diagram.holds) == conflicting
    assert "(permit" not in repr(diagram)
