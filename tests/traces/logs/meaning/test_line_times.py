"""Lines that have both a logger's time and a field such as `ts=`."""

import json
import os
from pathlib import Path

import pytest

import dscheck

TEXT = "2025-03-14 10:00:0{second} INFO lock=L node={node} hold={hold} ts={stamp}\n"
UNIX = TEXT.replace("ts=", "timestamp=174194640")
JSON = '{{"time":"2025-03-14T10:00:0{second}Z","level":"info","lock":"L","node":"{node}","hold":{hold},"ts":{stamp}}}\n'

# A step is the logger's second, the node, `+` to acquire or `-` to release, and the stamp.
REQUEST_STAMPS = {
    "overlap": ("0a+1 3b+5 6a-1 9b-5", "rejected"),
    "turns": ("0a+1 3a-1 6b+1 9b-1", "accepted"),
    "one hold is brief": ("0a+1 3a-1 6b+2 6b-2", "accepted"),
    "brief hold within another": ("0a+1 3b+2 3b-2 6a-1", "rejected"),
}
HIDDEN_OVERLAP = "0a+1 3b+5 6a-3 9b-7"
COUNTERS = {
    "turns by both": ("0a+1 3a-2 6b+3 9b-4", "accepted"),
    "overlap by both": ("0a+1 3b+2 6a-3 9b-4", "rejected"),
    "overlap by the logger": (HIDDEN_OVERLAP, "unknown"),
    "overlap by the counter": ("0a+1 3a-3 6b+2 9b-4", "unknown"),
    "tie by the counter": ("0a+1 3a-2 6b+2 9b-3", "unknown"),
    "simulated turns": ("0a+1 0a-2 0b+3 0b-4", "accepted"),
    "simulated overlap": ("0a+1 0b+2 0a-3 0b-4", "rejected"),
}


def text_of(layout, steps, nodes="ab"):
    return "".join(
        layout.format(second=second, node=node, hold=json.dumps(sign == "+"), stamp=stamp)
        for second, node, sign, stamp in steps.split()
        if node in nodes
    )


def outcome_of(folder, layout, steps, files=("ab",), **options):
    for nodes in files:
        (folder / f"{nodes}.log").write_text(text_of(layout, steps, nodes), "utf-8")
    return dscheck.verify(folder, **options).outcome


@pytest.mark.each_row_once
@pytest.mark.second_tier
@pytest.mark.parametrize("files", [("ab",), ("a", "b")], ids=len)
@pytest.mark.parametrize("layout", [TEXT, UNIX, JSON], ids=["text", "unix", "json"])
@pytest.mark.parametrize(("steps", "outcome"), REQUEST_STAMPS.values(), ids=REQUEST_STAMPS)
def test_stamp_of_a_request_is_no_clock(files, layout, steps, outcome, tmp_path):
    assert outcome_of(tmp_path, layout, steps, files) == outcome


@pytest.mark.each_row_once
@pytest.mark.second_tier
@pytest.mark.parametrize("files", [("ab",), ("a", "b")], ids=len)
@pytest.mark.parametrize("layout", [TEXT, JSON], ids=["text", "json"])
@pytest.mark.parametrize(("steps", "outcome"), COUNTERS.values(), ids=COUNTERS)
def test_verdict_by_a_counter_needs_the_logger(files, layout, steps, outcome, tmp_path):
    assert outcome_of(tmp_path, layout, steps, files) == outcome


def test_all_files_get_the_logger_if_one_needs_it(tmp_path):
    assert outcome_of(tmp_path, TEXT, "0a+1 3b+2 3b-2 6a-1", ("a", "b")) == "rejected"


def test_each_run_of_a_delimited_log_needs_the_logger(tmp_path):
    runs = (f"--- run\n{text_of(TEXT, steps)}" for steps in (COUNTERS["turns by both"][0], HIDDEN_OVERLAP))
    (tmp_path / "all.log").write_text("".join(runs), "utf-8")
    assert [one.outcome for one in dscheck.verify(tmp_path, delimiter="^--- run").traces] == ["accepted", "unknown"]


def test_recorded_unix_time_wins_over_a_delayed_logger(tmp_path):
    assert outcome_of(tmp_path, UNIX, HIDDEN_OVERLAP) == "accepted"


@pytest.mark.parametrize("layout", [TEXT, TEXT.replace(" 10", "T10").replace(" INFO", ".000000123Z")])
def test_zero_skew_does_not_make_a_counter_a_time(layout, tmp_path):
    assert outcome_of(tmp_path, layout, HIDDEN_OVERLAP, skew=0) == "unknown"


@pytest.mark.parametrize(("start", "outcome"), [(10, "accepted"), (40, "rejected")])
def test_operations_that_are_logged_afterwards_keep_their_own_times(start, outcome, tmp_path):
    steps = ["b kind=invoke f=read", "b kind=ok f=read value=1", "a kind=invoke f=write value=1", "a kind=ok f=write"]
    lines = map("2025-03-14 10:00:0{}.000 INFO ts={} node={}\n".format, "3355", (20, 30, start, 2030), steps)
    (tmp_path / "app.log").write_text("".join(lines), "utf-8")
    assert dscheck.verify(tmp_path / "app.log", initial=0).outcome == outcome


def test_unit_declares_that_a_counter_is_a_time(tmp_path):
    assert outcome_of(tmp_path, TEXT, HIDDEN_OVERLAP, time_unit="ms") == "accepted"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("rule", "outcome"), [("ts = @time", "rejected"), ("lc = ts", "rejected"), ("ts = ts", "accepted")]
)
def test_mapping_chooses_the_time(rule, outcome, tmp_path):
    (tmp_path / "time.map").write_text(rule, "utf-8")
    assert outcome_of(tmp_path, TEXT, HIDDEN_OVERLAP, mapping=tmp_path / "time.map") == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("seconds", "stamps", "outcome"),
    [("0369", "2413", "unknown"), ("0055", "1414", "unknown"), ("0000", "1234", "rejected")],
    ids=["Lamport", "fast calls", "ticks"],
)
def test_stale_read_is_not_accepted(seconds, stamps, outcome, tmp_path):
    steps = ["a kind=invoke f=write value=1", "a kind=ok f=write", "b kind=invoke f=read", "b kind=ok f=read value=0"]
    lines = map("2025-03-14 10:00:0{} INFO ts={} node={}\n".format, seconds, stamps, steps)
    (tmp_path / "app.log").write_text("".join(lines), "utf-8")
    assert dscheck.verify(tmp_path / "app.log", initial=0).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.skipif(not Path("/dev/fd").is_dir(), reason="needs a name for a pipe")
def test_pipe_is_checked_by_both_times():
    reading, writing = os.pipe()
    with os.fdopen(writing, "w", encoding="utf-8") as pipe:
        pipe.write(text_of(TEXT, HIDDEN_OVERLAP))
    with os.fdopen(reading, "rb"):
        assert dscheck.verify(f"/dev/fd/{reading}").outcome == "unknown"
