"""Checking locks in bulk gives the same finding as checking each section."""

import json
from random import Random

import pytest

from dscheck.traces.checks import mutual_exclusion
from dscheck.traces.events.event import Fact
from dscheck.traces.logs.readers import read_source
from dscheck.traces.logs.syntax.files.sources import Source
from dscheck.traces.logs.syntax.read_options import ReadOptions
from dscheck.traces.wording.facts import with_facts
from tests.support.fixtures.sweeps import further_seeds

HEADERS = [{}, {}, {"order": "total"}, {"gaps": True}, {"clock": {"skew": 1}}]


def random_records(rng, has_messages):
    """Pass two locks around, with rare slips: a lost, repeated or swapped line, or a lost message."""
    records = []
    holders = {}
    for number in range(rng.randrange(1, 7)):
        node, lock = rng.choice("abc"), rng.choice("LM")
        if has_messages and holders.get(lock, node) != node and rng.random() < 0.9:
            records.append({"node": holders[lock], "kind": "send", "msg": number})
            records.append({"node": node, "kind": "recv", "msg": number})
        holders[lock] = node
        records.append({"node": node, "lock": lock, "hold": True})
        if rng.random() < 0.85:
            records.append({"node": node, "lock": lock, "hold": False, "action": rng.choice([None] * 5 + ["crash"])})
    at = rng.randrange(len(records))
    pair = records[at : at + 2]
    records[at : at + 2] = rng.choice([pair, pair, pair, pair[1:] or pair, pair[:1] + pair, pair[::-1], pair[::-1]])
    return records


def random_trace(rng):
    header = rng.choice(HEADERS)
    is_dated = rng.random() < 0.3
    offsets = {node: rng.choice([0, 0, 0, 0, -4]) for node in "abc"}
    time = 90
    lines = [{"format": "dscheck-trace/1", **header}]
    for record in random_records(rng, has_messages=rng.random() < 0.4):
        time += rng.choice([0, 1, 1, 1, 2, 2, 2, 3, 3, -2])
        own = time + offsets[record["node"]]
        lines.append(record | {"ts": f"2025-04-02T08:{own // 60:02}:{own % 60:02}Z" if is_dated else own})
    if "order" not in header and rng.random() < 0.5:
        lines[1:] = sorted(lines[1:], key=lambda line: line["node"])
    text = "".join(f"{json.dumps(line)}\n" for line in lines)
    (trace,) = read_source(Source("trace", [text.encode()]), "native", ReadOptions())
    return with_facts(trace, Fact.FINAL_CRASHES) if rng.random() < 0.3 else trace


@pytest.mark.parametrize(
    "seeds", [range(200), pytest.param(range(200, 500), marks=pytest.mark.second_tier), *further_seeds(500, 9500)]
)
def test_bulk_check_changes_no_finding(seeds, monkeypatch):
    traces = [random_trace(Random(seed)) for seed in seeds]
    in_bulk = list(map(mutual_exclusion.check, traces))
    regular_holds = mutual_exclusion.regular_holds
    monkeypatch.setattr(mutual_exclusion, "regular_holds", lambda trace, uses: regular_holds(trace, uses[:0]))
    for seed, trace, finding in zip(seeds, traces, in_bulk, strict=True):
        assert finding == mutual_exclusion.check(trace), seed
    assert {finding.outcome for finding in in_bulk} == {"accepted", "rejected", "unknown"}


B_HOLDS = [{"node": "b", "lock": "L", "hold": hold, "ts": time} for hold, time in ((True, 30), (False, 40))]
A_ACQUIRES = {"node": "a", "lock": "L", "hold": True, "ts": 10}
SEND, RECEIVE = ({"node": node, "kind": kind, "msg": 1, "ts": 20} for node, kind in (("a", "send"), ("b", "recv")))


@pytest.mark.parametrize(
    "records",
    [
        [{"format": "dscheck-trace/1", "order": "total"}, A_ACQUIRES, *B_HOLDS],
        [*B_HOLDS, A_ACQUIRES],
        [RECEIVE, *B_HOLDS, A_ACQUIRES, SEND],
    ],
)
def test_section_without_a_release_excludes_all_later_ones(records):
    text = "".join(f"{json.dumps(record)}\n" for record in records)
    (trace,) = read_source(Source("trace", [text.encode()]), "native", ReadOptions())
    assert mutual_exclusion.check(trace).outcome == "rejected"


def dated(node, hold, nanos):
    return {"node": node, "lock": "L", "hold": hold, "ts": f"2025-04-02T08:00:10.{nanos:09}Z"}


CLOCK_OF_A_STEPS_BACK = [{"node": "a", "ts": 90}, {"node": "a", "ts": 60}]


@pytest.mark.parametrize(
    "records",
    [
        [A_ACQUIRES, A_ACQUIRES | {"hold": False, "ts": 20}, *CLOCK_OF_A_STEPS_BACK, *B_HOLDS],
        [dated("a", True, 11), dated("b", True, 20), dated("a", False, 20), dated("b", False, 40)],
    ],
    ids=["clock steps back by more than the gap", "times are equal and the lines overlap"],
)
def test_sections_that_only_seem_apart_are_unknown(records):
    text = "".join(f"{json.dumps(record)}\n" for record in records)
    (trace,) = read_source(Source("trace", [text.encode()]), "native", ReadOptions())
    assert mutual_exclusion.check(trace).outcome == "unknown"
