"""Selection, evaluation order and interruption of schedule and timing blocks."""

import shlex

import pytest

import dscheck
from dscheck.base.options import CheckOptions, Limits
from dscheck.model_checking import pipeline
from dscheck.report.text.as_text import report_as_text

BLOCKS = """\
protocol P
const N = 2 in 1..9
const FLAG = true

schedule sheet:
    A: a, b sends m
    B: receives m as c
    expect a -> c

timing lease:
    at x
    at y after x by [N, 9]
    query least = min T(y) - T(x)
    expect least == N

schedules all: processes 1..2, events <= 2
    clock lamport as L
    forall x, y: x -> y implies L(x) < L(y)
"""
PROCESS = """
process Q:
    var x: 0..1 = 0
    action go when x == 0:
        x = 1
"""
CHECKS = "\ncheck one: expect deadlock\n\ncheck two: expect violates range\n"


def names(report):
    return [question.name for file in report.files for question in file.questions]


@pytest.mark.second_tier
def test_a_file_of_blocks_alone_has_no_check():
    report = dscheck.check_text(BLOCKS)
    assert names(report) == ["sheet", "lease", "all"]
    assert report.ok
    assert [block.line for block in report.blocks] == [5, 10, 16]


@pytest.mark.second_tier
def test_blocks_come_before_the_checks():
    report = dscheck.check_text(BLOCKS + PROCESS + CHECKS)
    assert names(report) == ["sheet", "lease", "all", "one", "two"]
    assert report.exit_code() == 1  # nothing of `two` is violated
    assert names(dscheck.check_text(BLOCKS + PROCESS)) == ["sheet", "lease", "all", "everything"]


@pytest.mark.second_tier
@pytest.mark.parametrize("selected", [["all"], ["two"], ["sheet", "one"]])
def test_only_selected_blocks_are_evaluated(selected):
    assert names(dscheck.check_text(BLOCKS + PROCESS + CHECKS, checks=selected)) == selected


@pytest.mark.second_tier
def test_names_list_blocks_and_checks_in_file_order(tmp_path):
    file = tmp_path / "p.dsc"
    file.write_text(BLOCKS + PROCESS + CHECKS)
    assert pipeline.check_names(file) == (("sheet", 5), ("lease", 10), ("all", 16), ("one", 25), ("two", 27))
    assert pipeline.block_names(file) == (("sheet", 5), ("lease", 10), ("all", 16))


@pytest.mark.second_tier
def test_block_constant_has_a_default_and_can_be_overridden():
    def least(**constants):
        (block,) = dscheck.check_text(BLOCKS, checks="lease", constants=constants).blocks
        return block.claims[0].value

    assert least() == "2"
    assert least(N=3) == "3"
    assert dscheck.check_text(BLOCKS, constants={"N": 12}).exit_code() == 2
    assert dscheck.check_text(BLOCKS, constants={"M": 1}).exit_code() == 2


def test_override_that_only_timing_blocks_can_use_is_reported_as_such():
    spec = BLOCKS + PROCESS + "\ncheck one: N = 2 expect deadlock\n"
    assert any(
        "no effect outside timing blocks" in diagnostic.message
        for diagnostic in dscheck.check_text(spec, constants={"N": 3}).files[0].diagnostics
    )
    start, end = spec.index("timing lease"), spec.index("schedules all")
    report = dscheck.check_text(spec[:start] + spec[end:], constants={"N": 3})
    assert any("no effect:" in diagnostic.message for diagnostic in report.files[0].diagnostics)


def test_replay_command_gives_the_same_block_result(tmp_path, monkeypatch):
    (tmp_path / "p.dsc").write_text(BLOCKS.replace("least == N", "least == 7"))
    monkeypatch.chdir(tmp_path)
    options = CheckOptions(constants={"N": "3"})
    (block,) = (block for block in pipeline.evaluate_blocks_in(["p.dsc"], options).blocks if block.met is False)
    assert shlex.split(block.replay) == ["dscheck", "schedule", "p.dsc", "--check", "lease", "--set", "N=3"]


def test_blocks_can_be_evaluated_without_checks(tmp_path):
    file = tmp_path / "p.dsc"
    file.write_text(BLOCKS + PROCESS + CHECKS)
    assert names(pipeline.evaluate_blocks_in([file], CheckOptions())) == ["sheet", "lease", "all"]
    assert names(pipeline.evaluate_blocks_in([file], CheckOptions(checks=("one",)))) == []


@pytest.mark.second_tier
def test_check_evaluates_the_block_that_it_depends_on():
    spec = (
        "protocol P\nprocess Q:\n    var x: 0..1 = 0\n    timer lease\n    on start:\n        start lease\n"
        "    action go when x == 0:\n        x = 1\n    on timeout lease:\n        x = 0\n"
        "assume lease waits until x == 1 because proof\n"
        "timing proof:\n    at a\n    at b after a\n    expect T(a) <= T(b)\n"
        "timing other:\n    at a\n    at b after a\n    expect T(a) <= T(b)\n"
        "check one: expect holds within 3 steps\n"
    )
    report = dscheck.check_text(spec, checks="one")
    assert names(report) == ["proof", "one"]
    assert any("proof" in text for text in report.checks[0].assumptions)


class TestInterrupt:
    @pytest.fixture
    def interrupted(self, monkeypatch):
        def raises(*_):
            raise KeyboardInterrupt

        monkeypatch.setattr("dscheck.model_checking.timing.runner.check_timing", raises)
        return dscheck.check_text(BLOCKS + PROCESS + CHECKS)

    def test_finished_blocks_are_reported(self, interrupted):
        assert [(block.name, block.met, block.interrupted) for block in interrupted.blocks] == [
            ("sheet", True, False),
            ("lease", None, True),
            ("all", None, True),
        ]
        assert interrupted.exit_code() == 130

    def test_the_rest_is_skipped(self, interrupted):
        assert [check.reason for check in interrupted.checks] == ["skipped: interrupted before it started"] * 2
        assert interrupted.blocks[2].reason == "skipped: interrupted before it started"
        assert "UNKNOWN  lease" in report_as_text(interrupted)


def test_observer_is_notified_of_each_block():
    heard = []
    pipeline.check_text(BLOCKS, CheckOptions(limits=Limits(timeout=60)), path="p.dsc", observer=heard.append)
    assert [(progress.file, progress.check, progress.states) for progress in heard] == [
        ("p.dsc", "sheet", 0), ("p.dsc", "lease", 0), ("p.dsc", "all", 0),
    ]  # fmt: skip
