"""When the tasks of one file leave this process."""

import time

import pytest

from dscheck.base.options import CheckOptions
from dscheck.host.cores import allotment
from dscheck.host.parallel import Workers, supports_workers
from dscheck.model_checking.pipeline.files import check_paths
from dscheck.model_checking.pipeline.pool import running
from dscheck.model_checking.pipeline.spec_file import SpecFile
from tests.support.fixtures.pool import turns

pytestmark = pytest.mark.skipif(not supports_workers(), reason="needs fork")


@pytest.fixture
def spec(tmp_path, monkeypatch):
    monkeypatch.setattr(running, "usable_cores", lambda: 2)
    monkeypatch.setattr(running, "_WORTH_FORKING_SECONDS", 1e9)
    (tmp_path / "turns.dsc").write_text(turns(2, 1, 3))
    return tmp_path / "turns.dsc"


def states_of(report):
    return [check.statistics.states for check in report.checks]


def test_small_checks_start_no_process(spec, monkeypatch):
    monkeypatch.setattr(running, "_LONG_TASK_SECONDS", 1e9)
    monkeypatch.setattr(Workers, "fork", None)
    monkeypatch.setattr(Workers, "spawn", None)
    assert states_of(check_paths([spec], CheckOptions(), may_fork=True)) == [100, 10, 1000]


@pytest.mark.second_tier
@pytest.mark.parametrize("is_interrupted", [False, True])
def test_workers_run_the_other_checks_beside_a_long_one(is_interrupted, spec, monkeypatch):
    monkeypatch.setattr(running, "_LONG_TASK_SECONDS", 0)
    search, here, seen = SpecFile._search, [], []

    def slow_search(file, lowered, *rest):
        here.append(lowered.plan.name)
        deadline = time.monotonic() + 60
        while seen[-2:] != [1, 2] and time.monotonic() < deadline:  # Its thread returns when the others have ended.
            seen.extend({allotment.threads} - {*seen[-1:]})
            time.sleep(0.001)
        if is_interrupted:
            raise KeyboardInterrupt
        return search(file, lowered, *rest)

    monkeypatch.setattr(SpecFile, "_search", slow_search)
    report = check_paths([spec], CheckOptions(), may_fork=True)
    assert (here, allotment.threads) == (["c0"], None)
    assert states_of(report) == [0 if is_interrupted else 100, 10, 1000]
    assert report.exit_code() == (130 if is_interrupted else 0)
