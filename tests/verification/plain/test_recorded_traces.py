"""Traces that were written without sight of dscheck get their verdicts, at worst after the suggested command."""

import shlex
from pathlib import Path

import pytest

import dscheck
from dscheck.cli.commands import run

FOLDER = Path(__file__).resolve().parents[2] / "cases" / "plain_traces"
CHECKS = {"lock": "mutual-exclusion", "leader": "single-leader", "lamport": "causality", "vector": "causality"}
REFUSED = "lamport_bank_branches"  # Two of its lists have one name.
NEED_A_COMMAND = {
    "lamport_msg_to_from.faulty",
    "lamport_timestamp_message_id.faulty",
    "lock_action_with_success.faulty",
    "lock_action_with_success.healthy",
    "lock_js_editor_users.healthy",
    "lock_redis_job_worker.healthy",
}
PAIRS = [path for path in sorted(FOLDER.glob("*_*.*.*")) if not path.name.startswith(("lookalike", REFUSED))]


def can_show_a_wrong_pass(path):
    return ".faulty." in path.name or path.stem in NEED_A_COMMAND


@pytest.mark.parametrize(
    "path",
    [pytest.param(path, marks=() if can_show_a_wrong_pass(path) else pytest.mark.second_tier) for path in PAIRS],
    ids=lambda path: path.stem,
)
def test_verdict(path):
    report = dscheck.verify(path, context=0)
    is_faulty = ".faulty." in path.name
    if path.stem in NEED_A_COMMAND:
        assert report.outcome == "unknown"
        assert run(shlex.split(report.traces[0].command)[1:]) == is_faulty
    else:
        verdicts = {finding.check: finding.outcome for finding in report.traces[0].answered}
        assert verdicts[CHECKS[path.name.split("_")[0]]] == report.outcome == ("rejected" if is_faulty else "accepted")


@pytest.mark.parametrize("path", sorted(FOLDER.glob("lookalike_*")), ids=lambda path: path.stem)
def test_a_lookalike_is_not_rejected(path):
    assert dscheck.verify(path).exit_code() in (0, 2, 3)


def test_two_lists_with_one_name_are_refused():
    assert dscheck.verify(FOLDER / f"{REFUSED}.healthy.json").exit_code() == 2


@pytest.mark.sampled(25)
@pytest.mark.second_tier
@pytest.mark.parametrize("path", [path for path in PAIRS if path.stem not in NEED_A_COMMAND], ids=lambda one: one.stem)
@pytest.mark.parametrize("converted", ["recognized.map", "converted.jsonl"])
def test_conversion_keeps_the_verdict(path, converted, tmp_path):
    output = tmp_path / converted
    assert run(["convert", str(path), "-o", str(output)]) == 0
    report = dscheck.verify(path, mapping=output) if output.suffix == ".map" else dscheck.verify(output)
    assert report.outcome == ("rejected" if ".faulty." in path.name else "accepted"), str(report)
