"""A release and an acquire with one timestamp, in the files of different nodes."""

import random

import pytest

import dscheck
from dscheck.traces.exclusion.handovers import Handovers
from dscheck.traces.exclusion.sections import lock_uses
from tests.support.fixtures.tiered_cases import default, tiered
from tests.support.short_traces import trace_in

LOCK = ("lock=L hold=true", "lock=L hold=false")
LONG = {"a": [(1, 21)], "b": [(21, 44)]}


def line(node: str, ms: int, fields: str) -> str:
    return f"2025-03-14T10:00:{ms // 1000:02}.{ms % 1000:03}Z node={node} {fields}\n"


def in_turns(count: int, length: int) -> dict[str, list[tuple[int, int]]]:
    holds = [(1 + at * length, 1 + (at + 1) * length) for at in range(count)]
    return {"a": holds[::2], "b": holds[1::2]}


def verified(folder, holds, ends=LOCK, **options):
    """Verify the holds of each node, in milliseconds. Nodes with the same first letter share a file."""
    for node, own in holds.items():
        with (folder / f"{node[0]}.log").open("a", encoding="utf-8") as file:
            file.writelines(line(node, ms, fields) for hold in own for ms, fields in zip(hold, ends, strict=False))
    return dscheck.verify(folder, merge=True, strict=True, **options)


CASES = {
    "five ticks": ({"a": [(1, 3)], "b": [(3, 6)]}, "accepted"),
    "four ticks": default({"a": [(1, 3)], "b": [(3, 5)]}, "unknown"),
    "ten short ties": (in_turns(11, 1), "accepted"),
    "nine short ties": (in_turns(10, 1), "unknown"),
    "a long tie beside a short one": ({"a": [(1, 21), (50, 51)], "b": [(21, 44), (51, 52)]}, "unknown"),
    "many ties of one tick": (
        {"a": [(at, at + 1) for at in range(1, 60, 3)], "b": [(at + 1, at + 1) for at in range(1, 60, 3)]},
        "unknown",
    ),
    "the log ends in a hold": ({"a": [(1, 21)], "b": [(21,)]}, "accepted"),
    "an overlap after a tie": ({"a": [(1, 21), (40, 60)], "b": [(21, 44)]}, "rejected"),
    "a clock that steps by 15 ms": default({"a": [(15, 31)], "b": [(31, 46), (62, 62)]}, "unknown"),
    "padded seconds": default({"a": [(1000, 9000)], "b": [(9000, 19000)]}, "unknown"),
    "a shared file": default(LONG | {"b2": [(50, 60)]}, "unknown"),
}


@pytest.mark.second_tier
@pytest.mark.parametrize("lease", [None, pytest.param("30s", marks=pytest.mark.second_tier)])
@pytest.mark.parametrize(("holds", "outcome"), tiered(CASES.values()), ids=CASES)
def test_ties_are_accepted_if_long_or_many(tmp_path, holds, outcome, lease):
    report = verified(tmp_path, holds, lease=lease)
    assert report.outcome == outcome
    assert any("1 ms" in text for text in report.traces[0].assumptions) == report.ok
    assert "--order" not in str(report)


TIE = "a acquire ts=1; a release ts=9; b acquire ts=9"
TIES = {
    "tie in one file": (TIE, "ms", True),
    "unknown unit": (TIE, "ns", False),
    "different timestamps": (TIE.replace("b acquire ts=9", "b acquire ts=8"), "ms", False),
    "inexact release": (TIE.replace("release", "release ts_err=1"), "ms", False),
    "inexact acquire": (f"{TIE} ts_err=1", "ms", False),
    "newest line first": ("a release ts=9 seq=2; b acquire ts=9 seq=1; a acquire ts=1 seq=1", "ms", False),
}


@pytest.mark.parametrize(("events", "unit", "is_handover"), TIES.values(), ids=TIES)
def test_handover_needs_exact_timestamps_and_the_release_first(events, unit, is_handover):
    trace = trace_in(events, clock={"unit": unit})
    sections = lock_uses(trace)["L"].sections
    assert (Handovers(trace, sections).assumption(*sections) is not None) == is_handover


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "options",
    [
        {"skew": "1us"},
        {"drift_ppm": 10},
        {"ends": ("role=leader", "role=follower"), "exact": True},
        {"ends": [f"{fields} ts_err=1000" for fields in LOCK]},
    ],
)
def test_ties_of_leaders_and_inexact_clocks_are_unknown(tmp_path, options):
    assert verified(tmp_path, LONG, **options).outcome == "unknown"


@pytest.mark.parametrize(
    ("position", "outcome"), [(1, "rejected"), pytest.param(2, "accepted", marks=pytest.mark.second_tier)]
)
def test_message_before_the_release_refutes_a_handover(tmp_path, position, outcome):
    lines = [line("a", 1, LOCK[0]), line("a", 21, LOCK[1])]
    lines.insert(position, line("a", 21, "kind=recv msg=m1"))
    (tmp_path / "a.log").write_text("".join(lines), "utf-8")
    ends = (LOCK[0], "kind=send msg=m1", LOCK[1])
    assert verified(tmp_path, {"b": [(21, 21, 44)]}, ends, lease="10s").outcome == outcome


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(20))
@pytest.mark.parametrize("has_lock", [True, False])
def test_simulated_runs_are_accepted_only_with_a_lock(tmp_path, seed, has_lock):
    rng = random.Random(seed)
    holds = {node: [] for node in "abc"}
    ready = dict.fromkeys(holds, 0.0)
    end = 0.0
    for _ in range(40):
        node = min(ready, key=ready.get)
        start = max(ready[node], end + 0.05) if has_lock else ready[node]
        end = start + rng.uniform(1, 5)
        holds[node].append((int(start), int(end)))
        ready[node] = end + rng.uniform(0, 5)
    assert verified(tmp_path, holds).ok == has_lock


@pytest.mark.second_tier
def test_ties_in_hundredths_of_a_second_are_unknown(tmp_path):
    for node, hold in {"a": (10, 210), "b": (210, 440)}.items():
        text = "".join(line(node, ms, fields) for ms, fields in zip(hold, LOCK, strict=True))
        (tmp_path / f"{node}.log").write_text(text.replace("0Z", "Z"), "utf-8")
    assert verified(tmp_path, {}).outcome == "unknown"
