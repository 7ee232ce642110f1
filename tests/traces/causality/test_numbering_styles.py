"""`seq` may count from 0, or count the events of all nodes. Only a number that is missing in every style is a gap."""

import json

import pytest

import dscheck
from dscheck.cli.commands import run
from tests.support.fixtures.tiered_cases import one_healthy

TURNS = [("a", True), ("a", False), ("b", True), ("b", False), ("a", True), ("a", False)]
NUMBERS = {
    "each node from 1": ([1, 2, 1, 2, 3, 4], "accepted"),
    "each node from 0": ([0, 1, 0, 1, 2, 3], "accepted"),
    "each node from 0, with a loss": ([0, 1, 0, 1, 3, 4], "rejected"),
    "all nodes from 1": ([1, 2, 3, 4, 5, 6], "accepted"),
    "all nodes from 0": ([0, 1, 2, 3, 4, 5], "accepted"),
    "all nodes, begun earlier": ([71, 72, 73, 74, 75, 76], "accepted"),
    "all nodes, with holes": ([1, 2, 4, 5, 8, 9], "unknown"),
    "all nodes from 0, with a hole": ([0, 1, 2, 4, 5, 6], "unknown"),
    "each node, with a loss": ([1, 2, 1, 2, 4, 5], "rejected"),
    "all nodes, with every second line lost": ([2, 4, 6, 8, 10, 12], "unknown"),
    "offsets of bytes": ([100, 200, 100, 200, 300, 400], "accepted"),
    "each node, with a repetition": ([1, 2, 1, 2, 2, 3], "rejected"),
}


def records_with(numbers, turns=TURNS):
    return [
        {"ts": f"2026-03-01T10:00:0{at}Z", "node": node, "seq": number, "lock": "jobs", "hold": holds}
        for at, (number, (node, holds)) in enumerate(zip(numbers, turns, strict=True))
    ]


def written(records, path):
    if path.suffix == ".jsonl":
        lines = map(json.dumps, records)
    elif path.suffix == ".csv":
        lines = [",".join(records[0]), *(",".join(map(str, one.values())) for one in records)]
    else:
        lines = (" ".join(f"{key}={json.dumps(value)}" for key, value in one.items()) for one in records)
    path.write_text("\n".join(lines) + "\n")
    return path


@pytest.mark.second_tier
@pytest.mark.parametrize(("numbers", "outcome"), one_healthy(NUMBERS.values()), ids=NUMBERS)
def test_a_log_may_count_in_any_style(numbers, outcome, tmp_path):
    records = records_with(numbers)
    sources = [records, *(written(records, tmp_path / name) for name in ("run.log", "run.csv", "run.jsonl"))]
    assert [dscheck.verify(source).outcome for source in sources] == [outcome] * len(sources)


@pytest.mark.parametrize("numbers", [[1, 2, 3, 4, 5, 6], [1, 2, 4, 5, 8, 9]])
def test_a_header_states_that_each_node_counts_for_itself(numbers, tmp_path):
    records = [{**one, "ts": one["seq"]} for one in records_with(numbers)]
    assert dscheck.verify(written(records, tmp_path / "bare.jsonl")).outcome != "rejected"
    assert (
        dscheck.verify(written([{"format": "dscheck-trace/1"}, *records], tmp_path / "run.jsonl")).outcome == "rejected"
    )


@pytest.mark.parametrize("numbers", [[5, 6], [1, 3]])
def test_a_single_node_shares_no_counter(numbers, tmp_path):
    path = written(records_with(numbers, TURNS[:2]), tmp_path / "run.jsonl")
    assert dscheck.verify(path, complete=True).outcome == "rejected"


def test_a_node_without_numbers_fills_no_gap():
    records = [*records_with([2, 3], TURNS[:2]), {"node": "b", "ts": "2026-03-01T10:00:05Z"}]
    assert dscheck.verify(records, complete=True).outcome == "rejected"


def test_nodes_that_begin_late_and_never_take_turns_may_have_lost_their_first_events():
    assert dscheck.verify(records_with([71, 72, 73, 74], TURNS[:4])).outcome == "unknown"


def test_the_event_numbered_0_comes_first_wherever_its_line_is():
    turns = [("a", True), ("a", False), ("b", True), ("b", False)]
    from_zero, from_one = (dscheck.verify(records_with(numbers, turns)) for numbers in ([1, 0, 2, 3], [2, 1, 3, 4]))
    assert from_zero.outcome == from_one.outcome != "accepted"


def test_a_shared_counter_hides_no_overlap(tmp_path):
    turns = [("a", True), ("b", True), ("a", False), ("b", False)]
    report = dscheck.verify(written(records_with([0, 1, 2, 3], turns), tmp_path / "run.log"))
    assert [one.check for one in report.traces[0].findings if one.outcome == "rejected"] == ["mutual-exclusion"]


def test_a_converted_log_keeps_its_verdict(tmp_path):
    log, converted = written(records_with(range(6)), tmp_path / "run.log"), tmp_path / "run.jsonl"
    assert run(["convert", str(log), "-o", str(converted)]) == 0
    assert dscheck.verify(converted).outcome == "accepted"


@pytest.mark.parametrize(
    ("received", "has_times", "outcome"),
    [((1, 2, 4), False, "accepted"), ((1, 4, 2), False, "rejected"), ((1, 3, 2, 4), True, "rejected")],
    ids=["a loss", "a loss and a reordering", "a reordering"],
)
def test_receives_that_repeat_the_numbers_of_their_sends_number_packets(received, has_times, outcome):
    steps = [*(("a", "send", number) for number in (1, 2, 3, 4)), *(("b", "recv", number) for number in received)]
    records = [
        {"node": node, "kind": kind, "msg": f"m{number}", "seq": number, "ts": at if has_times else None}
        for at, (node, kind, number) in enumerate(steps)
    ]
    (finding,) = (one for one in dscheck.verify(records, delivery="fifo").traces[0].findings if one.check == "delivery")
    assert finding.outcome == outcome
    assert dscheck.verify(records, checks="causality").outcome == "accepted"


def test_shuffled_lines_keep_their_numbers():
    steps = [("a", "send", 1), ("a", "send", 2), ("b", "recv", 2), ("b", "recv", 1)]
    records = [{"node": node, "kind": kind, "msg": f"m{number}", "seq": number} for node, kind, number in steps]
    assert dscheck.verify(records, delivery="fifo").outcome == "accepted"


def test_a_sampled_log_keeps_its_numbers():
    records = records_with([10, 20, 10, 20, 30, 40])
    assert "`seq` counts" not in str(dscheck.verify(records, gaps=True))
