"""Random walks as generated test cases."""

import runpy
from pathlib import Path
from types import SimpleNamespace

import pytest

from dscheck import Deviation
from dscheck.cli.commands import run
from dscheck.test_generation.covering import WALK_STEPS, cover_actions
from dscheck.test_generation.labelled import SpecRuns

SHOP = Path(__file__).resolve().parents[2] / "docs" / "examples" / "shop.dsc"
EPOCHS = """protocol Epochs
process P:
    var epoch: 0..3 = 0
    action advance:
        if epoch < 3:
            epoch += 1
"""


def transitions_of(runs, case):
    (state,) = runs.initial()
    for text in case.steps:
        yield state, text
        (state,) = (label.successor for label in runs.labels(state) if label.text == text)


@pytest.mark.parametrize("limit", [2, 100])
def test_each_walk_is_a_run_that_adds_a_transition(limit):
    runs = SpecRuns.of(str(SHOP))
    short = cover_actions(runs, limit=limit)
    long = cover_actions(runs, limit=limit, walks=30)
    assert long == cover_actions(runs, limit=limit, walks=30)
    assert long.cases[: len(short.cases)] == short.cases
    walked = set()
    for case in long.cases[len(short.cases) :]:
        assert len(case.steps) <= WALK_STEPS
        assert not walked.issuperset(transitions_of(runs, case))
        walked.update(transitions_of(runs, case))
    assert short.taken < long.taken == len(walked) == long.edges


def test_walks_are_suggested_and_a_failing_one_mentions_bounds(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    Path("epochs.dsc").write_text(EPOCHS)
    assert run(["generate", "epochs.dsc"]) == 0
    assert "1 of 4 transitions; add longer runs with --walks" in capsys.readouterr().err
    assert run(["generate", "epochs.dsc", "--walks", "5", "-o", "cases.py"]) == 0
    cases = runpy.run_path("cases.py")
    assert "--walks 5" in cases["__doc__"]
    assert list(cases["RUNS"]) == ["advance", "walk_1"]
    calls = []
    adapter = SimpleNamespace(advance=calls.append, observe=lambda: {"P.epoch": len(calls)})
    request = SimpleNamespace(node=SimpleNamespace(callspec=SimpleNamespace(id="walk_1")))
    with pytest.raises(Deviation, match="`require`"):
        cases["test_run"](adapter, cases["RUNS"]["walk_1"], request)
