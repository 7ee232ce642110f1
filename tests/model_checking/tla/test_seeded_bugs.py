"""The cross-check detects bugs in the lowering, which all of dscheck's own engines share."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

import dscheck
from tests.support.fixtures.manual import ROOT
from tests.support.oracles.tlc import needs_tlc

pytestmark = pytest.mark.slow

LOWERING = Path(dscheck.__file__).parent / "model_checking/model/lowering"

# The module, its correct text, the wrong text, and a check on which the bug shows.
BUGS = {
    "a Lamport clock does not catch up": (
        "steps/rules",
        'Apply("max", (now, received)',
        'Apply("min", (now, received)',
        "specs/lamport_mutex:twice",
    ),
    "a timer does not wait for another": (
        "steps/rules",
        'timer.after.name == "silence"',
        "True",
        "tests/cases/semantics/timer_after_timer:all",
    ),
    "timeouts are always early": (
        "steps/rules",
        "lowering.configuration.early or timer.after is None",
        "True",
        "tests/cases/consensus/sent_twice:counted",
    ),
    "a quorum needs one more sender": (
        "steps/quorums",
        'Apply(">=", (number,',
        'Apply(">", (number,',
        "specs/tendermint:three",
    ),
    "strong fairness is weak": (
        "fairness",
        '"strong" if rule.fairness',
        '"weak" if rule.fairness',
        "tests/cases/liveness/comes_for_good:strongly",
    ),
    "weak fairness is strong": (
        "fairness",
        '"strong fair" else "weak"',
        '"strong fair" else "strong"',
        "tests/cases/liveness/comes_for_good:weakly",
    ),
    "a torn step never loses its writes": (
        "steps/faults",
        'kinds[name] != "durable"',
        "True",
        "tests/cases/semantics/torn_durable:torn",
    ),
    "a duplicate in a queue is a loss": (
        "steps/faults",
        '(where, at)) if kind == "loss"',
        "(where, at)) if True",
        "tests/cases/semantics/duplicate_in_a_queue:all",
    ),
    "lists are joined in reverse": (
        "values/expressions",
        '"concatenate", (left, right)',
        '"concatenate", (right, left)',
        "specs/stack_object:small",
    ),
    "the total budget is one too small": (
        "encodings/byzantine",
        'Apply(">=", (remaining_total',
        'Apply(">", (remaining_total',
        "specs/byzantine_generals:three",
    ),
}


@needs_tlc
@pytest.mark.parametrize("bug", BUGS)
def test_seeded_bug_is_detected(bug, tmp_path):
    module, correct, wrong, check = BUGS[bug]
    text = (LOWERING / f"{module}.py").read_text("utf-8")
    assert text.count(correct) == 1
    shutil.copytree(Path(dscheck.__file__).parent, tmp_path / "dscheck")
    (tmp_path / f"dscheck/model_checking/model/lowering/{module}.py").write_text(text.replace(correct, wrong), "utf-8")
    spec, name = check.split(":")
    arguments = ["check", ROOT / f"{spec}.dsc", "--check", name, "--reduce", "none", "--cross-check", "tlc"]
    environment = os.environ | {"TMPDIR": str(tmp_path)}
    process = subprocess.run(
        [sys.executable, "-m", "dscheck", *arguments],
        cwd=tmp_path,
        env=environment,
        capture_output=True,
        encoding="utf-8",
        check=False,
    )
    assert process.returncode == 4
    assert "TLC DISAGREES" in process.stdout
